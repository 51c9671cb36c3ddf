import { resolve } from 'node:path';
import { serviceUrlOf } from '../../base/net/listen-host.ts';
import { autoCaIn } from '../../config/auto-tls.ts';
import { setIn, withoutLineEnd } from '../../config/environment.ts';
import type { Raw } from '../../config/load.ts';
import { PoolError } from '../../base/errors.ts';
import { serverOfContainer } from '../../base/process/container.ts';
import { isLoginFor, isSameServer, readLogin, type SavedLogin, usableLogin } from './login.ts';

/** Where a command finds the service. */
export interface ConnectionTarget {
  readonly server: string;
  /** A data folder to use instead of the server. */
  readonly db: string | undefined;
  readonly token: string | undefined;
  readonly actor: string | undefined;
  /** The user's login, if it is for this server. */
  readonly login?: SavedLogin;
}

const DEFAULT_SERVER = 'http://127.0.0.1:8080';
/** The variables that choose a service: by its address, by its data folder, or by the settings with which it listens. */
const CHOOSING_VARIABLES = [
  'IPPOOL_SERVER',
  'IPAM_DB_PATH',
  'IPPOOL_SOCKET',
  'IPPOOL_HOST',
  'IPAM_HOST',
  'IPPOOL_PORT',
  'IPAM_PORT',
  'IPPOOL_TLS_CERT',
  'IPPOOL_TLS_AUTO',
] as const;
/** The characters that a token may contain, so that it is valid in an HTTP header. */
export const TOKEN = /^[\x21-\x7e]+$/;
const ACTOR = /^[\x21-\x7e](?:[\x20-\x7e]{0,126}[\x21-\x7e])?$/;

/**
 * Chooses the service or data folder. The order of precedence is --server or --db, IPPOOL_SERVER, IPAM_DB_PATH, and then {@link ownServer}.
 * The saved login chooses the server only if no flag or variable does, and its token is sent only to its own URL and to the
 * nodes that it has learned there.
 *
 * @throws PoolError `usage`
 */
export function targetOf(flags: Raw, env: NodeJS.ProcessEnv): ConnectionTarget {
  if (flags.server !== undefined && flags.db !== undefined) {
    throw new PoolError('usage', '--server cannot be combined with --db', { field: '--db' });
  }
  if (Array.isArray(flags.db)) {
    throw new PoolError('usage', '--db was given more than once; --data means the same', { field: '--db' });
  }

  const server = flags.server ?? setIn(env, 'IPPOOL_SERVER');
  const source = flags.server === undefined ? 'IPPOOL_SERVER' : '--server';
  const db = flags.db ?? (server === undefined ? setIn(env, 'IPAM_DB_PATH') : undefined);

  if (flags.actor !== undefined && !ACTOR.test(String(flags.actor))) {
    throw new PoolError('usage', '--actor must be 1 to 128 printable ASCII characters', { field: '--actor' });
  }
  const token = givenTokenOf(flags, env);
  if (token !== undefined && !TOKEN.test(token)) {
    const field = flags.token === undefined ? 'IPPOOL_TOKEN' : '--token';
    throw new PoolError('usage', `${field} must be the secret of a token, without spaces`, { field });
  }

  const user = setIn(env, 'USER');
  const defaultActor = user !== undefined && ACTOR.test(user) ? user : undefined;
  const isChosen = chosenBy(flags, env) !== undefined;
  const saved = isChosen ? usableLogin(env) : readLogin(env);
  const named = server === undefined ? undefined : normalizeServerUrl(String(server), source);
  const url =
    saved && !isChosen ? normalizeServerUrl(saved.server, `The server in ${saved.path}`) : (named ?? ownServer(env));
  const login = saved && isLoginFor(saved, url) ? saved : undefined;

  return {
    server: url,
    ...(login && { login }),
    db: db === undefined ? undefined : String(db),
    token: token ?? login?.token,
    actor: flags.actor === undefined ? defaultActor : String(flags.actor),
  };
}

/** The secret in --token or IPPOOL_TOKEN. */
export function givenTokenOf({ token }: Raw, env: NodeJS.ProcessEnv): string | undefined {
  return token === undefined ? setIn(env, 'IPPOOL_TOKEN') : withoutLineEnd(String(token));
}

/** The flag or variable that chooses the service, and so takes precedence over a login. */
export function chosenBy(flags: Raw, env: NodeJS.ProcessEnv): string | undefined {
  const flag = ['server', 'db'].find((name) => flags[name] !== undefined);
  return flag === undefined ? CHOOSING_VARIABLES.find((name) => setIn(env, name) !== undefined) : `--${flag}`;
}

/** Returns a warning if only IPPOOL_URL, the variable of the hook scripts, names a service, and the command uses another one. */
export function ignoredUrlWarning(
  { server, login }: ConnectionTarget,
  flags: Raw,
  env: NodeJS.ProcessEnv,
): string | undefined {
  const url = setIn(env, 'IPPOOL_URL');
  if (url === undefined || (flags.server ?? setIn(env, 'IPPOOL_SERVER')) !== undefined) return undefined;
  if (login ? isLoginFor(login, url) : isSameServer(server, url)) return undefined;
  return `This command ignores IPPOOL_URL, and uses ${server}: set IPPOOL_SERVER to choose the service`;
}

/** Whether a URL is a Unix socket or on loopback. */
export function isLocalServer(server: string): boolean {
  return /^(?:unix:|https?:\/\/(?:127\.[\d.]+|localhost|\[::1\])(?:[:/]|$))/.test(server);
}

/** Returns the URL of the server in this container, or else of a server started with this environment, or else the default URL. */
function ownServer(env: NodeJS.ProcessEnv): string {
  const url = serverOfContainer() ?? serverIn(env) ?? DEFAULT_SERVER;
  return (setIn(env, 'IPPOOL_TLS_CERT') ?? autoCaIn(env)) === undefined ? url : url.replace(/^http:/, 'https:');
}

/**
 * Returns the URL of a server that was started with this environment, or undefined if the port is 0 or the URL would be invalid. A server
 * that listens on all addresses is reached at the loopback address.
 */
function serverIn(env: NodeJS.ProcessEnv): string | undefined {
  const socket = setIn(env, 'IPPOOL_SOCKET');
  if (socket !== undefined) return `unix:${resolve(socket)}`;
  const host = setIn(env, 'IPPOOL_HOST') ?? setIn(env, 'IPAM_HOST') ?? '127.0.0.1';
  const port = setIn(env, 'IPPOOL_PORT') ?? setIn(env, 'IPAM_PORT') ?? '8080';
  const url = serviceUrlOf('http', host, port);
  return URL.canParse(url) && port !== '0' ? url : undefined;
}

/** Normalizes a server's address: adds the scheme to `host:port`, and drops the query and fragment of a URL copied from the console. */
export function normalizeServerUrl(text: string, source: string, scheme: 'http' | 'https' = 'http'): string {
  if (/^unix:\/./.test(text)) return text;
  const written = /^(?:unix:|\w+:\/\/)/.test(text) ? text : `${scheme}://${text}`;
  const url = URL.parse(written);
  if (url && /^https?:$/.test(url.protocol) && url.username === '' && url.password === '') {
    return written.replace(/[?#].*/s, '');
  }
  const rule = `must be an http or https URL without a password, such as ${DEFAULT_SERVER}, or a socket such as unix:/run/ippool.sock`;
  throw new PoolError('usage', `${source} ${rule}`, { field: source });
}
