import { isObject } from '../../base/input/json.ts';
import { addressIn } from '../formats/spelling.ts';
import type { ImportBatch } from '../requests/batches.ts';
import { overlappingRows } from './overlapping-rows.ts';
import type { RowList } from '../rows/row-list.ts';

/** A hash and the position of its row share one double, which has 53 bits: 31 for the hash, and 22 for the position. */
const POSITIONS = 2 ** 22;

/**
 * Finds the groups of rows that may contradict each other, but lie in different batches, where the service would not see them
 * together. A group may also have rows that only seem alike, such as those of different VRFs; the service decides.
 */
export function* rivalsOf(allocations: RowList, batches: readonly ImportBatch[]): Generator<readonly number[]> {
  yield* withSameKey(allocations, batches);
  yield* overlappingRows(allocations, batches);
}

/** Rows that have the same address, owner, or MAC, as far as their hashes tell. */
function* withSameKey(allocations: RowList, batches: readonly ImportBatch[]): Generator<number[]> {
  const all = batches.flatMap(({ allocations: some }) => some);
  const batchOf = new Uint16Array(all.length);
  const entries = new Float64Array(3 * all.length);
  let position = 0;
  let count = 0;
  for (const [number, batch] of batches.entries()) {
    for (const index of batch.allocations) {
      for (const key of keysOf(allocations.at(index))) entries[count++] = hashOf(key) * POSITIONS + position;
      batchOf[position++] = number;
    }
  }

  let group: number[] = [];
  let hash = -1;
  const isSpread = () => batchOf[group[0] ?? 0] !== batchOf[group.at(-1) ?? 0];
  for (const entry of entries.subarray(0, count).sort()) {
    if (Math.floor(entry / POSITIONS) !== hash) {
      if (isSpread()) yield group.map((each) => all[each] ?? 0);
      group = [];
      hash = Math.floor(entry / POSITIONS);
    }
    group.push(entry % POSITIONS);
  }
  if (isSpread()) yield group.map((each) => all[each] ?? 0);
}

function keysOf(row: unknown): string[] {
  if (!isObject(row)) return [];
  const [ip, vm, nic = '', mac] = [row.ip, row.vm_id, row.nic, row.mac].map((value) =>
    typeof value === 'string' ? value.toLowerCase() : undefined,
  );
  // A VM usually has an address of each family, with one MAC.
  const family = ip?.includes(':') ? 6 : 4;
  return [
    ...(ip === undefined ? [] : [family === 6 ? (addressIn(ip) ?? ip) : ip]),
    ...(vm === undefined ? [] : [`${family} ${vm} ${nic}`]),
    ...(mac === undefined || mac === 'auto' ? [] : [`${family} ${mac}`]),
  ];
}

/** FNV-1a, cut to 31 bits. */
export function hashOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return hash >>> 1;
}
