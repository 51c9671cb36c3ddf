// `ippool login`. It verifies the server before it asks for a token, and the token before it replaces the saved login.
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { ApiError, Client, Unreachable } from '../../client/client.ts';
import { canLearnFrom } from '../../client/known-nodes.ts';
import { type ClientTls, nodeFetch } from '../../client/node-fetch.ts';
import { TlsError } from '../../client/tls-error.ts';
import { setIn } from '../../config/environment.ts';
import { PoolError } from '../../base/errors.ts';
import type { Context } from '../command.ts';
import { flagError } from '../parse/input.ts';
import { readSecret } from '../input/read-secret.ts';
import { localAgent } from './agent-target.ts';
import { clientTls } from './client-tls.ts';
import { caWithFingerprint } from './fingerprint.ts';
import { isOurHealth } from './identify.ts';
import { isSameServer, saveLogin, usableLogin } from './login.ts';
import { learnNodes } from './login-nodes.ts';
import { chosenBy, isLocalServer, normalizeServerUrl, TOKEN } from './target.ts';

const TIMEOUT_MS = 15_000;

/** @throws PoolError, ApiError, Unreachable */
export async function logIn(context: Context): Promise<number> {
  const { input, env, out } = context;
  const server = normalizeServerUrl(input.operand ?? '', 'The address', 'https').replace(/\/+$/, '');
  const tls = await tlsFor(server, context);
  await requireIppool(server, tls);
  const token = await tokenFor(server, tls, context);
  const [cert_file, key_file] = [tls.files?.cert, tls.files?.key].map((file) => file && resolve(file));
  const path = saveLogin({ server, token, ca: tls.ca?.toString(), cert_file, key_file }, env);
  if (canLearnFrom(server)) await learnNodes({ server, path }, { server, token, fetch: nodeFetch(undefined, tls) });

  const others = ['IPPOOL_TOKEN', 'IPPOOL_CACERT'].filter((name) => setIn(env, name) !== undefined);
  for (const variable of [chosenBy({}, env) ?? [], others].flat()) {
    out.warn(`${variable} is set, and takes precedence over the login. Run: unset ${variable}`);
  }
  const how = token === undefined ? ' without a token' : '';
  await out.value(
    { server, has_token: token !== undefined, file: path },
    `Logged in to ${server}${how}. The login is saved in ${path}.`,
  );
  return 0;
}

async function tlsFor(server: string, { input, env }: Context): Promise<ClientTls> {
  if (!server.startsWith('https:')) {
    const flag = ['fingerprint', 'cacert', 'cert', 'key'].find((name) => input.text(name) !== undefined);
    if (flag !== undefined) throw flagError(flag, 'needs a URL that begins with https://');
    return {};
  }

  const trustRemedy = "pass its CA certificate with --cacert, or the CA's SHA-256 fingerprint with --fingerprint";
  const given = { ...clientTls({ ...input.flags, server }, env), trustRemedy };
  const fingerprint = input.text('fingerprint');
  if (fingerprint !== undefined) {
    if (input.text('cacert') !== undefined) throw flagError('fingerprint', 'cannot be combined with --cacert');
    if (!/^(?:[\da-f]{2}:?){32}$/i.test(fingerprint)) {
      throw flagError('fingerprint', 'must be 64 hexadecimal digits, with or without colons');
    }
    return { ...given, ca: await caWithFingerprint(server, fingerprint, given) };
  }

  if (given.ca !== undefined) return given;
  for (const ca of knownAuthorities(server, env)) {
    if (await isTrusted(server, { ...given, ca })) return { ...given, ca };
  }
  return given;
}

/** Returns the CAs to try: the CA of an earlier login to this server, and the CA that this host's agent trusts. */
function knownAuthorities(server: string, env: NodeJS.ProcessEnv): string[] {
  const former = usableLogin(env);
  const file = localAgent()?.ca_file;
  const saved = former?.ca !== undefined && isSameServer(former.server, server) ? [former.ca] : [];
  try {
    return file === undefined ? saved : [...saved, readFileSync(file, 'utf8')];
  } catch {
    return saved; // this user may not read the agent's files
  }
}

async function isTrusted(server: string, tls: ClientTls): Promise<boolean> {
  try {
    await clientOf(server, tls).health();
    return true;
  } catch (error) {
    if (error instanceof Unreachable && error.cause instanceof TlsError && error.cause.fault === 'untrusted') {
      return false;
    }
    throw error;
  }
}

/** @returns undefined if the service can be used without a token */
async function tokenFor(server: string, tls: ClientTls, { out }: Context): Promise<string | undefined> {
  // If listing the tokens succeeds without a token, the service has no tokens and needs none.
  const withoutToken = await refusalOf(clientOf(server, tls).tokens.list());
  if (!withoutToken) return undefined;
  if (withoutToken.details.reason === 'no_tokens') throw withoutToken;

  if (server.startsWith('http:') && !isLocalServer(server)) {
    out.warn(`${server} has no TLS, so the token is sent unencrypted`);
  }
  const token = (await readSecret(out, `Token for ${server}: `)) || undefined;
  if (token !== undefined && !TOKEN.test(token)) {
    throw new PoolError('usage', 'Enter only the secret of a token, as ippool token create --quiet prints it');
  }

  const refusal = await refusalOf(clientOf(server, tls, token).networks.list());
  // If the refusal names the caller's role, the token is valid and merely lacks the permission.
  if (!refusal || refusal.details.role !== undefined) return token;
  if (refusal.details.reason === 'missing') {
    throw new PoolError('usage', `${server} requires a token: enter it at the prompt, or pass it on standard input`);
  }
  if (refusal.details.reason === 'invalid') {
    throw new PoolError(
      'unauthorized',
      `The token is unknown to ${server}, expired, or revoked: get another with ippool token create`,
    );
  }
  throw refusal;
}

/** @returns the error if the caller is refused, or undefined if the call succeeds */
async function refusalOf(call: Promise<unknown>): Promise<ApiError | undefined> {
  try {
    await call;
    return undefined;
  } catch (error) {
    if (error instanceof ApiError && (error.code === 'unauthorized' || error.code === 'forbidden')) return error;
    throw error;
  }
}

async function requireIppool(server: string, tls: ClientTls): Promise<void> {
  let status = 200;
  try {
    if (isOurHealth(await clientOf(server, tls).health())) return;
  } catch (error) {
    // ippool answers the health check without a token, so "unauthorized" also means that another program has answered.
    if (!(error instanceof ApiError) || !['unknown', 'route_not_found', 'unauthorized'].includes(error.code)) {
      throw error;
    }
    ({ status } = error);
  }
  throw new PoolError('usage', `${server} does not answer as ippool (status ${status}): check the port and the path`);
}

function clientOf(server: string, tls: ClientTls, token?: string): Client {
  const fetch = server.startsWith('unix:') ? undefined : nodeFetch(undefined, tls);
  return new Client({ server, token, fetch, timeout: TIMEOUT_MS });
}
