import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Released } from '../../../../src/api/schema.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite, V1 } from '../../../support/site.ts';

const HOME = { network: 'default', ip: '172.16.0.9' };
const STORAGE = { network: 'storage', ip: '10.2.0.9', nic: 'eth1' };
const BLUE = { network: 'other', ip: '10.3.0.9' };
const VIP = { network: 'default', ip: '172.16.0.200', nic: 'vip', floating: true };
const BLUE_VIP = { ...VIP, network: 'other', ip: '10.3.0.200' };

/** @param addresses those of the ID `web` */
async function start(...addresses: object[]) {
  const site = await startSite();
  await site.add('10.2.0.0/24', { name: 'storage' });
  await site.add('10.3.0.0/24', { name: 'other', vrf: 'blue' });
  for (const address of addresses) await site.give({ vm_id: 'web', ...address });

  const declare = (query: string, ...nics: (typeof HOME)[]) => {
    const body = {
      nics: nics.map(({ network, ip }, index) => ({ name: `eth${index}`, networks: [network], ips: [ip] })),
    };
    return site.api.put(`${V1}/vms/web${query}`).send(body).expect(201);
  };
  const left = async () => (await site.ips('?vm_id=web')).sort();
  /** Returns the error code or the status, and the addresses that are left. */
  const release = async (query = '') => {
    const { status, body } = await site.remove(`/ip/release/web${query}`);
    return [(body as { code?: string }).code ?? status, ...(await left())];
  };
  return { ...site, declare, left, release };
}

describe('a release without a network', () => {
  it('a release by ID alone frees the whole VM', async () => {
    const { declare, give, remove, left } = await start();
    await declare('', STORAGE, HOME);
    await give({ vm_id: 'web', ...VIP });

    const { ip, released = [] } = (await remove('/ip/release/web').expect(200)).body as Released;
    assert.equal(ip, HOME.ip);
    assert.deepEqual(
      released.map((each) => each.ip),
      [HOME.ip, STORAGE.ip, VIP.ip],
    );
    assert.deepEqual(await left(), []);
    assertError(await remove('/ip/release/web'), 404, 'allocation_not_found');
  });

  it('a release with ip frees only that address, but with network=* the whole VM', async () => {
    const { release } = await start(HOME, STORAGE, VIP);
    assert.deepEqual(await release(`?ip=${STORAGE.ip}`), [200, VIP.ip, HOME.ip]);
    assert.deepEqual(await release(`?ip=${STORAGE.ip}`), ['address_mismatch', VIP.ip, HOME.ip]);
    assert.deepEqual(await release(`?ip=${HOME.ip}&network=*`), [200]);
  });

  it('a release with if_lifetime frees only the addresses with that lifetime', async () => {
    const { post, release } = await start(HOME);
    await post('/ip/allocate', { vm_id: 'web', network: 'storage', lifetime: 'run' });
    assert.deepEqual(await release('?if_lifetime=run'), [200, HOME.ip]);
    assert.deepEqual(await release('?if_lifetime=run'), ['lifetime_mismatch', HOME.ip]);
  });

  it('a floating address on another host stays, and does not hinder the release of its VM', async () => {
    const { release } = await start({ ...HOME, host: 'hv2' }, { ...VIP, host: 'hv1' });
    assert.deepEqual(await release('?host=hv1'), ['host_mismatch', VIP.ip, HOME.ip]);
    assert.deepEqual(await release('?host=hv2'), [200, VIP.ip]);
  });
});

