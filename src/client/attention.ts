// Finds the problems of a site. `ippool status` and the console's overview list them, and the metrics count them.
import {
  type ProblemSeverity,
  PROBLEM_SEVERITIES,
  VM_PROBLEM_SEVERITIES,
  type RatedCode,
} from '../api/values/vm-problems.ts';
import { hostProblemsOf, isStarting } from '../api/values/host-problems.ts';
import type { HostProblem } from '../api/values/problem-details.ts';
import { survivalOf } from '../api/wording/survival.ts';
import { hostMeantBy } from '../base/net/host-name.ts';
import { misspelledHostRemedy, scriptHostRemedy, type WithRemedy } from '../base/remedy.ts';
import { shellWord } from '../base/shell-quote.ts';
import { DAY_SECONDS } from '../base/time-units.ts';
import type { VmProblems } from '../api/schemas/why.ts';
import type { HealthReport, Host, Summary } from './client.ts';
import { networkAttention } from './network-attention.ts';

/** The stable codes of the problems, for scripts, each with its highest severity. docs/reference/health-checks.md explains each. */
export const ATTENTION_SEVERITIES = {
  replaced_service: 'error',
  offers_awaited: 'error',
  ...VM_PROBLEM_SEVERITIES,
  conflict_accepted: 'note',
  disputed_address: 'error',
  duplicate_mac: 'error',
  cluster_unknown: 'warning',
  member_unhealthy: 'error',
  database_nearly_full: 'warning',
  two_nodes: 'warning',
  // Anybody can claim a host's name. A real host with this problem is also offline.
  host_token_refused: 'note',
  hosts_awaited: 'error',
  hosts_offline: 'error',
  hosts_not_in_step: 'error',
  vms_on_dead_host: 'error',
  vms_on_unknown_host: 'error',
  networks_full: 'error',
  pools_full: 'warning',
  networks_nearly_full: 'warning',
  host_mostly_missing: 'warning',
  vms_missing: 'warning',
  proposals_pending: 'note',
  sync_failed: 'note',
} as const satisfies Record<RatedCode, ProblemSeverity> & Record<string, ProblemSeverity>;
export type AttentionKind = keyof typeof ATTENTION_SEVERITIES;

/** Something that an operator should look at. */
export interface Attention extends WithRemedy {
  readonly kind: AttentionKind;
  readonly severity: ProblemSeverity;
  readonly problem: string;
  readonly command: string;
  /** How many things have the problem, if that is known. */
  readonly count?: number | undefined;
  /** The names of the affected hosts, or the IDs of the affected VMs. */
  readonly subjects?: readonly string[];
  /** The host with an agent that a misspelled host probably stands for. */
  readonly meant?: string | undefined;
  /** Set if `ippool resume` ends the problem. */
  readonly isWait?: true;
}

/** Without a severity, it has that of its code. */
type Unrated = Omit<Attention, 'severity'> & { readonly severity?: ProblemSeverity };

type DriftConflict = NonNullable<Summary['address_conflicts']>[number];

/** A host whose VMs can start nowhere, because it is dead, or has no agent although agents serve the networks of its VMs. */
export interface StrandedHost {
  readonly name: string;
  readonly isDead: boolean;
  /** The number of its VMs, if that is known. */
  readonly vms?: number;
  /** Whether one of its VMs has a lifetime, which only a script sends. */
  readonly hasScripts?: boolean | undefined;
}

export interface SiteState {
  readonly health: Pick<HealthReport, 'replaced_services'>;
  readonly summary: Summary;
  readonly hosts: readonly Host[];
  readonly stranded: readonly StrandedHost[];
}

/** Finds the stranded hosts in a summary that has the counts of VMs. */
export function strandedHostsIn(summary: Summary): StrandedHost[] {
  return (summary.vms?.hosts ?? [])
    .filter(({ status, vms, in_served_network, runs_scripts }) =>
      status === 'dead' ? vms > 0 : in_served_network === true && !runs_scripts,
    )
    .map(({ name, status, vms, has_script_vms }) => ({
      name,
      isDead: status === 'dead',
      vms,
      hasScripts: has_script_vms,
    }));
}

