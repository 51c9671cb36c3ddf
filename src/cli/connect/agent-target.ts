// The service that the agent of this hypervisor uses. Import this file on demand: the agent's settings need the schema library.
import { existsSync } from 'node:fs';
import { knownServers } from '../../features/hypervisors/agent/nodes.ts';
import { type AgentSettings, DEFAULT_SETTINGS_FILE, readSettings } from '../../features/hypervisors/agent/settings.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { bestNode } from '../../client/node-choice.ts';
import { nodeFetch } from '../../client/node-fetch.ts';
import { setIn, variableOf } from '../../config/environment.ts';
import { readSettingsText } from '../../config/input-file.ts';
import type { Raw } from '../../config/setting-values.ts';
import { defined } from '../parse/input.ts';
import { clientTls } from './client-tls.ts';

interface AgentTarget {
  /** The user's flags, plus the agent's settings wherever the user has set neither a flag nor a variable. */
  readonly flags: Raw;
  /** Tells the user where the settings come from. */
  readonly notice: string;
}

/** @returns undefined if this host has no agent, or if its settings are unusable, which `ippool doctor` reports */
export function localAgent(): AgentSettings | undefined {
  try {
    return existsSync(DEFAULT_SETTINGS_FILE) ? readSettings() : undefined;
  } catch {
    return undefined;
  }
}

/** Builds the connection flags from the agent's settings. If they list several nodes, it prefers a ready one. @throws PoolError `usage` */
export async function agentTarget(agent: AgentSettings, given: Raw, env: NodeJS.ProcessEnv): Promise<AgentTarget> {
  const isUnset = (flag: string) => (given[flag] ?? setIn(env, variableOf(flag))) === undefined;
  const tokenFile = isUnset('token') ? agent.token_file : undefined;
  const token = tokenFile && readableSecret(tokenFile);
  const flags = defined({
    ...given,
    ...(isUnset('cacert') && { cacert: agent.ca_file }),
    ...(isUnset('cert') && isUnset('key') && { cert: agent.cert_file, key: agent.key_file }),
    ...(token !== undefined && { token }),
  });

  const nodes = knownServers(agent);
  const [first = ''] = nodes;
  const server =
    (nodes.length > 1 ? await bestNode(nodes, nodeFetch(undefined, clientTls(flags, env))) : undefined) ?? first;

  const source = `${server} from the agent's settings in ${DEFAULT_SETTINGS_FILE}.`;
  const sentences = [isUnset('token') ? `Not logged in: using ${source}` : `Using ${source}`];
  if (token !== undefined) {
    sentences.push(
      `This host's token shows only the VMs of ${agent.host}; for all, run ippool login ${shellWord(server)}`,
    );
  } else if (tokenFile !== undefined) {
    sentences.push(`Cannot read ${tokenFile}: run this command as root, or log in.`);
  }
  return { flags: { ...flags, server }, notice: sentences.join(' ') };
}

function readableSecret(path: string): string | undefined {
  try {
    return readSettingsText(path, 'token_file').trim();
  } catch {
    return undefined;
  }
}
