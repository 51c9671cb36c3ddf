import { parseCidr } from '../../../src/base/net/cidr.ts';
import { parseRange } from '../../../src/base/net/range.ts';
import { AllocationIds, findById } from '../../../src/core/pool/allocation/allocation-id.ts';
import { decideAdopt } from '../../../src/core/pool/decide/adopt.ts';
import {
  decideAddContainer,
  decideRemoveContainer,
  decideUpdateContainer,
} from '../../../src/core/pool/decide/container.ts';
import { decideAllocate } from '../../../src/core/pool/decide/allocate.ts';
import { decideMerge } from '../../../src/core/pool/decide/merge.ts';
import { decideMove } from '../../../src/core/pool/decide/move.ts';
import { decideAddNetwork, decideRemoveNetwork, decideUpdateNetwork } from '../../../src/core/pool/decide/network.ts';
import { decideRelease } from '../../../src/core/pool/decide/release.ts';
import { decideReserve, decideUnreserve } from '../../../src/core/pool/decide/reservation.ts';
import { decideSplit } from '../../../src/core/pool/decide/split.ts';
import { decideUpdate } from '../../../src/core/pool/decide/update.ts';
import { restoreAllocation, restoreReleased } from '../../../src/core/pool/decide/restore.ts';
import type { Origin, Owner, PoolEvent } from '../../../src/core/pool/events/events.ts';
import type { Network } from '../../../src/core/pool/network/network.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { storedOwner } from '../../../src/core/pool/owner/normalize.ts';
import { lowest, randomStrategy } from '../../../src/core/pool/space/strategy.ts';
import type { Random } from '../../faults/random.ts';

const VMS = [
  'a',
  'b',
  'c',
  'd',
  'e',
  'f',
  '6F9619FF-8B86-D011-B42D-00C04FC964FF',
  '6f9619ff-8b86-d011-b42d-00c04fc964ff',
];
const CONTAINERS = ['10.0.0.0/26', '10.0.0.0/27', '10.0.0.16/28', '10.0.0.0/16', 'fd00::/120'];
const CIDRS = ['10.0.0.0/28', '10.0.0.0/27', '10.0.0.16/28', '10.0.1.0/28', 'fd00::/124'];

/**
 * A random change as a service decides it on a state. Networks are small and owners few, so that the changes of several nodes
 * often contradict each other.
 *
 * @throws PoolError when the state does not allow it
 */
export function decideAny(pool: AddressSpace, random: Random, origin: Origin): PoolEvent[] {
  const networks = [...pool.networks];
  const [network] = networks.length > 0 ? [random.pick(networks)] : [];
  const choice = random.below(100);
  if (!network || choice < 3) {
    const spec = { cidr: parseCidr(random.pick(CIDRS))!, cooldown_seconds: random.pick([0, 0, 5]) };
    return decideAddNetwork(pool, `n${random.below(4)}`, spec, origin);
  }
  if (choice < 8) return changeContainer(pool, random, origin);
  if (choice < 50) {
    const strategy = random.below(3) === 0 ? lowest : randomStrategy(() => random.next());
    const owner = ownerIn(network, random, random.pick(['', '', 'eth1']));
    const count = network.cidr.family === 4 && random.below(6) === 0 ? 2 + random.below(3) : undefined;
    return decideAllocate(pool, network, { owner, attributes: {}, count }, strategy, origin);
  }
  if (choice < 56) return restore(pool, network, random, origin);
  return choice < 88 ? changeAllocation(pool, network, random, origin) : changeNetwork(pool, network, random, origin);
}

function changeContainer(pool: AddressSpace, random: Random, origin: Origin): PoolEvent[] {
  const containers = [...pool.tree.containers];
  const choice = random.below(3);
  if (containers.length === 0 || choice === 0) {
    return decideAddContainer(pool, `n${random.below(6)}`, { cidr: parseCidr(random.pick(CONTAINERS))! }, origin);
  }
  const container = random.pick(containers);
  if (choice === 1) return decideRemoveContainer(container, origin);
  return decideUpdateContainer(pool, container, { name: random.pick(['x', 'y', null]) }, origin);
}

/** An owner as a service finds it: with the spelling that it has there. */
function ownerIn(network: Network, random: Random, nic = ''): Owner {
  return storedOwner(network, { vm_id: random.pick(VMS), nic });
}

