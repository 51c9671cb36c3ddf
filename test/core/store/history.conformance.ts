import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { PoolEvent } from '../../../src/core/pool/events/events.ts';
import type { Delivered } from '../../../src/core/store/delivered.ts';
import { type History, type HistorySearch, isNewerRecord } from '../../../src/core/store/history.ts';
import type { Store } from '../../../src/core/store/store.ts';

/** An implementation of the History port, for this suite. */
export interface Subject {
  readonly name: string;
  /** A new store that is deleted after the test. */
  readonly place: (t: TestContext) => Promise<Store>;
}

/** An event with only the fields that a search uses. */
export function event(facts: {
  type?: string;
  at?: number;
  network?: string | undefined;
  id?: string;
  vm_id?: string;
  ip?: string;
  end_ip?: string;
  hostname?: string | null;
  mac?: string;
  range?: string;
  cidr?: string;
}): PoolEvent {
  return { type: 'ip_allocated', network: 'default', at: 0, actor: 'test', request_id: 'r', ...facts } as PoolEvent;
}

/** Networks and VRFs, each with the time from which on its events count. */
const within = (networks: Record<string, number>, vrfs: Record<string, number>) => ({
  networks: new Map(Object.entries(networks)),
  vrfs: new Map(Object.entries(vrfs)),
});

/** vm<n> gets 10.0.0.<n> at n * 1000. */
const allocated = (n: number) => event({ at: n * 1000, vm_id: `vm${n}`, ip: `10.0.0.${n}` });
const released = (n: number, at: number) => event({ type: 'ip_released', at, vm_id: `vm${n}`, ip: `10.0.0.${n}` });

/** The ids of the matching records. */
export async function found(
  history: History,
  query: HistorySearch,
  limit = Number.POSITIVE_INFINITY,
): Promise<number[]> {
  const ids: number[] = [];
  if (limit === 0) return ids;
  for await (const { id } of history.search(query)) if (ids.push(Number(id)) >= limit) break;
  return ids;
}

