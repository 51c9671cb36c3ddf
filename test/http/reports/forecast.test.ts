import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { NetworkForecast } from '../../../src/api/schemas/forecast.ts';
import { ExhaustionDates } from '../../../src/service/reports/exhaustion-dates.ts';
import { startSite } from '../../support/site.ts';

const DAY_MS = 24 * 60 * 60 * 1000;

describe('GET /api/v1/networks/{network}/forecast', () => {
  it('says when the network is full, once it has two weeks of history', async () => {
    const { post, get, pass, clock, usage } = await startSite({ cidr: '10.0.0.0/24' });
    const dayIn = (days: number) => new Date(clock.now + days * DAY_MS).toISOString().slice(0, 10);
    for (let day = 0; day < 60; day++) {
      for (const vm of ['a', 'b']) assert.equal((await post('/ip/allocate', { vm_id: `${vm}-${day}` })).status, 201);
      const { body } = await get<NetworkForecast>('/networks/default/forecast');
      if (day < 13) {
        assert.equal(body.reason, `not enough history: ${day + 1} of 14 days`);
        assert.deepEqual([body.reached, body.expected], [[], []]);
      } else assert.equal(body.reason, null);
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
});