/** Lists everything that needs attention. @param unlistedDrifts see {@link networkAttention} */
export function attentionOf({ health, summary, hosts, stranded }: SiteState, unlistedDrifts?: number): Attention[] {
  // A timer normally releases a leak, or a VM's next start clears its mark.
  const hasOldMark = (summary.missing_seconds ?? 0) > DAY_SECONDS;
  const severityOf = (kind: AttentionKind) =>
    kind === 'vms_missing' && !hasOldMark ? 'note' : ATTENTION_SEVERITIES[kind];
  const all: Unrated[] = [
    ...replacedAttention(health),
    ...waitAttention(summary, hosts),
    ...vmAttention(summary),
    ...errorAttention(summary),
    ...clusterAttention(summary),
    ...refusedHostAttention(summary, hosts),
    // Without a quorum, the service refuses all reports, so every host would seem offline.
    ...(summary.lost_quorum ? [] : hostAttention(hosts)),
    ...hosts.flatMap(furtherLossAttention),
    ...stranded.map((host) => strandedAttention(host, hosts)),
    ...sparedHostAttention(summary),
    ...networkAttention(summary, unlistedDrifts),
    ...syncAttention(summary),
  ];
  return all.map((item) => ({ ...item, severity: item.severity ?? severityOf(item.kind) }));
}

/** Lists the problems of a host's VMs, if the host was read with its own token. */
export function vmAttentionOf({ vm_problems = [] }: Host): Attention[] {
  return vm_problems.map(attentionFor);
}

/**
 * Lists the problems for people, the most severe first. A problem that only follows from another is omitted, unless that other problem is
 * ignored.
 */
export function causesOf(site: SiteState, ignored: readonly string[] = []): Attention[] {
  const { summary, hosts } = site;
  const unlistedDrifts = summary.critical_drift - listedDriftsOf(summary);
  const all = attentionOf(site, unlistedDrifts).filter(({ kind }) => !ignored.includes(kind));

  const subjectsOf = (...kinds: AttentionKind[]) =>
    all.flatMap(({ kind, subjects = [] }) => (kinds.includes(kind) ? subjects : []));
  // A VM that is linked to a guest is listed under another ID than the agent's, but with the beginning of the agent's text.
  const isListed = ({ vm_id, text }: HostProblem) =>
    vm_id !== undefined &&
    summary.vm_problems.some(({ vm_ids, problem }) => vm_ids.includes(vm_id) || text.startsWith(problem));
  const withOnlyGuestProblems = hosts.filter(
    (host) =>
      host.problems.length > 0 &&
      hostProblemsOf(host).every(
        (problem) => host.guest_problems?.includes(problem.text) === true || isListed(problem),
      ),
  );
  const explained: Partial<Record<AttentionKind, string[]>> = {
    member_unhealthy: subjectsOf('hosts_offline', 'vms_on_dead_host'),
    hosts_offline: subjectsOf('hosts_awaited'),
    hosts_not_in_step: [...subjectsOf('hosts_awaited'), ...withOnlyGuestProblems.map(({ name }) => name)],
  };

  const causes = all.flatMap((item): Attention[] => {
    const { kind, subjects = [], count } = item;
    if (count === undefined && kind !== 'member_unhealthy') return [item];

    const rest = subjects.filter((name) => !explained[kind]?.includes(name));
    if (kind !== 'hosts_offline' && kind !== 'hosts_not_in_step') return rest.length === subjects.length ? [item] : [];

    // The list of hosts does not say why one is out of step.
    const command = kind === 'hosts_offline' ? item.command : `ippool host show ${shellWord(rest[0] ?? '')}`;
    const members =
      kind === 'hosts_offline' ? subjectsOf('member_unhealthy').filter((name) => rest.includes(name)) : [];
    const remedy =
      members.length > 0
        ? `Start ${members.join(' and ')} soon, because the cluster is short of a member too`
        : undefined;
    return hostGroupOf(kind, rest).map((group) => ({ ...item, ...group, remedy, command }));
  });

  return PROBLEM_SEVERITIES.flatMap((level) => causes.filter(({ severity }) => severity === level));
}

