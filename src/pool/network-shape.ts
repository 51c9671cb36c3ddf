import { formatAddress } from '../net/address.ts';
import type { Cidr } from '../net/cidr.ts';
import { announcedBy } from './metadata.ts';
import type { NetworkSettings } from './network-settings.ts';

/** What determines the addresses of a network. */
export interface NetworkShape {
  readonly cidr: Cidr;
  /** Undefined: none. */
  readonly gateway: bigint | undefined;
  readonly settings: NetworkSettings;
}

/** The gateway as text; undefined: none. */
export function formatGateway({ cidr, gateway }: NetworkShape): string | undefined {
  return gateway === undefined ? undefined : formatAddress(cidr.family, gateway);
}

/** Whether two shapes of the same CIDR have the same assignable addresses. */
export function hasSameAssignable(a: NetworkShape, b: NetworkShape): boolean {
  const { ranges = [], excluded, meta } = a.settings;
  return (
    a.gateway === b.gateway &&
    isSameList(ranges, b.settings.ranges ?? []) &&
    isSameList(excluded, b.settings.excluded) &&
    isSameList(announcedBy(meta), announcedBy(b.settings.meta))
  );
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((text, index) => text === b[index]);
}
