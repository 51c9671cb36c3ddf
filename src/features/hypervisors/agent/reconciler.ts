import type { HostProblem } from '../../../api/values/problem-details.ts';
import { Semaphore } from 'async-mutex';
import type { DhcpEntry, DisputedAddress, HostVm, HostVmChange } from '../../../api/schemas/hosts.ts';
import { describeDisputedHold } from '../../../api/wording/hold-words.ts';
import type { ApiError } from '../../../client/client.ts';
import type { HostsClient } from '../../../client/hosts.ts';
import type { TextLog } from '../../../base/text-log.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { foldVm } from '../../../base/uuid.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import type { AddressBook } from './address-book.ts';
import { lostOf, withEntries } from './entries.ts';
import { isProtected, needlessHolds, unprotectedOf, withPossibleLease } from './memory.ts';
import type { Peers } from './peers.ts';
import {
  includes,
  isAllocated,
  isHome,
  isRenewalDue,
  type Remembered,
  type ServedEntry,
  type VmRecord,
  type VrfAddress,
} from './record.ts';
import type { Records } from './records.ts';
import { refusesAddress } from './refusals.ts';
import type { Reporter } from './reporter.ts';
import type { RunningGuests } from './running-guests.ts';
import {
  asDeparted,
  asStayed,
  withCauseOfUnseenRun,
  withEpochOfRunningGuest,
  withHoldsConfirmed,
  withLoanSettled,
  withNewsTold,
  withRivalRemembered,
  withView,
} from './transitions.ts';

/** How many VMs are reconciled at a time. */
const CONCURRENCY = 16;

/** Why the service and the record of a VM do not agree. */
interface Disagreement {
  /** Undefined while the agent only waits for the hypervisor, whose failures are reported elsewhere. */
  readonly problem?: HostProblem;
  /** The addresses that the service has not accepted. It is undefined if the attempt has failed, or waits for the hypervisor. */
  readonly disputed?: readonly Remembered[];
}

interface ReconcilerOptions {
  readonly hosts: HostsClient;
  readonly host: string;
  readonly records: Records;
  readonly book: AddressBook;
  readonly reporter: Reporter;
  readonly running: RunningGuests;
  readonly peers: () => Peers | undefined;
  readonly log: TextLog;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/**
 * Brings the service and the records of VMs into agreement. It works from state instead of events, so any step can be repeated after
 * a failure or a crash.
 */
export class ServiceReconciler {
  readonly #options: ReconcilerOptions;
  readonly #slots = new Semaphore(CONCURRENCY);
  /** How many reconciliations of each VM are queued or under way. */
  readonly #queued = new Map<string, number>();
  /** The VMs whose last reconciliation has not led to an agreement, each with the reason. */
  readonly #unsettled = new Map<string, Disagreement>();
  #isClosed = false;

  constructor(options: ReconcilerOptions) {
    this.#options = options;
  }

