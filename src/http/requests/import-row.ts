import type { Checked } from '../../api/validate.ts';
import { PoolError } from '../../errors.ts';
import type { Row } from '../../service/transfer/imports.ts';

/** What a row of an import means, or why it cannot be read. */
export function readRow<T, R>(check: (value: unknown) => Checked<T>, row: unknown, read: (row: T) => R): Row<R> {
  try {
    const checked = check(row);
    if ('problem' in checked) {
      return new PoolError('invalid_request', checked.problem.message, { field: checked.problem.field });
    }
    return read(checked.value);
  } catch (error) {
    if (error instanceof PoolError) return error;
    throw error;
  }
}
