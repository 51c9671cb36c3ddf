/** The MACs that decisions in flight are assigning, with their VMs. It is used for networks with `unique_mac`. */
export class PendingMacs {
  /** The VM IDs by MAC, with one entry for each pending address, because several addresses of a VM may share a MAC. */
  #vms: Map<string, string[]> | undefined;

  /** Returns the VM to which a decision in flight is assigning this MAC, if any. */
  vmOf(mac: string): string | undefined {
    return this.#vms?.get(mac)?.[0];
  }

  add(mac: string, vmId: string): void {
    const all = (this.#vms ??= new Map<string, string[]>());
    const vms = all.get(mac);
    if (vms) vms.push(vmId);
    else all.set(mac, [vmId]);
  }

  /** Reverses one {@link add}. */
  remove(mac: string): void {
    const vms = this.#vms?.get(mac);
    vms?.pop();
    if (vms?.length === 0) this.#vms?.delete(mac);
  }
}
