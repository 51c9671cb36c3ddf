import { type ConfiguredGuest, INVENTORY_LIMITS } from '../../api/schemas/inventory.ts';
import { DEFAULT_VRF } from '../../net/vrf.ts';
import type { Agent } from '../agent.ts';
import { type Cluster, hostOf } from './cluster.ts';
import { boundNics, isBlank, isIgnored, isTemplate, nameOf, type VmConfig } from './config.ts';

/** Lists for the service the guests of this node, and every guest of the cluster that has a static address on a bound bridge. */
export class Inventory {
  readonly #agent: Agent;
  /** Both by VMID. */
  #guests: ReadonlyMap<string, ConfiguredGuest> = new Map();
  #problems: ReadonlyMap<string, string> = new Map();
  #firstOmitted: ConfiguredGuest | undefined;

  constructor(agent: Agent) {
    this.#agent = agent;
  }

  /** What is wrong with the list as a whole. */
  get problems(): string[] {
    if (!this.#firstOmitted?.addresses) return [];
    return [
      `There are too many guests to report, so the static addresses of those from VMID ${this.#firstOmitted.vmid} on are not protected. Exclude them from their networks`,
    ];
  }

  update(cluster: Cluster): void {
    // A guest that is being restored will probably have its static addresses again.
    const all = cluster.vms.flatMap(
      (config) => (isBlank(config) ? this.#guests.get(config.vmid) : this.#describe(config, cluster)) ?? [],
    );
    all.sort((a, b) => Number(!a.addresses) - Number(!b.addresses) || Number(a.vmid) - Number(b.vmid));
    this.#guests = new Map(all.map((guest) => [guest.vmid, guest]));
    this.#publish();
  }

  /** @param problems by VMID */
  setProblems(problems: ReadonlyMap<string, string>): void {
    this.#problems = problems;
    this.#publish();
  }

  /** A guest with another ID that is configured with an address. */
  findRival(id: string, ip: string, vrf = DEFAULT_VRF): ConfiguredGuest | undefined {
    return [...this.#guests.values()].find(
      ({ vm_id, addresses }) =>
        vm_id !== id && addresses?.some((each) => each.ip === ip && each.vrf === vrf && !each.dormant),
    );
  }

  /** The service refuses a report that is too large, so static addresses come first, then the other guests, and then the problems. */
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
      const problem = this.#problems.get(guest.vmid)?.slice(0, INVENTORY_LIMITS.problem);
      return problem !== undefined && fits({ problem }) ? { ...guest, problem } : guest;
    });
    this.#agent.reporter.setInventory(guests);
  }

  #describe(config: VmConfig, cluster: Cluster): ConfiguredGuest | undefined {
    const { settings } = this.#agent;
    const { id, vmid, kind, node, options } = config;
    if (id === undefined || isTemplate(config)) return undefined;
    const addresses = this.#addressesOf(config);
    if (addresses.length === 0 && (node !== cluster.node || boundNics(options, settings.bindings).length === 0))
      return undefined;
    return {
      vm_id: id.slice(0, INVENTORY_LIMITS.name),
      vmid,
      kind,
      name: nameOf(config).slice(0, INVENTORY_LIMITS.name),
      host: hostOf(node, cluster, settings),
      ...(addresses.length > 0 && { addresses }),
      ...(!settings.all_guests && options.hookscript === undefined && { left_out: 'no_hookscript' }),
      ...(isIgnored(config) && { left_out: 'ignored' }),
    };
  }

  #addressesOf({ options, otherSections, cloudInitDrive }: VmConfig): NonNullable<ConfiguredGuest['addresses']> {
    // A clone has the address of its source until its creator can change that.
    const isUnfinished = options.lock === 'create' || options.lock === 'clone';
    const all = [{}, ...otherSections, ...(cloudInitDrive ? [cloudInitDrive] : [])].flatMap((section, index) =>
      boundNics({ ...options, ...section }, this.#agent.settings.bindings).flatMap(({ mac, staticIps, binding }) =>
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
