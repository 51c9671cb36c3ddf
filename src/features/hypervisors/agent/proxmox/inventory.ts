import { type ConfiguredGuest, INVENTORY_LIMITS } from '../../../../api/schemas/inventory.ts';
import { SetMap } from '../../../../base/collections/set-map.ts';
import { DEFAULT_VRF } from '../../../../base/net/vrf.ts';
import type { Agent } from '../agent.ts';
import { nodeHostName, type ProxmoxCluster } from './cluster.ts';
import {
  type BoundNic,
  guestNameOf,
  isBlank,
  isIgnored,
  isTemplate,
  type VmConfig,
  type VmConfigOptions,
} from './config.ts';

/** The methods of `ProxmoxGuests` (guests.ts) that decide which guests and NICs are served. */
interface Served {
  nicsOf(options: VmConfigOptions): BoundNic[];
  of(config: VmConfig, cluster: Pick<ProxmoxCluster, 'vms'>): object | undefined;
}

export type InventoryProblem = Required<Pick<ConfiguredGuest, 'problem' | 'problem_kind'>>;

/** Lists for the service the guests of this node, and every guest of the cluster that has a static address on a bound bridge. */
export class InventoryReporter {
  readonly #agent: Agent;
  readonly #served: Served;
  /** The guests, by VMID. `#problems` is keyed by VMID too. */
  #guests: ReadonlyMap<string, ConfiguredGuest> = new Map();
  #problems: ReadonlyMap<string, InventoryProblem> = new Map();
  /** The guests that are configured with each address, by VRF and address. Dormant addresses are left out. */
  #byAddress = new SetMap<string, ConfiguredGuest>();
  #firstOmitted: ConfiguredGuest | undefined;

  constructor(agent: Agent, served: Served) {
    this.#agent = agent;
    this.#served = served;
  }

  /** Returns a problem if the inventory is too large to report the static addresses of all guests. */
  get problems(): string[] {
    if (!this.#firstOmitted?.addresses) return [];
    return [
      `There are too many guests to report, so the static addresses of those from VMID ${this.#firstOmitted.vmid} on are not protected. Exclude them from their networks`,
    ];
  }

  update(cluster: ProxmoxCluster): void {
    // A guest that is being restored keeps its previous entry, because it will probably have the same static addresses again.
    const described = cluster.vms.flatMap(
      (config) => (isBlank(config) ? this.#guests.get(config.vmid) : this.#describe(config, cluster)) ?? [],
    );
    // Leave out a file that is not served, has no static address, and shares its ID with another file, such as a copy on another bridge.
    // Otherwise, a lookup of the copy's VMID would show the original's addresses.
    const files = new SetMap<string | undefined, string>();
    for (const { id, vmid } of cluster.vms) files.add(id, vmid);
    const all = described.filter(({ vm_id, skipped, addresses }) => !skipped || addresses || files.count(vm_id) < 2);
    const rankOf = ({ addresses, skipped }: ConfiguredGuest) => (addresses ? 0 : skipped ? 2 : 1);
    all.sort((a, b) => rankOf(a) - rankOf(b) || Number(a.vmid) - Number(b.vmid));
    this.#guests = new Map(all.map((guest) => [guest.vmid, guest]));
    this.#byAddress = new SetMap();
    for (const guest of this.#guests.values()) {
      for (const { vrf, ip, dormant } of guest.addresses ?? []) {
        if (!dormant) this.#byAddress.add(`${vrf} ${ip}`, guest);
      }
    }
    this.#publish();
  }

  /** @param problems the problem of each guest, by VMID */
  setProblems(problems: ReadonlyMap<string, InventoryProblem>): void {
    this.#problems = problems;
    this.#publish();
  }

  /** Finds a guest with another ID that is configured with this address. */
  findRival(id: string, ip: string, vrf?: string): ConfiguredGuest | undefined {
    return this.rivalsOf(id, ip, vrf)[0];
  }

  rivalsOf(id: string, ip: string, vrf = DEFAULT_VRF): ConfiguredGuest[] {
    return this.#byAddress.get(`${vrf} ${ip}`).filter(({ vm_id }) => vm_id !== id);
  }

  /**
   * Hands the list to the reporter. The service limits its size, so guests with static addresses come first, then others, then problems.
   */
  #publish(): void {
    let room: number = INVENTORY_LIMITS.bytes;
    const fits = (value: object) => {
      room -= Buffer.byteLength(JSON.stringify(value));
      return room >= 0;
    };
    const all = [...this.#guests.values()];
    const listed = all.slice(0, INVENTORY_LIMITS.guests).filter(fits);
    this.#firstOmitted = all[listed.length];
    const guests = listed.map((guest) => {
      const found = this.#problems.get(guest.vmid);
      const fields = found && { ...found, problem: found.problem.slice(0, INVENTORY_LIMITS.problem) };
      return fields && fits(fields) ? { ...guest, ...fields } : guest;
    });
    this.#agent.reporter.setInventory(guests);
  }

  #describe(config: VmConfig, cluster: ProxmoxCluster): ConfiguredGuest | undefined {
    const { settings } = this.#agent;
    const { id, vmid, kind, node, options } = config;
    if (id === undefined) return undefined;
    const addresses = isTemplate(config) ? [] : this.#addressesOf(config);
    if (addresses.length === 0 && node !== cluster.node) return undefined;
    const skipped = this.#reasonToSkip(config);
    return {
      vm_id: id.slice(0, INVENTORY_LIMITS.name),
      vmid,
      kind,
      name: guestNameOf(config).slice(0, INVENTORY_LIMITS.name),
      host: nodeHostName(node, cluster, settings),
      ...(addresses.length > 0 && { addresses }),
      ...(!settings.all_guests && options.hookscript === undefined && { left_out: 'no_hookscript' }),
      ...(isIgnored(config) && { left_out: 'ignored' }),
      ...(skipped && { skipped }),
    };
  }

  #reasonToSkip(config: VmConfig): ConfiguredGuest['skipped'] {
    if (isTemplate(config)) return 'template';
    if (this.#served.nicsOf(config.options).length === 0) return 'other_link';
    const mayDecline = config.kind === 'container' && !isIgnored(config);
    return mayDecline && !this.#served.of(config, { vms: [] }) ? 'no_request' : undefined;
  }

  #addressesOf({ options, otherSections, cloudInitDrive }: VmConfig): NonNullable<ConfiguredGuest['addresses']> {
    // An unfinished clone still has its source's address, which its creator cannot change yet, so the address is marked as dormant.
    const isUnfinished = options.lock === 'create' || options.lock === 'clone';
    const all = [{}, ...otherSections, ...(cloudInitDrive ? [cloudInitDrive] : [])].flatMap((section, index) =>
      this.#served.nicsOf({ ...options, ...section }).flatMap(({ mac, staticIps, binding }) =>
        staticIps.map((ip) => ({
          vrf: binding.vrf ?? DEFAULT_VRF,
          ip,
          mac,
          ...((index > 0 || isUnfinished) && { dormant: true }),
        })),
      ),
    );
    return all.filter((address) => address === all.find(({ vrf, ip }) => vrf === address.vrf && ip === address.ip));
  }
}
