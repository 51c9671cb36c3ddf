/*
 * The documents of a cluster:
 *
 *   log/fence/{node}                        the word of the process that may write as this node, or "removed"
 *   log/record/{segment}/{node}/{word}/{n}  the units that a node appended together
 *   log/rollback/{node}/{word}              says that the database has lost changes, until the log does; see rollbacks.ts
 *   log/segment/{segment}                   begins a segment, ends the one before it, and names its format
 *     ------ the watch delivers all of the above
 *   archive/{segment}/{chunk}               the changes that took effect in a finished segment
 *   index/{segment}, filter/{segment}       the description and the search index of that archive
 *   join/{node}                             the address of a member that was added, which has no name until it starts
 *   node/{node}                             a running node, its clock and its digests
 *   snapshot/{segment}                      describes the state at the end of a segment
 *   state/{segment}/{chunk}                 that state
 */
export const FENCE = 'log/fence/';
export const RECORD = 'log/record/';
export const ROLLBACK = 'log/rollback/';
export const SEGMENT = 'log/segment/';
export const ARCHIVE = 'archive/';
export const INDEX = 'index/';
export const FILTER = 'filter/';
export const JOIN = 'join/';
export const NODE = 'node/';
export const SNAPSHOT = 'snapshot/';
export const STATE = 'state/';

/** The prefix of the first segment's value if a migration, instead of a node, wrote the initial state. */
export const MIGRATION = 'migration ';

const DIGITS = 10;

/** Appends a zero-padded number to a prefix, so that the names sort in numeric order. */
export function numbered(prefix: string, number: number): string {
  return prefix + String(number).padStart(DIGITS, '0');
}

/** Extracts the number that follows a prefix in a name. */
export function numberAfterPrefix(prefix: string, name: string): number {
  return Number(name.slice(prefix.length, prefix.length + DIGITS));
}

/** Appends escaped text to a prefix. Different texts always give different names, even if they contain unpaired surrogates. */
export function escapedName(prefix: string, text: string): string {
  return prefix + text.replaceAll(/[^\w-]/g, (char) => `%${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Reverses {@link escapedName}: returns the unescaped text after the prefix. */
export function textIn(prefix: string, name: string): string {
  const escaped = name.slice(prefix.length);
  return escaped.replaceAll(/%([\da-f]{4})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 16)));
}
