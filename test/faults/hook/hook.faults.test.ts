import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { missingTools } from '../../support/programs/tools.ts';
import { sized } from '../../support/size.ts';
import { SEED } from '../random.ts';
import { PreparedRun, SLIPS } from './prepared-run.ts';
import { Run } from './run.ts';
import { HOSTS, UnattendedRun } from './unattended-run.ts';

const RUNS = Number(process.env.IPPOOL_RUNS ?? sized(6, 200));
const UNATTENDED_RUNS = Number(process.env.IPPOOL_RUNS ?? sized(4, 200));
const QUIET_RUNS = Number(process.env.IPPOOL_RUNS ?? sized(3, 200));
const SLIP_RUNS = sized(1, 3);
/** Any 200 seeds reach these. A refusal is too rare, so test/config-files/vm-hook.answers.integration.test.ts has its cases. */
const CASES = ['a deleted VM is back', 'another address', 'remedy: destroy', 'remedy: release'];

describe('hosts that run config/vm-hook.sh', { skip: missingTools({ curl: 'curl' }), concurrency: 3 }, () => {
  const counts = new Map<string, number>();
  const count = (name: string) => counts.set(name, (counts.get(name) ?? 0) + 1);

  for (let seed = SEED; seed < SEED + RUNS; seed++) {
    it(`no address is shared without a warning, and the remedies work (IPPOOL_SEED=${seed} IPPOOL_RUNS=1)`, async (t) => {
      const run = new Run(seed, count);
      await run.run().catch((error) => {
        t.diagnostic(run.site.steps.join('\n'));
        throw error;
      });
    });
  }

  if (RUNS < 200) return;
  it('the seeds reach the common troubles and remedies', (t) => {
    t.diagnostic(JSON.stringify(Object.fromEntries(counts)));
    for (const name of CASES) assert.ok(counts.has(name), `no seed has reached: ${name}`);
  });
});

describe(
  'three hosts with timers, on which nobody holds starts',
  { skip: missingTools({ curl: 'curl' }), concurrency: 3 },
  () => {
    const counts = new Map<string, number>();
    const count = (name: string) => counts.set(name, (counts.get(name) ?? 0) + 1);

    for (let seed = SEED; seed < SEED + UNATTENDED_RUNS; seed++) {
      it(`with --wait-for, no VM gets a guest's address as its new one (IPPOOL_SEED=${seed} IPPOOL_RUNS=1)`, async (t) => {
        const run = new UnattendedRun(seed, HOSTS, count);
        await run.run().catch((error) => {
          t.diagnostic(run.site.steps.join('\n'));
          throw error;
        });
      });
    }

    it('without --wait-for, the same steps soon share an address', async () => {
      await assert.rejects(async () => {
        for (let seed = SEED; seed < SEED + 40; seed++) await new UnattendedRun(seed, [], () => undefined).run();
      }, /shares [\d.]+ with/);
    });

    if (UNATTENDED_RUNS < 200) return;
    it('the seeds start known and new VMs, during the wait and after it', (t) => {
      t.diagnostic(JSON.stringify(Object.fromEntries(counts)));
      for (const name of [
        'known VM starts during the wait',
        'new VM is refused during the wait',
        'new VM starts after the wait',
      ]) {
        assert.ok(counts.has(name), `no seed has reached: ${name}`);
      }
    });
  },
);

describe('a site that has prepared for a loss', { skip: missingTools({ curl: 'curl' }), concurrency: 3 }, () => {
  const check = (seed: number, steps: (run: PreparedRun) => Promise<void>) => async (t) => {
    const run = new PreparedRun(seed);
    await run.run(steps).catch((error) => {
      t.diagnostic(run.site.steps.join('\n'));
      throw error;
    });
  };

  for (let seed = SEED; seed < SEED + QUIET_RUNS; seed++) {
    it(
      `without a slip or a loss, status --check stays silent (IPPOOL_SEED=${seed} IPPOOL_RUNS=1)`,
      check(seed, (run) => run.work(sized(12, 18))),
    );
  }

  for (const [index, [name, slip]] of Object.entries(SLIPS).entries()) {
    for (let seed = SEED; seed < SEED + SLIP_RUNS; seed++) {
      const outcome = slip.tells ? 'the site is told, and after the remedy ' : '';
      it(
        `if ${name}, ${outcome}a loss shares no address (IPPOOL_SEED=${seed})`,
        check(seed + index, (run) => run.slip(slip)),
      );
    }
  }
});
