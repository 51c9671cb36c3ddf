import { PoolError } from '../../../base/errors.ts';
import { Delivery, type Deliver, type DeliverySource } from '../../../core/store/delivered.ts';
import type { DomainEvent } from '../../../core/store/reducers.ts';
import { restoredError } from '../../../core/store/unavailable.ts';
import { unpacked, unpackedEach } from './chunks.ts';
import type { Document, DocumentView } from './engine.ts';
import { ARCHIVE, INDEX, MIGRATION, numberAfterPrefix, numbered, RECORD, SEGMENT, SNAPSHOT, STATE } from './names.ts';
import { recordPosition } from './record.ts';
import type { Replica } from './replica.ts';
import type { Admitted } from './tail.ts';

/** Describes the state at the end of a segment. */
export interface LogSnapshotHead {
  /** The position at which the next segment began, or 0 for the initial state that a migration wrote. */
  readonly position: number;
  readonly digest: string;
  readonly chunks: number;
  /** The compressed size of the snapshot. */
  readonly bytes: number;
}

/** Describes the archive of a segment. It is written once a second node, if there is one, has computed the same digest. */
export interface ArchiveHead {
  /** `since` is the position at which the segment began, and `until` is the position of its last unit that took effect. */
  readonly since: number;
  readonly until: number;
  /** Times of its first and its last event; milliseconds since 1970. */
  readonly from: number;
  readonly to: number;
  readonly digest: string;
  readonly chunks: number;
  /** The total size of the segment's original records, in bytes. */
  readonly bytes: number;
  /** The size of the compressed chunks and their search index. Absent if a migration, or 1.2.0 or earlier, wrote the archive. */
  readonly stored?: number;
}

export type ArchivedUnit = readonly [position: number, events: readonly DomainEvent[]];

/** A segment as it is stored: archived, or as its records. */
type Part =
  | { readonly number: number; readonly head: ArchiveHead; readonly chunks: readonly Document[] }
  | { readonly number: number; readonly begins: Document; readonly records: readonly Document[] };

export const snapshotHeadOf = ({ value }: Document) => JSON.parse(value.toString()) as LogSnapshotHead;
export const archiveHeadOf = ({ value }: Document) => JSON.parse(value.toString()) as ArchiveHead;

/** The state at the end of a segment, as it is stored. */
interface Snapshot {
  readonly number: number;
  readonly head: LogSnapshotHead;
  readonly chunks: readonly Document[];
}

/** All stored data needed to rebuild the current state. It is read in full before any of it is applied, so a failed read can be retried. */
export interface StoredLog {
  readonly snapshot: Snapshot | undefined;
  readonly parts: readonly Part[];
}

/** Reads the newest trusted snapshot and the log after it. @throws EngineError; PoolError `data_corrupt`, `data_mismatch` */
export async function readAll(view: DocumentView): Promise<StoredLog> {
  const snapshot = await readSnapshot(view);
  return { snapshot, parts: await readParts(view, (snapshot?.number ?? 0) + 1) };
}

/** Loads the stored data into an empty replica. */
export async function applyAll({ snapshot, parts }: StoredLog, replica: Replica, deliver: Deliver): Promise<void> {
  if (snapshot) {
    const { position, digest } = snapshot.head;
    for await (const events of unpackedEach<DomainEvent>(snapshot.chunks)) {
      deliver(new Delivery(position, 'replay', events));
    }
    replica.restore(snapshot.number, position, digest);
  }
  await applyParts(parts, replica, 'replay');
}

/**
 * Returns the trusted snapshots, oldest first. A snapshot may come from a node with a wrong state, so it is trusted only once its segment
 * has been archived with the same digest.
 */
export async function snapshotsIn(view: DocumentView): Promise<Pick<Snapshot, 'number' | 'head'>[]> {
  const trusted: Pick<Snapshot, 'number' | 'head'>[] = [];
  for (const document of await view.list(SNAPSHOT)) {
    const number = numberAfterPrefix(SNAPSHOT, document.name);
    const head = snapshotHeadOf(document);
    const archive = await view.get(numbered(INDEX, number));
    // Retention deletes an archive together with its segment's start document. If both are gone, the segment was once archived.
    const isTrusted = archive
      ? archiveHeadOf(archive).digest === head.digest
      : (await view.get(numbered(SEGMENT, number))) === undefined;
    if (isTrusted) trusted.push({ number, head });
  }
  return trusted;
}

