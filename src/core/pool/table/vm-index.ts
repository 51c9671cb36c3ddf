import { HashIndex } from '../../../base/collections/hash-index.ts';
import { foldVm } from '../../../base/uuid.ts';

/**
 * Maps each VM and each MAC to the networks in which it has an allocation. An entry takes 11 to 13 bytes: the hash of the VM's ID or of the
 * MAC, and a number that stands for the network. The network's own indexes then find the allocations.
 */
export class VmIndex {
  readonly #vms: HashIndex;
  readonly #macs: HashIndex;
  readonly #numbers = new Map<string, number>();
  /** The network IDs. The network with the number `n` is at index `n - 1`. */
  readonly #ids: string[] = [];

  /** @param seed the hash seed */
  constructor(seed: number) {
    this.#vms = new HashIndex(() => true, seed);
    this.#macs = new HashIndex(() => true, seed);
  }

  /** Returns the IDs of the networks in which a VM has an allocation. Hash collisions may add false positives. */
  networksOf(vmId: string): string[] {
    return this.#idsOf(this.#vms.all(foldVm(vmId)));
  }

  /** As {@link networksOf}, for a MAC. */
  networksWithMac(mac: string): string[] {
    return this.#idsOf(this.#macs.all(mac));
  }

  add(vmId: string, mac: string | undefined, network: string): void {
    if (vmId !== '') this.#vms.add(foldVm(vmId), this.#numberOf(network));
    if (mac !== undefined) this.#macs.add(mac, this.#numberOf(network));
  }

  /** Reverses one {@link add}. */
  delete(vmId: string, mac: string | undefined, network: string): void {
    if (vmId !== '') this.#vms.delete(foldVm(vmId), this.#numberOf(network));
    if (mac !== undefined) this.#macs.delete(mac, this.#numberOf(network));
  }

  #idsOf(numbers: readonly number[]): string[] {
    return [...new Set(numbers)].flatMap((number) => this.#ids[number - 1] ?? []);
  }

  #numberOf(network: string): number {
    let number = this.#numbers.get(network);
    if (number === undefined) this.#numbers.set(network, (number = this.#ids.push(network)));
    return number;
  }
}
