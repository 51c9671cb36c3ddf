import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Vm } from '../../../../src/api/schemas/vms.ts';
import { assertError } from '../../../support/error-response.ts';
import { ipsOf, MAC, nic, OTHER_MAC, startVmSite } from './site.ts';

const UUID = '0b5f7a2c-9d3e-4f6a-8b1c-2d4e6f8a0b1c';
const WAN = { networks: ['wan'] };

describe('PUT /vms/{vm_id}', () => {
  it('PUT of a VM allocates every address with its network settings, and is idempotent', async () => {
    const { put, patch, vm, feed } = await startVmSite();
    const settings = {
      dns_servers: ['10.9.0.53'],
      domain: 'vm.test',
      mtu: 1400,
      routes: [{ to: '10.8.0.0/16', via: '10.1.0.1' }],
    };
    await patch('/networks/lan', settings);
    const nics = [nic('eth1', { networks: ['lan6', 'lan'], mac: 'auto' }), nic('eth0', { ...WAN, mac: MAC })];
    const request = { hostname: 'web1', host: 'hv1', nics };
    const first = await put('web1', request);
    assert.equal(first.status, 201, first.text);
    const { released, dry_run, ...view } = first.body;
    assert.deepEqual([released, dry_run, view.hostname, view.host], [[], false, 'web1', 'hv1']);
    assert.deepEqual(Object.entries(ipsOf(view)), [
      ['eth1', ['10.1.0.2', 'fd00:1::2']],
      ['eth0', ['10.2.0.2']],
    ]);
    const address = view.nics[0]!.addresses[0]!;
    assert.deepEqual(address, {
      ...address,
      ...settings,
      prefix_length: 24,
      gateway: '10.1.0.1',
      network: '10.1.0.0/24',
    });
    assert.deepEqual(await vm('web1'), view);

    const { position } = feed;
    const second = await put('web1', request);
    assert.deepEqual([second.status, second.body, feed.position], [200, first.body, position]);
  });

  it('PUT of a VM gives all addresses of a NIC one MAC, which stays when the NIC changes networks', async () => {
    const { declare, ips } = await startVmSite();
    const { mac } = (await declare('a', [nic('eth0', { networks: ['lan', 'lan6'], mac: 'auto' })])).nics[0]!;
    assert.deepEqual(await ips(`?mac=${mac}`), ['10.1.0.2', 'fd00:1::2']);
    await declare('a', [nic('eth0', { ...WAN, mac: 'auto' })]);
    assert.deepEqual(await ips(`?mac=${mac}`), ['10.2.0.2']);
  });

  it('PUT of a VM releases the addresses of NICs that it no longer lists, but not floating addresses or addresses that were allocated separately', async () => {
    const { declare, give } = await startVmSite();
    await declare('a', [nic('eth0'), nic('eth1', WAN), nic('eth2', { ips: ['10.1.0.9'] })]);
    await give({ network: 'lan', vm_id: 'a', nic: 'extra', ip: '10.1.0.50' });
    await give({ network: 'wan', vm_id: 'a', nic: 'ha', ip: '10.2.0.9', floating: true });
    const vm = await declare('a', [nic('eth0')]);
    assert.deepEqual(
      vm.released.map(({ ip }) => ip),
      ['10.1.0.9', '10.2.0.2'],
    );
    assert.deepEqual(ipsOf(vm), { eth0: ['10.1.0.2'], extra: ['10.1.0.50'], ha: ['10.2.0.9'] });
  });

  it("removing a NIC with a PUT of the VM does not release the NIC's address if that address has become floating or moved to another VM", async () => {
    const { declare, post, patch } = await startVmSite();
    const before = await declare('a', [nic('vip'), nic('eth1', WAN)]);
    await post('/allocations', { network: 'lan', vm_id: 'a', nic: 'vip', ip: '10.1.0.2', floating: true });
    await patch(`/allocations/${before.nics[1]!.addresses[0]!.allocation_id}`, { vm_id: 'b', force: true });
    assert.deepEqual(ipsOf(await declare('a', [])), { vip: ['10.1.0.2'] });
    assert.deepEqual(ipsOf(await declare('b', [nic('eth0')])), { eth0: ['10.1.0.3'], eth1: ['10.2.0.2'] });
  });

  it('if a VM already has an address for a MAC, a PUT of the VM reuses that allocation for the NIC with that MAC', async () => {
    const { declare, give, get } = await startVmSite();
    const { id } = await give({ network: 'lan', vm_id: 'a', mac: MAC, host: 'hv1', labels: { team: 'web' } });
    const vm = await declare('a', [nic('eth0', { mac: 'auto' }), nic('eth1', { mac: MAC })]);
    assert.deepEqual(ipsOf(vm), { eth0: ['10.1.0.3'], eth1: ['10.1.0.2'] });
    const { body } = await get(`/allocations/${id}`);
    assert.deepEqual([body.nic, body.host, body.labels?.team], ['eth1', 'hv1', 'web']);
  });

  it('an allocation request for a declared VM returns the address of the NIC with the given MAC, or of the first NIC by default', async () => {
    const { declare, post, get, vm } = await startVmSite();
    await declare('web', [nic('eth0', { mac: MAC }), nic('eth1', { mac: OTHER_MAC })]);
    const hook = { network: 'lan', vm_id: 'web' };
    const responses = [
      await post('/ip/allocate', { vm_id: 'web' }),
      await get('/ip/web'),
      await post('/allocations', { ...hook, mac: OTHER_MAC }),
      await post('/allocations', { ...hook, nic: OTHER_MAC, mac: OTHER_MAC }),
      await post('/allocations', { ...hook, mac: '52:54:00:00:00:03' }),
    ];
    const outcomes = responses.map(({ status, body }) => `${status} ${body.ip.slice(-1)}`);
    assert.deepEqual(outcomes, ['200 2', '200 2', '200 3', '200 3', '201 4']);
    assert.deepEqual(ipsOf(await vm('web')), { eth0: ['10.1.0.2'], eth1: ['10.1.0.3'], '': ['10.1.0.4'] });
  });

  it('if a VM has an address with no NIC name, a PUT of the VM reuses the address for a listed NIC, unless their MACs differ', async () => {
    const { declare, give } = await startVmSite();
    await give({ network: 'lan', vm_id: 'a' });
    await give({ network: 'wan', vm_id: 'b', mac: OTHER_MAC });
    assert.deepEqual(ipsOf(await declare('a', [nic('eth0', { mac: MAC }), nic('eth1')])), {
      eth0: ['10.1.0.2'],
      eth1: ['10.1.0.3'],
    });
    assert.deepEqual(ipsOf(await declare('b', [nic('eth0', { ...WAN, mac: MAC })])), {
      eth0: ['10.2.0.3'],
      '': ['10.2.0.2'],
    });
  });

  it('PUT of a VM recognizes a renamed NIC by its MAC, and refuses a name and a MAC that belong to different NICs', async () => {
    const { declare, put, vm } = await startVmSite();
    await declare('a', [nic('eth0', { mac: MAC }), nic('eth1', { mac: OTHER_MAC })]);
    const renamed = { eth0: ['10.1.0.2'], ens4: ['10.1.0.3'] };
    assert.deepEqual(ipsOf(await declare('a', [nic('eth0', { mac: MAC }), nic('ens4', { mac: OTHER_MAC })])), renamed);
    assertError(await put('a', { nics: [nic('eth0', { mac: OTHER_MAC })] }), 409, 'address_mismatch', 'nics[0]');
    assertError(await put('a', { nics: [nic('new', { mac: MAC }), nic('eth0')] }), 409, 'address_mismatch', 'nics[1]');
    assert.deepEqual(ipsOf(await vm('a')), renamed);
  });

  it('PUT of a VM allocates specific addresses or addresses from a pool, and refuses to change an existing address', async () => {
    const { declare, put, patch } = await startVmSite();
    await patch('/networks/wan', { pools: [{ name: 'db', range: '10.2.0.100-10.2.0.109' }] });
    const nics = [
      nic('eth0', { networks: ['lan', 'lan6'], ips: ['FD00:1::0:7'] }),
      nic('eth1', { networks: ['wan', 'lan6'], pool: 'db' }),
    ];
    assert.deepEqual(ipsOf(await declare('a', nics)), {
      eth0: ['10.1.0.2', 'fd00:1::7'],
      eth1: ['10.2.0.100', 'fd00:1::2'],
    });
    assertError(
      await put('a', { nics: [nic('eth0', { ips: ['10.1.0.77'] })] }),
      409,
      'address_mismatch',
      'nics[0].ips',
    );
    assertError(await put('b', { nics: [nic('eth0', { ips: ['10.1.0.2'] })] }), 409, 'address_taken', 'ip');
  });

  it('PUT of a VM changes nothing if one network is full or over quota, as a dry run predicts', async () => {
    const { declare, put, vm, add, patch } = await startVmSite();
    await add('10.3.0.1/32', { name: 'tiny' });
    await patch('/networks/wan', { max_addresses: 1 });
    await declare('other', [nic('eth0', { networks: ['tiny', 'wan'] })]);
    await declare('a', [nic('old')]);
    for (const path of ['a', 'a?dry_run=true']) {
      assertError(await put(path, { nics: [nic('eth0'), nic('eth1', { networks: ['tiny'] })] }), 503, 'pool_exhausted');
      assert.match((await put(path, { nics: [nic('eth0'), nic('eth1', WAN)] })).text, /quota_exceeded/);
    }
    assert.deepEqual(ipsOf(await vm('a')), { old: ['10.1.0.2'] });
  });

  it("a dry run of a VM's PUT responds like the real request", async () => {
    const { declare, feed } = await startVmSite();
    await declare('a', [nic('eth0')]);
    const { position } = feed;
    const dry = await declare('a?dry_run=true', [nic('eth1', WAN)]);
    assert.equal(feed.position, position);
    assert.deepEqual(dry, { ...(await declare('a', [nic('eth1', WAN)])), dry_run: true });
  });

  it("PUT of a VM renews the VM's lease only if the request has a ttl, and makes a new allocation if the lease has expired", async () => {
    const { declare, pass, get } = await startVmSite();
    const endOf = async (more: object) => (await declare('a', [nic('eth0')], more)).nics[0]!.addresses[0]!.expires_at;
    const first = await endOf({ ttl: 60 });
    pass(30_000);
    assert.equal(await endOf({}), first);
    assert.equal(Date.parse((await endOf({ ttl: 60 }))!) - Date.parse(first!), 30_000);
    pass(60_000);
    assertError(await get('/vms/a'), 404, 'allocation_not_found');
    assert.deepEqual((await get('/vms')).body, []);
    assert.equal(await endOf({}), null);
  });

  it('PUT of a VM treats the uppercase and lowercase forms of a UUID as the same VM', async () => {
    const { declare, get, remove, ips } = await startVmSite();
    await declare(UUID.toUpperCase(), [nic('eth0')]);
    const vm = await declare(UUID, [nic('eth0'), nic('eth1', WAN)]);
    assert.deepEqual([vm.vm_id, ipsOf(vm)], [UUID.toUpperCase(), { eth0: ['10.1.0.2'], eth1: ['10.2.0.2'] }]);
    assert.equal((await get<Vm[]>('/vms')).body.length, 1);
    await remove(`/vms/${UUID}`);
    assert.deepEqual(await ips(''), []);
  });

  it('PUT of a VM refuses invalid bodies and names the field', async () => {
    const { put, ips } = await startVmSite();
    const cases: [object, string][] = [
      [{ hostname: 'a' }, 'nics'],
      [{ nics: null }, 'nics'],
      [{ nics: [], dry_run: true }, 'dry_run'],
      [{ nics: [], force: true }, 'force'],
      [{ nics: [nic('a"\nb')] }, 'nics[0].name'],
      [{ nics: [nic('a'), nic('a')] }, 'nics[1].name'],
      [{ nics: [nic('a', { ip: '10.1.0.9' })] }, 'nics[0].ip'],
      [{ nics: [nic('a', { mac: 'x' })] }, 'nics[0].mac'],
      [{ nics: [nic('a', { mac: MAC }), nic('b', { mac: MAC })] }, 'nics[1].mac'],
      [{ nics: [nic('a', { networks: ['lan', '10.1.0.0/24'] })] }, 'nics[0].networks'],
      [{ nics: [nic('a', { pool: 'none' })] }, 'nics[0].pool'],
      [{ nics: [nic('a', { ips: ['10.2.0.9'] })] }, 'nics[0].ips'],
      [{ nics: [nic('a', { ips: ['10.1.0.8', '10.1.0.9'] })] }, 'nics[0].ips'],
      [{ nics: [nic('a', { ips: ['10.1.0.9'] }), nic('b', { ips: ['10.1.0.9'] })] }, 'nics[1].ips'],
    ];
    for (const [body, field] of cases) {
      const { status, text } = await put('a', body);
      assert.deepEqual(
        [status, (JSON.parse(text) as { details: { field: string } }).details.field],
        [400, field],
        text,
      );
    }
    assert.deepEqual(await ips(''), []);
  });
});

