import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOW } from '../../support/app.ts';
import { assertError } from '../../support/error-response.ts';
import { startSite } from '../../support/site.ts';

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
    ['a range by its ends', { ip: 'fd00:1::8', end_ip: 'fd00:1::b' }, { end_ip: 'fd00:1::b', count: 4 }],
    ['a range by its ends and its count', { ip: 'fd00:1::8', end_ip: 'fd00:1::b', count: 4 }, { count: 4 }],
    ['an address with the length of the network', { count: 1, prefix_length: 48 }, { count: 1, prefix_length: 48 }],
    [
      'a lease by its expiry time',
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
    ['a too large count in a string', { count: '18446744073709551616' }, 'count'],
    ['a count with the length of a prefix', { count: 1, prefix_length: 64 }, 'count'],
    ['a lease that has expired', { expires_at: new Date(NOW).toISOString() }, 'expires_at'],
    ['a lease with two expiries', { expires_at: '2030-01-01', ttl: 60 }, 'ttl'],
  ];
  for (const [what, body, field] of refused) {
    it(`a request to allocate from an IPv6 network is refused with 400 if it has ${what}`, async () => {
      const { api, ips } = await start();
      const response = await api.post('/api/v1/allocations').send({ network: 'six', vm_id: 'a', ...body });
      assertError(response, 400, 'invalid_request', field);
      assert.deepEqual(await ips(''), []);
    });
  }

  it("repeating an allocation with expires_at keeps the lease's original duration for later renewals", async () => {
    const { give, post, pass } = await start();
    const { id } = await give({ network: 'six', vm_id: 'a', ttl: 60 });
    assert.equal((await post('/allocations', { network: 'six', vm_id: 'a', expires_at: '2030-01-01' })).status, 200);
    pass(1000);
    const renewed = await post(`/allocations/${id}/renew`);
    assert.equal(renewed.body.expires_at, new Date(NOW + 61_000).toISOString());
  });
});
