import { MAX_ALSO } from '../../api/values/limits.ts';
import type { Client, NetworkAllocation } from '../../client/client.ts';
import { changeInTurn } from '../in-turn.ts';
import { isGone } from './dry-run.tsx';
import { withSameOwner } from './same-owner.ts';

/** @param also the IDs of the VM's other selected allocations */
type Request = (id: string, also: readonly string[]) => Promise<unknown>;

/** Changes the selected allocations, with one request for each VM and each device. */
export function changeByVm(client: Client, selected: readonly NetworkAllocation[], request: Request): Promise<void> {
  const groups: NetworkAllocation[][] = [];
  for (const own of Map.groupBy(selected, (allocation) => allocation.vm_id ?? allocation).values()) {
    while (own.length > 0) groups.push(own.splice(0, 1 + MAX_ALSO));
  }
  return changeInTurn(
    groups,
    (group) => changeRemaining(client, group, request),
    (group) => group.length,
  );
}

/** Skips the allocations that have ended, so that a form can be sent again after an error. */
async function changeRemaining(client: Client, group: readonly NetworkAllocation[], request: Request): Promise<void> {
  const remaining: string[] = [];
  for (const shown of group) {
    const current = await withSameOwner(client, shown).catch((error: unknown) => {
      if (!isGone(error)) throw error;
    });
    if (current?.status === 'allocated') remaining.push(current.id);
  }

  const [id, ...also] = remaining;
  if (id === undefined) return;
  await request(id, also).catch((error: unknown) => {
    // If one of several has ended just now, the others are unchanged, which the user must learn.
    if (!isGone(error) || also.length > 0) throw error;
  });
}