describe('a VM on a host', () => {
  const NICS = [nic('eth0')];
  const placeOf = ({ host, migrating_to }: Vm) => [host, migrating_to];

  it("a PUT that names a different host for a VM that is not migrating gets 409; with force, all the VM's addresses move to that host", async () => {
    const { declare, put, give, get } = await startVmSite();
    const { id } = await give({ network: 'wan', vm_id: 'a', nic: 'extra', host: 'hv1' });
    for (const more of [{}, { migrating: false }]) {
      assertError(await put('a', { nics: NICS, host: 'hv2', ...more }), 409, 'host_mismatch', 'host');
    }
    assert.deepEqual(placeOf(await declare('a', NICS)), ['hv1', null]);
    assert.deepEqual(placeOf(await declare('a', NICS, { host: 'hv2', force: true })), ['hv2', null]);
    assert.equal((await get(`/allocations/${id}`)).body.host, 'hv2', 'all addresses move');
  });

  it("a migrating VM keeps its addresses when the source or the target host repeats the VM's PUT", async () => {
    const { declare, remove, vm } = await startVmSite();
    await declare('a', NICS, { host: 'hv1' });
    await declare('a', NICS, { host: 'hv2', migrating: true });
    const both = [...NICS, nic('eth1', WAN)];
    for (const host of ['hv1', 'hv2', undefined]) {
      assert.deepEqual(placeOf(await declare('a', both, { host })), ['hv1', 'hv2']);
    }
    assertError(await remove('/vms/a?host=hv1'), 409, 'host_mismatch');
    assert.deepEqual(
      [placeOf(await vm('a')), ipsOf(await vm('a'))],
      [['hv2', null], { eth0: ['10.1.0.2'], eth1: ['10.2.0.2'] }],
    );
    assert.equal((await remove('/vms/a?host=hv2')).status, 200);
  });

  it('PUT of a VM is refused if it would release an address while a migration begins, runs, or ends', async () => {
    const { declare, put, vm, limit } = await startVmSite();
    const both = [...NICS, nic('eth1', WAN)];
    const refuses = async (body: object) => {
      const before = await vm('a');
      for (const path of ['a?dry_run=true', 'a']) assertError(await put(path, body), 409, 'host_mismatch', 'nics');
      assert.deepEqual(await vm('a'), before);
    };
    await declare('a', both, { host: 'hv1' });
    await refuses({ nics: NICS, host: 'hv2', migrating: true });
    await declare('a', both, { host: 'hv2', migrating: true });
    await refuses({ nics: NICS });
    await refuses({ nics: NICS, host: 'hv1', migrating: false });
    limit({ host: 'hv2' });
    for (const more of [{}, { host: 'hv2', migrating: false }, { host: 'hv2', force: true }]) {
      await refuses({ nics: [], ...more });
    }
    await declare('a', both, { host: 'hv2', migrating: false });
    assert.deepEqual(ipsOf(await declare('a', NICS)), { eth0: ['10.1.0.2'] });
  });

  it("a host's token cannot see or change another host's VM until that host starts to migrate the VM to it", async () => {
    const { declare, put, get, remove, limit } = await startVmSite();
    limit({ host: 'hv1' });
    assert.equal((await declare('a', NICS)).host, 'hv1');
    assertError(await put('a', { nics: NICS, host: 'hv2', force: true }), 403, 'forbidden', 'host');
    limit({ host: 'hv2' });
    assertError(await get('/vms/a'), 404, 'allocation_not_found');
    assertError(await remove('/vms/a?host=hv1'), 404, 'allocation_not_found');
    assert.deepEqual((await get('/vms')).body, []);
    for (const more of [{}, { host: 'hv2', force: true }, { host: 'hv2', migrating: true }]) {
      const response = await put('a', { nics: [nic('eth1', WAN)], ...more });
      assertError(response, 409, 'host_mismatch', 'vm_id');
      assert.doesNotMatch(response.text, /hv1|10\.1/);
    }
    limit({ host: 'hv1' });
    await declare('a', NICS, { host: 'hv2', migrating: true });
    limit({ host: 'hv2' });
    assert.deepEqual(placeOf(await declare('a', NICS, { host: 'hv2', migrating: false })), ['hv2', null]);
  });
});

