// Replays the requests of the NetBox plugin of Proxmox SDN (pve-network, February 2026), in its order and with its reactions.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { unwrappedText } from '../../../support/page.ts';
import { startNetbox } from './site.ts';

type Range = readonly [start: string, end: string];

const mac = (number: number) => `BC:24:11:00:00:0${number}`;
const DHCP: Range = ['10.250.0.100', '10.250.0.101'];

async function start(cidr = '10.250.0.0/24') {
  const site = await startNetbox();
  const [base, length] = cidr.split('/');
  const call = async (method: string, path: string, body?: object) => {
    const response = await site.netbox.send(method, path, body);
    if (!response.ok) throw new Error(`${response.status} ${response.res.statusMessage}`);
    return response.body;
  };
  const first = async (path: string) => (await call('GET', path)).results[0]?.id;
  const prefix = () => first(`/prefixes/?q=${base}`);
  const range = ([start, end]: Range) => first(`/ip-ranges/?start_address=${start}&end_address=${end}`);
  const addressId = (ip: string) => first(`/ip-addresses/?q=${ip}`);
  const proxmox = {
    addRange: ([start_address, end_address]: Range) => call('POST', '/ip-ranges/', { start_address, end_address }),
    deleteRange: async (ends: Range) => call('DELETE', `/ip-ranges/${await range(ends)}/`),
    addIp: (ip: string, description: string | null, dns_name?: string) =>
      call('POST', '/ip-addresses/', { address: `${ip}/${length}`, description, dns_name }),
    updateIp: async (ip: string, description: string | null, dns_name?: string) =>
      call('PATCH', `/ip-addresses/${await addressId(ip)}/`, { address: `${ip}/${length}`, description, dns_name }),
    deleteIp: async (ip: string) => call('DELETE', `/ip-addresses/${await addressId(ip)}/`),
    ipsOf: (text: string) => site.netbox.addresses(`description__ic=${text}`),
    async addSubnet(gateway: string, ranges: readonly Range[] = []) {
      await call('GET', '/aggregates/');
      if (await prefix()) throw new Error('already exists');
      await call('POST', '/prefixes/', { prefix: cidr });
      for (const each of ranges) await proxmox.addRange(each);
      await proxmox.addIp(gateway, 'gateway', 'vnet0-gw');
    },
    async next(text: string, dns_name?: string, ranges: readonly Range[] = []) {
      const body = { description: `mac:${text}`, dns_name };
      if (ranges.length === 0) return (await call('POST', `/prefixes/${await prefix()}/available-ips/`, body)).address;
      for (const each of ranges) {
        const { address } = await call('POST', `/ip-ranges/${await range(each)}/available-ips/`, body);
        if (address) return address;
      }
      return undefined;
    },
    async deleteSubnet(gateway: string, ranges: readonly Range[] = []) {
      const id = await prefix();
      if ((await call('GET', `/ip-addresses/?parent=${cidr}`)).results.length > 1) {
        throw new Error('still contains entries');
      }
      await proxmox.deleteIp(gateway);
      for (const each of ranges) await proxmox.deleteRange(each);
      await call('DELETE', `/prefixes/${id}/`);
    },
  };
  return { ...site, proxmox, network: async () => (await site.get(`/networks/${encodeURIComponent(cidr)}`)).body };
}

