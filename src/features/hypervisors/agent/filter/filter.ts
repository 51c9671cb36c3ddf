/*
 * The port filter reports or blocks guests that use addresses or MACs which are not theirs, or that act as a DHCP server or router.
 *
 * `PortFilter` collects the VMs' records and the hypervisor's ports. `rules.ts` computes a `FilterZone` for each filtered binding and
 * `PortRules` for each port, `ruleset.ts` translates them to nft scripts, and `nftables.ts` runs those. The kernel records each violation
 * as a `PortUse`; `monitor.ts` polls them, and keeps the recent ones as findings (`findings.ts`).
 */

import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { TextLog } from '../../../../base/text-log.ts';
import { NftQueue } from '../../../../base/linux/nft-queue.ts';
import { isEmptyRecord, newRecord, type VmRecord } from '../record.ts';
import type { Segment } from '../segment.ts';
import { type Binding, isFiltered } from '../settings.ts';
import type { FilterTable } from './nftables.ts';
import {
  type FilteredPort,
  type FilterZone,
  hasForeignMac,
  type PortRules,
  type PortUse,
  type Rules,
  rulesOf,
  zoneOf,
} from './rules.ts';
import { isExpressible } from './ruleset.ts';

/** A port as the hypervisor reports it. */
export interface GuestPort extends Pick<FilteredPort, 'name' | 'vmid' | 'mac' | 'staticIps' | 'undecidedIps'> {
  /** The NIC's binding, or undefined if it has none. An unbound port only clears the rules of an earlier port with the same name. */
  readonly binding: Binding | undefined;
}

/** Returns the ID of a binding's zone. It does not depend on the order of the bindings, which may change while the table stays. */
export function zoneIdOf({ dnsmasq }: Binding): string {
  return `zone_${createHash('sha256').update(dnsmasq).digest('hex').slice(0, 8)}`;
}

/**
 * Keeps the rules in the kernel in step with the records and ports of the guests. No method throws: if a write fails, the filter tries to
 * remove the table, so that all traffic passes. The table outlives the agent.
 */
export class PortFilter {
  /** Asks the hypervisor for its ports again, if they can change without an event. */
  recheckPorts: (() => void) | undefined;
  readonly #table: FilterTable;
  /** The filtered segments, by zone ID. */
  readonly #segments: ReadonlyMap<string, Segment>;
  readonly #queue: NftQueue;
  /**
   * The VMs' records. This copy is updated before the one in ../records.ts, so that an address passes the filter before dnsmasq offers it.
   */
  readonly #records = new Map<string, VmRecord>();
  /** The ports, by name. `#rules` has an entry for each of them that is filtered. */
  readonly #ports = new Map<string, FilteredPort>();
  readonly #rules = new Map<string, PortRules>();
  #zones: ReadonlyMap<string, FilterZone> = new Map();
  #areZonesOutdated = false;

