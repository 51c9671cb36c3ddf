import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import type { NewToken } from '../../../../src/api/schemas/tokens.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import { startSite } from '../../../support/site.ts';

/** Two tenants with the same CIDR in VRFs of their own, and a network in a shared VRF that is delegated to one of them. */
async function start() {
  const site = await startSite({ cidr: '10.0.0.0/24' });
  const secrets = new Map<string, string>();
  const send = async (name: string, method: 'get' | 'post' | 'patch' | 'delete', path: string, body?: object) => {
    const call = site.api[method](`/api/v1${path}`).set('Authorization', `Bearer ${secrets.get(name) ?? ''}`);
    const response = await (body === undefined ? call : call.send(body));
    return { status: response.status, text: response.text, body: response.body as Record<string, string> };
  };
  const create = async (name: string, role: string, tenant?: string) => {
    const { status, text, body } = await send('root', 'post', '/tokens', { name, role, tenant });
    assert.equal(status, 201, text);
    secrets.set(name, (body as unknown as NewToken).secret);
  };
  await create('root', 'admin');
  for (const [tenant, vrf] of [
    ['red', 'r'],
    ['blue', 'b'],
  ] as const) {
    assert.equal((await send('root', 'post', '/tenants', { name: tenant, vrfs: [vrf] })).status, 200);
    await create(tenant, 'operator', tenant);
    site.pass(1000);
  }
  const list = async (name: string) => {
    const { text } = await send(name, 'get', '/networks');
    return (JSON.parse(text) as Network[]).map(({ cidr, vrf }) => `${vrf} ${cidr}`);
  };
  return { ...site, send, create, list };
}

describe('who has created a network', () => {
  it("a network's created_by field names the token that created the network, and is hidden from a tenant if that was an admin's token", async () => {
    const { send, pool } = await start();
    const add = async (name: string, cidr: string, more: object) => {
      const { status, body, text } = await send(name, 'post', '/networks', {
        cidr,
        vrf: 'r',
        created_at: '2025-01-01T00:00:00Z',
        created_by: 'x',
        ...more,
      });
      assert.equal(status, 201, text);
      assert.equal(body.created_by, name);
      return `/networks/${body.id}`;
    };
    const theirs = await add('root', '10.1.0.0/24', {});
    const box = await add('root', '10.0.0.0/8', { kind: 'container' });
    const own = await add('red', '10.2.0.0/24', {});
    const seen = async (name: string, path: string) => (await send(name, 'get', path)).body.created_by;
    assert.deepEqual(
      [await seen('root', theirs), await seen('root', box), await seen('root', own)],
      ['root', 'root', 'red'],
    );
    assert.deepEqual(
      [await seen('red', theirs), await seen('red', box), await seen('red', own)],
      [undefined, undefined, 'red'],
    );
    for (const path of ['/networks', '/networks?tree=true', '/search?q=10.', '/export', `${box}/children`]) {
      assert.doesNotMatch((await send('red', 'get', path)).text, /root/, path);
    }
    await send('red', 'patch', own, { created_by: 'x', description: 'a' });
    assert.equal(await seen('root', own), 'red');
    const copy = new AddressSpace();
    for (const event of snapshotOf(pool)) copy.apply(event);
    assert.deepEqual(
      [...copy.networks, ...copy.tree.containers].map((each) => each.created_by),
      ['test', 'root', 'red', 'root'],
    );
  });
});

