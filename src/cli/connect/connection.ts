/*
 * This folder gives a command its API client. target.ts chooses the `ConnectionTarget` (a server or a data folder, and a token) from the
 * flags, the environment, and the saved login (login.ts), and client-tls.ts chooses the certificates. `connect` then returns a
 * `ClientConnection`. For a data folder, it runs the service in this process, so a command uses the same client in both cases.
 *
 * new-login.ts implements `ippool login`, and login-nodes.ts lets a login follow a cluster. unreachable.ts and missing-home.ts explain a
 * failed connection.
 */

import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { ApiError, Client } from '../../client/client.ts';
import { canLearnFrom } from '../../client/known-nodes.ts';
import { nodeFetch } from '../../client/node-fetch.ts';
import { nodeStateIn } from '../../config/node-folder.ts';
import { setIn } from '../../config/environment.ts';
import type { Raw } from '../../config/setting-values.ts';
import { PoolError } from '../../base/errors.ts';
import { clientTls } from './client-tls.ts';
import type { Command } from '../command.ts';
import type { Io } from '../io.ts';
import type { OutputStream } from '../output/output.ts';
import { chosenBy, ignoredUrlWarning, targetOf } from './target.ts';

export interface ClientConnection {
  readonly client: Client;
  close(): Promise<void>;
}

interface ConnectOptions {
  readonly missingFolder: Command['missingFolder'];
  /** Called when the process must end at once, because the disk failed. */
  readonly fatal: (error: unknown) => void;
  /** Receives the warnings in responses, and those about the choice of the service. */
  readonly onWarning: (text: string) => void;
}

/** How long to wait for the lock of a data folder before telling the user about the wait. */
const NOTICE_MS = 1000;

/**
 * Connects to the service, or opens a data folder in this process.
 *
 * @throws PoolError `usage`, `data_mismatch`, or the reason why the folder cannot be opened
 */
export async function connect(
  flags: Raw,
  { env, stderr }: Io,
  { missingFolder, fatal, onWarning }: ConnectOptions,
): Promise<ClientConnection> {
  const target = targetOf(flags, env);
  const { server, db, token, actor, login } = target;
  const traceparent = callersTrace(env);

  if (db === undefined) {
    const warning = ignoredUrlWarning(target, flags, env);
    if (warning !== undefined) onWarning(warning);
    const fetch = server.startsWith('unix:') ? undefined : nodeFetch(undefined, clientTls(flags, env, login));
    let checked: Promise<void> | undefined;
    const beforeChange = () => (checked ??= versionOf(connection.client).then(refuseOldService));
    const options = { server, token, actor, traceparent, resendsOnce: true, beforeChange, onWarning };
    // Fail over to the login's other nodes only if the user has named no server, because a user who names a server wants exactly that node.
    const connection: ClientConnection =
      login && fetch && canLearnFrom(server) && chosenBy(flags, env) === undefined
        ? (await import('./login-nodes.ts')).connectToLogin(login, { ...options, fetch })
        : { client: new Client({ ...options, fetch }), close: () => Promise.resolve() };
    return connection;
  }

  refuseNodeFolder(db);
  const isMissing = !existsSync(db) || isEmptyFolder(db);
  if (isMissing && missingFolder === undefined) {
    throw new PoolError(
      'data_mismatch',
      `${db} is not a data folder: check the path, or create it with network add, import, or token create`,
      {
        dir: db,
      },
    );
  }

  const [{ openFolder }, { fetchOf }] = await Promise.all([
    import('../../server/wiring/compose.ts'),
    import('../../server/wiring/in-process.ts'),
  ]);
  const isTemporary = isMissing && missingFolder === 'empty'; // a read-only command must not create the folder
  const { handle, close } = await withNotice(stderr, db, () => openFolder(isTemporary ? undefined : db, fatal));
  const fetch = fetchOf((request, response) => void handle(request, response));
  return {
    client: new Client({ server: 'http://localhost', actor, traceparent, fetch, onWarning }),
    close,
  };
}

function versionOf(client: Client): Promise<string | undefined> {
  return client.health().then(
    ({ version }) => version,
    (error: unknown) => {
      // The change itself gets the better answer from a service that is not ready.
      if (error instanceof ApiError) return undefined;
      throw error;
    },
  );
}

/** A service before 2.0.0 ignores the fields that it does not know, and so would clear what a command means to keep. */
export function refuseOldService(version = ''): void {
  if (/^[01]\./.test(version)) {
    throw new PoolError('usage', `Nothing was changed, because the service runs ippool ${version}: upgrade it first`);
  }
}

/** Adds the settings of this host's agent to the flags of a command that uses them, unless a flag, a variable, or a login chooses the service. */
export async function withAgentSettings(
  { usesAgentSettings }: Command,
  flags: Raw,
  env: NodeJS.ProcessEnv,
): Promise<{ readonly flags: Raw; readonly notice?: string }> {
  if (!usesAgentSettings) return { flags };
  const { server, login } = targetOf(flags, env);
  if (login || chosenBy(flags, env) !== undefined) return { flags };
  // Most machines have no agent, and reading its settings loads the schema library.
  if (!existsSync((await import('../setup/files.ts')).SETTINGS_FOLDER)) return { flags };
  const { agentTarget, localAgent } = await import('./agent-target.ts');
  const agent = localAgent();
  // No notice is needed if the agent uses the default address without a token, as it does after a first setup.
  if (!agent || (agent.server === server && agent.token_file === undefined)) return { flags };
  if (usesAgentSettings === 'unless-local' && (await (await import('./identify.ts')).mayBeService(server))) {
    return { flags };
  }
  return agentTarget(agent, flags, env);
}

/** Calls `open`. If that takes long, tells the user at a terminal that it is waiting for another process to release the folder. */
async function withNotice<T>(stderr: OutputStream, db: string, open: () => Promise<T>): Promise<T> {
  const notice = setTimeout(() => {
    if (stderr.isTTY === true) stderr.write(`Waiting for another ippool process to finish with ${db} …\n`);
  }, NOTICE_MS);
  return open().finally(() => clearTimeout(notice));
}

/** Refuses the folder of a cluster's node, which would look like an empty pool. A single server's journal beside a new node still opens. */
function refuseNodeFolder(db: string): void {
  const state = nodeStateIn(db);
  if (state === undefined || (state === 'new' && existsSync(join(db, 'LOCK')))) return;
  const text = `${db} is the folder of a cluster node, which keeps its data in etcd: use --server with the URL of a running node instead of --db`;
  throw new PoolError('data_mismatch', text, { dir: db });
}

function isEmptyFolder(path: string): boolean {
  return statSync(path).isDirectory() && readdirSync(path).length === 0;
}

/** Returns the W3C trace context that the calling program has passed in TRACEPARENT. */
function callersTrace(env: NodeJS.ProcessEnv): string | undefined {
  const header = setIn(env, 'TRACEPARENT');
  return header !== undefined && /^[\w-]+$/.test(header) ? header : undefined;
}
