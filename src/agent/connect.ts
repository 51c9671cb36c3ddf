import { Client } from '../client/client.ts';
import { nodeFetch } from '../client/node-fetch.ts';
import { readSettingsText } from '../config/input-file.ts';
import { PoolError } from '../errors.ts';
import type { AgentSettings } from './settings.ts';

/** A VM's start waits this long for a service that does not respond, unless the VM is in the cache; milliseconds. */
const TIMEOUT_MS = 15_000;

/**
 * The client with which an agent reaches the service.
 *
 * @param token instead of the one in `token_file`
 * @throws PoolError `usage` if a file of the settings cannot be read
 */
export function clientOf(settings: AgentSettings, token?: string): Client {
  const read = (name: 'token_file' | 'ca_file' | 'cert_file' | 'key_file') => {
    const path = settings[name];
    try {
      return path === undefined ? undefined : readSettingsText(path, name);
    } catch (cause) {
      const text = `${(cause as Error).message}. Correct ${name}, or the file or its permissions`;
      throw new PoolError('usage', text, { field: name }, cause);
    }
  };
  const { server, host } = settings;
  const tls = { ca: read('ca_file'), cert: read('cert_file'), key: read('key_file') };
  return new Client({
    server,
    token: token ?? read('token_file')?.trim(),
    actor: host.slice(0, 128),
    fetch: server.startsWith('unix:') ? undefined : nodeFetch(undefined, tls),
    timeout: TIMEOUT_MS,
  });
}
