import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PoolEvent } from '../../../src/core/pool/events/events.ts';
import { Feed, type FeedListener } from '../../../src/core/engine/feed.ts';
import type { Delivered } from '../../../src/core/store/delivered.ts';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { formatPosition } from '../../../src/core/store/position.ts';
import { settled } from '../../support/manual-store.ts';
import { Random } from '../../faults/random.ts';
import { sized } from '../../support/size.ts';
import { untilLoopIdle } from '../../support/until.ts';

const event = (n: number) => ({ type: 'time_told', at: n }) as const;
const numbersOf = ({ events }: Delivered) => events.map((each) => (each as { at: number }).at);

/** A memory store whose deliveries go to a feed with a small ring. */
async function site(ringSize = 4) {
  const store = new MemoryStore();
  const logged: string[] = [];
  const feed = new Feed({
    history: store.history,
    barrier: () => store.barrier(),
    log: { warn: (_facts, message) => logged.push(message) },
    ringSize,
  });
  await store.open((delivered) => feed.publish(delivered));
  let n = 0;
  const commit = async (count = 1) => {
    for (let i = 0; i < count; i++) await store.commit([event(++n)] as PoolEvent[]);
  };
  return { store, feed, commit, logged };
}

function noting(more: Partial<FeedListener> = {}) {
  const seen: number[] = [];
  const ended: unknown[] = [];
  const listener: FeedListener = {
    name: 'test',
    receive: (delivered) => void seen.push(...numbersOf(delivered)),
    ended: (error) => ended.push((error as { code?: string }).code),
    ...more,
  };
  return { seen, ended, listener };
}

const upTo = (last: number, first = 1) => Array.from({ length: last - first + 1 }, (_, n) => first + n);

