import { existsSync } from 'node:fs';
import type { DhcpEntry, RegisteredHost, ServedNetwork } from '../../../api/schemas/hosts.ts';
import { type HostProblem, MAX_PROBLEM_NETWORKS } from '../../../api/values/problem-details.ts';
import { isIn } from '../dnsmasq/datagrams.ts';
import type { Dnsmasq } from '../dnsmasq/dnsmasq.ts';
import type { DnsmasqEntry, DnsmasqSubnet } from '../dnsmasq/entry.ts';
import { type Fault, faultsOf } from '../dnsmasq/faults.ts';
import { Keeper } from '../dnsmasq/keeper.ts';
import type { TextLog } from '../../../base/text-log.ts';
import type { NameFault } from '../dnsmasq/name-claims.ts';
import { overlaps, parseCidr } from '../../../base/net/cidr.ts';
import { isInRanges } from '../../../base/net/range.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { waitWhile, within } from '../../../base/timing/retry.ts';
import { hasOwnUnit } from './commands.ts';
import { competes } from './entries.ts';
import { addressKeyOf, type VrfAddress } from './record.ts';
import type { Binding } from './settings.ts';

/** How long the agent waits for dnsmasq; milliseconds. */
const WAIT_MS = 20_000;
/** How long a VM's start waits for a dnsmasq that is busy; milliseconds. The hook gives up after 60 s. */
const START_WAIT_MS = 45_000;
/** How long a VM's start waits for its bridge to get an address, as from DHCP after a boot; milliseconds. */
const ADDRESS_WAIT_MS = 10_000;
/** How long a request for the status waits for dnsmasq; milliseconds. */
const RECHECK_MS = 3000;
const POLL_MS = 250;
/** How long after startup a problem with dnsmasq causes no warning, because at boot dnsmasq starts after the agent. */
const GRACE_MS = 120_000;
const SLOW =
  'dnsmasq has not confirmed a change in time. Check that it is neither stopped nor overloaded, and that no firewall drops UDP port 53';

/** The DHCP and DNS data that dnsmasq serves for an address. */
export type ServedContent = Omit<DnsmasqEntry, 'ip' | 'subnet'>;

type ServedSubnet = DnsmasqSubnet & Pick<ServedNetwork, 'ranges'>;

/** Why DHCP will not give a NIC its address. */
export interface DhcpFailure {
  /** The cause and the remedy. */
  readonly text: string;
  /** Whether the NIC's files are current, and only the dnsmasq process or the bridge's address is missing, as during a boot. */
  readonly isTransient: boolean;
}

/** What the agent needs of a dnsmasq. */
export type SegmentDnsmasq = Omit<Pick<Dnsmasq, keyof Dnsmasq>, 'files'> & {
  readonly files: Pick<Dnsmasq['files'], 'set' | 'replace' | 'nameFaultAt'>;
};

/** The runtime state of a binding: its networks, and the dnsmasq that serves them. */
export class Segment {
  readonly binding: Binding;
  readonly vrf: string;
  readonly keeper: Keeper;
  readonly #dnsmasq: SegmentDnsmasq;
  #networks: readonly ServedNetwork[] = [];
  #subnets: readonly ServedSubnet[] = [];
  /** The subnets of other segments whose names this one serves too. */
  #siblings: readonly ServedSubnet[] = [];
  /** The service's reasons why it cannot resolve some of the binding's networks. */
  #unresolved: readonly string[] = [];

  constructor(binding: Binding, dnsmasq: SegmentDnsmasq, log: TextLog) {
    this.binding = binding;
    this.vrf = binding.vrf ?? DEFAULT_VRF;
    this.#dnsmasq = dnsmasq;
    let logged = new Set<string>();
    const logConflicts = () => {
      const texts = new Set(dnsmasq.conflicts.map(({ text }) => text));
      for (const text of texts) if (!logged.has(text)) log.warn(text);
      logged = texts;
    };
    this.keeper = new Keeper(dnsmasq, { log, waitMs: WAIT_MS, slowText: SLOW, graceMs: GRACE_MS, after: logConflicts });
  }

