import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { WebhookDelivery } from '../../../src/server/webhooks/delivery.ts';
import { WebhookRefusal, WebhookSender } from '../../../src/server/webhooks/sender.ts';
import { Targets } from '../../../src/server/webhooks/target.ts';
import { SECRET, startReceiver } from './receiver.ts';

const DAY_S = 86_400;

describe('a message that a webhook keeps refusing', () => {
  it('a failing webhook message is retried at doubling intervals of up to 15 minutes, for a day', async (t) => {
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
    const delivery = new WebhookDelivery({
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

describe('a webhook that is down', () => {
  it('a failing webhook receiver with pending events from 20 networks causes no Node.js process warning', async (t) => {
    const warn = t.mock.method(process, 'emitWarning', () => undefined);
    const send = t.mock.fn(() => Promise.reject(new Error('refused')));
    const delivery = new WebhookDelivery({ send, giveUp: () => Promise.resolve(), now: () => 0, random: () => 0.5 });
    for (let n = 0; n < 20; n++) {
      void delivery.add([{ id: String(n), event: { type: 'ip_allocated', network: `net-${n}`, at: 0 } }]);
    }
    for (let step = 0; step < 500; step++) await Promise.resolve();
    warn.mock.restore();
    delivery.close();
    assert.deepEqual([send.mock.callCount(), warn.mock.callCount()], [20, 0]);
  });
});

describe('Retry-After', () => {
  it("a webhook's Retry-After is read as seconds or as a date", async (t) => {
    const now = Math.floor(Date.now() / 1000) * 1000;
    const { url } = await startReceiver(t, ({ type }, response) =>
      response.writeHead(429, { 'Retry-After': type }).end(),
    );
    const sender = new WebhookSender({ targets: new Targets(['127.0.0.1']), now: () => now, userAgent: 'test' });
    t.after(() => sender.close());
    const cases = [
      ['120', 120_000],
      [new Date(now + 60_000).toUTCString(), 60_000],
      ['soon', undefined],
    ] as const;
    for (const [type, retryAfterMs] of cases) {
      const sending = sender.send(url, SECRET, { id: '1', body: JSON.stringify({ id: '1', type }) });
      await assert.rejects(sending, { status: 429, retryAfterMs });
    }
  });

  it("a Retry-After response from a webhook's receiver holds back events of every network, not only the rejected event's network", async (t) => {
    const timers = new Map<number, () => void>();
    const timer = setTimeout(() => undefined);
    // Only promises run below, so nothing else in this process sees the mock.
    const mocked = t.mock.method(globalThis, 'setTimeout', (done: () => void, ms: number) => {
      timers.set(ms, done);
      return timer;
    });
    const sent: string[] = [];
    const delivery = new WebhookDelivery({
      send: ({ id }) => (sent.push(id) === 1 ? Promise.reject(new WebhookRefusal(429, 120_000)) : Promise.resolve()),
      giveUp: () => Promise.resolve(),
      now: () => 0,
      random: () => 0.5,
    });
    const sentAfter = async (act: () => unknown) => {
      act();
      for (let step = 0; step < 100; step++) await Promise.resolve();
      return sent.toSorted().join();
    };
    const add = (id: string) => delivery.add([{ id, event: { type: 'ip_allocated', network: id, at: 0 } }]);
    const steps = [
      await sentAfter(() => add('a')),
      await sentAfter(() => add('b')),
      await sentAfter(() => timers.get(1000)?.()),
      await sentAfter(() => timers.get(120_000)?.()),
    ];
    mocked.mock.restore();
    delivery.close();
    assert.deepEqual(steps, ['a', 'a', 'a', 'a,a,b']);
  });
});

describe('the position of a webhook', () => {
  it("a webhook's position in the event stream advances past unsubscribed events, but not past an event that is still being sent", async () => {
    const delivery = new WebhookDelivery({
      wants: ({ id }) => id === '2',
      send: () => Promise.resolve(),
      giveUp: () => Promise.resolve(),
      now: () => 0,
      random: () => 0.5,
    });
    void delivery.add(['1', '2', '3', '4'].map((id) => ({ id, event: { type: 'ip_allocated' } })));
    assert.equal(delivery.after?.id, '1');
    await new Promise(setImmediate);
    assert.equal(delivery.after.id, '4');
  });
});
