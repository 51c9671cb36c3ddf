import { connect } from 'node:net';
import { addAbortSignal } from 'node:stream';
import type { Key } from './key.ts';
import {
  decodeResponse,
  type DnsRecord,
  type Response,
  sized,
  transferMessage,
  type Update,
  updateMessage,
} from './message.ts';
import { Signer } from './tsig.ts';

/** How long to wait for data from the server, in milliseconds. */
const TIMEOUT_MS = 10_000;
/** The size limit of an update. It leaves room for the signature within the 65,535 bytes of a DNS message. */
const MAX_UPDATE_BYTES = 64_000;

export interface ServerOptions {
  readonly host: string;
  readonly port: number;
  readonly key: Key;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** A client of the zones' primary server, over TCP. The message of every error names the cause and the remedy. */
export class DnsServer {
  readonly address: string;
  readonly #options: ServerOptions;

  constructor(options: ServerOptions) {
    this.address = `${options.host.includes(':') ? `[${options.host}]` : options.host}:${options.port}`;
    this.#options = options;
  }

  /** Yields the records of a zone (AXFR), one message at a time. Trust them only after the iteration has ended without an error. */
  async *transfer(zone: string, signal: AbortSignal): AsyncGenerator<readonly DnsRecord[]> {
    // A transfer begins and ends with the SOA record.
    let soas = 0;
    const isLast = ({ code, records }: Response) =>
      code !== 'NOERROR' || (soas += records.filter(({ type }) => type === 'SOA').length) >= 2;
    for await (const { code, records } of this.#exchange(transferMessage(zone), isLast, signal)) {
      if (code !== 'NOERROR') throw this.#refusal(zone, 'a transfer', code, 'allow-transfer');
      yield records;
    }
  }

  /** Sends an update that changes nothing, to find out whether the zone accepts updates. */
  async probe(zone: string, signal: AbortSignal): Promise<void> {
    const code = await this.update(zone, [], signal);
    if (code !== 'NOERROR') {
      throw this.#refusal(zone, 'updates', code, 'update-policy, and thaw the zone if it is frozen');
    }
  }

  /** @returns the code of the response, or `message too large` if nothing was sent. Unless it is NOERROR, nothing has changed */
  async update(zone: string, updates: readonly Update[], signal: AbortSignal): Promise<string> {
    const message = updateMessage(zone, updates);
    let result = 'message too large';
    if (message.length > MAX_UPDATE_BYTES) return result;
    for await (const { code } of this.#exchange(message, () => true, signal)) result = code;
    return result;
  }

  async *#exchange(request: Buffer, isLast: (response: Response) => boolean, signal: AbortSignal) {
    const signer = new Signer(this.#options.key, this.#options.now);
    const read = (message: Buffer) => {
      try {
        const response = decodeResponse(message);
        const isEnd = isLast(response);
        return { response, isEnd, distrust: signer.verify(message, response, isEnd) };
      } catch (cause) {
        throw new Error(`The DNS server ${this.address} sent a malformed response. Check --dns-server`, { cause });
      }
    };
    for await (const message of this.#send(signer.sign(request), signal)) {
      const { response, isEnd, distrust } = read(message);
      if (distrust !== undefined) throw new Error(`The DNS server ${this.address} ${distrust}`);
      yield response;
      if (isEnd) return;
    }
  }

  /** Sends a request, and yields the messages of the response until the caller stops iterating. */
  async *#send(request: Buffer, signal: AbortSignal): AsyncGenerator<Buffer> {
    const { host, port } = this.#options;
    const socket = addAbortSignal(signal, connect({ host, port, timeout: TIMEOUT_MS }));
    socket.on('timeout', () => socket.destroy(new Error(`no response within ${TIMEOUT_MS / 1000} s`)));
    socket.write(sized(request));
    try {
      let bytes = Buffer.alloc(0);
      for await (const chunk of socket) {
        bytes = Buffer.concat([bytes, chunk as Buffer]);
        while (bytes.length >= 2 && bytes.length >= 2 + bytes.readUInt16BE(0)) {
          const message = bytes.subarray(2, 2 + bytes.readUInt16BE(0));
          bytes = bytes.subarray(2 + message.length);
          yield message;
        }
      }
      throw new Error('it closed the connection');
    } catch (cause) {
      const { code, message } = cause as NodeJS.ErrnoException;
      const remedy = 'Check that it runs and accepts TCP connections from this host, and check --dns-server';
      throw new Error(`Cannot reach the DNS server ${this.address} (${code ?? message}). ${remedy}`, { cause });
    } finally {
      socket.destroy();
    }
  }

  #refusal(zone: string, what: string, code: string, setting: string): Error {
    const remedy =
      code === 'REFUSED'
        ? `Add the key ${this.#options.key.name} to the zone's ${setting}`
        : 'Check that it is the primary server of this zone and has loaded it, and check --dns-zones';
    return new Error(`The DNS server ${this.address} refuses ${what} of ${zone} (${code}). ${remedy}`);
  }
}
