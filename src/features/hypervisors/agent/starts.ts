import { Semaphore } from 'async-mutex';
import { lostQuorumIn } from '../../../base/lost-quorum.ts';
import type { DhcpEntry, HostVm, HostVmRequest } from '../../../api/schemas/hosts.ts';
import { ApiError, Unreachable, type Vm } from '../../../client/client.ts';
import { currentEpochOf, type HostsClient } from '../../../client/hosts.ts';
import type { TextLog } from '../../../base/text-log.ts';
import { PoolError } from '../../../base/errors.ts';
import { nearestHostName } from '../../../base/net/host-name.ts';
import { backoffMs, retry, type RetryPolicy, within } from '../../../base/timing/retry.ts';
import type { AddressBook } from './address-book.ts';
import { addedOf, cachedEntriesOf, withEntries } from './entries.ts';
import type { FeedFollower } from './follower.ts';
import { runningOnRecord } from './forced/records.ts';
import type { LocalNic, LocalVm } from './local-vm.ts';
import { withResumedImage } from './memory.ts';
import type { Ownership } from './ownership.ts';
import type { Loan } from './peers.ts';
import type { ServiceReconciler } from './reconciler.ts';
import { includes, isGuarded, isHome, isLive, type VmRecord } from './record.ts';
import type { Records } from './records.ts';
import { refusesStart } from './refusals.ts';
import type { Reporter } from './reporter.ts';
import { refuseLostAddress, refuseUnknownMemory } from './resumes.ts';
import type { RunningGuests } from './running-guests.ts';
import type { DhcpFailure, Segment } from './segment.ts';
import {
  asAdmitted,
  asForced,
  asIncoming,
  asStarted,
  asStartedFromCache,
  withForcedStart,
  withLoan,
  withoutPreviousGuest,
} from './transitions.ts';

/** How long a VM that could start from the cache waits for the service. */
const PATIENCE_MS = 3000;
/** How long it waits while the agent is disconnected. */
const SHORT_PATIENCE_MS = 500;

/** How long a start waits for an agent that has lost its cache to learn the other VMs; milliseconds. */
const CATCH_UP_MS = 10_000;

/** How long the hooks in config/ wait for the agent; milliseconds. */
const HOOK_LIMIT_MS = 60_000;
/** The part of that time that is left for dnsmasq, or for telling the hook why the VM cannot start; milliseconds. */
const ANSWER_MS = 5000;

/** The limit of concurrent requests. Further starts queue here, so that in a boot storm no request times out in the service's queue. */
const CONCURRENCY = 32;
/** Transient errors, such as those while the service starts. A VM that cannot start from the cache retries them for about 6 s. */
const PASSING: ReadonlySet<string> = new Set(['loading', 'overloaded', 'rate_limited', 'conflict']);
const ATTEMPTS = 6;
/** How long a hook waits for a service that cannot reach its database, as during an election in etcd; milliseconds. */
const STORE_WAIT_MS = 6000;

export interface Served {
  readonly vm: Vm;
  /** Whether the service has not confirmed the start, because it was unavailable or a forced start overrode an error. */
  readonly isCached: boolean;
  /** Why the guest's first DHCP request will fail, with the remedy. Its addresses stay allocated. */
  readonly failure?: string | undefined;
  /** Replaces `failure` if the VM may start anyway, because DHCP is only late. */
  readonly warning?: string;
}

interface StartOptions {
  /** Takes the VM from another host, and lets it resume with any address. The VM starts even if the service refuses. */
  readonly force?: boolean | undefined;
  /** Takes the VM from another host that is known not to run it. Unlike `force`, this overrides no other check. */
  readonly takesOver?: boolean | undefined;
  /** A peer's addresses, which are used if the service is unreachable and the cache is not newer. */
  readonly loan?: Loan | undefined;
  /** Whether the guest resumes from a saved state. Undefined: the hook cannot tell. */
  readonly resumes?: boolean | undefined;
  /** Whether the saved state may be in a user's file, which the hypervisor does not track. */
  readonly isFromFile?: boolean;
  /** True if the request does not precede a boot: the guest is stopped, or was found already running. */
  readonly isUnseen?: boolean | undefined;
}