/** @throws PoolError `data_mismatch` while a migration is writing the initial state, or if a migration was interrupted */
async function readSnapshot(view: DocumentView): Promise<Snapshot | undefined> {
  for (const { number, head } of (await snapshotsIn(view)).reverse()) {
    const chunks = await view.list(`${numbered(STATE, number)}/`);
    if (chunks.length === head.chunks) return { number, head, chunks };
    // This snapshot is damaged. The previous snapshot and the archives after it lead to the same state.
  }
  const first = await view.get(numbered(SEGMENT, 1));
  if (first?.value.toString().startsWith(MIGRATION) !== true) return undefined;
  throw new PoolError(
    'data_mismatch',
    'The state of the cluster is incomplete: run ippool migrate again and let it finish',
  );
}

/** Reads the segments from number `from` on, each as an archive or as records. @throws PoolError `data_corrupt` */
export async function readParts(view: DocumentView, from: number): Promise<Part[]> {
  const [begins, heads] = await Promise.all([
    view.list(SEGMENT, numbered(SEGMENT, from)),
    view.list(INDEX, numbered(INDEX, from)),
  ]);

  const last = begins.at(-1);
  const parts: Part[] = [];
  for (let number = from; last && number <= numberAfterPrefix(SEGMENT, last.name); number++) {
    const head = heads.find(({ name }) => numberAfterPrefix(INDEX, name) === number);
    const begin = begins.find(({ name }) => numberAfterPrefix(SEGMENT, name) === number);
    if (head) {
      parts.push({
        number,
        head: archiveHeadOf(head),
        chunks: await view.list(`${numbered(ARCHIVE, number)}/`),
      });
    } else if (begin) {
      const records = await view.list(`${numbered(RECORD, number)}/`);
      parts.push({ number, begins: begin, records: records.sort((a, b) => a.position - b.position) });
    } else {
      throw new PoolError('data_corrupt', `The log has no segment ${number}: restore the cluster from a backup`);
    }
  }
  return parts;
}

/**
 * Applies stored segments to a replica.
 *
 * @param source if undefined, records that this process wrote settle their pending commits
 * @returns whether an archive was applied; an archive does not reveal the outcome of this process's pending commits
 * @throws PoolError `store_unavailable` when the stored log differs from the changes that the replica has already applied
 */
export async function applyParts(parts: readonly Part[], replica: Replica, source?: DeliverySource): Promise<boolean> {
  let isBlind = false;
  if (replica.number > 0 && !(await isContinued(parts[0], replica))) throw restoredError();
  for (const part of parts) {
    if ('head' in part) {
      for await (const units of unpackedEach<ArchivedUnit>(part.chunks)) {
        replica.archived(units.map(admittedOf), source ?? 'other');
      }
      replica.endArchived(part.number, part.head.digest);
      isBlind = true;
      continue;
    }
    const known = replica.position;
    if (part.number > replica.number) replica.begin(part.number, part.begins);
    for (const record of part.records) if (record.position > recordPosition(known)) replica.record(record, source);
  }
  return isBlind;
}

/**
 * Whether the database lacks records that a replica has applied. It may also have gone back by other documents alone, such as those that
 * the nodes renew every few seconds, and that is no loss.
 */
export async function hasLostChanges(view: DocumentView, replica: Replica): Promise<boolean> {
  const open = replica.segments.at(-1);
  if (!open) return false;

  const { number, newest } = open;
  const stored = await view.get(newest.name);
  if (stored) return !isSame(stored, newest);

  const index = await view.get(numbered(INDEX, number));
  if (index) {
    const chunks = await view.list(`${numbered(ARCHIVE, number)}/`);
    return !(await isContinued({ number, head: archiveHeadOf(index), chunks }, replica));
  }

  // If only later segments are left, this one has expired while the node was away.
  const [oldest] = await view.list(SEGMENT);
  return !oldest || numberAfterPrefix(SEGMENT, oldest.name) <= number;
}

/** Whether the stored copy of the replica's open segment is consistent with what the replica has already applied. */
async function isContinued(part: Part | undefined, replica: Replica): Promise<boolean> {
  const open = replica.segments.at(-1);
  if (!open || !part) return false;
  if (!('head' in part)) return [part.begins, ...part.records].some((stored) => isSame(stored, open.newest));

  const { last } = open;
  if (part.head.since !== open.since || last === undefined) return part.head.since === open.since;
  for (const { value } of part.chunks) {
    if ((await admittedIn(value)).some(({ position }) => position === last)) return true;
  }
  return false;
}

function isSame(a: Document, b: Document): boolean {
  return a.name === b.name && a.position === b.position && a.value.equals(b.value);
}

/** Decodes the commits in a chunk of an archive. */
export async function admittedIn(chunk: Buffer): Promise<Admitted[]> {
  return (await unpacked<ArchivedUnit>(chunk)).map(admittedOf);
}

function admittedOf([position, events]: ArchivedUnit): Admitted {
  return { position, events };
}
