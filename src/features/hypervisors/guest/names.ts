import { isHostName } from '../../../base/net/host-name.ts';
import { deviceNumberIn } from '../../../core/pool/owner/nic-name.ts';
import {
  describeNic,
  formatError,
  type GuestInterface,
  type GuestNetworking,
  interfaceNumberIn,
  macAdviceFor,
} from './guest.ts';
import type { WarnAboutGuest } from './settings.ts';

// Validates interface and host names, because ippool accepts names that a guest does not.

/** A valid interface name. Linux allows 15 characters, systemd refuses a name that is a number, and a colon would denote an IP alias. */
const INTERFACE_NAME = /^(?!(?:\d+|0x[\da-f]+|lo|all|default)$)[a-z\d][a-z\d._-]{0,14}$/i;
/** The maximum length of a host name in Linux. */
export const MAX_HOST_NAME_LENGTH = 64;

export function isInterfaceName(name: string): boolean {
  return INTERFACE_NAME.test(name);
}

/**
 * Returns the name of an interface in the guest: the NIC's name if Linux accepts it, and otherwise `ethN`.
 *
 * @throws PoolError `invalid_request` if the guest can find the NIC neither by its MAC nor by its name
 */
export function interfaceNameOf({ nicNames, nicCount }: GuestNetworking, nic: GuestInterface): string {
  if (isInterfaceName(nic.name)) return nic.name;
  if (nic.mac === undefined) {
    const text = `The guest cannot find ${describeNic(nic)}, which has neither a MAC nor the name of an interface. ${macAdviceFor(nic.addresses)}`;
    throw formatError(text, 'nic');
  }
  let number = nic.position;
  // Stepping by `nicCount` ensures that two NICs never get the same number.
  while (nicNames.includes(`eth${number}`)) number += nicCount;
  return `eth${number}`;
}

/**
 * The number of a NIC's device, for formats that have no names. If the names of all NICs tell their devices, they decide for a declared
 * NIC, because the other devices keep their numbers when one is removed. It warns if the number is a guess, or contradicts the name.
 *
 * @param alternative a second remedy for that warning, which begins with a comma
 */
export function deviceNumberOf(
  { nicNames }: GuestNetworking,
  nic: GuestInterface,
  warn: WarnAboutGuest,
  alternative = '',
): number {
  const { name, position, isDeclared } = nic;
  const numbers = nicNames.map((each) => (each === '' ? 0 : deviceNumberIn(each)));
  const namesDecide = isDeclared && !numbers.includes(undefined) && new Set(numbers).size === numbers.length;
  if (namesDecide) return deviceNumberIn(name) ?? 0;

  const isCertain =
    isDeclared || name === ''
      ? (interfaceNumberIn(name) ?? position) === position
      : interfaceNumberIn(name) === position && position < nicNames.length;
  if (!isCertain) {
    warn(
      `${describeNic(nic)} has the number ${position}: if that is not its device, declare all NICs in the order of their devices${alternative}`,
    );
  }
  return position;
}

/** The host name, if a guest can have it. Any other name is left out with a warning, so that the guest still gets its addresses. */
export function guestHostnameOf({ hostname }: GuestNetworking, warn: WarnAboutGuest): string | undefined {
  const name = hostname?.replace(/\.$/, '');
  if (name === undefined || (name.length <= MAX_HOST_NAME_LENGTH && isHostName(name))) return name;
  warn('The host name is left out, because a guest needs one of at most 64 letters, digits, hyphens, and dots');
  return undefined;
}
