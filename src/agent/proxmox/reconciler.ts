import { Mutex } from 'async-mutex';
import type { MissingVm } from '../../api/schemas/hosts.ts';
import { ApiError } from '../../client/client.ts';
import type { Agent, Inspection, KnownVm, LocalVm } from '../agent.ts';
import { linkable, unlinkedMacs } from '../hooks/links.ts';
import { hasNic } from '../hooks/nics.ts';
import { hasStaticAddress } from './cloud-init.ts';
import { type Cluster, NO_QUORUM, type Process, type ProxmoxFiles } from './cluster.ts';
import { boundNics, HOOKSCRIPT, isBlank, uuidOf, type VmConfig } from './config.ts';
import { type Guest, type HookCalls, twinError } from './hook-calls.ts';

/** A script can destroy this many VMs between two passes, so their loss is no reason for suspicion, even on a small node. */
const MAX_DESTROYED_TOGETHER = 2;

/** What Proxmox has with one UUID. */
interface Observed {
  readonly cluster: Cluster;
  /** Including the VMs that have this UUID only in a snapshot or a pending change. */
  readonly configs: readonly VmConfig[];
  readonly processes: readonly Process[];
  readonly inspection: Inspection;
}

/** Each step is decided after the previous one has finished. */
type Steps = Generator<() => Promise<unknown>>;

/** Tells the agent what no hook reports: deletions, renames, moves to other nodes, the end of a migration, and changed NICs. */
export class Reconciler {
  readonly #agent: Agent;
  readonly #hooks: HookCalls;
  readonly #files: ProxmoxFiles;
  readonly #mutex = new Mutex();

  constructor(agent: Agent, hooks: HookCalls, files: ProxmoxFiles) {
    this.#agent = agent;
    this.#hooks = hooks;
    this.#files = files;
  }

  /** @returns the problems of single VMs @throws Error if the files cannot be trusted; nothing has been changed then */
  pass(): Promise<string[]> {
    return this.#mutex.runExclusive(() => this.#hooks.activity.watch((touched) => this.#pass(touched)));
  }

  async #pass(touched: ReadonlySet<string>): Promise<string[]> {
    const inspection = this.#agent.vms.inspect();
    // In this order, the files show each image of a guest whose process has ended.
    const running = await this.#files.processes();
    const cluster = await this.#files.cluster();
    if (!cluster.isQuorate) throw new Error(NO_QUORUM);
    const byUuid = new Map<string | undefined, VmConfig[]>();
    for (const config of cluster.vms.filter(({ options }) => options.template !== '1'))
      for (const uuid of new Set([config.options, ...config.otherSections].map(uuidOf)))
        byUuid.set(uuid, [...(byUuid.get(uuid) ?? []), config]);

