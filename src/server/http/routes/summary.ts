import { MAX_HOSTS_WITHOUT_AGENT } from '../../../api/values/limits.ts';
import { MAX_CELLS } from '../../../api/schemas/map.ts';
import { MAX_RESERVATIONS, type NetworkSummary } from '../../../api/schemas/network-summary.ts';
import type { SUMMARY_OPERATIONS } from '../../../api/operations/summary.ts';
import type { Summary, SummaryForecast } from '../../../api/schemas/summary.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Cluster } from '../../../features/cluster/members/cluster.ts';
import { labelKeysOf } from '../../../features/ipam/networks/network-map.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import type { Hosts } from '../../../features/hypervisors/hosts/hosts.ts';
import type { Checks } from '../../../features/ipam/reports/checks.ts';
import type { NetworkGroup, Summaries } from '../../../features/ipam/reports/summaries.ts';
import type { HostStatus } from '../../../features/hypervisors/hosts/status.ts';
import { runsOnlyScripts, type VmCount, type VmCounts } from '../../../features/ipam/reports/vm-counts.ts';
import { sizeOf } from '../../../base/net/cidr.ts';
import { roundedCounts } from '../../../base/net/count.ts';
import type { Health } from '../../../core/engine/health.ts';
import type { CapacityForecasts } from '../../../features/ipam/reports/capacity-forecasts.ts';
import type { Reservations } from '../../../core/allocations/reservations.ts';
import type { HostLists } from '../../../core/allocations/host-lists.ts';
import type { ListConflict } from '../../../core/allocations/list-conflict.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import type { VmProblem } from '../../../features/hypervisors/why/problems.ts';
import type { AddressLister } from '../../../features/ipam/search/address-list.ts';
import type { SearchService } from '../../../features/ipam/search/search.ts';
import { describeDrift, type Drift, type Drifts } from '../../../features/clouds/service/drift/drifts.ts';
import type { Reviews } from '../../../features/clouds/service/proposals/reviews.ts';
import type { Containers } from '../../../features/ipam/networks/containers.ts';
import type { Realizations } from '../../../features/clouds/service/realization/realizations.ts';
import type { Networks } from '../../../features/ipam/networks/networks.ts';
import type { Chains } from '../../../features/hypervisors/why/chains.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { viewMap } from '../views/map-view.ts';
import { lostQuorumFor } from '../lost-quorum.ts';
import { realizationFor } from '../realization.ts';
import type { RefusedAgents } from '../refused-agents.ts';
import { respondJson } from '../respond.ts';
import { viewShortages } from '../views/shortage-view.ts';
import { viewStats } from '../views/stats-view.ts';
import { Views } from '../views/view.ts';
import { viewFinding } from './checks.ts';
import { viewCluster } from './cluster.ts';
import { creatorFor } from './networks.ts';
import { viewVmProblems } from './why.ts';

const MAX_CONFLICTS = 3;

interface Services {
  readonly vmCounts: VmCounts;
  readonly summaries: Summaries;
  readonly checks: Checks;
  readonly forecasts: CapacityForecasts;
  readonly reservations: Reservations;
  readonly addressList: AddressLister;
  readonly search: SearchService;
  readonly drifts: Drifts;
  readonly reviews: Reviews;
  readonly containers: Containers;
  readonly realizations: Realizations;
  readonly networks: Networks;
  readonly hosts: Hosts;
  readonly chains: Chains;
  readonly hostLists: HostLists;
}

