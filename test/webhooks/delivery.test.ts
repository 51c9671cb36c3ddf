import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Delivery } from '../../src/webhooks/delivery.ts';

const DAY_S = 86_400;

describe('a message that a webhook keeps refusing', () => {
  it('is repeated at doubling intervals of at most 15 minutes, and given up only after a day', async (t) => {
    const waits: number[] = [];
    let now = 0;
    let wake: (() => void) | undefined;
    let givenUpAt: number | undefined;
    const timer = setTimeout(() => undefined);
    // Only promises run below, so nothing else in this process sees the mock.
    const mocked = t.mock.method(globalThis, 'setTimeout', (done: () => void, ms: number) => {
      waits.push(ms / 1000);
      now += ms;
      wake = done;
      return timer;
    });
    const delivery = new Delivery({
      send: () => Promise.reject(new Error('refused')),
      giveUp: () => {
        givenUpAt = now / 1000;
        return Promise.resolve();
      },
      now: () => now,
      random: () => 0.5,
    });
    void delivery.add([{ id: '1', event: { type: 'ip_allocated', network: 'default', at: 0 } }]);
    for (let step = 0; step < 5000; step++) {
      await Promise.resolve();
      wake?.();
    }
    mocked.mock.restore();
    delivery.close();
    assert.deepEqual(waits.slice(0, 12), [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 900, 900]);
    assert.ok(givenUpAt !== undefined && givenUpAt > DAY_S && givenUpAt <= DAY_S + 900, String(givenUpAt));
  });
});
