import { describe, it } from 'node:test';
import { SEED } from '../../../faults/random.ts';
import { checkSequences } from './run.ts';
import { inMemory, onJournal } from './sites.ts';

// combined.integration.test.ts has the other stores, and combined.faults.test.ts is the long form.

describe('random sequences of all features in two VRFs', () => {
  it('random operations in two VRFs agree with the model in memory', async () => {
    await checkSequences(inMemory, SEED, 10);
  });

  it('random operations in two VRFs agree with the model on a journal', async () => {
    await checkSequences(onJournal, SEED + 10, 1);
  });
});
