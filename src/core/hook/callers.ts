import type { Address } from '../../base/net/address.ts';

const MAX_HOSTS = 10_000;

/** Remembers from which address each host's hook has called last. A hypervisor often has an address in the network of its VMs. */
export class HookCallers {
  readonly #byHost = new Map<string, Address>();
  #all: readonly Address[] = [];

  /** @param host with its tenant, because tenants choose their names independently */
  note(host: string, address: Address | undefined): void {
    if (!address || this.#byHost.get(host)?.value === address.value) return;

    this.#byHost.set(host, address);
    const [oldest = ''] = this.#byHost.keys();
    if (this.#byHost.size > MAX_HOSTS) this.#byHost.delete(oldest);
    this.#all = [...this.#byHost.values()];
  }

  addresses(): readonly Address[] {
    return this.#all;
  }
}
