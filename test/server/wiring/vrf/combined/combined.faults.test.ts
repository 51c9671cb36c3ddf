import { it } from 'node:test';
import { SEED } from '../../../../faults/random.ts';
import { sized } from '../../../../support/size.ts';
import { checkSequences } from './run.ts';
import { onJournal } from './sites.ts';

/** To repeat a sequence that failed, set IPPOOL_SEED to its seed, and IPPOOL_ROUNDS to 1. */
const ROUNDS = Number(process.env.IPPOOL_ROUNDS ?? sized(32, 10_000));

it(`a service with two VRFs and the journal store matches a reference model in ${ROUNDS} random sequences of operations of every kind`, async (t) => {
  t.diagnostic(`accepted steps: ${JSON.stringify(await checkSequences(onJournal, SEED, ROUNDS, 32))}`);
});
