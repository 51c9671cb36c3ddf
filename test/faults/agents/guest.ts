import type { Machine } from './host/machine.ts';
import type { Nic, Vm } from './profile.ts';

/** The lease time of a temporary entry; milliseconds. */
const TEMPORARY_MS = 120_000;

export interface Lease {
  readonly ip: string;
  readonly server: Machine;
  /** On the guest's clock; milliseconds. */
  readonly from: number;
  readonly lastsMs: number;
}

/** The memory of a guest. Its clock advances only while it runs, so a copy is a saved guest or a snapshot. */
export class Guest {
  readonly vm: Vm;
  /** The NICs that are plugged in. */
  readonly leases: Map<Nic, Lease | undefined>;
  /** The addresses that a user has configured in it, besides those of DHCP. */
  readonly configured: string[] = [];
  isPaused = false;
  #clock = 0;

  constructor(vm: Vm, nics: readonly Nic[]) {
    this.vm = vm;
    this.leases = new Map(nics.map((nic) => [nic, undefined]));
  }

  get nics(): Nic[] {
    return [...this.leases.keys()];
  }

  get addresses(): string[] {
    return [...this.leases.values()].flatMap((lease) => lease?.ip ?? []).concat(this.configured);
  }

  copy(): Guest {
    const copy = new Guest(this.vm, []);
    for (const [nic, lease] of this.leases) copy.leases.set(nic, lease);
    copy.configured.push(...this.configured);
    copy.#clock = this.#clock;
    return copy;
  }

  /**
   * Lets time pass for its DHCP client (RFC 2131, section 4.4).
   *
   * @param machines all share each segment
   * @param leaseMs the lease time of an ordinary entry
   */
  run(ms: number, home: Machine, machines: readonly Machine[], leaseMs: number): void {
    if (this.isPaused) return;
    this.#clock += ms;
    for (const [nic, lease] of this.leases) {
      const age = lease ? (this.#clock - lease.from) / lease.lastsMs : Infinity;
      if (lease && (this.vm.isStatic || age < 0.5)) continue;
      // It asks only its own server at first, and then any. A dnsmasq ignores a MAC that it does not know.
      const asked = lease && age < 0.875 ? [lease.server] : machines;
      const server = home.stage.any(asked.filter((each) => each.isOn && entryAt(each, nic)));
      const entry = server && entryAt(server, nic);
      if (lease && (age >= 1 || (entry && entry.ip !== lease.ip))) {
        this.leases.set(nic, undefined);
        this.#note(home, age >= 1 ? 'lease expired' : 'lease refused', `loses ${lease.ip}`);
      } else if (server && entry) {
        const lastsMs = entry.isTemporary ? Math.min(TEMPORARY_MS, leaseMs) : leaseMs;
        server.dnsmasqs.get(nic.network)!.lease(entry.ip, nic.mac, server.now() + lastsMs);
        this.leases.set(nic, { ip: entry.ip, server, from: this.#clock, lastsMs });
        if (lease) {
          home.stage.count('guest: lease renewed');
        } else {
          this.#note(
            home,
            server === home ? 'lease' : 'lease from another host',
            `gets ${entry.ip} from ${server.name}`,
          );
        }
      }
    }
  }

  #note({ stage, name }: Machine, what: string, text: string): void {
    stage.count(`guest: ${what}`);
    stage.note('step', `${name}: the guest of ${this.vm.name} ${text}`);
  }
}

export function entryAt(machine: Machine, { network, mac }: Nic) {
  return machine.dnsmasqs.get(network)?.entryOf(mac);
}
