// SDN has two configurations: the pending one, which API calls change, and the running one. Applying copies all pending changes at once.
import * as Type from 'typebox';
import type { Static } from 'typebox';
import { ProviderError } from '../../../../base/provider-error.ts';
import { type ProxmoxApi, type ProxmoxSubnet, subnetsPath, unlessGone, type Vnet } from './cluster.ts';

/** An SDN object as it will be after the next apply. An object that the apply will delete has its running values. */
export type Staged<T> = T & {
  /** The pending change: `new`, `changed`, or `deleted`. Absent if there is none. */
  readonly state?: string;
};

export interface StagedVnet extends Staged<Vnet> {
  /** The names of the fields that differ from the running configuration. */
  readonly differences: readonly string[];
  /** Empty if the vnet is being deleted. */
  readonly subnets: readonly Staged<ProxmoxSubnet>[];
}

const Text = Type.Optional(Type.String());
/** With `pending=1`, an object has its running values at the top level, and the values that differ in `pending`. */
const VNET = { alias: Text, zone: Text } as const;
const Vnets = Type.Array(
  Type.Object({ vnet: Type.String(), state: Text, ...VNET, pending: Type.Optional(Type.Object(VNET)) }),
);
const Subnets = Type.Array(
  Type.Object({
    subnet: Type.String(),
    cidr: Type.String(),
    zone: Text,
    state: Text,
    gateway: Text,
    pending: Type.Optional(Type.Object({ gateway: Text })),
  }),
);
const Objects = Type.Array(Type.Object({ state: Text, zone: Text, controller: Text, id: Text, node_id: Text }));
const Zones = Type.Array(Type.Object({ zone: Type.String(), ipam: Text, dhcp: Text }));
const Fabrics = Type.Object({ fabrics: Objects, nodes: Objects });
const Task = Type.Object({ upid: Type.String(), type: Text, starttime: Type.Optional(Type.Number()), status: Text });
const Content = Type.Array(Type.Object({ vnet: Type.String(), status: Text }));

/** Reads all vnets with their subnets, which takes one request per vnet. @throws ProviderError `denied` if the token cannot see them all */
export async function readVnets(cluster: ProxmoxApi, signal: AbortSignal): Promise<StagedVnet[]> {
  if (!(await cluster.canSeeAll('/sdn', signal))) {
    throw new ProviderError(
      'denied',
      "The token cannot see other users' pending SDN changes: give it SDN.Audit on /sdn",
    );
  }
  const vnets: StagedVnet[] = [];
  for (const { pending, ...vnet } of await cluster.get('vnets', '/cluster/sdn/vnets?pending=1', Vnets, signal)) {
    const subnets =
      vnet.state === 'deleted'
        ? []
        : await cluster.get('subnets', `${subnetsPath(vnet.vnet)}?pending=1`, Subnets, signal);
    // Skip null values: Proxmox lists a field in `pending` as null if it is 0 in both configurations, although it has not changed.
    const differences = Object.entries<unknown>(pending ?? {}).flatMap(([name, value]) => (value === null ? [] : name));
    vnets.push({ ...vnet, ...pending, differences, subnets: subnets.map((each) => ({ ...each, ...each.pending })) });
  }
  return vnets;
}

/**
 * Refuses a zone in which Proxmox would allocate addresses itself. In a zone with an IPAM and DHCP, Proxmox gives each guest an address,
 * from the whole subnet if it has no range (`add_next_free_ip` in Subnets.pm of pve-network). This reads the zone as it will be after the
 * next apply.
 *
 * @throws ProviderError `denied` for such a zone, unless its IPAM is `ownIpam`
 */
export async function refuseAllocatingZone(
  cluster: ProxmoxApi,
  zone: string,
  ownIpam: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  const zones = await cluster.get('zones', '/cluster/sdn/zones', Zones, signal);
  const { ipam, dhcp } = zones.find((each) => each.zone === zone) ?? {};
  if (!ipam || !dhcp || ipam === ownIpam) return;
  const other = ipam === 'pve' ? '' : `. If that IPAM asks ippool, set settings.ipam to ${ipam}`;
  throw new ProviderError(
    'denied',
    `The zone ${zone} has automatic DHCP with the IPAM ${ipam}, so Proxmox would allocate the same addresses as ippool: use a zone without DHCP${other}`,
  );
}

/** Lists the pending changes of zones, controllers, and fabrics, such as `zone z1`. Fabrics exist since Proxmox VE 9. */
export async function readOtherChanges(cluster: ProxmoxApi, signal: AbortSignal): Promise<string[]> {
  const read = (name: string) => cluster.get(name, `/cluster/sdn/${name}?pending=1`, Objects, signal);
  const changed = (kind: string, key: 'zone' | 'controller' | 'id' | 'node_id', objects: Static<typeof Objects> = []) =>
    objects.flatMap((each) => (each.state ? `${kind} ${each[key] ?? each.state}` : []));
  const all = await unlessGone(cluster.get('fabrics', '/cluster/sdn/fabrics/all?pending=1', Fabrics, signal));
  return [
    ...changed('zone', 'zone', await read('zones')),
    ...changed('controller', 'controller', await read('controllers')),
    ...changed('fabric', 'id', all?.fabrics),
    ...changed('fabric node', 'node_id', all?.nodes),
  ];
}

/**
 * Returns the latest apply task, unless it has succeeded. Proxmox reports the configuration as running even if the task has not succeeded.
 * A task that is still running has no status.
 */
export async function findOpenApply(
  cluster: ProxmoxApi,
  signal: AbortSignal,
): Promise<Static<typeof Task> | undefined> {
  const tasks = await cluster.get('tasks', '/cluster/tasks', Type.Array(Task), signal);
  const applies = tasks.filter(({ type }) => type === 'reloadnetworkall');
  const [latest] = applies.sort((a, b) => (b.starttime ?? 0) - (a.starttime ?? 0));
  return /^(?:OK|WARNINGS: \d+)$/.test(latest?.status ?? '') ? undefined : latest;
}

/** The nodes that are online and do not run a vnet yet, each with its status. An apply succeeds without waiting for them. */
export async function readLaggingNodes(
  cluster: ProxmoxApi,
  zone: string,
  vnet: string,
  signal: AbortSignal,
): Promise<string[]> {
  const lagging: string[] = [];
  for (const { node } of (await cluster.nodes(signal)).filter(({ status }) => status === 'online')) {
    const path = `/nodes/${encodeURIComponent(node)}/sdn/zones/${zone}/content`;
    const status = (await cluster.get('content', path, Content, signal)).find((each) => each.vnet === vnet)?.status;
    if (status !== undefined && status !== 'available') lagging.push(`${node} (${status})`);
  }
  return lagging;
}
