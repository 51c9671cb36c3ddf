import { BulkItem, NetworkAllocation } from '../../api/schemas/allocations.ts';
import type { Ignored } from '../../api/unknown-names/members.ts';
import { rowChecker } from '../../api/unknown-names/rows.ts';
import { finish } from '../../base/collections/steps.ts';
import { PoolError } from '../../base/errors.ts';
import { isObject } from '../../base/input/json.ts';
import { defined } from '../parse/input.ts';

const check = rowChecker('allocation row', BulkItem, NetworkAllocation);

/**
 * Validates a row of `allocate --from`, and moves its unknown names to `ignored`, as an import does. This is a separate module because
 * loading the schemas takes longer than most commands run.
 */
export function checkRow(
  row: unknown,
  ignored: Map<string, Ignored>,
): { readonly value: BulkItem } | { readonly problem: { readonly message: string } } {
  try {
    return finish(check(isObject(row) ? defined(row) : row, ignored));
  } catch (error) {
    if (error instanceof PoolError) return { problem: error };
    throw error;
  }
}