function strandedAttention({ name, isDead, vms, hasScripts }: StrandedHost, hosts: readonly Host[]): Unrated {
  const moveTo = (host: string) => `ippool vm move --from ${shellWord(name)} --to ${shellWord(host)}`;
  const about = { count: vms, subjects: [name] };
  if (isDead) {
    const problem = `VMs are left on the dead host ${name}`;
    return { kind: 'vms_on_dead_host', problem, command: moveTo('HOST'), ...about };
  }
  const living = hosts.filter(({ status }) => status !== 'dead').map((host) => host.name);
  const meant = hostMeantBy(name, living);
  const list = `ippool vm list --host ${shellWord(name)}`;
  const problem = `VMs are assigned to the host ${name}, but no agent has registered under that name`;
  const move =
    meant === undefined
      ? { command: list }
      : { remedy: misspelledHostRemedy(meant), command: `${moveTo(meant)} --force`, meant };
  const advice = hasScripts ? { remedy: scriptHostRemedy(meant), command: list } : move;
  return { kind: 'vms_on_unknown_host', problem, ...advice, ...about };
}

function replacedAttention({ replaced_services = [] }: SiteState['health']): Unrated[] {
  return replaced_services.map(({ url, has_stepped_down }) => ({
    kind: 'replaced_service',
    problem: `The replaced service at ${url} still answers, and ${has_stepped_down ? 'has stepped down' : 'may give out the same addresses'}. Turn it off`,
    command: 'ippool doctor',
  }));
}

/** The wait is one problem. Its code says whether an agent is among the awaited. */
function waitAttention({ host_wait }: Summary, hosts: readonly Host[]): Unrated[] {
  if (!host_wait) return [];

  const { hosts: subjects, problem, remedy } = host_wait;
  const kind = hosts.some(({ restored_at }) => restored_at !== null) ? 'hosts_awaited' : 'offers_awaited';
  return [{ kind, problem, remedy: `${remedy}. Then check again`, command: 'ippool status', subjects, isWait: true }];
}

/** A later release may send codes that this one does not know. They are listed all the same. */
function attentionFor({ code, severity, problem, remedy, command, vm_ids }: VmProblems[number]): Attention {
  return { kind: code as AttentionKind, severity, problem, remedy, command, subjects: vm_ids };
}

/** The conflicts that `why` has found at the address of a drift. */
function findingsFor({ ip, vm_id }: DriftConflict, { vm_problems }: Summary): VmProblems {
  return vm_problems.filter(
    (each) => ip !== undefined && each.ip === ip && (vm_id === undefined || each.vm_ids.includes(vm_id)),
  );
}

/** Lists the problems of VMs, and the conflicts that drift has found. If both know a conflict, `why` decides whether it still lasts. */
function vmAttention(summary: Summary): Unrated[] {
  const { vm_problems, address_conflicts = [], accepted_conflicts = [] } = summary;
  const ofDrift = (kind: AttentionKind, title: string, { drift, problem }: DriftConflict) => ({
    kind,
    problem: `${title}: ${problem}`,
    command: `ippool drift show ${drift}`,
  });
  const conflicts = address_conflicts.map((conflict): Unrated => {
    const own = ofDrift('address_conflict', 'Address conflict', conflict);
    const [finding] = findingsFor(conflict, summary);
    if (!finding) return own;
    return { ...attentionFor(finding), ...(finding.severity === 'error' ? own : { command: own.command }) };
  });
  const merged = new Set(address_conflicts.flatMap((conflict) => findingsFor(conflict, summary)));
  return [
    ...conflicts,
    ...vm_problems.filter((each) => !merged.has(each)).map(attentionFor),
    ...accepted_conflicts.map((conflict) => ofDrift('conflict_accepted', 'Accepted conflict', conflict)),
  ];
}

/** Returns how many of the critical drifts are listed as conflicts or with their VMs. */
function listedDriftsOf(summary: Summary): number {
  const { vm_problems, address_conflicts = [], conflict_count = address_conflicts.length } = summary;
  const ofDriftAlone = address_conflicts.filter((conflict) => findingsFor(conflict, summary).length === 0);
  const conflicts = ofDriftAlone.length + vm_problems.filter(({ ip }) => ip !== undefined).length;
  return Math.min(conflict_count, conflicts) + vm_problems.filter(({ code }) => code === 'critical_drift').length;
}

function errorAttention({ errors = [] }: Summary): Unrated[] {
  return errors.flatMap(({ rule: kind, problem, remedy, command }) =>
    kind === 'disputed_address' || kind === 'duplicate_mac' ? { kind, problem, remedy, command } : [],
  );
}

