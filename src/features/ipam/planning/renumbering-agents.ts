import { hostProblemsOf, mayAffectNetwork } from '../../../api/values/host-problems.ts';
import type { TokenTable } from '../../../core/access/token-table.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import type { HostTable } from '../../hypervisors/host-state/table.ts';

/**
 * Refuses a renumbering if an agent's token cannot use the new network. That agent could start neither new VMs nor renumbered VMs.
 *
 * @throws PoolError `renumbering_conflict`
 */
export function refuseLimitedHosts(hosts: HostTable, tokens: TokenTable, source: Network, target: Network): void {
  for (const { name, own, networks } of tokens) {
    if (!own || !networks || networks.has(target.id) || !hosts.serves(name, source.id)) continue;
    const list = [...networks, target.id].join();
    const text =
      `The agent on ${name} serves ${source.cidrText}, but its token cannot use ${target.cidrText}. ` +
      `Revoke that token, and restart the agent with a new one: ippool token create ${shellWord(name)} --role allocator --own --network ${list}`;
    throw new PoolError('renumbering_conflict', text, { field: 'to', network: source.id, host: name });
  }
}

/** Finds a host that serves an old address by DHCP, but does not serve the new network or reports a problem that may affect it. */
export function findUnreadyHost(
  hosts: HostTable,
  source: Network,
  target: Network,
  { attributes: { mac, host, migrating_to } }: Allocation,
): string | undefined {
  if (mac === undefined) return undefined;
  const isReady = (name: string) => {
    const report = hosts.all.get(name)?.report;
    if (!report || !hosts.serves(name, target.id)) return false;
    return !hostProblemsOf(report).some((problem) => mayAffectNetwork(problem, target.cidrText));
  };
  return [host, migrating_to].find((name) => name !== undefined && hosts.serves(name, source.id) && !isReady(name));
}

/** @throws PoolError `renumbering_conflict` if a guest would be left without DHCP; see {@link findUnreadyHost} */
export function refuseUnreadyHost(hosts: HostTable, source: Network, target: Network, old: Allocation): void {
  const host = findUnreadyHost(hosts, source, target, old);
  if (host === undefined) return;
  const why = hosts.serves(host, target.id)
    ? `reports a problem that may affect ${target.cidrText}`
    : `does not serve ${target.cidrText} yet`;
  const text = `Nothing was released: ${old.vm_id} is on ${host}, which ${why}. See ippool host show ${shellWord(host)}`;
  throw new PoolError('renumbering_conflict', text, { field: 'vm_ids', vm_id: old.vm_id, host });
}
