import type { Place } from '../place.ts';
import type { Command } from './loop.ts';

export const SUBNET = '10.1.0.0/16';

/** A product with one network, and the command with which a hook would get an address from it. */
export interface Product extends Command {
  readonly name: string;
  /** Tells the reader of the figures what a call does. */
  readonly note: string;
  readonly server?: {
    /** The process that writes to the disk. */
    readonly pid: number;
    /** Returns the microseconds of CPU that all its processes have used. */
    cpu(): number;
  };
  /** Releases all addresses. A product needs this if a few dozen addresses already make it slower. */
  empty?(): Promise<void>;
  stop(): Promise<void>;
}

/**
 * @param held the number of addresses that are already allocated
 * @throws Error with the reason if the product is not available here
 */
export type StartProduct = (place: Place, held: number) => Promise<Product>;

/** The nth address of the subnet, counted from 0, after the network address and the gateway. */
export function addressOf(n: number): string {
  return `10.1.${(n + 2) >> 8}.${(n + 2) & 255}`;
}
