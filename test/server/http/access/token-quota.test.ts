import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NewToken } from '../../../../src/api/schemas/tokens.ts';
import { startSite } from '../../../support/site.ts';

async function start() {
  const site = await startSite({ cidr: '10.0.0.0/24' });
  const secrets = new Map<string, string>();
  const send = async (name: string, method: 'get' | 'post' | 'patch' | 'delete', path: string, body?: object) => {
    const call = site.api[method](`/api/v1${path}`).set('Authorization', `Bearer ${secrets.get(name) ?? ''}`);
    const response = await (body === undefined ? call : call.send(body));
    return { status: response.status, text: response.text, body: response.body as Record<string, string> };
  };
  const create = async (name: string, role: string, more: object = {}) => {
    const { status, text, body } = await send('root', 'post', '/tokens', { name, role, ...more });
    assert.equal(status, 201, text);
    secrets.set(name, (body as unknown as NewToken).secret);
  };
  await create('root', 'admin');
  await send('root', 'post', '/networks', { cidr: '10.1.0.0/24', name: 'other' });
  const allocate = (name: string, vm_id: string, more: object = {}) =>
    send(name, 'post', '/allocations', { network: vm_id.length % 2 ? 'default' : 'other', vm_id, ...more });
  /** How many of 20 requests at once succeed. */
  const flood = async (name: string) => {
    const all = await Promise.all(Array.from({ length: 20 }, (_, n) => allocate(name, 'x'.repeat(n + 1))));
    return all.filter(({ status }) => status === 201).length;
  };
  return { ...site, send, create, allocate, flood };
}

describe('a token with a quota', () => {
  it("a token's address quota covers all networks, even under concurrent requests", async () => {
    const { send, create, allocate, flood } = await start();
    await create('ci', 'operator', { addresses: 7 });
    await allocate('root', 'theirs');
    assert.equal((await allocate('ci', 'range', { count: 8 })).body.code, 'quota_exceeded');
    assert.equal(await flood('ci'), 7);
    assert.match(
      (await send('ci', 'post', '/import', { allocations: [{ ip: '10.0.0.99', vm_id: 'y' }] })).text,
      /quota/,
    );
    assert.equal((await allocate('root', 'others')).status, 201);
  });

  it("an address counts against a token's quota until it is released, whoever changes or releases it", async () => {
    const { send, create, allocate } = await start();
    await create('ci', 'operator', { addresses: 1 });
    const { id } = (await allocate('ci', 'a')).body;
    const change = { hostname: 'web', vm_id: 'b', force: true };
    assert.equal((await send('root', 'patch', `/allocations/${id ?? ''}`, change)).status, 200);
    assert.equal((await allocate('ci', 'c')).body.code, 'quota_exceeded');
    await allocate('root', 'd');
    await send('ci', 'delete', '/ip/release/d');
    assert.equal((await allocate('ci', 'c')).body.code, 'quota_exceeded', 'that one was not its own');
    await send('root', 'delete', '/ip/release/b');
    assert.equal((await allocate('ci', 'c')).status, 201);
  });

  it("an expired lease in any network frees the token's quota at once", async () => {
    const { create, allocate, pass } = await start();
    await create('ci', 'operator', { addresses: 1 });
    assert.equal((await allocate('ci', 'a', { network: 'default', ttl: 60 })).status, 201);
    assert.equal((await allocate('ci', 'b', { network: 'other' })).body.code, 'quota_exceeded');
    pass(60_000);
    assert.equal((await allocate('ci', 'b', { network: 'other' })).status, 201);
  });

  it('a token with an address quota can allocate IPv6 prefixes only if it also has a prefix quota', async () => {
    const { send, create, allocate } = await start();
    await send('root', 'post', '/networks', { cidr: 'fd00::/48', name: 'six' });
    await create('plain', 'allocator', { addresses: 5 });
    await create('router', 'allocator', { addresses: 1, prefixes: 2 });
    const delegate = async (name: string, vm_id: string) =>
      (await allocate(name, vm_id, { network: 'six', prefix_length: 64 })).status;
    assert.deepEqual([await delegate('plain', 'a'), await delegate('root', 'a')], [409, 201]);
    assert.equal((await allocate('router', 'b')).status, 201, 'and addresses');
    const all = await Promise.all(['c', 'd', 'e', 'f'].map((vm) => delegate('router', vm)));
    assert.deepEqual(all.sort(), [201, 201, 409, 409]);
  });

  it("addresses imported into a new network count against the token's quota", async () => {
    const { send, create } = await start();
    await create('ci', 'operator', { addresses: 1 });
    const allocations = ['10.9.0.1', '10.9.0.2'].map((ip) => ({ ip, vm_id: ip, network: 'new' }));
    const rows = { networks: [{ cidr: '10.9.0.0/24', name: 'new' }], allocations };
    assert.match((await send('ci', 'post', '/import', rows)).text, /quota_exceeded/);
  });

  it("the quota of a hypervisor's token counts the VMs that run on that hypervisor", async () => {
    const { send, create, allocate, flood } = await start();
    await create('a', 'allocator', { own: true, addresses: 3 });
    await create('b', 'allocator', { own: true });
    assert.equal(await flood('a'), 3);
    const [vm] = JSON.parse((await send('a', 'get', '/allocations')).text) as { vm_id: string }[];
    await allocate('a', vm?.vm_id ?? '', { host: 'b', migrating: true });
    assert.equal((await allocate('a', 'new')).body.code, 'quota_exceeded', 'it still runs there');
    await send('a', 'delete', `/ip/release/${vm?.vm_id ?? ''}`);
    assert.equal((await allocate('a', 'new')).status, 201);
  });
});

