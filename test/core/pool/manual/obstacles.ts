import { finish } from '../../../../src/base/collections/steps.ts';
import type { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { roomIn } from '../../../../src/core/pool/decide/choice/room.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import { Obstacles, type ObstacleSource } from '../../../../src/core/pool/network/obstacles.ts';
import { staticObstacles } from '../../../../src/features/hypervisors/holds/static-addresses.ts';
import { HostTable } from '../../../../src/features/hypervisors/host-state/table.ts';
import type { Stranger } from './state.ts';

const KINDS = { pin: 'pin', device: 'device', doubtful: 'suspected_device' } as const;

/** Tells the allocator about the strangers of the model, as if the host `hv1` had reported them. */
export function obstaclesIn(network: Network, all: readonly Stranger[]): Obstacles {
  const placed = all.map((each) => ({ ...each, offset: network.offsetOf(each.ip)!, host: 'hv1', vrf: network.vrf }));
  const ofKind = (wanted: Stranger['kind']) => placed.filter(({ kind }) => kind === wanted);

  const hosts = new HostTable();
  const guest = { vm_id: 'guest', vmid: '100', kind: 'VM', name: 'guest', host: 'hv1', addresses: ofKind('static') };
  const inventory = guest.addresses.length > 0 ? [guest] : undefined;
  hosts.apply({ type: 'host_reported', name: 'hv1', networks: [network.id], problems: [], inventory, at: 0 });

  const seen = placed
    .filter(({ kind }) => kind !== 'static')
    .map(({ kind, offset, mac, host }) => ({
      kind: KINDS[kind],
      offset,
      mac,
      host: kind === 'pin' ? host : undefined,
      isOf: (applicant) => (applicant.mac === undefined ? undefined : applicant.mac === mac),
    }));
  const observed: ObstacleSource = {
    kinds: Object.values(KINDS),
    version: 0,
    in: () => ({ within: ({ first, last }) => seen.filter(({ offset }) => first <= offset && offset <= last) }),
  };

  const pins = ofKind('pin').sort((a, b) => Number(a.offset - b.offset));
  return new Obstacles([staticObstacles(hosts), ...(seen.length > 0 ? [observed] : [])], {
    pins: {
      at: (_, at) => pins.filter(({ offset }) => offset === at),
      of: (_, own) => pins.filter(({ mac }) => mac === own),
    },
    refuseChoice: () => undefined,
    routerOf: () => undefined,
    hostsIn: () => [],
  });
}

/** Counts the room that a network's addresses leave for new VMs. */
export function roomOf(
  space: AddressSpace,
  network: Network,
  obstacles = obstaclesIn(network, []),
  { isInDemand = false } = {},
) {
  const candidatesIn = finish(obstacles.candidates());
  return finish(roomIn(network, { space, obstacles, candidatesIn, isInDemand: () => isInDemand }));
}
