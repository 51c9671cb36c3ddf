import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, it, type TestContext } from 'node:test';
import { ClusterState } from '../../../../src/server/migration/cluster-state.ts';
import { FORMATS } from '../../../../src/core/store/formats.ts';
import type { HistorySearch } from '../../../../src/core/store/history.ts';
import type { DomainEvent } from '../../../../src/core/store/reducers.ts';
import type { DocumentChange } from '../../../../src/features/cluster/log/engine.ts';
import type { ArchiveFilter } from '../../../../src/features/cluster/log/history.ts';
import { admittedIn } from '../../../../src/features/cluster/log/load.ts';
import { ARCHIVE, FILTER, INDEX, numbered } from '../../../../src/features/cluster/log/names.ts';
import type { LogStoreOptions } from '../../../../src/features/cluster/log/options.ts';
import { until } from '../../../support/until.ts';
import { added, allocated } from './events.ts';
import { MemoryEngine, Shelf } from './memory-engine.ts';
import { logStore } from './node.ts';

/** Refuses large documents as etcd does, but at a size that a small test reaches. */
class LimitedEngine extends MemoryEngine {
  readonly maxDocumentBytes: number;

  constructor(shelf: Shelf, maxDocumentBytes: number) {
    super(shelf);
    this.maxDocumentBytes = maxDocumentBytes;
  }

  override async change(change: DocumentChange) {
    for (const [name, value] of change.put ?? []) {
      assert.ok(Buffer.byteLength(value) <= this.maxDocumentBytes, `${name} is too large`);
    }
    return super.change(change);
  }
}

const LIMIT = 4000;

/** Returns a text that hardly compresses. */
const noise = (seed: number, bytes: number) =>
  createHash('shake256', { outputLength: bytes }).update(String(seed)).digest('base64');
const times = <T>(length: number, make: (n: number) => T) => Array.from({ length }, (_, n) => make(n));
const inCommitsOf = (size: number, events: readonly DomainEvent[]) =>
  times(events.length / size, (n) => events.slice(n * size, (n + 1) * size));
const chunksOn = ({ documents }: Shelf) => [...documents.values()].filter(({ name }) => name.startsWith(ARCHIVE));

/** Archives commits as segment 1, and returns what a node finds after a restart. */
async function archive(t: TestContext, commits: readonly DomainEvent[][], options: Partial<LogStoreOptions> = {}) {
  const shelf = new Shelf();
  const open = async (segmentBytes: number) => {
    const store = logStore(t, new LimitedEngine(shelf, LIMIT), {
      segmentBytes,
      retentionMs: () => Infinity,
      ...options,
    });
    await store.open(() => undefined);
    return store;
  };
  const writer = await open(Infinity);
  for (const events of commits) await writer.commit(events);
  await writer.close();
  const closer = await open(1);
  await closer.commit([added('last', '192.0.2.0/24')]);
  await until('the segment is archived', () => shelf.documents.has(numbered(INDEX, 1)));
  await closer.close();
  const { history } = await open(Infinity);
  const search = async (query: HistorySearch) => {
    const events: DomainEvent[] = [];
    for await (const { event } of history.search(query)) events.push(event);
    return events;
  };
  const index = JSON.parse(shelf.documents.get(numbered(FILTER, 1))!.value.toString()) as ArchiveFilter;
  const parts = (['use', 'places', 'bloom'] as const).filter((part) => index[part]);
  return { history, search, parts, chunks: chunksOn(shelf).length };
}

describe('an archive in a database that limits the size of a document', () => {
  it("a cluster's log archive keeps two commits searchable even if they are too large to be stored together in one database value", async (t) => {
    const events = times(2, (n) => ({ ...added(`n${n}`, `10.${n}.0.0/16`), description: noise(n, 2400) }));
    const { search, parts } = await archive(t, inCommitsOf(1, events));
    assert.deepEqual(parts, ['use', 'places', 'bloom']);
    for (const event of events) assert.deepEqual(await search({ network: event.network }), [event]);
  });

  it('a cluster splits two large commits into separate chunks of its log archive only after its log format has been upgraded', async (t) => {
    const commits = times(2, (n) => [{ ...added(`n${n}`, `10.${n}.0.0/16`), description: 'x'.repeat(3000) }]);
    const older = await archive(t, commits, { format: FORMATS.kinds.log });
    const current = await archive(t, commits);
    assert.deepEqual([older.chunks, current.chunks], [1, 2]);
  });

  it("a cluster's log archive can be searched and used for usage reports even if its index has no room to list all networks", async (t) => {
    const events = times(100, (n) => allocated(`vm${n}`, `10.${n}.0.2`, { network: String(n).padStart(60, 'n') }));
    const { history, search, parts } = await archive(t, inCommitsOf(10, events));
    assert.deepEqual(parts, ['bloom']);
    for (const event of [events[0], events[99]]) assert.deepEqual(await search({ network: event.network }), [event]);
    const counted = new Set<string>();
    for await (const { use } of history.use()) for (const [network] of use) counted.add(network);
    for (const { network } of events) assert.ok(counted.has(network), network);
  });

  it("a cluster's archived history can be searched even if its Bloom filter was too large to store", async (t) => {
    const events = times(1000, (n) => allocated(`vm${n}`, `10.0.${n >> 8}.${n & 255}`, { hostname: `web${n}` }));
    const { search, parts } = await archive(t, inCommitsOf(20, events));
    assert.deepEqual(parts, ['use', 'places']);
    for (const query of [{ vm_id: 'vm7' }, { ip: '10.0.0.7' }, { hostname: 'web7' }]) {
      assert.deepEqual(await search(query), [events[7]]);
    }
  });

  it("a single server's history is written to a cluster's log archive completely, even if one commit has thousands of events", async () => {
    const shelf = new Shelf();
    const cluster = new ClusterState(new LimitedEngine(shelf, 100_000), 'memory', 'word');
    const events = times(6000, (n) => allocated(noise(n, 16), `10.0.${n >> 8}.${n & 255}`));
    await cluster.write([]);
    await cluster.writeHistory({ last: events.length, count: events.length, read: (receive) => receive([{ events }]) });
    const units = await Promise.all(chunksOn(shelf).map(({ value }) => admittedIn(value)));
    assert.deepEqual(
      units.flat().flatMap((unit) => unit.events),
      events,
    );
  });
});
