import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import { startSite, V1 } from '../../../support/site.ts';

async function start() {
  const site = await startSite();
  await site.add('10.1.0.0/24', { name: 'lan' });
  await site.add('10.2.0.0/24', { name: 'storage' });
  await site.add('10.3.0.0/24', { name: 'other', vrf: 'blue' });

  /** Returns `HOST` or `HOST>TARGET` for each NIC of `web`. */
  const places = async () => {
    const { body } = await site.get<NetworkAllocation[]>('/allocations?vm_id=web');
    const placeOf = ({ host, migrating_to }: NetworkAllocation) => [host, migrating_to].filter(Boolean).join('>');
    return Object.fromEntries(body.map((each) => [each.nic || 'eth0', placeOf(each)]));
  };
  const allocate = async (fields: object) => {
    const response = await site.post('/allocations', { network: 'lan', vm_id: 'web', ...fields });
    assert.ok(response.ok, response.text);
    return response.body;
  };
  return { ...site, places, allocate };
}

type Site = Awaited<ReturnType<typeof start>>;

const ETH1 = { network: 'storage', nic: 'eth1' };
const VIP = { nic: 'vip', ip: '10.1.0.200', floating: true };

describe('a new address of a VM', () => {
  const WAYS: Record<string, (site: Site) => Promise<unknown>> = {
    'an allocation': async (site) => assert.equal((await site.allocate(ETH1)).host, 'hv1'),
    'a bulk request': (site) => site.post('/allocations/bulk', { requests: [{ ...ETH1, vm_id: 'web' }] }),
    'an import': (site) => site.post('/import', { allocations: [{ ...ETH1, vm_id: 'web', ip: '10.2.0.9' }] }),
    'a claim': async (site) => {
      const { ip } = await site.give({ network: 'storage' });
      await site.allocate({ ...ETH1, ip, claim: true });
    },
    'a transfer from a VM on another host': async (site) => {
      const { id } = await site.give({ network: 'storage', vm_id: 'db', host: 'hv9' });
      await site.patch(`/allocations/${id}`, { vm_id: 'web', nic: 'eth1', force: true });
    },
  };
  for (const [way, add] of Object.entries(WAYS)) {
    it(`an address from ${way} inherits the host of its VM`, async () => {
      const site = await start();
      await site.allocate({ host: 'hv1' });
      await add(site);
      assert.deepEqual(await site.places(), { eth0: 'hv1', eth1: 'hv1' });
    });
  }

  it('a floating address, a namesake in another VRF, and one on another host inherit no host', async () => {
    const { allocate, places } = await start();
    await allocate({ host: 'hv1' });
    await allocate(VIP);
    await allocate({ network: 'other', nic: 'blue' });
    await allocate({ ...ETH1, host: 'hv2' });
    await allocate({ nic: 'unclear' });
    assert.deepEqual(await places(), { eth0: 'hv1', vip: '', blue: '', eth1: 'hv2', unclear: '' });
  });

  it('an address that is added while a migration begins takes part in the migration', async () => {
    const { allocate, places } = await start();
    await allocate({ host: 'hv1' });
    await Promise.all([allocate({ host: 'hv2', migrating: true }), allocate(ETH1)]);
    await allocate({ nic: 'eth2', host: 'hv2' });
    assert.deepEqual(await places(), { eth0: 'hv1>hv2', eth1: 'hv1>hv2', eth2: 'hv1>hv2' });
  });
});

