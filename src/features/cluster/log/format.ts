import { PoolError } from '../../../base/errors.ts';
import { FORMATS, NEWEST } from '../../../core/store/formats.ts';
import type { Document } from './engine.ts';

/**
 * The newest format of the log that this version knows. A format consists of the rule, the records, and the types of events; it
 * never changes once it is released. Each segment names its own: a new one is used only after all nodes know it.
 */
export const FORMAT: number = NEWEST.log;

/**
 * The oldest format in which this version writes. It reads every older one, but raises the log before its first commit, so that no use
 * case has to work without the fields of this format. The previous release writes it too, and refuses any newer one.
 */
export const OLDEST_WRITTEN: number = FORMATS.roster.log;

/** Returns the value of the document that begins a segment. @param word the fence word of the process that writes it */
export function segmentText(word: string, format: number): string {
  return `${word} ${format}`;
}

/** The format of a segment. */
export function segmentFormatOf({ value }: Pick<Document, 'value'>): number {
  const text = value.toString();
  return Number(text.slice(text.lastIndexOf(' ') + 1));
}

/** @param what describes the unsupported data that the cluster contains */
export function newerClusterError(what: string): PoolError {
  return new PoolError(
    'data_mismatch',
    `The cluster contains ${what}, which this version does not support. Use the newer ippool that wrote it`,
  );
}
