import { isDeepStrictEqual } from 'node:util';
import { isAllocationField } from '../../api/intent.ts';
import type { Ignored } from '../../api/names.ts';
import { describeIgnored } from '../ignored-names.ts';

/** Adds `warnings` to the response of POST /api/v1/ip/allocate if it has ignored anything, because curl shows no headers. */
export function withWarnings(allocation: object, ignored: readonly Ignored[]): object {
  // A client that sends a response back unchanged has what it asked for.
  const isSentBack = ignored.some(({ path }) => path === 'allocated_at');
  const lost = ignored.filter(
    ({ path, value }) => !isSentBack || !isDeepStrictEqual(value, Reflect.get(allocation, path)),
  );
  if (lost.length === 0) return allocation;
  const misdirected = new Set(lost.map(({ path }) => path).filter(isAllocationField));
  const warnings = [
    ...Array.from(misdirected, (name) => `${name} was ignored: to set it, use POST /api/v1/allocations`),
    ...describeIgnored(lost.filter(({ path }) => !misdirected.has(path))),
  ];
  return { ...allocation, warnings };
}
