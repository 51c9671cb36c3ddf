import { Mutex } from 'async-mutex';
import { type DhcpFault, GUEST_LIMITS, type GuestAddress, type RefusedStart } from '../../../../api/schemas/guests.ts';
import type { HostsClient } from '../../../../client/hosts.ts';
import { readOwnAddresses } from '../../../../base/linux/own-addresses.ts';
import type { TextLog } from '../../../../base/text-log.ts';
import { nearestHostName } from '../../../../base/net/host-name.ts';
import { backoffMs, sleep, within } from '../../../../base/timing/retry.ts';
import type { AddressBook } from '../address-book.ts';
import type { Nft } from '../../../../base/linux/nft.ts';
import { hasNic } from '../hooks/nics.ts';
import { IdleRounds } from '../idle-rounds.ts';
import { addressKeyOf, isAllocated, type ServedEntry, type VmRecord } from '../record.ts';
import type { Records } from '../records.ts';
import type { RunningGuests } from '../running-guests.ts';
import { usesNftables } from '../settings.ts';
import type { LocalVm } from '../local-vm.ts';
import { AddressProbes } from './answers.ts';
import { DhcpAcks } from './dhcp-acks.ts';
import { type AttachedPort, checkPorts, type PortReport, readPorts } from './ports.ts';
import { GuestStates } from './states.ts';

/** The pause between rounds, in milliseconds. A takeover waits only a little longer for a report; see features/hypervisors/hosts/takeovers.ts. */
const ROUND_MS = 2000;
/** The longest pause while reports fail, as they do with an overloaded service; milliseconds. */
const MAX_BACKOFF_MS = 60_000;
/** How often everything is sent again, in case the service has lost it; milliseconds. */
const REPEAT_MS = 300_000;
/** The maximum number of refused starts that are queued for the next report. */
const MAX_WAITING = 100;
/** How long {@link GuestReporter.reportRepairs} waits for the service; milliseconds. A command waits much longer for the status. */
const REPAIR_WAIT_MS = 5000;

interface GuestReporterOptions {
  readonly hosts: HostsClient;
  readonly host: string;
  readonly book: AddressBook;
  readonly records: Records;
  readonly running: RunningGuests;
  readonly log: TextLog;
  readonly nft?: Nft | undefined;
  readonly ports?: () => readonly AttachedPort[];
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** Tells the service what `ippool why` needs: which guests run and have leases, and which starts were refused. */
export class GuestReporter {
  readonly #options: GuestReporterOptions;
  readonly #states = new GuestStates();
  readonly #rounds = new Mutex();
  readonly #answers: AddressProbes;
  /** Undefined unless a binding uses nftables. */
  readonly #acks: DhcpAcks | undefined;
  #refusals: readonly (Omit<RefusedStart, 'age'> & { readonly at: number })[] = [];
  /** The addresses and faults that were last sent to the service, as JSON, and the time of the last full report. */
  #sent: { readonly addresses: ReadonlyMap<string, string>; readonly faults: string; readonly at: number } | undefined;
  /** The texts of dnsmasq's faults that the service has, or is being sent. */
  #toldFaults: readonly string[] = [];
  /** The IDs of the VMs whose guests cannot answer, because they are paused or suspended. */
  #paused: ReadonlySet<string> = new Set();
  /** The number of failed rounds since the last successful report. */
  #failures = 0;
  /** The port faults that the last round found (`latest`), and those of them that the round before found too (`lasting`). */
  #portFaults: Record<'latest' | 'lasting', PortReport['faults']> = { latest: [], lasting: [] };

  constructor(options: GuestReporterOptions) {
    this.#options = options;
    const { nft, book } = options;
    this.#answers = new AddressProbes(book.segments.filter(({ binding }) => binding.observe));
    const mayUseNft = nft && book.segments.some(({ binding }) => usesNftables(binding));
    this.#acks = mayUseNft ? new DhcpAcks(nft, () => readOwnAddresses().map(({ ip }) => ip)) : undefined;
  }

  /** Whether reports are succeeding, so that the service can rely on them. */
  get isWorking(): boolean {
    return this.#failures === 0;
  }

  /** Why running guests are cut off from their bridge. A fault must last two rounds, because a new port is briefly on no bridge. */
  get portProblems(): string[] {
    return this.#portFaults.lasting.map(({ text }) => text);
  }

