// The faults of this host's agent that the service learns late or never.
import { type AgentSettings, hypervisorOf } from '../../features/hypervisors/agent/settings.ts';
import type { AgentSocketStatus } from '../setup/agent-status.ts';
import { hasSystemd } from '../setup/systemd.ts';
import { type Diagnosis, problem, warning } from './diagnosis.ts';

const ABOUT = 'Agent';

export function agentLogAdvice(): string {
  return hasSystemd() ? 'see: journalctl -u ippool-agent' : 'see its log';
}

export function silentAgentProblem({ socket }: AgentSettings): Diagnosis {
  const start = hasSystemd() ? 'systemctl start ippool-agent' : 'run ippool agent';
  return problem(ABOUT, `nothing answers at ${socket}, so its VMs cannot start`, start);
}

/** Returns a warning if the agent is cut off from its hypervisor. */
export function checkWatch(settings: AgentSettings, status: AgentSocketStatus): Diagnosis | undefined {
  const hypervisor = hypervisorOf(settings);
  const watch = status[hypervisor];
  if (watch?.watching !== false) return undefined;
  const what = `it does not follow ${hypervisor}, so deleted VMs keep their addresses: ${watch.error ?? ''}`;
  return warning(ABOUT, what, agentLogAdvice());
}

/** Checks that the agent runs, and follows its hypervisor. */
export function checkRunningAgent(settings: AgentSettings, status: AgentSocketStatus | undefined): Diagnosis[] {
  const finding = status ? checkWatch(settings, status) : silentAgentProblem(settings);
  return finding ? [finding] : [];
}