describe('a VM in several scopes', () => {
  it("a limited token neither sees nor releases a VM's addresses outside its networks", async () => {
    const { declare, remove, vm, limit, ips } = await startVmSite();
    await declare('a', [nic('eth0'), nic('eth1', WAN)]);
    limit({ networks: new Set(['default']) });
    assert.deepEqual(ipsOf(await vm('a')), { eth0: ['10.1.0.2'] });
    assert.deepEqual((await declare('a', [nic('eth0')])).released, []);
    await remove('/vms/a');
    limit({});
    assert.deepEqual(await ips(''), ['10.2.0.2']);
  });

  it('a VM is not confused with a VM of the same ID in another VRF', async () => {
    const { declare, put, remove, add, vm, ips } = await startVmSite();
    await add('10.7.0.0/24', { name: 'lan', vrf: 'blue' });
    await declare('a', [nic('eth0', { vrf: 'blue' })], { host: 'hv1' });
    assertError(await put('a', { nics: [nic('eth0', WAN)] }), 409, 'ambiguous_vrf', 'vrf');
    await declare('a?vrf=default', [nic('eth0')], { host: 'hv2' });
    assert.deepEqual(ipsOf(await vm('a?vrf=blue')), { eth0: ['10.7.0.1'] });
    assertError(await put('a', { nics: [] }), 409, 'ambiguous_vrf', 'vrf');
    assertError(await remove('/vms/a'), 409, 'ambiguous_vrf', 'vrf');
    await remove('/vms/a?all_vrfs=true');
    assert.deepEqual(await ips(''), []);
  });
});