/** The handlers of the summaries. @param cluster undefined on a single node */
export function summaryHandlers(
  services: Services,
  health: Health,
  cluster: Cluster | undefined,
  refusedAgents: RefusedAgents,
): Handlers<typeof SUMMARY_OPERATIONS> {
  const { summaries, forecasts, reservations, search, drifts, reviews } = services;
  const view = new Views();
  // Ignore a failure to read the cluster's status. The summary reports problems of the store, so it must work while the cluster is failing.
  const clusterFor = (scope: Scope) =>
    cluster?.status(scope).then(
      (state) => ({ cluster: viewCluster(state) }),
      (error: unknown) => {
        if (!(error instanceof PoolError)) throw error;
        return undefined;
      },
    );

  return {
    'GET /api/v1/networks/{network}/summary': async (ctx, { params, query: { vrf, cells = MAX_CELLS, ...rest } }) => {
      const scope = scopeOf(ctx);
      const block = await services.containers.resolve(scope, params.network, vrf);
      const realization = realizationFor(services.realizations, scope, block);
      const network = Object.assign(view.block(block), creatorFor(scope, block), realization);
      if (block.kind === 'container') {
        respondJson(ctx, 200, { network } satisfies NetworkSummary);
        return;
      }

      const [stats, map, reserved] = await Promise.all([
        services.networks.stats(scope, block.id),
        search.map(scope, block.id, { cells, ...rest }),
        reservations.list(scope, block.id),
      ]);
      const withheld_ips = await services.addressList.countWithheld(scope, map.network);
      const addresses = {
        stats: { ...viewStats(stats), ...(withheld_ips > 0 && { withheld_ips }) },
        map: viewMap(map),
        label_keys: labelKeysOf(map.network),
        reservations: reserved.slice(0, MAX_RESERVATIONS).map(view.reservation),
        reservation_count: reserved.length,
      };
      respondJson(ctx, 200, { network, addresses } satisfies NetworkSummary);
    },

    'GET /api/v1/summary': async (ctx, { query: { include, vms, ...selection } }) => {
      const scope = scopeOf(ctx);
      const included = include && (await clusterFor(scope));
      const { selected, fullest, containers, groups, errors, missingSeconds, ...counts } = await summaries.of(
        scope,
        selection,
      );
      const shortages = await viewShortages(services.checks.shortages, scope, selected);
      const vmCount = vms ? await services.vmCounts.of(scope, selection) : undefined;

      const hosts = isLimited(scope) ? undefined : services.hosts.list(scope);
      const refused_hosts = hosts ? refusedAgents.names : [];
      const replaced_services = hosts ? [...health.replacedServices] : [];
      // Without a quorum, the service refuses all reports, so what it knows about guests is outdated.
      const problems = health.lostQuorum ? [] : await services.chains.problems(scope);
      const listed = (await services.hostLists.conflicts(scope)).map(problemOfList);
      const where = { vrf: selection.vrf, account: selection.account };
      const { open, conflicts, accepted } = await drifts.lastCritical(scope, where);

      respondJson(ctx, 200, {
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
        ...(conflicts.length > 0 && { address_conflicts: viewConflicts(conflicts), conflict_count: conflicts.length }),
        ...(accepted.length > 0 && { accepted_conflicts: viewConflicts(accepted) }),
        pending_proposals: reviews.countPending(scope),
        hosts: countHosts(hosts ?? []),
        ...(refused_hosts.length > 0 && { refused_hosts }),
        ...(vmCount && { vms: viewVms(vmCount, hosts) }),
        addresses: counts.addresses.map(({ family, networks, ...rest }) => ({
          family,
          networks,
          ...roundedCounts(rest),
        })),
        levels: [...counts.levels],
        shortages,
        fullest: fullest.map((stats) => ({ ...nameOf(stats.network), stats: viewStats(stats) })),
        containers: containers.map(({ container, networks, ...use }) => {
          const sizes = roundedCounts({ total: sizeOf(container.cidr), ...use });
          return { ...nameOf(container), cidr: container.cidrText, networks, ...sizes };
        }),
        groups: {
          vrf: viewGroups(groups.vrf),
          tenant: viewGroups(groups.tenant),
          account: viewGroups(groups.account),
          label: viewGroups(groups.label),
        },
      } satisfies Summary);
    },

    'GET /api/v1/summary/forecast': async (ctx, { query }) => {
      const { networks: first, days } = await forecasts.growth(scopeOf(ctx), query);
      const networks = first.map(({ network, fullAt, growth }) => ({
        ...nameOf(network),
        cidr: network.cidrText,
        full_on: formatDay(fullAt),
        growth_per_day: Math.round(growth * 100) / 100,
      }));
      const past = days.map(({ at, added }) => ({ day: formatDay(at), added }));
      respondJson(ctx, 200, { networks, days: past } satisfies SummaryForecast);
    },
  };
}

const formatDay = (at: number) => new Date(at).toISOString().slice(0, 10);

function problemOfList({ vm_id, owner, ip, vrf, problem, remedy }: ListConflict): VmProblem {
  return {
    code: 'address_conflict',
    severity: 'error',
    problem: `Address conflict: ${problem}`,
    remedy,
    command: command('show', ip, ...vrfFlagOf(vrf)),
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
  const byCount = (a: string, b: string) => (byHost.get(b) ?? 0) - (byHost.get(a) ?? 0) || (a < b ? -1 : 1);
  const others = [...byHost.keys()].filter((name) => !known.has(name)).sort(byCount);

  const living = agents?.filter(({ status }) => status !== 'dead');
  const served = new Set(living?.flatMap(({ networks }) => networks.map(({ id }) => id)));
  const stateOf = (name: string) => {
    const status = known.get(name);
    if (status !== undefined) return { status };
    const in_served_network = [...(networksByHost.get(name) ?? [])].some((id) => served.has(id));
    const runs_scripts = in_served_network && runsOnlyScripts(count, name, known.keys());
    const has_script_vms = in_served_network && count.withLifetimes.has(name);
    return {
      status: null,
      in_served_network,
      ...(has_script_vms && { has_script_vms }),
      ...(runs_scripts && { runs_scripts }),
    };
  };

  const hosts = [...known.keys(), ...others.slice(0, MAX_HOSTS_WITHOUT_AGENT)]
    .sort(byCount)
    .map((name) => ({ name, vms: byHost.get(name) ?? 0, ...(agents && stateOf(name)) }));
  return { total, hosts, counted_at: new Date(at).toISOString() };
}

function nameOf({ id, vrf, settings }: { id: string; vrf: string; settings: { readonly name?: string } }) {
  return { id, name: settings.name ?? '', vrf };
}

function viewGroups(groups: readonly NetworkGroup[]) {
  return groups.map(({ name = null, networks, allocated }) => ({ name, networks, ...roundedCounts({ allocated }) }));
}
