import { canonicalHost } from '../../../../base/net/host-name.ts';
import type { Needle } from './file.ts';

const QUOTE = 0x22;
const DOT = 0x2e;
const CAPITAL_A = 0x41;
const CAPITAL_Z = 0x5a;
const TO_LOWER_CASE = 0x20;
/** The only character outside ASCII whose lower case is ASCII. */
const KELVIN_SIGN = '\u212a';

/** Returns the needles for a host name. Every line that has this name, in any spelling, contains at least one of them. */
export function hostnameNeedles(hostname: string): Needle[] {
  const name = canonicalHost(hostname);
  if (!/^[ -~]*$/.test(name)) return ['"hostname":']; // too many spellings
  return [inAnyCase(`"hostname":${JSON.stringify(name).slice(0, -1)}`), KELVIN_SIGN];
}

/**
 * Finds ASCII text in any case before a quote or a dot, with Horspool's algorithm. A regular expression would need the file as a string,
 * and making that takes twice as long as the search.
 *
 * @param text in lower case
 */
function inAnyCase(text: string): Needle {
  const last = text.length - 1;
  const wanted = Buffer.from(text);
  const shifts = Int32Array.from(
    { length: 256 },
    (_, byte) => last - wanted.subarray(0, last).lastIndexOf(lower(byte)),
  );
  return (data, from) => find(data, from, wanted, shifts);
}

/** @param shifts for each byte, how far the text may move on if that byte is under its end */
function find(data: Uint8Array, from: number, wanted: Uint8Array, shifts: Int32Array): number {
  const last = wanted.length - 1;
  const limit = data.length - 1;
  for (let end = (from + last) | 0; end < limit; end = (end + (shifts[data[end] ?? 0] ?? 1)) | 0) {
    const next = data[end + 1];
    if (next !== QUOTE && next !== DOT) continue;
    let count = 0;
    while (count <= last && lower(data[end - count] ?? 0) === wanted[last - count]) count++;
    if (count > last) return end - last;
  }
  return -1;
}

function lower(byte: number): number {
  return byte >= CAPITAL_A && byte <= CAPITAL_Z ? byte + TO_LOWER_CASE : byte;
}
