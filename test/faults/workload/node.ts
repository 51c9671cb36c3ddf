import { Server } from 'node:http';
import inject, { type DispatchFunc } from 'light-my-request';
import { start } from '../../../src/server/wiring/compose.ts';
import { type Config, OFFLINE } from '../../../src/config/config.ts';
import type { PoolError } from '../../../src/base/errors.ts';
import { RAISED_LIMITS } from '../../support/limit.ts';
import { Patches } from './patches.ts';

// oxlint-disable-next-line typescript/no-explicit-any -- responses of about a hundred routes
export type Json = any;

export interface Call {
  readonly method: string;
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: object | string | undefined;
}

export interface Answer {
  /** The service has closed the connection in the middle of the body. */
  readonly brokeOff?: true;
  readonly status: number;
  /** Parsed if it is JSON, and otherwise the text. */
  readonly body: Json;
}

export interface Node {
  /** Sends a request as the administrator, unless its headers have other credentials. */
  send(call: Call): Promise<Answer>;
  stop(): Promise<void>;
}

/** The secret of the token with a name. */
export const secretOf = (name: string): string => `secret-of-${name}-`.padEnd(40, '0');

const EVERY_API: Config = {
  ...OFFLINE,
  timeLimits: RAISED_LIMITS,
  initialNetwork: undefined,
  adminToken: secretOf('admin'),
  hasConsole: true,
  hasNetbox: true,
  hasOvn: true,
  metrics: undefined,
  webhookAllow: ['127.0.0.1'],
  logLevel: 'silent',
};

/**
 * Starts the service as `ippool serve` does. Requests go straight to the listener of its server, because a socket would make their
 * order depend on the kernel. Start one node at a time.
 */
export async function startNode(settings: Partial<Config>, fatal: (error: PoolError) => void): Promise<Node> {
  let handle: DispatchFunc | undefined;
  const patches = new Patches();
  patches.add(
    Server.prototype,
    'listen',
    (listen) =>
      function (this: Server, ...values: Parameters<Server['listen']>) {
        handle ??= this.listeners('request')[0] as DispatchFunc;
        return listen.apply(this, values);
      },
  );
  const running = await start({ ...EVERY_API, ...settings }, fatal).finally(() => patches.restore());
  return { send: (call) => send(handle!, call), stop: () => running.stop() };
}

async function send(handle: DispatchFunc, { method, url, headers, body }: Call): Promise<Answer> {
  const response = await inject(handle, {
    method: method as 'GET',
    url,
    headers: { authorization: `Bearer ${secretOf('admin')}`, ...headers },
    ...(body && { payload: body }),
    validate: false,
  }).catch((error: Error) => error);
  // An error in the middle of a streamed body closes the connection.
  if (response instanceof Error) {
    return { status: 500, body: `The response broke off: ${response.message}`, brokeOff: true };
  }
  response.raw.res.destroy();
  const isJson = /[/+]json/.test(String(response.headers['content-type'])) && response.payload !== '';
  return { status: response.statusCode, body: isJson ? response.json() : response.payload };
}
