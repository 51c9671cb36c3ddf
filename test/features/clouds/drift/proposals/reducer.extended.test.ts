import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  decideRemovePolicy,
  decideSetPolicy,
} from '../../../../../src/features/clouds/drift/proposals/decide-policy.ts';
import { decidePropose } from '../../../../../src/features/clouds/drift/proposals/decide-proposal.ts';
import {
  decideApprove,
  decideComment,
  decideDrop,
  resolveProposal,
} from '../../../../../src/features/clouds/drift/proposals/decide-review.ts';
import { decideCleanup } from '../../../../../src/features/clouds/drift/proposals/decide-cleanup.ts';
import type { ProposalEvent } from '../../../../../src/features/clouds/drift/proposals/events.ts';
import { ProposalReducer } from '../../../../../src/features/clouds/drift/proposals/reducer.ts';
import { APPROVALS } from '../../../../../src/features/clouds/drift/proposals/policy-events.ts';
import type { ProposalTable } from '../../../../../src/features/clouds/drift/proposals/table.ts';
import { PoolError } from '../../../../../src/base/errors.ts';
import { Random, SEED } from '../../../../faults/random.ts';
import { deletionOf, draftOf, originAt } from './drafts.ts';

/** The events of one random decision, a day after the one before it; none if it is refused. */
function decideAny(table: ProposalTable, random: Random, step: number): ProposalEvent[] {
  const origin = originAt(step * 86_400_000);
  const name = random.pick(['a', 'b', 'c']);
  const some = () => resolveProposal(table, [...table.all.keys()].at(-1 - random.below(3)) ?? '');
  const decide = random.pick<() => ProposalEvent[]>([
    () => decideSetPolicy(table, { name, approvals: random.pick(APPROVALS) }, origin),
    () => decideRemovePolicy(table, name, origin),
    () => decidePropose(table, [draftOf(`p${step}`, deletionOf(name))], origin).events,
    () => decideApprove(some(), name, origin),
    () => decideComment(some(), name, origin),
    () => decideDrop(some(), 'rejected', name, origin),
    () => decideCleanup(table, origin),
  ]);
  try {
    return decide();
  } catch (error) {
    if (error instanceof PoolError) return [];
    throw error;
  }
}

it(`restoring proposals from a snapshot gives the same state as replaying all of their events (seed ${SEED})`, () => {
  const random = new Random(SEED);
  const reducer = new ProposalReducer();
  const stateOf = ({ table }: ProposalReducer) => [table.policies, [...table.all], [...table.open.keys()]];
  const types = new Set<string>();
  let restored = reducer.offline.empty();
  for (let step = 0; step < 3000; step++) {
    for (const event of decideAny(reducer.table, random, step)) {
      types.add(event.type);
      for (const each of [reducer, restored]) each.apply(event);
    }
    assert.deepEqual(stateOf(restored), stateOf(reducer), `step ${step}`);
    if (step % 7 > 0) continue;
    restored = reducer.offline.empty();
    for (const event of reducer.snapshot()) restored.apply(JSON.parse(JSON.stringify(event)) as ProposalEvent);
  }
  assert.equal(types.size, 8, [...types].join());
});