describe('VMs of two tenants with the same ID in a shared VRF', () => {
  async function startTenants() {
    const site = await startVmSite();
    await site.add('10.3.0.0/24', { name: 'dmz', gateway: 'first' });
    for (const [name, network] of Object.entries({ acme: 'dmz', beta: 'wan' })) {
      assert.equal((await site.post('/tenants', { name, networks: [network] })).status, 200);
    }
    return site;
  }
  const DMZ = { networks: ['dmz'] };

  it("two tenants with the same VM ID cannot release or change each other's VM", async () => {
    const { declare, put, remove, limit, ips } = await startTenants();
    await declare('a', [nic('eth0', WAN)]);
    for (const nics of [[nic('eth0', DMZ)], [nic('eth0')]]) {
      const response = await put('a?vrf=default', { nics });
      assertError(response, 409, 'ambiguous_vrf', 'vm_id');
      assert.match(response.text, /10\.2\.0\.0\/24.*token/);
    }
    limit({ tenant: 'acme' });
    await declare('a', [nic('eth0', DMZ)]);
    limit({ networks: new Set(['default']) });
    await declare('a', [nic('eth0')]);
    limit({});
    assertError(await put('a', { nics: [] }), 409, 'ambiguous_vrf', 'vm_id');
    assertError(await remove('/vms/a?vrf=default'), 409, 'ambiguous_vrf', 'vm_id');
    assert.deepEqual(await ips(''), ['10.1.0.2', '10.2.0.2', '10.3.0.2']);
    await remove('/vms/a?all_vrfs=true');
    assert.deepEqual(await ips(''), []);
  });

  it("two tenants' VMs with the same ID do not share a host, a host name, or a MAC", async () => {
    const { declare, give, get } = await startTenants();
    const { id } = await give({ network: 'wan', vm_id: 'a', nic: 'eth0', mac: MAC, host: 'hv1', hostname: 'beta' });
    await declare('a', [nic('eth0', DMZ)], { host: 'hv2', force: true });
    assert.equal((await get(`/allocations/${id}`)).body.host, 'hv1');
    assert.doesNotMatch((await get('/allocations?network=dmz')).text, /beta|52:54/);
    assertError(await get('/vms/a/config'), 400, 'invalid_request', 'nic');
  });

  it('if a VM ID has IPs in the networks of two tenants, a PUT of the VM succeeds if it lists both networks, and gets 409 if it lists only one', async () => {
    const { declare, put, post } = await startTenants();
    const before = await declare('a', [nic('eth0', { networks: ['lan', 'wan'], mac: MAC })]);
    assert.deepEqual(ipsOf(before), { eth0: ['10.1.0.2', '10.2.0.2'] });
    assertError(await put('a', { nics: [nic('eth0')] }), 409, 'ambiguous_vrf', 'vm_id');
    await post(`/allocations/${before.nics[0]!.addresses[1]!.allocation_id}/release`);
    assert.deepEqual(ipsOf(await declare('a', [nic('eth0')])), { eth0: ['10.1.0.2'] });
  });
});

