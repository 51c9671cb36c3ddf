import type { GuestVm } from './guest.ts';

/** Gives resolvers to a guest whose networks have no DNS servers. One with any is left alone, because the defaults could displace them. */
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
