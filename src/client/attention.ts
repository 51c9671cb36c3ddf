// Finds the problems of a site. `ippool status` and the console's overview both list them.
import { NEARLY_FULL } from '../api/percent.ts';
import { survivalOf } from '../api/survival.ts';
import { hostMeantBy } from '../net/host-name.ts';
import { shellWord } from '../shell-quote.ts';
import type { HealthReport, Host, Summary } from './client.ts';

/** The stable identifier of a problem, for scripts. */
export type AttentionKind =
  | 'replaced_service'
  | 'address_conflict'
  | 'cluster_unknown'
  | 'member_unhealthy'
  | 'database_nearly_full'
  | 'two_nodes'
  | 'host_token_refused'
  | 'hosts_awaited'
  | 'hosts_offline'
  | 'hosts_not_in_step'
  | 'wrong_lease'
  | 'port_filter'
  | 'guest_problem'
  | 'vms_on_dead_host'
  | 'vms_on_unknown_host'
  | 'networks_full'
  | 'networks_nearly_full'
  | 'vms_missing'
  | 'critical_drift'
  | 'proposals_pending';

/** Something that an operator should look at. */
export interface Attention {
  readonly kind: AttentionKind;
  readonly problem: string;
  /** The command that solves the problem or shows more. */
  readonly command: string;
  /** How many things have the problem, if that is known. */
  readonly count?: number | undefined;
  /** The names of the affected hosts, or the ID of the affected VM. */
  readonly subjects?: readonly string[];
  /** The host with an agent that a misspelled host probably stands for. */
  readonly meant?: string | undefined;
}

/** A host whose VMs can start nowhere, because it is dead, or has no agent although agents serve the networks of its VMs. */
export interface StrandedHost {
  readonly name: string;
  readonly isDead: boolean;
  /** The number of its VMs, if that is known. */
  readonly vms?: number;
}

interface SiteState {
  readonly health: Pick<HealthReport, 'replaced_services'>;
  readonly summary: Summary;
  readonly hosts: readonly Host[];
  readonly stranded: readonly StrandedHost[];
}

const FULLEST = 'ippool stats --sort utilization_percent --reverse';

/** Lists everything that needs attention. */
export function attentionOf({ health, summary, hosts, stranded }: SiteState): Attention[] {
  return [
    ...replacedAttention(health),
    ...conflictAttention(summary),
    ...clusterAttention(summary),
    ...refusedHostAttention(summary, hosts),
    // Without a quorum, the service refuses all reports, so every host would seem offline.
    ...(summary.lost_quorum ? [] : hostAttention(hosts)),
    ...hosts.flatMap(leaseAttention),
    ...hosts.flatMap(filterAttention),
    ...guestAttention(hosts),
    ...stranded.map((host) => strandedAttention(host, hosts)),
    ...networkAttention(summary),
  ];
}

function strandedAttention({ name, isDead, vms }: StrandedHost, hosts: readonly Host[]): Attention {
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

function replacedAttention({ replaced_services = [] }: SiteState['health']): Attention[] {
  return replaced_services.map(({ url, has_stepped_down }) => ({
    kind: 'replaced_service',
    problem: `The replaced service at ${url} still answers, and ${has_stepped_down ? 'has stepped down' : 'may give out the same addresses'}. Turn it off`,
    command: 'ippool doctor',
  }));
}

function conflictAttention({ address_conflicts = [] }: Summary): Attention[] {
  return address_conflicts.map(({ drift, problem }) => ({
    kind: 'address_conflict',
    problem: `Address conflict: ${problem}`,
    command: `ippool drift show ${drift}`,
  }));
}

/** Subtracts the address conflicts from the count of critical drift. They are listed separately, and would look like two problems. */
export function withoutConflicts(summary: Summary): Summary {
  return { ...summary, critical_drift: summary.critical_drift - (summary.address_conflicts?.length ?? 0) };
}

function networkAttention({ levels, missing, critical_drift, pending_proposals }: Summary): Attention[] {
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

function refusedHostAttention({ refused_hosts = [] }: Summary, hosts: readonly Host[]): Attention[] {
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
function hostAttention(hosts: readonly Host[]): Attention[] {
  const living = hosts.filter(({ status }) => status !== 'dead');
  const groups = [
    [
      'hosts_awaited',
      'Hosts that block allocations until they register after the restore',
      living.filter((host) => host.restored_at !== null),
    ],
    ['hosts_offline', 'Hosts whose agent is offline', living.filter((host) => host.status === 'offline')],
    [
      'hosts_not_in_step',
      'Hosts whose DHCP and DNS are not in step',
      living.filter((host) => host.status === 'online' && !host.in_step),
    ],
  ] as const;
  return groups.flatMap(([kind, what, group]) => {
    const [count, subjects] = [group.length, group.map(({ name }) => name)];
    return count > 0 ? [{ kind, problem: `${what}: ${count}`, command: 'ippool host list', count, subjects }] : [];
  });
}

/** Lists each problem once: if two guests have the same address, both of their nodes report it. */
function guestAttention(hosts: readonly Host[]): Attention[] {
  const all = hosts.flatMap(({ name, guest_problems = [] }) => guest_problems.map((text) => [text, name] as const));
  return [...new Map(all)].map(([problem, name]) => ({
    kind: 'guest_problem',
    problem,
    command: `ippool host show ${shellWord(name)}`,
  }));
}

function leaseAttention({ wrong_leases = [] }: Host): Attention[] {
  return wrong_leases.map(({ vm_id, text }) => ({
    kind: 'wrong_lease',
    problem: text,
    command: `ippool why ${shellWord(vm_id)}`,
    subjects: [vm_id],
  }));
}

/**
 * Returns one item for each guest that the port filter has reported. A finding is skipped if a DHCP server gave the guest that address,
 * because the guest is then not at fault.
 */
function filterAttention({ filter_findings: all = [], wrong_leases = [] }: Host): Attention[] {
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

function clusterAttention({ cluster_mode, cluster, lost_quorum }: Summary): Attention[] {
  const attention = (kind: AttentionKind, problem: string) => [{ kind, problem, command: 'ippool cluster status' }];
  if (!cluster) return cluster_mode ? attention('cluster_unknown', 'The state of the cluster could not be read') : [];
  const problems = cluster.members.flatMap(({ node_id, healthy, responds, db_nearly_full }) => [
    ...(healthy || (lost_quorum && responds)
      ? []
      : attention('member_unhealthy', `Database member ${node_id} is unhealthy`)),
    ...(db_nearly_full ? attention('database_nearly_full', `The database of member ${node_id} is nearly full`) : []),
  ]);
  if (lost_quorum || !survivalOf(cluster).isPair) return problems;
  const problem = 'A cluster of two nodes fails if either does. Add a third node, which can be any small machine';
  return [...problems, { kind: 'two_nodes', problem, command: 'ippool cluster invite NAME' }];
}
