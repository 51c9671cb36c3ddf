import { HashIndex } from '../../../base/collections/hash-index.ts';
import { foldVm } from '../../../base/uuid.ts';
import { NetworkNumbers } from './network-numbers.ts';

/**
 * Maps each VM and each MAC to the networks in which it has an allocation. An entry takes 11 to 13 bytes: the hash of the VM's ID or of the
 * MAC, and a number that stands for the network. The network's own indexes then find the allocations.
 */
export class VmIndex {
  readonly #vms: HashIndex;
  readonly #macs: HashIndex;
  readonly #networks = new NetworkNumbers();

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
    if (vmId !== '') this.#vms.add(foldVm(vmId), this.#networks.numberOf(network));
    if (mac !== undefined) this.#macs.add(mac, this.#networks.numberOf(network));
  }

  /** Reverses one {@link add}. */
  delete(vmId: string, mac: string | undefined, network: string): void {
    if (vmId !== '') this.#vms.delete(foldVm(vmId), this.#networks.numberOf(network));
    if (mac !== undefined) this.#macs.delete(mac, this.#networks.numberOf(network));
  }

  #idsOf(numbers: readonly number[]): string[] {
    return [...new Set(numbers)].map((number) => this.#networks.idOf(number));
  }
}
