import type { Validated } from '../../../api/validation/validate.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { PoolError } from '../../../base/errors.ts';
import type { RowOrError } from '../../../features/ipam/transfer/imports.ts';
import { validOf } from './json.ts';

/** The cost of reading a row; see {@link Steps}. */
const ROW = 30;

/** Validates and converts a row of an import. Returns the error instead of throwing it if the row is invalid. */
export function readRow<T, R>(
  check: (value: unknown) => Validated<T>,
  row: unknown,
  read: (row: T) => R,
): RowOrError<R> {
  try {
    return read(validOf(check(row)));
  } catch (error) {
    return refusalOf(error);
  }
}

/** Like {@link readRow}, for a check that may take long. */
export function* readRowStepwise<T, R>(check: Steps<Validated<T>>, read: (row: T) => R): Steps<RowOrError<R>> {
  yield ROW;
  try {
    return read(validOf(yield* check));
  } catch (error) {
    return refusalOf(error);
  }
}

function refusalOf(error: unknown): PoolError {
  if (error instanceof PoolError) return error;
  throw error;
}
