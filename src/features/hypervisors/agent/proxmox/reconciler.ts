import { isDeepStrictEqual } from 'node:util';
import type { InventoryProblem } from './inventory.ts';
import { Mutex } from 'async-mutex';
import type { MissingVm } from '../../../../api/schemas/hosts.ts';
import { SetMap } from '../../../../base/collections/set-map.ts';
import type { Agent, KnownVm, LocalVm, VmInspection } from '../agent.ts';
import { deleteVmCommand } from '../commands.ts';
import type { GuestPort } from '../filter/filter.ts';
import { linkable, unlinkedMacs } from '../hooks/links.ts';
import { isHome, type VmRecord } from '../record.ts';
import { Admissions } from './admissions.ts';
import { NO_QUORUM, type Process, type ProxmoxCluster, type ProxmoxFiles } from './cluster.ts';
import { guestLabelOf, HOOKSCRIPT, isIgnored, isTemplate, uuidOf, type VmConfig } from './config.ts';
import { copyError, findCopies } from './copies.ts';
import { DestroyedGuests } from './destructions.ts';
import { activeOf, hasGuest, type GuestObservation, GuestSteps, type LazySteps } from './guest-steps.ts';
import type { ProxmoxGuest } from './guests.ts';
import type { ProxmoxHookCalls } from './hook-calls.ts';
import { proxmoxPortsOf } from './ports.ts';
import { PollSchedule } from './schedule.ts';

/**
 * If no more than this many VMs vanish at once, they count as destroyed, even if they are most of a small node's VMs. More may mean that
 * /etc/pve has lost its database; see `#noteMissing`.
 */
const MAX_DESTROYED_TOGETHER = 2;
/** How many guests are admitted at once. */
const BATCH = 16;
/** A pass that had problems is repeated after at most this many polls. */
const RETRY_POLLS = 30;

/** A guest of this node that lacks addresses. */
interface Candidate {
  readonly guest: ProxmoxGuest;
  readonly isRunning: boolean;
}

/** Runs the steps for an ID, and records any error as a problem of that guest. */
type Run = (id: string, config: VmConfig | undefined, steps: LazySteps) => Promise<void>;

/** Tells the agent what no hook reports: new guests, deletions, renames, moves to other nodes, the end of a migration, and changed NICs. */
export class ProxmoxReconciler {
  readonly #agent: Agent;
  readonly #hooks: ProxmoxHookCalls;
  readonly #files: ProxmoxFiles;
  readonly #mutex = new Mutex();
  readonly #admissions: Admissions;
  readonly #destructions: DestroyedGuests;
  readonly #steps: GuestSteps;
  readonly #schedule = new PollSchedule();
  #problems: string[] = [];
  /**
   * The records that a pass has left unchanged, each with the options and number of processes that it saw. Later passes skip most steps for
   * them.
   */
  readonly #settled = new WeakMap<VmRecord, { readonly options: object; readonly processes: number }>();

  constructor(agent: Agent, hooks: ProxmoxHookCalls, files: ProxmoxFiles) {
    this.#agent = agent;
    this.#hooks = hooks;
    this.#files = files;
    this.#admissions = new Admissions(agent, hooks);
    this.#steps = new GuestSteps(agent, hooks);
    this.#destructions = new DestroyedGuests(agent.records);
  }

