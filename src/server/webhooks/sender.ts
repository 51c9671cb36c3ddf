import { createHmac } from 'node:crypto';
import type { Agent, IncomingMessage } from 'node:http';
import { parseAddress } from '../../base/net/address.ts';
import type { Targets } from './target.ts';

/** A message to a webhook. Each retry sends it again unchanged. */
export interface Message {
  /** The ID is the same in every attempt, so that the receiver can detect duplicates. */
  readonly id: string;
  /** JSON. */
  readonly body: string;
}

/** A response other than 2xx. */
export class WebhookRefusal extends Error {
  readonly status: number;
  /** The delay from the Retry-After header, or undefined if the response asks for no delay. */
  readonly retryAfterMs: number | undefined;

  constructor(status: number, retryAfterMs?: number) {
    super(`it responded with ${status}${status >= 300 && status < 400 ? ': redirects are not followed' : ''}`);
    this.status = status;
    this.retryAfterMs = retryAfterMs;
  }
}

export interface SenderOptions {
  readonly targets: Targets;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  readonly userAgent: string;
  /** The timeout for the complete response, in milliseconds. */
  readonly timeoutMs?: number;
}

const TIMEOUT_MS = 10_000;
/** The connection is closed if a response has more bytes than this, because its body is never used. */
const MAX_RESPONSE = 64 * 1024;
const PREFIX = 'whsec_';

/** Sends signed messages (https://github.com/standard-webhooks/standard-webhooks/blob/main/spec/standard-webhooks.md). */
export class WebhookSender {
  readonly #options: SenderOptions;
  readonly #agents: Record<string, Agent> = {};

  constructor(options: SenderOptions) {
    this.#options = options;
  }

  /** Resolves when the receiver has confirmed the message. @throws Error with the reason, which never contains the secret */
  async send(url: string, secret: string, { id, body }: Message): Promise<void> {
    const { targets, now, userAgent, timeoutMs = TIMEOUT_MS } = this.#options;
    const target = new URL(url);
    const host = target.hostname.replace(/^\[(.*)\]$/, '$1');
    const refused = parseAddress(host) && targets.refusal(host, host);
    if (refused !== undefined) throw new Error(refused);

    const timestamp = String(Math.floor(now() / 1000));
    const headers = {
      'Content-Type': 'application/json',
      'Content-Length': Buffer.byteLength(body),
      'User-Agent': userAgent,
      'webhook-id': id,
      'webhook-timestamp': timestamp,
      'webhook-signature': signatureOf(secret, `${id}.${timestamp}.${body}`),
    };

    // Loaded only here, because most servers never need TLS.
    const http =
      target.protocol === 'https:' ? process.getBuiltinModule('node:https') : process.getBuiltinModule('node:http');
    const agent = (this.#agents[target.protocol] ??= new http.Agent({ keepAlive: true }));
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const request = http.request(target, {
        method: 'POST',
        headers,
        agent,
        lookup: targets.lookup,
        signal: AbortSignal.timeout(timeoutMs),
      });
      request.once('response', resolve).once('error', reject).end(body);
    });

    // The body is discarded, but it must be read so that the connection can be reused.
    let length = 0;
    response
      .on('error', () => undefined)
      .on('data', (chunk: Buffer) => {
        length += chunk.length;
        if (length > MAX_RESPONSE) response.destroy();
      });

    const { statusCode = 0 } = response;
    if (statusCode >= 200 && statusCode < 300) return;
    throw new WebhookRefusal(statusCode, delayOf(response.headers['retry-after'], now()));
  }

  close(): void {
    for (const agent of Object.values(this.#agents)) agent.destroy();
  }
}

/** Retry-After is a number of seconds, or a date (RFC 9110, section 10.2.3). @returns milliseconds */
function delayOf(retryAfter = '', now: number): number | undefined {
  const delay = /^\d+$/.test(retryAfter) ? Number(retryAfter) * 1000 : Date.parse(retryAfter) - now;
  return delay > 0 ? delay : undefined;
}

function signatureOf(secret: string, text: string): string {
  const key = Buffer.from(secret.slice(PREFIX.length), 'base64');
  return `v1,${createHmac('sha256', key).update(text).digest('base64')}`;
}
