// What NetBox does with every request, and what its clients rely on.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NetboxPage } from '../../../../src/server/integration/netbox/page.ts';
import { TimeSlicer } from '../../../../src/base/timing/time-slicer.ts';
import { startNetbox } from './site.ts';

describe('the conventions of NetBox', () => {
  it('the NetBox API lets a client choose the fields of a response', async () => {
    const { netbox } = await startNetbox();
    const made = await netbox.create('/ip-addresses/?fields=id', [{ address: '172.16.0.9/24' }]);
    assert.deepEqual(made.map(Object.keys), [['id']]);
    for (const kind of ['ip-addresses', 'prefixes', 'ip-ranges', 'vrfs', 'aggregates']) {
      await netbox.list(`/${kind}/?limit=1&brief=1&ordering=id&exclude=config_context&format=json`);
    }
    const fieldsOf = async (query: string) => Object.keys((await netbox.list(`/ip-addresses/?${query}`))[0]);
    assert.deepEqual(await fieldsOf('brief=1'), ['id', 'url', 'display', 'family', 'address', 'description']);
    assert.deepEqual(await fieldsOf('brief=1&fields=address,id,unknown'), ['id', 'address']);
    assert.deepEqual((await fieldsOf('omit=id,url')).slice(0, 2), ['display', 'family']);
    const path = `/ip-addresses/${made[0].id}/`;
    assert.deepEqual(await netbox.expect(200, 'GET', `${path}?fields=address`), { address: '172.16.0.9/24' });
    assert.ok((await netbox.expect(400, 'DELETE', `${path}?format=xml`)).format);
    await netbox.expect(204, 'DELETE', `${path}?format=json`);
  });

  it('the NetBox API sorts the whole list before it takes a page', async () => {
    const { netbox } = await startNetbox();
    await netbox.create('/prefixes/', { prefix: '9.0.0.0/24' });
    const names = { '172.16.0.9/24': 'a', '172.16.0.10/24': 'b', '9.0.0.5/24': 'a' };
    await netbox.create(
      '/ip-addresses/',
      Object.entries(names).map(([address, dns_name]) => ({ address, dns_name })),
    );
    assert.deepEqual(await netbox.addresses('ordering=-address&limit=1'), ['172.16.0.10/24']);
    assert.deepEqual(await netbox.addresses('ordering=dns_name,-address&offset=1&limit=2'), [
      '172.16.0.9/24',
      '9.0.0.5/24',
    ]);
    assert.deepEqual(await netbox.addresses('ordering=tenant,constructor'), await netbox.addresses());
    assert.equal((await netbox.list('/prefixes/?ordering=-prefix'))[0].prefix, '172.16.0.0/24');
    assert.ok((await netbox.expect(400, 'GET', '/ip-addresses/?ordering=id&offset=100000')).offset);
  });

  it('the NetBox API returns the right page of a sorted list whose rows are collected in several batches', async () => {
    const url = new URL('http://localhost/?ordering=-n&offset=2&limit=2');
    const page = new NetboxPage<number>({ url, select: (view) => view, slicer: new TimeSlicer() }, { n: (n) => n });
    for (const first of [1200, 0, 600]) await page.add(Array.from({ length: 600 }, (_, n) => first + n));
    const { count, results } = JSON.parse(await page.view((n) => ({ n })));
    assert.deepEqual([count, results], [1800, [{ n: 1797 }, { n: 1796 }]]);
  });

  it('the NetBox API masks host bits in filters, trims text, and keeps DNS names in lower case', async () => {
    const { netbox, give } = await startNetbox();
    for (const filter of [
      'contains=172.16.0.3/24',
      'prefix=172.16.0.3/24',
      'within=172.16.0.3/16',
      'within_include=+172.16.0.3/24',
    ]) {
      assert.equal((await netbox.list(`/prefixes/?${filter}`)).length, 1, filter);
    }
    assert.deepEqual(await netbox.list('/prefixes/?within=172.16.0.0/24'), []);
    await give({ network: 'default', ip: '172.16.0.8', hostname: 'Db1' });
    const made = await netbox.create('/ip-addresses/', {
      address: '172.16.0.9/24',
      dns_name: ' Web1',
      description: 'a ',
    });
    assert.deepEqual([made.dns_name, made.description], ['web1', 'a']);
    for (const filter of [
      'dns_name=web1',
      'dns_name=+WEB1+',
      'dns_name__ie=Web1',
      'parent=172.16.0.9',
      `id=${made.id}`,
    ]) {
      assert.deepEqual(await netbox.addresses(filter), ['172.16.0.9/24'], filter);
    }
    assert.deepEqual(await netbox.addresses('dns_name=db1&parent=172.16.0.9/30&mask_length=24'), ['172.16.0.8/24']);
    const cleared = await netbox.expect(200, 'PUT', `/ip-addresses/${made.id}/`, { dns_name: ' ', description: ' ' });
    assert.deepEqual([cleared.dns_name, cleared.description], ['', '']);
  });

  it("the NetBox API's description filter matches a description that was stored with a trailing space", async () => {
    const { netbox, add, give } = await startNetbox();
    await add('10.1.0.0/24', { description: 'lab ' });
    await give({ network: 'default', ip: '172.16.0.8', description: 'db ' });
    assert.deepEqual(await netbox.addresses('description=db+'), ['172.16.0.8/24']);
    assert.equal((await netbox.list('/prefixes/?description=lab+')).length, 1);
  });

  it('if a NetBox client creates a prefix with status "active" that ippool already has as a blocked network, the network stays blocked', async () => {
    const { netbox, add, get } = await startNetbox();
    await add('10.1.0.0/24', { name: 'closed', status: 'blocked' });
    await netbox.create('/prefixes/', { prefix: '10.1.0.0/24', status: 'active' });
    assert.equal((await get('/networks/closed')).body.status, 'blocked');
  });

  it('the NetBox API allocates child prefixes from a container prefix, and finds the container by ID, prefix, or status', async () => {
    const { netbox } = await startNetbox();
    const { status } = (await netbox.expect(200, 'OPTIONS', '/prefixes/')).actions.POST;
    assert.deepEqual(status.choices[0], { value: 'container', display_name: 'Container' });
    const parent = await netbox.create('/prefixes/', { prefix: '10.1.0.0/22', status: 'container' });
    const available = `/prefixes/${parent.id}/available-prefixes/`;
    const child = await netbox.create(available, { parent: '10.1.0.0/22', prefix_length: 24, status: 'reserved' });
    assert.deepEqual([child.prefix, child.status.value], ['10.1.0.0/24', 'reserved']);
    const cidrsOf = (rows) => rows.map(({ prefix }) => prefix);
    assert.deepEqual(cidrsOf(await netbox.expect(200, 'GET', available)), ['10.1.1.0/24', '10.1.2.0/23']);
    for (const filter of ['prefix=10.1.0.0/22', 'status=container', `id=${parent.id}`]) {
      assert.deepEqual(await netbox.list(`/prefixes/?${filter}`), [parent], filter);
    }
    assert.deepEqual(cidrsOf(await netbox.list('/prefixes/?contains=10.1.0.5')), ['10.1.0.0/24']);
    assert.match((await netbox.expect(409, 'POST', available, { prefix_length: 22 })).detail, /10\.1\.2\.0\/23/);
    assert.ok(
      (await netbox.expect(400, 'POST', `/prefixes/${child.id}/available-prefixes/`, { prefix_length: 26 })).parent,
    );
    assert.ok((await netbox.expect(400, 'POST', `/prefixes/${parent.id}/available-ips/`, {})).prefix);
    for (const { id } of [parent, child]) await netbox.expect(204, 'DELETE', `/prefixes/${id}/`);
    assert.deepEqual(await netbox.list('/prefixes/?prefix=10.1.0.0/22&prefix=10.1.0.0/24'), []);
  });

  it("the NetBox API updates a prefix's status and description, and answers 400 to changes that it cannot make, such as the CIDR", async () => {
    const { netbox, add, get } = await startNetbox();
    await add('10.1.0.0/24', { name: 'lan', vrf: 'blue', status: 'planned' });
    await add('10.0.0.0/8', { kind: 'container' });
    const path = `/prefixes/${await netbox.prefixId('10.1.0.0/24')}/`;
    await netbox.expect(200, 'PUT', path, { prefix: '10.1.0.0/24', status: 'reserved', description: 'a', vrf: null });
    const { body } = await get('/networks/lan');
    assert.deepEqual([body.status, body.description], ['planned', 'a']);
    const changed = await netbox.expect(200, 'PATCH', path, { status: 'active', description: ' ' });
    assert.deepEqual([changed.status.value, changed.description], ['active', '']);
    for (const change of [{ status: 'container' }, { prefix: '10.1.0.0/23' }, { vrf: null }, { is_pool: true }]) {
      assert.deepEqual(Object.keys(await netbox.expect(400, 'PATCH', path, change)), Object.keys(change));
    }
    const { id } = await netbox.create(`${path}available-ips/`);
    assert.equal((await netbox.expect(200, 'PATCH', `/ip-addresses/${id}/`, { vrf: null })).vrf.name, 'blue');
    await netbox.expect(409, 'DELETE', `/prefixes/${await netbox.prefixId('10.0.0.0/8')}/`);
    const adopted = await netbox.create('/prefixes/', { prefix: '172.16.0.0/24', status: 'deprecated' });
    assert.equal(adopted.status.value, 'deprecated');
  });
});
