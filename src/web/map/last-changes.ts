import type { AuditEntry, NetworkMap } from '../../client/client.ts';
import { parseRange } from '../../net/range.ts';
import { Part } from './part.ts';

const MINUTE_MS = 60_000;
const AGES = [
  ['last minute', MINUTE_MS],
  ['last hour', 60 * MINUTE_MS],
  ['last day', 24 * 60 * MINUTE_MS],
  ['last week', 7 * 24 * 60 * MINUTE_MS],
  ['earlier', Infinity],
] as const;

/**
 * Returns a copy of a map whose marks say how long ago each cell last changed.
 *
 * @param map a map that is colored by use
 * @param changes audit entries, newest first
 * @param now the time from which ages are measured
 */
export function byLastChange(map: NetworkMap, changes: readonly AuditEntry[], now: Date): NetworkMap {
  const part = new Part(map);
  const marks = Array.from(map.marks, (mark) => (mark >= '1' && mark <= '9' ? '-' : mark));
  const seen = new Set<number>();
  for (const { resource, timestamp, action } of changes) {
    const range = action.startsWith('ip_') || action.startsWith('reservation_') ? parseRange(resource) : undefined;
    if (!range || range.last < part.addressOf(0) || range.first >= part.addressOf(part.count)) continue;
    const age = AGES.findIndex(([, most]) => now.getTime() - Date.parse(timestamp) <= most);
    for (let index = part.indexOf(range.first); index <= part.indexOf(range.last); index++) {
      if (!seen.has(index)) marks[index] = String.fromCharCode(65 + age);
      seen.add(index);
    }
  }
  return { ...map, marks: marks.join(''), values: AGES.map(([name]) => name) };
}
