/** The MACs of decisions that are not durable yet, with their VMs: for networks in which a MAC belongs to one VM. */
export class PendingMacs {
  /** By MAC. Several addresses of a VM may share one. */
  #vms: Map<string, string[]> | undefined;

  /** The VM that gets a MAC; undefined: none. */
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
