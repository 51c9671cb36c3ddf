import type { Agent } from '../../features/hypervisors/agent/agent.ts';
import type { HypervisorName } from '../../features/hypervisors/agent/settings.ts';
import { nodeFetch } from '../../client/node-fetch.ts';
import { packageVersion } from '../../base/process/version.ts';

const TIMEOUT_MS = 20_000;

/** Whether the agent is watching its hypervisor for changes, and the error if there is one. */
interface Watch {
  readonly watching: boolean;
  readonly error?: string | null;
}

export interface AgentSocketStatus extends Partial<Record<HypervisorName, Watch>> {
  readonly agent: ReturnType<Agent['status']>;
}

/** Whether the agent runs another version than this command, as after an upgrade without a restart. */
export function isOtherRelease({ agent }: AgentSocketStatus): boolean {
  return agent.version !== packageVersion();
}

/** Asks the agent through its socket. @returns undefined if nothing answers */
export async function readAgentStatus(socket: string): Promise<AgentSocketStatus | undefined> {
  const request = { method: 'GET', headers: {}, signal: AbortSignal.timeout(TIMEOUT_MS) };
  try {
    const response = await nodeFetch(socket)('http://agent/status', request);
    return JSON.parse(await response.text()) as AgentSocketStatus;
  } catch {
    return undefined;
  }
}
