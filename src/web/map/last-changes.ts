import type { AuditEntry, NetworkMap } from '../../client/client.ts';
import { parseRange } from '../../base/net/range.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../base/time-units.ts';
import { MapPart } from './part.ts';

const AGES = [
  ['last minute', MINUTE_MS],
  ['last hour', HOUR_MS],
  ['last day', DAY_MS],
  ['last week', 7 * DAY_MS],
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
  const part = new MapPart(map);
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
