import { closeSync, fstatSync, openSync, readFileSync, readSync } from 'node:fs';
import { getSystemErrorMap } from 'node:util';
import { PoolError } from '../base/errors.ts';
import { decode } from '../base/input/decode.ts';
import { fileError } from '../base/input/file-error.ts';
import { isObject, readJson } from '../base/input/json.ts';
import { MIB, SETTINGS_BYTES } from '../base/input/limits.ts';

/** Standard input is read by its descriptor, because it may be a socket, which cannot be opened by path. */
export const STANDARD_INPUT = 0;

/**
 * Reads a file, a pipe, or standard input.
 *
 * @param limit in bytes; a larger file is not read, and a pipe is not read further
 * @throws PoolError `import_refused` if it is too large; the error of the system if it cannot be read
 */
export function readUpTo(source: string | typeof STANDARD_INPUT, limit: number): Buffer {
  const descriptor = source === STANDARD_INPUT ? source : openSync(source, 'r');
  try {
    const { size } = fstatSync(descriptor);
    const chunks: Buffer[] = [];
    let total = 0;
    // A pipe has no size, and returns its data in small chunks.
    const buffer = Buffer.allocUnsafe(MIB);
    while (Math.max(size, total) <= limit) {
      const length = readSync(descriptor, buffer);
      if (length === 0) return Buffer.concat(chunks);
      chunks.push(Buffer.from(buffer.subarray(0, length)));
      total += length;
    }
    const name = source === STANDARD_INPUT ? 'Standard input' : source;
    throw fileError(name, `is larger than the limit of ${limit / MIB} MiB`);
  } finally {
    if (source !== STANDARD_INPUT) closeSync(descriptor);
  }
}

/** Reads a file of settings, templates, or a secret. @throws PoolError `usage` */
export function readSettingsText(path: string, field: string): string {
  try {
    return decode(readUpTo(path, SETTINGS_BYTES), path);
  } catch (cause) {
    throw cause instanceof PoolError
      ? new PoolError('usage', cause.message, { field }, cause)
      : readError(path, field, cause);
  }
}

/**
 * Reads a JSON file of settings. In any of its objects, `null` means not set, and a key that begins with `//` is a comment.
 *
 * @throws PoolError `usage`
 */
export function readSettingsJson(path: string, field: string): unknown {
  return withoutRemarks(readJson(readSettingsText(path, field), path));
}

function withoutRemarks(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutRemarks);
  if (!isObject(value)) return value;
  const entries = Object.entries(value).filter(([key, each]) => !key.startsWith('//') && each !== null);
  return Object.fromEntries(entries.map(([key, each]) => [key, withoutRemarks(each)]));
}

/** Returns the error for an unreadable file, with the operating system's description of the cause. */
export function readError(path: string, field: string, cause: unknown): PoolError {
  const { code, errno = 0 } = cause as NodeJS.ErrnoException;
  const reason = code === 'EISDIR' ? 'it is a folder' : (getSystemErrorMap().get(errno)?.[1] ?? 'the path is invalid');
  return new PoolError('usage', `Cannot read ${path}: ${reason}`, { field }, cause);
}

/** Whether an error of {@link readSettingsText} says that the file does not exist. */
export function isMissingFile(error: unknown): boolean {
  return ((error as Error).cause as NodeJS.ErrnoException | undefined)?.code === 'ENOENT';
}

export function readPem(file: string): Buffer | undefined {
  try {
    return readFileSync(file);
  } catch {
    return undefined;
  }
}