function sparedHostAttention({ spared_hosts = [] }: Summary): Unrated[] {
  return spared_hosts.map(({ host, problem, remedy }) => ({
    kind: 'host_mostly_missing',
    problem,
    remedy: `${remedy}. First check which they are`,
    command: `ippool list --missing --host ${shellWord(host)}`,
    subjects: [host],
  }));
}

function syncAttention({ failed_syncs = [] }: Summary): Unrated[] {
  return failed_syncs.map((name) => ({
    kind: 'sync_failed',
    problem: `The last sync of the provider ${name} had errors`,
    command: `ippool provider syncs ${shellWord(name)}`,
  }));
}

function refusedHostAttention({ refused_hosts = [] }: Summary, hosts: readonly Host[]): Unrated[] {
  return refused_hosts.map((name) => {
    const isKnown = hosts.some((host) => host.name === name);
    const risk = isKnown ? 'It cannot start new VMs' : 'Other VMs may get the addresses of its guests';
    return {
      kind: 'host_token_refused',
      problem: `An agent reports as the host ${name}, but its token is unknown, expired, or revoked. ${risk}. If the host is yours, let it join again`,
      command: `ippool host add ${shellWord(name)}${isKnown ? '' : ' --network NETWORK'}`,
    };
  });
}

/** Counts the hosts that are offline, or not in step. Hosts that an operator has declared dead are skipped. */
function hostAttention(hosts: readonly Host[]): Unrated[] {
  const living = hosts.filter(({ status }) => status !== 'dead');
  const namesOf = (matches: (host: Host) => boolean) => living.filter(matches).map(({ name }) => name);
  const offline = namesOf((host) => host.status === 'offline');
  const isOutOfStep = (host: Host) => host.status === 'online' && !host.in_step;
  const outOfStep = namesOf((host) => isOutOfStep(host) && !isStarting(hostProblemsOf(host)));
  const booting = namesOf((host) => isOutOfStep(host) && isStarting(hostProblemsOf(host)));
  return [
    ...hostGroupOf('hosts_offline', offline),
    ...hostGroupOf('hosts_not_in_step', outOfStep),
    ...hostGroupOf('hosts_not_in_step', booting).map((group) => ({ ...group, severity: 'note' as const })),
  ];
}

const HOST_GROUPS = {
  hosts_offline: 'Hosts whose agent is offline',
  hosts_not_in_step: 'Hosts whose DHCP and DNS are not in step',
} as const;

function hostGroupOf(kind: keyof typeof HOST_GROUPS, subjects: readonly string[]): Unrated[] {
  const count = subjects.length;
  return count > 0
    ? [{ kind, problem: `${HOST_GROUPS[kind]}: ${count}`, command: 'ippool host list', count, subjects }]
    : [];
}

/** A report lists the losses that matter first, so those that do not fit only add to a problem that is listed. */
function furtherLossAttention(host: Host): Unrated[] {
  if (host.status === 'dead') return [];
  const command = `ippool host show ${shellWord(host.name)}`;
  return hostProblemsOf(host)
    .filter(({ kind }) => kind === 'further_losses')
    .map(({ text }) => ({ kind: 'guest_problem', severity: 'note', problem: text, command }));
}

function clusterAttention({ cluster_mode, cluster, lost_quorum }: Summary): Unrated[] {
  const attention = (kind: AttentionKind, problem: string, ...subjects: string[]) => [
    { kind, problem, subjects, command: 'ippool cluster status' },
  ];
  if (!cluster) return cluster_mode ? attention('cluster_unknown', 'The state of the cluster could not be read') : [];
  const problems = cluster.members.flatMap(({ node_id, healthy, responds, db_nearly_full }) => [
    ...(healthy || (lost_quorum && responds)
      ? []
      : attention('member_unhealthy', `Database member ${node_id} is unhealthy`, String(node_id))),
    ...(db_nearly_full ? attention('database_nearly_full', `The database of member ${node_id} is nearly full`) : []),
  ]);
  if (lost_quorum || !survivalOf(cluster).isPair) return problems;
  const problem = 'A cluster of two nodes fails if either does. Add a third node, which can be any small machine';
  return [...problems, { kind: 'two_nodes', problem, command: 'ippool cluster invite NAME' }];
}
