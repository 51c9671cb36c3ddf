import type { HostDeclaredDead, HostEvent, HostReported } from './events.ts';

/** A hypervisor whose agent has registered. */
export interface Host {
  readonly report: HostReported;
  readonly death?: HostDeclaredDead;
}

/** The hypervisors that run an agent. */
export class HostTable {
  readonly #hosts = new Map<string, Host>();

  /** By name. */
  get all(): ReadonlyMap<string, Host> {
    return this.#hosts;
  }

  /** Whether the agent of a host may be serving addresses of a network, even if it is offline. */
  serves(name: string, network: string): boolean {
    const host = this.#hosts.get(name);
    return host !== undefined && !host.death && host.report.networks.includes(network);
  }

  /** The hosts that may have addresses of a network in use which a restored backup lacks. */
  awaitedIn(network: string): string[] {
    const names: string[] = [];
    for (const [name, { report }] of this.#hosts)
      if (report.restored_at !== undefined && this.serves(name, network)) names.push(name);
    return names;
  }

  /** Whether the agent of a host has yet to register its VMs after a restore. */
  isAwaited(name: string): boolean {
    const host = this.#hosts.get(name);
    return host !== undefined && !host.death && host.report.restored_at !== undefined;
  }

  /** Whether a host of one of these networks is awaited. */
  awaitsAnyIn(networks: readonly { readonly id: string }[]): boolean {
    for (const [name, { report }] of this.#hosts)
      if (report.restored_at !== undefined && networks.some(({ id }) => this.serves(name, id))) return true;
    return false;
  }

  apply(event: HostEvent): void {
    const known = this.#hosts.get(event.name);
    if (event.type === 'host_reported') this.#hosts.set(event.name, { report: event });
    else if (event.type === 'host_removed') this.#hosts.delete(event.name);
    else if (known) this.#hosts.set(event.name, { ...known, death: event });
  }
}
