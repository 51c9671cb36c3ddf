// A former address may be restored to a VM that still has others. The VM may have changed meanwhile, so the two are fitted together here.
import { declaredPosition, instanceOf } from '../../../core/pool/allocation/declaration.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { AttributesSpec } from '../../../core/pool/decide/update.ts';
import type { IpReleased } from '../../../core/pool/events/events.ts';
import { highestEpochOf, type Vm } from './vm.ts';
import { latestStartOf } from '../../../core/pool/allocation/epoch.ts';

/**
 * Returns the position of each declared NIC, by name. A NIC that comes back gets its former position, and moves any NIC that has taken that
 * position back, so that the guest's first NIC is first again.
 */
export function nicPositionsOf(
  existing: readonly LocatedAllocation[],
  releases: readonly IpReleased[],
): ReadonlyMap<string, number> {
  const positions = new Map<string, number>();
  for (const { allocation } of existing) {
    const position = declaredPosition(allocation.attributes);
    if (position !== undefined) positions.set(allocation.nic, position);
  }

  const returning = releases.flatMap((release) => {
    const position = declaredPosition(release);
    return position === undefined ? [] : { nic: release.nic, position };
  });
  for (const { nic, position } of returning.sort((a, b) => a.position - b.position)) {
    if (positions.has(nic)) continue;
    if ([...positions.values()].includes(position)) {
      for (const [other, at] of positions) if (at >= position) positions.set(other, at + 1);
    }
    positions.set(nic, position);
  }
  return positions;
}

/** Returns the change that gives an allocation the position of its NIC. An allocation that no declaration has listed stays without one. */
export function positionChangeOf(
  { nic, attributes }: Pick<LocatedAllocation['allocation'], 'nic' | 'attributes'>,
  positions: ReadonlyMap<string, number>,
): AttributesSpec {
  return declaredPosition(attributes) === undefined ? {} : { meta: { marks: { position: positions.get(nic) } } };
}

/** Returns what a restored address takes from its VM: the host, the link, the instance, and the choice of the primary NIC. */
export function changeForVm({ host, migratingTo, linkedUuid, nics }: Vm, { nic }: IpReleased): AttributesSpec {
  const all = nics.flatMap(({ addresses }) => addresses);
  const instance = all.map(({ allocation }) => instanceOf(allocation.attributes)).find(Boolean);
  const hasOtherPrimary = all.some(({ allocation }) => allocation.nic !== nic && allocation.attributes.meta?.primary);
  return {
    host,
    migrating_to: migratingTo,
    epoch: latestStartOf(highestEpochOf(all)),
    linked_uuid: linkedUuid,
    meta: { marks: { instance }, ...(hasOtherPrimary && { primary: false }) },
  };
}
