import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TokenTable } from '../../../../src/core/access/token-table.ts';
import { localCounter } from '../../../../src/server/http/limits/counter.ts';
import { RateLimits } from '../../../../src/server/http/limits/rate-limits.ts';
import { addressId, prefixId, rangeId, vrfId } from '../../../../src/server/integration/netbox/ids.ts';
import { NetboxPage } from '../../../../src/server/integration/netbox/page.ts';
import { TimeSlicer } from '../../../../src/base/timing/time-slicer.ts';
import { startNetbox } from './site.ts';

const SCOPE = { actor: 'test', requestId: 'test' };

/** Finds the most work that is done in one turn of the event loop. */
function turnMeter() {
  let current = 0;
  const meter = {
    most: 0,
    add(work: number) {
      if (current === 0) setImmediate(() => (current = 0));
      meter.most = Math.max(meter.most, (current += work));
    },
  };
  return meter;
}

describe('the NetBox API', () => {
  it('in a network that gives each VM its own /30, the NetBox API returns and accepts addresses with the prefix length /30', async () => {
    const { add, netbox } = await startNetbox();
    await add('10.200.0.0/28', { subnet_length: 30 });
    const available = `/prefixes/${await netbox.prefixId('10.200.0.0/28')}/available-ips/`;
    const { id, address } = await netbox.create(available);
    assert.equal(address, '10.200.0.2/30');
    await netbox.expect(200, 'PATCH', `/ip-addresses/${id}/`, { address, description: 'web' });
    await netbox.create('/ip-addresses/', { address: '10.200.0.10/30' });
    await netbox.expect(400, 'POST', '/ip-addresses/', { address: '10.200.0.5/30' });
    assert.deepEqual(await netbox.addresses('address=10.200.0.10/30'), ['10.200.0.10/30']);
    const free = (await netbox.expect(200, 'GET', available)).map((each) => each.address);
    assert.deepEqual(free, ['10.200.0.6/30', '10.200.0.14/30']);
  });

  it("the NetBox API answers the requests of Terraform's netbox_available_ip_address", async () => {
    const { api, netbox } = await startNetbox();
    assert.match((await api.get('/netbox/api/status/')).body['netbox-version'], /^4\.\d+\.\d+$/);
    const [prefix] = await netbox.list('/prefixes/?limit=2&prefix=172.16.0.0%2F24');
    assert.deepEqual([prefix.family.value, prefix.status.value], [4, 'active']);
    const [{ id, address }] = await netbox.create(`/prefixes/${prefix.id}/available-ips/`, [{ vrf: { name: null } }]);
    const path = `/ip-addresses/${id}/`;
    const unset = {
      assigned_object_id: null,
      assigned_object_type: '',
      nat_inside: null,
      nat_outside: null,
      tenant: null,
      vrf: null,
    };
    await netbox.expect(200, 'PUT', path, {
      ...unset,
      address,
      status: 'reserved',
      role: '',
      dns_name: 'web',
      tags: [],
    });
    const { url, ...read } = await netbox.expect(200, 'GET', path);
    assert.ok(url.endsWith(`/netbox/api/ipam${path}`));
    assert.deepEqual(read, {
      id,
      display: '172.16.0.2/24',
      address: '172.16.0.2/24',
      family: { value: 4, label: 'IPv4' },
      vrf: null,
      tenant: null,
      status: { value: 'reserved', label: 'Reserved' },
      role: null,
      dns_name: 'web',
      description: '',
      comments: '',
      assigned_object_type: null,
      assigned_object_id: null,
      assigned_object: null,
      nat_inside: null,
      nat_outside: [],
      tags: [],
      custom_fields: {},
      created: read.created,
      last_updated: read.created,
    });
    await netbox.expect(204, 'DELETE', path);
    assert.deepEqual(await netbox.expect(404, 'GET', path), { detail: 'Not found.' });
  });

  it('the NetBox API gives an address a new ID each time it is allocated, even within one millisecond', async () => {
    const { netbox } = await startNetbox();
    const body = { address: '172.16.0.9/24' };
    const stale = await netbox.create('/ip-addresses/', body);
    await netbox.expect(204, 'DELETE', `/ip-addresses/${stale.id}/`);
    const current = await netbox.create('/ip-addresses/', body);
    await netbox.expect(404, 'DELETE', `/ip-addresses/${stale.id}/`);
    await netbox.expect(404, 'PATCH', `/ip-addresses/${stale.id}/`, { dns_name: 'stale' });
    assert.deepEqual(await netbox.list('/ip-addresses/?address=172.16.0.9'), [current]);
  });

  it('a NetBox API DELETE or PATCH of an address gets 409 if the address is assigned to a VM while the request is running', async () => {
    const site = await startNetbox();
    for (const [method, name, ip] of [
      ['DELETE', 'releaseById', '172.16.0.8'],
      ['PATCH', 'adopt', '172.16.0.9'],
    ]) {
      const { id } = await site.netbox.create('/ip-addresses/', { address: ip });
      const original = site.allocations[name].bind(site.allocations);
      site.allocations[name] = async (...words) => {
        await site.post('/allocations', { network: 'default', vm_id: `vm-${name}`, ip, claim: true });
        return original(...words);
      };
      await site.netbox.expect(409, method, `/ip-addresses/${id}/`, { description: 'mac:BC:24:11:00:00:01' });
      assert.deepEqual(await site.ips(`?vm_id=vm-${name}`), [ip]);
    }
  });

  it('the NetBox API finds every address by its ID, in large, sparse, and overlapping networks', async () => {
    const { netbox, add, give } = await startNetbox();
    await add('10.0.0.0/8', { name: 'large' });
    await add('10.0.0.0/8', { name: 'twin', vrf: 'blue' });
    await add('fd00::/48', { name: 'sparse', strategy: 'random' });
    for (const ip of ['10.0.0.5', '10.1.0.5', '10.1.0.6', '10.255.0.5']) {
      for (const network of ['large', 'twin']) await give({ network, ip });
    }
    await give({ network: 'large', ip: '10.2.0.1', count: 9 });
    await give({ network: 'sparse', count: 8, contiguous: false });
    await give({ network: 'sparse', ip: 'fd00:0:0:ffff:ffff:ffff:ffff:ffff' });
    const all = await netbox.list('/ip-addresses/');
    assert.equal(new Set(all.map(({ id }) => id)).size, 19);
    for (const each of all) {
      assert.ok(Number.isSafeInteger(each.id));
      assert.deepEqual(await netbox.expect(200, 'GET', `/ip-addresses/${each.id}/`), each);
    }
  });

  it("the NetBox API's lookup by ID does not iterate over the addresses inside a delegated prefix or a range", async (t) => {
    const { netbox, add, give, pool } = await startNetbox();
    const network = pool.network((await add('fd00::/48', { name: 'delegating' })).id);
    for (const size of [{ prefix_length: 64 }, { prefix_length: 56 }, { count: 1000 }, { prefix_length: 64 }]) {
      await give({ network: 'delegating', ...size });
    }
    const own = await netbox.create('/ip-addresses/', { address: 'fd00:0:0:ff00::9/48' });
    const all = await netbox.list('/ip-addresses/');
    const within = network.within.bind(network);
    let steps = 0;
    t.mock.method(network, 'within', (span) => (++steps > 10 ? assert.fail('too many steps') : within(span)));
    for (const each of all) {
      steps = 0;
      assert.deepEqual(await netbox.expect(200, 'GET', `/ip-addresses/${each.id}/`), each);
    }
    steps = 0;
    await netbox.expect(404, 'DELETE', `/ip-addresses/${own.id + 2 ** 16}/`);
    t.mock.reset();
    await netbox.expect(204, 'DELETE', `/ip-addresses/${own.id}/`);
  });

  it('the NetBox API keeps deriving the same numeric IDs for addresses, prefixes, ranges, and VRFs, since clients store them', async () => {
    const network = (await startNetbox()).pool.network('default');
    const ids = [
      addressId(network, 2n, 1_700_000_000_000),
      prefixId(network),
      rangeId(network, '172.16.0.8-172.16.0.9'),
    ];
    assert.deepEqual(
      [...ids, prefixId({ id: 'net-4f0k2m9z' }), vrfId('blue')],
      [1925047434870786, 7017915594926205, 6189096558105091, 346142105928, 6604254187882137],
    );
  });

  it("the NetBox API's address list links its pages with next and previous, and applies filters such as parent and status", async () => {
    const { netbox, add, give } = await startNetbox();
    await add('10.1.0.0/24', { name: 'lan', gateway: 'first' });
    await add('fd00::/64', { name: 'v6', vrf: 'blue' });
    await give({ network: 'lan', count: 4, contiguous: false });
    await give({ network: 'v6', hostname: 'Web.example' });
    await netbox.create('/ip-addresses/', [
      { address: '172.16.0.7', description: 'Büro "1"', role: 'vip', status: 'dhcp' },
    ]);
    const all = await netbox.addresses('limit=0');
    assert.equal(all.length, 8);
    for (const filter of ['', 'status=active&status=dhcp&']) {
      const pages = [];
      for (let path = `/ip-addresses/?${filter}limit=3`; path;) {
        const { count, next, previous, results } = await netbox.expect(200, 'GET', path);
        assert.deepEqual([count, previous === null], [8, pages.length === 0]);
        pages.push(results.map(({ address }) => address));
        path = next?.replace(/.*\/ipam/, '');
      }
      assert.deepEqual(pages, [all.slice(0, 3), all.slice(3, 6), all.slice(6)]);
    }
    const [blue] = await netbox.list('/vrfs/?name=blue');
    for (const [query, expected] of [
      ['parent=10.1.0.4/30', ['10.1.0.4/24', '10.1.0.5/24']],
      ['parent=172.0.0.0/8&parent=10.1.0.2/32', ['10.1.0.2/24', '172.16.0.1/24', '172.16.0.7/24']],
      ['address=10.1.0.3&address=fd00:0::1/64', ['10.1.0.3/24', 'fd00::1/64']],
      ['address=10.1.0.3/32', []],
      ['q=web', ['fd00::1/64']],
      ['dns_name__ic=WEB.', ['fd00::1/64']],
      ['dns_name=Web', []],
      [`description__ic=${encodeURIComponent('ÜRO "')}`, ['172.16.0.7/24']],
      ['role=vip&family=4&vrf_id=null', ['172.16.0.7/24']],
      [`vrf_id=${blue.id}`, ['fd00::1/64']],
    ]) {
      assert.deepEqual(await netbox.addresses(query), expected, query);
    }
  });

  it('the NetBox API reads a large network in small batches, and does not read the whole network to return one page', async (t) => {
    const { netbox, add, allocations, listing } = await startNetbox();
    await add('10.0.0.0/16', { name: 'large' });
    const request = { network: 'large', owner: { vm_id: '', nic: '' }, attributes: {} };
    await allocations.allocateAll(
      SCOPE,
      Array.from({ length: 3000 }, () => request),
    );
    const list = listing.list.bind(listing);
    let slices: number[] = [];
    t.mock.method(listing, 'list', async function* (...words) {
      for await (const slice of list(...words)) {
        slices.push(slice.length);
        yield slice;
      }
    });
    assert.equal((await netbox.expect(200, 'GET', '/ip-addresses/?parent=10.0.0.0/8')).count, 3000);
    assert.equal(slices.length, 1);
    slices = [];
    const [{ id }] = await netbox.list('/ip-addresses/?q=10.0.11.7');
    await netbox.expect(200, 'GET', `/ip-addresses/${id}/`);
    assert.deepEqual(slices, [1]);
    assert.equal((await netbox.expect(200, 'GET', '/ip-addresses/?status=active')).count, 3001);
    assert.ok(Math.max(...slices) <= 250);
  });

  it('the NetBox API lets other requests run during a search of many small networks', async (t) => {
    const { netbox, add, give, listing } = await startNetbox();
    for (let n = 0; n < 8; n++) await give({ network: (await add(`10.1.${n}.0/24`)).id, count: 60, contiguous: false });
    const list = listing.list.bind(listing);
    const meter = turnMeter();
    t.mock.method(listing, 'list', async function* (...words) {
      for await (const slice of list(...words)) {
        meter.add(slice.length);
        yield slice;
      }
    });
    assert.equal((await netbox.expect(200, 'GET', '/ip-addresses/?status=active&limit=1')).count, 481);
    assert.ok(meter.most <= 250, `${meter.most} addresses in one turn`);
  });

  it('the NetBox API lets other requests run while it renders a large page', async () => {
    const meter = turnMeter();
    const request = { url: new URL('http://localhost/?limit=0'), select: (view) => view, slicer: new TimeSlicer() };
    const page = await new NetboxPage(request).add(Array.from({ length: 1000 }, () => 1));
    await page.view((work) => meter.add(work));
    assert.ok(meter.most > 0 && meter.most <= 100, `${meter.most} rows in one turn`);
  });

  it('creating an address through the NetBox API gets 400 if the VRF is unknown, or if no VRF is given and several could be meant', async () => {
    const { netbox, add } = await startNetbox();
    await add('172.16.0.0/24', { vrf: 'blue' });
    const address = '172.16.0.9/24';
    assert.equal((await netbox.create('/ip-addresses/', { address, vrf: { name: 'blue' } })).vrf?.name, 'blue');
    for (const vrf of [{ name: 'red' }, { rd: '65000:1' }, { id: vrfId('blue'), name: 'red' }]) {
      await netbox.expect(400, 'POST', '/ip-addresses/', { address: '172.16.0.10/24', vrf });
    }
    await netbox.create('/prefixes/', { prefix: '172.16.0.0/24', vrf: vrfId('blue') });
    assert.ok((await netbox.expect(400, 'POST', '/ip-addresses/', { address: '172.16.0.10/24' })).vrf);
    await netbox.create('/prefixes/', { prefix: '172.16.0.0/24' });
    assert.equal((await netbox.create('/ip-addresses/', { address: '172.16.0.10/24' })).vrf, null);
    // Proxmox would delete the address of the other VRF.
    assert.deepEqual(await netbox.addresses('q=172.16.0.9'), []);
  });

  it('the NetBox API deletes only the networks and pools that it has created', async () => {
    const { netbox, add, get } = await startNetbox();
    const before = await add('10.1.0.0/24', { pools: [{ name: 'ci', range: '10.1.0.5-10.1.0.6', max_addresses: 1 }] });
    const prefix = `/prefixes/${await netbox.prefixId('10.1.0.0/24')}/`;
    const range = `/ip-ranges/${(await netbox.list('/ip-ranges/'))[0].id}/`;
    await netbox.expect(409, 'DELETE', range);
    await netbox.create('/prefixes/', { prefix: '10.1.0.0/24' });
    await netbox.create('/ip-ranges/', { start_address: '10.1.0.5', end_address: '10.1.0.6' });
    await netbox.expect(204, 'DELETE', range);
    await netbox.expect(204, 'DELETE', prefix);
    await netbox.expect(409, 'DELETE', prefix);
    assert.deepEqual((await get(`/networks/${before.id}`)).body, before);
  });

  it("the NetBox API has the same rate limits as ippool's own API, and does not rate-limit the release of an IP", async () => {
    const hourly = (requests: number) => ({ requests, seconds: 3600 });
    const quotas = { allocate: hourly(5), bulk: hourly(1), network: hourly(2), login: hourly(1) };
    const tokens = new TokenTable();
    const limits = new RateLimits({ quotas, counter: localCounter(quotas), proxies: [], tokens });
    const { api, clientWith } = await startNetbox({ tokens, limits });
    const netbox = clientWith((await api.post('/api/v1/tokens').send({ name: 'root', role: 'admin' })).body.secret);
    await netbox.create('/ip-ranges/', { start_address: '172.16.0.5', end_address: '172.16.0.6' });
    const available = `/prefixes/${(await netbox.create('/prefixes/', { prefix: '10.1.0.0/24' })).id}/available-ips/`;
    await netbox.expect(429, 'POST', '/ip-addresses/', { address: '10.1.0.254', description: 'gateway' });
    await netbox.create(available, [{}, {}]); // a small list counts only as one allocation
    const large = Array.from({ length: 50 }, (_, at) => ({
      address: `10.1.0.${100 + at}`,
      description: 'x'.repeat(90),
    }));
    await netbox.create('/ip-addresses/', large);
    await netbox.expect(429, 'POST', '/ip-addresses/', large);
    const [{ id }] = await netbox.create(available, [{}]);
    const refused = await netbox.send('POST', available, {});
    assert.deepEqual([refused.status, Object.keys(refused.body)], [429, ['detail']]);
    assert.ok(Number(refused.get('Retry-After')) > 0);
    await netbox.expect(204, 'DELETE', `/ip-addresses/${id}/`);
    for (const status of [403, 429]) await clientWith('wrong').expect(status, 'GET', '/prefixes/');
  });

  it("the NetBox API refuses bad input in NetBox's error format, and changes nothing", async () => {
    const { netbox, add, feed } = await startNetbox();
    await add('10.1.0.0/29', { pools: [{ name: 'short', range: '10.1.0.5-10.1.0.6', ttl: 60 }] });
    await add('10.2.0.0/29', { status: 'deprecated' });
    const available = async (cidr: string) => `/prefixes/${await netbox.prefixId(cidr)}/available-ips/`;
    const own = `/ip-addresses/${(await netbox.create('/ip-addresses/', { address: '172.16.0.9/24' })).id}/`;
    const [gateway] = await netbox.list('/ip-addresses/?q=172.16.0.1');
    const before = feed.position;
    for (const [status, field, method, path, body] of [
      [400, 'tag', 'GET', '/ip-addresses/?tag=web'],
      [400, 'constructor', 'GET', '/prefixes/?constructor=1'],
      [400, 'a\r\nb', 'GET', '/ip-ranges/?a%0D%0Ab=1'],
      [400, 'address', 'GET', '/ip-addresses/?address='],
      [400, 'parent', 'GET', '/ip-addresses/?parent=10.1.0.1/33'],
      [400, 'status', 'GET', '/ip-addresses/?status=Active'],
      [400, 'role', 'GET', '/ip-addresses/?role=web'],
      [400, 'status', 'GET', '/prefixes/?status=dhcp'],
      [400, 'limit', 'GET', '/prefixes/?limit=-1'],
      [400, 'id', 'GET', '/ip-addresses/9007199254740993/'],
      [400, 'status', 'DELETE', `${own}?status=reserved`],
      [400, 'address', 'POST', '/ip-addresses/', {}],
      [400, 'address', 'POST', '/ip-addresses/', { address: '192.168.0.1/24' }],
      [400, 'address', 'POST', '/ip-addresses/', { address: '172.16.0.5/32' }],
      [400, 'address', 'POST', '/ip-addresses/', { address: '172.16.0.1/24', description: 'gateway' }],
      [400, 'address', 'POST', '/ip-addresses/', [{ address: '172.16.0.8/24' }, { address: '172.16.0.9/24' }]],
      [400, 'detail', 'POST', '/ip-addresses/', { address: '10.1.0.5/29' }],
      [400, 'address', 'PATCH', own, { address: '172.16.0.10/24' }],
      [400, 'tags', 'PATCH', own, { tags: [1] }],
      [400, 'vrf', 'PATCH', own, { vrf: 7 }],
      [400, 'status', 'PATCH', own, { status: 'gone' }],
      [400, 'dns_name', 'PATCH', own, { dns_name: 'a b' }],
      [400, 'description', 'PATCH', own, { description: 'mac:01:00:5E:00:00:01' }],
      [400, 'prefix', 'POST', '/prefixes/', { prefix: '172.16.0.0/25' }],
      [400, 'end_address', 'POST', '/ip-ranges/', { start_address: '10.1.0.3', end_address: '10.1.0.2' }],
      [400, 'start_address', 'POST', '/ip-ranges/', { start_address: '10.1.0.3', end_address: '10.1.0.5' }],
      [409, 'detail', 'POST', await available('10.1.0.0/29'), [{}, {}, {}, {}, {}]],
      [409, 'detail', 'POST', await available('10.1.0.0/29'), Array.from({ length: 9 }, () => ({}))],
      [409, 'detail', 'POST', await available('10.2.0.0/29'), {}],
      [409, 'detail', 'DELETE', `/ip-addresses/${gateway.id}/`],
      [409, 'detail', 'DELETE', `/prefixes/${await netbox.prefixId('172.16.0.0/24')}/`],
      [405, 'detail', 'DELETE', '/ip-addresses/'],
      [404, 'detail', 'GET', '/vlans/'],
    ]) {
      assert.deepEqual(Object.keys(await netbox.expect(status, method, path, body)), [field], `${method} ${path}`);
    }
    assert.equal(feed.position, before);
  });

  it('the NetBox API keeps the scheme and the path of a reverse proxy in its links', async () => {
    const { api, netbox } = await startNetbox();
    await netbox.create('/ip-addresses/', { address: '172.16.0.9/24' });
    const headers = { Host: 'ipam', 'X-Forwarded-Proto': 'https', 'X-Forwarded-Prefix': '/ippool' };
    const { next, results } = (await api.get('/netbox/api/ipam/ip-addresses/?limit=1').set(headers)).body;
    const list = 'https://ipam/ippool/netbox/api/ipam/ip-addresses/';
    assert.deepEqual([next, results[0].url], [`${list}?limit=1&offset=1`, `${list}${results[0].id}/`]);
  });

  it('the NetBox API keeps all of three IP ranges that are added to one network concurrently', async () => {
    const { netbox } = await startNetbox();
    const ends = [10, 20, 30].map((n) => ({ start_address: `172.16.0.${n}`, end_address: `172.16.0.${n + 5}` }));
    await Promise.all(ends.map((body) => netbox.create('/ip-ranges/', body)));
    assert.equal((await netbox.list('/ip-ranges/')).length, 3);
  });

  it('the NetBox API applies roles, tenants, and quotas, and records who made a change', async () => {
    const { api, netbox, clientWith } = await startNetbox();
    const foreign = await netbox.create('/ip-addresses/', { address: '172.16.0.9/24' });
    const prefix = await netbox.prefixId('172.16.0.0/24');
    const root = (await api.post('/api/v1/tokens').send({ name: 'root', role: 'admin' })).body.secret;
    const admin = (method: string, path: string) =>
      api[method](`/api/v1${path}`).set('Authorization', `Bearer ${root}`);
    const tokenFor = async (body: object) => clientWith((await admin('post', '/tokens').send(body)).body.secret);
    await admin('post', '/tenants')
      .send({ name: 'acme', vrfs: ['blue'], addresses: 1 })
      .expect(200);

    assert.equal((await api.get('/netbox/api/')).get('API-Version'), '4.4');
    assert.match((await netbox.expect(403, 'GET', '/prefixes/')).detail, /credentials were not provided/);
    assert.deepEqual(await clientWith('wrong').expect(403, 'GET', '/prefixes/'), { detail: 'Invalid token' });
    await (await tokenFor({ name: 'hv1', role: 'allocator', own: true })).expect(403, 'GET', '/ip-addresses/');
    const viewer = await tokenFor({ name: 'noc', role: 'viewer' });
    await viewer.expect(200, 'GET', `/ip-addresses/${foreign.id}/`);
    for (const method of ['PATCH', 'PUT', 'DELETE']) {
      await viewer.expect(403, method, `/ip-addresses/${foreign.id}/`, {});
    }

    const acme = await tokenFor({ name: 'acme-pve', role: 'operator', tenant: 'acme' });
    for (const method of ['GET', 'PATCH', 'DELETE']) await acme.expect(404, method, `/ip-addresses/${foreign.id}/`);
    await acme.expect(404, 'POST', `/prefixes/${prefix}/available-ips/`, {});
    assert.deepEqual([await acme.addresses(), await acme.list('/prefixes/')], [[], []]);
    const { id, vrf } = await acme.create('/prefixes/', { prefix: '172.16.0.0/24' });
    assert.equal(vrf.name, 'blue');
    await acme.create(`/prefixes/${id}/available-ips/`);
    assert.match((await acme.expect(409, 'POST', `/prefixes/${id}/available-ips/`, {})).detail, /quota/i);
    const audit = (await admin('get', '/audit?user=acme-pve')).body;
    assert.deepEqual(audit.map(({ action }) => action).sort(), ['ip_allocated', 'network_added']);

    const allocator = await tokenFor({ name: 'ci', role: 'allocator', tenant: 'acme' });
    await allocator.expect(403, 'POST', '/prefixes/', { prefix: '10.1.0.0/24' });
    await allocator.expect(403, 'POST', '/ip-addresses/', { address: '172.16.0.254/24', description: 'gateway' });
  });
});
