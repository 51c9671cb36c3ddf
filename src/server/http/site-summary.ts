// The summary of the whole site, from which `ippool status`, the console's overview, and the metrics take their problems.
import { MAX_HOSTS_WITHOUT_AGENT } from '../../api/values/limits.ts';
import type { Summary } from '../../api/schemas/summary.ts';
import { PoolError } from '../../base/errors.ts';
import type { Cluster } from '../../features/cluster/members/cluster.ts';
import { isLimited, type Scope } from '../../core/engine/scope/scope.ts';
import type { NetworkGroup, SummaryFilter } from '../../features/ipam/reports/summaries.ts';
import type { HostStatus } from '../../features/hypervisors/hosts/status.ts';
import { agentMatcherOf } from '../../core/pool/allocation/script-hosts.ts';
import type { VmCount } from '../../features/ipam/reports/vm-counts.ts';
import { sizeOf } from '../../base/net/cidr.ts';
import { roundedCounts } from '../../base/net/count.ts';
import type { Health } from '../../core/engine/health.ts';
import type { ListConflict } from '../../core/host-lists/findings.ts';
import { command, vrfFlagOf } from '../../core/engine/wording/remedy.ts';
import type { VmProblem } from '../../features/hypervisors/why/problems.ts';
import { describeDrift, type Drift } from '../../features/clouds/service/drift/drifts.ts';
import { lostQuorumFor } from './lost-quorum.ts';
import type { RefusedAgents } from './refused-agents.ts';
import { viewShortages } from './views/shortage-view.ts';
import { viewStats } from './views/stats-view.ts';
import { viewFinding } from './routes/checks.ts';
import { viewCluster } from './routes/cluster.ts';
import { viewVmProblems } from './routes/why.ts';
import { hasSyncFailed } from '../../features/observed/source.ts';
import type { UseCases } from '../use-cases.ts';

const MAX_CONFLICTS = 3;

type HostVms = NonNullable<Summary['vms']>['hosts'][number];

export interface SummarySources {
  readonly useCases: UseCases;
  readonly health: Health;
  /** Undefined on a single node. */
  readonly cluster: Cluster | undefined;
  readonly refusedAgents: RefusedAgents;
}

interface SummaryRequest extends SummaryFilter {
  readonly include?: 'cluster' | undefined;
  /** Whether to count the VMs. */
  readonly vms?: boolean | undefined;
  /** See `VmCounts.of`. */
  readonly vmReuseMs?: number;
}

export async function summarizeSite(
  { useCases, health, cluster, refusedAgents }: SummarySources,
  scope: Scope,
  { include, vms, vmReuseMs, ...selection }: SummaryRequest,
): Promise<Summary> {
  const { summaries, drifts, reviews } = useCases;
  const included = include && (await viewClusterFor(scope, cluster));
  const { selected, fullest, containers, groups, errors, missingSeconds, ...counts } = await summaries.of(
    scope,
    selection,
  );
  const shortages = await viewShortages(useCases.checks.shortages, scope, selected);
  const vmCount = vms ? await useCases.vmCounts.of(scope, selection, vmReuseMs) : undefined;

  const hosts = isLimited(scope) ? undefined : useCases.hosts.list(scope);
  const refused_hosts = hosts ? refusedAgents.names : [];
  const host_wait = hosts && useCases.hostWait.report;
  const spared_hosts = hosts ? useCases.hostLists.sparedHosts : [];
  const replaced_services = hosts ? [...health.replacedServices] : [];
  const failing = hosts ? useCases.providers.list(scope).filter(hasSyncFailed) : [];

  // Without a quorum, the service refuses all reports, so what it knows about guests is outdated.
  const problems = health.lostQuorum ? [] : await useCases.chains.problems(scope);
  const listed = (await useCases.hostLists.conflicts(scope)).map(problemOfList);
  const where = { vrf: selection.vrf, account: selection.account };
  const { open, conflicts, accepted, firstOther } = await drifts.lastCritical(scope, where);
  const example = firstOther ?? conflicts[MAX_CONFLICTS];

  return {
    ...health.summary,
    ...(health.lostQuorum && { lost_quorum: lostQuorumFor(scope, health.lostQuorum) }),
    ...(replaced_services.length > 0 && { replaced_services }),
    cluster_mode: health.isCluster,
    ...included,
    ...counts,
    ...(counts.missing > 0 && { missing_seconds: missingSeconds }),
    ...(errors.length > 0 && { errors: errors.map(viewFinding) }),
    vm_problems: viewVmProblems([...listed, ...problems], selection.vrf),
    critical_drift: open,
    ...(example && { drift_example: describeDrift(example) }),
    ...(conflicts.length > 0 && { address_conflicts: viewConflicts(conflicts), conflict_count: conflicts.length }),
    ...(accepted.length > 0 && { accepted_conflicts: viewConflicts(accepted) }),
    ...(failing.length > 0 && { failed_syncs: failing.map(({ spec }) => spec.provider) }),
    pending_proposals: reviews.countPending(scope),
    hosts: countHosts(hosts ?? []),
    ...(refused_hosts.length > 0 && { refused_hosts }),
    ...(host_wait && { host_wait }),
    ...(spared_hosts.length > 0 && { spared_hosts }),
    ...(vmCount && { vms: viewVms(vmCount, hosts) }),
    addresses: counts.addresses.map(({ family, networks, ...rest }) => ({
      family,
      networks,
      ...roundedCounts(rest),
    })),
    levels: [...counts.levels],
    shortages,
    fullest: fullest.map((stats) => ({ ...networkNameOf(stats.network), stats: viewStats(stats) })),
    containers: containers.map(({ container, networks, ...use }) => {
      const sizes = roundedCounts({ total: sizeOf(container.cidr), ...use });
      return { ...networkNameOf(container), cidr: container.cidrText, networks, ...sizes };
    }),
    groups: {
      vrf: viewGroups(groups.vrf),
      tenant: viewGroups(groups.tenant),
      account: viewGroups(groups.account),
      label: viewGroups(groups.label),
    },
  };
}

