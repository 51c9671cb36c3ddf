import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { requirementsOf } from '../../../../src/core/pool/rules/claims.ts';
import { admit } from '../../../../src/core/pool/rules/invariants.ts';
import { PendingClaims } from '../../../../src/core/engine/commit/pending-claims.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { decideAny } from '../../pool/any-change.ts';
import { contradictionOf } from '../../pool/two-vms.ts';
import { sized } from '../../../support/size.ts';

const EPOCH = 1_767_225_600_000;

function replayed(history: readonly PoolEvent[]): AddressSpace {
  const pool = new AddressSpace();
  for (const event of history) pool.apply(event);
  return pool;
}

const isReplayable = (history: readonly PoolEvent[], events: readonly PoolEvent[]) => {
  const pool = replayed(history);
  return events.every((event) => admit(pool, event) === undefined);
};

/** Visits the states of random histories. `decide` makes a random change of a state, or none. */
function forEachState(
  visit: (history: PoolEvent[], decide: (pool: AddressSpace) => PoolEvent[], random: Random) => void,
) {
  for (let round = 0; round < sized(3, 100); round++) {
    const random = new Random(SEED + round);
    let step = 0;
    const decide = (pool: AddressSpace) => {
      try {
        return decideAny(pool, random, { at: EPOCH + ++step * 400, actor: 'test', request_id: `q${step}` });
      } catch (error) {
        if (error instanceof PoolError) return [];
        throw error;
      }
    };
    for (const history: PoolEvent[] = []; step < 400; history.push(...decide(replayed(history)))) {
      visit(history, decide, random);
    }
  }
}

describe(`the checks of the gate, seed ${SEED}`, () => {
  it('the validation before a commit accepts exactly the commits that could be replayed after a restart', () => {
    const counts = { accepted: 0, refused: 0 };
    forEachState((history, decide, random) => {
      const stored = replayed(history);
      const draft = replayed(history);
      const events: PoolEvent[] = [];
      for (let part = 0; part < 6; part++) {
        // A part that is decided on the stored state ignores the earlier parts, as a use case with a bug does.
        const more = decide(random.below(3) === 0 ? stored : draft);
        if (more.some(({ type }) => type === 'networks_reshaped')) continue;
        events.push(...more);
        for (const event of more) admit(draft, event);
      }
      const isAccepted = contradictionOf(stored, events) === undefined;
      assert.equal(isAccepted, isReplayable(history, events), JSON.stringify({ history, events }));
      counts[isAccepted ? 'accepted' : 'refused']++;
    });
    assert.ok(Math.min(counts.accepted, counts.refused) > 10, JSON.stringify(counts));
  });

  it('the journal can be replayed after non-conflicting commits are written concurrently, even if one of those commits fails', () => {
    const counts = { together: 0, conflicts: 0 };
    forEachState((history, decide) => {
      const stored = replayed(history);
      const pending = new PendingClaims();
      const commits: PoolEvent[][] = [];
      for (let count = 0; count < 4; count++) {
        const events = decide(stored);
        const requirements = requirementsOf(stored, events);
        if (events.length === 0) continue;
        if (pending.conflictWith(requirements)) {
          counts.conflicts++;
        } else {
          pending.add({ ...requirements, ended: Promise.resolve() });
          commits.push(events);
        }
      }
      if (commits.length < 2) return;
      counts.together++;
      for (let failed = -1; failed < commits.length; failed++) {
        const events = commits.filter((_, index) => index !== failed).flat();
        assert.ok(isReplayable(history, events), JSON.stringify({ history, events }));
      }
    });
    assert.ok(Math.min(counts.together, counts.conflicts) > 10, JSON.stringify(counts));
  });
});
