// The addresses that hosts themselves have in `lan`, which has 10.9.0.2 to 10.9.0.6 for VMs.
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import { Hypervisor } from '../agent/site.ts';
import { eventually } from '../../../support/until.ts';
import { machineOf, nicOf, startSite } from './site.ts';

const RESERVED = { code: 'address_reserved' };

async function setUp(...options: Parameters<typeof startSite>) {
  const site = await startSite(...options);
  const { admin } = site;
  const hv1 = await site.register(1);
  const allocate = async (vm_id: string, more: object = {}) =>
    (await admin.allocations.create({ network: 'lan', vm_id, ...more })).ip;
  const reserved = async (network = 'lan') =>
    (await admin.networks.reservations(network))
      .map(({ range, expires_at }) => (expires_at === null ? range : `${range} expires`))
      .sort();
  return { ...site, hv1, allocate, reserved };
}

describe("a host's own address", () => {
  it("the address of a hypervisor's own interface is not allocated to a VM by any kind of request", async (t) => {
    const { admin, hv1, allocate, reserved } = await setUp(t);
    const { in_step } = await hv1.report({ addresses: ['10.9.0.1', '10.9.0.2', '10.9.0.4', '192.0.2.7'] });
    assert.equal(in_step, true);
    assert.deepEqual(await reserved(), ['10.9.0.2', '10.9.0.4']);
    await assert.rejects(allocate('named', { ip: '10.9.0.2' }), RESERVED);
    await assert.rejects(hv1.declare(2, { nics: [{ ...nicOf(2), ips: ['10.9.0.4'] }] }), RESERVED);
    assert.equal(await allocate('first'), '10.9.0.3');
    assert.equal((await hv1.declare(1)).dhcp[0]?.ip, '10.9.0.5');
    const { nics } = await admin.vms.set('declared', { nics: [{ name: 'eth0', networks: ['lan'] }] });
    assert.equal(nics[0]?.addresses[0]?.ip, '10.9.0.6');
    await assert.rejects(allocate('last'), { code: 'pool_exhausted' });
  });

  it("a host's own IPv6 address is recognized in any spelling", async (t) => {
    const { admin, agentOf, allocate } = await setUp(t);
    await admin.networks.add({
      name: 'v6',
      cidr: 'fd09::/64',
      gateway: 'fd09::1',
      strategy: 'lowest',
      unique_mac: true,
    });
    const hv2 = await agentOf('hv2', { networks: ['v6'] });
    await hv2.report({ addresses: ['FD09:0::0002', 'fd09::2'] });
    assert.equal(await allocate('web', { network: 'v6' }), 'fd09::3');
    await assert.rejects(hv2.report({ addresses: ['br0'] }), { code: 'invalid_request', message: /addresses\[0\]/ });
  });

  it("if a hypervisor's interface has the same address as a VM, the conflict is reported and the VM keeps the address", async (t) => {
    const { admin, hv1, register, allocate } = await setUp(t);
    const hv2 = await register(2);
    await hv2.declare(1);
    const { in_step, problems } = await hv1.report({ addresses: ['10.9.0.2'] });
    assert.equal(in_step, false);
    assert.match(String(problems), /same address: 10\.9\.0\.2\. /, "a host's token does not learn the ID of the VM");
    assert.match(String((await admin.hosts.get('hv1')).problems), /10\.9\.0\.2 \(vm1\)/);
    assert.equal((await hv2.declare(1)).dhcp[0]?.ip, '10.9.0.2');
    await admin.vms.delete('vm1');
    assert.equal((await admin.hosts.get('hv1')).in_step, false, 'the guest may still have it');
    assert.equal(await allocate('vm1', { nic: 'eth0' }), '10.9.0.3');
    await hv2.confirm(1);
    assert.equal((await admin.hosts.get('hv1')).in_step, true);
    assert.equal(await allocate('web'), '10.9.0.4');
  });

  it("no conflict is reported when a hypervisor's own address is allocated under that hypervisor's name", async (t) => {
    const { hv1, allocate } = await setUp(t);
    const addresses = [await allocate('hv1'), await allocate('4711', { hostname: 'HV1.example.org' })];
    assert.deepEqual((await hv1.report({ addresses })).problems, []);
  });

  it("an address that a hypervisor has reported as its own can still be allocated under that hypervisor's name", async (t) => {
    const { admin, hv1, allocate } = await setUp(t);
    const addresses = ['10.9.0.2', '10.9.0.3'];
    await hv1.report({ addresses });
    await assert.rejects(
      allocate('hv1', { ip: '10.9.0.2', host: 'hv1' }),
      RESERVED,
      'a guest that is named like its host',
    );
    const { id } = await admin.networks.reserve('lan', { range: '10.9.0.2', reason: 'router' });
    await assert.rejects(allocate('hv1', { ip: '10.9.0.2' }), RESERVED);
    await admin.networks.unreserve('lan', id);
    assert.equal(await allocate('hv1', { ip: '10.9.0.2' }), '10.9.0.2');
    assert.equal(await allocate('4711', { ip: '10.9.0.3', hostname: 'HV1.example.org' }), '10.9.0.3');
    assert.deepEqual((await hv1.report({ addresses })).problems, []);
  });

  it("a host's own address may be a floating address that keepalived moves between hosts", async (t) => {
    const { admin, hv1, register, allocate } = await setUp(t);
    const hv2 = await register(2);
    const vip = { ip: '10.9.0.6', nic: 'vip', floating: true };
    await hv1.report({ addresses: ['10.9.0.2', vip.ip] });
    await assert.rejects(allocate('web', { ...vip, mac: nicOf(1).mac }), RESERVED, 'DHCP would serve it');
    assert.equal(await allocate('lb-1', vip), vip.ip);
    assert.deepEqual((await admin.hosts.get('hv1')).problems, []);
    await admin.vms.delete('lb-1');
    await hv1.report({ addresses: ['10.9.0.2'] });
    await hv2.report({ addresses: ['10.9.0.3', vip.ip] });
    assert.equal(await allocate('lb-2', vip), vip.ip);
    assert.deepEqual((await admin.hosts.get('hv2')).problems, []);
  });

  it("a host's own address does not keep a network from shrinking", async (t) => {
    const { admin, hv1, reserved } = await setUp(t);
    await admin.networks.update('lan', { cidr: '10.9.0.0/24' });
    await hv1.report({
      addresses: ['10.9.0.2', '10.9.0.200'],
      subnets: [{ vrf: 'default', cidr: '10.9.0.0/24', needs: [] }],
    });
    const { after } = await admin.networks.resize('lan', { cidr: '10.9.0.0/25' });
    assert.equal(after[0]?.cidr, '10.9.0.0/25');
    assert.deepEqual(await reserved(), ['10.9.0.2', '10.9.0.7']);
  });

  it("the consistency check does not report a host's own address as a problem, however long it is reserved", async (t) => {
    const { app, admin, hv1 } = await setUp(t);
    await hv1.report({ addresses: ['10.9.0.2'] });
    app.pass(2 * 86_400_000);
    assert.deepEqual((await admin.verify()).conflicts, []);
  });

  it("an import can overwrite a network's settings if the only address in use there belongs to the hypervisor itself", async (t) => {
    const { admin, hv1 } = await setUp(t);
    const exported = JSON.parse(await text(admin.export())) as { networks: object[] };
    await hv1.report({ addresses: ['10.9.0.2'] });
    await admin.import({ ...exported, networks: exported.networks.map((each) => ({ ...each, domain: 'vm.test' })) });
    assert.equal((await admin.networks.get('lan')).domain, 'vm.test');
  });

  it("a host's own address is reserved as soon as a network edit would make it available to VMs", async (t) => {
    const { admin, hv1, allocate, reserved } = await setUp(t);
    await admin.networks.update('lan', { excluded: ['10.9.0.2'] });
    await hv1.report({ addresses: ['10.9.0.1', '10.9.0.2'] });
    assert.deepEqual(await reserved(), []);
    await admin.networks.update('lan', { excluded: [], gateway: '10.9.0.6' });
    assert.equal(await allocate('web'), '10.9.0.3');
  });

  it("a VM is not given a hypervisor's own address, even if that address lies in a range that is reserved for the VM", async (t) => {
    const { admin, hv1, allocate } = await setUp(t);
    await hv1.report({ addresses: ['10.9.0.2'] });
    await admin.networks.reserve('lan', { range: '10.9.0.2-10.9.0.3', reason: 'for web', vm_id: 'web' });
    assert.equal(await allocate('web'), '10.9.0.3');
  });

  it("an export and import keeps the reservation of a host's address, even if it overlaps another reservation", async (t) => {
    const { admin, hv1, register, reserved } = await setUp(t);
    await hv1.report({ addresses: ['10.9.0.2', '10.9.0.5'] });
    await (await register(2)).report({ addresses: ['10.9.0.5'] });
    await admin.networks.reserve('lan', { range: '10.9.0.2-10.9.0.3', reason: 'switches' });
    const other = await setUp(t);
    await other.admin.import(JSON.parse(await text(admin.export())));
    assert.equal((await reserved()).length, 4);
    assert.deepEqual((await other.reserved()).sort(), (await reserved()).sort());
  });

  it('when a hypervisor stops reporting one of its own addresses, the reservation is set to expire, unless the report lists no addresses at all', async (t) => {
    const { hv1, reserved } = await setUp(t);
    await hv1.report({ addresses: ['10.9.0.2', '10.9.0.3'] });
    await hv1.report();
    await hv1.report({ addresses: [] });
    assert.deepEqual(await reserved(), ['10.9.0.2', '10.9.0.3']);
    await hv1.report({ addresses: ['10.9.0.2'] });
    assert.deepEqual(await reserved(), ['10.9.0.2', '10.9.0.3 expires']);
    await hv1.report({ addresses: ['10.9.0.2', '10.9.0.3'] });
    assert.deepEqual(await reserved(), ['10.9.0.2', '10.9.0.3']);
  });

  it("a user cannot free a host's own address; it is freed when the host is deleted", async (t) => {
    const { admin, hv1, reserved } = await setUp(t);
    await hv1.report({ addresses: ['10.9.0.2'] });
    const [reservation] = await admin.networks.reservations('lan');
    await assert.rejects(admin.networks.unreserve('lan', reservation?.id ?? ''), RESERVED);
    await admin.hosts.declareDead('hv1', { force: true });
    assert.deepEqual(await reserved(), ['10.9.0.2']);
    await admin.hosts.remove('hv1');
    assert.deepEqual(await reserved(), []);
  });

  it("a hypervisor's own address stays reserved after its agent stops serving the network, as long as the hypervisor has that address", async (t) => {
    const { admin, hv1, reserved } = await setUp(t);
    await hv1.report({ addresses: ['10.9.0.2', '10.9.0.3'] });
    await hv1.report({ bindings: [], addresses: ['10.9.0.2'] });
    assert.deepEqual(await reserved(), ['10.9.0.2']);
    await admin.hosts.declareDead('hv1', { force: true });
    await admin.hosts.remove('hv1');
    assert.deepEqual(await reserved(), []);
  });

  it("a host's own address does not keep an empty network from being deleted", async (t) => {
    const { admin, hv1 } = await setUp(t);
    await hv1.report({ addresses: ['10.9.0.2'] });
    await admin.networks.remove('lan');
    assert.match(String((await hv1.report({ addresses: ['10.9.0.2'] })).problems), /^Network lan not found/);
  });

  it('a host can reserve at most a quarter of a network by reporting addresses as its own, however often it changes them', async (t) => {
    const { admin, hv1, reserved } = await setUp(t);
    const addresses = [2, 3, 4, 5, 6].map((last) => `10.9.0.${last}`);
    const { problems } = await hv1.report({ addresses });
    assert.match(String(problems), /A VM can get an address of this host: 10\.9\.0\.4, 10\.9\.0\.5, 10\.9\.0\.6\./);
    assert.deepEqual(await reserved(), ['10.9.0.2', '10.9.0.3']);
    for (const ip of addresses) await hv1.report({ addresses: [ip] });
    assert.equal((await reserved()).length, 2);
    await admin.networks.reserve('lan', { range: '10.9.0.2-10.9.0.6', reason: 'hv1' });
    assert.deepEqual((await hv1.report({ addresses })).problems, []);
  });

  it("a token without access to a network cannot reserve an address there by reporting it as a hypervisor's own address", async (t) => {
    const { admin, clientWith, reserved } = await setUp(t);
    await admin.networks.add({ name: 'own', cidr: '10.8.0.0/24', unique_mac: true });
    await admin.tokens.setTenant({ name: 'blue', networks: ['own'] });
    const report = async (name: string, limits: object) => {
      const { secret } = await admin.tokens.create({ name, role: 'allocator', ...limits });
      return clientWith(secret).hosts.report(name, { bindings: [{ networks: ['lan'] }], addresses: ['10.9.0.2'] });
    };
    await assert.rejects(report('a', { tenant: 'blue' }), { code: 'forbidden' });
    await report('b', { tenant: 'blue', own: true });
    await report('c', { networks: ['own'], own: true });
    assert.deepEqual(await reserved(), []);
  });

  it('after a backup is restored, a running guest can register its address even if a host reports that address as its own', async (t) => {
    const { hv1, restore, reserved } = await setUp(t);
    await hv1.report({ addresses: ['10.9.0.2'] });
    const done = restore();
    await hv1.report({ addresses: ['10.9.0.3'] });
    for (const vm of [2, 3]) {
      await hv1.declare(vm, { reason: 'recover', nics: [{ ...nicOf(vm), ips: [`10.9.0.${vm}`] }] });
    }
    const { problems } = await hv1.report({ ...done, addresses: ['10.9.0.3'] });
    assert.match(String(problems), /same address: 10\.9\.0\.3\./);
    assert.deepEqual(await reserved(), ['10.9.0.3']);
  });

  it("a hypervisor's own IP address is reserved as soon as a user removes it from a network's exclusions, even just after a backup restore", async (t) => {
    const { admin, hv1, restore, reserved } = await setUp(t);
    await admin.networks.update('lan', { excluded: ['10.9.0.4'] });
    restore();
    await hv1.report({ addresses: ['10.9.0.3', '10.9.0.4'] });
    await admin.networks.update('lan', { excluded: [] });
    assert.deepEqual(await reserved(), ['10.9.0.4']);
    await hv1.declare(3, { reason: 'recover', nics: [{ ...nicOf(3), ips: ['10.9.0.3'] }] });
  });

  it("the addresses reported by a cloned machine that uses a host's name are not reserved", async (t) => {
    const { agentOf, reserved } = await setUp(t);
    const clone = await agentOf('hv1', { identity: machineOf(2) });
    await assert.rejects(clone.report({ addresses: ['10.9.0.2'] }), { code: 'host_conflict' });
    assert.deepEqual(await reserved(), []);
  });

  it("the agent reports new addresses on its hypervisor's interfaces in time to keep them from being allocated to VMs", async (t) => {
    const { url, tokenOf, reserved } = await setUp(t);
    // Many other addresses must not crowd out those that matter.
    const own = [...Array.from({ length: 1100 }, (_, index) => `fd00::${index + 1}`), '10.9.0.1'];
    const hv2 = await new Hypervisor(t, 'hv2', url, { token: await tokenOf('hv2'), ownAddresses: () => own }).start();
    own.push('10.9.0.2');
    assert.equal(await hv2.boot(1), '10.9.0.3');
    own.push('10.9.0.5');
    await eventually(async () => assert.deepEqual(await reserved(), ['10.9.0.2', '10.9.0.5']));
  });
});
