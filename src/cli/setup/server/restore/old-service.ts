// Looks for the service that a recovery is about to replace.
import { serviceUrlOf } from '../../../../base/net/listen-host.ts';
import { knownServers } from '../../../../features/hypervisors/agent/nodes.ts';
import { type AgentSettings, serversOf } from '../../../../features/hypervisors/agent/settings.ts';
import { RETIRE_COMMAND } from '../../../../api/values/succession.ts';
import { type ClientTls, nodeFetch } from '../../../../client/node-fetch.ts';
import { readSuccession } from '../../../../server/succession/file.ts';
import { formerUrls } from '../../../../server/succession/recover.ts';
import { readTextIfExists } from '../../files.ts';
import { setupRefusal } from '../../steps.ts';
import { isThisService, urlHostnameOf } from '../endpoint.ts';
import { isNode, readNode } from '../node/node.ts';
import type { RestoredAuthority } from './authority.ts';
import type { Backup } from './backup.ts';
import type { RecoverySituation } from './situation.ts';

const TIMEOUT_MS = 5000;

/**
 * The state of the old service at a URL. `unready` means that it runs but cannot serve, like a node without a quorum. `gone` means that no
 * such service answers, or that it has stepped down for a successor.
 */
type Answer = 'ready' | 'unready' | 'gone';

/** Returns the URLs at which the hosts reached the old service. The most reliable one is first. */
export function knownUrls({ reducers }: Backup, agent: AgentSettings | undefined): string[] {
  const urls = [...formerUrls(reducers), ...(agent ? [...knownServers(agent), ...serversOf(agent)] : [])];
  return [...new Set(urls)].filter((url) => /^https?:/.test(url));
}

/**
 * Refuses the recovery if the old service still runs, on this machine or another.
 *
 * @param known the result of {@link knownUrls}
 * @returns the URLs on other machines that were checked
 * @throws PoolError
 */
export async function requireOldServiceGone(
  { machines, goal, agent }: RecoverySituation,
  authority: RestoredAuthority | undefined,
  known: readonly string[],
): Promise<string[]> {
  const { config, endpoint, names, settings } = goal;
  const consequence = 'and two services would give out the same addresses';
  if (await settings.unit.isActive()) {
    // Refuse if this machine's own service could still allocate addresses. A cluster node can only while it is ready; a node without a
    // quorum is no obstacle, because the recovery stops it. A single server can unless it has stepped down for a successor.
    const isServing = isNode()
      ? (await answerAt(endpoint.url, [])) === 'ready'
      : !readSuccession(config.data).successor;
    if (isServing) {
      throw setupRefusal(
        isNode()
          ? 'The copies are sound, but this node still has a quorum, so the cluster needs no recovery. See ippool status'
          : 'The copies are sound, but the service is running on this machine. To replace its data with the backup, first run: systemctl stop ippool',
      );
    }
  }

  const cas = [authority?.certificate, endpoint.ca(), agent?.ca_file && readTextIfExists(agent.ca_file)].flatMap(
    (ca) => ca ?? [],
  );
  const ports = new Set([config.port, ...known.map((url) => Number(new URL(url).port)).filter(Boolean)]);
  const guesses = [...ports].flatMap((port) => guessedUrls([...machines, ...names], port));
  const urls = await remoteUrls([...known, ...rememberedUrls(config.data), ...guesses], settings.users.port);

  const answers = await Promise.all(urls.map((url) => answerAt(url, cas)));
  const ready = urls[answers.indexOf('ready')];
  const unready = urls[answers.indexOf('unready')];
  if (ready !== undefined) {
    throw setupRefusal(
      `The copies are sound, but the old service still answers at ${ready}, ${consequence}. To move it here, first run this on its machine: ${RETIRE_COMMAND}`,
    );
  }
  if (unready !== undefined) {
    throw setupRefusal(
      `The copies are sound, but the old service still runs at ${unready}. It is not ready now, but it may become so, ${consequence}. First run this on its machine: ${RETIRE_COMMAND}`,
    );
  }
  return urls;
}

/** Returns the URLs in this machine's succession file, which also has the hosts and nodes that have joined since the backup. */
function rememberedUrls(data: string): string[] {
  const { successor, candidates, own } = readSuccession(data);
  return [...(successor ? [successor.url] : []), ...candidates, ...(own?.replaced ?? [])];
}

/** Guesses further URLs of the old service from names and addresses, and from the nodes that this one has joined. */
function guessedUrls(names: readonly string[], port: number): string[] {
  const members = Object.values(readNode()?.initial_members ?? {}).map((address) =>
    urlHostnameOf(`https://${address}`),
  );
  return [...names, ...members].map((name) => serviceUrlOf('https', name, port));
}

/** Removes the URLs that lead to this machine's own service. */
export async function remoteUrls(urls: readonly string[], port: number): Promise<string[]> {
  const distinct = [...new Set(urls)];
  const areOwn = await Promise.all(distinct.map((url) => isThisService(url, port)));
  return distinct.filter((_, index) => !areOwn[index]);
}

/**
 * Asks a URL whether the service is ready. No token is sent.
 *
 * @param cas the old service's CAs, which tell it from other servers. If there are none, any ippool server counts as the old service
 */
async function answerAt(url: string, cas: readonly string[]): Promise<Answer> {
  const tls: ClientTls =
    cas.length > 0 ? { ca: [...cas], checkServerIdentity: () => undefined } : { rejectUnauthorized: false };
  const request = { method: 'GET', headers: {}, signal: AbortSignal.timeout(TIMEOUT_MS) };
  try {
    const response = await nodeFetch(undefined, tls)(`${url}/readyz`, request);
    // Parse the body first, so that a proxy's error page, which is not JSON, throws and counts as `gone`.
    const { code } = JSON.parse(await response.text()) as { readonly code?: unknown };
    if (response.ok) return 'ready';
    return response.status === 503 && code !== 'service_replaced' ? 'unready' : 'gone';
  } catch {
    return 'gone';
  }
}
