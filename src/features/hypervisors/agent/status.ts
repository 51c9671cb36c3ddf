import type { HostProblem } from '../../../api/values/problem-details.ts';
import { MAX_ADDRESSES } from '../../../api/schemas/hosts.ts';
import type { Client } from '../../../client/client.ts';
import { readOwnAddresses } from '../../../base/linux/own-addresses.ts';
import { packageVersion } from '../../../base/process/version.ts';
import type { AddressBook } from './address-book.ts';
import type { FilterMonitor, FilterStatus } from './filter/monitor.ts';
import type { FeedFollower } from './follower.ts';
import type { ForcedReporter } from './forced/reporter.ts';
import type { GuestReporter } from './guests/guest-reporter.ts';
import type { PortReport } from './guests/ports.ts';
import type { KnownVms } from './known-vms.ts';
import { keptHolds, needlessHolds } from './memory.ts';
import type { Peers } from './peers.ts';
import type { ServiceReconciler } from './reconciler.ts';
import type { VmRecord } from './record.ts';
import type { Records } from './records.ts';
import { type HostState, MAX_REPORTED_PROBLEMS } from './reporter.ts';
import { type AgentSettings, isFiltered } from './settings.ts';
import type { ReplyFilter, ReplyFilterStatus } from './shared-dhcp/reply-filter.ts';
import type { UnservedNics } from './unserved-nics.ts';

export interface AgentStatus {
  readonly host: string;
  /** The version of ippool. */
  readonly version?: string;
  /** The URL of the service, or of the node in use if the settings have a list of nodes. */
  readonly server: string;
  readonly is_connected: boolean;
  /** The problems of the state folder, the connection, and the VMs, each with its remedy. */
  readonly problems: readonly string[];
  readonly vms: number;
  /** The check of the guests' ports. Absent if the agent is older than 0.3.0, which `ippool doctor` then says. */
  readonly ports?: PortReport;
  readonly bindings: readonly {
    readonly dnsmasq: string;
    readonly libvirt_network?: string | undefined;
    readonly bridge?: string | undefined;
    /** The CIDRs of the binding's networks. */
    readonly networks: readonly string[];
    readonly problem: string | null;
    /** The part of `problem` that says what to do, if setup cannot repair it. */
    readonly remedy?: string | undefined;
    /** Absent if the port filter is off. */
    readonly filter?: FilterStatus;
    /** Absent unless the binding has `keep_dhcp`. */
    readonly keep_dhcp?: ReplyFilterStatus;
  }[];
}

interface StatusOptions {
  readonly settings: AgentSettings;
  readonly client: Client;
  readonly records: Records;
  readonly book: AddressBook;
  readonly vms: KnownVms;
  readonly follower: FeedFollower;
  readonly reconciler: ServiceReconciler;
  readonly forced: ForcedReporter;
  readonly guests: GuestReporter;
  readonly monitor: FilterMonitor | undefined;
  readonly replies: ReplyFilter | undefined;
  readonly unservedNics: UnservedNics;
  readonly peers: () => Peers | undefined;
  readonly ownAddresses?: () => readonly string[];
}

/** Collects the state of this host from the parts of the agent. */
export class StatusCollector {
  readonly #options: StatusOptions;

  constructor(options: StatusOptions) {
    this.#options = options;
  }

  /** Returns the status that `ippool doctor` and `ippool setup` read from the agent's socket. */
  local(): AgentStatus {
    const { settings, client, records, book, follower, reconciler, forced, monitor, replies } = this.#options;
    const { isConnected, problem } = follower;
    const { server } = settings;

    return {
      host: settings.host,
      version: packageVersion(),
      server: typeof server === 'string' ? server : client.server,
      is_connected: isConnected,
      problems: [
        ...records.problems,
        ...(problem === undefined ? [...reconciler.problems, ...forced.problems].map(({ text }) => text) : [problem]),
      ],
      vms: records.all.length,
      ports: this.#options.guests.checkPorts(),
      bindings: book.segments.map((segment) => {
        const { binding, networks, problems } = segment;
        const { dnsmasq, libvirt_network, bridge } = binding;
        return {
          dnsmasq,
          libvirt_network,
          bridge,
          networks: networks.map(({ cidr }) => cidr),
          problem: problems.length === 0 ? null : problems.join('. '),
          ...(segment.conflictRemedy !== undefined && { remedy: segment.conflictRemedy }),
          ...(monitor && isFiltered(binding) && { filter: monitor.statusOf(segment) }),
          ...(replies && binding.keep_dhcp && { keep_dhcp: replies.statusOf(segment) }),
        };
      }),
    };
  }

  /** Returns the state of this host for a report to the service. */
  forService(): HostState {
    const { settings, records, book, reconciler, forced, guests, unservedNics, vms } = this.#options;
    const peers = this.#options.peers();
    const problems: HostProblem[] = [
      ...book.segments.flatMap(({ reportedProblems }) => reportedProblems),
      ...records.problems.map((text) => ({ kind: 'other', text })),
      ...guests.portProblems.map((text) => ({ kind: 'port', networks: [], text })),
    ];
    const ofVms = [...reconciler.problems, ...forced.problems];
    return {
      problems: [...problems, ...records.lost.problems(MAX_REPORTED_PROBLEMS - problems.length, ofVms)],
      addresses: this.ownAddresses(),
      subnets: book.segments.flatMap(({ vrf, coverage }) => coverage.map((each) => ({ vrf, ...each }))),
      kept: records.all.flatMap((record) => this.#keptOf(record)),
      unserved: unservedNics.all,
      peers: settings.hypervisor === 'proxmox' || peers ? [...(peers?.names ?? [])] : undefined,
      reports_guests: guests.isWorking,
      missing: vms.missing,
      filter: this.#options.monitor?.findings.list(),
    };
  }

  /**
   * Returns this host's addresses, even those outside the known networks, so that the report that finds a new network also protects them.
   */
  ownAddresses(): string[] {
    const { book, ownAddresses } = this.#options;
    const all = ownAddresses?.() ?? readOwnAddresses().map(({ ip }) => ip);
    const served = all.filter((ip) => book.segments.some((segment) => segment.includes({ vrf: segment.vrf, ip })));
    return [...new Set([...served, ...all])].slice(0, MAX_ADDRESSES);
  }

  /**
   * Lists every hold of a VM that the agent is not about to confirm. In a fenced group, the service treats a host as dead if it neither
   * confirms a hold nor reports that it keeps it; see features/hypervisors/hosts/takeovers.ts.
   */
  #keptOf(record: VmRecord): HostState['kept'] {
    const { records } = this.#options;
    const unchecked = (id: string) => ({ id, by: 'unchecked' as const });
    if (!records.areChecked) return record.view.held.map(({ id }) => unchecked(id));
    return [...keptHolds(record), ...(records.isSaved(record.id) ? [] : needlessHolds(record).map(unchecked))];
  }
}
