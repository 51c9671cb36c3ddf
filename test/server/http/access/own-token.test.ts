import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NewToken } from '../../../../src/api/schemas/tokens.ts';
import type { NetworkAllocation } from '../../../../src/api/schemas/allocations.ts';
import { startSite } from '../../../support/site.ts';

/** Two hypervisors with tokens of their own, each with a VM, and a VM on neither of them. */
async function start() {
  const site = await startSite({ cidr: '10.0.0.0/24' });
  const secrets = new Map<string, string>();
  const send = async (name: string, method: 'get' | 'post' | 'delete', path: string, body?: object) => {
    const call = site.api[method](`/api/v1${path}`).set('Authorization', `Bearer ${secrets.get(name) ?? ''}`);
    return body === undefined ? call : call.send(body);
  };
  const createToken = async (token: { name: string; role: string; own?: boolean; networks?: string[] }) => {
    const response = await send('root', 'post', '/tokens', token);
    assert.equal(response.status, 201, response.text);
    secrets.set(token.name, (response.body as NewToken).secret);
  };
  await createToken({ name: 'root', role: 'admin' });
  await createToken({ name: 'a', role: 'allocator', own: true });
  await createToken({ name: 'b', role: 'allocator', own: true });

  const allocate = async (name: string, body: object) =>
    send(name, 'post', '/allocations', { network: 'default', ...body });
  const ids = new Map<string, string>();
  for (const [name, vm_id] of [
    ['a', 'vm-a'],
    ['b', 'vm-b'],
    ['root', 'vm-c'],
  ] as const) {
    ids.set(vm_id, ((await allocate(name, { vm_id, mac: 'auto' })).body as NetworkAllocation).id);
  }
  const vmsOf = async (name: string, query = '') =>
    ((await send(name, 'get', `/allocations${query}`)).body as NetworkAllocation[]).map(({ vm_id }) => vm_id);
  return { ...site, send, createToken, allocate, ids, vmsOf };
}

describe('the advice for a limited token', () => {
  async function startWithLab() {
    const site = await start();
    await site.send('root', 'post', '/networks', { cidr: '10.1.0.0/24', name: 'lab' });
    const create = (name: string, own: boolean) =>
      site.createToken({ name, role: 'allocator', networks: ['lab'], own });
    await create('lab', false);
    return { ...site, create };
  }

  it('an allocation without a network is told to name one, and a release needs none', async () => {
    const { send, vmsOf } = await startWithLab();
    const advice = /limited to certain networks.*\?network=/;
    assert.match((await send('lab', 'post', '/ip/allocate', { vm_id: 'web' })).body.error, advice);

    for (const query of ['', '?network=lab', '?network=*']) {
      assert.equal((await send('lab', 'post', '/ip/allocate?network=lab', { vm_id: 'web' })).status, 201);
      assert.equal((await send('lab', 'delete', `/ip/release/web${query}`)).status, 200);
      assert.deepEqual(await vmsOf('lab'), []);
    }
  });

  it("a refused list names --own, and that token's list releases what the first token has leaked", async () => {
    const { send, create, vmsOf } = await startWithLab();
    await send('lab', 'post', '/ip/allocate?network=lab', { vm_id: 'web', host: 'hv1' });
    const list = { host: 'hv1', live: [], complete: true, allow_empty: true, grace_seconds: 0, dry_run: false };
    const refusal = await send('lab', 'post', '/reconcile', list);
    assert.equal(refusal.status, 403);
    assert.match(
      refusal.body.error,
      /ippool token create HOST --role allocator --own, with the same --network or --tenant$/,
    );

    await create('hv1', true);
    await send('hv1', 'post', '/reconcile', list);
    await send('hv1', 'post', '/reconcile', list);
    assert.deepEqual(await vmsOf('lab'), []);
  });

  it('a refusal blames --own only if the role would be enough without it', async () => {
    const { send } = await startWithLab();
    assert.match((await send('a', 'get', '/ip/stats?network=lab')).body.error, /created without --own$/);
    assert.equal((await send('lab', 'get', '/ip/stats?network=lab')).status, 200);
    for (const name of ['a', 'lab']) assert.doesNotMatch((await send(name, 'get', '/tokens')).body.error, /--own/);
  });
});

