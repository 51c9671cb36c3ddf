// A request may name several allocations of one VM, which it then changes alike in one commit.
import { invalid } from '../../base/errors.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';

/** The allocation that a request is about, followed by the others that it names. */
export type VmSelection = readonly [LocatedAllocation, ...LocatedAllocation[]];

/**
 * Selects each allocation once, even if several IDs have led to it.
 *
 * @throws PoolError `invalid_request` unless all belong to one VM
 */
export function vmSelectionOf(first: LocatedAllocation, named: readonly LocatedAllocation[]): VmSelection {
  const keyOf = ({ network, allocation }: LocatedAllocation) => `${network.id} ${allocation.offset}`;
  const byKey = new Map(named.map((each) => [keyOf(each), each]));
  byKey.delete(keyOf(first));
  const others = [...byKey.values()];

  const { vm_id } = first.allocation;
  const stranger = others.find(({ allocation }) => vm_id === '' || allocation.vm_id !== vm_id);
  if (!stranger) return [first, ...others];

  const ips = [first, stranger].map(({ network, allocation }) => network.ipAt(allocation.offset));
  throw invalid('also', `${ips.join(' and ')} do not belong to one VM; send a request for each`);
}
