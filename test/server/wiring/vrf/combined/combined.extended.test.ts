import { describe, it } from 'node:test';
import { SEED } from '../../../../faults/random.ts';
import { checkSequences } from './run.ts';
import { inMemory, onJournal } from './sites.ts';

// combined.integration.test.ts has the other stores, and combined.faults.test.ts is the long form.

describe('random sequences of all features in two VRFs', () => {
  it('random operations in two VRFs give the same results in memory as in a reference model', async () => {
    await checkSequences(inMemory, SEED, 10);
  });

  it('random operations in two VRFs give the same results on a journal as in a reference model', async () => {
    await checkSequences(onJournal, SEED + 10, 1);
  });
});
