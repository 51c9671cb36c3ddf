import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { ListingId, ProviderEvent, SyncEvent } from '../../../src/features/observed/events.ts';
import { ProviderReducer } from '../../../src/features/observed/reducer.ts';
import { listingKey, observationKey } from '../../../src/features/observed/key.ts';
import { encodeListings, splitForEvents } from '../../../src/features/observed/parts.ts';
import { finish } from '../../../src/base/collections/steps.ts';
import {
  type SyncChange,
  FORGET_MS,
  isSame,
  ListingComparison,
  SEEN_MS,
} from '../../../src/features/observed/reading.ts';
import { lastSuccess, nextSyncAt } from '../../../src/features/observed/source.ts';
import type { Resource } from '../../../src/features/observed/resource.ts';

const VMS: ListingId = { account: 'onprem:lab', region: '', kind: 'vm' };
const ORIGIN = { at: 0, actor: 'anna', request_id: 'r', provider: 'lab' };
const vm = (id: string, name = id): Resource => ({ kind: 'vm', id, name });
const COUNTS = { listings: 0, listed: 0, created: 0, updated: 0, stale: 0, reclaimed: 0 };
const syncOf = (sync: number, status: SyncEvent['status']): SyncEvent => {
  return { type: 'sync_recorded', ...ORIGIN, sync, status, began_at: sync * 1000, counts: COUNTS };
};

function start() {
  const reducer = new ProviderReducer();
  const { observed } = reducer;
  observed.apply({ type: 'provider_set', ...ORIGIN, provider_type: 'fake', settings: {}, interval_seconds: 60 });
  const source = observed.sources.get('lab') ?? assert.fail();
  const apply = (findings: Iterable<SyncChange>) =>
    [...findings].map(({ event }) => (observed.apply(event), event.type));
  /** Reads a listing, and returns the types of the events about its resources. */
  const list = (at: number, resources: Resource[], end: 'complete' | 'abandon' = 'complete') => {
    const reading = new ListingComparison(source, VMS);
    const types = [...apply(reading.add(resources, at)), ...apply(finish(reading[end](at)))];
    const block = { accounts: [VMS.account], regions: [''], kinds: [VMS.kind] };
    if (end === 'complete') {
      observed.apply({ type: 'listings_completed', ...ORIGIN, sync: at, listed_at: at, ...block });
    }
    return types;
  };
  const times = () =>
    Object.fromEntries(
      [...observed.all()].map((each) => [
        each.resource.id,
        [each.first_seen, observed.lastSeen(each), each.stale_since],
      ]),
    );
  return { reducer, observed, source, apply, list, times };
}

function restored(events: Iterable<ProviderEvent>): ProviderReducer {
  const reducer = new ProviderReducer();
  for (const event of events) reducer.apply(JSON.parse(JSON.stringify(event)) as ProviderEvent);
  return reducer;
}

