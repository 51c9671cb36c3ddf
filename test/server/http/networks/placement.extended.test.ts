import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { parseRange, type Range } from '../../../../src/base/net/range.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';
import { serve } from '../serve-handler.ts';

/** What the lists of the site have, as texts that name the addresses of each entry. */
const LISTS = {
  '/networks': 'cidr',
  '/networks?tree=true': 'cidr',
  '/networks/ten/children': 'cidr',
  '/networks/ten/blocks?prefix_length=10': 'cidr',
  '/networks/web/reservations': 'range',
  '/allocations': 'ip',
  '/allocations?all=true': 'ip',
  '/ip/allocations?network=default': 'ip',
  '/history?vm_id=vm-2': 'ip',
  '/history?ip=10.1.0.22': 'ip',
  '/report': 'cidr',
  '/audit': 'resource',
} as const;
const PLACES = [
  '10.0.0.0/8',
  '10.1.0.0/16',
  '10.1.0.0/24',
  '10.1.0.8',
  '10.1.0.6-10.1.0.9',
  '172.16.0.0/12',
  'fd00::/16',
];

async function startLists() {
  const site = await startSite({ cidr: '172.16.0.0/24' });
  const add = async (path: string, body: object) => {
    const { status, text } = await site.post(path, body);
    assert.equal(status, 201, text);
  };
  await add('/networks', { cidr: '10.0.0.0/8', kind: 'container', name: 'ten' });
  await add('/networks', { cidr: '10.1.0.0/16', kind: 'container' });
  await add('/networks', { cidr: '10.1.0.0/24', name: 'web' });
  await add('/networks', { cidr: '10.2.0.0/24' });
  await add('/networks', { cidr: 'fd00::/64', name: 'six' });
  await add('/networks/web/reservations', { range: '10.1.0.6-10.1.0.9', reason: 'x' });
  await add('/networks/web/reservations', { range: '10.1.0.128/25', reason: 'y' });
  await add('/allocations', { vm_id: 'vm-1', network: 'web', ip: '10.1.0.20', count: 8 });
  for (const network of ['web', 'six', 'default']) await add('/allocations', { vm_id: 'vm-2', network });
  await add('/allocations', { vm_id: 'vm-3', network: 'web' });
  await site.api.delete('/api/v1/ip/release/vm-3?network=web').expect(200);
  return site;
}

function rangeOf(entry: { readonly end_ip?: string | null }, member: string): Range {
  const text = (entry as Record<string, string>)[member] ?? '';
  const range = parseRange(entry.end_ip ? `${text}-${entry.end_ip}` : text);
  assert.ok(range, text);
  return range;
}

describe('?within= and ?containing=', () => {
  it('in API lists, ?within= selects the entries inside an address range, and ?containing= selects the entries that cover the range', async () => {
    const { get } = await startLists();
    for (const [path, member] of Object.entries(LISTS)) {
      const { body: all } = await get<object[]>(path);
      let listed = 0;
      for (const place of [...PLACES, '10.1.0.22']) {
        const wanted = parseRange(place);
        assert.ok(wanted);
        const has = (outer: Range, inner: Range) =>
          outer.family === inner.family && outer.first <= inner.first && outer.last >= inner.last;
        const filters = {
          within: (entry: object) => has(wanted, rangeOf(entry, member)),
          containing: (entry: object) => has(rangeOf(entry, member), wanted),
        };
        for (const [name, isListed] of Object.entries(filters)) {
          const query = `${path}${path.includes('?') ? '&' : '?'}${name}=${encodeURIComponent(place)}`;
          const { body } = await get<object[]>(query);
          assert.deepEqual(body, all.filter(isListed), query);
          listed += body.length;
        }
      }
      assert.notEqual(listed, 0, path);
    }
  });

  it('the address filters ?within= and ?containing= select the same entries in GET /events as in the audit log', async () => {
    const { get, post } = await startLists();
    assert.equal((await post('/accounts', { key: 'aws:1', name: '10.1.0.77' })).status, 200);
    for (const query of ['within=10.1.0.0/24', 'containing=10.1.0.22']) {
      const ids = async (list: string) => (await get<{ id: string }[]>(`${list}?${query}`)).body.map(({ id }) => id);
      assert.deepEqual(await ids('/events'), (await ids('/audit')).reverse(), query);
    }
    const { body } = await get<{ resource: string }[]>('/audit?containing=10.1.0.77');
    assert.deepEqual(
      body.map(({ resource }) => resource),
      ['10.1.0.0/24', '10.1.0.0/16', '10.0.0.0/8'],
    );
  });

  it('an event stream with ?within=CIDR delivers only the past and new events for IPs in that CIDR', async (t) => {
    const { give, handler } = await startSite();
    const client = new Client({ server: (await serve(t, handler)).url });
    const take = (ip: string) => give({ network: 'default', vm_id: ip, ip });
    for (const ip of ['172.16.0.5', '172.16.0.9']) await take(ip);
    const found: string[] = [];
    for await (const { resource } of client.watch({ within: '172.16.0.8/30', since: '2000-01-01T00:00:00Z' })) {
      if (found.push(resource) === 2) break;
      for (const ip of ['172.16.0.12', '172.16.0.10']) await take(ip);
    }
    assert.deepEqual(found, ['172.16.0.9', '172.16.0.10']);
  });

  it('the list filters ?within= and ?containing= refuse a malformed address or prefix', async () => {
    const { get } = await startLists();
    assertError(await get('/networks?within=10.1'), 400, 'invalid_request', 'within');
    assertError(await get('/allocations?containing=web'), 400, 'invalid_request', 'containing');
  });
});