describe('addresses with the same NIC name and different MACs', () => {
  const macsOf = ({ nics }: Vm) => nics.map(({ mac, addresses }) => [mac, ...addresses.map(({ ip }) => ip)]);

  for (const name of [undefined, 'eth0']) {
    it(`two addresses of a VM with different MACs are shown as two NICs, even if both NICs are ${name ?? 'unnamed'}`, async () => {
      const { declare, give, get, vm } = await startVmSite();
      await give({ network: 'lan', vm_id: 'a', nic: name, mac: MAC });
      await give({ network: 'wan', vm_id: 'a', nic: name, mac: OTHER_MAC });
      const expected = [
        [MAC, '10.1.0.2'],
        [OTHER_MAC, '10.2.0.2'],
      ];
      assert.deepEqual(macsOf(await vm('a')), expected);
      const response = await get('/vms/a/config');
      assertError(response, 400, 'invalid_request', 'nic');
      assert.match(response.text, new RegExp(`${MAC}.*${OTHER_MAC}`));
      await declare('a', [nic('eth0', { mac: MAC }), nic('eth1', { ...WAN, mac: OTHER_MAC })]);
      assert.deepEqual(macsOf(await vm('a')), expected);
      assert.match((await get('/vms/a/config?nic=eth1')).text, new RegExp(`${OTHER_MAC}[^]*10\\.2\\.0\\.2`));
    });
  }

  it("if two addresses of a VM have the same NIC name but different MACs, a PUT of the VM gets 409 unless it specifies the NIC's MAC", async () => {
    const { declare, put, give } = await startVmSite();
    await give({ network: 'lan', vm_id: 'a', nic: 'eth0', mac: MAC });
    await give({ network: 'wan', vm_id: 'a', nic: 'eth0', mac: OTHER_MAC });
    const networks = ['lan', 'wan'];
    assertError(await put('a', { nics: [nic('eth0', { networks })] }), 409, 'address_mismatch', 'nics[0].mac');
    assert.deepEqual(macsOf(await declare('a', [nic('eth0', { networks, mac: MAC })])), [
      [MAC, '10.1.0.2', '10.2.0.2'],
    ]);
  });

  it('GET /vms/{id} groups a floating address with the other addresses of its NIC, even if the floating address has a different MAC', async () => {
    const { give, vm } = await startVmSite();
    await give({ network: 'lan', vm_id: 'a', nic: 'eth0', ip: '10.1.0.9', floating: true, mac: OTHER_MAC });
    await give({ network: 'wan', vm_id: 'a', nic: 'eth0', mac: MAC });
    await give({ network: 'lan6', vm_id: 'a', nic: 'eth0' });
    assert.deepEqual(macsOf(await vm('a')), [[MAC, '10.2.0.2', '10.1.0.9', 'fd00:1::2']]);
  });
});

