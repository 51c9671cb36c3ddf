import type { ErrorCode } from '../../errors.ts';

/** What a conflict with a network outside the scope says; see {@link ./visibility.ts}. */
export const CONCEALED: Readonly<Partial<Record<ErrorCode, string>>> = {
  network_overlap: 'cidr overlaps a network that is not visible to the caller: choose another CIDR, or another VRF',
  network_exists: 'name is already in use: choose another',
};

/** Of conflicts with an allocation, for a scope that does not see all of them. */
export const TAKEN: Readonly<Partial<Record<ErrorCode, string>>> = {
  address_taken: 'ip is not free: choose another',
  mac_taken: 'mac is in use: choose another',
};
