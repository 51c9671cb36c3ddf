import type { ListedAddress } from '../../../api/schemas/search.ts';
import { countOf } from '../../../base/net/count.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { describeObstacleTo } from '../../../core/engine/wording/obstacles.ts';
import type { ListedRun } from '../../../features/ipam/search/address-list.ts';
import type { Views } from './view.ts';

/** Converts a run of addresses to an entry in the list of a network's addresses. */
export function viewRun(
  view: Views,
  scope: Scope,
  { network, run, withheld, device }: ListedRun,
): Partial<Record<keyof ListedAddress, unknown>> {
  const { first, last, state, allocation, reservation, cooling, exclusion } = run;
  return {
    ip: network.ipAt(first),
    end_ip: last === first ? undefined : network.ipAt(last),
    count: countOf(network.assignable.sizeOf(run)),
    state,
    withheld: typeof withheld === 'object' ? withheld.kind : withheld,
    obstacle: typeof withheld === 'object' ? describeObstacleTo(scope, withheld) : undefined,
    device,
    pool: state === 'free' ? network.pools?.at(first)?.settings.name : undefined,
    allocation: allocation && view.allocation({ network, allocation }),
    reservation: reservation && view.reservation({ network, reservation }),
    last_seen: last === first ? view.lastSeen(network, first) : undefined,
    cooling: cooling && { vm_id: cooling.vm_id || null, until: new Date(cooling.cooling_until).toISOString() },
    exclusion: exclusion?.replaceAll(' ', '_'),
  };
}
