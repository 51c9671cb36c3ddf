import { OPERATIONS_BY_ID, type OperationId } from '../endpoints.ts';
import { bodyNamesOf, isAllocationField, queryNamesOf } from './intent.ts';
import { type Ignored, MAX_IGNORED_NAMES } from './names.ts';
import type { Operation } from '../operations/operation.ts';
import { suggestionFor } from './suggestion.ts';

/** Adds what to send instead to the first few ignored names, if they have an effect in another place or on another call. */
export function withRemedies(id: OperationId, ignored: readonly Ignored[]): Ignored[] {
  return ignored.map((each, at) =>
    at < MAX_IGNORED_NAMES && each.problem === undefined ? { ...each, remedy: remedyOf(id, each) } : each,
  );
}

function remedyOf(id: OperationId, { path, suggestion, isInUrl }: Ignored): string | undefined {
  const operation: Operation = OPERATIONS_BY_ID[id];
  const field = isInUrl ? suggestionFor(path, bodyNamesOf(operation), () => false) : undefined;
  if (field !== undefined) return `write ${field} in the body, not in the URL`;
  if (queryNamesOf(operation).includes(path)) return `write ${path} in the URL, not in the body`;
  if (id !== 'POST /api/v1/ip/allocate' || !isAllocationField(path)) return undefined;
  return suggestion === undefined ? 'to set it, use POST /api/v1/allocations' : `send it as ${suggestion}`;
}
