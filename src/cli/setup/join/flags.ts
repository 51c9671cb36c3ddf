import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readMachine } from '../../../features/hypervisors/agent/machine.ts';
import { DEFAULT_SETTINGS_FILE, readSettings, splitServers } from '../../../features/hypervisors/agent/settings.ts';
import { isJoinUrl, type JoinSecret, parseJoinSecret, parseNodeSecret } from '../../../api/joining/join-secret.ts';
import { setIn, variableOf } from '../../../config/environment.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import { clientTls } from '../../connect/client-tls.ts';
import { readText } from '../../input/file.ts';
import { defined, flagError, type Input } from '../../parse/input.ts';
import { readTextIfExists, SETTINGS_FOLDER } from '../files.ts';
import { TOKEN_PATH } from '../service.ts';
import { setupRefusal } from '../steps.ts';
import { HostJoin } from './join.ts';

export const JOIN_KEY_PATH = join(SETTINGS_FOLDER, 'join.key');

/** Opens the join that `--join` or `--join-file` asks for, or returns undefined without these flags. @throws PoolError, ApiError */
export async function joinOf(input: Input, env: NodeJS.ProcessEnv): Promise<HostJoin | undefined> {
  const secret = readJoinSecret(input);
  if (!secret) return undefined;
  const former = existsSync(DEFAULT_SETTINGS_FILE) ? readSettings() : undefined;
  if (former && former.host !== secret.host) {
    throw setupRefusal(
      `This host has been set up as ${former.host}, but the join secret is for ${secret.host}. Get one from: ippool host add ${shellWord(former.host)}`,
    );
  }
  const fileOf = (name: string) => input.text(name) ?? setIn(env, variableOf(name));
  // If the secret has a fingerprint, ignore IPPOOL_CACERT: it may still name an old CA that the service has lost.
  const cacert = secret.fingerprint === undefined ? fileOf('cacert') : input.text('cacert');
  const files = { cacert, cert: fileOf('cert') ?? former?.cert_file, key: fileOf('key') ?? former?.key_file };
  return HostJoin.open(secret, {
    tls: clientTls(defined(files), {}),
    machine: readMachine(),
    keyPath: JOIN_KEY_PATH,
    isSetUp: former !== undefined,
    storedSecret: readTextIfExists(former?.token_file ?? TOKEN_PATH)?.trim(),
    isDryRun: input.on('dry-run'),
  });
}

/** Reads the join secret from the flags. The text may be the whole command that `host add` prints. @throws PoolError `usage` */
export function readJoinSecret(input: Input): JoinSecret | undefined {
  const file = input.text('join-file');
  const text = file === undefined ? input.text('join') : readText(file, '--join-file');
  if (text === undefined) return undefined;
  const words = text.split(/\s+/);
  const [secret, another] = words.flatMap((word) => parseJoinSecret(word) ?? []);
  if (!secret || another) {
    const rule = words.some((word) => parseNodeSecret(word))
      ? "has a node's secret, which is for ippool setup server. A hypervisor needs one from ippool host add"
      : 'needs one complete join secret: copy the word that begins with ippjoin_ from ippool host add';
    throw flagError(file === undefined ? 'join' : 'join-file', rule);
  }
  if ((input.text('host') ?? secret.host) !== secret.host) {
    throw flagError('host', `differs from the join secret, which is for ${secret.host}: omit it`);
  }
  const urls = [input.flags.server ?? []].flat().map(String).flatMap(splitServers);
  if (!urls.every(isJoinUrl)) {
    throw flagError('server', 'must be an https URL, so that this host can check the service');
  }
  return urls.length === 0 ? secret : { ...secret, nodes: urls.map((url) => [url]) };
}
