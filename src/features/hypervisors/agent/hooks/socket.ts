import { once } from 'node:events';
import { mkdirSync, rmSync, statSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { connect } from 'node:net';
import { dirname } from 'node:path';
import { text } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import { PoolError } from '../../../../base/errors.ts';

/** What a hook says in its headers. Users keep their copies of the hooks, so the names of the headers never change. */
export interface HookHeaders {
  /** Whether the hook states no version, as those of 0.1.0 do. */
  readonly isOutdated: boolean;
  /** Whether the hook has a permit from `ippool force` for this start. The permit outlives a restart of the agent. */
  readonly isForced: boolean;
  /** Whether the hook has found a managed save of a libvirt domain that resumes. */
  readonly hasManagedSave: boolean;
  /** Whether libvirt has stopped a domain before it called the hook `started`. */
  readonly isFailedStart: boolean;
}

/** Handles a request: it receives the request's body, and returns the response's body. If it throws, the user sees the error's message. */
export type Handler = (body: string, headers: HookHeaders) => string | Promise<string>;

/** The handlers, keyed by method and path, such as `GET /status`. */
export type Routes = Readonly<Record<string, Handler>>;

/**
 * Serves hooks over HTTP on a Unix socket that only the agent's own user can open. Responses are plain text, so that a shell script
 * needs no parser: 200 with the result, or 409 with the reason for a refusal.
 *
 * @throws PoolError `usage` if the socket cannot be created; `data_locked` if another agent listens on it
 */
export async function serveSocket(path: string, routes: Routes): Promise<{ close(): Promise<void> }> {
  if (await isListening(path)) {
    throw new PoolError('data_locked', `Another agent listens on ${path}. Stop it, or configure another socket`);
  }
  const server = createServer((request, response) => {
    void answer(request, routes).then(([status, body]) => {
      response.writeHead(status, { 'Content-Type': 'text/plain; charset=utf-8', Connection: 'close' }).end(body);
    });
  });
  try {
    await listen(server, path);
  } catch (error) {
    const message = `Cannot listen on ${path}: ${(error as Error).message}. Run the agent as root, or configure another socket`;
    throw new PoolError('usage', message, { field: 'socket' }, error);
  }
  return {
    async close() {
      await once(server.close(), 'close');
    },
  };
}

async function answer(request: IncomingMessage, routes: Routes): Promise<[status: number, body: string]> {
  const route = `${request.method ?? ''} ${request.url ?? ''}`;
  const handler = routes[route];
  if (!handler) return [404, `The agent does not know ${route}. Run ippool setup again to update the hook`];
  try {
    const says = (header: string) => request.headers[header] === 'yes';
    const headers = {
      isOutdated: request.headers['x-hook-version'] === undefined,
      isForced: says('x-forced'),
      hasManagedSave: says('x-managed-save'),
      isFailedStart: says('x-failed-start'),
    };
    const body = await text(request);
    if (await hasHungUp(request)) return [409, 'The hook has stopped waiting'];
    return [200, await handler(body, headers)];
  } catch (error) {
    return [error instanceof SyntaxError ? 400 : 409, (error as Error).message];
  }
}

/**
 * Whether the hook has given up, as it does while the agent is paused. Its request is then outdated: a forced start would take the VM from
 * a host that has started it since. A hook that gets no answer leaves a note about a forced start or a stop instead.
 */
async function hasHungUp({ socket }: IncomingMessage): Promise<boolean> {
  // A closed connection is noticed only after the request has been read, so let the event loop poll for I/O once more.
  await setImmediate();
  await setImmediate();
  return !socket.readable;
}

async function listen(server: Server, path: string): Promise<void> {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  // An agent that was killed leaves its socket behind.
  if (statSync(path, { throwIfNoEntry: false })?.isSocket()) rmSync(path);
  // `listen` creates the socket before it returns, so with this umask no other user can connect, even for a moment.
  const umask = process.umask(0o177);
  try {
    server.listen({ path, backlog: 4096 });
  } finally {
    process.umask(umask);
  }
  await once(server, 'listening');
}

async function isListening(path: string): Promise<boolean> {
  const socket = connect(path);
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}
