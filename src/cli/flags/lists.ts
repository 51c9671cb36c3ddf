// A flag for a stored list adds its items, and removes those that end with a minus. `none` clears the list, and --only replaces it.
import type { ListChange } from '../../base/collections/list-change.ts';
import type { Flag } from '../parse/flag.ts';
import { flagError, type Input } from '../parse/input.ts';

export const ONLY_FLAG: Flag = {
  name: 'only',
  kind: 'switch',
  help: 'Replace each list that the command names, instead of adding to it',
};

/** For a command that sets a whole record. */
export const ONLY_GIVEN_FLAG: Flag = { ...ONLY_FLAG, help: 'Keep nothing that this command omits' };

/** The option of a call that sets a whole record. Without --only, the service keeps the omitted fields. */
export function mergingOf(input: Input): { readonly merge?: true } {
  return input.on('only') ? {} : { merge: true };
}

/** Either the whole list, or a change of single items. Both are undefined without the flag. */
interface ListUpdate {
  readonly whole?: string[];
  readonly changes?: { add?: string[]; remove?: string[] };
}

/** @throws PoolError `usage` */
export function listUpdateIn(input: Input, flag: string): ListUpdate {
  const items = input.clearableList(flag);
  if (items === undefined) return {};
  if (items.length > 1 && items.includes('none')) throw flagError(flag, 'cannot combine none with other items');

  const { add, remove } = splitRemovals(input, flag, items);
  if (items.length === 0 || input.on('only')) return { whole: items };
  return { changes: { ...(add.length > 0 && { add }), ...(remove.length > 0 && { remove }) } };
}

/** Separates the items that end with a minus, and returns them without it. @throws PoolError `usage` if there are any with --only */
export function splitRemovals(input: Input, flag: string, items: readonly string[]) {
  const add = items.filter((item) => !item.endsWith('-'));
  const remove = items.filter((item) => item.endsWith('-')).map((item) => item.slice(0, -1));
  if (remove.includes('')) throw flagError(flag, 'needs a name before the minus');
  if (remove.length > 0 && input.on('only')) {
    throw flagError(flag, `cannot remove ${remove[0]} with --only: leave it out`);
  }
  return { add, remove } satisfies ListChange;
}

/** Refuses --only without a list, because its user may expect it to clear the omitted ones. */
export function requireListForOnly(input: Input, flags: readonly Flag[]): void {
  const lists = ['nic', 'aliases', 'tags', 'labels', 'exclude', 'routes', 'fixed-macs'].filter((name) =>
    flags.some((flag) => flag.name === name),
  );
  if (input.on('only') && lists.every((name) => input.flags[name] === undefined)) {
    throw flagError('only', `needs a list to replace: ${lists.map((name) => `--${name}`).join(', ')}`);
  }
}

/** Names the fields of a record that a command has omitted, and so has kept. */
export function keptFacts(record: object, given: object): [string, string][] {
  const kept = Object.entries(record).filter(([field]) => field !== 'name' && !(field in given));
  return [['Kept', kept.map(([field, value]) => `${field}=${String(value)}`).join(', ')]];
}
