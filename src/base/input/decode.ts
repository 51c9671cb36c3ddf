import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { fileError, lineError } from './file-error.ts';

const ZIP: readonly number[] = [0x50, 0x4b, 0x03, 0x04];
const BINARY =
  'contains binary data, or is UTF-16 without a byte order mark: save text as UTF-8, save a workbook as .xlsx without a password, and unpack an archive';

/**
 * Decodes a file in UTF-8, or in UTF-16 with a byte order mark. The text has no such marks, and \n for every line break.
 *
 * @throws PoolError `import_refused` if it is not text, or has another encoding
 */
export function decode(bytes: Uint8Array, file: string): string {
  const encoding = getBOMEncoding(bytes) ?? 'utf-8';
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw encodingError(bytes, encoding, file);
  }
  // UTF-16 without a mark can be valid UTF-8.
  if (text.includes('\0')) throw fileError(file, BINARY);

  // Windows programs that write \r\n in text mode produce \r\r\n.
  const lines = text.includes('\r') ? text.replaceAll(/\r\r\n|\r\n?/g, '\n') : text;
  // Concatenated files may have a byte order mark on a later line.
  return lines.includes('\uFEFF') ? lines.replaceAll(/^\uFEFF+/gm, '') : lines;
}

/** Whether a file is a ZIP archive, as every .xlsx workbook is. */
export function isZip(bytes: Uint8Array): boolean {
  return ZIP.every((byte, index) => bytes[index] === byte);
}

/** Names the first line that cannot be decoded. */
function encodingError(bytes: Uint8Array, encoding: string, file: string): Error {
  const damaged = new TextDecoder(encoding).decode(bytes);
  if (damaged.includes('\0')) return fileError(file, BINARY);

  const line = damaged.slice(0, damaged.indexOf('\uFFFD')).split(/\r\r\n|\r\n?|\n/).length;
  const remedy = 'save the file as UTF-8 (in Excel: "CSV UTF-8")';
  return lineError(file, line, `is not valid ${encoding.toUpperCase()}: ${remedy}`);
}
