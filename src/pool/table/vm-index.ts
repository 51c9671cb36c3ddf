import { HashIndex } from '../../collections/hash-index.ts';
import { foldVm } from '../uuid.ts';

/**
 * The networks in which each VM has an allocation. It has one entry of 11 to 13 bytes for each allocation: the hash of the VM's ID and
 * a number that stands for the network. The network's own indexes then find the allocations.
 */
export class VmIndex {
  readonly #index: HashIndex;
  readonly #numbers = new Map<string, number>();
  /** The ID of each network, at its number minus 1. */
  readonly #ids: string[] = [];

  /** @param seed of the hashes */
  constructor(seed: number) {
    this.#index = new HashIndex(() => true, seed);
  }

  /** The IDs of the networks in which a VM has an allocation, and of others if hashes collide. */
  networksOf(vmId: string): string[] {
    return [...new Set(this.#index.all(foldVm(vmId)))].flatMap((number) => this.#ids[number - 1] ?? []);
  }

  add(vmId: string, network: string): void {
    if (vmId !== '') this.#index.add(foldVm(vmId), this.#numberOf(network));
  }

  /** Reverses one {@link add}. */
  delete(vmId: string, network: string): void {
    if (vmId !== '') this.#index.delete(foldVm(vmId), this.#numberOf(network));
  }

  #numberOf(network: string): number {
    let number = this.#numbers.get(network);
    if (number === undefined) this.#numbers.set(network, (number = this.#ids.push(network)));
    return number;
  }
}
