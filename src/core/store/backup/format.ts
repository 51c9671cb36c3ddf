import { PoolError } from '../../../base/errors.ts';
import { FORMAT_VERSION } from '../journal/codec/format.ts';
import type { DomainEvent } from '../reducers.ts';

/*
 * A backup is a text with one JSON object per line, compressed with gzip (RFC 1952), so that zcat, jq, and grep read it:
 *
 *   {"v":1,"backup":"ippool","events":6,"position":"0000000000004711","created":"2026-…","application":"0.1.0",
 *    "families":["pool","access"],"crc":"5f1c…"}
 *   {"state":[{"type":"network_added",…},{"type":"ip_allocated",…}],"crc":"8d02…"}
 *   {"history":[["0000000000000001",[{"type":"network_added",…}]],…],"crc":"…"}
 *   {"end":{"state":2,"history":4711},"crc":"…"}
 *
 *   v            version of these lines; a larger one than ours is refused. Every version that was ever released stays readable
 *   events       format of the events, as in journal/codec/format.ts; a larger one is refused, too
 *   position     of the last change included in the state; see position.ts
 *   created      when the backup began
 *   application  the version of ippool that wrote it; for people
 *   families     names of the event families that have events in the state
 *   state        the shortest history that leads to the state; any number of lines
 *   history      every commit that was kept, up to the position, oldest first: its own position, and its events. Any number of
 *                lines, after those of the state; none when the backup has no history
 *   end          how many events the state and the history have. Without it, the backup is incomplete
 *   failed       instead of `end`: why the backup could not be completed
 *   crc          CRC-32 over the bytes of the line before `,"crc"`, continued from the crc of the line before
 */

export const BACKUP_VERSION = 1;

export interface BackupHead {
  readonly position: string;
  /** When the backup began, in RFC 3339 format. */
  readonly created: string;
  readonly application: string;
  readonly families: readonly string[];
}

/** Events that were committed together, with their position. */
export type BackupCommit = readonly [position: string, events: readonly DomainEvent[]];

export interface BackupCounts {
  /** The number of events in the state; `history` is the number in the history. */
  readonly state: number;
  readonly history: number;
}

export function headLine({ position, created, application, families }: BackupHead): object {
  return { v: BACKUP_VERSION, backup: 'ippool', events: FORMAT_VERSION, position, created, application, families };
}

/**
 * Parses the first line of a backup. Returns undefined if it is not a backup's header.
 *
 * @throws PoolError `data_mismatch` when a later version wrote it
 */
export function parseBackupHead(value: Record<string, unknown>, file: string): BackupHead | undefined {
  const { v, backup, events, position, created, application, families } = value;
  if (backup !== 'ippool') return undefined;
  if (!(Number(v) <= BACKUP_VERSION) || !(Number(events) <= FORMAT_VERSION)) {
    const text = `${file} was written by ippool ${String(application)}, in a format that this version does not know: restore it with that version or a later one`;
    throw new PoolError('data_mismatch', text, { file, version: v, events });
  }
  const isComplete = typeof position === 'string' && Array.isArray(families);
  if (!isComplete) return undefined;
  return { position, created: String(created), application: String(application), families: families as string[] };
}
