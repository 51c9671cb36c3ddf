import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { sized } from '../../support/size.ts';
import { type Command, commands } from './commands.ts';
import { Pair } from './pair.ts';
import { run } from './run.ts';

// Random commands against the pool and the model; after each one, their observable state must be equal.
// On a failure fast-check prints the seed, and the shortest failing list of commands.

describe('Pool, compared with a naive model', () => {
  it('random changes to networks, reservations, and leases, with cool-downs and restarts, give the same result as a reference model', async () => {
    await fc.assert(
      fc.property(commands(), (steps: readonly Command[]) => {
        const pair = new Pair();
        for (const step of steps) run(pair, step);
      }),
      { numRuns: sized(25, 120) },
    );
  });
});
