import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sized } from '../../support/size.ts';
import { SEED } from '../random.ts';
import { Site } from './site.ts';

const RUNS = Number(process.env.IPPOOL_RUNS ?? sized(40, 1000));

describe('a simulated site without agents', () => {
  it("complete lists repair lost addresses, free no running VM's address, and end every leak", async (t) => {
    const counts = new Map<string, number>();
    for (let seed = SEED; seed < SEED + RUNS; seed++) {
      const site = new Site(seed, counts);
      await site.run().catch((error) => {
        t.diagnostic(site.steps.join('\n'));
        throw new Error(`IPPOOL_SEED=${seed} IPPOOL_RUNS=1: ${error.message}`, { cause: error });
      });
    }
    t.diagnostic(JSON.stringify(Object.fromEntries(counts)));
    const cases = ['conflicts', 'not_restored', 'refused', 'released', 'released while running', 'restored', 'stale'];
    if (RUNS >= 1000) assert.deepEqual([...counts.keys()].sort(), cases, 'the seeds have left out a case');
  });
});