  /**
   * Compares all guests with the agent's records once.
   *
   * @returns the problems of individual VMs
   * @throws Error if the files cannot be read, or this node has no quorum
   */
  pass(): Promise<string[]> {
    return this.#mutex.runExclusive(() => {
      this.#schedule.retryNow();
      return this.#watchedPass();
    });
  }

  /** As {@link pass}, but it does little unless something has changed. Call it every second. */
  poll(): Promise<string[]> {
    return this.#mutex.runExclusive(async () => {
      const { records, reporter, isConnected } = this.#agent;
      const { takeovers } = this.#hooks;
      // An error is ignored here, because the pass that follows reports why the files cannot be read.
      const files = await this.#files.fingerprint().catch(() => '');
      if (this.#schedule.isPassDue([files, records.changes, isConnected, takeovers.fingerprint].join())) {
        await this.#watchedPass();
      } else if (takeovers.isRefreshDue) {
        await takeovers.refresh(await this.#files.membership());
      }
      if (isConnected && reporter.hasNewInventory) reporter.report().catch(() => undefined);
      return this.#problems;
    });
  }

  /** Makes the next poll run a full {@link pass}, even if nothing has changed. */
  wake(): void {
    this.#schedule.passWithin(0);
  }

  async #watchedPass(): Promise<string[]> {
    try {
      this.#problems = await this.#hooks.activity.watch((touched) => this.#pass(touched));
    } catch (error) {
      this.wake();
      throw error;
    }
    if (this.#problems.length > 0) this.#schedule.passWithin(RETRY_POLLS);
    return this.#problems;
  }

  async #pass(touched: ReadonlySet<string>): Promise<string[]> {
    const { inventory } = this.#hooks.guests;
    const problems: string[] = [];
    const inspection = await this.#inspect();
    const { cluster, all } = await this.#observe(inspection, problems);
    const changed = [...all].filter(([id, observed]) => !this.#isSettled(id, observed));
    const before = new Map(changed.map(([id]) => [id, this.#agent.records.find(id)]));
    const unsettled = new Set<string>();
    if (this.#agent.filter) await this.#reportPorts(all, touched);

    const byVmid = new Map<string, InventoryProblem>();
    const run: Run = async (id, config, steps) => {
      try {
        for (const step of steps) {
          // Stop if a hook has run for this VM. No hook can come between this test and the step, because nothing is awaited in between, and
          // the agent runs the calls for a VM in order.
          if (touched.has(id)) break;
          await step();
        }
      } catch (error) {
        const { message } = error as Error;
        unsettled.add(id);
        if (config && byVmid.has(config.vmid)) return;
        problems.push(`${config ? guestLabelOf(config) : `VM ${id}`}: ${message}`);
        if (config?.node === cluster.node) byVmid.set(config.vmid, { problem: message, problem_kind: 'unserved' });
      }
    };

    for (const [id, observed] of changed) {
      const [config] = observed.configs;
      await run(id, config, this.#steps.forLoan(id, observed));
      await run(id, config, config ? this.#steps.forExisting(id, observed) : this.#steps.forDeleted(id, observed));
    }

    // New guests come last, because they may need the address or the MAC of a destroyed one.
    const candidates = changed.flatMap(([id, observed]) => this.#candidateOf(id, observed) ?? []);
    await this.#admit(candidates, run);
    for (const [id, observed] of all) await run(id, observed.configs[0], this.#steps.final(id, observed));

    for (const { guest } of candidates) unsettled.add(guest.id);
    for (const [id, observed] of changed) {
      if (!unsettled.has(id) && !touched.has(id)) this.#noteSettled(before.get(id), observed);
    }
    inspection.complete(
      this.#agent.vms
        .list()
        .filter(({ isMissing }) => isMissing)
        .map(missingVmOf),
    );

    for (const { config, problem, isRunning } of this.#copyProblems(cluster, all)) {
      if (isRunning && !byVmid.has(config.vmid)) problems.push(`${guestLabelOf(config)}: ${problem}`);
      if (isRunning) byVmid.set(config.vmid, { problem, problem_kind: 'unserved' });
      else byVmid.set(config.vmid, { problem: `${problem}. The copy is not running`, problem_kind: 'stopped_copy' });
    }
    inventory.setProblems(byVmid);

    this.#schedule.passed(cluster.vms.length, new Set(candidates.map(({ guest }) => guest.config.vmid)));
    if (touched.size > 0 || [...all.keys()].some((id) => this.#hooks.isStarting(id))) this.wake();
    return [...problems, ...inventory.problems];
  }

  /**
   * Lets later passes skip most steps for a guest. This applies only in the usual case, where its steps depend only on its file, process,
   * and record.
   */
  #noteSettled(before: VmRecord | undefined, { cluster, configs: [config, twin], processes }: GuestObservation): void {
    const { records, settings, isConnected } = this.#agent;
    const record = before && records.find(before.id);
    if (!record || config?.node !== cluster.node || twin || !isConnected || this.#hooks.isStarting(record.id)) return;
    const isUsual =
      record.definition?.vmid === config.vmid &&
      record.state === (processes.length > 0 ? 'running' : 'stopped') &&
      isHome(record.view, settings.host) &&
      record.unchecked.length === 0 &&
      !this.#hooks.guests.awaitsName(record.id, config) &&
      this.#hooks.guests.nicsOf(config.options).length > 0;
    if (isUsual && record.images.length === config.images.length && isDeepStrictEqual(before, record)) {
      this.#settled.set(record, { options: config.options, processes: processes.length });
    }
  }

  /** Whether a guest is unchanged since `#noteSettled`. A changed or moved file is parsed again, so its options are a new object. */
  #isSettled(id: string, { configs: [config, twin], processes }: GuestObservation): boolean {
    const record = this.#agent.records.find(id);
    const seen = record && this.#settled.get(record);
    if (!seen || !config || twin || this.#agent.gate.isForced(config.vmid)) return false;
    return seen.options === config.options && seen.processes === processes.length;
  }

  /**
   * Begins an inspection. A guest that calls no hook can start and lease a removed address for as long as dnsmasq still serves it. So this
   * first waits until dnsmasq has dropped such addresses. If the guest has no process after that, it cannot have leased them.
   */
  async #inspect(): Promise<VmInspection> {
    const { vms, records, reconciler } = this.#agent;
    const inspection = vms.inspect();
    if (!records.all.some(({ definition, unchecked }) => definition?.startsUnseen && unchecked.length > 0)) {
      return inspection;
    }
    try {
      await reconciler.withdraw();
      return inspection;
    } catch {
      this.#schedule.passWithin(RETRY_POLLS);
      return { ...inspection, images: () => Promise.resolve() };
    }
  }

  /**
   * Tells the port filter the ports of running guests. A guest that is starting has no process yet, and keeps the ports that its hook has
   * reported.
   */
  async #reportPorts(all: ReadonlyMap<string, GuestObservation>, touched: ReadonlySet<string>): Promise<void> {
    const { filter } = this.#agent;
    const { guests } = this.#hooks;
    const isSettled = (id: string) => !touched.has(id) && !this.#hooks.isStarting(id);
    const ports = new Map<string, GuestPort[]>();
    for (const [id, { cluster, configs, processes }] of all) {
      const running = configs.filter((config) => activeOf([config], processes) && this.#isOurs(id, config));
      // A copy's ports are registered under its VMID, which has no addresses, so the filter blocks the original's MACs on them.
      for (const copy of this.#copiesAmong(running, id, cluster)) ports.set(copy.vmid, proxmoxPortsOf(copy, guests));
      if (!isSettled(id)) continue;
      const own = running.flatMap((config) => (ports.has(config.vmid) ? [] : proxmoxPortsOf(config, guests)));
      ports.set(
        id,
        own.map((port) => ({ ...port, undecidedIps: guests.undecidedIps(id, port) })),
      );
    }
    await filter?.setPorts(ports, isSettled);
  }

  /** Returns the copies among running guests with the same ID: all except the one that owns the ID, provided that the owner runs too. */
  #copiesAmong(running: readonly VmConfig[], id: string, cluster: ProxmoxCluster): VmConfig[] {
    const owner = running.length > 1 ? this.#hooks.guests.ownerOf(id, cluster) : undefined;
    if (!owner || !running.includes(owner)) return [];
    // The backup of a stopped VM also starts a process, so while the owner is being backed up, no further guest counts as a copy.
    const wasCopy = (vmid: string) => this.#agent.filter?.ports.some(({ vmId }) => vmId === vmid);
    return running.filter((config) => config !== owner && (owner.options.lock !== 'backup' || wasCopy(config.vmid)));
  }

  /** Collects the files and processes of each ID that concerns this node. */
  async #observe(
    inspection: VmInspection,
    problems: string[],
  ): Promise<{ cluster: ProxmoxCluster; all: Map<string, GuestObservation> }> {
    // Read the processes first, so that the files show every image of a guest whose process has ended.
    const processes = await this.#files.processes();
    const cluster = await this.#hooks.guests.read();
    if (!cluster.isQuorate) throw new Error(NO_QUORUM);
    this.#destructions.update(cluster);

    const running = this.#hooks.guests.identify(processes, cluster);
    const runningByUuid = new SetMap<string | undefined, Process>();
    for (const each of running) runningByUuid.add(each.uuid, each);
    const byUuid = new Map<string | undefined, VmConfig[]>();
    for (const config of cluster.vms.filter((each) => !isTemplate(each))) {
      for (const uuid of new Set([config.id, ...config.otherSections.map(uuidOf)])) {
        if (uuid !== undefined) byUuid.getOrInsert(uuid, []).push(config);
      }
    }

    const exists = (id: string) => byUuid.has(id) || runningByUuid.has(id);
    inspection.nics(this.#guestsOf(running, byUuid), exists);
    await this.#linkStopped(cluster, running);
    await this.#noteMissing((id) => exists(id) || cluster.vms.some((each) => each.id === id && isTemplate(each)));
    const shared = await this.#hooks.takeovers.refresh(cluster).catch((error: unknown) => {
      problems.push((error as Error).message);
      return [];
    });

    const ids = [
      ...this.#agent.records.all.map(({ id }) => id),
      ...running.flatMap(({ uuid }) => uuid ?? []),
      ...shared,
      ...cluster.vms.flatMap(({ id, node }) => (node === cluster.node ? (id ?? []) : [])),
    ];
    const observedOf = (id: string) => ({
      cluster,
      configs: byUuid.get(id) ?? [],
      processes: runningByUuid.get(id),
      inspection,
    });
    return { cluster, all: new Map([...new Set(ids)].map((id) => [id, observedOf(id)])) };
  }

  #candidateOf(id: string, { cluster, configs, processes }: GuestObservation): Candidate | undefined {
    const { guests } = this.#hooks;
    const own = configs.filter((each) => each.id === id && guests.of(each, { vms: [] }));
    const active = activeOf(own, processes);
    const forced = own.find(({ vmid }) => this.#agent.gate.isForced(vmid));
    const config = forced ?? guests.ownerOf(id, { vms: own }) ?? active ?? own[0];
    if (config?.node !== cluster.node || this.#hooks.isStarting(id) || !this.#isOurs(id, config)) return undefined;
    const configured = guests.of(config, { vms: own });
    const isRunning = activeOf([config], processes) !== undefined;
    // If only a copy of the guest runs, leave the record unchanged.
    if (!configured || (active && !isRunning)) return undefined;
    const guest = isRunning ? guests.asBooted(configured) : guests.asStopped(configured);
    return this.#admissions.needOf(guest, isRunning) && { guest, isRunning };
  }

  /** Serves the candidates in batches. Running guests come first, because they are waiting for DHCP. */
  async #admit(candidates: readonly Candidate[], run: Run): Promise<void> {
    const queue = candidates.toSorted((a, b) => Number(b.isRunning) - Number(a.isRunning));
    while (queue.length > 0) {
      // Read the cluster again for each batch. A pass can take long, and this node may take a guest only while it still has the guest's
      // file.
      const cluster = await this.#hooks.guests.read();
      const isCurrent = ({ guest: { config } }: Candidate) =>
        cluster.isQuorate &&
        isDeepStrictEqual(
          config,
          cluster.vms.find(({ vmid }) => vmid === config.vmid),
        );
      const batch = queue.splice(0, BATCH).filter(isCurrent);
      await Promise.all(
        batch.map((each) => run(each.guest.id, each.guest.config, this.#admissionSteps(each, cluster))),
      );
    }
  }

  *#admissionSteps({ guest, isRunning }: Candidate, cluster: ProxmoxCluster): LazySteps {
    const { vms, gate, isConnected } = this.#agent;
    const { vmid, options } = guest.config;
    const need = this.#admissions.needOf(guest, isRunning);
    if (!need) return;
    const request = JSON.stringify([need, options, isRunning, isConnected, gate.isForced(vmid), guest.twins.length]);
    yield () =>
      this.#schedule.attempt(vmid, request, async () => {
        await this.#admissions.admit(guest, cluster, need);
        if (this.#admissions.needOf(guest, isRunning) === need) {
          throw new Error('The service has not granted all its addresses yet');
        }
      });
    if (!isRunning) yield () => vms.stopped(guest.id);
  }

  /**
   * Lists the problems of copies, but not of their originals. Without `all_guests`, a copy is harmless until it starts, and the hook checks
   * that, so it is listed only if it runs beside its original all the same.
   */
  #copyProblems(cluster: ProxmoxCluster, all: ReadonlyMap<string, GuestObservation>) {
    const { all_guests } = this.#agent.settings;
    if (!all_guests && ![...all.values()].some(({ configs }) => configs.length > 1)) return [];
    const copies = findCopies(cluster, this.#hooks.guests);
    const processesOf = ({ id = '' }: VmConfig) => all.get(id)?.processes ?? [];
    const isOnRecord = (config: VmConfig) =>
      config.id !== undefined && this.#hooks.guests.ownerOf(config.id, cluster) === config;
    return cluster.vms.flatMap((config) => {
      const runsBeside = (other: VmConfig) =>
        other.id === config.id && [config, other].every((each) => hasGuest(each, processesOf(config)));
      const others = (copies.get(config.vmid) ?? []).filter((other) => all_guests || runsBeside(other));
      const other = others.find(isOnRecord) ?? others[0];
      if (!other || config.node !== cluster.node || (isOnRecord(config) && !isOnRecord(other))) return [];
      return { config, problem: copyError(config, other).message, isRunning: hasGuest(config, processesOf(config)) };
    });
  }

  #guestsOf(running: readonly Process[], byUuid: ReadonlyMap<string | undefined, readonly VmConfig[]>): LocalVm[] {
    return running.flatMap(({ uuid: id, vmid }) => {
      const config = byUuid.get(id)?.find((each) => each.vmid === vmid);
      if (id === undefined || !config || !this.#isOurs(id, config)) return [];
      return { id, nics: this.#hooks.guests.nicsOf(config.options) };
    });
  }

  /**
   * Whether the agent manages a guest. Without `all_guests`, a guest that lacks the hookscript is left alone unless it already has
   * addresses.
   */
  #isOurs(id: string, config: VmConfig): boolean {
    const { settings, records } = this.#agent;
    if (records.find(id) || this.#hooks.guests.isOffered(id)) return true;
    return !isIgnored(config) && (settings.all_guests === true || config.options.hookscript === HOOKSCRIPT);
  }

  async #linkStopped({ vms, node }: ProxmoxCluster, running: readonly Process[]): Promise<void> {
    const agent = this.#agent;
    if (unlinkedMacs(agent).size === 0) return;
    const domains = vms.flatMap((config) => {
      const { options } = config;
      const id = isTemplate(config) ? undefined : config.id;
      return id === undefined ? [] : { id, nics: this.#hooks.guests.nicsOf(options), config };
    });
    for (const { config, ...vm } of linkable(agent, domains)) {
      const isOurs = config.node === node && config.options.hookscript === HOOKSCRIPT;
      if (isOurs && !running.some(({ vmid }) => vmid === config.vmid)) await agent.starts.link(vm);
    }
  }

  /**
   * If most VMs of this node vanish at once, /etc/pve has probably lost its database, and their disks still exist. Each of them keeps its
   * addresses until its file returns or an operator deletes it in the pool.
   */
  async #noteMissing(exists: (uuid: string) => boolean): Promise<void> {
    const isPlaced = ({ state, vm }: KnownVm) => state !== 'unknown' && state !== 'deleted' && vm.nics.length > 0;
    const all = this.#agent.vms.list();
    const placed = all.filter(isPlaced);
    const vanished = new Set(placed.filter(({ id }) => !exists(id) && !this.#destructions.has(id)));
    const added = [...vanished].filter(({ isMissing }) => !isMissing).length;
    const isMost = added > MAX_DESTROYED_TOGETHER && vanished.size * 2 > placed.length;
    const changed = all.filter((vm) => vm.isMissing !== (vanished.has(vm) && (isMost || vm.isMissing)));
    await Promise.all(changed.map(({ id, isMissing }) => this.#agent.vms.setMissing(id, !isMissing)));
  }
}

function missingVmOf({ id: vm_id, vm }: KnownVm): MissingVm {
  const remedy = `It is kept because most VMs of its node have vanished from /etc/pve at once. To release it, run ${deleteVmCommand(vm_id, vm)}`;
  return { vm_id, remedy };
}
