import type { SegmentDnsmasq } from '../../../../src/features/hypervisors/agent/segment.ts';
import type { DnsmasqEntry } from '../../../../src/features/hypervisors/dnsmasq/entry.ts';
import { type Cidr, formatCidr } from '../../../../src/base/net/cidr.ts';
import type { Process, Stage } from '../stage.ts';

/** The dnsmasq of one host in one network. It serves what an agent has synced last, also after a reboot. */
export class Dnsmasq {
  /** The entries that have a MAC. Undefined: no agent has written any files. */
  entries: readonly DnsmasqEntry[] | undefined;
  /** The DNS names, by address. */
  names: ReadonlyMap<string, string | undefined> = new Map();
  /** That of the bridge, and of the range that dnsmasq has read. */
  prefixLength = 28;
  readonly #stage: Stage;
  readonly #host: string;
  /** By address. */
  readonly #leases = new Map<string, { readonly mac: string; readonly expiry: string }>();

  constructor(stage: Stage, host: string) {
    this.#stage = stage;
    this.#host = host;
  }

  entryOf(mac: string): DnsmasqEntry | undefined {
    return this.entries?.find((entry) => entry.mac === mac);
  }

  /** @param endsAt on the host's clock; milliseconds since 1970 */
  lease(ip: string, mac: string, endsAt: number): void {
    this.#leases.set(ip, { mac, expiry: String(Math.floor(endsAt / 1000)) });
  }

  /** What an agent gets instead of src/features/hypervisors/dnsmasq/dnsmasq.ts. */
  openFor(process: Process): SegmentDnsmasq {
    const wanted = new Map<string, DnsmasqEntry>();
    let cidrs: readonly Cidr[] = [];
    let isChanged = true;
    const sync = async () => {
      if (!isChanged) return undefined;
      await this.#stage.wait(this.#stage.between(1, 20), process);
      isChanged = false;
      this.names = new Map([...wanted].map(([ip, { name }]) => [ip, name]));
      this.#serve([...wanted.values()].filter(({ mac }) => mac !== undefined));
      return undefined;
    };
    const coverage = (): SegmentDnsmasq['coverage'] =>
      cidrs.map((cidr) => ({
        cidr: formatCidr(cidr),
        needs: cidr.prefixLength < this.prefixLength ? ['netmask', 'restart'] : [],
      }));
    const hasFiles = () => this.entries !== undefined;
    return {
      files: {
        nameFaultAt: () => undefined,
        set(ip, entry) {
          isChanged ||= (['mac', 'name', 'isTemporary'] as const).some((key) => wanted.get(ip)?.[key] !== entry?.[key]);
          if (entry) wanted.set(ip, entry);
          else wanted.delete(ip);
        },
        replace(subnets, entries) {
          cidrs = subnets.map(({ cidr }) => cidr);
          isChanged = true;
          wanted.clear();
          for (const entry of entries) wanted.set(entry.ip, entry);
        },
      },
      sync,
      listeners: { unreached: [] },
      unwritten: [],
      conflicts: [],
      get coverage() {
        return coverage();
      },
      isBehind: false,
      isServing: true,
      isSilent: false,
      get isNew() {
        return !hasFiles();
      },
      expiries: () => new Map([...this.#leases].map(([ip, { expiry }]) => [ip, expiry])),
      pins: () => undefined,
      repair: () => undefined,
      close: () => Promise.resolve(),
    };
  }

  #serve(entries: readonly DnsmasqEntry[]): void {
    const note = (verb: string, some: readonly DnsmasqEntry[], others: readonly DnsmasqEntry[]) => {
      for (const { ip, mac } of some) {
        if (!others.some((other) => other.ip === ip && other.mac === mac)) {
          this.#stage.note('detail', `${this.#host}: dnsmasq ${verb} ${ip} for ${mac}`);
        }
      }
    };
    note('drops', this.entries ?? [], entries);
    note('serves', entries, this.entries ?? []);
    this.entries = entries;
    for (const [ip, { mac }] of this.#leases) if (this.entryOf(mac)?.ip !== ip) this.#leases.delete(ip);
  }
}
