import type { ListChange } from '../../../base/collections/list-change.ts';
import { withTagChanges } from '../../own-labels.ts';
import { type Allocation, attributesOf, identityOf, ownerOf } from '../allocation/allocation.ts';
import { isSignOfLife } from '../allocation/leak-mark.ts';
import type { Attributes, IpUpdated, Origin, PoolEvent } from '../events/events.ts';
import { changeMetadata, type MetadataChange } from '../network/metadata.ts';
import type { Network } from '../network/network.ts';
import { withFixedMac } from './fixed-macs.ts';
import { refuseSameMac } from './mac.ts';
import { ipFieldsOf } from './release.ts';

/** A requested change of attributes. An undefined field stays unchanged; null removes it. */
export type AttributesSpec = {
  readonly [Name in Exclude<keyof Attributes, 'meta'>]?: Attributes[Name] | null | undefined;
} & { readonly meta?: MetadataChange | undefined; readonly tagChanges?: ListChange | undefined };

/** Changes attributes of an allocation; no event when nothing differs. @throws PoolError `mac_taken`, `address_reserved` */
export function decideUpdate(
  network: Network,
  allocation: Allocation,
  spec: AttributesSpec,
  origin: Origin,
): PoolEvent[] {
  const before = allocation.attributes;
  const merged = merge(before, spec);
  const after = merged.mac === before.mac ? merged : attributesOf(withFixedMac(network, allocation, merged));
  if (JSON.stringify(after) === JSON.stringify(before)) return [];
  const { mac, linked_uuid } = after;
  if (mac !== before.mac) refuseSameMac(network, { vm_id: allocation.vm_id, mac, linked_uuid });
  return [updateOf(network, allocation, after, origin)];
}

/** Returns the `ip_updated` event that sets an allocation's attributes to `after`. */
export function updateOf(network: Network, allocation: Allocation, after: Attributes, origin: Origin): IpUpdated {
  return {
    type: 'ip_updated',
    network: network.id,
    ...network.vrfField,
    ...ipFieldsOf(network, allocation),
    ...identityOf(allocation),
    ...ownerOf(allocation),
    ...after,
    allocated_at: allocation.allocated_at,
    before: oldValues(allocation.attributes, after),
    ...origin,
  };
}

function oldValues(before: Attributes, after: Attributes): NonNullable<IpUpdated['before']> {
  const names = Object.keys({ ...before, ...after }) as (keyof Attributes)[];
  const changed = names.filter((name) => JSON.stringify(before[name]) !== JSON.stringify(after[name]));
  return Object.fromEntries(changed.map((name) => [name, before[name] ?? null]));
}

/** Applies a change to attributes. The result has its fields in a fixed order. */
export function merge(before: Attributes, spec: AttributesSpec): Attributes {
  const after: Record<string, unknown> = { ...before };
  for (const name in spec) {
    const value = spec[name as keyof Attributes];
    if (value === undefined || name === 'tagChanges') continue;
    if (name === 'meta') after.meta = changeMetadata(before.meta, spec.meta);
    else after[name] = value === null || (Array.isArray(value) && value.length === 0) ? undefined : value;
  }
  if (spec.tagChanges) {
    const tags = withTagChanges(after.tags as Attributes['tags'], spec.tagChanges);
    after.tags = tags?.length === 0 ? undefined : tags;
  }
  if (before.missing_since !== undefined && isSignOfLife(spec)) after.missing_since = undefined;
  // A start counts only for its host, and for the target of a migration that it has begun. Another target may never report a stop.
  const hasLeft = after.host !== before.host && (after.host === undefined || after.host !== before.migrating_to);
  const hasNewTarget = after.migrating_to !== undefined && after.migrating_to !== before.migrating_to;
  if ((hasLeft || hasNewTarget) && spec.running_since === undefined) after.running_since = undefined;
  return attributesOf(after);
}
