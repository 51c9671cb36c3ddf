import { describeDifference, hostDifferencesOf } from '../api/host-settings.ts';
import { NEARLY_FULL, roundPercent } from '../api/percent.ts';
import {
  ApiError,
  type Client,
  type ClusterStatus,
  type HealthReport,
  type Host,
  type Summary,
} from '../client/client.ts';
import { hostMeantBy } from '../net/host-name.ts';
import { plural } from '../plural.ts';
import { shellWord } from '../shell-quote.ts';
import { DAY_SECONDS, HOUR_SECONDS } from '../time-units.ts';
import { AdvisedNames } from './advised-names.ts';
import type { Context } from './command.ts';
import { targetOf } from './connect/target.ts';
import { EXIT_TRY_AGAIN } from './exit.ts';
import { wrap } from './help/wrap.ts';
import { readableCount, shortCount } from './output/count.ts';
import { printable } from './output/printable.ts';
import { describeSurvival, SINGLE_SERVER, survivalOf } from './survival.ts';

/** Something that an operator should look at. */
interface Attention {
  /** A stable identifier of the problem, for scripts. */
  readonly kind: string;
  readonly problem: string;
  /** The command that shows more. */
  readonly command: string;
}

type Health = Pick<HealthReport, 'status' | 'reason'> & Partial<HealthReport>;
type Fact = readonly [name: string, text: string | undefined];

const FULLEST = 'ippool stats --sort utilization_percent --reverse';

/**
 * Prints the state of the service. Items that need attention do not change the exit code: a service with a full network is ready.
 *
 * @throws Unreachable; ApiError `unauthorized`, after printing the parts that need no token
 */
export async function showStatus({ input, out, env, client }: Context): Promise<number> {
  const service = await client();
  const { db } = targetOf(input.flags, env);
  // The summary request waits until the server has loaded its data, so read the health afterwards.
  const found = await service.summary({ include: 'cluster' }).catch((error: unknown) => {
    if (error instanceof ApiError) return error;
    throw error;
  });
  const health = await healthOf(service);
  const [summary, refusal] = found instanceof ApiError ? [undefined, found] : [found, undefined];
  const ready = health.status === 'healthy';
  const hosts = summary && db === undefined ? await hostsOf(service) : [];
  const isForPeople = out.stdout.isTTY === true && !out.isJson;
  const attention = summary
    ? [
        ...replacedAttention(health),
        ...conflictAttention(summary),
        ...clusterAttention(summary),
        ...refusedHostAttention(summary, hosts),
        ...hostAttention(hosts),
        ...hosts.flatMap(leaseAttention),
        ...hosts.flatMap(filterAttention),
        ...guestAttention(hosts),
        ...(await deadHostAttention(service, hosts)),
        ...(await unknownHostAttention(service, hosts)),
        ...networkAttention(isForPeople ? withoutConflicts(summary) : summary),
      ]
    : [];
  const place = db === undefined ? { server: service.server } : { folder: db };
  // The settings of hosts may differ on purpose, so differences are shown but not listed under "Needs attention".
  const host_differences = hostDifferencesOf(hosts);
  // Say that a single server cannot survive a failure only if it serves several hosts. At a site with one host, a failure stops the VMs
  // together with the service.
  const isSingleForMany = health.cluster_mode === false && hosts.filter(({ status }) => status !== 'dead').length > 1;
  const survival = summary?.cluster ? survivalOf(summary.cluster) : isSingleForMany ? SINGLE_SERVER : undefined;
  const report = {
    ...place,
    ready,
    ...health,
    ...(survival && { survives_node_loss: survival.survives }),
    summary: summary ?? null,
    attention,
    host_differences,
  };
  const state = ready ? 'ready' : `not ready (${health.reason ?? health.status})`;
  await out.value(report, db === undefined ? `ippool is ${state}` : `Data folder ${db}`, [
    ...(db === undefined ? serviceFacts(service.server, health, summary?.cluster) : []),
    ['Node loss', survival && describeSurvival(survival)],
    ...(summary
      ? networkFacts(summary, isForPeople ? readableCount : shortCount)
      : [['Networks', `not shown (${whyHidden(refusal)})`] as const]),
    ...host_differences.map((each): Fact => ['Hosts differ', describeDifference(each)]),
  ]);
  if (summary && !out.isJson && (ready || attention.length > 0)) {
    await out.line(attention.length === 0 ? '\nNothing needs attention.' : '\nNeeds attention:');
    const names = new AdvisedNames(service);
    for (const { problem, command } of attention)
      await out.line(
        `  ${wrap(printable(problem), 2, out.columns)}\n    → ${isForPeople ? await names.apply(command) : command}`,
      );
  }
  if (!ready) return EXIT_TRY_AGAIN;
  // The token of an auditor or of a hypervisor is not allowed to read the summary, which is not an error.
  if (refusal && refusal.code !== 'forbidden') throw refusal;
  return 0;
}