interface Intent extends StartOptions {
  readonly reason: 'start' | 'migrate' | 'attach';
  /** For a claim: when the guest started, in milliseconds since 1970. */
  readonly startedAt?: number;
  /** When the hook stops waiting, in milliseconds since 1970. */
  readonly deadline?: number;
}

interface StartsOptions {
  readonly hosts: HostsClient;
  readonly ownership: Ownership;
  readonly host: string;
  readonly records: Records;
  readonly book: AddressBook;
  readonly reporter: Reporter;
  readonly reconciler: ServiceReconciler;
  readonly follower: FeedFollower;
  readonly running: RunningGuests;
  readonly guests: { reportNow(): Promise<void>; started(id: string, options: StartOptions): void };
  readonly gate: { waitedMs(id: string): number | undefined };
  readonly log: TextLog;
  /** Milliseconds since 1970. */
  readonly now: () => number;
}

/** Gets the addresses of a VM that is about to run: from the service, or else from the cache. */
export class Starts {
  readonly #options: StartsOptions;
  readonly #slots = new Semaphore(CONCURRENCY);

  constructor(options: StartsOptions) {
    this.#options = options;
  }

  /** Serves a VM that starts. It releases nothing. @throws ApiError, PoolError with a message for the user of the hypervisor */
  async start(vm: LocalVm, options: StartOptions = {}): Promise<Served> {
    const { guests, running, now } = this.#options;
    const served = await this.#serve(vm, { reason: 'start', deadline: now() + HOOK_LIMIT_MS, ...options });
    if (options.isUnseen) return served;
    guests.started(vm.id, options);
    running.started(vm.id, served.isCached ? now() : undefined);
    return served;
  }

  /** Serves a VM that begins to migrate to this host, until it is reported as running or stopped. @throws as {@link start} */
  receive(vm: LocalVm): Promise<Served> {
    return this.#serve(vm, { reason: 'migrate' });
  }

  /** Serves additional NICs of a running VM. If all of them are served already, it sends no request. @throws as {@link start} */
  addNic(vm: LocalVm): Promise<Served> {
    return this.#serve(vm, { reason: 'attach' });
  }