/** The rules of the History port for every implementation. */
export function conformance({ name, place }: Subject): void {
  /** Records 1 to 9: three VMs with releases and a reused address; a range; another network. */
  async function written(t: TestContext) {
    const store = await place(t);
    await store.open(() => undefined);
    await store.commit([allocated(1), allocated(2)]);
    await store.commit([allocated(3)]);
    await store.commit([released(1, 4000), released(2, 5000)]);
    await store.commit([event({ at: 6000, vm_id: 'vm1', ip: '10.0.0.2' })]);
    await store.commit([event({ at: 7000, vm_id: 'vm9', ip: '10.0.0.16', end_ip: '10.0.0.31' })]);
    await store.commit([event({ at: 8000, network: 'net-b', id: 'old-1', vm_id: 'vm1', ip: '10.9.0.2' })]);
    await store.commit([event({ type: 'network_updated', at: 9000 })]);
    return store;
  }

  const searches: readonly [string, HistorySearch, number[]][] = [
    ['everything, newest first', {}, [9, 8, 7, 6, 5, 4, 3, 2, 1]],
    ['who had an address', { ip: '10.0.0.2' }, [6, 5, 2]],
    ['nothing for a partial address such as 10.0.0', { ip: '10.0.0' }, []],
    ['a range allocation by an address inside the range', { ip: '10.0.0.20' }, [7]],
    ['a range by its last address', { ip: '10.0.0.31' }, [7]],
    ['nothing for the address just past the end of an allocated range', { ip: '10.0.0.32' }, []],
    ['the events of a VM', { vm_id: 'vm1' }, [8, 6, 4, 1]],
    ['nothing for an unknown VM', { vm_id: 'vm' }, []],
    ['an allocation by its ID', { about: { id: 'old-1', texts: [] } }, [8]],
    [
      'events that match either an allocation ID or an address',
      { about: { id: 'old-1', ip: '10.0.0.2', texts: [] } },
      [8, 6, 5, 2],
    ],
    ['nothing for an unknown allocation ID', { about: { id: 'old', texts: [] } }, []],
    ['the events of a network', { network: 'net-b' }, [8]],
    ['a VM in a network', { vm_id: 'vm1', network: 'default' }, [6, 4, 1]],
    ['only the events of the permitted networks', { within: within({ 'net-b': 0 }, {}) }, [8]],
    [
      'the events of several networks, each from its own start time',
      { within: within({ 'net-b': 8001, default: 9000 }, {}) },
      [9],
    ],
    [
      'the events of all networks in a VRF since a given time',
      { within: within({}, { default: 7000, blue: 0 }) },
      [9, 8, 7],
    ],
    ['the events of a VM only in the permitted networks', { vm_id: 'vm1', within: within({ default: 5000 }, {}) }, [6]],
    ['nothing for a network that is not permitted', { network: 'net-b', within: within({ default: 0 }, {}) }, []],
    ['nothing for an empty list of networks', { within: within({}, {}) }, []],
    ['one kind of event', { types: ['ip_released'] }, [5, 4]],
    ['several kinds of events', { types: ['network_updated', 'ip_released'] }, [9, 5, 4]],
    ['nothing for an empty list of types', { types: [] }, []],
    ['events from a given time on', { since: 7000 }, [9, 8, 7]],
    ['events until a given time', { until: 2000 }, [2, 1]],
    ['events between two times, both included', { since: 4000, until: 6000 }, [6, 5, 4]],
    ['nothing in a period without events', { since: 4001, until: 4999 }, []],
    ['the events of an address up to a given time', { ip: '10.0.0.2', until: 5500 }, [5, 2]],
    ['events older than a given record', { after: '4' }, [3, 2, 1]],
    ['the events of an address before a given record', { ip: '10.0.0.2', after: '6' }, [5, 2]],
    ['nothing before the first record', { after: '1' }, []],
    ['all events if its cursor is past the newest record', { after: '1000' }, [9, 8, 7, 6, 5, 4, 3, 2, 1]],
    ['nothing if its cursor is invalid', { after: 'x' }, []],
  ];

  describe(`History: ${name}`, () => {
    for (const [what, query, ids] of searches) {
      it(`a history search finds ${what}`, async (t) => {
        const { history } = await written(t);
        assert.deepEqual(await found(history, query), ids);
      });
    }

    it('a history search finds nothing in an empty store, or before the store is open', async (t) => {
      const store = await place(t);
      assert.deepEqual(await found(store.history, {}), []);
      await store.open(() => undefined);
      assert.deepEqual(await found(store.history, {}), []);
      assert.deepEqual(await found(store.history, { ip: '10.0.0.1' }), []);
    });

    it('a history search by VM ID is case-insensitive if the ID is a UUID', async (t) => {
      const uuid = '550e8400-e29b-41d4-a716-446655440000';
      const store = await place(t);
      await store.open(() => undefined);
      for (const vm_id of [uuid, uuid.toUpperCase(), 'vm-1', 'VM-1']) {
        await store.commit([event({ at: 1, vm_id, ip: '10.0.0.9' })]);
      }
      assert.deepEqual(await found(store.history, { vm_id: uuid }), [2, 1]);
      assert.deepEqual(await found(store.history, { vm_id: uuid.toUpperCase() }), [2, 1]);
      assert.deepEqual(await found(store.history, { vm_id: 'vm-1' }), [3]);
    });

    it('a history search finds events by MAC, or by host name regardless of letter case and a trailing dot', async (t) => {
      const store = await place(t);
      await store.open(() => undefined);
      const spellings = [
        ['web-1.lan', 'WEB-1.Lan', 'web-1.lan.'],
        ['web-1xlan'],
        ['web-1'],
        ['kelvin', '\u212Aelvin'],
        ['Büro', 'BÜRO.'],
        ['a"b\\c (d)[+*?|$^]{1}/'],
      ];
      const mac = '52:54:00:00:00:01';
      await store.commit([
        event({ type: 'ip_updated', ip: '10.0.0.1', hostname: null }),
        event({ vm_id: 'web-1', ip: '10.0.0.2', mac }),
      ]);
      const all = spellings.flat();
      for (const [index, hostname] of all.entries()) await store.commit([event({ hostname, ip: `10.0.1.${index}` })]);
      for (const same of spellings) {
        const ids = same.map((name) => 3 + all.indexOf(name)).reverse();
        for (const hostname of same) assert.deepEqual(await found(store.history, { hostname }), ids, hostname);
      }
      for (const hostname of ['web', '.*', 'null', '', 'k'.repeat(10_000)]) {
        assert.deepEqual(await found(store.history, { hostname }), [], hostname);
      }
      assert.deepEqual(await found(store.history, { mac }), [2]);
      assert.deepEqual(await found(store.history, { mac, hostname: 'web-1' }), []);
    });

    it('a history search can exclude event types, with or without a network', async (t) => {
      const store = await place(t);
      await store.open(() => undefined);
      const plain = (type: string) => event({ type, network: undefined, hostname: 'x'.repeat(20_000) });
      const often = plain('container_updated');
      const seldom = plain('container_removed');
      for (const events of [
        [often],
        [seldom],
        [often, often],
        [allocated(5)],
        [often, seldom, often],
        [released(5, 9)],
      ]) {
        await store.commit(events);
      }
      const except = (exceptTypes: string[], more = {}) => found(store.history, { exceptTypes, ...more });
      assert.deepEqual(await except([often.type]), [9, 7, 5, 2]);
      assert.deepEqual(await except([often.type], { after: '7' }), [5, 2]);
      assert.deepEqual(await except([often.type], { network: 'default' }), [9, 5]);
      assert.deepEqual(await except([often.type, 'ip_released']), [7, 5, 2]);
      assert.deepEqual(await except([]), [9, 8, 7, 6, 5, 4, 3, 2, 1]);
    });

    it("a store's history rejects malformed text as an event ID", async (t) => {
      const { history } = await written(t);
      for (const text of ['', 'x', '#', '0', '-1', '1e3', ' 1', '1.2.3', '10.0.0.1', '%00', '9'.repeat(600)]) {
        assert.equal(history.isId(text), false, text);
      }
    });

    it('the history returns events exactly as committed, with any text in them', async (t) => {
      const store = await place(t);
      await store.open(() => undefined);
      const texts = ['"', '\\', '\n', 'ä€😀', '"ip":"10.0.0.7"', '"end_ip":', '","vm_id":"vm7","x":"'];
      const events = texts.map((hostname, n) => event({ at: n, vm_id: `vm${n}`, ip: '10.0.0.8', hostname }));
      for (const each of events) await store.commit([each]);
      const recorded = [];
      for await (const { event: one } of store.history.search({ ip: '10.0.0.8' })) recorded.push(one);
      assert.deepEqual(recorded, [...events].reverse());
      assert.deepEqual(await found(store.history, { ip: '10.0.0.7' }), []);
      assert.deepEqual(await found(store.history, { vm_id: 'vm7' }), []);
    });

    it('a history search finds events by address, by network, or by the exact text of a range or CIDR', async (t) => {
      const store = await written(t);
      await store.commit([event({ type: 'reservation_added', network: 'net-c', range: '10.0.0.2-10.0.0.5' })]);
      await store.commit([event({ type: 'network_removed', network: 'net-d', cidr: '10.8.0.0/16' })]);
      const about = (query: HistorySearch['about']) => found(store.history, { about: query! });
      assert.deepEqual(await about({ texts: ['10.0.0.2-10.0.0.5'] }), [10]);
      assert.deepEqual(await about({ ip: '10.0.0.2', texts: ['10.0.0.2-10.0.0.5'] }), [10, 6, 5, 2]);
      assert.deepEqual(await about({ ip: '10.0.0.20', texts: [] }), [7]);
      assert.deepEqual(await about({ network: 'net-b', texts: ['10.8.0.0/16'] }), [11, 8]);
      assert.deepEqual(await about({ network: 'net', texts: ['10.8.0.0'] }), []);
      assert.deepEqual(await about({ texts: [] }), []);
      const both = { about: { ip: '10.0.0.2', texts: [] }, types: ['ip_released'] };
      assert.deepEqual(await found(store.history, both), [5]);
    });

    it('a history search finds a VM with any text as its id', async (t) => {
      const store = await place(t);
      await store.open(() => undefined);
      const ids = ['a"b', 'a\\b', 'ä€😀', '__proto__', ' ', 'x'.repeat(2000)];
      for (const [n, vm_id] of ids.entries()) await store.commit([event({ at: n, vm_id, ip: `10.0.0.${n}` })]);
      for (const [n, vm_id] of ids.entries()) assert.deepEqual(await found(store.history, { vm_id }), [n + 1], vm_id);
    });

    it('the history can be read in pages of any size without gaps, while commits continue', async (t) => {
      const store = await written(t);
      for (const size of [1, 2, 4, 100]) {
        const ids: number[] = [];
        for (let after: string | undefined; ;) {
          const page = await found(store.history, after === undefined ? { until: 9000 } : { until: 9000, after }, size);
          ids.push(...page);
          if (page.length < size) break;
          after = String(page.at(-1));
          await store.commit([allocated(200)]);
        }
        assert.deepEqual(ids, [9, 8, 7, 6, 5, 4, 3, 2, 1], `pages of ${size}`);
      }
    });

    it('reading the history from a log position returns all later commits with their original events and positions', async (t) => {
      const store = await place(t);
      const delivered: Delivered[] = [];
      await store.open((each) => delivered.push(each));
      for (let n = 1; n <= 12; n++) {
        const hostname = n % 4 === 0 ? 'x'.repeat(200_000) : 'x';
        await store.commit(
          Array.from({ length: 1 + (n % 3) }, () => ({ ...allocated(n), nic: '', hostname }) as PoolEvent),
        );
      }
      for (const [index, { position }] of delivered.entries()) {
        const read: [string, string, Delivered['events']][] = [];
        for await (const each of store.history.after(position)) read.push([each.position, each.source, each.events]);
        const expected = delivered.slice(index + 1).map((each) => [each.position, 'replay', each.events]);
        assert.deepEqual(read, expected, `after ${position}`);
      }
    });

    it('reading the history without a starting point returns all retained events, oldest first', async (t) => {
      const { history } = await written(t);
      const sizes: number[] = [];
      for await (const { events } of history.after()) sizes.push(events.length);
      assert.deepEqual(sizes, [2, 1, 2, 1, 1, 1, 1]);
    });

    it("a reader can resume a store's history after any event ID, even in the middle of a commit, and gets exactly the later events", async (t) => {
      const store = await place(t);
      const delivered: Delivered[] = [];
      await store.open((each) => delivered.push(each));
      for (let n = 1; n <= 6; n++) {
        await store.commit(
          Array.from({ length: 1 + (n % 3) }, (_, nic) => ({ ...allocated(n), nic: `eth${nic}` }) as PoolEvent),
        );
      }
      const { history } = store;
      const idsIn = (each: Delivered) => each.events.map((_, index) => history.idOf(each, index));
      const ids = delivered.flatMap(idsIn);
      const read = async (position?: string) => {
        const all: string[] = [];
        for await (const each of history.after(position)) all.push(...idsIn(each));
        return all;
      };
      assert.deepEqual(await read(), ids, 'all');
      for (const [index, id] of ids.entries()) {
        const behind = (await read(history.positionBefore(id))).filter((each) => isNewerRecord(each, id));
        assert.deepEqual(behind, ids.slice(index + 1), `behind ${id}`);
        const live = delivered.filter((each) => each.position > history.positionBefore(id)).flatMap(idsIn);
        assert.deepEqual(
          live.filter((each) => isNewerRecord(each, id)),
          ids.slice(index + 1),
          `live, behind ${id}`,
        );
        assert.equal((await found(history, { after: id })).length, index, `before ${id}`);
        assert.ok(history.isId(id));
      }
    });

    it('reading the history with a network filter returns every event of that network, and keeps the original event IDs', async (t) => {
      const store = await place(t);
      const delivered: Delivered[] = [];
      await store.open((each) => delivered.push(each));
      for (let n = 1; n <= 40; n++) {
        const others = Array.from({ length: n % 3 }, () => ({ ...allocated(n), nic: '', hostname: 'x'.repeat(9000) }));
        const own = n % 5 === 0 ? [event({ at: n * 1000, network: 'net-b', vm_id: `vm${n}`, ip: `10.9.0.${n}` })] : [];
        await store.commit([...others, ...own, allocated(n)] as PoolEvent[]);
      }
      const { history } = store;
      const idsIn = (each: Delivered) =>
        each.events.flatMap(({ network }, index) => (network === 'net-b' ? [history.idOf(each, index)] : []));
      for (const [index, { position }] of delivered.entries()) {
        const read: string[] = [];
        for await (const each of history.after(position, { within: within({ 'net-b': 0 }, {}) })) {
          read.push(...idsIn(each));
        }
        assert.deepEqual(read, delivered.slice(index + 1).flatMap(idsIn), `after ${position}`);
      }
    });

    it('a store refuses to read its history from an unknown log position, with the error position_gone', async (t) => {
      const { history } = await written(t);
      for (const position of ['', 'x', '1']) {
        await assert.rejects(
          async () => {
            for await (const each of history.after(position)) assert.fail(each.position);
          },
          { code: 'position_gone' },
        );
      }
    });

    it('a history search does not return the events of commits that are still in progress', async (t) => {
      const store = await place(t);
      let delivered = 0;
      await store.open(({ events }) => (delivered += events.length));
      for (let n = 1; n <= 20; n++) {
        const commits = [store.commit([allocated(n), allocated(n)]), store.commit([allocated(n)])];
        const before = delivered;
        const [id = 0] = await found(store.history, {}, 1);
        assert.ok(id >= before && id <= delivered, `record ${id}, ${before} to ${delivered} were delivered`);
        await Promise.all(commits);
        assert.equal((await found(store.history, {}, 1))[0], delivered);
      }
    });

    it('a history search shows only what was committed when the search began', async (t) => {
      const store = await written(t);
      const ids: string[] = [];
      for await (const { id } of store.history.search({})) {
        await store.commit([allocated(100)]);
        ids.push(id);
      }
      assert.deepEqual(ids.map(Number), [9, 8, 7, 6, 5, 4, 3, 2, 1]);
    });
  });
}
