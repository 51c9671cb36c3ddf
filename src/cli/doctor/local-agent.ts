// The faults of this host's agent that the service learns late or never.
import { type AgentSettings, hypervisorOf } from '../../features/hypervisors/agent/settings.ts';
import type { AgentSocketStatus } from '../setup/agent-status.ts';
import { agentUnit } from '../setup/agent.ts';
import type { Programs } from '../setup/programs.ts';
import { hasSystemd } from '../setup/systemd.ts';
import { type Diagnosis, problem, warning } from './diagnosis.ts';

const ABOUT = 'Agent';

export function agentLogAdvice(): string {
  return hasSystemd() ? 'see: journalctl -u ippool-agent' : 'see its log';
}

export async function silentAgentProblem({ socket }: AgentSettings, programs: Programs): Promise<Diagnosis> {
  const what = `nothing answers at ${socket}, so its VMs cannot start`;
  if (!hasSystemd()) return problem(ABOUT, what, 'run ippool agent');
  const obstacle = await agentUnit(programs).obstacle();
  return obstacle
    ? problem(ABOUT, `${what}: ${obstacle.cause}`, obstacle.command)
    : problem(ABOUT, what, 'systemctl start ippool-agent');
}

/** Returns a warning if the agent is cut off from its hypervisor. */
export function checkWatch(settings: AgentSettings, status: AgentSocketStatus): Diagnosis | undefined {
  const hypervisor = hypervisorOf(settings);
  const watch = status[hypervisor];
  if (watch?.watching !== false) return undefined;
  const what = `it does not follow ${hypervisor}, so deleted VMs keep their addresses: ${watch.error ?? ''}`;
  return warning(ABOUT, what, agentLogAdvice());
}