/**
 * Fetches the health, and turns a 503 into the status `unavailable`. A service responds with 503 while it shuts down or after it has been
 * replaced, and so does a proxy without a backend.
 */
async function healthOf(client: Client): Promise<Health> {
  try {
    return await client.health();
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 503) throw error;
    if (error.code === 'service_replaced')
      return { status: 'unavailable', reason: `replaced by ${String(error.details.successor)}` };
    return { status: 'unavailable', reason: 'shutting down, or unavailable behind a proxy' };
  }
}

/** Returns an empty list if the token is not allowed to list hosts, or if the service is too old to have that route. */
async function hostsOf(client: Client): Promise<Host[]> {
  try {
    return await client.hosts.list();
  } catch (error) {
    if (error instanceof ApiError && (error.code === 'forbidden' || error.code === 'route_not_found')) return [];
    throw error;
  }
}

async function deadHostAttention({ vms }: Client, hosts: readonly Host[]): Promise<Attention[]> {
  const found: Attention[] = [];
  for (const { name, status } of hosts) {
    if (status !== 'dead' || (await vms.page({ host: name }, { limit: 1 })).rows.length === 0) continue;
    const command = `ippool vm move --from ${shellWord(name)} --to HOST`;
    found.push({ kind: 'vms_on_dead_host', problem: `VMs are left on the dead host ${name}`, command });
  }
  return found;
}

/**
 * Finds VMs that are assigned to a host without an agent, such as a misspelled host, because they can start nowhere. Networks that no agent
 * serves are skipped, because such hosts are normal there.
 */
async function unknownHostAttention(client: Client, hosts: readonly Host[]): Promise<Attention[]> {
  const living = hosts.filter(({ status }) => status !== 'dead');
  const served = new Set(living.flatMap(({ networks }) => networks.map(({ id }) => id)));
  const names = living.map(({ name }) => name);
  const found: Attention[] = [];
  for (const name of served.size > 0 ? await hostsWithoutAgent(client) : []) {
    const { rows } = await client.vms.page({ host: name }, { limit: 100 });
    const addresses = rows.flatMap(({ nics }) => nics.flatMap((nic) => nic.addresses));
    if (!addresses.some(({ network_id }) => served.has(network_id))) continue;
    const meant = hostMeantBy(name, names);
    const command =
      meant !== undefined
        ? `ippool vm move --from ${shellWord(name)} --to ${shellWord(meant)} --force`
        : `ippool vm list --host ${shellWord(name)}`;
    const problem = `VMs are assigned to the host ${name}, but no agent has registered under that name`;
    found.push({ kind: 'vms_on_unknown_host', problem, command });
  }
  return found;
}

/** Returns the hosts that VMs are assigned to, but that have no agent. An older service refuses the query, which gives an empty list. */
async function hostsWithoutAgent(client: Client): Promise<string[]> {
  try {
    const { vms } = await client.summary({ vms: true });
    return vms?.hosts.filter(({ status }) => status === null).map(({ name }) => name) ?? [];
  } catch (error) {
    if (error instanceof ApiError && error.code === 'invalid_request') return [];
    throw error;
  }
}

function whyHidden(refusal: ApiError | undefined): string {
  if (refusal?.code === 'forbidden') return 'this token may not read their utilization';
  return refusal?.code === 'unauthorized' ? 'a valid token is required' : 'the service did not report them';
}

