import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkForecast } from '../../../../src/api/schemas/forecast.ts';
import { ExhaustionDates } from '../../../../src/features/ipam/reports/exhaustion-dates.ts';
import { requestOf, SCOPE } from '../../../support/service.ts';
import { startSite } from '../../../support/site.ts';

const DAY_MS = 24 * 60 * 60 * 1000;

describe('GET /api/v1/networks/{network}/forecast', () => {
  it('the forecast says when a network will be full, once it has two weeks of history', async () => {
    const { post, get, pass, clock, usage } = await startSite({ cidr: '10.0.0.0/24' });
    const dayIn = (days: number) => new Date(clock.now + days * DAY_MS).toISOString().slice(0, 10);
    for (let day = 0; day < 60; day++) {
      for (const vm of ['a', 'b']) assert.equal((await post('/ip/allocate', { vm_id: `${vm}-${day}` })).status, 201);
      const { body } = await get<NetworkForecast>('/networks/default/forecast');
      if (day < 13) {
        assert.equal(body.reason, `not enough history: ${day + 1} of 14 days`);
        assert.deepEqual([body.reached, body.expected], [[], []]);
      } else {
        assert.equal(body.reason, null);
      }
      if (day < 59) pass(DAY_MS);
    }
    const { body } = await get<NetworkForecast>('/networks/default/forecast');
    const { allocated, capacity, growth_per_day, reached, expected } = body;
    assert.deepEqual({ allocated, capacity, growth_per_day }, { allocated: 120, capacity: 253, growth_per_day: 2 });
    assert.deepEqual(
      reached.map(({ percent, expected: day }) => [percent, day]),
      [
        [80, dayIn(42)],
        [95, dayIn(61)],
        [100, dayIn(67)],
      ],
    );
    assert.deepEqual([expected[0]?.date, expected[0]?.allocated], [dayIn(30), 180]);
    const dates = new ExhaustionDates(usage, () => clock.now);
    await dates.refresh();
    assert.deepEqual(
      dates.current.map(({ network, at }) => [network.id, at]),
      [['default', clock.now + 67 * DAY_MS]],
    );
  });

  it("a network's usage forecast ignores the history from before a merge or a restore, so neither counts as growth", async () => {
    const { add, post, get, patch, remove, pass, allocations } = await startSite();
    for (const [name, cidr] of Object.entries({ a: '10.0.0.0/25', b: '10.0.0.128/25', c: '10.0.1.0/24' })) {
      await add(cidr, { name });
    }
    let count = 0;
    const grow = async (days: number, ...networks: string[]) => {
      for (let day = 0; day < days; day++) {
        pass(DAY_MS);
        for (const network of networks) await allocations.allocate(SCOPE, requestOf(`vm-${count++}`, { network }));
      }
    };
    const trend = async (network: string) => {
      const { body } = await get<NetworkForecast>(`/networks/${network}/forecast`);
      return body.growth_per_day ?? body.reason;
    };
    await grow(28, 'a', 'a', 'b', 'b', 'c');
    assert.equal(await trend('a'), 2);
    assert.equal((await post('/networks/a/merge', { prefix_length: 24 })).status, 200);
    assert.equal(await trend('a'), 'not enough history: 1 of 14 days');
    assert.equal((await post('/networks/c/split', { prefix_length: 25 })).status, 200);
    assert.equal(await trend('c'), 1, 'all allocations stay in the first half');
    await patch('/networks/c', { drain: true });
    await remove('/networks/c?force=true').expect(204);
    await grow(13, 'a', 'a', 'a', 'a');
    assert.equal(await trend('a'), 4);
    assert.equal((await post('/networks/c/restore')).status, 200);
    assert.equal(await trend('c'), 'not enough history: 1 of 14 days');
    assert.equal((await post('/networks/a/split', { prefix_length: 25 })).status, 200);
    assert.equal(await trend('a'), 'not enough history: 1 of 14 days');
  });
});