describe('a tenant', () => {
  it('a tenant adds networks only to its own VRFs, even with a CIDR that another tenant uses', async () => {
    const { send, list } = await start();
    for (const [tenant, vrf] of [
      ['red', 'r'],
      ['blue', 'b'],
    ] as const) {
      assert.equal((await send(tenant, 'post', '/networks', { cidr: '10.1.0.0/24', vrf })).status, 201);
      assert.deepEqual(await list(tenant), [`${vrf} 10.1.0.0/24`]);
    }
    const refusals = await Promise.all(
      [{ vrf: 'b' }, { vrf: 'nobody' }, {}].map((more) =>
        send('red', 'post', '/networks', { cidr: '10.1.0.0/25', ...more }),
      ),
    );
    assert.deepEqual(
      refusals.map(({ status }) => status),
      [403, 403, 403],
    );
    const rows = { networks: [{ cidr: '10.8.0.0/24', vrf: 'b' }] };
    assert.match((await send('red', 'post', '/import', rows)).text, /forbidden|does not belong/);
    assert.deepEqual(await list('blue'), ['b 10.1.0.0/24']);
  });

  it("a tenant can neither export another tenant's networks nor restore their export", async () => {
    const { send, list } = await start();
    await send('blue', 'post', '/networks', { cidr: '10.1.0.0/24', vrf: 'b', name: 'secret' });
    await send('blue', 'post', '/allocations', { network: 'secret', vm_id: 'a' });
    const backup = (await send('blue', 'get', '/export')).text;
    assert.match(backup, /secret/);
    assert.doesNotMatch((await send('red', 'get', '/export')).text, /secret|"a"/);
    await send('blue', 'delete', '/ip/release/a?network=secret');
    assert.match(
      (await send('red', 'post', '/import', JSON.parse(backup) as object)).text,
      /forbidden|does not belong/,
    );
    assert.deepEqual(await list('red'), []);
    assert.equal((await send('blue', 'get', '/allocations')).text, '[]');
  });

  it("networks that a tenant imports get new IDs, so that an ID conflict cannot reveal another tenant's networks", async () => {
    const { send, list } = await start();
    const blue = await send('blue', 'post', '/networks', { cidr: '10.1.0.0/24', vrf: 'b', name: 'secret' });
    const at = '2026-01-02T03:04:05Z';
    const ids = ['secret', blue.body.id ?? '', 'nobody'];
    const settings = { vrf: 'r', excluded: [], strategy: 'lowest', created_at: at, updated_at: at };
    const exported = {
      format: 'ippool',
      version: 1,
      networks: ids.map((id, n) => ({ ...settings, id, cidr: `10.${n}.0.0/24` })),
      allocations: ids.map((network, n) => ({ network, ip: `10.${n}.0.9`, vm_id: 'a', allocated_at: at })),
    };
    const counts = async () => {
      const { status, text, body } = await send('red', 'post', '/import', exported);
      assert.equal(status, 200, text);
      return [body.networks, body.allocations, body.unchanged];
    };
    assert.deepEqual([await counts(), await counts()], [
      [3, 3, 0],
      [0, 0, 6],
    ] as unknown);
    assert.deepEqual(await list('red'), ['r 10.0.0.0/24', 'r 10.1.0.0/24', 'r 10.2.0.0/24']);
    const { text } = await send('red', 'get', '/networks');
    for (const { id } of JSON.parse(text) as Network[]) assert.match(id, /^net-/);
  });

  it('a tenant sees a network that is delegated to it in a shared VRF, but cannot enlarge that network', async () => {
    const { send, list } = await start();
    const { body } = await send('root', 'post', '/networks', { cidr: '10.5.0.0/24', name: 'office' });
    await send('root', 'post', '/tenants', { name: 'red', vrfs: ['r'], networks: ['office'] });
    assert.deepEqual(await list('red'), ['default 10.5.0.0/24']);
    assert.equal((await send('blue', 'get', `/networks/${body.id ?? ''}`)).status, 404);
    assert.equal((await send('red', 'patch', '/networks/office', { cidr: '10.5.0.0/23' })).status, 403);
    assert.equal((await send('root', 'patch', '/networks/office', { cidr: '10.5.0.0/23' })).status, 200);
  });

  it('a tenant cannot gain access to a cloud account that is hidden from it by naming that account in one of its networks', async () => {
    const { send } = await start();
    await send('root', 'post', '/accounts', { key: 'aws:1', name: 'secret' });
    await send('root', 'post', '/accounts', { key: 'aws:2', name: 'own' });
    await send('root', 'post', '/networks', { cidr: '10.1.0.0/24', vrf: 'r', name: 'web', account: 'aws:2' });
    await send('red', 'post', '/networks', { cidr: '10.8.0.0/16', vrf: 'r', name: 'box', kind: 'container' });
    const named = { account: 'aws:1' };
    const attempts = [
      await send('red', 'patch', '/networks/web', named),
      await send('red', 'patch', '/networks/box', named),
      await send('red', 'post', '/networks', { cidr: '10.2.0.0/24', vrf: 'r', ...named }),
      await send('red', 'post', '/networks/box/children', { prefix_length: 24, ...named }),
    ];
    for (const { status, text } of attempts) assert.ok(status >= 400 && text.includes('aws:1'), text);
    await send('red', 'post', '/import', { networks: [{ cidr: '10.3.0.0/24', vrf: 'r', ...named }] });
    assert.equal((await send('red', 'get', '/accounts/aws:1')).status, 404);
    assert.match((await send('red', 'get', '/accounts/aws:2')).text, /"name":"own"/);
    const { text } = await send('red', 'get', '/accounts');
    assert.deepEqual([/secret/.test(text), /own/.test(text)], [false, true]);
    assert.equal(
      (await send('red', 'post', '/networks', { cidr: '10.4.0.0/24', vrf: 'r', account: 'aws:2' })).status,
      201,
    );
  });

  it("a tenant's audit log omits what happened in a VRF before the VRF was assigned to that tenant", async () => {
    const { send, pass } = await start();
    await send('blue', 'post', '/networks', { cidr: '10.1.0.0/24', vrf: 'b', name: 'secret' });
    pass(1000);
    assert.equal((await send('root', 'post', '/tenants', { name: 'red', vrfs: ['r', 'b'] })).status, 409);
    await send('root', 'post', '/tenants', { name: 'blue', vrfs: [] });
    await send('root', 'post', '/tenants', { name: 'red', vrfs: ['r', 'b'] });
    assert.equal((await send('red', 'get', '/audit')).text, '[]');
    assert.equal((await send('blue', 'get', '/networks')).text, '[]');
    pass(1000);
    await send('red', 'post', '/allocations', { network: 'secret', vm_id: 'a' });
    assert.match((await send('red', 'get', '/audit')).text, /ip_allocated/);
  });

  it("a tenant's address quota covers all its networks, even under concurrent requests", async () => {
    const { send } = await start();
    await send('root', 'post', '/tenants', { name: 'red', vrfs: ['r'], addresses: 7 });
    for (const cidr of ['10.1.0.0/24', '10.2.0.0/24']) await send('red', 'post', '/networks', { cidr, vrf: 'r' });
    const networks = ['10.1.0.0/24', '10.2.0.0/24'];
    const allocate = (vm_id: string, more: object = {}) =>
      send('red', 'post', '/allocations', { network: networks[vm_id.length % 2], vm_id, ...more });
    assert.equal((await allocate('range', { count: 8 })).body.code, 'quota_exceeded');
    const all = await Promise.all(Array.from({ length: 20 }, (_, n) => allocate('x'.repeat(n + 1))));
    assert.equal(all.filter(({ status }) => status === 201).length, 7);
    const requests = networks.map((network) => ({ network, vm_id: 'bulk' }));
    assert.equal(String((await send('red', 'post', '/allocations/bulk', { requests })).body.failed), '2');
    assert.match(
      (await send('red', 'post', '/import', { allocations: [{ ip: '10.2.0.99', vm_id: 'y' }] })).text,
      /quota/,
    );
    assert.equal((await send('red', 'delete', '/ip/release/x?network=10.2.0.0%2F24')).status, 200);
    assert.equal((await allocate('again')).status, 201);
    assert.equal((await send('root', 'post', '/ip/allocate', { vm_id: 'shared' })).status, 201, 'others have no quota');
  });

  it('a tenant cannot have an admin token, and cannot be deleted while it has a token', async () => {
    const { send } = await start();
    assert.equal((await send('root', 'post', '/tokens', { name: 'x', role: 'admin', tenant: 'red' })).status, 400);
    assert.equal((await send('root', 'post', '/tokens', { name: 'x', role: 'viewer', tenant: 'green' })).status, 404);
    assert.equal((await send('root', 'delete', '/tenants/red')).status, 409);
    await send('root', 'delete', '/tokens/red');
    assert.equal((await send('root', 'delete', '/tenants/red')).status, 204);
  });
});