describe('observed state', () => {
  it('a cloud resource that a sync finds unchanged causes no event, but its last-seen time is updated', () => {
    const { list, times, observed } = start();
    assert.equal(observed.listedAt('lab', VMS, 'vm'), undefined);
    list(1, [vm('a')]);
    assert.deepEqual(list(2, [{ name: 'a', id: 'a', kind: 'vm' }]), []);
    assert.deepEqual(times(), { a: [1, 2, undefined] });
    assert.equal(observed.listedAt('lab', VMS, 'vm'), 2);
  });

  it('after random cloud syncs, the stored discovered resources match a reference model, also after a snapshot', async () => {
    const step = fc.record({
      names: fc.dictionary(fc.constantFrom('a', 'b', 'c'), fc.constantFrom('x', 'y')),
      isComplete: fc.boolean(),
      passed: fc.constantFrom(SEEN_MS, FORGET_MS / 2),
    });
    const property = fc.property(fc.array(step), (steps) => {
      const { list, times, reducer, observed } = start();
      const model = new Map<string, [first: number, last: number, stale: number | undefined]>();
      let at = 0;
      for (const { names, isComplete, passed } of steps) {
        at += passed;
        const resources = Object.entries(names).map(([id, name]) => vm(id, name));
        list(at, resources, isComplete ? 'complete' : 'abandon');
        for (const id of Object.keys(names)) model.set(id, [model.get(id)?.[0] ?? at, at, undefined]);
        for (const [id, [first, last, stale = at]] of isComplete ? model : []) {
          if (at - stale >= FORGET_MS) model.delete(id);
          else if (!(id in names)) model.set(id, [first, last, stale]);
        }
        assert.deepEqual(times(), Object.fromEntries(model));
        for (const each of resources) {
          assert.deepEqual(observed.find(observationKey('lab', VMS, 'vm', each.id))?.resource, each);
        }
      }
      const copy = restored(reducer.snapshot());
      assert.deepEqual(copy.observed.sources, observed.sources);
      assert.equal(JSON.stringify([...copy.snapshot()]), JSON.stringify([...reducer.snapshot()]));
    });
    await fc.assert(property);
  });

  it("cloud syncs that stop before they finish update a discovered resource's last-seen time at most once an hour", () => {
    const { list } = start();
    list(0, [vm('a')], 'abandon');
    assert.deepEqual(list(SEEN_MS - 1, [vm('a')], 'abandon'), []);
    assert.deepEqual(list(SEEN_MS, [vm('a')], 'abandon'), ['resources_seen']);
  });

  it('an interrupted cloud sync resumes from its checkpoint, and does not mark resources from earlier pages as missing', () => {
    const { list, source, apply, reducer, observed } = start();
    list(1, [vm('a'), vm('b'), vm('c')]);
    observed.apply(syncOf(2, 'running'));
    const first = new ListingComparison(source, VMS);
    apply(first.add([vm('a')], 2));
    first.checkpoint = 'behind a';
    apply(first.advance(2));
    const second = new ListingComparison(
      restored(reducer.snapshot()).observed.sources.get('lab') ?? assert.fail(),
      VMS,
    );
    assert.equal(second.checkpoint, 'behind a');
    assert.deepEqual(
      [...second.add([vm('c')], 3), ...finish(second.complete(3))].map(({ event }) => event),
      [{ type: 'resources_missed', at: 3, provider: 'lab', ...VMS, ids: ['b'] }],
    );
    observed.apply(syncOf(2, 'cancelled'));
    assert.equal(new ListingComparison(source, VMS).checkpoint, undefined);
  });

  it('a snapshot of the discovered resources omits changes that are made after the snapshot was requested', () => {
    const { list, reducer } = start();
    list(1, [vm('a')]);
    const expected = [...reducer.snapshot()];
    const snapshot = reducer.snapshot();
    list(2, [vm('b')]);
    assert.deepEqual([...snapshot], expected);
  });

  it('removing a provider removes the resources that were discovered through it', () => {
    const { list, observed, reducer } = start();
    list(1, [vm('a')]);
    const { version } = observed;
    observed.apply({ type: 'provider_removed', ...ORIGIN });
    assert.deepEqual([[...observed.all()], reducer.offline.isEmpty(), observed.version > version], [[], true, true]);
  });

  it("a provider's sync history keeps the 20 most recent syncs, plus the latest successful sync if that is older", () => {
    const { observed, source } = start();
    assert.equal(nextSyncAt(source), 0);
    for (let sync = 1; sync <= 30; sync++) observed.apply(syncOf(sync, sync === 2 ? 'succeeded' : 'failed'));
    assert.deepEqual([source.syncs.length, lastSuccess(source)?.sync, nextSyncAt(source)], [21, 2, 90_000]);
  });

  it('a discovered resource gets the same key in every version of ippool', () => {
    assert.equal(observationKey('lab', VMS, 'vm', 'a'), 'res-503809c7bcce87a7');
  });

  it('when discovery checks a resource for changes, it notices reordered lists, added list items, and different object keys', () => {
    const values: object[] = [{}, { a: ['x'] }, { a: ['x', 'y'] }, { a: ['y', 'x'] }, { a: 'x' }, { constructor: 'x' }];
    for (const a of values) for (const b of values) assert.equal(isSame(a, structuredClone(b)), a === b);
  });
});

describe('parts of events', () => {
  it('a list of 20,000 discovered resource IDs is split into events of bounded size without losing any', () => {
    const ids = Array.from({ length: 20_000 }, (_, at) => `id-${at}`);
    const parts = [...splitForEvents(ids)];
    assert.deepEqual(parts.flat(), ids);
    assert.ok(parts.every((part) => JSON.stringify(part).length < 33_000));
  });

  it('the compact record of a cloud sync lists exactly the combinations of account, region, and resource kind that the sync has read', async () => {
    const names = fc.constantFrom('a', 'b', 'c');
    const listing = fc.record({ account: names, region: names, kind: fc.constantFrom('vm', 'subnet') });
    const property = fc.property(fc.uniqueArray(listing, { selector: listingKey }), (listings) => {
      const keys = [...encodeListings(listings)].flatMap(({ accounts, regions, kinds }) =>
        accounts.flatMap((account) =>
          regions.flatMap((region) => kinds.map((kind) => listingKey({ account, region, kind }))),
        ),
      );
      assert.deepEqual(keys.sort(), listings.map(listingKey).sort());
    });
    await fc.assert(property);
  });
});
