import {
  type DisputedAddress,
  type HostReport,
  MAX_KEPT,
  MAX_PINS,
  MAX_SUBNETS,
  type RegisteredHost,
} from '../../../api/schemas/hosts.ts';
import type { ConfiguredGuest } from '../../../api/schemas/inventory.ts';
import { hostProblemsOf, problemListsOf } from '../../../api/values/host-problems.ts';
import type { HostProblem } from '../../../api/values/problem-details.ts';
import { ApiError } from '../../../client/client.ts';
import type { HostsClient } from '../../../client/hosts.ts';
import type { AddressBook } from './address-book.ts';
import type { Ownership } from './ownership.ts';
import type { Peers } from './peers.ts';
import { reducedReport } from './reduced-report.ts';
import { refusesMachine } from './refusals.ts';
import { type AgentSettings, hypervisorOf, isHooked } from './settings.ts';

// The limits of a report.
const MAX_CONFIRMED = 100;
const MAX_PROBLEM_LENGTH = 1000;
export const MAX_REPORTED_PROBLEMS = 20;

/** What a report says about the state of the host. */
export type HostState = Required<Pick<HostReport, 'addresses' | 'subnets' | 'kept' | 'missing' | 'reports_guests'>> & {
  readonly problems: readonly HostProblem[];
  readonly unserved: HostReport['unserved'];
  readonly peers: HostReport['peers'];
  readonly filter?: HostReport['filter'];
};

interface ReporterOptions {
  readonly hosts: HostsClient;
  readonly host: string;
  readonly settings: AgentSettings;
  readonly book: AddressBook;
  readonly ownership: Ownership;
  readonly state: () => HostState;
  readonly peers: () => Peers | undefined;
  readonly ownAddresses: () => string[];
  /** Identifies, by its time, the last restore of a backup for which the agent has finished comparing all its VMs with the pool. */
  readonly checkedAfter: () => string | undefined;
  /** Returns the addresses that the pool has refused to register, or undefined while that is not known yet. */
  readonly disputed: () => DisputedAddress[] | undefined;
  /** Called when a report has shown that the networks have changed, or that a backup was restored. */
  readonly onChange: () => void;
}

function withinLimits(problems: readonly HostProblem[]): ReturnType<typeof problemListsOf> {
  const listed = problems.slice(0, MAX_REPORTED_PROBLEMS);
  return problemListsOf(listed.map((problem) => ({ ...problem, text: problem.text.slice(0, MAX_PROBLEM_LENGTH) })));
}

/** Returns the settings that a joining host copies from this one. A binding without a hypervisor has none of them. */
function reportedSettings(settings: AgentSettings): NonNullable<HostReport['settings']> {
  const guests = hypervisorOf(settings) === 'proxmox' && { all_guests: settings.all_guests ?? false };
  return settings.bindings.flatMap((each, binding) => {
    const { filter = 'off', keep_dhcp = false } = each;
    return isHooked(each) ? { binding, filter, keep_dhcp, ...guests } : [];
  });
}

/** Registers this host with the service, and reports its state. */
export class Reporter {
  readonly #options: ReporterOptions;
  readonly #confirmed = new Set<string>();
  #last: Promise<unknown> = Promise.resolve();
  #next: Promise<RegisteredHost> | undefined;
  #restoredAt: string | undefined;
  #hasDeadPeer = false;
  /** The host's own addresses, as sent in the last successful report. */
  #addresses: readonly string[] = [];
  /** The pins of the last successful report, as JSON. */
  #reportedPins = '[]';
  #inventory: ConfiguredGuest[] | undefined;
  #reportedInventory: ConfiguredGuest[] | undefined;
  /** Undefined until the hypervisor has been asked. */
  #defined: string[] | undefined;

  constructor(options: ReporterOptions) {
    this.#options = options;
  }

  /** The time at which a backup was restored. It is set only while the service waits for this host to register its VMs again. */
  get restoredAt(): string | undefined {
    return this.#restoredAt;
  }

  get hasNewInventory(): boolean {
    return this.#inventory !== this.#reportedInventory;
  }