describe('a VM during a renumbering', () => {
  async function renumbered(before: (site: Awaited<ReturnType<typeof startVmSite>>) => Promise<unknown>) {
    const site = await startVmSite();
    await before(site);
    await site.post('/networks/lan/renumbering', { to: 'wan' });
    site.pass(10_000);
    await site.renumberingJob.run();
    return site;
  }

  it('during a renumbering, a PUT of a VM releases neither the old nor the new address, even if the request omits their networks', async () => {
    const { declare, post } = await renumbered((site) => site.declare('a', [nic('eth0')]));
    for (const nics of [[nic('eth0')], [nic('eth0', WAN)], [nic('eth0', { networks: ['lan', 'wan'] })], []]) {
      const addresses = (await declare('a', nics)).nics[0]!.addresses.map(({ ip, replaced_by }) => [ip, replaced_by]);
      assert.deepEqual(addresses, [
        ['10.1.0.2', '10.2.0.2'],
        ['10.2.0.2', undefined],
      ]);
    }
    await post('/networks/lan/renumbering/confirm', { vm_ids: ['a'] });
    assert.deepEqual(ipsOf(await declare('a', [nic('eth0')])), { eth0: ['10.2.0.2'] });
    assert.deepEqual(ipsOf(await declare('b', [nic('eth0')])), { eth0: ['10.2.0.3'] });
  });

  it('if a PUT of a VM gives an unnamed NIC a name during a renumbering, both the old and the new address get that NIC name', async () => {
    const { declare, post, ips } = await renumbered(({ give }) => give({ network: 'lan', vm_id: 'a', mac: MAC }));
    assert.deepEqual(ipsOf(await declare('a', [nic('eth0', { mac: MAC })])), { eth0: ['10.1.0.2', '10.2.0.2'] });
    await post('/networks/lan/renumbering/confirm', { vm_ids: ['a'] });
    assert.deepEqual(await ips(''), ['10.2.0.2']);
  });
});

