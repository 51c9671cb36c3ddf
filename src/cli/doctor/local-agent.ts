// The checks of this host's agent that `status --check` runs. They cover what the service learns late or never.
import { type AgentSettings, hypervisorOf, usesHook } from '../../features/hypervisors/agent/settings.ts';
import { sleep } from '../../base/timing/retry.ts';
import { type AgentSocketStatus, readAgentStatus } from '../setup/agent-status.ts';
import { hasSystemd } from '../setup/systemd.ts';
import { type Diagnosis, problem, warning } from './diagnosis.ts';

const ABOUT = 'Agent';
/** A restart of the agent or of libvirt is over within this many seconds. */
const RESTART_SECONDS = 10;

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

/** Checks that the agent runs, and follows its hypervisor. Only an agent with hooks has a socket, and only root can open it. */
export async function checkRunningAgent(settings: AgentSettings): Promise<Diagnosis[]> {
  if (!usesHook(settings) || process.getuid?.() !== 0) return [];
  const end = Date.now() + RESTART_SECONDS * 1000;
  for (;;) {
    const status = await readAgentStatus(settings.socket);
    const finding = status ? checkWatch(settings, status) : silentAgentProblem(settings);
    if (!finding) return [];
    if (Date.now() >= end) return [finding];
    await sleep(1000);
  }
}