describe('the own token of a hypervisor', () => {
  it("POST /reconcile with a host's token checks and releases only the VMs of that host", async () => {
    const { send, vmsOf } = await start();
    const body = { live: [], allow_empty: true, grace_seconds: 0, dry_run: false };
    assert.equal((await send('a', 'post', '/reconcile', { ...body, host: 'b' })).status, 403);
    await send('a', 'post', '/reconcile', body);
    const { missing, ...counts } = (await send('a', 'post', '/reconcile', body)).body as { missing: unknown[] };
    assert.deepEqual([missing.length, counts], [1, { dry_run: false, checked: 1, released: 1 }]);
    assert.deepEqual(await vmsOf('root'), ['vm-b', 'vm-c']);
  });

  it('a host\'s token cannot clear the "missing" flag of another host\'s VM by listing that VM as running in POST /reconcile', async () => {
    const { send, vmsOf } = await start();
    await send('b', 'post', '/reconcile', { live: [], allow_empty: true });
    const { body } = await send('a', 'post', '/reconcile', { live: ['vm-a', 'vm-b'] });
    assert.deepEqual(body, { dry_run: true, checked: 1, missing: [], released: 0 });
    assert.deepEqual(await vmsOf('root', '?missing=true'), ['vm-b']);
  });

  it("a host's token sees its own allocations, and none of another host", async () => {
    const { send, ids, vmsOf } = await start();
    assert.deepEqual(await vmsOf('a'), ['vm-a']);
    assert.deepEqual(await vmsOf('root'), ['vm-a', 'vm-b', 'vm-c']);
    assert.equal((await send('a', 'get', '/ip/vm-a')).status, 200);
    for (const vm of ['vm-b', 'vm-c', 'nobody']) {
      const id = ids.get(vm) ?? 'ac100002-1';
      for (const path of [`/ip/${vm}`, `/allocations/${id}`]) {
        const response = await send('a', 'get', path);
        assert.deepEqual(
          [response.status, (response.body as { code: string }).code],
          [404, 'allocation_not_found'],
          path,
        );
      }
    }
    await send('b', 'delete', '/ip/release/vm-b');
    assert.deepEqual([await vmsOf('a', '?all=true'), await vmsOf('b', '?all=true')], [['vm-a'], ['vm-b']]);
    assert.equal((await send('a', 'get', `/allocations/${ids.get('vm-b') ?? ''}`)).status, 404, 'nor what has ended');
  });

  it("a host's token cannot release or renew another host's allocations", async () => {
    const { send, ids, vmsOf } = await start();
    const id = ids.get('vm-b') ?? '';
    const attempts = [
      await send('a', 'delete', '/ip/release/vm-b'),
      await send('a', 'delete', '/ip/release/vm-b?network=*'),
      await send('a', 'delete', '/ip/release/vm-b?host=b'),
      await send('a', 'delete', '/ip/release-by-ip/10.0.0.3'),
      await send('a', 'post', `/allocations/${id}/release`),
      await send('a', 'post', `/allocations/${id}/renew`, { ttl: 60 }),
    ];
    assert.deepEqual(
      attempts.map(({ status }) => status),
      [404, 404, 404, 404, 404, 404],
    );
    assert.deepEqual(await vmsOf('b'), ['vm-b']);
  });

  it("a host's token gets 409 when it requests an allocation for another host's VM or address, and the error does not name the owner", async () => {
    const { allocate, send, vmsOf } = await start();
    for (const body of [
      { vm_id: 'vm-b' },
      { vm_id: 'vm-b', host: 'a', migrating: true },
      { vm_id: 'x', ip: '10.0.0.3' },
    ]) {
      const { status, text } = await allocate('a', body);
      assert.equal(status, 409, text);
      assert.doesNotMatch(
        text.replace(`vm move ${body.vm_id} `, '').replace(`migrate-begin ${body.vm_id} `, ''),
        /vm-b|"b"| b\b/,
      );
    }
    assert.equal((await send('a', 'post', '/ip/allocate', { vm_id: 'vm-b' })).status, 409);
    assert.equal((await allocate('a', { vm_id: 'x', host: 'b' })).status, 403);
    assert.deepEqual(await vmsOf('b'), ['vm-b']);
  });

  it("a host's token can record the migration of one of its VMs to another host", async () => {
    const { allocate, send, vmsOf } = await start();
    assert.equal((await allocate('a', { vm_id: 'vm-a', host: 'b', migrating: true })).status, 200);
    assert.deepEqual([await vmsOf('a'), await vmsOf('b')], [['vm-a'], ['vm-a', 'vm-b']]);
    assert.equal((await send('a', 'delete', '/ip/release/vm-a')).status, 409, 'it runs on b now');
    assert.deepEqual([await vmsOf('a'), await vmsOf('b')], [[], ['vm-a', 'vm-b']]);
    assert.equal((await send('b', 'delete', '/ip/release/vm-a')).status, 200);
  });

  it("a host's token moves a floating address among its own VMs, but not from another host's", async () => {
    const { allocate, vmsOf } = await start();
    const floating = { ip: '10.0.0.99', nic: 'vip', floating: true };
    for (const vm_id of ['vm-a', 'vm-a2', 'vm-a2']) {
      const { status, text } = await allocate('a', { vm_id, ...floating });
      assert.ok(status < 300, text);
      assert.deepEqual(await vmsOf('a', '?ip=10.0.0.99'), [vm_id]);
    }
    for (const more of [{}, { host: 'b', migrating: true }]) {
      const { status, text } = await allocate('b', { vm_id: 'vm-b', ...floating, ...more });
      assert.equal(status, 409, text);
      assert.doesNotMatch(text, /vm-a/);
    }
    assert.deepEqual(await vmsOf('a', '?ip=10.0.0.99'), ['vm-a2']);
  });

  it("a host's token cannot make any call that shows other hosts' allocations", async () => {
    const { send } = await start();
    const counts = ['/ip/stats', '/networks/default/stats', '/networks?stats=true'];
    for (const path of ['/export', ...counts, '/networks/default/reservations']) {
      assert.equal((await send('a', 'get', path)).status, 403, path);
    }
  });
});