describe('DELETE /vms/{vm_id}', () => {
  it('DELETE of a VM releases all its IPs, including floating ones; a dry run releases none, and a second DELETE gets 404', async () => {
    const { declare, give, remove, ips } = await startVmSite();
    await declare('a', [nic('eth0')]);
    await give({ network: 'wan', vm_id: 'a', nic: 'ha', ip: '10.2.0.9', floating: true });
    const dry = await remove('/vms/a?dry_run=true');
    assert.deepEqual(await ips(''), ['10.1.0.2', '10.2.0.9']);
    assert.deepEqual((await remove('/vms/a')).body, { ...dry.body, dry_run: false });
    assert.deepEqual(await ips(''), []);
    assertError(await remove('/vms/a'), 404, 'allocation_not_found');
  });

  it('after a VM is recreated under the same VM ID with a new instance ID, a DELETE with the old instance ID releases nothing', async () => {
    const { declare, give, remove, ips, feed } = await startVmSite();
    await declare('a?instance=old', [nic('eth0')]);
    await give({ network: 'wan', vm_id: 'a', nic: 'extra' });
    await declare('a?instance=new', [nic('eth0')]);
    await declare('a', [nic('eth0')], { hostname: 'keeps-the-instance' });
    const { position } = feed;
    const { status, body, headers } = await remove('/vms/a?instance=old');
    assert.deepEqual([status, body.nics, feed.position], [200, [], position]);
    assert.match(String(headers.warning), /Nothing was released.*leave out instance/);
    assertError(await remove('/vms/a?instance='), 400, 'invalid_request', 'instance');
    assert.deepEqual(ipsOf((await remove('/vms/a?instance=new')).body), { eth0: ['10.1.0.2'], extra: ['10.2.0.2'] });
    assert.deepEqual(await ips(''), []);
  });

  it('DELETE without an instance ID releases the addresses of any instance', async () => {
    const { declare, remove, ips } = await startVmSite();
    await declare('a?instance=one', [nic('eth0')]);
    await remove('/vms/a');
    assert.deepEqual(await ips(''), []);
  });

  it('DELETE of an instance that is gone releases nothing of a new VM with the same ID', async () => {
    const { declare, give, remove, ips } = await startVmSite();
    for (const id of ['100', '101']) {
      await declare(`${id}?instance=one`, [nic('eth0')]);
      await remove(`/vms/${id}`);
    }
    await give({ network: 'wan', vm_id: '100', ip: '10.2.0.7' });
    await declare('101', [nic('eth0', { ...WAN, ips: ['10.2.0.8'] })]);

    for (const id of ['100', '101']) {
      const { status, body, headers } = await remove(`/vms/${id}?instance=one`);
      assert.deepEqual([status, body.nics], [200, []]);
      assert.match(String(headers.warning), /Nothing was released.*leave out instance/);
    }
    assert.deepEqual(await ips(''), ['10.2.0.7', '10.2.0.8']);
  });

  it('an instance can delete its VM after a declaration without an instance ID has exchanged all addresses', async () => {
    const { declare, remove, ips } = await startVmSite();
    await declare('a?instance=one', [nic('eth0')]);
    await declare('a', [nic('eth0', WAN)]);
    assert.deepEqual(await ips(''), ['10.2.0.2']);
    await remove('/vms/a?instance=one');
    assert.deepEqual(await ips(''), []);
  });

  it('after a VM is recreated in another VRF under the same VM ID, deleting the old instance releases only the address in the old VRF', async () => {
    const { add, declare, remove, vm } = await startVmSite();
    await add('10.3.0.0/24', { name: 'far', vrf: 'blue', gateway: 'first' });
    await declare('a?instance=old', [nic('eth0')]);
    await declare('a?instance=new&vrf=blue', [nic('eth0', { networks: ['far'] })]);
    await remove('/vms/a?instance=old');
    assert.deepEqual(ipsOf(await vm('a')), { eth0: ['10.3.0.2'] });
  });

  it("a DELETE that is meant for a different instance of a VM does not release the current instance's floating address", async () => {
    const { declare, give, post, remove, ips } = await startVmSite();
    const floating = { network: 'wan', nic: 'ha', ip: '10.2.0.9', floating: true };
    await give({ ...floating, vm_id: 'a' });
    await declare('a?instance=1', [nic('ha', WAN)]);
    await remove('/vms/a?instance=0');
    assert.deepEqual(await ips(''), ['10.2.0.9']);
    await declare('a?instance=2', [nic('eth0')]);
    await remove('/vms/a?instance=2');
    assert.deepEqual(await ips(''), []);

    await give({ ...floating, vm_id: 'a' });
    await declare('a?instance=3', [nic('ha', WAN)]);
    await post('/allocations', { ...floating, vm_id: 'b' });
    await declare('b?instance=4', [nic('eth0', { ips: ['10.1.0.9'] })]);
    assert.deepEqual(ipsOf((await remove('/vms/b?instance=4')).body), { eth0: ['10.1.0.9'], ha: ['10.2.0.9'] });
  });
});

