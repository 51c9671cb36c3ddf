// A former address may be restored to a VM that still has others. The VM may have changed meanwhile, so the two are fitted together here.
import { declaredPosition } from '../../../core/pool/allocation/declaration.ts';
import { latestStartOf } from '../../../core/pool/allocation/epoch.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { AttributesSpec } from '../../../core/pool/decide/update.ts';
import type { IpReleased } from '../../../core/pool/events/events.ts';
import { addressesOfVm, highestEpochOf, instanceAmong, type Vm } from './vm.ts';

/**
 * Follows a declared NIC that has since got another name or another MAC, and a lease that has since been renewed. The address would have
 * shared these changes if the VM had kept it.
 */
export function withPresentNic(release: IpReleased, existing: readonly LocatedAllocation[]): IpReleased {
  if (declaredPosition(release) === undefined) return release;
  const declared = existing
    .map(({ allocation }) => allocation)
    .filter(({ attributes }) => declaredPosition(attributes) !== undefined && !attributes.floating);

  const withMac = declared.filter(({ attributes }) => attributes.mac !== undefined);
  const present =
    withMac.find(({ attributes }) => attributes.mac === release.mac) ?? withMac.find(({ nic }) => nic === release.nic);
  const renewed = declared.find(({ attributes }) => (attributes.expires_at ?? 0) > (release.expires_at ?? Infinity));
  const { mac } = present?.attributes ?? {};
  const { expires_at, ttl } = renewed?.attributes ?? {};
  return {
    ...release,
    ...(present && mac !== undefined && { nic: present.nic, mac }),
    ...(expires_at !== undefined && { expires_at }),
    ...(ttl !== undefined && { ttl }),
  };
}

/**
 * Returns the position of each declared NIC, by name. A NIC that comes back gets its former position, and moves any NIC that has taken that
 * position back, so that the guest's first NIC is first again. It stays behind an older address from a hook, which leaves
 * the first NIC unnamed until a declaration calls it eth0.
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
    const former = declaredPosition(release);
    return former === undefined ? [] : { release, former };
  });
  for (const { release, former } of returning.sort((a, b) => a.former - b.former)) {
    if (positions.has(release.nic)) continue;
    const older = existing.filter(({ allocation }) => allocation.allocated_at < (release.allocated_at ?? 0));
    const isBehind =
      former === 0 &&
      older.some(({ allocation: { nic } }) => nic === '' || (nic === 'eth0' && positions.get(nic) === 0));
    const position = isBehind ? former + 1 : former;

    if ([...positions.values()].includes(position)) {
      for (const [other, at] of positions) if (at >= position) positions.set(other, at + 1);
    }
    positions.set(release.nic, position);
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
  const all = addressesOfVm({ nics });
  const hasOtherPrimary = all.some(({ allocation }) => allocation.nic !== nic && allocation.attributes.meta?.primary);
  return {
    host,
    migrating_to: migratingTo,
    epoch: latestStartOf(highestEpochOf(all)),
    linked_uuid: linkedUuid,
    meta: { marks: { instance: instanceAmong(all) }, ...(hasOtherPrimary && { primary: false }) },
  };
}
