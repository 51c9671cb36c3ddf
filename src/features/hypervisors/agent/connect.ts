import { Client } from '../../../client/client.ts';
import { nodeFetch } from '../../../client/node-fetch.ts';
import { readSettingsText } from '../../../config/input-file.ts';
import { PoolError } from '../../../base/errors.ts';
import type { FailoverOptions } from './failover.ts';
import { AgentNodes } from './nodes.ts';
import type { AgentSettings } from './settings.ts';
import { SuccessorGuard } from './successor.ts';

/** The timeout of a request, in milliseconds. A start for which a hook waits may get more time; see starts.ts. */
const TIMEOUT_MS = 15_000;
/** How long a node may take to list the nodes; milliseconds. */
const LIST_MS = 5000;

/** The server name that appears in the errors of a client with several nodes. */
const CLUSTER = 'the cluster';

type AccessFile = 'token_file' | 'ca_file' | 'cert_file' | 'key_file';
type Surroundings = Pick<FailoverOptions, 'log' | 'now'>;
/** The default for a client that makes only a few requests: it logs and saves nothing, and never fails back to a former node. */
const SHORT_LIVED: Surroundings = { log: { info: () => undefined, warn: () => undefined }, now: () => 0 };

interface AgentConnection {
  /** The client, whose `server` property is the node in use. Failed requests are repeated on other nodes; see {@link ./failover.ts}. */
  readonly client: Client;
  readonly nodes: AgentNodes;
}

/**
 * Connects to the nodes that the agent has learned, or else to the servers in its settings.
 *
 * @param token overrides the token in `token_file`
 * @throws PoolError `usage` if a file that the settings name cannot be read
 */
export function connectAgent(settings: AgentSettings, token?: string, surroundings = SHORT_LIVED): AgentConnection {
  const { guard, ...options } = optionsOf(settings, token);
  const ask = (server: string) => new Client({ ...options, server, timeout: LIST_MS }).cluster.nodes();
  const nodes = new AgentNodes({ ...surroundings, settings, fetch: options.fetch, ask });
  if (surroundings !== SHORT_LIVED) guard.steer(nodes);
  const { failover } = nodes;
  if (failover.server.startsWith('unix:')) return { client: clientOfNode(settings, failover.server, token), nodes };
  const client = new Client({
    ...options,
    server: CLUSTER,
    serverInUse: () => (nodes.servers.length === 1 ? failover.server : CLUSTER),
    fetch: (url, init) => failover.fetch(url.slice(CLUSTER.length), init),
  });
  return { client: Object.defineProperty(client, 'server', { get: () => failover.server }), nodes };
}

/** Returns only the client of {@link connectAgent}, for a caller that does not need to refresh the list of nodes. */
export function clientOf(settings: AgentSettings, token?: string, surroundings = SHORT_LIVED): Client {
  return connectAgent(settings, token, surroundings).client;
}

/** Creates a client with the agent's token and CA that uses only one node. @throws as {@link connectAgent} */
export function clientOfNode(settings: AgentSettings, server: string, token?: string, timeout = TIMEOUT_MS): Client {
  const { fetch, guard: _, ...options } = optionsOf(settings, token);
  return new Client({ ...options, server, timeout, fetch: server.startsWith('unix:') ? undefined : fetch });
}

/** Reads a file that the settings name, if they do. @throws PoolError `usage` */
export function readAccessFile(settings: AgentSettings, name: AccessFile): string | undefined {
  const path = settings[name];
  try {
    return path === undefined ? undefined : readSettingsText(path, name);
  } catch (cause) {
    const text = `${(cause as Error).message}. Correct ${name}, or the file or its permissions`;
    throw new PoolError('usage', text, { field: name }, cause);
  }
}

function optionsOf(settings: AgentSettings, token: string | undefined) {
  const read = (name: AccessFile) => readAccessFile(settings, name);
  const ca = read('ca_file');
  const fetch = nodeFetch(undefined, {
    ca,
    cert: read('cert_file'),
    key: read('key_file'),
    files: { ca: settings.ca_file, cert: settings.cert_file, key: settings.key_file },
    trustRemedy: "join this host again, or put the service's CA certificate in the agent's ca_file",
  });
  const guard = new SuccessorGuard(settings, ca, fetch);
  const actor = settings.host.slice(0, 128);
  return { token: token ?? read('token_file')?.trim(), actor, timeout: TIMEOUT_MS, fetch: guard.fetch, guard };
}