describe('rows of one request', () => {
  const WAYS: Record<string, (site: Site, rows: object[]) => PromiseLike<{ ok: boolean; text: string }>> = {
    'a bulk request': (site, requests) => site.post('/allocations/bulk', { requests }),
    'an atomic bulk request': (site, requests) => site.post('/allocations/bulk', { requests, atomic: true }),
    'an import': (site, allocations) => site.post('/import', { allocations }),
  };
  for (const [way, send] of Object.entries(WAYS)) {
    const placesAfter = async (site: Site, ...rows: object[]) => {
      const complete = rows.map((row) => ({ network: 'lan', vm_id: 'web', ...row }));
      const response = await send(site, complete);
      assert.ok(response.ok, response.text);
      return site.places();
    };

    it(`in ${way}, a new fixed address takes the host that an earlier or later row gives its VM`, async () => {
      const site = await start();
      const rows = [ETH1, { host: 'hv1' }, { nic: 'eth2' }, VIP, { network: 'other', nic: 'blue' }];
      assert.deepEqual(await placesAfter(site, ...rows), { eth0: 'hv1', eth1: 'hv1', eth2: 'hv1', vip: '', blue: '' });

      const moved = await placesAfter(site, { nic: 'eth3' }, { host: 'hv2' });
      assert.deepEqual(moved, { eth0: 'hv2', eth1: 'hv2', eth2: 'hv2', eth3: 'hv2', vip: '', blue: '' });
    });

    it(`in ${way}, a row takes no host from rows that disagree, or from a floating address`, async () => {
      const unclear = await placesAfter(await start(), { host: 'hv1' }, { ...ETH1, host: 'hv2' }, { nic: 'eth2' });
      assert.deepEqual(unclear, { eth0: 'hv1', eth1: 'hv2', eth2: '' });
      assert.deepEqual(await placesAfter(await start(), { ...VIP, host: 'hv1' }, ETH1), { vip: 'hv1', eth1: '' });
    });
  }

  it('a row takes the host of a row in a network that the same import adds', async () => {
    const { post, places } = await start();
    const allocations = [
      { vm_id: 'web', ip: '10.1.0.9' },
      { vm_id: 'web', nic: 'eth1', ip: '10.4.0.9', host: 'hv1' },
    ];
    await post('/import', { networks: [{ cidr: '10.4.0.0/24' }], allocations });
    assert.deepEqual(await places(), { eth0: 'hv1', eth1: 'hv1' });
  });
});

describe('the deletion of a VM', () => {
  it('of two namesakes on different hosts, it frees the one on its host, and both only with all_vrfs', async () => {
    const { allocate, places, remove } = await start();
    for (const fields of [{ host: 'hv1' }, { ...ETH1, host: 'hv2' }, { nic: 'eth2', host: 'hv3' }]) {
      await allocate(fields);
    }

    const { body } = await remove('/vms/web').expect(409);
    assert.match(JSON.stringify(body), /hosts hv1, hv2, hv3.*--host.*--all-vrfs/);
    assert.deepEqual(await places(), { eth0: 'hv1', eth1: 'hv2', eth2: 'hv3' });
    await remove('/vms/web?host=hv2').expect(200);
    assert.deepEqual(await places(), { eth0: 'hv1', eth2: 'hv3' });
    await remove('/vms/web?all_vrfs=true').expect(200);
    assert.deepEqual(await places(), {});
  });

  it('it needs no host for a VM that migrates, has an address without a host, and a floating one elsewhere', async () => {
    const { allocate, places, remove } = await start();
    for (const fields of [ETH1, { host: 'hv1' }, { host: 'hv2', migrating: true }, { ...VIP, host: 'hv3' }]) {
      await allocate(fields);
    }

    await remove('/vms/web').expect(200);
    assert.deepEqual(await places(), {});
  });
});

