import { lookup } from 'node:dns/promises';
import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { RECOVERY_ADVICE } from '../../features/hypervisors/agent/commands.ts';
import { knownServers } from '../../features/hypervisors/agent/nodes.ts';
import type { AgentSettings } from '../../features/hypervisors/agent/settings.ts';
import { within } from '../../base/timing/retry.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { RECORD_PATH } from '../setup/record.ts';
import { localAgent } from './agent-target.ts';
import { acceptsConnections } from './identify.ts';
import { isLoginFor, isSameServer, usableLogin } from './login.ts';
import { isLocalServer } from './target.ts';
import { withoutBrackets } from '../../base/net/host-name.ts';

const SET_ADDRESS = 'set its address with --server or IPPOOL_SERVER';
const LOOKUP_MS = 2000;

interface Circumstances {
  /** The host that the failed command was trying to declare dead. The unreachable service may have run on that host. */
  readonly deadHost?: string | undefined;
  readonly agent?: AgentSettings | undefined;
}

/**
 * Returns the advice for a server that does not respond. It names `ippool serve` only if no other service is known, because a second,
 * empty service would give out addresses that are in use.
 */
export async function unreachableRemedy(
  server: string,
  env: NodeJS.ProcessEnv,
  { deadHost, agent = localAgent() }: Circumstances = {},
): Promise<string> {
  const login = usableLogin(env);
  const nodes = agent ? knownServers(agent) : [];
  const check = checkAdviceFor([server]);
  const withRecovery = async (advice: string, urls = [server]) => {
    if (deadHost !== undefined && (await areOn(deadHost, urls))) {
      return `the service at ${urls.join(' and ')} ran on ${deadHost}. Recover it first, with ippool setup server --restore FOLDER, and then repeat this command. See docs/guides/host-failure.md`;
    }
    return urls.every(isLocalServer) ? advice : `${advice}. ${RECOVERY_ADVICE}`;
  };

  if (nodes.some((node) => isSameServer(node, server))) return withRecovery(`${check}; ippool doctor shows more`);
  if (login && isLoginFor(login, server)) return withRecovery(`${check}, or choose another one with ippool login`);
  if (login) return `${check}, or use your login with --server ${shellWord(login.server)}`;
  if (nodes.length > 0) {
    const answers = await Promise.all(nodes.map(acceptsConnections));
    const node = nodes.find((_, index) => answers[index]);
    return node === undefined
      ? withRecovery(
          `this host is set up for ${nodes.join(' and ')}, which does not answer either; ${checkAdviceFor(nodes)}`,
          nodes,
        )
      : `this host is set up for ${node}; to use that service, run ippool login ${shellWord(node)}`;
  }

  const isRemote = /^https?:/.test(server) && !isLocalServer(server);
  const advice = `${isRemote || existsSync(RECORD_PATH) ? check : 'start it with ippool serve'}, or ${SET_ADDRESS}`;
  return deadHost === undefined ? advice : withRecovery(advice);
}

function checkAdviceFor(urls: readonly string[]): string {
  return `check that the service is running${urls.every(isLocalServer) ? '' : ', and that no firewall blocks its port'}`;
}

/** Whether all URLs point to the given host, judging by its name and by the addresses that the name resolves to. */
async function areOn(host: string, urls: readonly string[]): Promise<boolean> {
  const shortOf = (name: string) => (isIP(name) === 0 ? name.toLowerCase().replace(/\..*/, '') : name);
  const names = urls.map((url) => withoutBrackets(URL.parse(url)?.hostname ?? ''));
  if (names.every((name) => shortOf(name) === shortOf(host))) return true;
  const addressesOf = async (name: string) => {
    const resolve = () => lookup(name, { all: true }).catch(() => []);
    return name === '' ? [] : (await within(LOOKUP_MS, resolve, () => [])).map(({ address }) => address);
  };
  const [own = [], ...others] = await Promise.all([host, ...names].map(addressesOf));
  return others.every((addresses) => addresses.some((address) => own.includes(address)));
}
