import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ContainerBlock } from '../../../../src/api/schemas/carving.ts';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { anonymous } from '../../../../src/server/http/access.ts';
import type { Scope } from '../../../../src/core/engine/scope/scope.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

/** A container to carve from. */
async function startContainer(cidr: string) {
  const site = await startSite({ cidr: '172.16.0.0/24' });
  const { status, text } = await site.post<Network>('/networks', { cidr, kind: 'container', name: 'all' });
  assert.equal(status, 201, text);
  const carve = (request: object, container = 'all') =>
    site.post<Network[]>(`/networks/${container}/children`, request);
  /** The CIDRs that are carved. */
  const carved = async (request: object, container = 'all') => {
    const { body, status, text } = await carve(request, container);
    assert.equal(status, 201, text);
    return body.map(({ cidr }) => cidr).join(' ');
  };
  return { ...site, site, carve, carved };
}

describe('carving', () => {
  it('a container chooses the prefix of a new network by the requested strategy, such as "first", "sparse", or "random"', async () => {
    const { carved, get } = await startContainer('10.0.0.0/16');
    assert.equal(await carved({ prefix_length: 24 }), '10.0.0.0/24');
    assert.equal(await carved({ hosts: 50 }), '10.0.1.0/26');
    assert.equal(await carved({ hosts: 63 }), '10.0.1.128/25');
    assert.equal(await carved({ prefix_length: 24, strategy: 'sparse' }), '10.0.128.0/24');
    assert.equal(await carved({ prefix_length: 24, strategy: 'sparse' }), '10.0.64.0/24');
    assert.equal(await carved({ prefix_length: 27, strategy: 'largest' }), '10.0.129.0/27');
    assert.equal(await carved({ prefix_length: 28, strategy: 'first' }), '10.0.1.64/28');
    assert.equal(await carved({ prefix_length: 30 }), '10.0.1.80/30', 'from the smallest block with room');
    assert.match(await carved({ prefix_length: 28, strategy: 'random' }), /^10\.0\.\d+\.\d+\/28$/);
    assert.equal(await carved({ cidr: '10.0.200.0/24' }), '10.0.200.0/24');
    const { body } = await get<Network[]>('/networks/all/children');
    assert.equal(body.length, 10);
  });

  it('every network allocated from a container gets the requested settings', async () => {
    const { carve } = await startContainer('10.0.0.0/16');
    const settings = {
      status: 'planned',
      unique_mac: true,
      sticky_seconds: 60,
      cooldown_seconds: 30,
      cooldown_policy: 'oldest',
      max_addresses: 9,
      max_prefixes: 2,
    };
    const { body, headers } = await carve({ prefix_length: 24, count: 2, ...settings });
    assert.deepEqual(body, [
      { ...body[0], ...settings },
      { ...body[1], ...settings },
    ]);
    assert.equal(headers.warning, undefined);

    const addresses = { ranges: ['10.0.9.10-10.0.9.99'], excluded: ['10.0.9.20-10.0.9.29'], drain: true };
    const [specific] = (await carve({ cidr: '10.0.9.0/24', ...addresses })).body;
    assert.deepEqual(specific, { ...specific, ...addresses });
    const [pooled] = (await carve({ prefix_length: 24, pools: [{ name: 'vip', share: 10 }] })).body;
    assert.equal(pooled?.pools?.[0]?.name, 'vip');
    const [inner] = (await carve({ kind: 'container', prefix_length: 20, status: 'planned' })).body;
    assert.equal(inner?.status, 'planned');
  });

  it('a request for several networks from a container adds none if a setting, such as an exclusion, is invalid for any of them', async () => {
    const { carve, get } = await startContainer('10.0.0.0/16');
    const outside = { prefix_length: 24, count: 2, excluded: ['10.0.0.9'] };
    assertError(await carve(outside), 400, 'invalid_request', 'excluded');
    const ofAddresses = { kind: 'container', prefix_length: 20, unique_mac: true };
    assertError(await carve(ofAddresses), 400, 'invalid_request', 'unique_mac');
    assert.deepEqual((await get('/networks/all/children')).body, []);
    const [plain] = (await carve({ prefix_length: 24, status: null, sticky_seconds: null, pools: null })).body;
    assert.deepEqual([plain?.status, plain?.sticky_seconds], ['active', 86_400]);
  });

  it('a request for a network from a container is refused if the name is taken by that container or by a network elsewhere', async () => {
    const { carve } = await startContainer('10.0.0.0/16');
    assertError(await carve({ kind: 'container', prefix_length: 16, name: 'all' }), 409, 'network_exists', 'name');
    await carve({ kind: 'container', cidr: '10.0.1.0/24', name: 'inner' });
    const outside = { cidr: '10.0.2.0/24', name: 'web' };
    await carve(outside);
    assertError(await carve(outside, 'inner'), 409, 'network_exists', 'name');
  });

  it('repeating a request for networks from a container with the same name or idempotency key returns the same networks', async () => {
    const { carve, site, get, remove, post } = await startContainer('10.0.0.0/16');
    const first = await carve({ prefix_length: 24, name: 'web' });
    const again = await carve({ prefix_length: 24, name: 'web', strategy: 'random' });
    assert.deepEqual([first.status, again.status, again.body], [201, 200, first.body]);
    const other = await carve({ prefix_length: 25, name: 'web' });
    assertError(other, 409, 'network_exists', 'name');
    const more = await carve({ hosts: 250, name: 'app', count: 3 });
    const evenMore = await carve({ hosts: 250, name: 'app', count: 5 });
    assert.deepEqual(evenMore.body.slice(0, 3), more.body);
    assert.deepEqual(evenMore.body.map(({ name, cidr }) => `${name} ${cidr}`).slice(2), [
      'app-3 10.0.3.0/24',
      'app-4 10.0.4.0/24',
      'app-5 10.0.5.0/24',
    ]);
    const keyed = (key: string, request: object) =>
      site.api.post('/api/v1/networks/all/children').set('Idempotency-Key', key).send(request);
    const one = await keyed('a', { prefix_length: 30, count: 2 });
    const two = await keyed('a', { prefix_length: 30, count: 2 });
    const three = await keyed('b', { prefix_length: 30, count: 2 });
    assert.deepEqual([one.status, two.status, two.body], [201, 200, one.body]);
    assert.equal(three.status, 201);
    const count = (await get<Network[]>('/networks/all/children')).body.length;
    assert.equal(count, 1 + 5 + 4);
    assert.equal((await remove('/networks/web')).status, 204);
    await post('/networks', { cidr: '192.168.0.0/24', name: 'web' });
    assertError(await carve({ prefix_length: 24, name: 'web' }), 409, 'network_exists', 'name');
  });

  it('a request for several networks from a container adds all or none, and its error lists the free blocks', async () => {
    const { carve, carved, get } = await startContainer('10.0.0.0/24');
    await carved({ cidr: '10.0.0.64/26' });
    const refused = await carve({ prefix_length: 26, count: 4 });
    assertError(refused, 503, 'pool_exhausted');
    assert.match(refused.text, /Only 3 of 4 blocks of \/26 fit in 10\.0\.0\.0\/24/);
    assert.equal((await get<Network[]>('/networks/all/children')).body.length, 1);
    const { body } = await carve({ prefix_length: 24 });
    const { details, error } = body as unknown as { details: { free: string[] }; error: string };
    assert.deepEqual(details.free, ['10.0.0.128/25', '10.0.0.0/26']);
    assert.match(error, /No \/24 is free in 10\.0\.0\.0\/24; the largest free blocks: 10\.0\.0\.128\/25, 10/);
  });

  it('once a child container is allocated from a parent container, only the child can provide networks in that prefix', async () => {
    const { carve, carved } = await startContainer('fd00::/48');
    assert.equal(await carved({ prefix_length: 56, kind: 'container', name: 'inner' }), 'fd00::/56');
    assert.equal(await carved({ hosts: 3 }), 'fd00:0:0:100::/64');
    assert.equal(await carved({ hosts: 3, gateway: 'first' }, 'inner'), 'fd00::/64');
    for (const cidr of ['fd00::/64', 'fd00:0:0:1::/64', 'fd00::/56']) {
      assertError(await carve({ cidr }), 409, 'network_overlap', 'cidr');
    }
    assertError(await carve({ prefix_length: 48, kind: 'container' }), 400, 'invalid_request', 'prefix_length');
    assertError(await carve({ prefix_length: 47 }), 400, 'invalid_request', 'prefix_length');
    assertError(await carve({ cidr: 'fd01::/64' }), 400, 'invalid_request', 'cidr');
    assertError(await carve({ cidr: 'fd00:0:0:2::/64', prefix_length: 63 }), 400, 'invalid_request', 'prefix_length');
    assertError(await carve({ cidr: 'fd00:0:0:200::/64', count: 2 }), 400, 'invalid_request', 'count');
    assertError(await carve({ kind: 'container', hosts: 9, gateway: 'first' }), 400, 'invalid_request', 'gateway');
    assertError(await carve({}), 400, 'invalid_request', 'prefix_length');
  });

  it("GET /networks/{id}/blocks lists a container's free prefixes, and names the networks that use the others", async () => {
    const { carved, get, site } = await startContainer('10.0.0.0/8');
    await carved({ cidr: '10.0.0.0/24', name: 'web' });
    await carved({ cidr: '10.1.0.0/16', kind: 'container', name: 'lab' });
    const lines = (body: readonly ContainerBlock[]) =>
      body.map(({ cidr, status, used_by }) => [cidr, status, ...used_by.map(({ name }) => name)].join(' '));
    const blocks = async (query: string) => lines((await get<ContainerBlock[]>(`/networks/all/blocks?${query}`)).body);
    assert.deepEqual((await blocks('')).slice(0, 3), ['10.0.0.0/24 used web', '10.0.1.0/24 free', '10.0.2.0/23 free']);
    assert.deepEqual(await blocks('prefix_length=15&limit=2'), ['10.0.0.0/15 partial web lab', '10.2.0.0/15 free']);
    assert.deepEqual(await blocks('prefix_length=24&status=partial'), []);
    assert.equal((await blocks('prefix_length=24&status=used')).length, 257);
    assert.equal((await blocks('prefix_length=32')).length, 1000, 'a page');
    const placed = (query: string) => blocks(`prefix_length=32&${query}`);
    assert.deepEqual(await placed('within=10.255.255.254/31'), ['10.255.255.254/32 free', '10.255.255.255/32 free']);
    assert.deepEqual(await placed('within=0.0.0.0/0&limit=1'), ['10.0.0.0/32 used web']);
    assert.deepEqual(await placed('containing=10.1.2.3'), ['10.1.2.3/32 used lab']);
    assert.deepEqual(await blocks('prefix_length=16&containing=10.1.2.3'), ['10.1.0.0/16 used lab']);
    assert.deepEqual(await blocks('containing=10.0.3.1'), ['10.0.2.0/23 free']);
    const pages: string[] = [];
    for (let next: string | undefined = '/api/v1/networks/all/blocks?limit=5'; next;) {
      const page = await site.api.get(next);
      pages.push(...lines(page.body as ContainerBlock[]));
      next = /^<([^>]+)>/.exec(page.get('Link') ?? '')?.[1];
    }
    assert.deepEqual(pages, await blocks(''));
  });

  it('listing the /128 blocks of an IPv6 /32 container with ?within= or ?containing= returns just the few that match', async () => {
    const { get } = await startContainer('2001:db8::/32');
    const cidrs = async (query: string) => {
      const { body } = await get<ContainerBlock[]>(`/networks/all/blocks?prefix_length=128&${query}`);
      return body.map(({ cidr }) => cidr);
    };
    assert.deepEqual(await cidrs('within=2001:db8:ffff::/127'), ['2001:db8:ffff::/128', '2001:db8:ffff::1/128']);
    assert.deepEqual(await cidrs('containing=2001:db8:ffff::7'), ['2001:db8:ffff::7/128']);
    assert.deepEqual(await cidrs('within=10.0.0.0/8'), []);
    assert.deepEqual(await cidrs('within=2001:db9::/32'), []);
  });

  it('allocating a network from a container validates the metadata, and ignores read-only fields such as id', async () => {
    const { carve } = await startContainer('10.0.0.0/16');
    assertError(await carve({ prefix_length: 24, labels: { '-x': { deep: 1 } } }), 400, 'invalid_request', 'labels');
    assertError(await carve({ prefix_length: 24, vlan: 'ten' }), 400, 'invalid_request', 'vlan');
    assertError(await carve({ prefix_length: 24, cooldown_seconds: 'x' }), 400, 'invalid_request', 'cooldown_seconds');
    const { status, body, text } = await carve({
      prefix_length: 24,
      labels: { team: 'web' },
      id: 'net-old',
      created_at: 'x',
      family: 0,
    });
    assert.equal(status, 201, text);
    assert.deepEqual([body[0]?.labels, body[0]?.family], [{ team: 'web' }, 4]);
  });

  it('a limited token sees which prefixes of a container are in use, but not the names of networks that it may not access', async () => {
    let limit: Partial<Scope> = {};
    const site = await startSite({ identify: (request, id) => ({ ...anonymous(request, id), ...limit }) });
    const { id } = await site.add('10.0.0.0/15', { kind: 'container' });
    const { id: web } = await site.add('10.0.0.0/16', { name: 'web' });
    await site.add('10.1.0.0/16', { name: 'hidden' });
    limit = { networks: new Set([id, web]) };
    const { body, text } = await site.get<ContainerBlock[]>(`/networks/${id}/blocks`);
    assert.deepEqual(
      body.map(({ status, used_by }) => [status, ...used_by.map(({ name }) => name)]),
      [['used', 'web'], ['used']],
      text,
    );
    assertError(await site.post(`/networks/${id}/children`, { prefix_length: 24 }), 403, 'forbidden', 'network');
  });

  it("the first computation of a container's free blocks does not block other requests", async () => {
    const { carved, pool } = await startContainer('10.0.0.0/8');
    const network = { type: 'network_added', excluded: [], strategy: 'round-robin' } as const;
    const origin = { at: 1, actor: 'anna', request_id: 'r-1' };
    for (let n = 0; n < 2000; n++) {
      pool.apply({ ...network, ...origin, network: `n-${n}`, cidr: `10.0.${n >>> 6}.${(n & 63) * 4}/30` });
    }
    const [container] = pool.tree.containers;
    const request = { isOver: false };
    const response = carved({ prefix_length: 30 }).finally(() => (request.isOver = true));
    let isPartlyKnown = false;
    while (!request.isOver) {
      await new Promise(setImmediate);
      const { unknown = 0n } = container?.free ?? {};
      if (unknown > 0x0a000000n && unknown < 0x0b000000n) isPartlyKnown = true;
    }
    assert.deepEqual([await response, isPartlyKnown], ['10.0.31.64/30', true]);
  });

  it('concurrent requests for networks from one container get distinct prefixes, and one network for each name', async () => {
    const { carve, get } = await startContainer('10.0.0.0/24');
    const all = await Promise.all([
      ...Array.from({ length: 70 }, (_, n) => carve({ prefix_length: 30, ...(n % 2 ? { name: `web${n >> 2}` } : {}) })),
      carve({ prefix_length: 26, kind: 'container', name: 'late' }),
      carve({ cidr: '10.1.0.0/30' }),
    ]);
    const statuses = all.map(({ status }) => status);
    const of = (status: number) => statuses.filter((each) => each === status).length;
    const { body } = await get<Network[]>('/networks/all/children');
    assert.equal(new Set(body.map(({ cidr }) => cidr)).size, body.length);
    assert.deepEqual(
      [of(201), of(200), of(503), of(400)],
      [53, 17, 1, 1],
      all.find(({ status }) => status > 499)?.text,
    );
    assert.equal(body.length, 53);
  });
});
