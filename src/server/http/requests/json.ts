import { isUtf8 } from 'node:buffer';
import type { Validated } from '../../../api/validation/validate.ts';
import { PoolError } from '../../../base/errors.ts';

/** @throws PoolError `invalid_request` that names the field */
export function validOf<T>(checked: Validated<T>): T {
  if ('value' in checked) return checked.value;
  const { field, message } = checked.problem;
  throw new PoolError('invalid_request', message, { field });
}

/** @throws PoolError `invalid_json` */
export function requireUtf8(bytes: Buffer): void {
  if (!isUtf8(bytes)) throw new PoolError('invalid_json', 'The body is not valid UTF-8', { field: 'body' });
}

export function tooLarge(limit: number): PoolError {
  return new PoolError('payload_too_large', `The body is larger than ${limit} bytes`, { field: 'body', limit });
}

/** Converts an error of the body parser. */
export function bodyError(error: Error & { status?: number; type?: string }, limit: number): PoolError {
  if (error instanceof PoolError) return error;

  const { status, type } = error;
  if (status === 413) return tooLarge(limit);
  if (status === 415) {
    return new PoolError('unsupported_media_type', 'Content-Encoding must be identity, gzip, deflate, or br', {
      field: 'Content-Encoding',
    });
  }
  if (type === 'request.aborted' || type === 'stream.not.readable') {
    return new PoolError('invalid_request', 'The request was aborted', { field: 'body' });
  }
  return new PoolError('invalid_json', 'The body is not valid JSON', { field: 'body' }, error);
}
