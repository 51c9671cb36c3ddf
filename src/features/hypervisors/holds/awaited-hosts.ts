import { awaitedRemedy } from '../../../api/wording/reconnect-words.ts';
import { PoolError } from '../../../base/errors.ts';
import type { HostTable } from '../host-state/table.ts';

const MAX_NAMED = 5;

/**
 * The error for a network whose hosts have not all registered their VMs again after a restore.
 *
 * @param consequence a clause for the message, such as `this VM may be running there`
 * @param awaited the hosts to name, if only some of the awaited ones matter
 */
export function awaitedError(
  hosts: HostTable,
  network: string,
  consequence: string,
  awaited = hosts.namesAwaitedIn(network),
): PoolError {
  const names = awaited.toSorted();
  const [only] = names.length === 1 ? names : [];
  const more = names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more (see ippool host list)` : '';
  const fact =
    only === undefined
      ? `the agents on ${names.slice(0, MAX_NAMED).join(', ')}${more} have not registered their VMs again`
      : `the agent on ${only} has not registered its VMs again`;
  const settings = names.flatMap((name) => hosts.all.get(name)?.report.settings ?? []);
  const text = `A backup was restored, and ${fact}, so ${consequence}. ${awaitedRemedy(only, settings)}`;
  return new PoolError('agents_pending', text, { network, hosts: names });
}
