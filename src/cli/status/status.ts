import { describeDifference, hostDifferencesOf } from '../../api/wording/host-settings.ts';
import { roundPercent } from '../../api/wording/percent.ts';
import { describeSurvival, SINGLE_SERVER, survivalOf } from '../../api/wording/survival.ts';
import { attentionOf, causesOf } from '../../client/attention.ts';
import type { ApiError, ClusterStatus, Summary } from '../../client/client.ts';
import { plural } from '../../base/plural.ts';
import { formatRoughDuration } from '../../base/duration.ts';
import { AdvisedNames } from '../advice/advised-names.ts';
import type { Context } from '../command.ts';
import { targetOf } from '../connect/target.ts';
import { EXIT_TRY_AGAIN } from '../exit.ts';
import { wrap } from '../help/wrap.ts';
import { readableCount, shortCount } from '../output/count.ts';
import { printable } from '../output/printable.ts';
import { readSite, type ServiceHealth } from './site-state.ts';
import { differentRoomOf, roomStatsOf } from '../../api/wording/room.ts';

/** The maximum number of networks whose room is explained. */
const MAX_ROOMS = 3;

type Fact = readonly [name: string, text: string | undefined];

/**
 * Prints the state of the service. Items that need attention do not change the exit code: a service with a full network is ready.
 *
 * @throws Unreachable; ApiError `unauthorized`, after printing the parts that need no token
 */
export async function showStatus({ input, out, env, client }: Context): Promise<number> {
  const service = await client();
  const { db } = targetOf(input.flags, env);
  const { health, site, refusal } = await readSite(service, env, db === undefined);
  const { summary, hosts = [] } = site ?? {};

  const ready = health.status === 'healthy';
  const isForPeople = out.stdout.isTTY === true && !out.isJson;
  const problemsOf = isForPeople ? causesOf : attentionOf;
  const attention = site ? problemsOf(site) : [];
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
    attention: attention.map(({ kind, severity, problem, remedy, command }) => ({
      kind,
      problem,
      command,
      severity,
      remedy,
    })),
    host_differences,
  };
  const state = ready ? 'ready' : `not ready (${health.reason ?? health.status})`;
  await out.value(report, db === undefined ? `ippool is ${state}` : `Data folder ${db}`, [
    ...(db === undefined ? serviceFacts(service.server, health, summary?.cluster) : []),
    ['Node loss', survival && !health.lost_quorum ? describeSurvival(survival) : undefined],
    ...(summary ? networkFacts(summary, isForPeople) : [['Networks', `not shown (${whyHidden(refusal)})`] as const]),
    ...host_differences.map((each): Fact => ['Hosts differ', describeDifference(each)]),
  ]);

  if (summary && !out.isJson && (ready || attention.length > 0)) {
    await out.line(attention.length === 0 ? '\nNothing needs attention.' : '\nNeeds attention:');
    const names = new AdvisedNames(service);
    for (const { severity, problem, remedy, command } of attention) {
      const text = `${isForPeople ? `${severity}: ` : ''}${problem}${remedy === undefined ? '' : `. ${remedy}`}`;
      await out.line(
        `  ${wrap(printable(text), 2, out.columns)}\n    → ${isForPeople ? await names.apply(command) : command}`,
      );
    }
  }

  if (!ready) return EXIT_TRY_AGAIN;
  // The token of an auditor or of a hypervisor is not allowed to read the summary, which is not an error.
  if (refusal && refusal.code !== 'forbidden') throw refusal;
  return 0;
}

function whyHidden(refusal: ApiError | undefined): string {
  if (refusal?.code === 'forbidden') return 'this token may not read their utilization';
  return refusal?.code === 'unauthorized' ? 'a valid token is required' : 'the service did not report them';
}

function serviceFacts(server: string, health: ServiceHealth, cluster: ClusterStatus | undefined): Fact[] {
  const { version, uptime_seconds, cluster_mode } = health;
  const mode = cluster ? clusterText(cluster) : cluster_mode === true ? 'cluster' : 'single node';
  return [
    ['Server', server],
    ['Version', version],
    ['Uptime', uptime_seconds === undefined ? undefined : formatRoughDuration(uptime_seconds)],
    ['Store', cluster_mode === undefined ? undefined : mode],
  ];
}

function clusterText({ node_id, role, members, clients }: ClusterStatus): string {
  const healthy = members.filter((member) => member.healthy).length;
  return `cluster (node ${node_id} of ${(role === 'client' ? clients : members).length}), ${healthy} of ${plural(members.length, 'database member')} healthy`;
}

function networkFacts({ networks, addresses, fullest, expiring }: Summary, isForPeople: boolean): Fact[] {
  return [
    ['Networks', networks === 0 ? 'none; add one with ippool network add' : String(networks)],
    ...addresses.map((sum): Fact => [`IPv${sum.family}`, sumText(sum, isForPeople)]),
    ['Fullest', fullest[0] && fullestText(fullest[0], isForPeople)],
    ...(isForPeople ? roomFacts({ networks, addresses, fullest }) : []),
    [
      'Expiring',
      expiring === 0 ? undefined : `${expiring >= 1000 ? 'at least ' : ''}${plural(expiring, 'lease')} within 24 hours`,
    ],
  ];
}

function sumText(sum: Summary['addresses'][number], isForPeople: boolean): string {
  const { allocated, available, available_exact = available } = sum;
  if (!isForPeople) return `${shortCount(allocated)} allocated, ${shortCount(available)} available`;

  const counts = `${readableCount(allocated, allocated)} allocated, ${readableCount(available_exact, allocated)} available`;
  const room = differentRoomOf(roomStatsOf(sum), readableCount);
  return room ? `${counts}, room for ${room.vms}` : counts;
}

function fullestText({ name, vrf, stats }: Summary['fullest'][number], isForPeople: boolean): string {
  const { cidr, utilization_percent, full_percent = utilization_percent } = stats;
  const title = [name, vrf === 'default' ? '' : `VRF ${vrf}`].filter(Boolean).join(', ');
  return `${cidr}${title === '' ? '' : ` (${title})`}, ${roundPercent(isForPeople ? full_percent : utilization_percent)}%`;
}

/** Explains the room where it differs from the available addresses. The summary has the statistics of only the fullest networks. */
function roomFacts({ networks, addresses, fullest }: Pick<Summary, 'networks' | 'addresses' | 'fullest'>): Fact[] {
  const texts = fullest.flatMap(({ name, stats }) => {
    const room = differentRoomOf(stats, readableCount);
    return room ? `${room.vms} in ${name || stats.cidr}, ${room.reason}` : [];
  });

  const lines = texts.slice(0, MAX_ROOMS);
  if (addresses.some((sum) => sharesQuota(sum, fullest))) lines.push("a tenant's quota limits the total");

  const sumDiffers = addresses.some((sum) => differentRoomOf(roomStatsOf(sum), readableCount));
  const mayOmitSome = texts.length > MAX_ROOMS || (sumDiffers && networks > fullest.length);
  if (mayOmitSome) lines.push('see ippool stats for all networks');
  return lines.map((text) => ['Room', text]);
}

/** Whether a family has less room than its networks add up to. Only a quota that they share can cause that. */
function sharesQuota({ family, fits, fits_exact }: Summary['addresses'][number], fullest: Summary['fullest']): boolean {
  const own = fullest.filter(({ stats }) => stats.cidr.includes(':') === (family === 6));
  return BigInt(fits_exact ?? fits) < own.reduce((sum, { stats }) => sum + BigInt(stats.fits), 0n);
}