  /** The refused starts that the service has not been told about yet. */
  get unsentRefusals(): readonly Omit<RefusedStart, 'age'>[] {
    return this.#refusals;
  }

  checkPorts(): PortReport {
    const { ports = readPorts, records, book } = this.#options;
    const running = records.all.filter(({ state }) => state === 'running').map((record) => this.#plugged(record));
    return checkPorts(running.length > 0 ? ports() : [], running, book.segments);
  }

  /** Leaves out the libvirt NICs that a user has set down, or moved to another network. They may keep their addresses, for example for a snapshot. */
  #plugged(record: VmRecord): VmRecord {
    const { running, book } = this.#options;
    const nics = running.confirmed(record)?.nics.filter(({ isDown }) => !isDown);
    if (!nics || record.definition) return record;
    const isPlugged = (entry: ServedEntry) =>
      book.segments.some((each) => each.includes(entry) && hasNic(nics, { mac: entry.mac, binding: each.binding }));
    return { ...record, dhcp: record.dhcp.filter(isPlugged) };
  }

  started(id: string, { resumes = false }: { readonly resumes?: boolean | undefined }): void {
    const record = this.#options.records.find(id);
    if (record) this.#states.started(record, resumes, this.#options.now());
  }

  setPaused(ids: ReadonlySet<string>): void {
    this.#paused = ids;
  }

  /** Omits the silence of a paused guest or a disconnected NIC, which the service would take for a failure; see ../../why/silences.ts. */
  #excusingSilence(address: GuestAddress): GuestAddress {
    const { answer, ...unprobed } = address;
    const record = answer === null && this.#options.book.userOf(address);
    if (!record) return address;

    const isPlugged = this.#plugged(record).dhcp.some(({ mac }) => mac === address.mac);
    return isPlugged && !this.#paused.has(record.id) ? address : unprobed;
  }

  refused({ id, hostname: name = '', nics }: LocalVm, text: string): void {
    const hostname = nearestHostName(name);
    this.#options.log.warn(`Refused the start of VM ${id}${hostname === undefined ? '' : ` (${hostname})`}: ${text}`);
    const refusal = {
      vm_id: id,
      ...(hostname !== undefined && { hostname }),
      macs: nics.slice(0, GUEST_LIMITS.macs).map(({ mac }) => mac),
      text: text.slice(0, GUEST_LIMITS.text),
      at: this.#options.now(),
    };
    this.#refusals = [...this.#refusals.filter(({ vm_id }) => vm_id !== id), refusal].slice(-MAX_WAITING);
  }