describe('the host of a VM', () => {
  it('a migration moves all fixed addresses, although its requests name only one', async () => {
    const { allocate, places, remove } = await start();
    for (const fields of [{ host: 'hv1' }, ETH1, VIP, { network: 'other', nic: 'blue', host: 'hv3' }]) {
      await allocate(fields);
    }

    await allocate({ host: 'hv2', migrating: true });
    assert.deepEqual(await places(), { eth0: 'hv1>hv2', eth1: 'hv1>hv2', vip: '', blue: 'hv3' });
    await remove('/ip/release/web?network=lan&host=hv1').expect(409);
    assert.deepEqual(await places(), { eth0: 'hv2', eth1: 'hv2', vip: '', blue: 'hv3' });
  });

  it('a start on another host moves the VM, but not its namesake on a third host', async () => {
    const { allocate, places } = await start();
    for (const fields of [{ host: 'hv1' }, ETH1, { nic: 'namesake', host: 'hv3' }]) await allocate(fields);

    await allocate({ host: 'hv2' });
    assert.deepEqual(await places(), { eth0: 'hv2', eth1: 'hv2', namesake: 'hv3' });
  });

  it('a start with an address that has no host does not take along a VM that runs on another host', async () => {
    const { allocate, post, remove, ips } = await start();
    await allocate({ network: 'storage' });
    const running = await post('/ip/allocate', { vm_id: 'web', network: 'lan', host: 'hv1' });
    assert.equal((await post('/ip/allocate', { vm_id: 'web', network: 'storage', host: 'hv2' })).status, 200);

    await remove('/ip/release/web?host=hv2').expect(200);
    assert.deepEqual(await ips('?vm_id=web&host=hv1'), [running.body.ip]);
  });

  for (const [what, network] of [
    ['an address that has no host', 'storage'],
    ['a new address', 'default'],
  ]) {
    for (const fields of [{ network }, { networks: [network] }]) {
      it(`a take-over with ${what} in ${Object.keys(fields).join()} moves the whole VM`, async () => {
        const { allocate, post, ips } = await start();
        await allocate({ network: 'storage' });
        await allocate({ network: 'other', host: 'hv3' });
        await post('/ip/allocate', { vm_id: 'web', network: 'lan', host: 'hv1' });

        assert.ok((await post('/ip/allocate', { vm_id: 'web', ...fields, host: 'hv2', take_over: true })).ok);
        assert.deepEqual(await ips('?vm_id=web&host=hv2'), await ips('?vm_id=web&vrf=default'));
        assert.equal((await ips('?vm_id=web&host=hv3')).length, 1);
      });
    }
  }

  it('a request for a floating address does not move its VM', async () => {
    const { allocate, places } = await start();
    for (const fields of [{ host: 'hv1' }, { ...VIP, host: 'hv1' }, { ...VIP, host: 'hv2' }]) await allocate(fields);
    assert.deepEqual(await places(), { eth0: 'hv1', vip: 'hv2' });
  });

  it('"vm move" gives its host to the fixed addresses that have none', async () => {
    const { allocate, places, post } = await start();
    for (const fields of [ETH1, { host: 'hv1' }, VIP]) await allocate(fields);
    assert.deepEqual(await places(), { eth0: 'hv1', eth1: '', vip: '' });

    assert.equal((await post('/vms/web/move', { host: 'hv1' })).status, 200);
    assert.deepEqual(await places(), { eth0: 'hv1', eth1: 'hv1', vip: '' });
  });

  it('"vm move" does not take a VM from a host that has only its floating address', async () => {
    const { allocate, places, post } = await start();
    for (const fields of [{ host: 'hv2' }, { ...VIP, host: 'hv1' }]) await allocate(fields);

    for (const hosts of [
      { from: 'hv1', host: 'hv3' },
      { from: 'hv3', host: 'hv1' },
    ]) {
      const response = await post('/vms/web/move', { ...hosts, force: true });
      assert.equal(response.status, 409, response.text);
      assert.match(response.text, /web is on hv2, not on/);
    }
    assert.deepEqual(await places(), { eth0: 'hv2', vip: 'hv1' });
  });

  it('"vm move" joins addresses on different hosts, unless it names one of the hosts or a VRF', async () => {
    const { allocate, places, api } = await start();
    await allocate({ host: 'hv1' });
    await allocate({ ...ETH1, host: 'hv2' });
    await allocate({ network: 'other', nic: 'blue', host: 'hv1' });
    const move = (query: string, fields: object) =>
      api
        .post(`${V1}/vms/web/move${query}`)
        .send({ force: true, ...fields })
        .expect(200);

    await move('', { from: 'hv2', host: 'hv3' });
    assert.deepEqual(await places(), { eth0: 'hv1', eth1: 'hv3', blue: 'hv1' });
    const joined = await move('?vrf=default', { host: 'hv4' });
    assert.match(String(joined.headers.warning), /10\.1\.0\.\d+ \(hv1\), 10\.2\.0\.\d+ \(hv3\)/);
    assert.deepEqual(await places(), { eth0: 'hv4', eth1: 'hv4', blue: 'hv1' });
  });
});