describe('namesakes', () => {
  for (const query of ['', '?network=*']) {
    it(`of two VMs in different VRFs, the release ${query} takes the one in default, and its retry takes none`, async () => {
      const { release } = await start(HOME, BLUE);
      assert.deepEqual(await release(query), [200, BLUE.ip]);
      assert.deepEqual(await release(query), ['ambiguous_vrf', BLUE.ip]);
      assert.deepEqual(await release('?vrf=blue'), [200]);
    });
  }

  it('a release and a lookup are refused if neither of two VMs is in default', async () => {
    const { release, get } = await start(STORAGE, BLUE);
    assertError(await get('/ip/web'), 409, 'ambiguous_vrf', 'vrf');
    assert.deepEqual(await release(), ['ambiguous_vrf', STORAGE.ip, BLUE.ip]);
    assert.deepEqual(await release('?vrf=default'), [200, BLUE.ip]);
    assert.deepEqual(await release(), [200]);
  });

  it('addresses in two VRFs are one VM if the same host or one declaration joins them', async () => {
    const { release, declare } = await start({ ...HOME, host: 'hv1' }, { ...BLUE, host: 'hv1' });
    assert.deepEqual(await release(), [200]);
    await declare('', HOME, BLUE);
    assert.deepEqual(await release(), [200]);
  });

  it('two declarations in different VRFs are two VMs', async () => {
    const { release, declare } = await start();
    await declare('?vrf=default', HOME, STORAGE);
    await declare('?vrf=blue', BLUE);
    assert.deepEqual(await release(), [200, BLUE.ip]);
  });

  it("if the addresses of an ID name two hosts, a release with host frees only that host's", async () => {
    const { release } = await start({ ...HOME, host: 'hv1' }, { ...STORAGE, host: 'hv2' });
    assert.deepEqual(await release('?host=hv3'), ['host_mismatch', STORAGE.ip, HOME.ip]);
    assert.deepEqual(await release('?host=hv2'), [200, HOME.ip]);
  });

  it("if the addresses of an ID name two hosts, the deletion of the VM with host frees only that host's", async () => {
    const { remove, left } = await start({ ...HOME, host: 'hv1' }, { ...STORAGE, host: 'hv2' });
    await remove('/vms/web?host=hv2').expect(200);
    assert.deepEqual(await left(), [HOME.ip]);
  });

  it('the retry of a release by ID alone does not free the namesake on another host', async () => {
    const { release } = await start({ ...HOME, host: 'hv1' }, { ...STORAGE, host: 'hv2' });
    assert.deepEqual(await release(), [200, STORAGE.ip]);
    assert.deepEqual(await release(), ['ambiguous_vrf', STORAGE.ip]);
    assert.deepEqual(await release('?host=hv2'), [200]);
  });

  for (const [own, namesake] of [
    [HOME, BLUE],
    [BLUE, HOME],
  ] as const) {
    it(`the retry of a release with host does not free the namesake without a host in ${namesake.network}`, async () => {
      const { release } = await start({ ...own, host: 'hv1' }, namesake);
      assert.deepEqual(await release('?host=hv1'), [200, namesake.ip]);
      assert.deepEqual(await release('?host=hv1'), ['allocation_not_found', namesake.ip]);
      assert.deepEqual(await release(`?host=hv1&ip=${namesake.ip}`), [200]);
    });
  }

  it('a release that may mean a VM that has left the host spares the namesake without a host, and names its address', async () => {
    const { remove, release } = await start(HOME, { ...BLUE, host: 'hv2' });
    const refused = await remove('/ip/release/web?host=hv1');
    assertError(refused, 409, 'host_mismatch');
    assert.match(refused.text, /not on hv1 \(to release its namesake without a host, add the address 172\.16\.0\.9\)/);
    assert.deepEqual(await release(`?host=hv1&ip=${HOME.ip}&network=*`), [200, BLUE.ip]);
    assert.doesNotMatch((await remove('/ip/release/web?host=hv1').expect(409)).text, /namesake/);
  });

  it('if neither of two VMs has a host, the retry of a release with host takes none', async () => {
    const { release } = await start(HOME, BLUE);
    assert.deepEqual(await release('?host=hv1'), [200, BLUE.ip]);
    assert.deepEqual(await release('?host=hv1'), ['ambiguous_vrf', BLUE.ip]);
  });

  it("a release with host frees what is left of that host's VM, even if that has no host", async () => {
    const { release } = await start(STORAGE, { ...HOME, host: 'hv1' });
    assert.deepEqual(await release('?host=hv1&network=default'), [200, STORAGE.ip]);
    assert.deepEqual(await release('?host=hv1'), [200]);
  });

  it('a floating address in another VRF belongs to the VM on its host', async () => {
    const { release } = await start({ ...STORAGE, host: 'hv1' }, { ...BLUE_VIP, host: 'hv1' });
    assert.deepEqual(await release('?host=hv1'), [200]);
  });

  it("a floating address that a namesake has left on a host does not hinder the release of that host's VM", async () => {
    const { release } = await start(
      { ...STORAGE, host: 'hv1' },
      { ...BLUE, host: 'hv2' },
      { ...BLUE_VIP, host: 'hv1' },
    );
    assert.deepEqual(await release('?host=hv1'), [200, BLUE_VIP.ip, BLUE.ip]);
  });

  it('floating addresses on two hosts do not join the VMs of these hosts', async () => {
    const second = { ...BLUE_VIP, ip: '10.3.0.201', nic: 'vip2', host: 'hv2' };
    const { release } = await start(
      { ...HOME, host: 'hv1' },
      { ...STORAGE, host: 'hv2' },
      { ...BLUE_VIP, host: 'hv1' },
      second,
    );
    assert.deepEqual(await release(), [200, STORAGE.ip, BLUE_VIP.ip, second.ip]);
  });

  it("DotMac's assigned_to of one tenant does not get the address of another", async () => {
    const { post } = await start();
    const allocate = (tenant_id: string) => post('/allocations', { network: 'default', assigned_to: 'web', tenant_id });
    assert.equal((await allocate('acme')).status, 201);
    assertError(await allocate('globex'), 409, 'address_taken', 'tenant_id');
    assert.deepEqual((await allocate('acme')).body.tags, ['tenant:acme']);
  });
});

describe('a lookup without a network', () => {
  it("a lookup prefers default, and otherwise gives the VM's first fixed address", async () => {
    const { get, give } = await start(VIP, STORAGE);
    for (const query of ['', '?_=1']) assert.equal((await get(`/ip/web${query}`)).body.ip, STORAGE.ip);
    assertError(await get('/ip/web?network=default'), 404, 'allocation_not_found');

    await give({ vm_id: 'web', ...HOME });
    assert.equal((await get('/ip/web')).body.ip, HOME.ip);
  });
});

describe("a host's list", () => {
  it('a list releases no part of a VM that is recorded on a host which it does not cover', async () => {
    const site = await start(
      { ...HOME, host: 'hv2' },
      { ...STORAGE, host: 'hv1' },
      { ...VIP, host: 'hv1' },
      { ...BLUE, host: 'hv1' },
    );
    await site.give({ network: 'default', vm_id: 'db', host: 'hv1' });
    const listTwice = async (fields: object) => {
      for (let round = 0; round < 2; round++) {
        const response = await site.post('/reconcile', {
          live: ['db'],
          grace_seconds: 0,
          dry_run: false,
          force: true,
          ...fields,
        });
        assert.equal(response.status, 200, response.text);
      }
      return site.left();
    };

    assert.deepEqual(await listTwice({ host: 'hv1' }), [STORAGE.ip, VIP.ip, HOME.ip]);
    assert.deepEqual(await listTwice({}), []);
  });
});
