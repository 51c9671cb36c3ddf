import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOW } from '../../../support/app.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

async function start() {
  const site = await startSite();
  await site.add('fd00:1::/48', { name: 'six' });
  return site;
}

describe('POST /api/v1/allocations', () => {
  const taken: [what: string, body: object, expected: object][] = [
    [
      'a prefix',
      { prefix: 'fd00:1:0:5::/64' },
      { ip: 'fd00:1:0:5::', count: '18446744073709551616', prefix_length: 64 },
    ],
    ['a prefix with a matching length', { prefix: 'fd00:1:0:5::/120', prefix_length: 120 }, { count: 256 }],
    ['a range given as ip and end_ip', { ip: 'fd00:1::8', end_ip: 'fd00:1::b' }, { end_ip: 'fd00:1::b', count: 4 }],
    [
      'a range given as ip, end_ip, and a matching count',
      { ip: 'fd00:1::8', end_ip: 'fd00:1::b', count: 4 },
      { count: 4 },
    ],
    [
      'a single address (count=1) and the prefix length of the network itself',
      { count: 1, prefix_length: 48 },
      { count: 1, prefix_length: 48 },
    ],
    [
      'a lease that ends at a given expires_at',
      { expires_at: '2026-01-03T00:00:00+01:00' },
      { expires_at: '2026-01-02T23:00:00.000Z' },
    ],
  ];
  for (const [what, body, expected] of taken) {
    it(`a request to allocate from an IPv6 network succeeds with ${what}`, async () => {
      const { give } = await start();
      const allocation = await give({ network: 'six', vm_id: 'a', ...body });
      assert.deepEqual({ ...allocation, ...expected }, allocation);
    });
  }

  const refused: [what: string, body: object, field: string][] = [
    ['a prefix with a conflicting length', { prefix: 'fd00:1:0:5::/64', prefix_length: 56 }, 'prefix_length'],
    ['a prefix with a conflicting address', { prefix: 'fd00:1:0:5::/64', ip: 'fd00:1::5' }, 'ip'],
    ['a prefix with a conflicting end', { prefix: 'fd00:1:0:5::/64', end_ip: 'fd00:1::5' }, 'end_ip'],
    ['a prefix with a conflicting count', { prefix: 'fd00:1:0:5::/64', count: 1 }, 'count'],
    ['a prefix with host bits', { prefix: 'fd00:1::5/64' }, 'prefix'],
    ['a range without a start', { end_ip: 'fd00:1::b' }, 'end_ip'],
    ['a range that ends before its start', { ip: 'fd00:1::8', end_ip: 'fd00:1::7' }, 'end_ip'],
    ['a range that is too long', { ip: 'fd00:1::8', end_ip: 'fd00:1:0:1::' }, 'end_ip'],
    ['a range that contradicts its count', { ip: 'fd00:1::8', end_ip: 'fd00:1::b', count: 3 }, 'count'],
    ['a count that is too large', { count: 65_537 }, 'count'],
    ['a count of 2^64, sent as a string', { count: '18446744073709551616' }, 'count'],
    ['both count=1 and prefix_length=64', { count: 1, prefix_length: 64 }, 'count'],
    ['a lease that has expired', { expires_at: new Date(NOW).toISOString() }, 'expires_at'],
    ['both ttl and expires_at for its lease', { expires_at: '2030-01-01', ttl: 60 }, 'ttl'],
  ];
  for (const [what, body, field] of refused) {
    it(`a request to allocate from an IPv6 network is refused with 400 if it has ${what}`, async () => {
      const { api, ips } = await start();
      const response = await api.post('/api/v1/allocations').send({ network: 'six', vm_id: 'a', ...body });
      assertError(response, 400, 'invalid_request', field);
      assert.deepEqual(await ips(''), []);
    });
  }

  it('renewing a lease uses its original ttl, even after a repeated allocation request has specified expires_at', async () => {
    const { give, post, pass } = await start();
    const { id } = await give({ network: 'six', vm_id: 'a', ttl: 60 });
    assert.equal((await post('/allocations', { network: 'six', vm_id: 'a', expires_at: '2030-01-01' })).status, 200);
    pass(1000);
    const renewed = await post(`/allocations/${id}/renew`);
    assert.equal(renewed.body.expires_at, new Date(NOW + 61_000).toISOString());
  });
});