describe('GET /vms/{vm_id}/config', () => {
  it("a VM's guest configuration has only the new address during a renumbering, and only the old one after an abort", async () => {
    const { declare, post, get, pass, renumberingJob } = await startVmSite();
    await declare('a', [nic('eth0')]);
    await post('/networks/lan/renumbering', { to: 'wan' });
    pass(10_000);
    await renumberingJob.run();
    const config = async () => (await get('/vms/a/config?format=proxmox')).text;
    assert.equal(await config(), 'ipconfig0: ip=10.2.0.2/24,gw=10.2.0.1\n');
    await post('/networks/lan/renumbering/abort');
    assert.equal(await config(), 'ipconfig0: ip=10.1.0.2/24,gw=10.1.0.1\n');
  });
});

describe('GET /vms', () => {
  it('GET /vms lists each VM once across pages, and filters by host, network, or host name', async () => {
    const { declare, give, get } = await startVmSite();
    await declare('a', [nic('eth0', { networks: ['lan', 'lan6'] }), nic('eth1', WAN)], {
      host: 'hv1',
      hostname: 'Web',
    });
    await give({ network: 'lan' });
    await declare('b', [nic('eth0', WAN)], { host: 'hv2' });
    await give({ network: 'lan6', vm_id: 'c', host: 'hv1' });
    const ids = async (query: string) => {
      const found: string[] = [];
      for (let path: string | undefined = `/vms?limit=1&${query}`; path !== undefined;) {
        const page: Awaited<ReturnType<typeof get<Vm[]>>> = await get<Vm[]>(path);
        found.push(...page.body.map(({ vm_id }) => vm_id));
        path = /<\/api\/v1(.+)>/.exec(page.get('Link') ?? '')?.[1];
      }
      return found.join(' ');
    };
    const expected = {
      '': 'a b c',
      'host=hv1': 'a c',
      'network=wan': 'a b',
      'hostname=web': 'a',
      'network=lan6&host=hv2': '',
    };
    for (const [query, vms] of Object.entries(expected)) assert.equal(await ids(query), vms, query);
  });

  it("GET /vms/{id} still returns a VM's address after its network is split, or moved to another VRF", async () => {
    const { declare, post, vm } = await startVmSite();
    await declare('a', [nic('eth0', { ...WAN, ips: ['10.2.0.200'] })]);
    assert.equal((await post('/networks/wan/split', { prefix_length: 25, gateway: 'first' })).status, 200);
    assert.equal((await vm('a')).nics[0]!.addresses[0]!.network, '10.2.0.128/25');
    await post(`/networks/${encodeURIComponent('10.2.0.128/25')}/move`, { vrf: 'blue' });
    assert.deepEqual(ipsOf(await vm('a?vrf=blue')), { eth0: ['10.2.0.200'] });
  });
});
