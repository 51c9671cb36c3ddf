import { isUuid } from '../../../../base/uuid.ts';
import type { Agent, LocalVm } from '../agent.ts';

/**
 * Returns the MACs of the VMs that users have entered for this host under their own IDs, and that are not linked to a domain's UUID yet;
 * see core/pool/owner/link.ts.
 */
export function unlinkedMacs(agent: Agent): Set<string> {
  const entered = agent.vms.list().filter(({ id, state }) => state === 'unknown' && !isUuid(id));
  return new Set(entered.flatMap(({ nics }) => nics.map(({ mac }) => mac)));
}

/**
 * Returns the domains that can be linked to an entered VM before they start. If several domains have the same MAC, none is returned, and
 * the first to start is linked.
 */
export function linkable<Vm extends LocalVm>(agent: Agent, domains: readonly Vm[]): Vm[] {
  const macs = unlinkedMacs(agent);
  const isUnique = (mac: string) => domains.filter(({ nics }) => nics.some((nic) => nic.mac === mac)).length === 1;
  return domains.filter(({ id, nics }) => !agent.vms.get(id) && nics.some(({ mac }) => macs.has(mac) && isUnique(mac)));
}