  /** Resolves when the signal is aborted and the last round has ended. */
  async run(isConnected: () => boolean, signal: AbortSignal): Promise<void> {
    const { records, now } = this.#options;
    // The table must exist before the first guest asks for its lease.
    if (this.#acks) await this.#acks.refresh(now(), true);
    const pause = (ms: number) => sleep(ms, signal).then(() => !signal.aborted);
    const backoff = () => (this.isWorking ? 0 : backoffMs(this.#failures, ROUND_MS, MAX_BACKOFF_MS));
    const idle = new IdleRounds(records);
    while (await pause(Math.max(ROUND_MS, backoff()))) {
      if (idle.skip() && isConnected() && !this.#expectsNews) continue;
      await this.#rounds.runExclusive(() => this.#round(isConnected()));
    }
  }

  /** Reports without waiting for the next round. A failure is only logged. */
  reportNow(): Promise<void> {
    return this.#rounds.runExclusive(() => this.#round(true));
  }

  /** Makes the next round send everything again, because the service may have lost it, for example in a restore. */
  repeatAll(): void {
    void this.#rounds.runExclusive(() => (this.#sent = undefined));
  }

  /** Reports now if the service still has a fault of dnsmasq that has ended. */
  async reportRepairs(): Promise<void> {
    const current = new Set(this.#options.book.segments.flatMap(({ faults }) => faults.map(({ text }) => text)));
    if (!this.isWorking || this.#toldFaults.every((text) => current.has(text))) return;
    await within(
      REPAIR_WAIT_MS,
      () => this.reportNow(),
      () => undefined,
    );
  }

  get #expectsNews(): boolean {
    const { latest, lasting } = this.#portFaults;
    return !this.#sent || this.#refusals.length > 0 || this.#states.expectsLease || latest.length > lasting.length;
  }

  async #round(isConnected: boolean): Promise<void> {
    const { book, records, log, now } = this.#options;
    try {
      const { faults: latest } = this.checkPorts();
      const known = new Set(this.#portFaults.latest.flatMap(({ subjects }) => subjects));
      this.#portFaults = { latest, lasting: latest.filter(({ subjects }) => subjects.some((ip) => known.has(ip))) };
      if (this.#acks) await this.#acks.refresh(now(), this.#states.expectsLease);
      const expiries = new Map(book.segments.flatMap((segment) => segment.expiries()));
      const addresses = this.#states
        .read(records.all, expiries, now(), (mac) => this.#acks?.of(mac) ?? [])
        .map((each) => withServedFacts(book, each));
      const probed = isConnected && (await this.#answers.complete(addresses, now()));
      if (probed) await this.#report(probed.map((each) => this.#excusingSilence(each)));
      else this.#sent = undefined;
    } catch (error) {
      const { message } = error as Error;
      if (this.isWorking) log.info(`Cannot report the leases, so ippool why shows them as unknown: ${message}`);
      this.#failures++;
      this.#sent = undefined;
    }
  }

  async #report(all: readonly GuestAddress[]): Promise<void> {
    const { hosts, host, book, now } = this.#options;
    const sent = this.#sent && Math.abs(now() - this.#sent.at) < REPEAT_MS ? this.#sent : undefined;
    const ofDnsmasq = book.segments.flatMap(({ vrf, faults }) => faults.map((fault) => ({ vrf, ...fault })));
    const faults = reportedFaultsOf([...ofDnsmasq, ...this.#portFaults.lasting]).slice(0, GUEST_LIMITS.faults);
    const current = {
      addresses: new Map(all.map((address) => [addressKeyOf(address), signatureOf(book, address)])),
      faults: JSON.stringify(faults),
      at: sent?.at ?? now(),
    };
    const news = all.filter(
      (each) => sent?.addresses.get(addressKeyOf(each)) !== current.addresses.get(addressKeyOf(each)),
    );

    const texts = ofDnsmasq.map(({ text }) => text);
    this.#toldFaults = [...new Set([...this.#toldFaults, ...texts])];
    let areFaultsDue = current.faults !== sent?.faults;
    while (areFaultsDue || news.length + this.#refusals.length > 0) {
      const refusals = this.#refusals.slice(0, GUEST_LIMITS.refusals);
      await hosts.reportGuests(host, {
        addresses: news.splice(0, GUEST_LIMITS.addresses),
        faults,
        refusals: refusals.map(({ at, ...refusal }) => ({ ...refusal, age: Math.max(0, now() - at) / 1000 })),
      });
      this.#refusals = this.#refusals.filter((each) => !refusals.includes(each));
      areFaultsDue = false;
    }

    this.#sent = current;
    this.#toldFaults = texts;
    this.#failures = 0;
  }
}

/**
 * Changes whenever an address must be reported again. The service forgets the guest of an address that is released, so it must hear of the
 * guest again if the VM gets the address back.
 */
function signatureOf(book: AddressBook, address: GuestAddress): string {
  const record = book.userOf(address);
  return JSON.stringify([address, record && [isAllocated(record.view, address), record.view.epoch]]);
}

/** Adds whether the address is left to another DHCP server, and any fault of its DNS names. */
function withServedFacts(book: AddressBook, address: GuestAddress): GuestAddress {
  const record = book.userOf(address);
  if (!record) return address;
  const own = [...record.dhcp, ...record.view.vm.nics.flatMap(({ addresses }) => addresses)].map(({ ip }) => ip);
  const [name_fault] = book.segments.flatMap((segment) => segment.nameFaultAt(address, own) ?? []);
  const entry = record.dhcp.find((each) => addressKeyOf(each) === addressKeyOf(address));
  const external = entry && book.segments.some((segment) => segment.isLeftToRouter(record.dhcp, entry));
  return { ...address, ...(external && { external }), ...(name_fault && { name_fault }) };
}

/** Converts faults for a report. A fault with more subjects than the API allows is split into several. */
function reportedFaultsOf(faults: PortReport['faults']): DhcpFault[] {
  const size = GUEST_LIMITS.subjects;
  return faults.flatMap(({ vrf, subjects, text }) =>
    Array.from({ length: Math.ceil(subjects.length / size) }, (_, part) => ({
      vrf,
      subjects: subjects.slice(part * size, (part + 1) * size),
      text: text.slice(0, GUEST_LIMITS.text),
    })),
  );
}
