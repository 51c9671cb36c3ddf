// What hosts say about themselves, for `status --check`. The token of an agent may read its own host, but not the problems of the site.
import { hostProblemsOf, isStarting } from '../../api/values/host-problems.ts';
import { reportedProblem } from '../../api/values/released-sentences.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { LOSS } from '../../base/wait-words.ts';
import { vmAttentionOf } from '../../client/attention.ts';
import { ApiError, type Client, type Host } from '../../client/client.ts';
import type { AgentSettings } from '../../features/hypervisors/agent/settings.ts';
import { readAgentStatus } from '../setup/agent-status.ts';
import type { Alarm } from './alarm.ts';

/** The report has at most this many problems of one host. */
const MAX_PROBLEMS = 3;

/** Returns the errors and warnings of a host and of its VMs, or undefined if the token may not read that host. */
export async function readHostAlarms(service: Client, name: string): Promise<Alarm[] | undefined> {
  const host = await service.hosts.get(name).catch((error: unknown) => {
    if (error instanceof ApiError && error.code === 'forbidden') return undefined;
    throw error;
  });
  if (!host) return undefined;
  const ofVms = vmAttentionOf(host).flatMap(({ kind, severity, problem, remedy, command }) =>
    severity === 'note' ? [] : { kind, severity, problem, remedy, command },
  );
  return [...ofVms, ...agentAlarmsOf(host)];
}

/** Says why a host is not in step, for a reader who may be on another machine. */
export function hostsWordsOf({ name, problems, guest_problems = [] }: Host): Alarm[] {
  const alarm = { kind: 'hosts_not_in_step', severity: 'error' };
  const own = problems.filter((text) => !guest_problems.includes(text));
  if (own.length === 0) {
    return [{ ...alarm, problem: `${name} is not in step`, command: `ippool host show ${shellWord(name)}` }];
  }
  return own.slice(0, MAX_PROBLEMS).map((text) => {
    const { cause, remedy } = reportedProblem(text);
    const advice = remedy === undefined ? `On ${name}, run` : `${remedy}. If that does not help, run this on ${name}`;
    return { ...alarm, problem: `${name}: ${cause}`, remedy: advice, command: 'ippool doctor' };
  });
}

/** Asks this host's agent why the service does not hear from it. */
export async function offlineCauses({ socket }: AgentSettings): Promise<Alarm[]> {
  const { problems = [] } = (await readAgentStatus(socket))?.agent ?? {};
  return problems.slice(0, MAX_PROBLEMS).map((text) => {
    const { cause, remedy } = reportedProblem(text);
    return { kind: 'hosts_offline', severity: 'error', problem: `Agent: ${cause}`, remedy };
  });
}

/** The rows name each problem, because `ippool host show` needs a login. */
function agentAlarmsOf(host: Host): Alarm[] {
  const { name, status, last_seen, restored_at, guest_problems = [] } = host;
  const error = (kind: string, problem: string, remedy?: string): Alarm => ({
    kind,
    severity: 'error',
    problem,
    ...(remedy === undefined ? { command: 'ippool doctor' } : { remedy }),
  });
  if (status !== 'online') {
    return [error('hosts_offline', `The service has not heard from the agent of ${name} since ${last_seen}`)];
  }
  // The service rates what an agent says about a single VM.
  const unrated = hostProblemsOf(host).filter(({ vm_id }) => vm_id === undefined);
  return [
    ...(restored_at === null
      ? []
      : [error('hosts_awaited', `${LOSS}. New VMs wait until the agent on ${name} has registered its VMs`)]),
    ...(isStarting(unrated) ? [] : unrated).map(({ text }) => {
      const { cause, remedy } = reportedProblem(text);
      return error(guest_problems.includes(text) ? 'guest_problem' : 'hosts_not_in_step', cause, remedy);
    }),
  ];
}
