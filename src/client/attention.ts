// Finds the problems of a site. `ippool status` and the console's overview both list them.
import { NEARLY_FULL } from '../api/wording/percent.ts';
import { survivalOf } from '../api/wording/survival.ts';
import { hostMeantBy } from '../net/host-name.ts';
import type { WithRemedy } from '../base/remedy.ts';
import { shellWord } from '../base/shell-quote.ts';
import { DAY_SECONDS } from '../base/time-units.ts';
import type { HealthReport, Host, Summary } from './client.ts';

/** An error puts VMs at risk now, and a warning will do so. A note is not worth telling anyone. */
export type AttentionSeverity = 'error' | 'warning' | 'note';

/** The stable codes of the problems, for scripts. docs/reference/health-checks.md explains each. */
export const ATTENTION_SEVERITIES = {
  replaced_service: 'error',
  address_conflict: 'error',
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
  wrong_lease: 'error',
  port_filter: 'error',
  guest_problem: 'error',
  vms_on_dead_host: 'error',
  vms_on_unknown_host: 'error',
  networks_full: 'error',
  networks_nearly_full: 'warning',
  vms_missing: 'warning',
  critical_drift: 'error',
  proposals_pending: 'note',
} as const satisfies Record<string, AttentionSeverity>;
export type AttentionKind = keyof typeof ATTENTION_SEVERITIES;

/** Something that an operator should look at. */
export interface Attention extends WithRemedy {
  readonly kind: AttentionKind;
  readonly severity: AttentionSeverity;
  readonly problem: string;
  readonly command: string;
  /** How many things have the problem, if that is known. */
  readonly count?: number | undefined;
  /** The names of the affected hosts, or the ID of the affected VM. */
  readonly subjects?: readonly string[];
  /** The host with an agent that a misspelled host probably stands for. */
  readonly meant?: string | undefined;
}

type Unrated = Omit<Attention, 'severity'>;

/** A host whose VMs can start nowhere, because it is dead, or has no agent although agents serve the networks of its VMs. */
export interface StrandedHost {
  readonly name: string;
  readonly isDead: boolean;
  /** The number of its VMs, if that is known. */
  readonly vms?: number;
}

export interface SiteState {
  readonly health: Pick<HealthReport, 'replaced_services'>;
  readonly summary: Summary;
  readonly hosts: readonly Host[];
  readonly stranded: readonly StrandedHost[];
}

const FULLEST = 'ippool stats --sort utilization_percent --reverse';

/** Lists everything that needs attention. */
export function attentionOf({ health, summary, hosts, stranded }: SiteState): Attention[] {
  // A timer normally releases a leak, or a VM's next start clears its mark.
  const hasOldMark = (summary.missing_seconds ?? 0) > DAY_SECONDS;
  const severityOf = (kind: AttentionKind) =>
    kind === 'vms_missing' && !hasOldMark ? 'note' : ATTENTION_SEVERITIES[kind];
  return [
    ...replacedAttention(health),
    ...conflictAttention(summary),
    ...errorAttention(summary),
    ...clusterAttention(summary),
    ...refusedHostAttention(summary, hosts),
    // Without a quorum, the service refuses all reports, so every host would seem offline.
    ...(summary.lost_quorum ? [] : hostAttention(hosts)),
    ...hosts.flatMap(leaseAttention),
    ...hosts.flatMap(filterAttention),
    ...guestAttention(hosts),
    ...stranded.map((host) => strandedAttention(host, hosts)),
    ...networkAttention(summary),
  ].map((item) => ({ ...item, severity: severityOf(item.kind) }));
}

