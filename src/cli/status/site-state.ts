// Reads what the list of problems needs from the service. `status`, `status --check`, and `doctor` share it.
import { describeLostQuorum, lostQuorumIn } from '../../base/lost-quorum.ts';
import { type Attention, causesOf, type SiteState, type StrandedHost } from '../../client/attention.ts';
import { ApiError, type Client, type HealthReport, type Host } from '../../client/client.ts';

export type ServiceHealth = Pick<HealthReport, 'status' | 'reason'> & Partial<HealthReport>;

interface SiteReading {
  readonly health: ServiceHealth;
  /** Undefined if the service has refused the summary. */
  readonly site: SiteState | undefined;
  readonly refusal: ApiError | undefined;
  /** Whether the token may see neither the hosts nor the cluster. */
  readonly isLimited: boolean;
}

/** @param hasAgents false for a data folder, in which every host would seem offline @throws Unreachable */
export async function readSite(service: Client, env: NodeJS.ProcessEnv, hasAgents = true): Promise<SiteReading> {
  // The summary request waits until the server has loaded its data, so read the health afterwards.
  const found = await service.summary({ include: 'cluster' }).catch((error: unknown) => {
    if (error instanceof ApiError) return error;
    throw error;
  });
  const own = await healthOf(service);
  const [summary, refusal] = found instanceof ApiError ? [undefined, found] : [found, undefined];
  const ready = own.status === 'healthy';
  const reported = summary?.lost_quorum ?? lostQuorumIn(refusal) ?? own.lost_quorum;
  const lost =
    reported && !ready && (await import('../connect/node-names.ts')).withLocalNames(reported, service.server, env);
  const health = lost ? { ...own, reason: describeLostQuorum(lost), lost_quorum: lost } : own;
  // A node that is cut off refuses every list.
  const visible = summary && hasAgents && ready ? await hostsOf(service) : [];
  const hosts = visible ?? [];
  const stranded = [...(await deadHostsWithVms(service, hosts)), ...(await unknownHosts(service, hosts))];
  return {
    health,
    refusal,
    isLimited: !visible,
    site: summary && { health, summary, hosts, stranded },
  };
}

/** Returns the errors and warnings of a site. */
export function alarmsOf({ site, isLimited }: SiteReading, ignored: readonly string[] = []): Attention[] {
  const all = site ? causesOf(site, isLimited ? [...ignored, 'cluster_unknown'] : ignored) : [];
  return all.filter(({ severity }) => severity !== 'note');
}

/**
 * Fetches the health, and turns a 503 into the status `unavailable`. A service responds with 503 while it shuts down or after it has been
 * replaced, and so does a proxy without a backend.
 */
async function healthOf(client: Client): Promise<ServiceHealth> {
  try {
    return await client.health();
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 503) throw error;
    if (error.code === 'service_replaced') {
      return { status: 'unavailable', reason: `replaced by ${String(error.details.successor)}` };
    }
    return { status: 'unavailable', reason: 'shutting down, or unavailable behind a proxy' };
  }
}

/** Returns undefined if the token is not allowed to list hosts. */
async function hostsOf(client: Client): Promise<Host[] | undefined> {
  try {
    return await client.hosts.list();
  } catch (error) {
    if (error instanceof ApiError && error.code === 'forbidden') return undefined;
    throw error;
  }
}

/** Asks for the VMs of each dead host, because a large site has no counts of VMs until its first count has ended. */
async function deadHostsWithVms({ vms }: Client, hosts: readonly Host[]): Promise<StrandedHost[]> {
  const found: StrandedHost[] = [];
  for (const { name, status } of hosts) {
    if (status === 'dead' && (await vms.page({ host: name }, { limit: 1 })).rows.length > 0) {
      found.push({ name, isDead: true });
    }
  }
  return found;
}

/**
 * Finds the hosts without an agent, such as misspelled ones, that have VMs in a network which agents serve. In other networks, a host
 * without an agent is normal.
 */
async function unknownHosts(client: Client, hosts: readonly Host[]): Promise<StrandedHost[]> {
  if (!hosts.some(({ status, networks }) => status !== 'dead' && networks.length > 0)) return [];

  const { vms } = await client.summary({ vms: true });
  return (vms?.hosts ?? [])
    .filter(({ in_served_network, runs_scripts }) => in_served_network && !runs_scripts)
    .map(({ name, has_script_vms }) => ({ name, isDead: false, hasScripts: has_script_vms }));
}