  constructor(table: FilterTable, segments: readonly Segment[], log: TextLog) {
    this.#table = table;
    this.#queue = new NftQueue(
      () =>
        table.write(this.rules).then(
          () => undefined,
          (error: unknown) => this.#giveUp(error as Error),
        ),
      (problem) => log.warn(`Port filter: ${problem}`),
    );
    const filtered = segments.filter(({ binding }) => isFiltered(binding));
    this.#segments = new Map(filtered.map((segment) => [zoneIdOf(segment.binding), segment]));
  }

  /** Why the rules are not in the kernel. */
  get problem(): string | undefined {
    return this.#queue.problem;
  }

  get rules(): Rules {
    return { zones: this.#zones, ports: new Map(this.#rules) };
  }

  /** All ports on filtered bindings, including ports that currently have no rules. */
  get ports(): FilteredPort[] {
    return [...this.#ports.values()];
  }

  /** Loads the ports that an earlier run of the agent left in nftables, because the hypervisor may not answer for a long time. */
  async open(records: readonly VmRecord[]): Promise<void> {
    for (const record of records) this.#records.set(record.id, record);
    for (const port of await this.#table.readPorts().catch(() => [])) {
      if (this.#segments.has(port.zone)) this.#ports.set(port.name, port);
    }
    await this.refresh();
  }

  /** Recomputes and writes all rules. Call it when the networks have changed. */
  refresh(): Promise<void> {
    const records = [...this.#records.values()];
    this.#zones = new Map(Array.from(this.#segments, ([id, segment]) => [id, zoneOf(id, segment, records)]));
    this.#areZonesOutdated = false;
    this.#decide(this.#ports.keys());
    return this.#queue.writeForStart();
  }

  /**
   * Resolves when the rules of the VM's ports match its new record, or after a time limit. Other ports are checked against the VM's new
   * MACs only after the next {@link takeUses} or {@link refresh}.
   */
  async setRecord(record: VmRecord): Promise<void> {
    if (isEmptyRecord(record)) this.#records.delete(record.id);
    else this.#records.set(record.id, record);
    this.#areZonesOutdated = true;
    const ports = this.ports.filter(({ vmId }) => vmId === record.id);
    // An outdated zone still has a MAC that this VM has just lost, which must not be mistaken for another VM's.
    if (ports.some((port) => hasForeignMac(port, this.#zones.get(port.zone), record))) await this.refresh();
    else if (this.#decide(ports.map(({ name }) => name))) await this.#queue.writeForStart();
  }

  /**
   * Replaces the ports of some VMs.
   *
   * @param guests the new ports, by VM ID
   * @param isGone whether a VM that is not in `guests` has lost its ports
   */
  async setPorts(guests: ReadonlyMap<string, readonly GuestPort[]>, isGone?: (vmId: string) => boolean): Promise<void> {
    const former = this.ports.filter(({ vmId }) => guests.has(vmId) || isGone?.(vmId));
    const names = [...former, ...[...guests.values()].flat()].map(({ name }) => name);
    for (const name of names) this.#ports.delete(name);
    for (const [vmId, ports] of guests) {
      for (const { binding, ...port } of ports) {
        if (binding && isFiltered(binding)) this.#ports.set(port.name, { ...port, vmId, zone: zoneIdOf(binding) });
      }
    }
    // Even if nothing has changed, wait for a write in progress, which may be removing the rules of an earlier port with the same name.
    if (this.#decide(names) || this.#queue.isBusy) await this.#queue.writeForStart();
  }

  /** Stops filtering a NIC until the hypervisor reports its port again. */
  async forgetNic(vmId: string, mac: string | undefined): Promise<void> {
    const names = this.ports.flatMap((port) => (port.vmId === vmId && port.mac === mac ? port.name : []));
    for (const name of names) this.#ports.delete(name);
    if (this.#decide(names)) await this.#queue.writeForStart();
  }

  /** Returns the violations that the kernel has recorded since the last call, and repairs the table. Call it every few seconds. */
  async takeUses(): Promise<PortUse[]> {
    const uses = await this.#queue.run(() => this.#table.takeUses()).catch(() => []);
    await (this.#areZonesOutdated ? this.refresh() : this.#queue.writeForStart());
    return uses;
  }

  /** Resolves when no nft is running. */
  idle(): Promise<void> {
    return this.#queue.idle();
  }

  /** Recomputes the rules of the named ports. @returns whether any have changed */
  #decide(names: Iterable<string>): boolean {
    let isChanged = false;
    for (const name of names) {
      const port = this.#ports.get(name);
      const zone = port && isExpressible(port) ? this.#zones.get(port.zone) : undefined;
      const rules = port && zone && rulesOf(port, zone, this.#records.get(port.vmId) ?? newRecord(port.vmId));
      if (isDeepStrictEqual(rules, this.#rules.get(name))) continue;
      isChanged = true;
      if (rules) this.#rules.set(name, rules);
      else this.#rules.delete(name);
    }
    return isChanged;
  }

  /** Removes the table after a failed write, because outdated rules could cut off a well-behaved guest. @returns the problem to report */
  #giveUp({ message }: Error): Promise<string> {
    return this.#table.remove().then(
      () => `${message}. All traffic passes`,
      () => `${message}. New guests are not filtered, and any earlier rules cannot be removed`,
    );
  }
}
