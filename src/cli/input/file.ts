import { readError, readUpTo, STANDARD_INPUT } from '../../config/input-file.ts';
import { PoolError } from '../../base/errors.ts';
import { decode } from '../../base/input/decode.ts';
import { FILE_BYTES } from '../../base/input/limits.ts';

/**
 * Reads a file, or standard input for `-`.
 *
 * @param field the flag or operand that names the file
 * @throws PoolError `usage` if it cannot be read, `import_refused` if it is too large
 */
export function readBytes(file: string, field: string, limit = FILE_BYTES): Uint8Array {
  try {
    return readUpTo(isStandardInput(file) ? STANDARD_INPUT : file, limit);
  } catch (cause) {
    throw cause instanceof PoolError ? cause : readError(file, field, cause);
  }
}

/** Reads a text file in Unicode, and converts line ends to \n. @throws PoolError `usage`, `import_refused` */
export function readText(file: string, field: string, limit = FILE_BYTES): string {
  return decode(readBytes(file, field, limit), file);
}

export function isStandardInput(file: string): boolean {
  return file === '-' || file === '/dev/stdin';
}
