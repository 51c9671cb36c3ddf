import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AddressReport, SearchResult } from '../../../../src/api/schemas/search.ts';
import { assertError } from '../../../support/error-response.ts';
import { seededRandom, startSite } from '../../../support/site.ts';

describe('GET /api/v1/search', () => {
  it('a search finds exactly the entries that contain the text, ignoring case', async () => {
    const { give, get, add, post, api } = await startSite();
    await add('10.1.0.0/16', { name: 'one' });
    await add('fd00::/64', { name: 'two' });
    const random = seededRandom(8);
    const pick = (texts: readonly string[]) => texts[Math.floor(random() * texts.length)] as string;
    const names = ['Web-1', 'web-10', 'WEB', 'db', '网络-web', 'ab', 'aab', 'aaab', 'b a'];
    for (let i = 0; i < 300; i++) {
      const given = await give({
        network: pick(['one', 'two']),
        vm_id: `${pick(['vm', 'Web', 'x'])}-${i}`,
        hostname: pick(names),
        description: pick(['', ...names]),
        tags: random() < 0.3 ? [pick(['web', 'a:b', 'db'])] : [],
        mac: 'auto',
      });
      if (random() < 0.2) await post(`/allocations/${given.id}/release`, {}); // its bytes stay for a while
    }
    const all = (await get<SearchResult['allocations']>('/allocations')).body;
    const queries = [
      'web',
      'WEB-1',
      'web-10',
      'aab',
      'ab',
      'a:b',
      'vm-1',
      'b a',
      '网络',
      '52:54',
      'nobody',
      'é'.repeat(2),
    ];
    for (const q of queries) {
      const expected = all.filter(({ vm_id, hostname, description, tags, mac }) =>
        [vm_id, hostname, description, mac, ...tags].some((text) => text?.toLowerCase().includes(q.toLowerCase())),
      );
      const found = (await api.get('/api/v1/search').query({ q, limit: 100 })).body as SearchResult;
      const ids = new Set(expected.map(({ id }) => id));
      assert.equal(found.allocations.length, Math.min(100, expected.length), q);
      assert.equal(found.has_more, expected.length > 100);
      assert.ok(
        found.allocations.every(({ id }) => ids.delete(id)),
        q,
      );
    }
  });

  it('GET /search finds networks and allocations by IP address, CIDR, MAC, name, site, or label', async () => {
    const { give, get, add, patch } = await startSite();
    const { id } = await add('10.1.0.0/24', { name: 'racks', site: 'ams1', labels: { team: 'web' } });
    const { ip, mac } = await give({ network: 'racks', vm_id: 'vm-1', mac: 'auto' });
    const search = async (q: string) => {
      const { body } = await get<SearchResult>(`/search?q=${encodeURIComponent(q)}`);
      return [body.networks.map((network) => network.id), body.allocations.map(({ vm_id }) => vm_id)];
    };
    assert.deepEqual(await search(ip), [[id], ['vm-1']]);
    assert.deepEqual(await search('10.1.0.9'), [[id], []]);
    assert.deepEqual(await search('10.0.0.0/8'), [[id], []]);
    assert.deepEqual(await search((mac ?? '').replaceAll(':', '-')), [[], ['vm-1']]);
    for (const text of ['RACK', 'ams', 'team=web']) assert.deepEqual(await search(text), [[id], []], text);
    assert.deepEqual(await search('10.1.0'), [[id], ['vm-1']]);
    await patch(`/networks/${id}`, { site: null });
    assert.deepEqual(await search('ams1'), [[], []]);
  });

  it('a search for fewer than two characters gets 400', async () => {
    const { api } = await startSite();
    for (const query of ['', '?q=', '?q=a', `?q=${'a'.repeat(129)}`]) {
      assertError(await api.get(`/api/v1/search${query}`), 400, 'invalid_request', 'q');
    }
  });
});

describe('GET /api/v1/networks/{network}/addresses/{ip}', () => {
  it('looking up an unavailable address returns its state, the reason, and free addresses to use instead', async () => {
    const { give, get, add, post, patch } = await startSite();
    const settings = { gateway: 'first', excluded: ['10.1.0.2'], cooldown_seconds: 60, strategy: 'lowest' };
    await add('10.1.0.0/28', { name: 'lab', ...settings });
    await post('/networks/lab/reservations', { range: '10.1.0.3', reason: 'router' });
    const { id } = await give({ network: 'lab', vm_id: 'old' });
    await give({ network: 'lab', vm_id: 'vm-5' });
    await post(`/allocations/${id}/release`, {});
    const of = async (last: number) => (await get<AddressReport>(`/networks/lab/addresses/10.1.0.${last}`)).body;
    const states: [last: number, state: string, reason: RegExp | null][] = [
      [0, 'excluded', /network address/],
      [1, 'excluded', /gateway/],
      [2, 'excluded', /excludes/],
      [3, 'reserved', /reserved: router/],
      [4, 'cooling', /only old can get it before 20/],
      [5, 'allocated', /allocated to vm-5/],
      [6, 'free', null],
      [15, 'excluded', /broadcast/],
    ];
    for (const [last, state, reason] of states) {
      const report = await of(last);
      assert.deepEqual([report.state, report.available], [state, reason === null], report.ip);
      if (reason) assert.match(report.reason ?? '', reason);
      const alternatives = last === 15 ? [6, 7, 8, 9, 10] : reason === null ? [] : [6, 7, 8, 9, 10];
      assert.deepEqual(
        report.alternatives,
        alternatives.map((each) => `10.1.0.${each}`),
      );
    }
    const { allocation, history } = await of(5);
    assert.equal(allocation?.vm_id, 'vm-5');
    assert.deepEqual(
      history?.map(({ vm_id, until }) => [vm_id, until]),
      [['vm-5', null]],
    );
    assert.deepEqual(
      (await of(4)).history?.map(({ vm_id }) => vm_id),
      ['old'],
    );
    assert.equal((await of(3)).reservation?.reason, 'router');
    await patch('/networks/lab', { drain: true });
    assert.deepEqual([(await of(6)).state, (await of(6)).available, (await of(6)).alternatives], ['free', false, []]);
  });

  it('an address lookup suggests no alternative that a quota forbids', async () => {
    const { give, get, add, patch } = await startSite();
    const pools = [{ name: 'vip', range: '10.1.0.2-10.1.0.12', max_addresses: 1 }];
    await add('10.1.0.0/28', { name: 'lab', gateway: 'none', pools });
    await give({ network: 'lab', vm_id: 'vm-1', ip: '10.1.0.4' });
    const alternatives = async () =>
      (await get<AddressReport>('/networks/lab/addresses/10.1.0.4')).body.alternatives.map((ip) => ip.slice(7));
    assert.deepEqual(await alternatives(), ['13', '14', '1']);
    await patch('/networks/lab', { max_addresses: 1 });
    assert.deepEqual(await alternatives(), []);
  });

  it('GET /networks/{id}/addresses/{ip} gets 400 if the address is outside that network', async () => {
    const { get } = await startSite();
    assertError(await get('/networks/default/addresses/10.9.0.1'), 400, 'invalid_address', 'ip');
  });
});
