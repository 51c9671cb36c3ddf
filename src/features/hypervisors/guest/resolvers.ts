import type { GuestVm } from './guest.ts';

/**
 * Adds default DNS servers if none of the VM's networks has any. Otherwise the NICs are unchanged, because defaults could displace the
 * configured servers.
 */
export function withDefaultResolvers<Nic extends GuestVm['nics'][number]>(
  nics: readonly Nic[],
  defaultsOf: (address: Nic['addresses'][number]) => string[],
): GuestVm['nics'] {
  if (nics.some(({ addresses }) => addresses.some(({ dns_servers = [] }) => dns_servers.length > 0))) return nics;
  return nics.map((nic) => ({
    ...nic,
    addresses: nic.addresses.map((address) => ({ ...address, dns_servers: defaultsOf(address) })),
  }));
}
