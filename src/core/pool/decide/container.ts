import { fieldError, PoolError } from '../../../base/errors.ts';
import { type Cidr, contains, formatCidr } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF, isVrfName, VRF_RULE } from '../../../base/net/vrf.ts';
import type { Container } from '../tree/container.ts';
import type { ContainerEvent, Origin } from '../events/events.ts';
import type { ContainerSettings } from '../network/network-settings.ts';
import { type TagsChange, withTagChanges } from '../../own-labels.ts';
import { changeMetadata, type MetadataChange } from '../network/metadata.ts';
import { type LifecycleSpec, lifecycleOf } from '../network/network-status.ts';
import type { AddressSpace } from '../address-space.ts';
import { restorableFor } from '../snapshot/snapshot.ts';
import { assertUniqueName } from './network-validation.ts';
import { changedSettings } from './changed-settings.ts';

/** The requested settings of a container. An undefined field stays unchanged or unset; null removes it. */
export interface ContainerSpec extends LifecycleSpec, Pick<TagsChange, 'tags' | 'tagChanges'> {
  /** Set when the container is added, and never changed. */
  readonly vrf?: string | undefined;
  readonly cidr?: Cidr | undefined;
  readonly name?: string | null | undefined;
  readonly description?: string | null | undefined;
  readonly meta?: MetadataChange | undefined;
}

/**
 * Adds a container. Existing networks and containers inside its CIDR become its contents.
 *
 * @throws PoolError `invalid_request` when the VRF has an invalid name; `network_overlap` when a network includes it, or a
 *   container has the same CIDR; `network_exists` for a name that is in use
 */
export function decideAddContainer(
  pool: AddressSpace,
  id: string,
  { cidr, vrf = DEFAULT_VRF, ...spec }: ContainerSpec & { readonly cidr: Cidr },
  origin: Origin,
): ContainerEvent[] {
  refuseInvalidIdentity(pool, id, vrf);
  const text = formatCidr(cidr);
  const same = pool.tree.at(cidr, vrf);
  if (same) throw overlapError(`cidr ${text} is already used by container ${same.id}`, same);
  const network = pool.overlapping(cidr, vrf);
  if (network && network.cidr.prefixLength < cidr.prefixLength && contains(network.cidr, cidr)) {
    throw overlapError(
      `cidr ${text} is inside network ${network.id} (${network.cidrText}), and a network cannot contain a container`,
      network,
    );
  }
  const settings = settingsOf(spec, {});
  assertUniqueName(pool, undefined, vrf, settings.name);
  const vrfField = vrf === DEFAULT_VRF ? {} : { vrf };
  return [{ type: 'container_added', network: id, ...vrfField, cidr: text, ...settings, ...origin }];
}

/**
 * Changes the settings of a container. Returns no event if nothing changes.
 *
 * @throws PoolError `network_exists`; `invalid_request` for another VRF or CIDR
 */
export function decideUpdateContainer(
  pool: AddressSpace,
  container: Container,
  spec: ContainerSpec,
  origin: Origin,
): ContainerEvent[] {
  const { id, vrf, vrfField, cidrText: cidr, settings: before } = container;
  for (const [field, value, own] of [
    ['vrf', spec.vrf, vrf],
    ['cidr', spec.cidr && formatCidr(spec.cidr), cidr],
  ] as const) {
    if (value === undefined || value === own) continue;
    const text = `${field} cannot be changed: add another container and delete ${id}; its contents are kept`;
    throw new PoolError('invalid_request', text, { field, network: id });
  }
  const settings = settingsOf(spec, before);
  if (JSON.stringify(settings) === JSON.stringify(settingsOf({}, before))) return [];
  assertUniqueName(pool, container, vrf, settings.name);
  const changed = changedSettings(before, settings);
  return [{ type: 'container_updated', network: id, ...vrfField, cidr, ...settings, changed, ...origin }];
}

/**
 * Removes a container. Its contents remain, and belong to the enclosing container, if any.
 *
 * @param keepMs how long the container can be restored
 */
export function decideRemoveContainer(container: Container, origin: Origin, keepMs = 0): ContainerEvent[] {
  const { id, vrfField, cidrText: cidr } = container;
  return [
    {
      type: 'container_removed',
      network: id,
      ...vrfField,
      cidr,
      ...restorableFor(container, keepMs, origin),
      ...origin,
    },
  ];
}

function settingsOf(spec: ContainerSpec, before: ContainerSettings): ContainerSettings {
  const name = spec.name === undefined ? before.name : spec.name;
  const description = spec.description === undefined ? before.description : spec.description;
  const tags = withTagChanges(spec.tags ?? before.tags, spec.tagChanges) ?? [];
  const meta = changeMetadata(before.meta, spec.meta);
  if (meta?.fixed_macs) {
    const text = 'fixed_macs cannot be set on a container, which provides no addresses: set it on a network';
    throw new PoolError('invalid_request', text, { field: 'fixed_macs' });
  }
  return {
    ...(name ? { name } : {}),
    ...(description ? { description } : {}),
    ...(tags.length > 0 ? { tags } : {}),
    ...(meta ? { meta } : {}),
    ...lifecycleOf(spec, before),
  };
}

function overlapError(text: string, { id, cidrText }: { readonly id: string; readonly cidrText: string }): PoolError {
  return new PoolError('network_overlap', `${text}: choose another`, { field: 'cidr', network: id, cidr: cidrText });
}

/** @throws PoolError `network_overlap` if the network would include a container; `network_exists` if a container has its ID or name */
export function refuseContainers(
  pool: AddressSpace,
  {
    id,
    vrf,
    name,
    cidr,
  }: { readonly id: string; readonly vrf: string; readonly name?: string | undefined; readonly cidr: Cidr },
): void {
  const { tree } = pool;
  const inner = tree.within(cidr, vrf);
  if (inner) {
    const text = `cidr ${formatCidr(cidr)} includes container ${inner.id} (${inner.cidrText}): delete that container first`;
    throw new PoolError('network_overlap', text, { field: 'cidr', network: inner.id, cidr: inner.cidrText });
  }
  const namesake =
    tree.find(id) ?? (name === undefined ? undefined : tree.labelled(name).find((each) => each.vrf === vrf));
  if (!namesake) return;
  const field = namesake.id === id ? 'id' : 'name';
  const text = `The ${field} ${field === 'id' ? id : String(name)} is already used by container ${namesake.id}: rename or delete that container first`;
  throw new PoolError('network_exists', text, { field, network: namesake.id });
}

/** Checks the ID and the VRF of a new network or container. */
export function refuseInvalidIdentity(pool: AddressSpace, id: string, vrf: string): void {
  if (pool.find(id) ?? pool.tree.find(id)) {
    throw new PoolError('network_exists', `Network ${id} already exists`, { network: id });
  }
  if (!isVrfName(vrf)) throw fieldError('vrf', `vrf is invalid: it must be ${VRF_RULE}`);
}
