// Lists everything that keeps an address from VMs besides the pool's own state. A new source is a line here.
import type { Address } from '../base/net/address.ts';
import { contains } from '../base/net/cidr.ts';
import { DEFAULT_VRF } from '../base/net/vrf.ts';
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
  readonly hosts: HostTable;
  readonly hostWait: HostWait;
  readonly listMemory: ListMemory;
  readonly observed: ObservedObstacles;
  readonly siteDevices: SiteDevices | undefined;
}

export function obstaclesOf({ hosts, hostWait, listMemory, observed, siteDevices }: ObstacleParts): Obstacles {
  // Static addresses come first, because the statistics count them as allocated, whatever else is there.
  const sources = [
    staticObstacles(hosts),
    serverObstacles(siteDevices),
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

/** The addresses of ippool's own machine. Another VRF may use the same addresses for other devices. */
function serverObstacles(devices: SiteDevices | undefined): ObstacleSource {
  const addresses = () => devices?.serverAddresses() ?? [];
  return {
    kinds: ['server'],
    get version() {
      return addresses()
        .map(({ value }) => value)
        .join();
    },
    in({ vrf, cidr, origin }) {
      const own = vrf === DEFAULT_VRF ? addresses().filter((address) => contains(cidr, address)) : [];
      if (own.length === 0) return undefined;

      const all = own.map(({ value }) => ({ kind: 'server', offset: value - origin }) as const);
      return { within: ({ first, last }) => all.filter(({ offset }) => first <= offset && offset <= last) };
    },
  };
}
