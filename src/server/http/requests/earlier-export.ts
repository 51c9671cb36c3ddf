import type { Steps } from '../../../base/collections/steps.ts';
import { foldVm, isUuid } from '../../../base/uuid.ts';

// The earliest exports have no format version, so they are imported as ordinary rows. They may contain data that a new request would
// refuse.

type Row = Readonly<Record<string, unknown>>;

const fieldsOf = (row: unknown): Row => (typeof row === 'object' && row !== null ? (row as Row) : {});

/**
 * Sets `special` on a network from an export, so that it may have a special-use CIDR such as 127.0.0.0/8. An export is recognized by the
 * fields below, which only an export includes in every row.
 */
export function acceptExported(network: unknown): unknown {
  const { strategy, cooldown_policy, id } = fieldsOf(network);
  return strategy !== undefined && (cooldown_policy ?? id) !== undefined
    ? { special: true, ...fieldsOf(network) }
    : network;
}

/**
 * Finds the rows in which different spellings of one UUID have different addresses, and returns their indexes. The spellings were separate
 * owners when they were exported, and each address may be in use.
 */
export function* findSpellingTwins(allocations: readonly unknown[]): Steps<Set<number>> {
  const owners = new Map<string, number[]>();
  for (const [index, row] of allocations.entries()) {
    const { vm_id, nic, network, vrf, ip } = fieldsOf(row);
    if (typeof vm_id !== 'string' || !isUuid(vm_id) || typeof ip !== 'string') continue;
    const key = JSON.stringify([foldVm(vm_id), nic ?? '', network, vrf]);
    const indexes = owners.get(key);
    if (indexes) indexes.push(index);
    else owners.set(key, [index]);
    yield 8;
  }
  const differIn = (field: string, indexes: readonly number[]) =>
    new Set(indexes.map((index) => fieldsOf(allocations[index])[field])).size === indexes.length;
  const isTwins = (indexes: readonly number[]) =>
    indexes.length > 1 && differIn('vm_id', indexes) && differIn('ip', indexes);
  return new Set([...owners.values()].filter(isTwins).flat());
}