/** Ignores a failure to read the cluster's status. The summary reports problems of the store, so it must work while the cluster is failing. */
function viewClusterFor(scope: Scope, cluster: Cluster | undefined) {
  return cluster?.status(scope).then(
    (state) => ({ cluster: viewCluster(state) }),
    (error: unknown) => {
      if (!(error instanceof PoolError)) throw error;
      return undefined;
    },
  );
}

function problemOfList({ vm_id, owner, ip, vrf, problem, remedy, code }: ListConflict): VmProblem {
  // `show` fails for an address without an allocation, and `address` for one without a network.
  const lookUp = command(code ? 'address' : 'show', ip, ...vrfFlagOf(vrf));
  return {
    code: 'address_conflict',
    severity: 'error',
    problem: `Address conflict: ${problem}`,
    remedy: `${remedy}. Then check the result`,
    command: code === 'network_not_found' ? 'ippool network list' : lookUp,
    vmIds: owner === undefined ? [vm_id] : [owner, vm_id],
    vrf,
    ip,
  };
}

function viewConflicts(conflicts: readonly Drift[]): NonNullable<Summary['address_conflicts']> {
  return conflicts.slice(0, MAX_CONFLICTS).map((drift) => ({
    drift: drift.id,
    problem: describeDrift(drift),
    ip: drift.subject,
    ...(drift.allocation?.vm_id && { vm_id: drift.allocation.vm_id }),
  }));
}

function countHosts(hosts: readonly HostStatus[]): Summary['hosts'] {
  const living = hosts.filter(({ status }) => status !== 'dead');
  return { total: living.length, out_of_step: living.filter(({ isInStep }) => !isInStep).length };
}

/** @param agents the hosts that have an agent, or undefined if the caller may not see them */
function viewVms(count: VmCount, agents: readonly HostStatus[] | undefined): NonNullable<Summary['vms']> {
  const { total, byHost, networksByHost, at } = count;
  const known = new Map(agents?.map(({ name, status }) => [name, status]));

  const living = agents?.filter(({ status }) => status !== 'dead');
  const served = new Set(living?.flatMap(({ networks }) => networks.map(({ id }) => id)));
  const isLikeAgent = agentMatcherOf(known.keys());
  const stateOf = (name: string) => {
    const status = known.get(name);
    if (status !== undefined) return { status };
    const in_served_network = [...(networksByHost.get(name) ?? [])].some((id) => served.has(id));
    const runs_scripts = in_served_network && count.withScripts.has(name) && !isLikeAgent(name);
    const has_script_vms = in_served_network && count.withLifetimes.has(name);
    return {
      status: null,
      in_served_network,
      ...(has_script_vms && { has_script_vms }),
      ...(runs_scripts && { runs_scripts }),
    };
  };

  const viewOf = (name: string): HostVms => ({ name, vms: byHost.get(name) ?? 0, ...(agents && stateOf(name)) });
  const byCount = (a: HostVms, b: HostVms) => b.vms - a.vms || (a.name < b.name ? -1 : 1);

  // A misspelled host usually has few VMs, so the hosts that need an agent are chosen first.
  const needOf = (host: HostVms) => (host.in_served_network && !host.runs_scripts ? 1 : 0);
  const others = [...byHost.keys()].filter((name) => !known.has(name)).map(viewOf);
  others.sort((a, b) => needOf(b) - needOf(a) || byCount(a, b));

  const hosts = [...known.keys()].map(viewOf).concat(others.slice(0, MAX_HOSTS_WITHOUT_AGENT)).sort(byCount);
  return { total, hosts, counted_at: new Date(at).toISOString() };
}

export function networkNameOf({
  id,
  vrf,
  settings,
}: {
  id: string;
  vrf: string;
  settings: { readonly name?: string };
}) {
  return { id, name: settings.name ?? '', vrf };
}

function viewGroups(groups: readonly NetworkGroup[]) {
  return groups.map(({ name = null, networks, allocated }) => ({ name, networks, ...roundedCounts({ allocated }) }));
}
