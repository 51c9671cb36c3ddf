import { existsSync } from 'node:fs';
import { serversOf } from '../../agent/settings.ts';
import { shellWord } from '../../shell-quote.ts';
import { RECORD_PATH } from '../setup/record.ts';
import { localAgent } from './agent-target.ts';
import { isSameServer, usableLogin } from './login.ts';
import { isLocalServer } from './target.ts';

const SET_ADDRESS = 'set its address with --server or IPPOOL_SERVER';

/**
 * What to do about a server that does not respond. It advises `ippool serve` only where no other service is known, because a second,
 * empty service would give out addresses that are in use.
 */
export function unreachableRemedy(server: string, env: NodeJS.ProcessEnv): string {
  const [login, agent] = [usableLogin(env), localAgent()];
  const nodes = agent ? serversOf(agent) : [];
  const check = isLocalServer(server)
    ? 'check that the service is running'
    : 'check that the service is running, and that no firewall blocks its port';
  if (nodes.some((node) => isSameServer(node, server))) return `${check}; ippool doctor shows more`;
  if (login && isSameServer(login.server, server)) return `${check}, or choose another one with ippool login`;
  if (login) return `${check}, or use your login with --server ${shellWord(login.server)}`;
  const [node] = nodes;
  if (node !== undefined)
    return `this host is set up for ${node}; to use that service, run ippool login ${shellWord(node)}`;
  const isRemote = /^https?:/.test(server) && !isLocalServer(server);
  return `${isRemote || existsSync(RECORD_PATH) ? check : 'start it with ippool serve'}, or ${SET_ADDRESS}`;
}