/** A row of an import: an allocation whose id clients may know, or a released address. */
function restore(pool: AddressSpace, network: Network, random: Random, origin: Origin): PoolEvent[] {
  const ip = network.ipAt(BigInt(random.below(17)));
  const owner = ownerIn(network, random);
  if (random.below(3) === 0) {
    const times = { cooling_until: origin.at + 5000, sticky_until: origin.at + 9000 };
    const event = restoreReleased(network, { ...owner, ip, ...times }, origin);
    return event ? [event] : [];
  }
  const id = random.below(2) === 0 ? undefined : random.pick(['old-1', 'old-2']);
  if (id !== undefined && findById(pool, id)) return []; // an import refuses it
  const event = restoreAllocation(network, { ...owner, ip, id, allocated_at: origin.at - 1000 }, origin);
  return event ? [event] : [];
}

function changeAllocation(pool: AddressSpace, network: Network, random: Random, origin: Origin): PoolEvent[] {
  const allocations = [...network.allocations()];
  if (allocations.length === 0) return [];
  const allocation = random.pick(allocations);
  const choice = random.below(10);
  if (choice < 6) return decideRelease(network, allocation, 'released', origin);
  if (choice < 8) return decideUpdate(network, allocation, { hostname: `h${random.below(99)}` }, origin);
  if (choice < 9) {
    const owner = ownerIn(network, random);
    return decideAdopt(network, allocation, { owner, attributes: {}, force: true }, origin);
  }
  // In one change, an owner gets another address, or another owner the address.
  const released = decideRelease(network, allocation, 'released', origin);
  const { vm_id, nic, key, offset, last } = allocation;
  const other = random.pick([...network.allocations()]);
  switch (random.below(3)) {
    case 0:
      return other.offset === offset
        ? []
        : [
            ...released,
            ...decideAdopt(network, other, { owner: { vm_id: 'z', nic: '' }, attributes: {}, force: true }, origin),
          ];
    case 1: {
      const free = network.free.next(0n);
      if (free === undefined) return [];
      const id = new AllocationIds().of({ network, allocation }); // the allocation moves, and clients know it by its id
      const moved = { vm_id, nic, ...(key === undefined ? {} : { key }), ip: network.ipAt(free), id };
      return [...released, { type: 'ip_allocated', network: network.id, ...network.vrfField, ...moved, ...origin }];
    }
    default: {
      const owner = { vm_id: `z${random.below(9)}`, nic: '' };
      if (offset !== last || network.byOwner(owner)) return [];
      return [
        ...released,
        {
          type: 'ip_allocated',
          network: network.id,
          ...network.vrfField,
          ip: network.ipAt(offset),
          ...owner,
          ...origin,
          at: origin.at + 9,
        },
      ];
    }
  }
}

function changeNetwork(pool: AddressSpace, network: Network, random: Random, origin: Origin): PoolEvent[] {
  const ipv4 = network.cidr.family === 4;
  const [reservation] = network.reservations.keys();
  switch (random.below(10)) {
    case 9:
      return decideMove(pool, network, random.pick(['default', 'blue']), origin);
    case 8:
      return decideMerge(pool, network, { prefixLength: network.cidr.prefixLength - 1 }, origin);
    case 7: {
      let count = 0;
      const spec = {
        prefixLength: network.cidr.prefixLength + 1 + random.below(2),
        gateway: random.pick(['last', null] as const),
      };
      return decideSplit(network, spec, () => `${origin.request_id}-${++count}`, origin);
    }
    case 0:
      return decideUpdateNetwork(pool, network, { description: `d${random.below(9)}` }, origin);
    case 1:
      return decideUpdateNetwork(pool, network, { drain: random.below(2) === 0 }, origin);
    case 2:
      return decideUpdateNetwork(pool, network, { gateway: random.pick(['first', 'last', null] as const) }, origin);
    case 3:
      return decideUpdateNetwork(pool, network, { cidr: parseCidr(random.pick(CIDRS))! }, origin);
    case 4: {
      const removed = decideRemoveNetwork(network, true, origin);
      if (random.below(2) === 0) return removed;
      // An import replaces a network by one with the same id.
      return [
        ...removed,
        ...decideAddNetwork(new AddressSpace(), network.id, { cidr: network.cidr, vrf: network.vrf }, origin),
      ];
    }
    case 5:
      return reservation === undefined ? [] : decideUnreserve(network, reservation, 'removed', origin);
    default: {
      const range = parseRange(ipv4 ? `10.0.0.${random.below(16)}` : `fd00::${random.below(10)}`)!;
      const spec = { range, reason: 'printer', owner: undefined, expires_at: undefined };
      return decideReserve(network, `r${origin.request_id}`, spec, origin);
    }
  }
}
