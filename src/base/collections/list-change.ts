import { PoolError } from '../errors.ts';

/** Adds items to a list, and removes others. The items that it does not name stay. */
export interface ListChange<Item = string> {
  readonly add?: readonly Item[] | undefined;
  readonly remove?: readonly Item[] | undefined;
}

/** Sets single entries, or removes them with null. The entries that it does not name stay. */
export type EntryChanges = Readonly<Record<string, string | null>>;

/** Returns a list after a change. New items come last. @param keyOf gives equal items the same text */
export function changeList(
  before: readonly string[] | null | undefined,
  { add = [], remove = [] }: ListChange,
  keyOf = (item: string) => item,
): string[] {
  const items = new Map((before ?? []).map((item) => [keyOf(item), item]));
  for (const item of remove) items.delete(keyOf(item));
  for (const item of add) items.set(keyOf(item), item);
  return [...items.values()];
}

/** Returns entries after a change. An entry that gets a new value keeps its place. */
export function changeEntries(before: Iterable<readonly [string, string]>, changes: EntryChanges): [string, string][] {
  const entries = new Map(before);
  for (const [key, value] of Object.entries(changes)) {
    if (value === null) entries.delete(key);
    else entries.set(key, value);
  }
  return [...entries];
}

/** Returns a changed list. The schema of a request limits only the items that it names. @throws PoolError `invalid_request` */
export function withinLimit<Item>(items: Item[], limit: number, field: string): Item[] {
  if (items.length <= limit) return items;
  const text = `This change would exceed the limit of ${limit} entries in ${field}: remove one first`;
  throw new PoolError('invalid_request', text, { field });
}
