import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MAC, nic, OTHER_MAC, startVmSite } from '../../../server/http/vms/site.ts';
import { V1 } from '../../../support/site.ts';

const routes = (length: number) =>
  Array.from({ length }, (_, index) => ({ to: `10.200.0.${index}/32`, via: '10.7.0.1' }));
const domains = Array.from({ length: 5 }, (_, index) => `${'a'.repeat(60)}.${index}x`);
const SIX = 'fd07::/64';

describe('the response that accepts a setting', () => {
  const NETWORKS: readonly [settings: object, warning: RegExp][] = [
    [{ routes: routes(19), domain: 'vm.test', ntp_servers: ['10.9.0.123'], mtu: 1200 }, /^$/],
    [{ routes: routes(27) }, /may leave out settings/],
    [{ routes: routes(28) }, /leaves out all routes .* 257 bytes/],
    [{ routes: routes(28), unique_mac: false }, /^$/],
    [{ routes: ['10.7.0.8', '10.7.0.9'].map((via) => ({ to: '10.8.0.0/16', via })) }, /not the one via 10.7.0.9/],
    [{ search_domains: domains }, /first 3 of 5 search domains/],
    [{ dns_servers: ['fd09::53'] }, /fd09::53 in dns_servers/],
    [{ mtu: 500 }, /may ignore the MTU/],
    [{ boot_file: 'pxelinux.0', unique_mac: false }, /Only DHCP sends boot_file/],
    [{ cidr: '10.7.0.7/32', gateway: null }, /serves a \/32 only/],
    [{ point_to_point: true, gateway: null, unique_mac: false }, /no route at all/],
    [{ point_to_point: true }, /^$/],
    [{ dhcp_lease_seconds: 7200, cooldown_seconds: 3600 }, /7200 s outlasts the cool-down of 3600 s/],
    [{ dhcp_lease_seconds: 7200, cooldown_seconds: 7200 }, /^$/],
    [{ dhcp_lease_seconds: 7200 }, /^$/],
    [{ cidr: SIX }, /^$/],
    [{ cidr: 'fd07::/56' }, /needs a \/64/],
    [{ cidr: SIX, mtu: 1200, unique_mac: false }, /turns IPv6 off/],
    [{ cidr: SIX, point_to_point: true, mtu: 1400 }, /DHCPv6 cannot send point_to_point, mtu/],
    [{ cidr: SIX, boot_file: 'a.efi' }, /leaves out the boot file/],
  ];

  it('creating a network returns a warning if some of its settings will not reach its guests', async () => {
    const { api } = await startVmSite();
    for (const [index, [settings, warning]] of NETWORKS.entries()) {
      const body = { cidr: '10.7.0.0/24', vrf: `v${index}`, gateway: 'first', unique_mac: true, ...settings };
      const { status, headers, text } = await api.post(`${V1}/networks`).send(body);
      assert.equal(status, 201, text);
      assert.match(headers.warning ?? '', warning);
    }
  });

  it("declaring a VM returns a warning if a NIC's networks would leave the guest without IPv6, an IPv4 address, or a default route", async () => {
    const { patch, put } = await startVmSite();
    await patch('/networks/lan', { mtu: 1200, unique_mac: true });
    await patch('/networks/wan', { gateway: null, unique_mac: true });
    const warningOf = async (id: string, ...nics: object[]) => (await put(id, { nics })).headers.warning ?? '';
    assert.match(await warningOf('a', nic('eth0', { networks: ['lan', 'lan6'] })), /a, NIC eth0: .*turns IPv6 off/);
    assert.match(await warningOf('b', nic('eth0', { networks: ['lan', 'wan'], mac: MAC })), /only one of its IPv4/);
    assert.match(
      await warningOf('c', nic('eth0'), nic('eth1', { networks: ['wan'], primary: true })),
      /no default route/,
    );
    assert.equal(await warningOf('d', nic('eth0', { primary: true }), nic('eth1', { networks: ['lan6'] })), '');
  });

  it('declaring a VM with a primary NIC returns a warning if DHCP cannot give the default route to that NIC alone', async () => {
    const { api, add, patch, put } = await startVmSite();
    let count = 0;
    const warningOf = async (other: string, primary: object, host?: string) => {
      const nics = [
        nic('eth0', { networks: [other], mac: 'auto' }),
        nic('eth1', { networks: ['wan'], mac: 'auto', primary: true, ...primary }),
      ];
      const { status, headers, text } = await put(`vm${count++}`, { nics, host });
      assert.equal(status, 201, text);
      return headers.warning ?? '';
    };
    const unserved = /no default route by DHCP.*eth1/;
    assert.equal(await warningOf('lan', {}), '');
    await patch('/networks/lan', { unique_mac: true });
    assert.match(await warningOf('lan', {}), unserved);
    await patch('/networks/wan', { unique_mac: true });
    assert.equal(await warningOf('lan', {}), '');
    assert.match(await warningOf('lan', { mac: undefined }), unserved);
    await api.put(`${V1}/hosts/hv1`).send({ bindings: [{ networks: ['lan'] }] });
    assert.match(await warningOf('lan', {}, 'hv1'), unserved);
    await add(SIX, { name: 'six', gateway: 'first', unique_mac: true });
    assert.match(await warningOf('six', { networks: ['lan6'] }), /DHCPv6 cannot give only the primary/);
  });

  it('allocating an address for a MAC returns a warning if DHCP cannot give the address to that MAC', async () => {
    const { add, patch, post, put } = await startVmSite();
    await add('fd07::/56', { name: 'wide', unique_mac: true });
    const declared = await put('a', { nics: [nic('eth0', { networks: ['wide'], mac: OTHER_MAC })] });
    assert.match(declared.headers.warning ?? '', /NIC eth0: .*needs a \/64/);
    const warningIn = async (network: string) => {
      await patch(`/networks/${network}`, { unique_mac: true });
      return (await post('/allocations', { network, vm_id: 'b', mac: MAC })).headers.warning ?? '';
    };
    assert.equal(await warningIn('lan'), '');
    assert.match(await warningIn('wan'), /only one of its IPv4/);
  });

  it('a dry run returns the same warnings as the real request about network settings that will not work in guests', async () => {
    const { patch, post, put } = await startVmSite();
    await patch('/networks/lan', { mtu: 1200 });
    const declare = (networks: string[]) => (dry: boolean) =>
      put(`a?dry_run=${dry}`, { nics: [nic('eth0', { networks })] });
    const rows = {
      networks: [{ cidr: SIX, name: 'six', unique_mac: true, dns_servers: ['10.9.0.53'] }],
      allocations: [{ ip: 'fd07::9', vm_id: 'a', nic: 'eth0', mac: MAC }],
    };
    for (const [send, warning] of [
      [declare(['lan']), /^$/],
      [declare(['lan', 'lan6']), /turns IPv6 off/],
      [declare(['lan', 'wan']), /^$/],
      [(dry: boolean) => post(`/import?dry_run=${dry}`, rows), /in dns_servers.*turns IPv6 off/],
      [(dry_run: boolean) => post('/networks/six/resize', { cidr: 'fd07::/56', dry_run }), /needs a \/64/],
      [(dry_run: boolean) => post('/networks/six/split', { prefix_length: 57, dry_run }), /\/57: Guests get no/],
    ] as const) {
      const dry = await send(true);
      const real = await send(false);
      assert.ok(dry.status < 300, dry.text);
      assert.match(dry.headers.warning ?? '', warning);
      assert.equal(dry.headers.warning, real.headers.warning);
    }
  });
});

describe('a declared NIC', () => {
  it("a VM's second NIC stays ipconfig1 in its Proxmox configuration after the first NIC's address is released", async () => {
    const { api, declare } = await startVmSite();
    const { nics } = await declare('a', [nic('front', { mac: MAC }), nic('back', { mac: OTHER_MAC })]);
    await api.post(`${V1}/allocations/${nics[0]!.addresses[0]!.allocation_id}/release`);
    assert.match((await api.get(`${V1}/vms/a/config?format=proxmox`)).text, /^ipconfig1: /);
  });
});
