import { isDeepStrictEqual } from 'node:util';
import { isAllocationField } from '../../api/intent.ts';
import type { Ignored } from '../../api/names.ts';
import { describeIgnored } from '../ignored-names.ts';
import type { Reply } from './hook-calls.ts';

/** Adds `warnings` to the response of POST /api/v1/ip/allocate if it has ignored anything, because curl shows no headers. */
export function withWarnings({ body: allocation, warnings: unmet = [] }: Reply, ignored: readonly Ignored[]): object {
  // If a client sends an earlier response back, the fields that match the result need no warning.
  const isSentBack = ignored.some(({ path }) => path === 'allocated_at');
  const lost = ignored.filter(
    ({ path, value, problem }) =>
      !isSentBack || problem !== undefined || !isDeepStrictEqual(value, Reflect.get(allocation, path)),
  );
  if (lost.length === 0 && unmet.length === 0) return allocation;
  const unknown = lost.filter(({ problem }) => problem === undefined);
  const misdirected = new Set(unknown.map(({ path }) => path).filter(isAllocationField));
  const warnings = [
    ...unmet,
    ...Array.from(misdirected, (name) => `${name} was ignored: to set it, use POST /api/v1/allocations`),
    ...describeIgnored(lost.filter(({ path }) => !misdirected.has(path))),
  ];
  return { ...allocation, warnings };
}
