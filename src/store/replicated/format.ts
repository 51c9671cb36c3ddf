import { PoolError } from '../../errors.ts';
import type { Document } from './engine.ts';

/**
 * The newest format of the log that this version knows. A format consists of the rule, the records, and the types of events; it
 * never changes once it is released. Each segment names its own: a new one is used as soon as all nodes know it.
 *
 *   1  networks and addresses
 *   2  the same rule and records; events of containers, tokens, tenants, and sessions
 *   3  the same; events of webhooks, of the cluster itself, of plans and renumberings, and of networks in the place of others
 *   4  the same; events of providers and of what they report, and of drift
 *   5  the same; events of proposals, their policies, and their calls
 *   6  the same; events of hosts
 *   7  the same; allocations may have `epoch`. Every node holds a served address that expires, names no host, or is reserved
 *   8  the same; allocations may have `linked_uuid`
 *   9  the same; events about the guests of hosts, and the metadata that compose/log-formats.ts lists
 */
export const FORMAT = 9;

/** The value of the document that begins a segment. @param word of the process that put it */
export function segmentText(word: string, format: number): string {
  return `${word} ${format}`;
}

/** The format of a segment. */
export function formatOf({ value }: Pick<Document, 'value'>): number {
  const text = value.toString();
  return Number(text.slice(text.lastIndexOf(' ') + 1));
}

/** @param what the cluster has */
export function newerVersionError(what: string): PoolError {
  return new PoolError(
    'data_mismatch',
    `The cluster contains ${what}, which this version does not support. Use the newer ippool that wrote it`,
  );
}
