// Lists everything that keeps an address from VMs besides the pool's own state. A new source is a line here.
import type { Address } from '../base/net/address.ts';
import { type Cidr, contains } from '../base/net/cidr.ts';
import { DEFAULT_VRF } from '../base/net/vrf.ts';
import type { ObstacleKind } from '../base/obstacle-kinds.ts';
import type { HookCallers } from '../core/hook/callers.ts';
import type { HostWait } from '../core/host-lists/host-wait.ts';
import type { ListMemory } from '../core/host-lists/memory.ts';
import { listedObstacles } from '../core/host-lists/withheld.ts';
import type { Network } from '../core/pool/network/network.ts';
import { Obstacles, type ObstacleSource } from '../core/pool/network/obstacles.ts';
import { disputeObstacles } from '../features/hypervisors/holds/disputed-addresses.ts';
import { hostsWithAddressIn, staticObstacles } from '../features/hypervisors/holds/static-addresses.ts';
import type { HostTable } from '../features/hypervisors/host-state/table.ts';
import type { ObservedObstacles } from '../features/hypervisors/sightings/obstacles.ts';

/** The devices that a running service knows of, or presumes, although nobody has reported them. */
export interface SiteDevices {
  /** Returns the addresses of the machine that runs ippool. Every allocation calls it. */
  serverAddresses(): readonly Address[];
  /** Returns the offset that a router probably has, if the network's settings do not protect it. */
  routerOf(network: Network): bigint | undefined;
}

interface ObstacleParts {
  readonly hookCallers: HookCallers;
  readonly hosts: HostTable;
  readonly hostWait: HostWait;
  readonly listMemory: ListMemory;
  readonly observed: ObservedObstacles;
  readonly siteDevices: SiteDevices | undefined;
}

export function obstaclesOf(parts: ObstacleParts): Obstacles {
  const { hookCallers, hosts, hostWait, listMemory, observed, siteDevices } = parts;
  // Static addresses come first, because the statistics count them as allocated, whatever else is there.
  const sources = [
    staticObstacles(hosts),
    machineObstacles('server', () => siteDevices?.serverAddresses()),
    machineObstacles('hypervisor', () => hookCallers.addresses()),
    listedObstacles(listMemory, hostWait.site.roster),
    disputeObstacles(hosts),
    observed,
  ];
  return new Obstacles(sources, {
    pins: observed.pins,
    refuseChoice: (network) => {
      if (hostWait.isOn) hostWait.refuseChoice(network);
    },
    routerOf: (network) => siteDevices?.routerOf(network),
    hostsIn: (network, span) => hostsWithAddressIn(hosts, network, span),
  });
}

/**
 * The addresses of machines that are no VMs. Another VRF may use the same addresses for other devices.
 *
 * @param addressesNow returns the same array until the addresses change
 */
function machineObstacles(kind: ObstacleKind, addressesNow: () => readonly Address[] | undefined): ObstacleSource {
  const byList = new WeakMap<readonly Address[], { version: string; byCidr: WeakMap<Cidr, Address[]> }>();
  const known = (all: readonly Address[]) =>
    byList.getOrInsertComputed(all, () => ({ version: all.map(({ value }) => value).join(), byCidr: new WeakMap() }));

  return {
    kinds: [kind],
    get version() {
      return known(addressesNow() ?? []).version;
    },
    in({ vrf, cidr, origin }) {
      const all = addressesNow();
      if (!all?.length || vrf !== DEFAULT_VRF) return undefined;
      const own = known(all).byCidr.getOrInsertComputed(cidr, () => all.filter((address) => contains(cidr, address)));
      if (own.length === 0) return undefined;

      const found = own.map(({ value }) => ({ kind, offset: value - origin }));
      return { within: ({ first, last }) => found.filter(({ offset }) => first <= offset && offset <= last) };
    },
  };
}
