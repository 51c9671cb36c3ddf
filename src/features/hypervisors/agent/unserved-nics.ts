import type { UnservedNic } from '../../../api/schemas/hosts.ts';
import type { Records } from './records.ts';
import type { Segment } from './segment.ts';
import type { LocalVm } from './local-vm.ts';

/**
 * Tracks the NICs of this host's guests that have no address, for example because their MAC belongs to another VM. Such a NIC may get the
 * other VM's address by DHCP from any host, so the service must know about the guest before it frees the address.
 */
export class UnservedNics {
  readonly #records: Records;
  readonly #segments: readonly Segment[];
  /** The NICs that the hypervisor has reported, by VM. */
  #known: Map<string, readonly UnservedNic[]> | undefined;

  constructor(records: Records, segments: readonly Segment[]) {
    this.#records = records;
    this.#segments = segments;
  }

  /** The unserved NICs, or undefined until the hypervisor has been asked. */
  get all(): UnservedNic[] | undefined {
    return this.#known && [...this.#known.values()].flat().filter((nic) => !this.#isServed(nic));
  }

  /**
   * @param running the running guests whose NICs have been read
   * @param exists whether the hypervisor still has a VM
   */
  update(running: readonly LocalVm[], exists: (id: string) => boolean): void {
    const known = (this.#known ??= new Map<string, readonly UnservedNic[]>());
    for (const [id, nics] of known) {
      // A guest with an unserved NIC stays on the list when it stops, because it may have been saved.
      const isOver = this.#records.find(id)?.state === 'stopped' && nics.every((nic) => this.#isServed(nic));
      if (isOver || !exists(id)) known.delete(id);
    }
    const bindings = this.#segments.map(({ binding }) => binding);
    for (const { id, nics } of running) {
      const reported = nics.map(({ mac, binding }) => ({ vm_id: id, mac, binding: bindings.indexOf(binding) }));
      known.set(id, reported);
    }
  }

  #isServed({ vm_id, mac, binding }: UnservedNic): boolean {
    const entries = this.#records.find(vm_id)?.dhcp ?? [];
    return entries.some((entry) => entry.mac === mac && this.#segments[binding]?.includes(entry));
  }
}
