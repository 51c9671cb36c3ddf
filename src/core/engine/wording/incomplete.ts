import { PoolError } from '../../../base/errors.ts';

/**
 * Returns the error for a request that takes several commits, and has failed after the first. A client could otherwise assume that a
 * refusal has changed nothing. Errors other than a PoolError are returned as they are.
 *
 * @param progress a sentence, without its period, that says what is done and how to continue
 */
export function asIncomplete(error: unknown, progress: string, details: object = {}): unknown {
  if (!(error instanceof PoolError)) return error;
  const text = `${progress}. ${error.message}`;
  return new PoolError(error.code, text, { ...error.details, ...details, is_incomplete: true }, error);
}