  get hasNewPins(): boolean {
    return JSON.stringify(this.#pins()) !== this.#reportedPins;
  }

  /** Sets the inventory, the list of guests in the hypervisor's configuration files, which all following reports include. */
  setInventory(guests: ConfiguredGuest[]): void {
    if (JSON.stringify(guests) !== JSON.stringify(this.#inventory)) this.#inventory = guests;
  }

  /** Sets the stopped VMs that are defined here but may belong to other hosts, and returns whether they have changed. */
  setDefined(ids: readonly string[]): boolean {
    const before = new Set(this.#defined);
    this.#defined = ids.toSorted().slice(0, MAX_KEPT);
    return this.#defined.length !== before.size || this.#defined.some((id) => !before.has(id));
  }

  /** Sends a report. Calls that arrive while one is in flight share the next report. @throws ApiError, Unreachable */
  report(): Promise<RegisteredHost> {
    this.#next ??= this.#last.then(() => {
      this.#next = undefined;
      return this.#send();
    });
    this.#last = this.#next.catch(() => undefined);
    return this.#next;
  }

  /**
   * Sends a report if this host, a guest, or a pin may have a new address, which the service might otherwise give to the wrong VM.
   *
   * @throws as {@link report}
   */
  async reportNewAddresses(): Promise<void> {
    if (
      this.hasNewInventory ||
      this.hasNewPins ||
      this.#options.ownAddresses().some((ip) => !this.#addresses.includes(ip))
    ) {
      await this.report();
    }
  }

  /** Tells the service that this host does not need some holds. @throws as {@link report} */
  async confirm(ids: readonly string[]): Promise<void> {
    for (const id of ids) this.#confirmed.add(id);
    try {
      while (ids.some((id) => this.#confirmed.has(id))) await this.report();
    } finally {
      // Drop unsent confirmations, because the caller decides anew before its next attempt.
      for (const id of ids) this.#confirmed.delete(id);
    }
  }

  /** Sends a request that needs a registered host, and repeats it if the service does not know the host. */
  async registered<T>(request: () => Promise<T>): Promise<T> {
    try {
      return await request();
    } catch (error) {
      await this.#noteRefusal(error);
      if (!(error instanceof ApiError) || error.code !== 'host_not_found') throw error;
      await this.report();
      return request();
    }
  }

  async #send(): Promise<RegisteredHost> {
    const { book, ownership, state, onChange } = this.#options;
    const { problems, addresses, subnets, kept, missing, unserved, reports_guests, peers, filter } = state();
    const confirmed = [...this.#confirmed].slice(0, MAX_CONFIRMED);
    const inventory = this.#inventory;
    const pins = this.#pins();

    const report: HostReport = {
      bindings: book.segments.map(({ vrf, binding: { networks } }) => ({ vrf, ...(networks && { networks }) })),
      settings: reportedSettings(this.#options.settings),
      addresses,
      confirmed,
      ...this.#recovery(),
      ...(kept.length > 0 && { kept: kept.slice(0, MAX_KEPT) }),
      ...(missing.length > 0 && { missing: missing.slice(0, MAX_KEPT) }),
      ...(subnets.length > 0 && { subnets: subnets.slice(0, MAX_SUBNETS) }),
      ...(unserved && { unserved: unserved.slice(0, MAX_KEPT) }),
      ...(this.#defined && { defined: this.#defined }),
      ...(reports_guests && { reports_guests }),
      ...(peers && { peers }),
      ...(inventory && { inventory }),
      ...(pins.length > 0 && { pins }),
      ...(filter && { filter }),
      ...withinLimits(problems),
    };

    const response = await this.#put(report).catch(async (error: unknown) => {
      await this.#noteRefusal(error);
      throw error;
    });
    await ownership.decide({ isRefused: false });

    this.#addresses = addresses;
    this.#reportedInventory = inventory;
    this.#reportedPins = JSON.stringify(pins);
    const peerStates = response.peers ?? {};
    this.#options.peers()?.onReport(peerStates, response.restored_at ?? undefined);
    this.#hasDeadPeer = Object.values(peerStates).includes('dead');
    for (const id of confirmed) this.#confirmed.delete(id);

    const isRestored = response.restored_at !== null && response.restored_at !== this.#restoredAt;
    this.#restoredAt = response.restored_at ?? undefined;
    if ((await book.setNetworks(response.bindings)) || isRestored) onChange();
    return response;
  }

  #pins(): NonNullable<HostReport['pins']> {
    return this.#options.book.segments.flatMap((segment, binding) => {
      const addresses = segment.pins()?.slice(0, MAX_PINS);
      return addresses ? { binding, addresses } : [];
    });
  }

  /** Returns a warning if a guest's static address is unprotected. It is sent if the inventory has been refused. */
  #problemsWithoutInventory(): HostProblem[] {
    const { book } = this.#options;
    const exposed = this.#inventory
      ?.flatMap(({ addresses = [] }) => addresses)
      .find((address) => book.includes(address) && !book.isAllocated(address));
    if (!exposed) return [];
    const text = `The list of guests was refused, so their static addresses, such as ${exposed.ip}, could go to other VMs. If a proxy is in front of the service, let it pass requests of 1 MiB`;
    return [{ kind: 'inventory', networks: [], text }];
  }

  /** Returns the fields of a report that say how far this host has recovered from the restore of a backup. */
  #recovery(): Pick<HostReport, 'recovered_from' | 'disputed'> {
    const restored_at = this.#options.checkedAfter();
    const addresses = this.#options.disputed();
    if (restored_at === undefined || !addresses || addresses.length > MAX_KEPT) return {};
    // Wait until the shared files of dead peers are removed, because they may offer addresses that the backup lacks; see peers.ts.
    if (this.#hasDeadPeer && this.#options.peers()?.cleanedAfter !== restored_at) return {};
    return addresses.length === 0 ? { recovered_from: restored_at } : { disputed: { restored_at, addresses } };
  }

  async #put(report: HostReport): Promise<RegisteredHost> {
    const { hosts, host } = this.#options;
    try {
      return await hosts.report(host, report, { listHolds: false });
    } catch (error) {
      const next = error instanceof ApiError ? reducedReport(report, error) : undefined;
      if (!next) throw error;
      if (!report.inventory || next.inventory) return this.#put(next);
      const others = hostProblemsOf({ problems: [], ...next });
      return this.#put({ ...next, ...withinLimits([...this.#problemsWithoutInventory(), ...others]) });
    }
  }

  async #noteRefusal(error: unknown): Promise<void> {
    if (refusesMachine(error)) await this.#options.ownership.decide({ isRefused: true });
  }
}
