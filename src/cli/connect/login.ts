// Stores the login that `ippool login` saves for one user. Its folder comes only from the environment, never from the system's user
// database, so a command that runs without HOME has no login; see ./missing-home.ts.
import { existsSync, lchownSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import type { KnownNode } from '../../client/known-nodes.ts';
import { readNodes, saveNodes } from '../../client/nodes-file.ts';
import { setIn } from '../../config/environment.ts';
import { readSettingsText } from '../../config/input-file.ts';
import { PoolError } from '../../base/errors.ts';
import { tryParseJson } from '../../base/try-parse-json.ts';
import { jsonText, writeSetupFile } from '../setup/files.ts';

export interface LoginDetails {
  /** A URL, or `unix:PATH`. */
  readonly server: string;
  /** Absent if the service requires no token. */
  readonly token?: string | undefined;
  /** The CA's certificate in PEM format. If it is absent, the system's CAs are trusted. */
  readonly ca?: string | undefined;
  /** The absolute paths of a client certificate and its key. They are not copied, because they are renewed often. */
  readonly cert_file?: string | undefined;
  readonly key_file?: string | undefined;
}

export interface SavedLogin extends LoginDetails {
  readonly path: string;
}

const VERSION = 1;

/** @returns undefined if the environment names no home folder */
export function loginPath(env: NodeJS.ProcessEnv): string | undefined {
  const folders = [setIn(env, 'XDG_CONFIG_HOME') ?? '', join(setIn(env, 'HOME') ?? '', '.config')];
  const folder = folders.find((path) => isAbsolute(path));
  return folder && join(folder, 'ippool', 'login.json');
}

/** @throws PoolError `usage` if the file is unreadable, damaged, or from a newer release */
export function readLogin(env: NodeJS.ProcessEnv): SavedLogin | undefined {
  const path = loginPath(env);
  if (path === undefined || !existsSync(path)) return undefined;
  const { version, ...login } = fieldsOf(readSettingsText(path, 'login'));
  if (version === VERSION && isLogin(login)) return { ...login, path };
  const problem = typeof version === 'number' && version > VERSION ? 'is from a newer ippool' : 'is damaged';
  throw new PoolError('usage', `${path} ${problem}: run ippool login again, or ippool logout`, { path });
}

/** As {@link readLogin}, for callers that can do without a login: a damaged file counts as none. */
export function usableLogin(env: NodeJS.ProcessEnv): SavedLogin | undefined {
  try {
    return readLogin(env);
  } catch {
    return undefined;
  }
}

/** Replaces the login, in a file that only this user can read. @returns its path @throws PoolError `usage` */
export function saveLogin(login: LoginDetails, env: NodeJS.ProcessEnv): string {
  const path = loginPath(env);
  if (path === undefined) {
    throw new PoolError('usage', 'There is no folder for the login: set HOME or XDG_CONFIG_HOME to an absolute path');
  }
  change(path, () => {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    rmSync(nodesPathOf(path), { force: true });
    writeLogin(path, login);
  });
  return path;
}

/** Unlike {@link saveLogin}, it keeps the nodes that the login has learned. @throws Error from the file system */
export function replaceLoginToken(login: SavedLogin, token: string): void {
  const { uid, gid } = statSync(login.path);
  writeLogin(login.path, { ...login, token });
  // Under `sudo -E`, the login is that of another user, who could not read root's file.
  if (statSync(login.path).uid !== uid) lchownSync(login.path, uid, gid);
}

function writeLogin(path: string, { server, token, ca, cert_file, key_file }: LoginDetails): void {
  writeSetupFile(path, jsonText({ version: VERSION, server, token, ca, cert_file, key_file }), 0o600);
}

/** @returns the path of the removed file, or undefined if there was no login @throws PoolError `usage` */
export function removeLogin(env: NodeJS.ProcessEnv): string | undefined {
  const path = loginPath(env);
  if (path === undefined || !existsSync(path)) return undefined;
  change(path, () => {
    rmSync(nodesPathOf(path), { force: true });
    rmSync(path);
  });
  return path;
}

/** Returns the file beside a login that holds the nodes of its cluster. */
function nodesPathOf(login: string): string {
  return join(dirname(login), 'nodes.json');
}

/** Returns the nodes that a login has learned, or else its own URL. */
export function loginNodes({ path, server }: SavedLogin): readonly KnownNode[] {
  return readNodes(nodesPathOf(path), [withoutPage(server)]);
}

/** @throws Error from the file system */
export function saveLoginNodes({ path, server }: SavedLogin, nodes: readonly KnownNode[]): void {
  saveNodes(nodesPathOf(path), [withoutPage(server)], nodes);
}

/** Whether a URL leads to the login's service, and so may receive its token. */
export function isLoginFor(login: SavedLogin, url: string): boolean {
  const urls = [login.server, ...loginNodes(login).flatMap((node) => node.urls)];
  return urls.some((each) => isSameServer(each, url));
}

/** Compares the scheme, host, port, and path. Behind a proxy, another path may be another service. */
export function isSameServer(one: string, other: string): boolean {
  const canonical = (url: string) => withoutPage(URL.parse(url)?.href ?? url);
  return canonical(one) === canonical(other);
}

/** Removes the final slash, and the query and fragment of a URL that was copied from the console. */
function withoutPage(url: string): string {
  return url.replace(/\/*(?:[?#].*)?$/, '');
}

function change(path: string, work: () => void): void {
  try {
    work();
  } catch (cause) {
    const text = `Cannot change ${path} (${(cause as Error).message}): make its folder writable, or set XDG_CONFIG_HOME`;
    throw new PoolError('usage', text, { path }, cause);
  }
}

/** Parses the login file. Invalid JSON gives an empty object, because the parser's error could quote the token. */
function fieldsOf(text: string): Readonly<Record<string, unknown>> {
  return { ...(tryParseJson(text) as object | undefined) };
}

function isLogin(fields: object): fields is LoginDetails {
  return 'server' in fields && Object.values(fields).every((value) => typeof value === 'string');
}
