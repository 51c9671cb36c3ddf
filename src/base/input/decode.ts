import { fileError, lineError } from './file-error.ts';
import { binaryProblemOf, SAVE_AS_UTF8 } from './other-kinds.ts';

export type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be' | 'windows-1252';

/** Receives warnings about how a file was read. */
export type Warn = (text: string) => void;

export interface Decoded {
  /** The text, without byte order marks, and with \n for every line break. */
  readonly text: string;
  /** Windows-1252 is a guess: any bytes are valid in it. */
  readonly encoding: Encoding;
}

const ZIP: readonly number[] = [0x50, 0x4b, 0x03, 0x04];
const BINARY = `contains binary data: if it is text, ${SAVE_AS_UTF8}`;

/** The bytes 0x80 to 0x9f of Windows-1252, which the TextDecoder of some versions of Node reads as Latin-1. */
const WINDOWS_1252 = '€\u0081‚ƒ„…†‡ˆ‰Š‹Œ\u008dŽ\u008f\u0090‘’“”•–—˜™š›œ\u009džŸ';

/**
 * Decodes a file as editors, shells, and spreadsheets save it.
 *
 * @throws PoolError `import_refused` if it is not text, or its encoding is broken
 */
export function decode(bytes: Uint8Array, file: string): Decoded {
  const other = binaryProblemOf(bytes);
  if (other !== undefined) throw fileError(file, other);
  const { text, encoding } = decodeAny(bytes, file);
  if (text.includes('\0')) throw fileError(file, BINARY);
  // Windows programs that write \r\n in text mode produce \r\r\n.
  const lines = text.includes('\r') ? text.replaceAll(/\r\r\n|\r\n?/g, '\n') : text;
  // Concatenated files may have a byte order mark on a later line.
  return { text: lines.includes('\uFEFF') ? lines.replaceAll(/^\uFEFF+/gm, '') : lines, encoding };
}

/** Decodes a file, and warns if its encoding is a guess. @throws PoolError `import_refused` */
export function decodeFile(bytes: Uint8Array, file: string, warn: Warn | undefined): string {
  const { text, encoding } = decode(bytes, file);
  if (encoding === 'windows-1252') {
    warn?.(`${file} is not UTF-8, and was read as Windows-1252. If it has another encoding, save it as UTF-8`);
  }
  return text;
}

/** Whether a file is a ZIP archive, as every .xlsx workbook is. */
export function isZip(bytes: Uint8Array): boolean {
  return startsWith(bytes, ZIP);
}

function decodeAny(bytes: Uint8Array, file: string): Decoded {
  const encoding = unicodeOf(bytes);
  try {
    return { text: new TextDecoder(encoding, { fatal: true }).decode(bytes), encoding };
  } catch {
    const damaged = new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes);
    if (damaged.includes('\0')) throw fileError(file, BINARY);
    // Fall back to Windows-1252 only if the file has no valid non-ASCII Unicode characters, because it would garble them.
    if (encoding !== 'utf-8' || /[\u0080-\uFFFC]/.test(damaged)) {
      const line = damaged.slice(0, damaged.indexOf('\uFFFD')).split(/\r\n?|\n/).length;
      const problem = `is not valid ${encoding.toUpperCase()}, so the file mixes encodings or is damaged: ${SAVE_AS_UTF8}`;
      throw lineError(file, line, problem);
    }
  }
  const text = new TextDecoder('windows-1252')
    .decode(bytes)
    .replaceAll(/[\u0080-\u009f]/g, (character) => WINDOWS_1252.charAt(character.charCodeAt(0) - 0x80));
  return { text, encoding: 'windows-1252' };
}

/** Detects the Unicode encoding. Without a byte order mark, UTF-16 is recognized by the zero in every other byte of ASCII text. */
function unicodeOf(bytes: Uint8Array): Encoding {
  if (startsWith(bytes, [0xff, 0xfe])) return 'utf-16le';
  if (startsWith(bytes, [0xfe, 0xff]) || bytes[0] === 0) return 'utf-16be';
  return bytes[1] === 0 ? 'utf-16le' : 'utf-8';
}

function startsWith(bytes: Uint8Array, start: readonly number[]): boolean {
  return start.every((byte, index) => bytes[index] === byte);
}
