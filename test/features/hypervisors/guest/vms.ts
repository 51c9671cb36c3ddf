import type { ConfiguredAddress, GuestVm } from '../../../../src/features/hypervisors/guest/guest.ts';

export const address = (
  ip: string,
  prefix_length: number,
  more: Partial<ConfiguredAddress> = {},
): ConfiguredAddress => ({
  ip,
  prefix_length,
  gateway: null,
  vrf: 'default',
  expires_at: null,
  ...more,
});

/** YAML 1.1 reads both MACs as numbers in base 60. */
export const MACS = ['52:54:00:12:34:56', '52:54:00:12:34:57'] as const;

/** One NIC with one IPv4 address. */
export const simpleVm = (hostname: string | null, name = 'eth0', mac: string | null = MACS[0]): GuestVm => ({
  vm_id: '4711',
  hostname,
  nics: [
    {
      name,
      mac,
      addresses: [address('10.1.0.2', 24, { gateway: '10.1.0.1', dns_servers: ['10.9.0.53', '10.9.0.54'] })],
    },
  ],
});

/** A dual-stack NIC with every setting, and a second NIC whose network also has a gateway. */
export const FULL_VM: GuestVm = {
  vm_id: 'web1',
  hostname: 'web1',
  nics: [
    {
      name: 'eth0',
      mac: MACS[0],
      addresses: [
        address('10.1.0.2', 24, { gateway: '10.1.0.1', dns_servers: ['10.9.0.53'], domain: 'no', mtu: 1400 }),
        address('fd00:1::2', 64, { gateway: 'fd00:1::1', dns_servers: ['fd00:9::53'], mtu: 1500 }),
      ],
    },
    {
      name: 'no',
      mac: MACS[1],
      addresses: [address('10.2.0.2', 25, { gateway: '10.2.0.1', routes: [{ to: '10.8.0.0/16', via: '10.2.0.1' }] })],
    },
  ],
};
