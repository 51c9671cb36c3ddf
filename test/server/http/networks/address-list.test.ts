import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AddressReport, ListedAddress } from '../../../../src/api/schemas/search.ts';
import { assertError } from '../../../support/error-response.ts';
import { pagesOf, startSite } from '../../../support/site.ts';

const UUID = '0b5e7c1a-93d4-4f0e-8a27-5c6d1e2f3a4b';
const PATH = '/networks/lan/addresses';

async function startLan() {
  const site = await startSite();
  const { add, give, post, get, pass } = site;
  const settings = { gateway: 'first', excluded: ['10.1.0.2-10.1.0.3'], dns_servers: ['10.1.0.4'] };
  await add('10.1.0.0/27', { name: 'lan', ...settings, ranges: ['10.1.0.0-10.1.0.27'], cooldown_seconds: 60 });
  await give({ network: 'lan', vm_id: 'web-10', ip: '10.1.0.6', mac: '52:54:00:00:00:a1', host: 'hv-2' });
  pass(1000);
  await give({ network: 'lan', vm_id: UUID, ip: '10.1.0.7', hostname: 'mail', mac: '52:54:00:00:00:9f' });
  pass(1000);
  await give({ network: 'lan', vm_id: 'web-9', ip: '10.1.0.9', end_ip: '10.1.0.11', host: 'hv-1' });
  await post(`/allocations/${(await give({ network: 'lan', vm_id: 'gone', ip: '10.1.0.14' })).id}/release`);
  await post('/networks/lan/reservations', { range: '10.1.0.20-10.1.0.22', reason: 'Web proxies' });
  const list = async (query = '') => (await get<ListedAddress[]>(`${PATH}${query}`)).body;
  /** The entries by the last numbers of their addresses. */
  const briefly = async (query: string) =>
    (await list(query))
      .map(({ ip, end_ip }) => [ip, end_ip ?? []].flat().join('-').replaceAll('10.1.0.', ''))
      .join(' ');
  return { ...site, list, briefly };
}

describe('GET /api/v1/networks/{network}/addresses', () => {
  it("a network's address list covers each address exactly once, and shows the same state as looking up that address", async () => {
    const { list, briefly, get } = await startLan();
    assert.equal(await briefly(''), '0 1 2-3 4 5 6 7 8 9-11 12-13 14 15-19 20-22 23-27 28-30 31');
    const entries = await list();
    for (const { ip, end_ip = ip, state } of entries) {
      assert.equal((await get<AddressReport>(`${PATH}/${end_ip}`)).body.state, state, ip);
    }
    assert.deepEqual(
      entries.flatMap(({ exclusion }) => exclusion ?? []),
      ['network_address', 'gateway', 'excluded', 'announced', 'outside_the_ranges', 'broadcast_address'],
    );
    assert.equal(entries.find(({ state }) => state === 'cooling')?.cooling?.vm_id, 'gone');
  });

  it('the address list shows an address as free when its cool-down has ended', async () => {
    const { briefly, pass } = await startLan();
    pass(61_000);
    assert.equal(await briefly('?state=free'), '5 8 12-19 23-27');
  });

  it("a network's address list can be searched by IP, CIDR, MAC, or text", async () => {
    const { briefly } = await startLan();
    for (const [q, found] of [
      ['10.1.0.17', '17'],
      ['10.1.0.10', '9-11'],
      ['10.1.0.8/30', '8 9-11'],
      ['10.2.0.1', ''],
      ['WEB', '6 9-11 20-22'],
      ['52-54-00-00-00-9F', '7'],
      ['52:54', '6 7'],
      ['hv-1', '9-11'],
    ] as const) {
      assert.equal(await briefly(`?q=${q}`), found, q);
    }
    assert.equal(await briefly('?q=10.1.'), await briefly(''));
  });

  it("sorting a network's address list by a column such as MAC puts the rows where that column is empty last", async () => {
    const { briefly } = await startLan();
    for (const [sort, found] of [
      ['vm', '7 9-11 6'],
      ['-vm', '6 9-11 7'],
      ['mac', '7 6 9-11'],
      ['-host', '6 9-11 7'],
      ['age', '9-11 7 6'],
      ['-ip', '9-11 7 6'],
    ] as const) {
      assert.equal(await briefly(`?state=allocated&sort=${sort}`), found, sort);
    }
  });

  it("reading a network's address list in pages gives the same entries as reading it in one request", async () => {
    const site = await startLan();
    for (const query of ['sort=ip', 'sort=-ip', 'sort=hostname', 'sort=-age', 'q=web']) {
      const all = (await site.list(`?${query}`)).map(({ ip }) => ip);
      assert.deepEqual((await pagesOf(site, `${PATH}?${query}&limit=2`)).flat(), all, query);
    }
    for (const position of ['nonsense', '7', '[0,"xyz"]']) {
      assertError(
        await site.get(`${PATH}?cursor=${Buffer.from(position).toString('base64url')}`),
        400,
        'invalid_request',
        'cursor',
      );
    }
  });

  it('the address list of an IPv6 /64 shows its free addresses as ranges, instead of one entry for each address', async () => {
    const { add, give, get } = await startSite();
    await add('fd00::/64', { name: 'lan' });
    await give({ network: 'lan', vm_id: 'far', ip: 'fd00::8000:0:0:0' });
    const { body } = await get<ListedAddress[]>(`${PATH}?state=free`);
    assert.deepEqual(
      body.map(({ ip, count }) => [ip, count]),
      [
        ['fd00::1', '9223372036854775807'],
        ['fd00::8000:0:0:1', '9223372036854775807'],
      ],
    );
  });
});
