// Begins the wait once a node has reported that the cluster's database has lost changes; see features/cluster/log/rollbacks.ts.
import { type RosterOrigin, SITE_REALM } from '../../core/roster/events.ts';
import { decideMoreAwaited } from '../../core/roster/loss.ts';
import { lossIn, reportersIn } from '../../core/roster/lost-events.ts';
import { supports } from '../../core/store/formats.ts';
import type { DomainEvent } from '../../core/store/reducers.ts';
import { decideLostAgents } from '../../features/hypervisors/hosts/lost-agents.ts';
import type { ServiceParts } from './parts.ts';

const SELF = { actor: 'ippool', requestId: 'rollback' } as const;

/** Records the losses that nodes have reported. Until that has succeeded, no new address is given out. @throws PoolError as the store */
export async function recordRollbacks(parts: ServiceParts): Promise<void> {
  const { cluster, cases, log } = parts;
  if (!cluster?.rollbacks.isPending) return;

  await cluster.rollbacks.settle(async (lost) => {
    // The database may have gone back to before an upgrade. The nodes raise its format again by themselves.
    if (!supports(cluster, 'roster')) return false;

    const events = await cases.changes.run(SELF, (origin) => decideRollback(parts, lost, origin));
    if (events.length > 0) log.warn('A node has seen the database lose changes: new VMs wait for the hosts');
    return true;
  });
}

function decideRollback(parts: ServiceParts, lost: readonly DomainEvent[], origin: RosterOrigin): DomainEvent[] {
  const { reducers, pool, states, cases } = parts;
  const { hosts, roster } = states;
  const agents = decideLostAgents({ pool, hosts }, lost, origin);

  const recorded = roster.generationOf(SITE_REALM);
  const { generation = Infinity } = lossIn(lost) ?? {};
  if (recorded < generation) return [...reducers.afterRestore(origin.at, lost), ...agents];

  // Another node or a host's note has revealed this loss first. A second wait would be needless, but this report may name more hosts.
  if (recorded > generation || roster.isResumed()) return [];
  const { site } = cases.hostWait;
  return [
    ...decideMoreAwaited(site, reportersIn(site, lost), origin),
    ...agents.filter(({ name }) => !hosts.all.has(name) && !roster.isRetired(name)),
  ];
}
