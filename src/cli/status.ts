import { describeDifference, hostDifferencesOf } from '../api/host-settings.ts';
import { describeLostQuorum, lostQuorumIn } from '../api/lost-quorum.ts';
import { roundPercent } from '../api/percent.ts';
import { describeSurvival, SINGLE_SERVER, survivalOf } from '../api/survival.ts';
import { attentionOf, type StrandedHost, withoutConflicts } from '../client/attention.ts';
import {
  ApiError,
  type Client,
  type ClusterStatus,
  type HealthReport,
  type Host,
  type Summary,
} from '../client/client.ts';
import { plural } from '../plural.ts';
import { DAY_SECONDS, HOUR_SECONDS } from '../time-units.ts';
import { AdvisedNames } from './advised-names.ts';
import type { Context } from './command.ts';
import { targetOf } from './connect/target.ts';
import { EXIT_TRY_AGAIN } from './exit.ts';
import { wrap } from './help/wrap.ts';
import { readableCount, shortCount } from './output/count.ts';
import { printable } from './output/printable.ts';

type Health = Pick<HealthReport, 'status' | 'reason'> & Partial<HealthReport>;
type Fact = readonly [name: string, text: string | undefined];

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
  const reported = summary?.lost_quorum ?? lostQuorumIn(refusal) ?? health.lost_quorum;
  const lost =
    reported && !ready && (await import('./connect/node-names.ts')).withLocalNames(reported, service.server, env);
  const hosts = summary && db === undefined && !lost ? await hostsOf(service) : [];
  const isForPeople = out.stdout.isTTY === true && !out.isJson;
  const stranded = [...(await deadHostsWithVms(service, hosts)), ...(await unknownHosts(service, hosts))];
  const attention = summary
    ? attentionOf({ health, summary: isForPeople ? withoutConflicts(summary) : summary, hosts, stranded })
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
    ...(lost && { reason: describeLostQuorum(lost), lost_quorum: lost }),
    ...(survival && { survives_node_loss: survival.survives }),
    summary: summary ?? null,
    attention: attention.map(({ kind, problem, command }) => ({ kind, problem, command })),
    host_differences,
  };
  const state = ready ? 'ready' : `not ready (${report.reason ?? health.status})`;
  await out.value(report, db === undefined ? `ippool is ${state}` : `Data folder ${db}`, [
    ...(db === undefined ? serviceFacts(service.server, health, summary?.cluster) : []),
    ['Node loss', survival && !lost ? describeSurvival(survival) : undefined],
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

/** Asks for the VMs of each dead host, because a large site has no counts of VMs until its first count has ended. */
async function deadHostsWithVms({ vms }: Client, hosts: readonly Host[]): Promise<StrandedHost[]> {
  const found: StrandedHost[] = [];
  for (const { name, status } of hosts) {
    if (status === 'dead' && (await vms.page({ host: name }, { limit: 1 })).rows.length > 0)
      found.push({ name, isDead: true });
  }
  return found;
}

/** Finds the hosts without an agent, such as misspelled ones, that have VMs in a network which agents serve. Elsewhere, they are normal. */
async function unknownHosts(client: Client, hosts: readonly Host[]): Promise<StrandedHost[]> {
  const living = hosts.filter(({ status }) => status !== 'dead');
  const served = new Set(living.flatMap(({ networks }) => networks.map(({ id }) => id)));
  const hasServedVm = async (host: string) => {
    const { rows } = await client.vms.page({ host }, { limit: 100 });
    const addresses = rows.flatMap(({ nics }) => nics.flatMap((nic) => nic.addresses));
    return addresses.some(({ network_id }) => served.has(network_id));
  };
  const found: StrandedHost[] = [];
  for (const { name, in_served_network } of served.size > 0 ? await hostsWithoutAgent(client) : []) {
    // An older service does not send this field.
    if (in_served_network ?? (await hasServedVm(name))) found.push({ name, isDead: false });
  }
  return found;
}

/** Returns the hosts that VMs are assigned to, but that have no agent. An older service refuses the query, which gives an empty list. */
async function hostsWithoutAgent(client: Client): Promise<NonNullable<Summary['vms']>['hosts']> {
  try {
    const { vms } = await client.summary({ vms: true });
    return vms?.hosts.filter(({ status }) => status === null) ?? [];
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

function clusterText({ node_id, role, members, clients }: ClusterStatus): string {
  const healthy = members.filter((member) => member.healthy).length;
  return `cluster (node ${node_id} of ${(role === 'client' ? clients : members).length}), ${healthy} of ${plural(members.length, 'database member')} healthy`;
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
