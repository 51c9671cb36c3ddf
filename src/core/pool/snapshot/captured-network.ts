import type { Allocation } from '../allocation/allocation.ts';
import type { Network } from '../network/network.ts';
import type { Container } from '../tree/container.ts';
import type { Reservation } from '../reservation/reservation.ts';
import type { CoolingSpan } from '../space/cooling-span.ts';
import { regionsOf } from '../space/network-pools.ts';

/** A network's identity and settings, without its allocations and reservations. */
export type NetworkHead = Pick<
  Network,
  | 'id'
  | 'vrfField'
  | 'origin'
  | 'cidr'
  | 'cidrText'
  | 'gatewayText'
  | 'settings'
  | 'created_at'
  | 'updated_at'
  | 'created_by'
>;

/** A network at one moment, which can be read while the network changes. */
export interface CapturedNetwork extends NetworkHead {
  readonly reservations: readonly Reservation[];
  /** The allocations in address order. They can be iterated only once. */
  readonly allocations: Iterable<Allocation>;
  /** The number of allocations. */
  readonly count: number;
  readonly coolingOnly: readonly CoolingSpan[];
  readonly returnable: readonly CoolingSpan[];
  /** The offset that the strategy allocated last, for each search cursor that is set. */
  readonly cursors: readonly bigint[];
}

const NONE: readonly never[] = [];

/**
 * Captures the current state of a network. It does little more than copy references, and leaves the formatting to the reader, because a
 * change of the network may be waiting for this call.
 */
export function capture(network: Network): CapturedNetwork {
  const { reservations, released } = network;
  return {
    id: network.id,
    vrfField: network.vrfField,
    origin: network.origin,
    cidr: network.cidr,
    cidrText: network.cidrText,
    gatewayText: network.gatewayText,
    settings: network.settings,
    created_at: network.created_at,
    updated_at: network.updated_at,
    created_by: network.created_by,
    reservations: reservations.size === 0 ? NONE : [...reservations.values()],
    allocations: network.snapshotView(),
    count: network.count,
    coolingOnly: released?.coolingOnly() ?? NONE,
    returnable: released?.returnable() ?? NONE,
    cursors: cursorsOf(network),
  };
}

/** A container at one moment. */
export type CapturedContainer = Pick<
  Container,
  'id' | 'vrf' | 'vrfField' | 'cidrText' | 'settings' | 'created_at' | 'updated_at' | 'created_by'
>;

/** Captures the current state of containers, for reading later. It copies only the two fields that can change. */
export function captureContainers(containers: readonly Container[]): Generator<CapturedContainer> {
  const allSettings = containers.map(({ settings }) => settings);
  const times = containers.map(({ updated_at }) => updated_at);
  return (function* () {
    for (const [index, { id, vrf, vrfField, cidrText, created_at, created_by }] of containers.entries()) {
      const settings = allSettings[index] as Container['settings'];
      const updated_at = times[index] as number;
      yield { id, vrf, vrfField, cidrText, settings, created_at, updated_at, created_by };
    }
  })();
}

function cursorsOf(network: Network): readonly bigint[] {
  if (network.pools) return regionsOf(network).flatMap(({ cursor }) => cursor.last ?? []);
  return network.cursor.last === undefined ? NONE : [network.cursor.last];
}
