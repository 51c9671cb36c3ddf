import { open, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { StoredHours, StoredUse } from '../../../pool/network/use-by-hour.ts';
import { nextSlice } from '../../../../base/timing/time-slicer.ts';
import { Bloom } from '../../history-index/bloom.ts';
import { type CountedIndex, Indexer, mayHoldReshapes } from '../../history-index/history-index.ts';
import { BlockIndex, type StoredPlaces, type StoredTypeBlocks } from '../../history-index/block-index.ts';
import type { DomainEvent } from '../../reducers.ts';
import { indexName, ioError, type Numbered, publish } from '../folder.ts';
import { REPLACING } from '../file.ts';
import { crcMatches, seal, unseal } from '../codec/format.ts';
import { readFileLines } from '../codec/lines.ts';
import { addEvent } from './byte-ranges.ts';
import { recordIn } from './file.ts';

/*
 * The index of a segment of the history, so that most searches need not open the segment. Lines of JSON, sealed like records:
 *
 *   {"v":3,"base":120,"last_seq":4711,"from":…,"to":…,"ranges":false,"spans":[[4,"a000010","a00001f"]],
 *    "use":{"default":[490000,3,1,0]},"places":[["default",[["default",[0,1,7]]]]],"bytes":16777301,"bloom":"…","crc":"…"}
 *
 *   from, to  time of its oldest and its newest event, in milliseconds since 1970
 *   spans     address ranges of the events with an `end_ip`; the filter has only the first address of each
 *   ranges    whether there are too many to list in `spans`: any address may be in one
 *   use       what was allocated and released by hour: see core/pool/network/use-by-hour.ts
 *   places    by VRF and network, the blocks of the segment with its events: see byte-ranges.ts
 *   types     by event type, the blocks with events that have no network
 *   parts     true: a split, merge, or move is indexed under all of its networks. Without it, an index with such an event is
 *             incomplete
 *   bytes     length of the segment; if it differs, the index belongs to another file
 *   bloom     filter over every `id`, `ip`, `vm_id`, `linked_uuid`, `type`, `network`, `range` and `cidr`, base64
 *   names     true: the filter also has every `hostname` and `mac`
 *   more      true: another line follows, with further networks in `use` and `places`. Parsing a line blocks other requests
 *
 * An index that is missing, damaged or of another version is made from its segment. Version 1 had no spans, and only
 * addresses and VMs in its filter; version 2 had no use, and no places. An index without `names` and `types` still serves
 * the searches that need neither, until it has been made again.
 */

const VERSION = 3;
/** The number of lines to index before yielding to the event loop, few enough not to delay requests. */
const LINES_A_TURN = 256;
/** The maximum number of networks in `use`, and in `places`, on one line of an index. */
const NETWORKS_A_LINE = 500;
/** If `places` is larger, it begins on the second line, because a search for a VM or an address parses the first line of every index. */
const PLACES_IN_HEAD = 1000;
const NEWLINE = 0x0a;

/** The index of a segment, with the fields that identify the segment. */
export interface SegmentIndex extends CountedIndex {
  /** Number of the last record before the segment, and of the last one in it. */
  readonly base: number;
  readonly last_seq: number;
  readonly places: BlockIndex;
  readonly bytes: number;
}

/** The fields of an index that can be read from its first line alone. `use` and `places` may continue on later lines. */
export type IndexHead = Omit<SegmentIndex, 'use' | 'places'>;

interface StoredLine {
  readonly use: StoredUse;
  readonly places: StoredPlaces;
  readonly more?: true;
}

interface StoredHead extends Omit<IndexHead, 'filter' | 'names'> {
  readonly v: number;
  readonly names?: boolean;
  readonly types?: StoredTypeBlocks | undefined;
  readonly parts?: true;
  readonly bloom: string;
}

/** Reads the index of a segment without opening the segment; undefined when there is no valid one. */
export async function readIndex(dir: string, segment: Numbered): Promise<SegmentIndex | undefined> {
  const opened = await openIndex(dir, segment);
  if (!opened) return undefined;
  const use = [] as StoredHours[];
  const places = new BlockIndex([], opened.first.types);
  for (let line: StoredLine | undefined = opened.first; line; line = opened.lines.next().value) {
    use.push(...Object.entries(line.use));
    places.load(line.places);
    if (!line.more) return { ...opened.head, use, places };
    await nextSlice();
  }
  return undefined;
}

/** As {@link readIndex}, but it parses only the first line. */
export async function readIndexHead(dir: string, segment: Numbered): Promise<IndexHead | undefined> {
  return (await openIndex(dir, segment))?.head;
}

async function openIndex(dir: string, { path, seq }: Numbered) {
  try {
    const { size } = await stat(path);
    const lines = soundLinesOf(await readFile(join(dir, indexName(seq))));
    const first = lines.next().value as (StoredHead & StoredLine) | undefined;
    const filter = first && Bloom.parse(first.bloom);
    if (first?.v !== VERSION || first.base !== seq || !filter || size !== first.bytes) return undefined;
    if (!first.parts && mayHoldReshapes(filter)) return undefined;
    const { base, last_seq, from, to, ranges, spans, bytes, names = false } = first;
    return { head: { base, last_seq, from, to, ranges, spans, bytes, filter, names }, first, lines };
  } catch {
    return undefined;
  }
}

/** Yields the lines of an index file, and stops at the first damaged line. */
function* soundLinesOf(file: Buffer): Generator<StoredLine, undefined> {
  for (let from = 0, chain = 0, end = file.indexOf(NEWLINE); end >= 0; end = file.indexOf(NEWLINE, from)) {
    const sealed = unseal(file.subarray(from, end));
    if (!sealed || !crcMatches(sealed, chain)) return;
    yield sealed.value as unknown as StoredLine;
    from = end + 1;
    chain = sealed.crc;
  }
}

function* storedLinesOf({ use, places }: SegmentIndex): Generator<StoredLine> {
  if (places.size > PLACES_IN_HEAD) yield { use: {}, places: [], more: true };

  const hours = use[Symbol.iterator]();
  const blocks = places[Symbol.iterator]();
  for (let isLast = false; !isLast;) {
    const someHours = take(hours);
    const someBlocks = take(blocks);
    isLast = someHours.length < NETWORKS_A_LINE && someBlocks.length < NETWORKS_A_LINE;
    const line = { use: Object.fromEntries(someHours), places: new BlockIndex(someBlocks).stored() };
    yield isLast ? line : { ...line, more: true };
  }
}

function take<T>(items: Iterator<T>): T[] {
  const taken: T[] = [];
  for (let next = items.next(); !next.done; next = items.next()) {
    taken.push(next.value);
    if (taken.length === NETWORKS_A_LINE) break;
  }
  return taken;
}

/** Builds a segment's index and writes it durably. @throws if the signal is aborted, in which case no file is left behind */
export async function makeIndex(dir: string, segment: Numbered, signal: AbortSignal): Promise<SegmentIndex> {
  const index = await indexOf(segment, signal);
  await writeIndex(dir, index);
  return index;
}

/** Writes an index durably. The file that it describes may not have been renamed from journal to segment yet. */
export async function writeIndex(dir: string, index: SegmentIndex): Promise<void> {
  const { filter, use: _, places, ...facts } = index;
  const types = places.storedTypes();
  let head: StoredHead | undefined = { v: VERSION, ...facts, types, parts: true, bloom: await filter.text() };
  const name = indexName(facts.base);
  const temporary = join(dir, `${name}.tmp`);
  const handle = await open(temporary, REPLACING, 0o600);
  try {
    let chain = 0;
    for (const stored of storedLinesOf(index)) {
      const { line, crc } = seal(JSON.stringify({ ...head, ...stored }).slice(0, -1), chain);
      await handle.writeFile(line);
      head = undefined;
      chain = crc;
    }
    await handle.sync().catch((error: unknown) => {
      throw ioError(`sync ${temporary}`, error);
    });
  } finally {
    await handle.close();
  }
  await publish(dir, temporary, name);
}

/** Makes an index without writing it. Skips unreadable lines: searches cannot read them either. */
export async function indexOf({ path, seq }: Numbered, signal?: AbortSignal): Promise<SegmentIndex> {
  const indexer = new Indexer();
  const places = new BlockIndex();
  let commit: { readonly from: number; readonly events: DomainEvent[] } | undefined;
  let last_seq = seq;
  let bytes = 0;
  let count = 0;
  let created = 0;

  for await (const line of readFileLines(path)) {
    if (++count % LINES_A_TURN === 0) await nextSlice();
    signal?.throwIfAborted();
    bytes = line.offset + line.size;
    if (line.offset === 0) created = Date.parse(String(unseal(line.bytes)?.value.created)) || 0;

    const record = recordIn(line.bytes);
    if (!record) continue;
    last_seq = record.seq;
    indexer.add(record.event);

    commit ??= { from: line.offset, events: [] };
    commit.events.push(record.event);
    if (record.more) continue;
    for (const event of commit.events) addEvent(places, event, commit.from, bytes);
    commit = undefined;
  }

  return { base: seq, last_seq, ...indexer.index(created), places, bytes };
}
