// What `status --check` can learn about this host with the token of its agent, which may not read the problems of the site.
import { isStarting } from '../../api/values/starting-host.ts';
import { reportedProblem } from '../../base/remedy.ts';
import { vmAttentionOf } from '../../client/attention.ts';
import { ApiError, type Client, type Host } from '../../client/client.ts';
import { vmNamedIn } from '../../api/values/lost-address-words.ts';
import type { Alarm } from './alarm.ts';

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

/** The rows name each problem, because `ippool host show` needs a login. */
function agentAlarmsOf(host: Host): Alarm[] {
  const { name, status, last_seen, restored_at, problems, guest_problems = [], vm_problems } = host;
  const error = (kind: string, problem: string, remedy?: string): Alarm => ({
    kind,
    severity: 'error',
    problem,
    ...(remedy === undefined ? { command: 'ippool doctor' } : { remedy }),
  });
  if (status !== 'online')
    return [error('hosts_offline', `The service has not heard from the agent of ${name} since ${last_seen}`)];
  // Since 0.6.0, the service rates what an agent says about a single VM.
  const unrated = problems.filter((text) => !vm_problems || vmNamedIn(text) === undefined);
  return [
    ...(restored_at === null
      ? []
      : [error('hosts_awaited', `${name} blocks allocations until it has registered its VMs after the restore`)]),
    ...(isStarting(unrated) ? [] : unrated).map((text) => {
      const { cause, remedy } = reportedProblem(text);
      return error(guest_problems.includes(text) ? 'guest_problem' : 'hosts_not_in_step', cause, remedy);
    }),
  ];
}