describe('service.feed', () => {
  it('an event subscriber receives the changes committed after it subscribed, in order', async () => {
    const { feed, commit } = await site();
    const { seen, listener } = noting();
    await commit(2);
    feed.subscribe(listener);
    await commit(3);
    await untilLoopIdle();
    assert.deepEqual(seen, [3, 4, 5]);
  });

  it('the feed keeps no events in memory once its last subscriber has left', async (t) => {
    const { store, feed, commit } = await site();
    feed.subscribe(noting().listener).close();
    await commit(2);

    const historyReads = t.mock.method(store.history, 'after');
    const { seen, listener } = noting();
    feed.subscribe(listener, formatPosition(0));
    await untilLoopIdle();
    assert.deepEqual(seen, [1, 2]);
    assert.equal(historyReads.mock.callCount(), 1);
  });

  it('event subscribers are notified asynchronously, not during the commit of a change', async () => {
    const { feed, commit } = await site();
    const { seen, listener } = noting();
    feed.subscribe(listener);
    await commit();
    assert.deepEqual(seen, []);
    await untilLoopIdle();
    assert.deepEqual(seen, [1]);
  });

  it('an event subscriber that resumes from an old position gets each commit once, from the history and then from memory', async () => {
    for (let from = 0; from <= 30; from++) {
      const { feed, commit } = await site();
      feed.subscribe(noting().listener); // keeps the ring filled
      await commit(30);
      const { seen, listener } = noting();
      const subscription = feed.subscribe(listener, formatPosition(from));
      await commit(10);
      await untilLoopIdle();
      assert.deepEqual(seen, upTo(40, from + 1), `from ${from}`);
      assert.equal(subscription.position, formatPosition(40));
    }
  });

  it('if an event subscriber throws an error, the server logs the error and continues to deliver events to that subscriber', async () => {
    const { feed, commit, logged } = await site();
    const { seen, ended, listener } = noting();
    feed.subscribe({
      ...listener,
      receive: (delivered) => {
        void listener.receive(delivered);
        if (seen.length === 1) throw new Error('no');
        return seen.length === 2 ? Promise.reject(new Error('no')) : undefined;
      },
    });
    await commit(3);
    await untilLoopIdle();
    assert.deepEqual([seen, ended, logged.length], [[1, 2, 3], [], 2]);
  });

  it('an event subscriber that hangs does not delay the delivery of events to other subscribers', async () => {
    const { feed, commit } = await site();
    const { seen, listener } = noting();
    let calls = 0;
    feed.subscribe({ name: 'stuck', receive: () => (calls++, new Promise(() => undefined)) });
    feed.subscribe(listener);
    await commit(50);
    await untilLoopIdle();
    assert.deepEqual([calls, seen], [1, upTo(50)]);
  });

  it('a slow event subscriber gets every event, from the stored history if the events are no longer buffered in memory', async () => {
    const { feed, commit } = await site();
    const { seen, listener } = noting();
    const { promise: gate, resolve: go } = Promise.withResolvers<void>();
    feed.subscribe({ ...listener, receive: (delivered) => (void listener.receive(delivered), gate) });
    await commit(50);
    await untilLoopIdle();
    assert.deepEqual(seen, [1]);
    go();
    await untilLoopIdle();
    assert.deepEqual(seen, upTo(50));
  });

  it('the in-memory buffer for event subscribers keeps only the newest commits when each commit has tens of thousands of events', async () => {
    const { store, feed } = await site(4096);
    feed.subscribe(noting({ receive: () => undefined }).listener);
    const positions = [];
    for (let commit = 0; commit < 4; commit++) {
      positions.push(feed.position);
      await store.commit(Array(40_000).fill(event(commit)));
    }
    // The history of this store is shorter than one of these commits, so only the ring can serve them.
    const early = noting();
    const late = noting();
    feed.subscribe(early.listener, positions[1]);
    feed.subscribe(late.listener, positions[3]);
    await untilLoopIdle();
    assert.deepEqual([early.ended, early.seen.length], [['position_gone'], 0]);
    assert.deepEqual([late.ended, late.seen.length], [[], 40_000]);
  });

  it('an event subscription ends with position_gone if its starting position is too old, in the future, or malformed', async () => {
    const { feed, commit } = await site();
    await commit(10_050);
    for (const position of [formatPosition(49), formatPosition(20_000), 'x']) {
      const { seen, ended, listener } = noting();
      feed.subscribe(listener, position);
      await commit();
      await untilLoopIdle();
      assert.deepEqual([seen, ended], [[], ['position_gone']], position);
    }
  });

  it('an event subscriber receives nothing after its subscription is closed', async () => {
    const { feed, commit } = await site();
    const { seen, listener } = noting();
    const subscription = feed.subscribe(listener);
    await commit(1);
    await untilLoopIdle();
    subscription.close();
    await commit(2);
    await untilLoopIdle();
    assert.deepEqual(seen, [1]);
  });

  it('in random runs, every event subscriber receives each commit once and in order, even if subscribers are slow or throw', async () => {
    for (let seed = 1; seed <= sized(10, 100); seed++) {
      const random = new Random(seed);
      const pick = (limit: number) => Math.floor(random.next() * limit);
      const { feed, commit } = await site(1 + pick(6));
      const listeners: { seen: number[]; from: number; gates: (() => void)[] }[] = [];
      let committed = 0;
      for (let step = 0; step < 60; step++) {
        const what = pick(5);
        if (what === 0) {
          const from = pick(committed + 1);
          const gates: (() => void)[] = [];
          const { seen, listener } = noting();
          const manner = pick(3);
          const receive = (delivered: Delivered) => {
            void listener.receive(delivered);
            if (manner === 1 && pick(4) === 0) throw new Error('no');
            return manner === 2 ? new Promise<void>((resolve) => gates.push(resolve)) : undefined;
          };
          feed.subscribe({ ...listener, receive }, formatPosition(from));
          listeners.push({ seen, from, gates });
        } else if (what === 1) {
          for (const { gates } of listeners) gates.shift()?.();
        } else if (what === 2) {
          await settled();
        } else {
          const count = pick(8);
          committed += count;
          await commit(count);
        }
      }
      for (let round = 0; round <= committed; round++) {
        for (const { gates } of listeners) gates.shift()?.();
        await untilLoopIdle();
      }
      await untilLoopIdle();
      for (const { seen, from } of listeners) assert.deepEqual(seen, upTo(committed, from + 1), `seed ${seed}`);
    }
  });

  it('a commit with thousands of events is delivered to only one event subscriber per turn of the event loop', async () => {
    const { feed, store } = await site();
    const listeners = [noting(), noting(), noting()];
    for (const { listener } of listeners) feed.subscribe(listener);
    await store.commit(upTo(5000).map(event));
    const served = new Set<number>();
    for (let turn = 0; turn < 10; turn++) {
      served.add(listeners.filter(({ seen }) => seen.length > 0).length);
      await settled();
    }
    assert.deepEqual([...served], [0, 1, 2, 3]);
  });
});

it('the server can keep recent events in memory while nobody is subscribed, so that a later subscriber need not read the stored history', async () => {
  const feed = new Feed({ history: { after: assert.fail }, barrier: assert.fail, log: { warn: () => undefined } });
  feed.keepRecent();
  const { position } = feed;
  const delivered = { position: formatPosition(1), source: 'own', events: [] };
  feed.publish(delivered);
  feed.subscribe({ name: 'brief', receive: assert.fail }).close();
  assert.equal(
    await new Promise((receive, ended) => feed.subscribe({ name: 'late', receive, ended }, position)),
    delivered,
  );
});