function serviceFacts(server: string, health: Health, cluster: ClusterStatus | undefined): Fact[] {
  const { version, uptime_seconds, cluster_mode } = health;
  const mode = cluster ? clusterText(cluster) : cluster_mode === true ? 'cluster' : 'single node';
  return [
    ['Server', server],
    ['Version', version],
    ['Uptime', uptime_seconds === undefined ? undefined : durationText(uptime_seconds)],
    ['Store', cluster_mode === undefined ? undefined : mode],
  ];
}

function clusterText({ node_id, members, clients }: ClusterStatus): string {
  const healthy = members.filter((member) => member.healthy).length;
  return `cluster (node ${node_id} of ${clients.length}), ${healthy} of ${plural(members.length, 'database member')} healthy`;
}

function durationText(seconds: number): string {
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 2 * HOUR_SECONDS) return `${Math.floor(seconds / 60)} min`;
  return seconds < 2 * DAY_SECONDS
    ? `${Math.floor(seconds / HOUR_SECONDS)} h`
    : `${Math.floor(seconds / DAY_SECONDS)} days`;
}

function networkFacts(
  { networks, addresses, fullest: [fullest], expiring }: Summary,
  countText: (count: number) => string,
): Fact[] {
  const name =
    fullest && [fullest.name, fullest.vrf === 'default' ? '' : `VRF ${fullest.vrf}`].filter(Boolean).join(', ');
  return [
    ['Networks', networks === 0 ? 'none; add one with ippool network add' : String(networks)],
    ...addresses.map(({ family, allocated, available }): Fact => [
      `IPv${family}`,
      `${countText(allocated)} allocated, ${countText(available)} available`,
    ]),
    [
      'Fullest',
      fullest &&
        `${fullest.stats.cidr}${name === '' ? '' : ` (${name})`}, ${roundPercent(fullest.stats.utilization_percent)}%`,
    ],
    [
      'Expiring',
      expiring === 0 ? undefined : `${expiring >= 1000 ? 'at least ' : ''}${plural(expiring, 'lease')} within 24 hours`,
    ],
  ];
}

function replacedAttention({ replaced_services = [] }: Health): Attention[] {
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
function withoutConflicts(summary: Summary): Summary {
  return { ...summary, critical_drift: summary.critical_drift - (summary.address_conflicts?.length ?? 0) };
}

function networkAttention({ levels, missing, critical_drift, pending_proposals }: Summary): Attention[] {
  const atLeast = (level: number) => levels.find(({ percent }) => percent === level)?.networks ?? 0;
  const counts = [
    ['networks_full', 'Full networks', atLeast(100), FULLEST],
    ['networks_nearly_full', `Networks at least ${NEARLY_FULL}% full`, atLeast(NEARLY_FULL) - atLeast(100), FULLEST],
    ['vms_missing', 'Addresses of VMs that no longer seem to exist', missing, 'ippool reconcile --live FILE'],
    ['critical_drift', 'Critical drift', critical_drift, 'ippool drift list --severity critical'],
    ['proposals_pending', 'Proposals awaiting approval', pending_proposals, 'ippool proposal list --status pending'],
  ] as const;
  return counts.flatMap(([kind, what, count, command]) =>
    count > 0 ? [{ kind, problem: `${what}: ${count}`, command }] : [],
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
  return groups.flatMap(([kind, what, { length }]) =>
    length > 0 ? [{ kind, problem: `${what}: ${length}`, command: 'ippool host list' }] : [],
  );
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
  }));
}

function clusterAttention({ cluster_mode, cluster }: Summary): Attention[] {
  const attention = (kind: string, problem: string) => [{ kind, problem, command: 'ippool cluster status' }];
  if (!cluster) return cluster_mode ? attention('cluster_unknown', 'The state of the cluster could not be read') : [];
  const problems = cluster.members.flatMap(({ node_id, healthy, db_nearly_full }) => [
    ...(healthy ? [] : attention('member_unhealthy', `Database member ${node_id} is unhealthy`)),
    ...(db_nearly_full ? attention('database_nearly_full', `The database of member ${node_id} is nearly full`) : []),
  ]);
  if (!survivalOf(cluster).isPair) return problems;
  const problem = 'A cluster of two nodes fails if either does. Add a third node, which can be any small machine';
  return [...problems, { kind: 'two_nodes', problem, command: 'ippool cluster invite NAME' }];
}