  get networks(): readonly ServedNetwork[] {
    return this.#networks;
  }

  get coverage(): SegmentDnsmasq['coverage'] {
    return this.#dnsmasq.coverage;
  }

  /** The CIDRs of the networks in which a running dnsmasq can answer DHCP requests. */
  get answered(): string[] {
    return this.#dnsmasq.isRunning ? this.#networks.flatMap(({ cidr }) => (this.#lacksDhcp(cidr) ? [] : cidr)) : [];
  }

  /** Whether the configuration file for dnsmasq has not been written yet. */
  get isNew(): boolean {
    return this.#dnsmasq.isNew;
  }

  /** The faults that keep dnsmasq from serving the networks, each with its remedy. */
  get faults(): Fault[] {
    const cidrs = this.#networks.map(({ cidr }) => cidr);
    const { bridge } = this.binding;
    // dnsmasq keeps answering DNS after its bridge was renamed, so no sync fails.
    if (!hasOwnUnit(this.binding) || existsSync(`/sys/class/net/${bridge}`)) {
      return faultsOf(this.#dnsmasq, this.keeper.problem, cidrs);
    }
    const remedy = 'Create it again or, if it was renamed, follow docs/guides/changed-addresses.md';
    return [{ subjects: cidrs, text: `The bridge ${bridge} does not exist. ${remedy}` }];
  }

  /** Looks at a faulty dnsmasq again, which may have started since the last sync. A silent one would only delay the caller. */
  async recheck(): Promise<void> {
    if (this.keeper.problem === undefined || this.#dnsmasq.isSilent) return;
    await within(
      RECHECK_MS,
      () => this.keeper.sync(),
      () => undefined,
    );
  }

  get dnsmasqProblems(): string[] {
    return this.faults.map(({ text }) => text);
  }

  /** The problems of dnsmasq for a report to the service. */
  get reportedProblems(): HostProblem[] {
    return this.faults.map(({ subjects, text }) => {
      const networks = subjects.filter((subject) => subject.includes('/'));
      // Until the agent knows its networks, a fault concerns all of them.
      const isListed = subjects.length > 0 && networks.length <= MAX_PROBLEM_NETWORKS;
      const problem = { kind: 'dnsmasq', ...(isListed && { networks }), text };
      if (!this.keeper.isInGrace) return problem;

      const booting = 'The agent has just started, so the host may still be booting';
      return { ...problem, is_starting: true, text: `${text.replace(/\.$/, '')}. ${booting}` };
    });
  }

  get problems(): string[] {
    return [...this.#unresolved, ...this.dnsmasqProblems];
  }

  /** The remedy of the first conflict, unless there are other problems too. Setup repairs no conflict. */
  get conflictRemedy(): string | undefined {
    const { conflicts } = this.#dnsmasq;
    return this.problems.length === conflicts.length ? conflicts[0]?.remedy : undefined;
  }

  /** Waits until dnsmasq serves a NIC's entries. @returns undefined on success */
  async confirm(entries: readonly DhcpEntry[]): Promise<DhcpFailure | undefined> {
    if (entries.length > 0 && entries.every((entry) => this.isLeftToRouter(entries, entry))) return undefined;

    // Two slow passes would outlast the hook, which then refuses even a VM that may start without DHCP.
    return within(
      START_WAIT_MS + ADDRESS_WAIT_MS,
      () => this.#reach(entries),
      () => this.#unreachedFailure(entries) ?? { text: SLOW, isTransient: false },
    );
  }

  /** Like {@link #sync}, but also waits for the bridge to get an address. */
  async #reach(entries: readonly DhcpEntry[]): Promise<DhcpFailure | undefined> {
    const failure = await this.#sync(entries);
    const isUnreached = () => this.#unreachedFailure(entries) !== undefined;
    if (failure || !isUnreached()) return failure;

    await waitWhile(isUnreached, ADDRESS_WAIT_MS, POLL_MS);
    // On a slow host, dnsmasq may be listening by now, but not have answered yet. So only a new pass can tell.
    return (await this.#sync(entries)) ?? this.#unreachedFailure(entries);
  }

  /** Returns undefined unless dnsmasq serves DHCP in none of a NIC's networks. */
  #unreachedFailure(entries: readonly DhcpEntry[]): DhcpFailure | undefined {
    const [first] = entries;
    if (!first || !entries.every(({ network }) => this.#lacksDhcp(network))) return undefined;
    return { text: this.#dnsmasq.listeners.whyUnreached(first.network), isTransient: true };
  }

  /** A closed DNS socket must not refuse a start: the guest gets its lease, and an IPv6 address on its tap makes dnsmasq listen again. */
  #lacksDhcp(cidr: string): boolean {
    return this.#dnsmasq.listeners.unreached.includes(cidr) && !this.#dnsmasq.listeners.withoutDns.includes(cidr);
  }

  /** Waits for a new pass. @returns why a NIC's entries are not served, apart from a missing address of the bridge */
  async #sync(entries: readonly DhcpEntry[]): Promise<DhcpFailure | undefined> {
    const problem = await within(
      START_WAIT_MS,
      (isLate) => this.#answered(isLate),
      () => SLOW,
    );

    const { isServing, isBehind, unwritten, conflicts } = this.#dnsmasq;
    const isStale = problem === SLOW || isBehind || entries.some(({ ip }) => unwritten.includes(ip));
    const conflict = conflicts.find(({ displaced }) => entries.some(({ ip }) => displaced.includes(ip)));
    if (isStale || !isServing) {
      const text = problem ?? this.keeper.problem;
      return text === undefined ? undefined : { text, isTransient: !isStale && !conflict };
    }
    return conflict && { text: conflict.text, isTransient: false };
  }

  /** Waits until dnsmasq has forgotten the entries that were removed. @throws Error if it may still serve one */
  async withdraw(): Promise<void> {
    const problem = await this.keeper.start();
    if (problem === SLOW || this.#dnsmasq.isBehind) {
      throw new Error(`Cannot stop serving an address. ${problem ?? SLOW}`);
    }
  }

  /** Returns the expiry of each lease; see {@link ./renewals.ts}. */
  expiries(): [key: string, expiry: string][] {
    return [...this.#dnsmasq.expiries()].map(([ip, expiry]) => [addressKeyOf({ vrf: this.vrf, ip }), expiry]);
  }

  pins(): ReturnType<Dnsmasq['pins']> {
    return this.#dnsmasq.pins();
  }

  leases(): ReturnType<Dnsmasq['leases']> {
    return this.#dnsmasq.leases().filter(({ ip }) => this.includes({ vrf: this.vrf, ip }));
  }

  /** Returns the fault of an address's DNS names, if it has one and is in this segment. @param own all addresses of its VM */
  nameFaultAt({ vrf, ip }: VrfAddress, own: readonly string[]): NameFault | undefined {
    return this.includes({ vrf, ip }) ? this.#dnsmasq.files.nameFaultAt(ip, own) : undefined;
  }

  includes(place: VrfAddress): boolean {
    return this.#subnetOf(place) !== undefined;
  }

  /** Whether an address is in the ranges from which ippool allocates. Undefined if it is in another segment, or the ranges are unknown. */
  isInRanges(place: VrfAddress): boolean | undefined {
    const ranges = this.#subnetOf(place)?.ranges;
    return ranges && isInRanges(ranges, place.ip);
  }

  /**
   * Whether dnsmasq must leave an entry to the other DHCP server, which owns the addresses outside the ranges. If a NIC's first address is
   * outside the ranges, its other addresses are not offered either, because the guest would then change its address.
   *
   * @param entries all entries of the VM, in their order
   */
  isLeftToRouter(entries: readonly DhcpEntry[], entry: DhcpEntry): boolean {
    if (!this.binding.keep_dhcp || !this.includes(entry)) return false;
    const first = entries.find((each) => competes(each, entry) && this.includes(each)) ?? entry;
    return this.isInRanges(entry) === false || this.isInRanges(first) === false;
  }

  /**
   * Applies the networks that the service has sent. While the service cannot find some of the binding's networks, the former ones are kept,
   * so that guests keep their leases.
   *
   * @returns whether they have changed, which requires a {@link replace}
   */
  setNetworks({ networks, problems }: RegisteredHost['bindings'][number]): boolean {
    const current = networks.flatMap(subnetOf);
    const isApart = ({ cidr }: DnsmasqSubnet) => !current.some((other) => overlaps(cidr, other.cidr));
    const former = problems.length > 0 ? this.#networks.filter((each) => subnetOf(each).every(isApart)) : [];
    const all = [...networks, ...former];
    this.#unresolved = problems;
    if (JSON.stringify(all) === JSON.stringify(this.#networks)) return false;
    this.#networks = all;
    this.#subnets = all.flatMap(subnetOf);
    return true;
  }

  /**
   * Makes this segment also serve the DNS names of other segments' networks that have the same DNS domain, VRF, and tenant. Call
   * {@link replace} afterwards.
   */
  shareNamesWith(segments: readonly Segment[]): void {
    const others = segments.flatMap((segment) => (segment === this ? [] : segment.networks));
    this.#siblings = others.flatMap((other) => {
      const own = this.#networks.find(({ dns_group }) => dns_group !== undefined && dns_group === other.dns_group);
      // Use this segment's realm, because realms can be compared only within one segment.
      return own ? subnetOf(other).map((subnet) => ({ ...subnet, realm: own.realm })) : [];
    });
  }

  /** Sets what is served at an address, unless this segment does not answer for it. An undefined `content` stops serving it. */
  set(place: VrfAddress, content: ServedContent | undefined): void {
    const entry = this.#entryOf(place, content ?? {});
    if (!entry) return;
    this.#dnsmasq.files.set(place.ip, content && entry);
    this.keeper.schedule();
  }

  replace(all: readonly (readonly [VrfAddress, ServedContent])[]): void {
    const entries = all.flatMap(([place, content]) => this.#entryOf(place, content) ?? []);
    this.#dnsmasq.files.replace(this.#subnets, entries);
    this.keeper.schedule();
  }

  /** Waits until dnsmasq has caught up, or has a problem that waiting does not solve. @returns the problem */
  async #answered(isLate: () => boolean): Promise<string | undefined> {
    let problem = await this.keeper.start();
    while ((problem === SLOW || this.#dnsmasq.isSilent) && this.keeper.isRunning && !isLate()) {
      problem = await this.keeper.wait();
    }
    return problem;
  }

  #entryOf(place: VrfAddress, content: ServedContent): DnsmasqEntry | undefined {
    const { ip } = place;
    const subnet = this.#subnetOf(place);
    if (subnet) return { ip, subnet, ...content };
    const sibling = this.#subnetOf(place, this.#siblings);
    return sibling && { ip, subnet: sibling, name: content.name, aliases: content.aliases };
  }

  #subnetOf({ vrf, ip }: VrfAddress, subnets = this.#subnets): ServedSubnet | undefined {
    return vrf === this.vrf ? subnets.find(({ cidr }) => isIn(cidr, ip)) : undefined;
  }
}

function subnetOf({ cidr: text, ...settings }: ServedNetwork): ServedSubnet[] {
  const cidr = parseCidr(text);
  return cidr ? [{ ...settings, cidr }] : [];
}
