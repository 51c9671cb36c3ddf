import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { previousRelease } from '../../support/programs/releases.ts';
import { missingProgram, missingTools } from '../../support/programs/tools.ts';
import { sized } from '../../support/size.ts';
import { SEED } from '../random.ts';
import { HealthyRun } from './healthy-run.ts';
import { Run } from './run.ts';
import type { Site, SiteKind } from './site.ts';
import { UnattendedRun } from './unattended-run.ts';

type Count = (name: string) => void;

const OPTIONS = { skip: missingTools({ curl: 'curl' }) || missingProgram(previousRelease), concurrency: 3 };
const KINDS: Record<string, SiteKind> = {
  'the hook': {},
  'the hook and host tokens': { hasTokens: true },
  "the previous release's hook": { hasOldHooks: true },
};

/** Runs the seeds of one kind of run. @param cases what any 200 seeds must reach */
function seeds(
  title: string,
  usual: number,
  runOf: (seed: number, count: Count) => { site: Site; run(): Promise<void> },
  cases: string[] = [],
) {
  const runs = Number(process.env.IPPOOL_RUNS ?? usual);
  const counts = new Map<string, number>();
  const count = (name: string) => counts.set(name, (counts.get(name) ?? 0) + 1);

  describe(title, { concurrency: 1 }, () => {
    describe('seeds', OPTIONS, () => {
      for (let seed = SEED; seed < SEED + runs; seed++) {
        it(`IPPOOL_SEED=${seed} IPPOOL_RUNS=1`, async (t) => {
          const run = runOf(seed, count);
          await run.run().catch((error) => {
            t.diagnostic(run.site.steps.join('\n'));
            throw error;
          });
        });
      }
    });

    if (runs < 40 || cases.length === 0) return;
    it('the seeds reach the common cases', OPTIONS, (t) => {
      t.diagnostic(JSON.stringify(Object.fromEntries([...counts].sort())));
      for (const name of cases) assert.ok(counts.has(name), `no seed has reached: ${name}`);
    });
  });
}

for (const [name, kind] of Object.entries(KINDS)) {
  const isUsual = name === 'the hook';
  seeds(
    `with ${name}, and without a setting or a timer, a loss shares no address, and the wait ends by itself`,
    isUsual ? sized(5, 200) : sized(2, 40),
    (seed, count) => new UnattendedRun(seed, count, kind),
    ['a note proves the loss', 'new VM is refused during the wait', 'new VM starts after the wait'],
  );
  seeds(
    `with ${name}, no start waits without a loss, and status --check stays silent`,
    isUsual ? sized(3, 200) : sized(1, 40),
    (seed) => new HealthyRun(seed, 18, kind),
  );
}

for (const name of ['the hook', "the previous release's hook"]) {
  seeds(
    `with ${name}, repeated losses share no address without a warning, and the remedies work`,
    name === 'the hook' ? sized(3, 200) : sized(1, 40),
    (seed, count) => new Run(seed, count, KINDS[name]),
    ['a deleted VM is back'],
  );
}