  /** Takes the VM of a running guest from another host; see claims.ts. @throws as {@link start} */
  async claim(vm: LocalVm, startedAt: number): Promise<void> {
    await this.#options.records.lock(vm.id, async (record) => {
      if (record.state === 'running') await this.#admit(record, vm, { reason: 'attach', startedAt, isUnseen: true });
    });
  }

  /** Gets a new epoch for a guest that runs here again after its VM has departed; see claims.ts. @throws as {@link start} */
  async readmit(vm: LocalVm): Promise<void> {
    const { hosts, host, records } = this.#options;
    await records.lock(vm.id, async (record) => {
      // Check the record first, so that a request that cannot succeed is not repeated in every round.
      if (record.state !== 'running' || !record.hasDeparted) return;
      if (this.#allocatedNicsOf(vm, record.view).length === 0) return;
      this.#refuseUsed({ ...record, dhcp: record.view.dhcp });

      const view = await hosts.getVm(host, vm.id);
      const nics = isHome(view, host) ? this.#allocatedNicsOf(vm, view) : [];
      if (nics.length > 0) await this.#admit(record, { ...vm, nics }, { reason: 'attach', isUnseen: true });
    });
  }

  /**
   * Links a stopped domain to the VM that a user has entered for this host with one of its MACs. It allocates nothing. A refusal is
   * ignored, because the next start asks again and shows it.
   */
  async link(vm: LocalVm): Promise<void> {
    const { hosts, host, reconciler, follower } = this.#options;
    if (!follower.isConnected) return;
    try {
      await hosts.declareVm(host, vm.id, { reason: 'link', nics: this.#nicsOf(vm) });
    } catch (error) {
      if (error instanceof ApiError || error instanceof Unreachable) return;
      throw error;
    }
    await reconciler.reconcile(vm.id);
  }

  /** Resolves when dnsmasq serves the VM, or with the reason why it does not. */
  async #serve(vm: LocalVm, intent: Intent): Promise<Served> {
    const { book, records, reconciler } = this.#options;
    // If the cache was lost, only the service knows which addresses a saved guest may have.
    if (intent.resumes && !records.find(vm.id)) await reconciler.reconcile(vm.id);
    const isKnown = vm.nics.every(({ mac }) => records.find(vm.id)?.dhcp.some((entry) => entry.mac === mac));

    const { record, isCached } = await records.lock(vm.id, (before) => this.#admit(before, vm, intent));
    if (!isCached && reconciler.hasWork(record)) void reconciler.reconcile(vm.id);
    const served = { vm: record.view.vm, isCached };

    await within(CATCH_UP_MS, () => book.completed, refuseIncomplete);
    const failures = await Promise.all(vm.nics.map((nic) => this.#confirm(record, nic)));
    const failure = failures.find((each) => each?.isTransient === false) ?? failures.find(Boolean);
    if (!failure) return served;
    if (!failure.isTransient || !isKnown || intent.reason === 'migrate') return { ...served, failure: failure.text };

    // A hypervisor tries an autostart only once, whereas a guest repeats its DHCP request.
    const hasRouter = vm.nics.some(({ binding }, index) => binding.keep_dhcp && failures[index]);
    const effect = hasRouter ? 'may get another address from the router' : 'gets its lease only when dnsmasq answers';
    return { ...served, warning: `The guest starts without DHCP, and ${effect}: ${failure.text}` };
  }

  async #admit(stored: VmRecord, vm: LocalVm, intent: Intent): Promise<{ record: VmRecord; isCached: boolean }> {
    const { book, records, ownership, reporter } = this.#options;
    const { reason, resumes, force, isFromFile = false } = intent;
    if (reason === 'attach' && !intent.isUnseen && isLive(stored) && this.#covers(stored.dhcp, vm)) {
      return { record: stored, isCached: false };
    }

    const isRestart = reason === 'start' && stored.state === 'running';
    const stopped = isRestart ? records.follow(stored, withoutPreviousGuest(stored)) : stored;
    const before = resumes ? withResumedImage(stopped) : stopped;
    if (force) return this.#force(stored, before, vm, intent);

    // The cache is marked as another machine's. After `ippool host replace`, a successful report clears that mark, so send one now instead
    // of waiting for the next regular report.
    if (ownership.isForeign) {
      await within(
        PATIENCE_MS,
        () => reporter.report().catch(() => undefined),
        () => undefined,
      );
    }

    if (resumes) {
      await refuseUnknownMemory(stopped, {
        macs: vm.nics.map(({ mac }) => mac),
        isFromFile,
        hasKeptAllAddresses: () => this.#hasKeptAllAddresses(vm),
      });
    }

    // Save the state first, so that after a crash during the request, the agent can abort the migration that the service may have begun.
    if (reason === 'migrate') await records.putDurably(asIncoming(before));
    try {
      const { record, isCached } = await this.#obtain(before, vm, intent);
      if (reason === 'start') refuseLostAddress(record, resumes, book);
      this.#refuseUsed(record);
      return { record: await this.#store(record, before), isCached };
    } catch (error) {
      await records.put(stored, stored);
      throw error;
    }
  }

  async #hasKeptAllAddresses({ id }: LocalVm): Promise<boolean> {
    const { hosts, host } = this.#options;
    const ask = () => hosts.getVm(host, id, { history: true });
    const view = await retry(ask, this.#retryPolicy(id)).catch(refuseUnknown);
    return view.kept_all_addresses === true;
  }

  /**
   * Serves a forced start: from the service if possible, or else from this host's record.
   *
   * @param before the record after any previous guest has been marked as stopped
   */
  async #force(
    stored: VmRecord,
    before: VmRecord,
    vm: LocalVm,
    intent: Intent,
  ): Promise<{ record: VmRecord; isCached: boolean }> {
    const { book, records, log, now } = this.#options;
    // For a guest that resumes, libvirt calls the hook twice, but the forced start is recorded only once.
    const isRepeated = stored.isForced && stored.state === 'running';
    const macs = vm.nics.map(({ mac }) => mac);
    const byForce = (record: VmRecord) => {
      const running = records.follow(before, asForced(record));
      return isRepeated ? running : withForcedStart(running, now(), macs);
    };
    try {
      const { record, isCached } = await this.#obtain(before, vm, intent);
      this.#refuseUsed(record);
      return { record: await this.#store(byForce(record), before), isCached };
    } catch (error) {
      log.warn(`VM ${vm.id} starts by force, with only its addresses on record: ${(error as Error).message}`);
    }
    const fallback = byForce(runningOnRecord(before, book, now()));
    return { record: await records.put(fallback, before), isCached: true };
  }

  /**
   * Stores the record of a start. Borrowed addresses and new guarded ones (see {@link addedOf}) must be on disk before a guest gets them.
   * Any other start may proceed even if the write fails.
   */
  #store(record: VmRecord, before: VmRecord): Promise<VmRecord> {
    const { records } = this.#options;
    const isChanged = record.isBorrowed ?? addedOf(record, before).length > 0;
    return isChanged ? records.putDurably(record, before) : records.put(record, before);
  }

  /** Waits for dnsmasq. @returns why it will not answer a NIC */
  async #confirm({ dhcp }: VmRecord, nic: LocalNic): Promise<DhcpFailure | undefined> {
    const segment = this.#segmentOf(nic);
    const entries = dhcp.filter((entry) => entry.mac === nic.mac && segment.includes(entry));
    // Wait even if the NIC has no entries, as after a forced start, because dnsmasq must have forgotten its former entries.
    const failure = await segment.confirm(entries);
    if (entries.length > 0) return failure;
    const text = `DHCP does not serve ${nic.mac}: check with ippool search ${nic.mac} that only one VM has this MAC`;
    return { text, isTransient: false };
  }

  async #obtain(before: VmRecord, vm: LocalVm, intent: Intent): Promise<{ record: VmRecord; isCached: boolean }> {
    const hostname = vm.hostname === undefined ? undefined : nearestHostName(vm.hostname);
    const macs = vm.nics.map(({ mac }) => mac);
    const { reason, startedAt } = intent;
    const started = asStarted(before, { hostname, macs }, reason === 'migrate');
    const force = intent.force === true || intent.takesOver === true;
    const needsService = reason === 'migrate' || force || startedAt !== undefined;
    const cached = needsService ? undefined : this.#fromCache(before, started, vm);
    const loan = this.#usableLoan(intent, vm, cached);

    const request = {
      reason,
      ...(force && { force }),
      ...(startedAt !== undefined && { running_for: Math.max(0, this.#options.now() - startedAt) / 1000 }),
      ...(hostname !== undefined && { hostname }),
      nics: this.#nicsOf(vm),
    };

    const ask = (isLate?: () => boolean) =>
      this.#slots.runExclusive(() => (isLate?.() ? undefined : this.#ask(before, request, intent, isLate)));
    // Do not retry if no hook is waiting, because the caller then tries again by itself.
    const pause = intent.isUnseen ? () => undefined : this.#retryPolicy(vm.id);
    const insist = () => retry(ask, pause).catch(refuseUnknown);
    // A VM that the service has refused must not start from the cache. If the service is only waiting for another host's report, keep
    // asking, as for a VM that is not in the cache.
    const insistIfAwaited = (error: unknown) => {
      if (!(error instanceof ApiError) || error.details.awaited === undefined) throw error;
      return insist();
    };

    const view = (cached ?? loan) ? await this.#unlessAway(ask, loan).catch(insistIfAwaited) : await insist();
    if (!view && loan) {
      await loan.claim();
      return { record: withLoan(started, loan.view, this.#options.now()), isCached: true };
    }
    if (!view) return { record: cached ?? started, isCached: true };

    // A guest that boots requests its addresses afresh, so its NICs do not keep their former entries.
    const isBooting = intent.reason !== 'attach';
    // The entries of a VM that the hypervisor has never reported may belong to another tenant's VM with the same ID.
    const own = before.state === 'unknown' && isBooting ? [] : before.dhcp;
    const kept = own.filter((entry) => (!isBooting || !macs.includes(entry.mac)) && !includes(view.dhcp, entry));
    return { record: withEntries(asAdmitted(started, view, kept), this.#options.now()), isCached: false };
  }

  /** Returns the policy for retrying transient errors. Retries are safe, because a start that arrives twice gets the same addresses. */
  #retryPolicy(id: string): RetryPolicy {
    return (error, attempt) => {
      if (!(error instanceof ApiError) || attempt === ATTEMPTS) return undefined;
      const pauseMs = backoffMs(attempt, 200, 3200);
      if (PASSING.has(error.code) || error.details.awaited !== undefined) return pauseMs;
      if (error.code !== 'store_unavailable' || lostQuorumIn(error)) return undefined;
      // Limit these retries by time as well as by number, because each attempt can take many seconds.
      const leftMs = STORE_WAIT_MS - (this.#options.gate.waitedMs(id) ?? Infinity);
      return leftMs > 0 ? Math.min(pauseMs, leftMs) : undefined;
    };
  }

  /**
   * Returns the timeout in milliseconds for a start that depends on the service, or undefined for the usual one. A slow service gets nearly
   * all the time that the hook has left, because a takeover from a fenced host waits for many writes. A service without a working feed gets
   * no extra time: it is probably down, and at boot, the VMs that can start from the cache may be queued behind this one.
   */
  #patience(id: string): number | undefined {
    const { gate, follower } = this.#options;
    const leftMs = Math.floor(HOOK_LIMIT_MS - ANSWER_MS - (gate.waitedMs(id) ?? Infinity));
    return follower.isConnected && leftMs > 0 ? leftMs : undefined;
  }

  /** @param isLate for a VM that can start from the cache: whether it has done so meanwhile */
  async #ask(
    before: VmRecord,
    request: HostVmRequest,
    { deadline = Infinity }: Intent,
    isLate?: () => boolean,
  ): Promise<HostVm> {
    const { hosts, host, book, reporter, reconciler, now } = this.#options;
    let epoch = Math.max(before.epoch, before.view.epoch ?? 0);
    let seen = before.view.epoch;

    const declare = async () => {
      // Never force after the hook has given up, because the guest may have stopped since then, and the VM may have started on another
      // host.
      if (request.force && now() > deadline) throw new PoolError('store_unavailable', 'The hook has stopped waiting');
      // End a pending migration to this host first, because the service would treat any start here as that migration.
      const migration = reconciler.outcomeOf(before);
      if (migration) epoch = (await hosts.updateVm(host, before.id, { migration }, { epoch: seen })).epoch ?? epoch;
      return hosts.declareVm(host, before.id, request, {
        epoch,
        timeout: isLate ? undefined : this.#patience(before.id),
      });
    };

    // The service refuses a request with an outdated epoch, because it may be an old request that was delayed. This request is current,
    // since its caller is still waiting for it, so retry it with the current epoch.
    const catchUp = (error: unknown, attempt: number) => {
      const current = currentEpochOf(error);
      if (current === undefined || attempt === ATTEMPTS || isLate?.()) return undefined;
      epoch = current;
      seen = current;
      return 0;
    };

    await reporter.reportNewAddresses();
    // For a clone, report the running guests first. The original may have started from the cache, and unless the service knows that it is
    // here, the service may link the clone to the original's addresses (see core/pool/owner/link.ts).
    if (this.#isClone(before, request)) await this.#options.guests.reportNow();
    const view = await retry(() => reporter.registered(declare), catchUp);

    const isServed = ({ mac }: { readonly mac: string }) =>
      view.dhcp.some((entry) => entry.mac === mac && book.includes(entry));
    if (request.nics.every(isServed)) return view;
    await reporter.report(); // a network is new to this host
    return hosts.getVm(host, before.id);
  }

  /** Whether a VM without addresses asks for a MAC that another domain of this host has. */
  #isClone({ dhcp }: VmRecord, { nics }: HostVmRequest): boolean {
    const isRequested = (entry: DhcpEntry) => nics.some(({ mac }) => mac === entry.mac);
    const isOriginal = (other: VmRecord) => other.state !== 'unknown' && other.dhcp.some(isRequested);
    return dhcp.length === 0 && this.#options.records.all.some(isOriginal);
  }

  /** Returns the record for a start from the cache, or undefined unless each NIC has an address that cannot have gone to another VM. */
  #fromCache(before: VmRecord, started: VmRecord, vm: LocalVm): VmRecord | undefined {
    const entries = cachedEntriesOf(before, this.#options.host, this.#options.ownership);
    return entries && this.#covers(entries, vm) ? asStartedFromCache(started, before) : undefined;
  }

  #usableLoan({ loan }: Intent, vm: LocalVm, cached: VmRecord | undefined): Loan | undefined {
    if (!loan || this.#options.ownership.isForeign || !this.#covers(loan.view.dhcp, vm)) return undefined;
    return cached && cached.epoch >= (loan.view.epoch ?? 0) ? undefined : loan;
  }

  /** Asks the service with a time limit. Resolves with undefined unless the service allows or refuses the start in time. */
  async #unlessAway(
    ask: (isLate: () => boolean) => Promise<HostVm | undefined>,
    loan: Loan | undefined,
  ): Promise<HostVm | undefined> {
    try {
      return await within(this.#options.follower.isConnected ? PATIENCE_MS : SHORT_PATIENCE_MS, ask, () => undefined);
    } catch (error) {
      if (error instanceof Unreachable) return undefined;
      if (!(error instanceof ApiError)) throw error;
      // The pool has taken the VM from this host, so the cache is outdated. A peer's loan is still valid.
      if (error.details.is_taken === true && !loan) throw error;
      if (!refusesStart(error) || (error.code === 'host_conflict' && this.#options.ownership.isVouched)) {
        return undefined;
      }
      throw error;
    }
  }

  /**
   * Refuses an address that a running guest of another VM has. The pool reassigns such an address only after data loss or a wrong
   * `declare-dead`.
   */
  #refuseUsed({ id, dhcp }: VmRecord): void {
    for (const entry of dhcp) {
      const user = this.#options.book.userOf(entry);
      if (!user || user.id === id || !isLive(user) || !isGuarded(entry)) continue;
      const text = `The pool has given ${entry.ip} to this VM, but VM ${user.id} is running with it: stop that VM first`;
      throw new PoolError('address_taken', text, { ip: entry.ip, vm_id: user.id });
    }
  }

  /** Whether the entries serve each NIC, with all the addresses that it asks for. */
  #covers(entries: readonly DhcpEntry[], { nics }: LocalVm): boolean {
    return nics.every((nic) => {
      const own = entries.filter((entry) => entry.mac === nic.mac && this.#segmentOf(nic).includes(entry));
      return own.length > 0 && (nic.ips ?? []).every((ip) => own.some((entry) => entry.ip === ip));
    });
  }

  /** Limits a VM's NICs to the networks in which they have fixed addresses, so that a request does not undo a user's release. */
  #allocatedNicsOf(vm: LocalVm, view: HostVm): LocalNic[] {
    const fixed = view.vm.nics.flatMap(({ addresses }) => addresses.filter(({ floating }) => !floating));
    return vm.nics.flatMap((nic) => {
      const segment = this.#segmentOf(nic);
      const own = view.dhcp.filter(
        (entry) => entry.mac === nic.mac && segment.includes(entry) && includes(fixed, entry),
      );
      const networks = [...new Set(own.map(({ network }) => network))];
      return this.#covers(own, { ...vm, nics: [nic] }) ? [{ ...nic, networks }] : [];
    });
  }

  #nicsOf({ nics }: LocalVm): HostVmRequest['nics'] {
    return nics.map((nic) => {
      const { vrf, binding, networks } = this.#segmentOf(nic);
      const { mac, ips = [], networks: wanted = binding.networks ?? networks.map(({ cidr }) => cidr) } = nic;
      return { mac, vrf, networks: [...wanted], ...(ips.length > 0 && { ips: [...ips] }) };
    });
  }

  #segmentOf({ binding }: LocalNic): Segment {
    const segment = this.#options.book.segments.find((each) => each.binding.dnsmasq === binding.dnsmasq);
    if (!segment) throw new PoolError('internal', `The agent has no binding with the folder ${binding.dnsmasq}`);
    return segment;
  }
}

function refuseIncomplete(): never {
  const text =
    'The agent has lost its cache, and has not read all VMs of this host from the service yet. Try again in a moment';
  throw new PoolError('store_unavailable', text);
}

function refuseUnknown(error: unknown): never {
  const isForeign = error instanceof ApiError && error.code === 'unknown' && !refusesStart(error);
  if (!isForeign && !(error instanceof Unreachable)) throw error;
  const cause = isForeign
    ? `A proxy or another server has answered with status ${error.status} in place of the service`
    : error.message;
  const text = `${cause}. Without the service, a VM can start only with addresses that it already has on this machine, and only if it is known to have run here last`;
  throw new PoolError('store_unavailable', text, {}, error);
}
