import type { FilterFinding } from '../../../../api/schemas/filter.ts';
import type { HostsClient } from '../../../../client/hosts.ts';
import type { TextLog } from '../../../../base/text-log.ts';
import { parseAddress } from '../../../../base/net/address.ts';
import { parseCidr } from '../../../../base/net/cidr.ts';
import { sleep, within } from '../../../../base/timing/retry.ts';
import type { AddressBook } from '../address-book.ts';
import type { FeedFollower } from '../follower.ts';
import type { ServiceReconciler } from '../reconciler.ts';
import { newRecord } from '../record.ts';
import type { Records } from '../records.ts';
import type { Segment } from '../segment.ts';
import { type PortFilter, zoneIdOf } from './filter.ts';
import { FilterFindings } from './findings.ts';
import { doubtOf } from './rules.ts';

const ROUND_MS = 2000;

/** The status of a binding's port filter, for `ippool doctor` and `ippool setup`. */
export interface FilterStatus {
  readonly problem: string | null;
  /** How many ports are filtered. */
  readonly ports: number;
  readonly findings: readonly string[];
  /** The guests that are neither filtered nor exempt. */
  readonly unfiltered: readonly { readonly vm: string; readonly reason: string }[];
  /** The IPv6 addresses of this host's VMs that the filter does not guard, because they lie beyond the first /96 of their networks. */
  readonly unguarded: readonly string[];
}

interface MonitorOptions {
  readonly hosts: HostsClient;
  readonly host: string;
  readonly book: AddressBook;
  readonly records: Records;
  readonly reconciler: ServiceReconciler;
  readonly follower: FeedFollower;
  readonly log: TextLog;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** Collects what the port filter finds, for the host's reports and for the agent's status. */
export class FilterMonitor {
  readonly findings = new FilterFindings();
  readonly #filter: PortFilter;
  readonly #options: MonitorOptions;

  constructor(filter: PortFilter, options: MonitorOptions) {
    this.#filter = filter;
    this.#options = options;
  }

  /** Resolves when the signal is aborted and the last round has ended. */
  async run(signal: AbortSignal): Promise<void> {
    while (await sleep(ROUND_MS, signal).then(() => !signal.aborted)) await this.#round();
  }

  statusOf(segment: Segment): FilterStatus {
    const { records } = this.#options;
    const { problem = null, rules } = this.#filter;
    const zone = zoneIdOf(segment.binding);
    const ports = this.#filter.ports.filter((port) => port.zone === zone);
    const open = ports.filter(({ name }) => !rules.ports.has(name));
    const unfiltered = [...new Set(open.map(({ vmId }) => vmId))]
      .map((id) => records.find(id) ?? newRecord(id))
      .filter(({ view }) => !view.filter?.exempt)
      .map((record) => ({
        vm: this.#nameOf(record.id),
        reason: doubtOf(record) ?? 'the name of a port has characters that nft does not accept',
      }));
    const entries = records.all.flatMap(({ dhcp }) => dhcp.filter((entry) => segment.includes(entry)));
    return {
      problem,
      ports: ports.length - open.length,
      findings: this.findings.list(zone).map((finding) => this.#describe(finding)),
      unfiltered,
      unguarded: entries.filter(isBeyondGuard).map(({ ip }) => ip),
    };
  }

  async #round(): Promise<void> {
    const { reconciler, follower, log, now } = this.#options;
    const uses = await this.#filter.takeUses();
    const { ports } = this.#filter.rules;
    const suspects = new Set(
      uses.flatMap((use) => (this.findings.isNew(use) ? (ports.get(use.port)?.vmId ?? []) : [])),
    );
    if (suspects.size > 0) this.#filter.recheckPorts?.();
    // The VM may have just been given the address, so ask the service before reporting its guest.
    const ask = () => Promise.all(Array.from(suspects, (id) => reconciler.reconcile(id)));
    if (follower.isConnected) await within(ROUND_MS, ask, () => undefined);
    const added = this.findings.update(this.#filter.rules, uses, now());
    for (const finding of added) log.warn(`Port filter: ${this.#describe(finding)}`);
    if (follower.isConnected) this.#reportSightings(added);
  }

  /**
   * Reports misused addresses to the service as sightings, unless the filter has blocked them. This applies only to bindings with
   * `observe`, because only there does the agent notice when an address is no longer used.
   */
  #reportSightings(findings: readonly FilterFinding[]): void {
    const { hosts, host, book, log } = this.#options;
    const seen = findings.flatMap(({ vrf, ip, mac, blocked }) => {
      if (blocked || ip === undefined) return [];
      const isObserved = book.segments.some((segment) => segment.binding.observe && segment.includes({ vrf, ip }));
      return isObserved ? { vrf, ip, mac, source: 'neighbor' as const, age: ROUND_MS / 1000 } : [];
    });
    if (seen.length === 0) return;
    hosts.reportSightings(host, { seen }).catch((error: unknown) => {
      log.warn(`Cannot report the addresses in use. ${(error as Error).message}`);
    });
  }

  #describe({ vm_id, kind, mac, ip = `the MAC ${mac}`, blocked }: FilterFinding): string {
    const deed = kind === 'server' ? 'sent DHCP offers or router advertisements' : `used ${ip}, which is not its own`;
    return `VM ${this.#nameOf(vm_id)} ${deed}${blocked ? ' (blocked)' : ''}`;
  }

  #nameOf(vmId: string): string {
    return (
      this.#options.records.find(vmId)?.hostname ?? this.#filter.ports.find((port) => port.vmId === vmId)?.vmid ?? vmId
    );
  }
}

function isBeyondGuard({ ip, network }: { readonly ip: string; readonly network: string }): boolean {
  const address = parseAddress(ip);
  const cidr = parseCidr(network);
  return address !== undefined && cidr !== undefined && address.value - cidr.base >= 2n ** 32n;
}