  get problems(): HostProblem[] {
    return [...this.#unsettled.values()].flatMap(({ problem }) => problem ?? []);
  }

  /** Whether a reconciliation is queued or under way. */
  get isBusy(): boolean {
    return this.#queued.size > 0;
  }

  /** Reconciles these VMs and those that need another attempt, except any whose reconciliation is already queued or running. */
  async catchUp(ids: readonly string[]): Promise<void> {
    const due = [...new Set([...this.#unsettled.keys(), ...ids])].filter((id) => !this.#queued.has(id));
    await Promise.all(due.map((id) => this.reconcile(id)));
  }

  /** The addresses that guests of this host may have, and that the service has not accepted. Undefined while that is not known. */
  get disputed(): DisputedAddress[] | undefined {
    if (this.#isClosed || this.isBusy) return undefined;
    const all: DisputedAddress[] = [];
    for (const [vm_id, { disputed }] of this.#unsettled) {
      // Wait until the records have been compared with the hypervisor, which may show that no guest needs the address.
      if (!disputed || !this.#options.records.areChecked) return undefined;
      all.push(...disputed.map((address) => ({ vm_id, ...requestedOf(address) })));
    }
    return all;
  }

  /** Whether the attempt to get a new VM from the service has failed. */
  isUnread(id: string): boolean {
    return this.#unsettled.has(id) && !this.#options.records.find(id);
  }

  /** Skips the reconciliations that have not begun. */
  close(): void {
    this.#isClosed = true;
  }

  /**
   * Reconciles one VM. It never throws: a failure is recorded, and {@link catchUp} retries it.
   *
   * @param hint the VM according to the feed. It may be older than the record, so it only decides whether to ask the service
   */
  async reconcile(vmId: string, hint?: HostVm): Promise<void> {
    const id = foldVm(vmId);
    const attempt = async (record: VmRecord) => {
      if (this.#isClosed) return;
      const isKnown = hint !== undefined && JSON.stringify(hint) === JSON.stringify(record.view);
      const disagreement =
        isKnown && hint.awaited !== 'this_host' && !this.hasWork(record)
          ? undefined
          : await this.#settle(record).catch((error: unknown) => ({
              problem: { kind: 'vm', vm_id: id, text: `VM ${id}: ${(error as Error).message}` },
            }));
      const text = disagreement?.problem?.text;
      if (text !== undefined && text !== this.#unsettled.get(id)?.problem?.text) this.#options.log.warn(text);
      if (disagreement) this.#unsettled.set(id, disagreement);
      else this.#unsettled.delete(id);
    };
    this.#queued.set(id, (this.#queued.get(id) ?? 0) + 1);
    await this.#slots.runExclusive(() => this.#options.records.lock(id, attempt));
    const left = (this.#queued.get(id) ?? 1) - 1;
    if (left > 0) this.#queued.set(id, left);
    else this.#queued.delete(id);
  }

  /** Whether a record needs a request to the service, for example to report a change, to renew a lease, or to confirm a hold. */
  hasWork(record: VmRecord): boolean {
    const { state, news } = record;
    const { book, records, now } = this.#options;
    const hasNews = 'hasArrived' in news || 'isRenamed' in news || this.outcomeOf(record) !== undefined;
    const hasLoss = lostOf(record).length > 0 || lostHoldsOf(record).some((place) => book.includes(place));
    if (hasNews || hasLoss || isRenewalDue(record, now())) return true;
    return (
      records.mayGiveUp(record.id) && (state === 'deleted' || 'removedMacs' in news || needlessHolds(record).length > 0)
    );
  }

  /** Returns how a migration to this host has ended, if the service still considers it pending. */
  outcomeOf({ state, view, news }: VmRecord): 'completed' | 'aborted' | undefined {
    if (view.vm.migrating_to !== this.#options.host || state === 'incoming' || state === 'unknown') return undefined;
    return news.hasArrived || state === 'running' ? 'completed' : 'aborted';
  }

  /**
   * Fetches the service's view of a VM, sends this host's changes, and confirms the holds that are no longer needed.
   *
   * @returns a disagreement if the service does not accept an address that a guest here may have, or an empty one while the agent waits for
   * the hypervisor
   */
  async #settle(before: VmRecord): Promise<Disagreement | undefined> {
    const { hosts, host, book, records, reporter, running } = this.#options;
    const view = await reporter.registered(() => hosts.getVm(host, before.id));
    if (before.isBorrowed) return this.#settleBorrowed(before, view);
    const restoredAt = view.awaited === 'this_host' ? reporter.restoredAt : undefined;
    // After a restore, the host that runs the guest gets the VM. Wait until the hypervisor has confirmed whether this guest still runs.
    // A VM that has left a Proxmox node waits too, because the agent does not know its peers until then.
    const mayHaveOffer = before.hasDeparted && before.definition !== undefined && before.dhcp.length > 0;
    const needsCheck = before.state === 'running' || mayHaveOffer;
    if (view.awaited === 'this_host' && needsCheck && !records.areChecked) return {};

    const isNewGuest = running.isUnregistered(before, restoredAt);
    const ranked = isNewGuest ? withEpochOfRunningGuest(before, view) : before;
    const told = await this.#tell(withCauseOfUnseenRun(ranked, view, { host, isCacheLost: !book.isComplete }), view);
    const recovery = await this.#recover(isHome(view, host) ? asStayed(told) : told);
    let record = await records.put(recovery.record);
    if (isNewGuest) running.registered(record.id, restoredAt);
    if (isHome(view, host)) running.endClaim(record.id);

    let { problem } = recovery;
    const refused: Remembered[] = [];
    for (const place of lostHoldsOf(record)) {
      const { view, refusal } = await this.#requestHold(record, place);
      record = await records.put(withView(record, view));
      // Ignore `network_not_found` for a network that this host no longer serves. The network may have been deleted.
      if (!refusal || (refusal.code === 'network_not_found' && !book.includes(place))) continue;
      refused.push(place);
      const text = `VM ${record.id}: ${place.ip} cannot be held for it: ${causeOf(refusal, place, records.all)}`;
      problem ??= { kind: 'vm', vm_id: record.id, ip: place.ip, text };
    }

    const holds = records.mayGiveUp(record.id) ? needlessHolds(record) : [];
    const lost = record.view.held.filter((held) => holds.includes(held.id) && !includes(record.view.dhcp, held));
    if (holds.length > 0 && !(await this.#isServedUnderFormerId(record, lost))) {
      await this.withdraw();
      // A peer's claim is no failure, because a failure would prolong a restore, and the peer cannot report its start until that ends.
      const claim = await this.#options.peers()?.withdraw(record.id, lost);
      if (claim === undefined) {
        await reporter.confirm(holds);
        await records.put(withHoldsConfirmed(record, holds));
      } else {
        problem ??= { kind: 'vm', vm_id: record.id, text: `VM ${record.id}: ${claim}` };
      }
    }

    return problem === undefined ? undefined : { problem, disputed: [...lostOf(record), ...refused] };
  }

  /**
   * Whether dnsmasq still serves one of these addresses under the VM's former ID. When a VM that a user has entered is linked to a domain
   * (see core/pool/owner/link.ts), the address moves to the domain's UUID without a hold for the former ID. So the hold of the linked VM must
   * stay until the former ID's record has been updated too.
   */
  async #isServedUnderFormerId({ view }: VmRecord, places: readonly VrfAddress[]): Promise<boolean> {
    const { hosts, host, book } = this.#options;
    // Do not wait after a restore: the hold itself may be outdated, and the other VM cannot register its address until the hold ends.
    if (view.awaited === 'this_host') return false;
    for (const place of places) {
      for (const { id, state } of book.usersOf(place)) {
        if (state !== 'unknown') continue;
        const other = await hosts.getVm(host, id);
        // Do not wait for a disputed address either: the dispute keeps it from other VMs.
        const isDisputed = other.awaited === 'this_host' && includes(this.#unsettled.get(id)?.disputed ?? [], place);
        if (!isDisputed && !isAllocated(other, place)) return true;
      }
    }
    return false;
  }

  /**
   * Reconciles a VM that has started with addresses borrowed from a peer (see peers.ts). They stay borrowed until the service places the VM
   * on this host. This method never takes the VM from a live host, because only the hypervisor knows whether that is right. After a
   * restore, the host with the higher epoch wins, as for any other VM.
   */
  async #settleBorrowed(record: VmRecord, view: HostVm): Promise<Disagreement | undefined> {
    const { hosts, host, records } = this.#options;
    if (view.awaited !== 'this_host' && !isHome(view, host)) {
      const [entry] = record.dhcp;
      if (!entry || record.state !== 'running' || !records.areChecked) return undefined;
      try {
        await hosts.declareVm(host, record.id, recoveryOf(entry, record), { epoch: record.epoch });
      } catch (error) {
        if (refusesAddress(error)) return undefined;
        throw error;
      }
    }
    return this.#settle(withLoanSettled(record));
  }

  /** Tells the service what has happened on this host. @returns the record with the newest view; it is not stored yet */
  async #tell(before: VmRecord, newest: HostVm): Promise<VmRecord> {
    const { hosts, host, records, now } = this.#options;
    const { id, state, hostname, news } = before;
    let record = withView(withRivalRemembered(before, newest, host), newest);
    const update = async (change: HostVmChange) => (record = withView(record, await this.#update(record, change)));

    const migration = this.outcomeOf(record);
    if (migration) await update({ migration });
    if (news.isRenamed && hostname !== undefined) await update({ hostname });
    if (isRenewalDue(record, now())) await update({ renew: true });

    const { removedMacs } = news;
    if (!records.areChecked || (state !== 'deleted' && record.view.vm.migrating_to !== null)) {
      return withNewsTold(record, removedMacs);
    }

    // A deleted VM is released twice: the first release hands a migrating VM over, and the second frees any addresses that remain.
    const releases = state === 'deleted' ? 2 : (removedMacs?.length ?? 0);
    for (let nth = 0; nth < releases; nth++) {
      const mac = state === 'deleted' ? undefined : removedMacs?.[nth];
      if (record.view.vm.nics.length === 0) break;
      // The release request may reach the service arbitrarily late. Mark the VM as departed, so that if it is defined again, it must get a
      // new epoch from the service, which protects it from the late release.
      if (state === 'deleted') {
        await records.put(asDeparted(before));
        record = asDeparted(record);
      }
      if (!records.mayGiveUp(id)) return withNewsTold(record, removedMacs);
      await this.withdraw();
      const terms = { epoch: record.view.epoch, isTransient: record.transientInBoot !== undefined };
      record = withView(record, await hosts.releaseVm(host, id, mac, terms));
    }
    return withNewsTold(record);
  }

  /** Asks for a hold that a restored backup lacks. The service refuses if the address has another owner. */
  async #requestHold(record: VmRecord, address: Remembered): Promise<{ view: HostVm; refusal?: ApiError }> {
    try {
      return { view: await this.#update(record, { hold: [requestedOf(address)] }) };
    } catch (error) {
      if (!refusesAddress(error) || error.code === 'stale_request') throw error;
      return { view: record.view, refusal: error };
    }
  }

  #update({ id, view: { epoch } }: VmRecord, change: HostVmChange): Promise<HostVm> {
    return this.#options.hosts.updateVm(this.#options.host, id, change, { epoch });
  }

  /**
   * Registers again the addresses that the pool has lost. If the service refuses an address after a restore, this host keeps serving it,
   * except in two cases. Either the address is held for this host; or the VM does not run here, and has been registered by another host or
   * replaced by a domain on this host.
   */
  async #recover(told: VmRecord): Promise<{ record: VmRecord; problem: HostProblem | undefined }> {
    const { hosts, host, records, reporter } = this.#options;
    let record = told;
    const refusals = new Map<string, ApiError>();
    // Only one host registers a migrating VM: the source until the guest has arrived, and the target afterwards.
    if (record.state !== 'incoming' && !record.hasDeparted) {
      for (const entry of lostOf(record)) {
        try {
          const view = await hosts.declareVm(host, record.id, recoveryOf(entry, record), { epoch: record.epoch });
          record = withView(record, view);
          this.#options.log.info(`Registered ${entry.ip} of VM ${record.id} again`);
        } catch (error) {
          if (!refusesAddress(error)) throw error;
          refusals.set(entry.ip, error);
        }
      }
    }
    if (refusals.size > 0) await reporter.report();

    const isOff = told.state === 'stopped' || (told.state === 'unknown' && records.areChecked);
    const isGivenUp = (entry: DhcpEntry) => {
      const refusal = refusals.get(entry.ip);
      if (!refusal) return told.hasDeparted === true && told.state !== 'incoming';
      // Since the address was released, a host has begun to use it. The entry can be dropped, because the hold protects any guest that
      // still has the address.
      if (refusal.code === 'address_reserved' && includes(record.view.held, entry)) return true;
      // A service that has begun empty may not have this host's networks yet.
      if (refusal.code === 'network_not_found' && this.#servesNetworkOf(entry)) return false;
      const { code, details } = refusal;
      const isElsewhere =
        code === 'host_mismatch' && (details.host !== undefined || details.started_elsewhere === true);
      return reporter.restoredAt === undefined || (isOff && (isElsewhere || this.#domainOf(told, entry) !== undefined));
    };

    // A peer that has already recovered from the restore can still start the VM with addresses that this host has offered.
    const leaving = record.view.awaited === 'this_host' ? lostOf(record).filter(isGivenUp) : [];
    const isClaimed = leaving.length > 0 && (await this.#options.peers()?.withdraw(record.id, leaving)) !== undefined;
    // A guest without a hook may also have brought an address back. Its node can register the return only after the restore.
    const mayBeInUse = isClaimed || (told.hasDeparted === true && told.state === 'running');
    for (const entry of lostOf(record)) {
      if (!(mayBeInUse || refusals.has(entry.ip)) || !isGivenUp(entry)) continue;
      if (record.view.awaited !== 'this_host') {
        await this.#leaveTo(this.#holderOf(told, entry), entry);
        continue;
      }
      await this.#leaveTo(this.#domainOf(told, entry), entry);
      // The VM's guest on another host may have leased the address from this dnsmasq. The service passes the hold on to that host.
      const { view, refusal } = await this.#requestHold(record, entry);
      record = withView(record, view);
      if (mayBeInUse && refusal) refusals.set(entry.ip, refusal);
    }

    const forfeited = lostOf(record).filter(
      (entry) => isGivenUp(entry) && isForfeited(record, entry, refusals.get(entry.ip)),
    );
    record = withEntries(record, this.#options.now(), isGivenUp);
    for (const entry of forfeited) records.lost.add(record, entry);

    const [lost] = lostOf(record);
    if (!lost) return { record, problem: undefined };
    return { record, problem: problemOfLoss(record, lost, refusals.get(lost.ip), this.#options) };
  }

  #servesNetworkOf({ vrf, network }: DhcpEntry): boolean {
    const { segments } = this.#options.book;
    return segments.some((segment) => segment.vrf === vrf && segment.networks.some(({ cidr }) => cidr === network));
  }

  /** For an entry of a VM that the hypervisor has not reported, finds the domain on this host with the same MAC in the same network. */
  #domainOf({ state }: VmRecord, { mac, vrf, ip, network }: DhcpEntry): VmRecord | undefined {
    if (state !== 'unknown') return undefined;
    // Also match by address, because an entry that was cached before its network was resized has the former CIDR.
    const hasNic = ({ dhcp }: VmRecord) =>
      dhcp.some((each) => each.mac === mac && each.vrf === vrf && (each.ip === ip || each.network === network));
    return this.#options.records.all.find((other) => other.state !== 'unknown' && hasNic(other));
  }

  /**
   * For an entry of a VM that the hypervisor has not reported, finds the domain that has a hold on the address because the VM was linked to
   * that domain.
   */
  #holderOf({ state }: VmRecord, entry: DhcpEntry): VmRecord | undefined {
    if (state !== 'unknown') return undefined;
    return this.#options.records.all.find((other) => other.state !== 'unknown' && includes(other.view.held, entry));
  }

  /**
   * Notes that a domain may have leased an entry's address. The domain then keeps its hold on the address, or requests one while this host
   * is recovering from a restore.
   */
  async #leaveTo(domain: VmRecord | undefined, entry: DhcpEntry): Promise<void> {
    if (!domain) return;
    await this.#options.records.change(domain.id, (current) => withPossibleLease(current, entry));
    void this.reconcile(domain.id);
  }

  /** Waits until no dnsmasq serves an entry that was removed. @throws Error if a dnsmasq may still serve such an entry */
  async withdraw(): Promise<void> {
    const { isComplete, segments } = this.#options.book;
    if (!isComplete) throw new Error('The agent has not read all VMs of this host from the service yet');
    await Promise.all(segments.map((segment) => segment.withdraw()));
  }
}

/** Returns the addresses that need a hold, but have none in the restored backup. */
function lostHoldsOf(record: VmRecord): Remembered[] {
  return record.view.awaited === 'this_host' ? unprotectedOf(record) : [];
}

/** Whether a refusal costs a domain its address. A VM that has moved to another host keeps its address there. */
function isForfeited(record: VmRecord, entry: DhcpEntry, refusal: ApiError | undefined): boolean {
  if (!refusal || refusal.code === 'stale_request' || refusal.code === 'host_mismatch') return false;
  return (record.state === 'running' || record.state === 'stopped') && !isProtected(record, entry);
}

function requestedOf({ vrf, ip, mac }: Remembered): VrfAddress & { mac?: string } {
  return { vrf, ip, ...(mac !== undefined && { mac }) };
}

/** Describes why the pool refuses a lost address. */
function problemOfLoss(
  { id, state }: VmRecord,
  lost: Remembered,
  refusal: ApiError | undefined,
  { host, records }: ReconcilerOptions,
): HostProblem {
  if (refusal?.code !== 'stale_request' || state !== 'running') {
    const text = `VM ${id} has ${lost.ip} on this host, but the pool does not accept that: ${causeOf(refusal, lost, records.all)}`;
    return { kind: 'vm', vm_id: id, ip: lost.ip, text };
  }

  const other = typeof refusal.details.host === 'string' ? refusal.details.host : undefined;
  const from = other === undefined ? '' : ` --from ${shellWord(other)}`;
  const move = `ippool vm move ${shellWord(id)} --to ${shellWord(host)} --force${from}`;
  const text = `VM ${id} probably runs on both ${host} and ${other ?? 'another host'}, which has taken it over. Stop one of the two guests. To keep the one on ${host}, also run ${move}`;
  return { kind: 'second_guest', vm_id: id, text };
}

function causeOf(refusal: ApiError | undefined, lost: Remembered, all: readonly VmRecord[]): string {
  const { vrf, ip, mac } = lost;
  if (!refusal) return 'its migration has not ended';
  if (refusal.code === 'stale_request') return 'the VM has started or moved since it ran here';
  if (refusal.code === 'address_taken' && refusal.details.cooling_until === undefined) {
    const flag = vrf === DEFAULT_VRF ? '' : ` --vrf ${shellWord(vrf)}`;
    const otherwise = `If a guest of that owner is running, release ${ip} once the guest has stopped using it; its next start gets a new address`;
    return `it is allocated to another owner. If that allocation is outdated, run ippool release ${ip}${flag}. ${otherwise}`;
  }
  const keepers = refusal.code === 'address_reserved' ? all.filter(({ view }) => includes(view.held, lost)) : [];
  for (const { id, state, retired, images } of keepers) {
    const keeping = images.filter(({ addresses }) => includes(addresses, lost));
    // Name a snapshot even if the guest runs, because no restart ends a hold that a snapshot keeps.
    const snapshot = keeping.find(({ kind }) => kind === 'snapshot');
    const isInUse = state === 'running' && includes(retired, lost);
    if (isInUse || keeping.length > 0) return describeDisputedHold(id, snapshot?.name);
  }
  // Replace the service's message, which advises using another MAC; a recovery cannot choose one.
  if (refusal.code !== 'mac_taken' || refusal.details.link_refused || mac === undefined) return refusal.message;
  return `another VM has its MAC. Find that VM with ippool search ${mac}, and release that address if it is outdated, or else change its MAC`;
}

function recoveryOf({ mac, network, vrf, ip, nic, name, isTaken }: ServedEntry, record: VmRecord) {
  // Fall back to the record's host name, because an entry loses its name when the service refuses to register it.
  const hostname = name ?? (isTaken && record.hostname);
  const isNameValid = nic !== '' && !nic.includes('#');
  return {
    reason: 'recover' as const,
    nics: [{ mac, networks: [network], vrf, ips: [ip], ...(isNameValid && { name: nic }) }],
    ...(hostname !== undefined && { hostname }),
  };
}
