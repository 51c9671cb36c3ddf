import { BITS, formatAddress, parseAddress } from '../../../base/net/address.ts';
import { type Cidr, contains } from '../../../base/net/cidr.ts';
import type { Span } from '../../../base/collections/span.ts';
import { announcedBy } from './metadata.ts';
import type { NetworkSettings } from './network-settings.ts';
import { isExistingPool } from './ranges.ts';

/** The properties of a network that determine which addresses it can allocate. */
export interface NetworkShape {
  readonly cidr: Cidr;
  /** Undefined if the network has no gateway. */
  readonly gateway: bigint | undefined;
  readonly settings: NetworkSettings;
}

/** Returns the gateway as text, or undefined if there is none. */
export function formatGateway({ cidr, gateway }: Pick<NetworkShape, 'cidr' | 'gateway'>): string | undefined {
  return gateway === undefined ? undefined : formatAddress(cidr.family, gateway);
}

/** Returns the gateway if it lies inside the network. A gateway outside the network has no offset. */
export function innerGateway({ cidr, gateway }: Pick<NetworkShape, 'cidr' | 'gateway'>): bigint | undefined {
  return gateway !== undefined && contains(cidr, { family: cidr.family, value: gateway }) ? gateway : undefined;
}

/** The prefix length with which guests configure their addresses. */
export function guestPrefixLength({ cidr, settings }: Pick<NetworkShape, 'cidr' | 'settings'>): number {
  return settings.meta?.point_to_point ? BITS[cidr.family] : (settings.subnet_length ?? cidr.prefixLength);
}

/** The offset of an address, or undefined if the text is not an address of the network. */
export function offsetIn(
  network: { readonly cidr: Cidr; readonly origin: bigint; readonly assignable: { readonly space: Span } },
  ip: string,
): bigint | undefined {
  const address = parseAddress(ip);
  if (address?.family !== network.cidr.family) return undefined;
  const offset = address.value - network.origin;
  const { first, last } = network.assignable.space;
  return offset >= first && offset <= last ? offset : undefined;
}

/** Whether two shapes of the same CIDR have the same assignable addresses. */
export function hasSameAssignable(a: NetworkShape, b: NetworkShape): boolean {
  const { ranges = [], excluded, meta } = a.settings;
  return (
    a.gateway === b.gateway &&
    a.settings.subnet_length === b.settings.subnet_length &&
    JSON.stringify(a.settings.retired) === JSON.stringify(b.settings.retired) &&
    isSameList(ranges, b.settings.ranges ?? []) &&
    isSameList(existingIn(a.settings), existingIn(b.settings)) &&
    isSameList(excluded, b.settings.excluded) &&
    isSameList(announcedBy(meta), announcedBy(b.settings.meta))
  );
}

function existingIn({ pools = [] }: NetworkSettings): string[] {
  return pools.filter(isExistingPool).map(({ range }) => range);
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((text, index) => text === b[index]);
}