    const exists = (id: string) => byUuid.has(id) || running.some(({ uuid }) => uuid === id);
    inspection.nics(this.#guestsOf(running, byUuid), exists);
    await this.#linkStopped(cluster, running);
    await this.#noteMissing(exists);
    const problems: string[] = [];
    const shared = await this.#hooks.takeovers.refresh(cluster).catch((error: unknown) => {
      problems.push((error as Error).message);
      return [];
    });
    for (const id of new Set([
      ...this.#agent.vms.list().map((vm) => vm.id),
      ...running.flatMap(({ uuid }) => uuid ?? []),
      ...shared,
    ])) {
      const observed = {
        cluster,
        configs: byUuid.get(id) ?? [],
        processes: running.filter(({ uuid }) => uuid === id),
        inspection,
      };
      const changes = observed.configs.length > 0 ? this.#steps(id, observed) : this.#deletion(id, observed);
      for (const steps of [this.#loanSteps(id, observed), changes, this.#sharingSteps(id, observed)]) {
        try {
          for (const step of steps) {
            // Nothing is awaited between this test and the call, and the agent keeps the calls for a VM in order.
            if (touched.has(id)) break;
            await step();
          }
        } catch (error) {
          problems.push(`VM ${observed.configs[0]?.vmid ?? id}: ${(error as Error).message}`);
        }
      }
    }
    inspection.complete(
      this.#agent.vms
        .list()
        .filter(({ isMissing }) => isMissing)
        .map(missingVmOf),
    );
    return problems;
  }

  #guestsOf(running: readonly Process[], byUuid: ReadonlyMap<string | undefined, readonly VmConfig[]>): LocalVm[] {
    return running.flatMap(({ uuid: id, vmid }) => {
      const config = byUuid.get(id)?.find((each) => each.vmid === vmid);
      if (id === undefined || !config || !this.#isOurs(id, config)) return [];
      return { id, nics: boundNics(config.options, this.#agent.settings.bindings) };
    });
  }

  /** A VM without the hookscript is left alone, unless the agent knows it already. */
  #isOurs(id: string, active: VmConfig | undefined): boolean {
    return this.#agent.vms.get(id) !== undefined || active?.options.hookscript === HOOKSCRIPT;
  }

  async #linkStopped({ vms, node }: Cluster, running: readonly Process[]): Promise<void> {
    const agent = this.#agent;
    if (unlinkedMacs(agent).size === 0) return;
    const domains = vms.flatMap((config) => {
      const { options } = config;
      const id = options.template === '1' ? undefined : uuidOf(options);
      return id === undefined ? [] : { id, nics: boundNics(options, agent.settings.bindings), config };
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
    const vanished = new Set(placed.filter(({ id }) => !exists(id)));
    const added = [...vanished].filter(({ isMissing }) => !isMissing).length;
    const isMost = added > MAX_DESTROYED_TOGETHER && vanished.size * 2 > placed.length;
    const changed = all.filter((vm) => vm.isMissing !== (vanished.has(vm) && (isMost || vm.isMissing)));
    await Promise.all(changed.map(({ id, isMissing }) => this.#agent.vms.setMissing(id, !isMissing)));
  }

  /** For a VM that has started from an offer: tells the service while it runs, and returns the addresses when it has stopped. */
  *#loanSteps(id: string, { cluster, configs, processes }: Observed): Steps {
    const agent = this.#agent;
    const isBorrowed = () => agent.vms.get(id)?.isBorrowed === true;
    if (!isBorrowed() || this.#hooks.isStarting(id)) return;
    const local = configs.filter(({ node }) => node === cluster.node);
    const user = activeOf(local, processes) ?? local.find(({ images }) => images.length > 0);
    if (!user && processes.length === 0) {
      yield () => agent.vms.stopped(id);
      yield () => agent.vms.returnLoan(id);
    }
    const guest = user && this.#hooks.guestOf(user, { vms: configs });
    // The service would take the request for the end of a migration.
    if (guest?.id !== id || !agent.isConnected || guest.config.options.lock === 'migrate') return;
    // If the service has lost the addresses, this registers them, whereas a start would get others.
    yield () => agent.reconciler.reconcile(id);
    if (isBorrowed()) yield () => this.#hooks.register(guest, cluster);
  }

  *#sharingSteps(id: string, { cluster, configs, processes }: Observed): Steps {
    const user = activeOf(configs, processes) ?? (configs.length === 1 ? configs[0] : undefined);
    yield () => this.#hooks.takeovers.update(id, user?.vmid, cluster, processes.length > 0);
  }

  *#deletion(id: string, { cluster, processes, inspection }: Observed): Steps {
    const state = this.#agent.vms.get(id)?.state;
    if (processes.length === 0 && state === 'unknown') yield () => inspection.images(id, []);
    // A VM that Proxmox has never had may be waiting for its file.
    if (processes.length > 0 || state === undefined || state === 'unknown' || state === 'deleted') return;
    yield () => this.#agent.vms.stopped(id);
    if (this.#agent.vms.get(id)?.isMissing) return;
    const blank = cluster.vms.find(isBlank);
    if (blank)
      throw new Error(`Its addresses stay until VM ${blank.vmid}, which may be the same VM, is restored or destroyed`);
    yield () => this.#agent.vms.release(id);
  }

  *#steps(id: string, { cluster, configs, processes, inspection }: Observed): Steps {
    const agent = this.#agent;
    const { bindings } = agent.settings;
    const known = agent.vms.get(id);
    if (this.#hooks.isStarting(id)) return;
    // A copy that was restored to another bridge says nothing about the original.
    const bound = configs.filter(({ options }) => boundNics(options, bindings).length > 0);
    const relevant = bound.length > 0 ? bound : configs;
    const active = activeOf(relevant, processes);
    // A migration to this node is under way, or one from this node is about to stop its process.
    if (active && active.node !== cluster.node) return;
    if (!this.#isOurs(id, active)) return;

    if (active && known && known.state !== 'running') yield () => agent.vms.running(id);
    if (!active && known?.state !== 'stopped') yield () => agent.vms.stopped(id);
    if (!active && relevant.some(({ node }) => node !== cluster.node)) yield () => agent.vms.explain(id, 'migrated');
    // Snapshots move with a VM, so a node also keeps its holds for those of a VM that has left.
    const images = configs.flatMap((config) => config.images);
    yield () => inspection.images(id, images);

    const [only, twin] = relevant;
    // While a VM is being restored, its copy on another bridge is the only VM with its UUID.
    const mayBeCopy = bound.length === 0 && cluster.vms.some(isBlank);
    if (only && !twin && !mayBeCopy && only.node === cluster.node && only.options.lock === undefined) {
      const { name } = only.options;
      if (name !== undefined) yield () => agent.vms.rename(id, name);
      if (!active) yield* this.#newMacSteps(id, only, cluster);
      // A running guest may keep its static address when its NIC is replaced or comes back.
      if (!active || !hasStaticAddress(active))
        for (const mac of this.#lostMacs(id, only)) yield () => agent.vms.removeNic(id, mac);
    }

    const guest = active && this.#hooks.guestOf(active, { vms: configs });
    if (guest?.id !== id) return;
    if (!known) yield () => this.#hooks.start(guest, cluster);
    const nics = guest.nics.filter((nic) => !hasNic(agent.vms.get(id)?.nics ?? [], nic));
    if (nics.length > 0) yield () => agent.starts.addNic({ ...guest, nics });
    this.#checkRunning(guest, processes);
  }

  /** Passes the addresses of a stopped VM to the MACs that have replaced its former ones, as its next start would. */
  *#newMacSteps(id: string, config: VmConfig, cluster: Cluster): Steps {
    const agent = this.#agent;
    const served = agent.vms.get(id)?.nics ?? [];
    const lostMacs = this.#lostMacs(id, config);
    const lost = served.filter(({ mac }) => lostMacs.includes(mac));
    const guest = lost.length > 0 ? this.#hooks.guestOf(config, cluster) : undefined;
    const added = guest?.nics.filter((nic) => !hasNic(served, nic)) ?? [];
    if (guest?.id !== id || !added.some((nic) => lost.some(({ binding }) => binding === nic.binding))) return;
    yield () =>
      agent.starts.start(guest).catch((error: unknown) => {
        // Two VMs that have swapped their MACs would wait for each other.
        if (!(error instanceof ApiError) || error.code !== 'mac_taken') throw error;
      });
    yield () => agent.vms.stopped(id);
  }

  /** The served MACs that a VM has no use for. A guest that is rolled back to a snapshot with its memory resumes with its old addresses. */
  #lostMacs(id: string, { options, otherSections }: VmConfig): string[] {
    const needed = [options, ...otherSections].flatMap((each) => boundNics(each, this.#agent.settings.bindings));
    const served = this.#agent.vms.get(id)?.nics ?? [];
    const macs = new Set(served.map(({ mac }) => mac));
    return [...macs].filter((mac) => !served.some((nic) => nic.mac === mac && hasNic(needed, nic)));
  }

  /** A guest can run although `pre-start` has refused it, if it was resumed during a backup. @throws Error if it may share an address */
  #checkRunning(guest: Guest, processes: readonly Process[]): void {
    const isRunning = ({ vmid, options }: VmConfig) =>
      options.lock !== 'backup' && processes.some((each) => each.vmid === vmid);
    const vm = this.#agent.vms.get(guest.id)?.vm;
    if (!vm || !isRunning(guest.config)) return;
    const twin = guest.twins.find(isRunning);
    if (twin) throw twinError(guest, twin);
    this.#hooks.refuseForeignAddress(guest, vm);
  }
}

function activeOf(configs: readonly VmConfig[], processes: readonly Process[]): VmConfig | undefined {
  return configs.find(({ vmid }) => processes.some((each) => each.vmid === vmid));
}

function missingVmOf({ id: vm_id }: KnownVm): MissingVm {
  const remedy = `It is kept because most VMs of its node have vanished from /etc/pve at once. To release it, run ippool vm delete ${vm_id}`;
  return { vm_id, remedy };
}
