import { PoolError } from '../../../base/errors.ts';
import { markOf, MAX_TAGS, OVN_VRF_PREFIX, ovnClustersOf } from '../../../core/own-labels.ts';
import type { Family } from '../../../base/net/address.ts';
import { type Cidr, formatCidr } from '../../../base/net/cidr.ts';
import { formatRange, normalizeRanges, type Range } from '../../../base/net/range.ts';
import { decideAddNetwork, decideRemoveNetwork, decideUpdateNetwork } from '../../../core/pool/decide/network.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { newId } from '../../../core/engine/id.ts';
import { ALL } from '../../../core/engine/commit/inflight.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';
import { referencesIn } from './reference.ts';
import type { Core } from '../../../core/engine/core.ts';

/** Identifies a network of OVN-Kubernetes, and one of the clusters that share it. */
export interface OvnMembership {
  /** The network's name, shortened if necessary to fit into the names of the VRF and the networks. */
  readonly name: string;
  /** The network's name as the cluster has sent it. */
  readonly fullName: string;
  readonly cluster: string;
}

/** The IPv4 or IPv6 subnet of an OVN network. */
export interface OvnSubnet {
  readonly cidr: Cidr;
  readonly excluded: readonly Range[];
}

const nameOf = (name: string, family: Family) => `${name}-ipv${family}`;

/** Returns ippool's networks for the name of an OVN network, IPv4 first. The list is empty if no cluster has registered the name. */
export function ovnNetworksOf(visibility: Visibility, scope: Scope, name: string): Network[] {
  return ([4, 6] as const).flatMap((family) => visibility.named(scope, nameOf(name, family), OVN_VRF_PREFIX + name));
}

export function isRegistered({ settings }: Network, cluster: string): boolean {
  return ovnClustersOf(settings).includes(cluster);
}

/** The use cases of the networks that clusters of OVN-Kubernetes share. */
export class Registrations {
  readonly #core: Core;

  constructor(core: Core) {
    this.#core = core;
  }

  /** Returns ippool's networks for each OVN network, by its full name. */
  list(scope: Scope): Map<string, Network[]> {
    const { transactions, visibility } = this.#core;
    transactions.local();
    const vrfs = visibility.vrfs(scope).map(({ vrf }) => vrf);
    const names = vrfs.filter((vrf) => vrf.startsWith(OVN_VRF_PREFIX)).map((vrf) => vrf.slice(OVN_VRF_PREFIX.length));
    const all = names.map((name) => {
      const networks = ovnNetworksOf(visibility, scope, name);
      return [markOf(networks[0]?.settings.meta, 'ovnName') ?? name, networks] as const;
    });
    return new Map(all.filter(([, networks]) => networks.length > 0));
  }

  /**
   * Registers a cluster for an OVN network. The first registration creates the networks, and later ones only add their cluster.
   *
   * @param subnets at most one of each family, IPv4 first
   * @throws PoolError `network_exists` if others have registered other subnets or exclusions; as {@link decideAddNetwork}
   */
  register(scope: Scope, { name, fullName, cluster }: OvnMembership, subnets: readonly OvnSubnet[]): Promise<void> {
    const { pool, visibility, random } = this.#core;
    return this.#commit(scope, name, (networks, origin) => {
      if (networks.length === 0) {
        const vrf = OVN_VRF_PREFIX + name;
        const meta = { marks: { ovnName: fullName === name ? undefined : fullName } };
        visibility.requireVrf(scope, vrf);
        return subnets.flatMap(({ cidr, excluded }) => {
          const spec = {
            vrf,
            cidr,
            excluded,
            name: nameOf(name, cidr.family),
            ovnClusters: [cluster],
            meta,
          };
          return decideAddNetwork(pool, newId('net', random), spec, origin);
        });
      }
      refuseOtherSubnets(name, networks, subnets);
      return networks.flatMap((network) => {
        const { tags = [] } = network.settings;
        if (isRegistered(network, cluster)) return [];
        if (tags.length >= MAX_TAGS) {
          const text = `The network ${name} has reached the limit of ${MAX_TAGS} clusters and tags: deregister a cluster`;
          throw new PoolError('quota_exceeded', text);
        }
        return decideUpdateNetwork(
          pool,
          network,
          { ovnClusters: [...ovnClustersOf(network.settings), cluster] },
          origin,
        );
      });
    });
  }

  /**
   * Ends the registration of a cluster, if there is one. When the last cluster deregisters, the networks are deleted, unless they still
   * have allocations.
   *
   * @throws PoolError `network_in_use` while workloads of the cluster have addresses
   */
  deregister(scope: Scope, { name, cluster }: OvnMembership): Promise<void> {
    const { pool, keepDeletedMs } = this.#core;
    const without = ({ settings }: Network) => ovnClustersOf(settings).filter((each) => each !== cluster);
    const isUnused = (network: Network) => network.count === 0 && without(network).length === 0;
    return this.#commit(scope, name, (networks, origin) => {
      if (!networks.some((network) => isRegistered(network, cluster))) return [];
      for (const network of networks) {
        for (const { workload } of referencesIn(network, cluster)) {
          const text = `The workload ${workload} of ${cluster} still has an address in ${name}: release it first`;
          throw new PoolError('network_in_use', text);
        }
      }
      return networks.every(isUnused)
        ? networks.flatMap((network) => decideRemoveNetwork(network, false, origin, Infinity, keepDeletedMs))
        : networks.flatMap((network) => decideUpdateNetwork(pool, network, { ovnClusters: without(network) }, origin));
    });
  }

  async #commit(scope: Scope, name: string, decide: (networks: Network[], origin: Origin) => PoolEvent[]) {
    const { transactions, visibility } = this.#core;
    await transactions.latest();
    await transactions.commitExclusive(
      scope,
      () => ALL,
      (origin) => ({ events: decide(ovnNetworksOf(visibility, scope, name), origin), result: undefined }),
    );
  }
}

function refuseOtherSubnets(name: string, networks: readonly Network[], subnets: readonly OvnSubnet[]): void {
  const describeSubnet = (cidr: string, excluded: readonly string[]) =>
    excluded.length === 0 ? cidr : `${cidr} without ${excluded.join(', ')}`;
  const has = networks.map(({ cidrText, settings }) => describeSubnet(cidrText, settings.excluded)).join(' and ');
  const wanted = subnets.map(({ cidr, excluded }) =>
    describeSubnet(formatCidr(cidr), normalizeRanges(excluded).map(formatRange)),
  );
  if (has === wanted.join(' and ')) return;
  const text = `The network ${name} is already registered as ${has}: send the same subnets, or deregister all its clusters first`;
  throw new PoolError('network_exists', text, { field: 'subnets' });
}
