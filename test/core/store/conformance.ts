import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { PoolEvent } from '../../../src/core/pool/events/events.ts';
import { parsePosition } from '../../../src/core/store/position.ts';
import type { Store } from '../../../src/core/store/store.ts';
import { opened, allocated, number } from './deliveries.ts';

/** An implementation of the Store port, for this suite. */
export interface Subject {
  readonly name: string;
  /** Creates an empty place that is deleted after the test. Each call of the result corresponds to a start of the process. */
  readonly place: (t: TestContext) => Promise<() => Store>;
  /** Why it loses its data at a restart; undefined if it does not. */
  readonly forgets?: string;
}

/** The rules of the Store port for every implementation. */
export function conformance({ name, place, forgets }: Subject): void {
  describe(`Store: ${name}`, () => {
    it('opening an empty store replays no events', async (t) => {
      const { delivered } = await opened(await place(t));
      assert.deepEqual(delivered, []);
    });

    it("a store's commit() resolves only after the store's subscriber has received the committed events", async (t) => {
      const { store, delivered } = await opened(await place(t));
      const event = allocated(1);
      await store.commit([event]);
      assert.deepEqual(delivered, [event]);
    });

    it('a store never calls its subscriber synchronously from inside commit()', async (t) => {
      const { store, delivered } = await opened(await place(t));
      const commit = store.commit([allocated(1)]);
      assert.deepEqual(delivered, []);
      await commit;
    });

    it("a store's subscriber receives all events of a commit in one batch, in their original order", async (t) => {
      const { store, batches } = await opened(await place(t));
      const commits = [[allocated(1), allocated(2), allocated(3)], [allocated(4)], [allocated(5), allocated(6)]];
      await Promise.all(commits.map((events) => store.commit(events)));
      for (const events of commits) {
        assert.ok(
          batches.some((batch) => JSON.stringify(batch.events).includes(JSON.stringify(events).slice(1, -1))),
          'in one batch, side by side',
        );
      }
    });

    it("a store's subscriber receives each commit exactly once, in the order of the commit() calls", async (t) => {
      const { store, delivered } = await opened(await place(t));
      const resolved: number[] = [];
      const all = Array.from({ length: 100 }, async (_, n) => {
        await store.commit([allocated(n)]);
        assert.ok(delivered.some((event) => event.type === 'ip_allocated' && event.vm_id === `vm${n}`));
        resolved.push(n);
      });
      await Promise.all(all);
      assert.deepEqual(
        delivered,
        Array.from({ length: 100 }, (_, n) => allocated(n)),
      );
      assert.deepEqual(
        resolved,
        [...resolved].sort((a, b) => a - b),
      );
    });

    it('a store accepts commits while other commits are in flight', async (t) => {
      const { store, delivered } = await opened(await place(t));
      const chains = Array.from({ length: 5 }, async (_, chain) => {
        for (let n = 0; n < 10; n++) await store.commit([allocated(chain * 100 + n)]);
      });
      await Promise.all(chains);
      assert.equal(delivered.length, 50);
      for (let chain = 0; chain < 5; chain++) {
        const own = delivered.map(number).filter((n) => Math.floor(n / 100) === chain);
        assert.deepEqual(
          own,
          Array.from({ length: 10 }, (_, n) => chain * 100 + n),
        );
      }
    });

    it('a store gives successive commits increasing log positions, which also sort correctly as strings', async (t) => {
      const { store, batches } = await opened(await place(t));
      const commits = Array.from({ length: 12 }, (_, n) => [allocated(3 * n), allocated(3 * n + 1)]);
      for (const events of commits.slice(0, 6)) await store.commit(events);
      await Promise.all(commits.slice(6).map((events) => store.commit(events)));
      const positions = batches.map(({ position }) => position);
      assert.deepEqual(positions, [...new Set(positions)].sort());
      for (const position of positions) assert.notEqual(parsePosition(position), undefined, position);
    });

    it('a store labels the commits made by this process as "own" when it passes them to its subscriber', async (t) => {
      const { store, batches } = await opened(await place(t));
      await Promise.all([store.commit([allocated(1)]), store.commit([allocated(2), allocated(3)])]);
      await store.commit([allocated(4)]);
      assert.deepEqual(new Set(batches.map(({ source }) => source)), new Set(['own']));
    });

    it('a history search without filters returns every event that was committed to the store, newest first', async (t) => {
      const { store, delivered } = await opened(await place(t));
      await store.commit([allocated(1), allocated(2)]);
      await store.commit([allocated(3)]);
      const found: unknown[] = [];
      for await (const { event } of store.history.search({})) found.push(event);
      assert.deepEqual(found, [...delivered].reverse());
    });

    it('once a store reports that it has caught up, its subscriber has received all earlier commits', async (t) => {
      const { store, delivered } = await opened(await place(t));
      await store.barrier();
      for (let n = 1; n <= 3; n++) {
        await store.commit([allocated(n)]);
        await Promise.all([store.barrier(), store.barrier()]);
        assert.equal(delivered.length, n);
      }
    });

    it('a store rejects a commit before it is open', async (t) => {
      const store = (await place(t))();
      await assert.rejects(store.commit([allocated(1)]), { code: 'store_unavailable' });
    });

    it("a closed store rejects a commit, and does not pass the commit's events to its subscriber", async (t) => {
      const { store, delivered } = await opened(await place(t));
      await store.commit([allocated(1)]);
      await store.close();
      await assert.rejects(store.commit([allocated(2)]), { code: 'store_unavailable' });
      assert.deepEqual(delivered, [allocated(1)]);
    });

    it('closing a store completes the commits that were started earlier', async (t) => {
      const { store, delivered } = await opened(await place(t));
      const commits = [store.commit([allocated(1)]), store.commit([allocated(2)]), store.commit([allocated(3)])];
      await store.close();
      assert.equal(delivered.length, 3);
      await Promise.all(commits);
    });

    it('a store can be closed repeatedly', async (t) => {
      const { store } = await opened(await place(t));
      await Promise.all([store.close(), store.close()]);
      await store.close();
    });

    it('a store is writable while it is open', async (t) => {
      const store = (await place(t))();
      assert.equal(store.health().writable, false);
      await store.open(() => undefined);
      assert.deepEqual(store.health(), { writable: true, reason: 'ok' });
      await store.close();
      assert.equal(store.health().writable, false);
    });

    if (forgets !== undefined) {
      it(`a non-persistent store replays no events when it is reopened: ${forgets}`, async (t) => {
        const start = await place(t);
        const { store } = await opened(start);
        await store.commit([allocated(1)]);
        await store.close();
        assert.deepEqual((await opened(start)).delivered, []);
      });
      return;
    }

    it('a reopened store replays all stored events to its subscriber, once and in order, before any new event', async (t) => {
      const start = await place(t);
      const expected: PoolEvent[] = [];
      for (let life = 0; life < 4; life++) {
        const { store, delivered } = await opened(start);
        assert.deepEqual(delivered, expected, `life ${life}`);
        for (const events of [[allocated(life * 10)], [allocated(life * 10 + 1), allocated(life * 10 + 2)]]) {
          expected.push(...events);
          await store.commit(events);
        }
        assert.deepEqual(delivered, expected);
        await store.close();
      }
    });

    it('a reopened store labels its stored commits as "replay", and gives new commits higher log positions', async (t) => {
      const start = await place(t);
      const { store, batches: before } = await opened(start);
      for (let n = 0; n < 4; n++) await store.commit([allocated(2 * n), allocated(2 * n + 1)]);
      await store.close();
      const { store: again, batches } = await opened(start);
      assert.deepEqual(new Set(batches.map(({ source }) => source)), new Set(['replay']));
      const replayed = batches.map(({ position }) => position);
      assert.deepEqual(replayed, [...replayed].sort());
      const last = replayed.at(-1) ?? '';
      assert.ok(last >= (before.at(-1)?.position ?? ''), 'no position is lost over a restart');
      await again.commit([allocated(8)]);
      const next = batches.at(-1);
      assert.equal(next?.source, 'own');
      assert.ok(next.position > last, `${next.position} after ${last}`);
    });

    it('quotes, control characters, and unusual Unicode in events are unchanged after a store is reopened', async (t) => {
      const start = await place(t);
      const texts = [
        '"',
        '\\',
        '\n',
        '\r\n',
        '\0',
        '\u2028\u2029',
        'ä€😀',
        '\ud800',
        ',"crc":"00000000"}',
        '__proto__',
      ];
      const events = texts.map((hostname, n) => ({ ...allocated(n), hostname }));
      const { store } = await opened(start);
      await store.commit(events);
      await store.close();
      assert.deepEqual((await opened(start)).delivered, events);
    });
  });
}
