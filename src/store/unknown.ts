import { PoolError } from '../errors.ts';

/** The error for data that a later version has written. */
export function unknownFormatError(what: string, name: string): PoolError {
  return new PoolError(
    'data_mismatch',
    `The data holds ${what} ${name}, which this ippool does not know. Nothing was changed. Start it with the newer ippool that wrote it`,
    { name },
  );
}
