import { Client } from '../client/client.ts';
import { nodeFetch } from '../client/node-fetch.ts';
import { readSettingsText } from '../config/input-file.ts';
import { PoolError } from '../errors.ts';
import { Failover, type FailoverOptions } from './failover.ts';
import { type AgentSettings, serversOf } from './settings.ts';

/** A VM's start waits this long for a service that does not respond, unless the VM is in the cache; milliseconds. */
const TIMEOUT_MS = 15_000;

/** The server name that appears in the errors of a client with several nodes. */
const CLUSTER = 'the cluster';

type Surroundings = Pick<FailoverOptions, 'log' | 'now'>;
/** The default for a client that makes only a few requests: it logs nothing, and never fails back to a former node. */
const SHORT_LIVED: Surroundings = { log: { info: () => undefined, warn: () => undefined }, now: () => 0 };

/**
 * Creates the client with which an agent reaches the service. With several nodes, the client's `server` is the node in use, and failed
 * requests are repeated on other nodes; see {@link Failover}.
 *
 * @param token overrides the token in `token_file`
 * @throws PoolError `usage` if a file that the settings name cannot be read
 */
export function clientOf(settings: AgentSettings, token?: string, surroundings = SHORT_LIVED): Client {
  const read = (name: 'token_file' | 'ca_file' | 'cert_file' | 'key_file') => {
    const path = settings[name];
    try {
      return path === undefined ? undefined : readSettingsText(path, name);
    } catch (cause) {
      const text = `${(cause as Error).message}. Correct ${name}, or the file or its permissions`;
      throw new PoolError('usage', text, { field: name }, cause);
    }
  };
  const { host } = settings;
  const servers = serversOf(settings);
  const fetch = nodeFetch(undefined, {
    ca: read('ca_file'),
    cert: read('cert_file'),
    key: read('key_file'),
    files: { ca: settings.ca_file, cert: settings.cert_file, key: settings.key_file },
    trustRemedy: "join this host again, or put the service's CA certificate in the agent's ca_file",
  });
  const options = { token: token ?? read('token_file')?.trim(), actor: host.slice(0, 128), timeout: TIMEOUT_MS };
  const [server = ''] = servers;
  if (servers.length === 1)
    return new Client({ ...options, server, fetch: server.startsWith('unix:') ? undefined : fetch });
  const failover = new Failover({ ...surroundings, servers, host, fetch });
  const client = new Client({
    ...options,
    server: CLUSTER,
    fetch: (url, init) => failover.fetch(url.slice(CLUSTER.length), init),
  });
  return Object.defineProperty(client, 'server', { get: () => failover.server });
}
