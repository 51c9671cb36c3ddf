import type { Network } from '../../pool/network/network.ts';
import type { Scope } from '../scope/scope.ts';

/** A device at an address that has no allocation. */
export interface UnrecordedDevice {
  readonly name?: string | undefined;
  readonly mac?: string | undefined;
}

/** Tells people which device uses an unallocated address. `Obstacles` decides whether ippool withholds that address. */
export interface DeviceDirectory {
  /** Returns as much about the device at an offset as the scope may see. */
  at(scope: Scope, network: Network, offset: bigint): UnrecordedDevice | undefined;
  /** Yields the candidates for a search in all networks. They may be outdated or hidden from the scope, so check them with `at`. */
  reports(scope: Scope): Iterable<UnrecordedDevice & { readonly ip: string }>;
}