describe('a network with a quota', () => {
  it("a network's quota limits addresses and prefixes for all callers, even concurrent ones", async () => {
    const { send, allocate } = await start();
    await send('root', 'post', '/networks', { cidr: 'fd00::/48', name: 'six', max_addresses: 3, max_prefixes: 1 });
    const codes = async (more: object) => {
      const sent = Array.from({ length: 9 }, (_, n) =>
        allocate('root', `vm${n}`, { network: 'six', nic: 'a', ...more }),
      );
      return (await Promise.all(sent)).filter(({ status }) => status === 201).length;
    };
    assert.equal(await codes({}), 3);
    assert.equal(await codes({ nic: 'b', prefix_length: 64 }), 1);
    assert.equal((await send('root', 'patch', '/networks/six', { max_addresses: null })).status, 200);
    assert.equal(await codes({ nic: 'c' }), 9);
  });

  it('a quota error does not reveal the count of allocations that the caller cannot see', async () => {
    const { send, create, allocate } = await start();
    await send('root', 'post', '/tenants', { name: 'acme', networks: ['default', 'other'], addresses: 5 });
    await send('root', 'patch', '/networks/other', { max_addresses: 3 });
    await create('all', 'operator', { tenant: 'acme' });
    await create('some', 'operator', { tenant: 'acme', networks: ['other'] });
    await create('host', 'allocator', { own: true });
    await allocate('root', 'a');
    await allocate('root', 'bb');
    const refusal = async (name: string, count: number) => (await allocate(name, 'cc', { count })).text;
    assert.match(await refusal('all', 4), /The tenant acme has 2 of at most 5 .*"allocated":2/);
    assert.match(await refusal('some', 3), /The network \S+ has 1 of at most 3 .*"allocated":1/);
    for (const text of [await refusal('some', 4), await refusal('host', 4), await refusal('host', 3)]) {
      assert.match(text, /The (tenant|network) \S+ would exceed its quota of addresses.*quota_exceeded/);
      assert.doesNotMatch(text, /"allocated"/);
    }
  });
});
