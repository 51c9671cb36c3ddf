// Adds the names of the nodes to a lost quorum. A node that has booted alone cannot verify tokens, and so names nobody.
import { nodesPath } from '../../features/hypervisors/agent/nodes.ts';
import { serversOf } from '../../features/hypervisors/agent/settings.ts';
import type { LostQuorum } from '../../base/lost-quorum.ts';
import { withKnownNames } from '../../client/known-nodes.ts';
import { readNodes } from '../../client/nodes-file.ts';
import { localAgent } from './agent-target.ts';
import { loginNodes, usableLogin } from './login.ts';

/** Prefers the agent's list of nodes, because the login's list is only as new as its last command. */
export function withLocalNames(lost: LostQuorum, server: string, env: NodeJS.ProcessEnv): LostQuorum {
  const agent = localAgent();
  const login = usableLogin(env);
  const named = agent ? withKnownNames(lost, readNodes(nodesPath(agent), serversOf(agent)), server) : lost;
  return login ? withKnownNames(named, loginNodes(login), server) : named;
}
