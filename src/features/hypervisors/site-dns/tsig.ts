import { createHmac, timingSafeEqual } from 'node:crypto';
import packet from 'dns-packet';
import type { Key } from './key.ts';
import { encodeDnsRecord, type Response, sized, uint } from './message.ts';

/** How far the two clocks may differ; seconds. */
const FUDGE = 300;
const BADSIG = 16;
const BADKEY = 17;
const BADTIME = 18;
const CLASS_ANY = 255;
/** How many unsigned messages may follow a signed one; RFC 8945, section 5.3.1. */
const MAX_UNSIGNED = 99;

/** Signs one request, and verifies the messages of its response, as in RFC 8945. */
export class Signer {
  readonly #key: Key;
  readonly #now: () => number;
  /** The data that the next signature covers besides its own message: the previous signature, and the unsigned messages since. */
  #covered: Buffer[] = [];
  #hasVerified = false;

  /** @param now milliseconds since 1970 */
  constructor(key: Key, now: () => number) {
    this.#key = key;
    this.#now = now;
  }

  sign(message: Buffer): Buffer {
    const { name, algorithm } = this.#key;
    const timers = Buffer.concat([uint(Math.floor(this.#now() / 1000), 6), uint(FUDGE, 2)]);
    const noError = Buffer.alloc(4);
    const mac = sized(this.#mac([message, ...this.#identity(), timers, noError]));
    this.#covered = [mac];
    const data = Buffer.concat([packet.name.encode(algorithm), timers, mac, message.subarray(0, 2), noError]);
    const record = encodeDnsRecord({ name, type: 'TSIG', class: 'ANY', ttl: 0, data: data.toString('latin1') });
    return Buffer.concat([message.subarray(0, 10), uint(1, 2), message.subarray(12), record]);
  }

  /**
   * @param isLast only the messages in the middle of a transfer may be unsigned, because the next signature covers them
   * @returns the cause and the remedy if the message cannot be trusted
   */
  verify(message: Buffer, { code, signature }: Response, isLast: boolean): string | undefined {
    const { name } = this.#key;
    if (!signature) {
      if (!this.#hasVerified || isLast || this.#covered.length > MAX_UNSIGNED) {
        return `responded with ${code} and without a signature. Check that it is the primary server, and that it has the key ${name}`;
      }
      this.#covered.push(message);
      return undefined;
    }

    const { data, offset } = signature;
    packet.name.decode(data, 0);
    const fields = data.subarray(packet.name.decode.bytes);
    const timers = fields.subarray(0, 8);
    const mac = fields.subarray(10, 10 + fields.readUInt16BE(8));
    const id = fields.subarray(10 + mac.length, 12 + mac.length);
    const rest = fields.subarray(12 + mac.length);

    const error = rest.readUInt16BE(0);
    const remedy = 'Give ippool and the server the same key file, and restart ippool';
    if (error === BADKEY) return `does not know the key ${name} with ${this.#key.algorithm} (BADKEY). ${remedy}`;
    if (error === BADSIG) return `has another secret for the key ${name} (BADSIG). ${remedy}`;

    const unsigned = [id, message.subarray(2, 10), uint(message.readUInt16BE(10) - 1, 2), message.subarray(12, offset)];
    const variables = this.#hasVerified ? [timers] : [...this.#identity(), timers, rest];
    const expected = this.#mac([...this.#covered, ...unsigned, ...variables]);
    if (mac.length !== expected.length || !timingSafeEqual(mac, expected)) {
      return 'sent a response with an invalid signature. Check that nothing between ippool and the server changes DNS messages';
    }
    if (error === BADTIME || Math.abs(this.#now() / 1000 - timers.readUIntBE(0, 6)) > FUDGE) {
      return `has a clock that differs from this host's by more than ${FUDGE} s (BADTIME). Set both clocks`;
    }

    this.#covered = [sized(mac)];
    this.#hasVerified = true;
    return undefined;
  }

  #identity(): Buffer[] {
    const { name, algorithm } = this.#key;
    return [packet.name.encode(name), uint(CLASS_ANY, 2), uint(0, 4), packet.name.encode(algorithm)];
  }

  #mac(parts: readonly Buffer[]): Buffer {
    const hmac = createHmac(this.#key.algorithm.slice('hmac-'.length), this.#key.secret);
    for (const part of parts) hmac.update(part);
    return hmac.digest();
  }
}
