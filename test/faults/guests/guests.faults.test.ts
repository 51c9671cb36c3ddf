import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { missingTools } from '../../support/programs/tools.ts';
import { sized } from '../../support/size.ts';
import { SEED } from '../random.ts';
import { DOMAIN_CASES, DomainRun } from './domain-run.ts';
import { Run } from './run.ts';
import { ADDITIONS, DELETIONS, REMOVALS, RENAMINGS } from './ways.ts';

const OPTIONS = { skip: missingTools({ curl: 'curl' }), concurrency: 3 };
const runsOf = (quick: number) => Number(process.env.IPPOOL_RUNS ?? sized(quick, 200));
const STEPS = 40;

const by = (what: string, ways: object) => Object.keys(ways).map((way) => `${what} by ${way}`);

const CASES = [
  ...by('create', ADDITIONS),
  ...by('add IPv6', ADDITIONS),
  ...by('add a NIC', ADDITIONS).filter((name) => !name.endsWith('/ip/allocate')),
  ...by('rename a NIC', RENAMINGS),
  ...by('remove a NIC', REMOVALS),
  ...by('delete', DELETIONS),
  'boot under libvirt',
  'migrate',
  'restart with a stop that releases',
  'restart a declared guest with a stop that releases',
  'repeat a stop that has failed',
  'start elsewhere after a crash',
  'move cold by hook',
  'move cold by a handover',
  'move cold by ippool vm move',
  'another host uses its ID',
  'take over the floating address',
  'renumber',
  'list',
  'one ID in two VRFs',
  'one ID in two tenants',
];

/** @param cases what any 100 seeds must reach */
function seeds(title: string, Kind: typeof Run | typeof DomainRun, runs: number, cases: readonly string[]) {
  describe(title, () => {
    const counts = new Map<string, number>();
    const count = (name: string) => counts.set(name, (counts.get(name) ?? 0) + 1);

    describe('seeds', OPTIONS, () => {
      for (let seed = SEED; seed < SEED + runs; seed++) {
        it(`IPPOOL_SEED=${seed} IPPOOL_RUNS=1`, async (t) => {
          const run = new Kind(seed, count);
          await run.run(STEPS).catch((error) => {
            t.diagnostic(run.site.steps.join('\n'));
            throw error;
          });
        });
      }
    });

    if (runs < 100) return;
    it('the seeds take every step by every way', OPTIONS, (t) => {
      t.diagnostic(JSON.stringify(Object.fromEntries([...counts].sort())));
      assert.deepEqual(
        cases.filter((name) => !counts.has(name)),
        [],
      );
    });
  });
}

seeds(
  'each guest keeps its own addresses, by whatever way it gets them, and a deleted one leaves none',
  Run,
  runsOf(10),
  CASES,
);
seeds(
  'a domain of libvirt keeps its addresses while it runs, is saved, or is defined',
  DomainRun,
  runsOf(4),
  DOMAIN_CASES,
);
