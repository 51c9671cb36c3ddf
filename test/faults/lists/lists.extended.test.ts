import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { sized } from '../../support/size.ts';
import { SEED } from '../random.ts';
import { Site } from './site.ts';

const RUNS = Number(process.env.IPPOOL_RUNS ?? sized(40, 1000));

describe('a simulated site without agents', () => {
  it('after any accident, two rounds of lists record or name every running guest, and the remedies work', async (t) => {
    const counts = new Map<string, number>();
    for (let seed = SEED; seed < SEED + RUNS; seed++) {
      const site = new Site(seed, counts);
      await site.run().catch((error) => {
        t.diagnostic(site.steps.join('\n'));
        throw new Error(`IPPOOL_SEED=${seed} IPPOOL_RUNS=1: ${error.message}`, { cause: error });
      });
    }
    t.diagnostic(JSON.stringify(Object.fromEntries(counts)));
    const cases = [
      'conflicts',
      'floating',
      'moved',
      'not_restored',
      'one ID twice',
      'released',
      'restored',
      'shared',
      'spared',
    ];
    if (RUNS >= 1000) assert.deepEqual([...counts.keys()].sort(), cases, 'the seeds have left out a case');
  });
});
