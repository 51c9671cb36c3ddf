import { labelsOf } from '../../drift/diff/naming.ts';
import type { DriftEvent, ResourceLink } from '../../../observed/records/events.ts';
import type { Observation, ObservedNetwork, ObservedSubnet } from '../../../observed/resource.ts';
import { type Address, parseAddress } from '../../../../base/net/address.ts';
import { type Cidr, firstHost, lastHost } from '../../../../base/net/cidr.ts';
import { parseRange, type Range } from '../../../../base/net/range.ts';
import { decideUpdateNetwork } from '../../../../core/pool/decide/network.ts';
import type { Origin, PoolEvent } from '../../../../core/pool/events/events.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import type { Block } from '../../../../core/pool/tree/tree.ts';
import type { DriftOptions } from './options.ts';

export type Linkable = Observation<ObservedNetwork | ObservedSubnet>;

/** The changes of one remedy, which are committed together. */
export interface RemedyChange {
  readonly events: readonly PoolEvent[];
  readonly also?: readonly DriftEvent[];
  /** A description of the change, in the imperative. */
  readonly result: string;
}

/** Returns the observed network or subnet with this key, or undefined if it is gone or the key names another kind of resource. */
export function findLinkable({ observed }: DriftOptions, key: string | undefined): Linkable | undefined {
  const observation = key === undefined ? undefined : observed.find(key);
  if (!observation || observation.stale_since !== undefined || !('cidrs' in observation.resource)) return undefined;
  return observation as Linkable;
}

/** Links a block to an observed resource. In a network, it also excludes the addresses that the provider reserves for itself. */
export function decideLink(options: DriftOptions, observation: Linkable, block: Block, origin: Origin): RemedyChange {
  const events: PoolEvent[] = [];
  if (block.kind === 'network') {
    const { gateway, reserved } = subnetReservationsOf(observation, block.cidr);
    const kept = gateway && gateway.value !== block.gateway ? [...reserved, toRange(gateway)] : reserved;
    const status = block.settings.drain ? undefined : statusFor(observation);
    events.push(
      ...decideUpdateNetwork(options.pool, block, { excluded: [...exclusionsOf(block), ...kept], status }, origin),
    );
  }
  const isLinked = options.records.linksOf(observation.key).some((link) => link.block === block.id);
  const also = isLinked ? [] : relink(options, observation, block.id, origin);
  const excluding = events.length > 0 ? ', and exclude the addresses that the provider reserves' : '';
  return { events, also, result: `Link ${block.kind} ${block.cidrText} to ${observation.resource.id}${excluding}` };
}

/** Sets a link and removes the links that it replaces: from the block to vanished resources, and from the resource to deleted blocks. */
export function relink(options: DriftOptions, observation: Linkable, block: string, origin: Origin): DriftEvent[] {
  const { records, desired } = options;
  const { key, provider, account, region, resource } = observation;
  const replaced = [
    ...(records.links.get(block) ?? []).filter((link) => !findLinkable(options, link.observation)),
    ...records.linksOf(key).filter((link) => !desired.find(link.block)),
  ];
  const tag_names = labelsOf(resource).map(([name]) => name);
  const facts = { resource_kind: resource.kind, resource_id: resource.id, ...(tag_names.length > 0 && { tag_names }) };
  return [
    ...unlink(replaced, origin),
    { type: 'link_set', block, observation: key, provider, account, region, ...facts, ...origin },
  ];
}

export function unlink(links: readonly ResourceLink[], origin: Origin): DriftEvent[] {
  return links.map(({ block, observation }) => ({ type: 'link_removed', block, observation, ...origin }));
}

/** Returns the gateway and the reserved addresses of a subnet, keeping only host addresses of `cidr`. */
export function subnetReservationsOf(
  { resource }: Linkable,
  cidr: Cidr,
): { gateway: Address | undefined; reserved: Range[] } {
  if (resource.kind === 'network') return { gateway: undefined, reserved: [] };
  const hostsOf = (...texts: readonly string[]) =>
    texts
      .flatMap((text) => parseAddress(text) ?? [])
      .filter(({ family, value }) => family === cidr.family && value >= firstHost(cidr) && value <= lastHost(cidr));
  return { gateway: hostsOf(resource.gateway ?? '')[0], reserved: hostsOf(...(resource.reserved ?? [])).map(toRange) };
}

/** Returns `reserved` for a subnet that belongs to one of the provider's services, so that its network does not allocate addresses. */
export function statusFor({ resource }: Linkable): 'reserved' | undefined {
  return resource.kind === 'subnet' && resource.is_reserved ? 'reserved' : undefined;
}

export function exclusionsOf({ settings }: Network): Range[] {
  return settings.excluded.flatMap((text) => parseRange(text) ?? []);
}

export function toRange({ family, value }: Address): Range {
  return { family, first: value, last: value };
}
