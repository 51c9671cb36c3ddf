import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { LIMIT_MS } from '../support/limit.ts';

const HEAD_END = '\r\n\r\n';

export interface Answer {
  readonly status: number;
  readonly text: string;
  /** From the request to the last byte of the answer. */
  readonly milliseconds: number;
}

/** One keep-alive connection with one request at a time, for small responses, with little overhead. */
export class Wire {
  readonly #socket: Socket;
  readonly #host: string;
  #received = '';
  #sentAt = 0;
  #resolve: (response: Answer) => void = () => undefined;
  #reject: (error: Error) => void = () => undefined;

  private constructor(socket: Socket, host: string, timeoutMs: number) {
    this.#socket = socket;
    this.#host = host;
    socket.setEncoding('latin1').on('data', (text) => this.#receive(text.toString()));
    socket.on('error', (error) => this.#reject(error));
    socket.on('close', () => this.#reject(new Error('the server closed the connection')));
    socket.setTimeout(timeoutMs, () => socket.destroy(new Error(`no answer within ${timeoutMs} ms`)));
  }

  /** @param ca the CA of a server with TLS */
  static open(url: URL, timeoutMs = LIMIT_MS, ca?: Buffer): Promise<Wire> {
    return new Promise((resolve, reject) => {
      const address = { host: url.hostname, port: Number(url.port) };
      const socket = (ca ? connectTls({ ...address, ca }) : connect(address)).setNoDelay();
      socket.once('error', reject);
      socket.once(ca ? 'secureConnect' : 'connect', () => resolve(new Wire(socket, url.host, timeoutMs)));
    });
  }

  get isClosed(): boolean {
    return this.#socket.destroyed;
  }

  /** After it has rejected, the connection is of no use. @param path below `/api/v1` */
  ask(method: 'POST' | 'DELETE', path: string, body?: object): Promise<Answer> {
    const text = body === undefined ? '' : JSON.stringify(body);
    const head = [
      `${method} /api/v1${path} HTTP/1.1`,
      `Host: ${this.#host}`,
      'Accept: */*',
      ...(body === undefined ? [] : ['Content-Type: application/json', `Content-Length: ${text.length}`]),
      '\r\n',
    ].join('\r\n');
    return new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
      if (this.#socket.destroyed) {
        reject(new Error('the connection is closed'));
        return;
      }
      this.#sentAt = performance.now();
      this.#socket.write(head + text, 'latin1');
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(text: string): void {
    this.#received += text;
    const headEnd = this.#received.indexOf(HEAD_END);
    if (headEnd < 0) return;
    const bodyStart = headEnd + HEAD_END.length;
    const length = Number(/content-length: (\d+)/i.exec(this.#received)?.[1] ?? 0);
    if (this.#received.length < bodyStart + length) return;
    const response = { status: Number(this.#received.slice(9, 12)), text: this.#received.slice(bodyStart) };
    this.#received = '';
    this.#resolve({ ...response, milliseconds: performance.now() - this.#sentAt });
  }
}
