import { type FilterFinding, MAX_FINDINGS } from '../../../../api/schemas/filter.ts';
import { isWrong, type PortUse, type Rules } from './rules.ts';

/** How long a finding is kept after its last packet, in milliseconds. */
const LIFETIME_MS = 600_000;
/**
 * A finding is marked as past this many milliseconds after its last packet. A guest that still uses the address would have answered one of
 * the host's probes by then.
 */
const CURRENT_MS = 90_000;
/** The limit of findings per port. A router that is not exempt uses many addresses, and must not crowd out other guests' findings. */
const MAX_PER_PORT = 8;

interface Entry {
  readonly use: PortUse;
  readonly zone: string;
  readonly finding: FilterFinding;
  readonly at: number;
}

/** The recent violations of the port filter's rules. Times are in milliseconds. */
export class FilterFindings {
  readonly #entries = new Map<string, Entry>();

  /** Returns the findings of a zone, or of all zones if none is given. */
  list(zone?: string): FilterFinding[] {
    return [...this.#entries.values()].flatMap((entry) => (entry.zone === (zone ?? entry.zone) ? entry.finding : []));
  }

  /** Whether a violation would become a new finding: it is not listed yet, and the limits leave room for it. */
  isNew(use: PortUse): boolean {
    if (this.#entries.has(keyOf(use)) || this.#entries.size >= MAX_FINDINGS) return false;
    return [...this.#entries.values()].filter((entry) => entry.use.port === use.port).length < MAX_PER_PORT;
  }

  /** Adds violations, and forgets findings that are old or that the rules now allow. @returns the new findings */
  update(rules: Rules, uses: readonly PortUse[], now: number): FilterFinding[] {
    for (const [key, entry] of this.#entries) {
      const { use, finding, at } = entry;
      const isCurrent = Math.abs(now - at) < LIFETIME_MS && rules.ports.get(use.port)?.vmId === finding.vm_id;
      if (!isCurrent || !isWrong(rules, use)) this.#entries.delete(key);
      else if (now - at >= CURRENT_MS) this.#entries.set(key, { ...entry, finding: { ...finding, past: true } });
    }
    return uses.flatMap((use) => {
      const { port: name, ...sent } = use;
      const port = rules.ports.get(name);
      const zone = port && rules.zones.get(port.zone);
      const isNew = this.isNew(use);
      if (!zone || !(isNew ? isWrong(rules, use) : this.#entries.has(keyOf(use)))) return [];
      const finding = { vm_id: port.vmId, ...sent, vrf: zone.vrf, blocked: zone.isEnforced };
      this.#entries.set(keyOf(use), { use, zone: zone.id, finding, at: now });
      return isNew ? finding : [];
    });
  }
}

function keyOf({ port, kind, mac, ip }: PortUse): string {
  return [port, kind, mac, ip].join();
}
