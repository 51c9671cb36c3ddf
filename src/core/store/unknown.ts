import { PoolError } from '../../base/errors.ts';

/** The error for data that a later version has written. */
export function unknownFormatError(what: string, name: string): PoolError {
  return new PoolError(
    'data_mismatch',
    `The data contains ${what} ${name}, which this version does not support. Nothing was changed. Use the newer ippool that wrote it`,
    { name },
  );
}
