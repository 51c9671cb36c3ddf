import { readFileSync } from 'node:fs';
import { request as httpRequest } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import type { Placeholders } from './placeholders.ts';

export const RECORDING = fileURLToPath(new URL('./exchanges.json', import.meta.url));

/** One client with a server of its own, which starts with an empty folder. */
export interface Session {
  readonly client: string;
  /** Arguments of the server. */
  readonly args: readonly string[];
  /** What this client sends with every request. */
  readonly headers: Readonly<Record<string, string>>;
  readonly exchanges: readonly Exchange[];
}

export interface Exchange {
  /** Method and path; may contain placeholders, as the body may. */
  readonly request: string;
  /** Sent as JSON, with its content type. */
  readonly json?: unknown;
  /** Sent as it is, without a content type. */
  readonly text?: string;
  readonly response?: Response;
}

export interface Response {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** The value of a JSON body, the text of another one; absent: the body is empty. */
  readonly body?: unknown;
}

/** The headers that clients read; the request id connects a response with the audit log. */
const HEADERS = ['content-type', 'location', 'retry-after', 'warning', 'x-request-id'];

export function readRecording(): Session[] {
  return JSON.parse(readFileSync(RECORDING, 'utf8')) as Session[];
}

/** Sends a request exactly as recorded: `fetch` would add headers of its own and resolve `..` in the path. */
export async function send(url: string, session: Session, exchange: Exchange, ids: Placeholders): Promise<Response> {
  const [method = '', ...path] = exchange.request.split(' ');
  const text = exchange.json === undefined ? exchange.text : JSON.stringify(exchange.json);
  const body = text === undefined ? undefined : ids.fill(text);
  const headers = {
    ...session.headers,
    ...(exchange.json === undefined ? {} : { 'Content-Type': 'application/json' }),
    ...(body === undefined ? {} : { 'Content-Length': Buffer.byteLength(body) }),
  };
  const { hostname, port } = new URL(url);
  return new Promise((resolve, reject) => {
    const request = httpRequest({ hostname, port, method, path: ids.fill(path.join(' ')), headers }, (response) => {
      buffer(response).then((bytes) => {
        const plain = response.headers['content-encoding'] === 'gzip' ? gunzipSync(bytes) : bytes;
        const isJson = response.headers['content-type']?.startsWith('application/json') === true;
        resolve({
          status: response.statusCode ?? 0,
          headers: Object.fromEntries(
            HEADERS.flatMap((name) => {
              const value = response.headers[name];
              return value === undefined ? [] : [[name, String(value)]];
            }),
          ),
          ...(plain.length === 0 ? {} : { body: isJson ? JSON.parse(plain.toString()) : plain.toString() }),
        });
      }, reject);
    });
    request.on('error', reject);
    request.end(body);
  });
}