describe('the NetBox API with Proxmox SDN', () => {
  for (const [cidr, gateway, range, address] of [
    ['10.250.0.0/24', '10.250.0.1', DHCP, '10.250.0.100/24'],
    ['fd00:250::/64', 'fd00:250::1', ['fd00:250::ff:0:0:1', 'fd00:250::ff:ffff:0:0'], 'fd00:250::ff:0:0:1/64'],
  ] as const) {
    it(`the NetBox API supports Proxmox SDN through the life cycle of the subnet ${cidr}`, async () => {
      const { proxmox, network } = await start(cidr);
      await proxmox.addSubnet(gateway, [range]);
      assert.equal((await network()).gateway, gateway);
      await assert.rejects(proxmox.addSubnet(gateway), /already exists/);

      assert.equal(await proxmox.next(mac(1), 'web', [range]), address);
      assert.deepEqual(await proxmox.ipsOf(mac(1)), [address]);
      await assert.rejects(proxmox.deleteSubnet(gateway, [range]), /still contains/);
      await proxmox.deleteIp(address.replace(/\/.*/, ''));
      assert.deepEqual(await proxmox.ipsOf(mac(1)), []);

      await proxmox.deleteSubnet(gateway, [range]);
      assert.equal((await network()).code, 'network_not_found');
      await proxmox.addSubnet(gateway);
    });
  }

  it("the NetBox API identifies Proxmox SDN's addresses by MAC instead of VM name, and lets Proxmox change an address's MAC", async () => {
    const { proxmox, ips } = await start();
    await proxmox.addSubnet('10.250.0.1');
    const repeated = await Promise.all([proxmox.next(mac(1), 'web'), proxmox.next(mac(1), 'web')]);
    assert.deepEqual(repeated, ['10.250.0.2/24', '10.250.0.2/24']);
    assert.equal(await proxmox.next(mac(2), 'web'), '10.250.0.3/24');
    assert.equal(await proxmox.next(mac(3)), '10.250.0.4/24');
    await assert.rejects(proxmox.addIp('10.250.0.4', `mac:${mac(4)}`), /400 Duplicate IP address/);

    await proxmox.updateIp('10.250.0.2', `mac:${mac(5)}`, 'db');
    assert.deepEqual(await ips(`?mac=${mac(5)}&hostname=db`), ['10.250.0.2']);
    assert.equal(await proxmox.next(mac(1)), '10.250.0.5/24');
    await assert.rejects(proxmox.updateIp('10.250.0.2', `mac:${mac(2)}`), /400 .* already has 10\.250\.0\.3/);

    await proxmox.updateIp('10.250.0.2', null);
    assert.equal(await proxmox.next(mac(5)), '10.250.0.6/24');
    await proxmox.deleteIp('10.250.0.2');
  });

  it('adding and then deleting a Proxmox SDN subnet for an existing ippool network leaves that network as it was', async () => {
    const { proxmox, add, network } = await start();
    const before = await add('10.250.0.0/24', { gateway: 'first', labels: { team: 'web' } });
    await proxmox.addSubnet('10.250.0.1', [DHCP]);
    assert.equal((await network()).id, before.id);
    await proxmox.deleteSubnet('10.250.0.1', [DHCP]);
    assert.deepEqual(await network(), before);
    await proxmox.addSubnet('10.250.0.1');
  });

  for (const isReserved of [false, true]) {
    it(`a Proxmox SDN subnet overrides an existing network's gateway${isReserved ? ' in a reservation' : ''} until the subnet is deleted`, async () => {
      const { proxmox, add, network, post, get } = await start();
      const before = await add('10.250.0.0/24', { gateway: 'last' });
      const path = `/networks/${before.id}/reservations`;
      if (isReserved) await post(path, { range: '10.250.0.250-10.250.0.254', reason: 'routers' });
      const reservations = (await get(path)).body;
      await proxmox.addSubnet('10.250.0.1', [DHCP]);
      assert.equal((await network()).gateway, '10.250.0.1');
      await proxmox.addIp('10.250.0.2', 'gateway');
      await proxmox.deleteIp('10.250.0.1');
      assert.equal((await post('/allocations', { network: before.id, ip: '10.250.0.254' })).status, 409);
      await proxmox.deleteSubnet('10.250.0.2', [DHCP]);
      assert.deepEqual([await network(), (await get(path)).body], [before, reservations]);
    });
  }

  for (const more of [{ ttl: 60 }, { vm_id: 'web' }]) {
    it(`Proxmox SDN's request to change a gateway is refused if the current gateway lies in a reservation whose "${Object.keys(more).join()}" field is set`, async () => {
      const { proxmox, add, network, post } = await start();
      const { id } = await add('10.250.0.0/24', { gateway: 'last' });
      const reservation = { range: '10.250.0.250-10.250.0.254', reason: 'tests', ...more };
      assert.equal((await post(`/networks/${id}/reservations`, reservation)).status, 201);
      await assert.rejects(proxmox.addSubnet('10.250.0.1'), /overlaps reservation/);
      assert.equal((await network()).gateway, '10.250.0.254');
    });
  }

  for (const [settings, reason] of [
    [{ ranges: ['10.250.0.10-10.250.0.20'] }, /400 .*10\.250\.0\.100 is outside the ranges/],
    [{ excluded: ['10.250.0.96/28'] }, /400 .*10\.250\.0\.100 is excluded/],
  ] as const) {
    it(`Proxmox SDN's DHCP range is refused if the network's "${Object.keys(settings).join()}" setting rules out every address in it`, async () => {
      const { proxmox, add, network } = await start();
      await add('10.250.0.0/24', settings);
      await proxmox.addSubnet('10.250.0.1');
      await assert.rejects(proxmox.addRange(DHCP), reason);
      assert.equal((await network()).pools, undefined);
      const overlapping: Range = ['10.250.0.20', '10.250.0.101'];
      await proxmox.addRange(overlapping);
      assert.equal(await proxmox.next(mac(1), 'web', [overlapping]), '10.250.0.20/24');
    });
  }

  it('the pvesh command in the NetBox API guide frees an address that Proxmox SDN has leaked', async () => {
    const { proxmox } = await start();
    await proxmox.addSubnet('10.250.0.1', [DHCP]);
    // Proxmox asks its IPAM only for a MAC that is not in this cache (Ipams.pm), and only its own deletion clears it (Subnets.pm).
    const cache = new Map<string, string>();
    const boot = async (text: string) => {
      if (!cache.has(text)) cache.set(text, (await proxmox.next(text, undefined, [DHCP])).replace('/24', ''));
      return cache.get(text);
    };
    const leaked = await boot(mac(1));
    const command = /^pvesh delete \/cluster\/sdn\/vnets\/\w+\/ips --zone \w+ --mac (\S+) --ip (\S+)$/m;
    const [, text = '', ip = ''] = command.exec(unwrappedText('docs/guides/netbox-api.md')) ?? [];
    assert.equal(ip, leaked);
    await proxmox.deleteIp(ip);
    cache.delete(text);
    // The range has two addresses, so both guests get one only if the leak has ended.
    assert.deepEqual(new Set([await boot(mac(2)), await boot(mac(1))]), new Set(DHCP));
  });

  it('Proxmox SDN can replace a DHCP range with a larger one through the NetBox API, and the VMs in it retain their IPs', async () => {
    const { proxmox } = await start();
    await proxmox.addSubnet('10.250.0.1', [DHCP]);
    await proxmox.next(mac(1), 'web', [DHCP]);
    const larger: Range = ['10.250.0.100', '10.250.0.199'];
    await proxmox.deleteRange(DHCP);
    await proxmox.addRange(larger);
    assert.equal(await proxmox.next(mac(2), 'db', [larger]), '10.250.0.101/24');
    assert.deepEqual(await proxmox.ipsOf(mac(1)), ['10.250.0.100/24']);
  });

  it("when Proxmox SDN adds a new gateway to a subnet, the old gateway's IP cannot be allocated until Proxmox deletes it", async () => {
    const { proxmox, netbox, network, post } = await start();
    await proxmox.addSubnet('10.250.0.1');
    await proxmox.addIp('10.250.0.9', null);
    await assert.rejects(proxmox.addIp('10.250.0.9', 'gateway'), /has an allocation at the new gateway/);
    assert.deepEqual((await network()).gateway, '10.250.0.1');

    await proxmox.addIp('10.250.0.254', 'gateway');
    assert.deepEqual(await netbox.addresses('parent=10.250.0.0/24&description=gateway'), [
      '10.250.0.254/24',
      '10.250.0.1/24',
    ]);
    const takeOld = async () => (await post('/allocations', { network: '10.250.0.0/24', ip: '10.250.0.1' })).status;
    assert.equal(await takeOld(), 409);
    await proxmox.deleteIp('10.250.0.1');
    assert.equal((await network()).gateway, '10.250.0.254');
    assert.equal(await takeOld(), 201);
  });

  it('when Proxmox SDN searches the NetBox API for an address, it gets only exact matches in the VRF of the SDN subnet', async () => {
    const { proxmox, netbox, add, give } = await start();
    await add('10.250.0.0/24', { vrf: 'blue', name: 'other' });
    await give({ network: 'other', ip: '10.250.0.10' });
    await add('10.250.0.0/24', { name: 'own' });
    await proxmox.addSubnet('10.250.0.1');
    await proxmox.addIp('10.250.0.100', null, '10.250.0.10');
    await give({ network: 'own', ip: '10.250.0.8', count: 4 });
    assert.deepEqual(await netbox.addresses('q=10.250.0.10'), []);
    assert.deepEqual(await netbox.addresses('q=10.250.0.100'), ['10.250.0.100/24']);
  });

  it("the NetBox API refuses to let Proxmox SDN delete or change an address that was allocated to a VM through ippool's own API", async () => {
    const { proxmox, give, ips } = await start();
    await proxmox.addSubnet('10.250.0.1');
    await give({ network: '10.250.0.0/24', vm_id: 'libvirt-1' });
    await assert.rejects(proxmox.deleteIp('10.250.0.2'), /409 10\.250\.0\.2 belongs to libvirt-1/);
    await assert.rejects(proxmox.updateIp('10.250.0.2', `mac:${mac(1)}`), /409/);
    assert.deepEqual(await ips('?vm_id=libvirt-1'), ['10.250.0.2']);
  });

  it('Proxmox SDN gets an IP from the next DHCP range when one is full, and a readable 409 when all are full', async () => {
    const { proxmox } = await start();
    const ranges: Range[] = [
      ['10.250.0.50', '10.250.0.50'],
      ['10.250.0.60', '10.250.0.60'],
    ];
    await proxmox.addSubnet('10.250.0.1', ranges);
    assert.equal(await proxmox.next(mac(1), 'a', ranges), '10.250.0.50/24');
    assert.equal(await proxmox.next(mac(2), 'b', ranges), '10.250.0.60/24');
    await assert.rejects(proxmox.next(mac(3), 'c', ranges), /409 An insufficient number .* 10\.250\.0\.0\/24/);
  });
});