/** Lists the problems for people: the most severe first, and without those that only follow from another. An ignored one hides nothing. */
export function causesOf(site: SiteState, ignored: readonly string[] = []): Attention[] {
  const { summary, hosts } = site;
  const critical_drift = summary.critical_drift - (summary.address_conflicts?.length ?? 0);
  const all = attentionOf({ ...site, summary: { ...summary, critical_drift } }).filter(
    ({ kind }) => !ignored.includes(kind),
  );
  const subjectsOf = (...kinds: AttentionKind[]) =>
    all.flatMap(({ kind, subjects = [] }) => (kinds.includes(kind) ? subjects : []));
  const withOnlyGuestProblems = hosts.filter(
    ({ problems, guest_problems = [] }) => problems.length > 0 && problems.length === guest_problems.length,
  );
  const explained: Partial<Record<AttentionKind, string[]>> = {
    member_unhealthy: subjectsOf('hosts_offline', 'vms_on_dead_host'),
    hosts_offline: subjectsOf('hosts_awaited'),
    hosts_not_in_step: [...subjectsOf('hosts_awaited'), ...withOnlyGuestProblems.map(({ name }) => name)],
  };
  const causes = all.flatMap((item): Attention[] => {
    const { kind, subjects = [] } = item;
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
  return ['error', 'warning', 'note'].flatMap((level) => causes.filter(({ severity }) => severity === level));
}

function strandedAttention({ name, isDead, vms }: StrandedHost, hosts: readonly Host[]): Unrated {
  const moveTo = (host: string) => `ippool vm move --from ${shellWord(name)} --to ${shellWord(host)}`;
  const about = { count: vms, subjects: [name] };
  if (isDead) {
    const problem = `VMs are left on the dead host ${name}`;
    return { kind: 'vms_on_dead_host', problem, command: moveTo('HOST'), ...about };
  }
  const living = hosts.filter(({ status }) => status !== 'dead').map((host) => host.name);
  const meant = hostMeantBy(name, living);
  const command = meant === undefined ? `ippool vm list --host ${shellWord(name)}` : `${moveTo(meant)} --force`;
  const problem = `VMs are assigned to the host ${name}, but no agent has registered under that name`;
  return { kind: 'vms_on_unknown_host', problem, command, meant, ...about };
}

function replacedAttention({ replaced_services = [] }: SiteState['health']): Unrated[] {
  return replaced_services.map(({ url, has_stepped_down }) => ({
    kind: 'replaced_service',
    problem: `The replaced service at ${url} still answers, and ${has_stepped_down ? 'has stepped down' : 'may give out the same addresses'}. Turn it off`,
    command: 'ippool doctor',
  }));
}

function conflictAttention({ address_conflicts = [] }: Summary): Unrated[] {
  return address_conflicts.map(({ drift, problem }) => ({
    kind: 'address_conflict',
    problem: `Address conflict: ${problem}`,
    command: `ippool drift show ${drift}`,
  }));
}

function errorAttention({ errors = [] }: Summary): Unrated[] {
  return errors.flatMap(({ rule: kind, problem, remedy, command }) =>
    kind === 'disputed_address' || kind === 'duplicate_mac' ? { kind, problem, remedy, command } : [],
  );
}

function networkAttention({ levels, missing, critical_drift, pending_proposals }: Summary): Unrated[] {
  const atLeast = (level: number) => levels.find(({ percent }) => percent === level)?.networks ?? 0;
  const counts = [
    ['networks_full', 'Full networks', atLeast(100), FULLEST],
    ['networks_nearly_full', `Networks at least ${NEARLY_FULL}% full`, atLeast(NEARLY_FULL) - atLeast(100), FULLEST],
    ['vms_missing', 'Addresses of VMs that no longer seem to exist', missing, 'ippool list --missing'],
    ['critical_drift', 'Critical drift', critical_drift, 'ippool drift list --severity critical'],
    ['proposals_pending', 'Proposals awaiting approval', pending_proposals, 'ippool proposal list --status pending'],
  ] as const;
  return counts.flatMap(([kind, what, count, command]) =>
    count > 0 ? [{ kind, problem: `${what}: ${count}`, command, count }] : [],
  );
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

/** Counts the hosts that are awaited after a restore, offline, or not in step. Hosts that an operator has declared dead are skipped. */
function hostAttention(hosts: readonly Host[]): Unrated[] {
  const living = hosts.filter(({ status }) => status !== 'dead');
  const namesOf = (matches: (host: Host) => boolean) => living.filter(matches).map(({ name }) => name);
  const awaited = namesOf((host) => host.restored_at !== null);
  const offline = namesOf((host) => host.status === 'offline');
  const outOfStep = namesOf((host) => host.status === 'online' && !host.in_step);
  return [
    ...hostGroupOf('hosts_awaited', awaited),
    ...hostGroupOf('hosts_offline', offline),
    ...hostGroupOf('hosts_not_in_step', outOfStep),
  ];
}

const HOST_GROUPS = {
  hosts_awaited: 'Hosts that block allocations until they register after the restore',
  hosts_offline: 'Hosts whose agent is offline',
  hosts_not_in_step: 'Hosts whose DHCP and DNS are not in step',
} as const;

function hostGroupOf(kind: keyof typeof HOST_GROUPS, subjects: readonly string[]): Unrated[] {
  const count = subjects.length;
  return count > 0
    ? [{ kind, problem: `${HOST_GROUPS[kind]}: ${count}`, command: 'ippool host list', count, subjects }]
    : [];
}

/** Lists each problem once: if two guests have the same address, both of their nodes report it. */
function guestAttention(hosts: readonly Host[]): Unrated[] {
  const all = hosts.flatMap(({ name, guest_problems = [] }) => guest_problems.map((text) => [text, name] as const));
  return [...new Map(all)].map(([problem, name]) => ({
    kind: 'guest_problem',
    problem,
    command: `ippool host show ${shellWord(name)}`,
  }));
}

function leaseAttention({ wrong_leases = [] }: Host): Unrated[] {
  return wrong_leases.map(({ vm_id, text, command }) => ({
    kind: 'wrong_lease',
    // The text ends with the command, which is shown on its own line.
    problem: command === undefined ? text : text.replace(`: ${command}`, ''),
    command: command ?? `ippool why ${shellWord(vm_id)}`,
    subjects: [vm_id],
  }));
}

/**
 * Returns one item for each guest that the port filter has reported. A finding is skipped if a DHCP server gave the guest that address,
 * because the guest is then not at fault.
 */
function filterAttention({ filter_findings: all = [], wrong_leases = [] }: Host): Unrated[] {
  const filter_findings = all.filter(
    (finding) => !wrong_leases.some(({ ip, mac }) => ip === finding.ip && mac === finding.mac),
  );
  const byVm = new Map(filter_findings.map(({ vm_id, text }) => [vm_id, text]));
  return Array.from(byVm, ([id, problem]) => ({
    kind: 'port_filter',
    problem,
    command: `ippool why ${shellWord(id)}`,
    subjects: [id],
  }));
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
