import { Mutex } from 'async-mutex';
import type { Agent } from '../agent.ts';
import { hasNic } from '../hooks/nics.ts';
import type { Cluster, Process, ProxmoxFiles } from './cluster.ts';
import { boundNics, HOOKSCRIPT, uuidOf, type VmConfig } from './config.ts';
import type { HookCalls } from './hook-calls.ts';

/** What Proxmox has with one UUID. */
interface Observed {
  readonly cluster: Cluster;
  /** Including the VMs that have this UUID only in a snapshot or a pending change. */
  readonly configs: readonly VmConfig[];
  readonly processes: readonly Process[];
}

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
    const cluster = await this.#files.cluster();
    if (!cluster.isQuorate) throw new Error('This node has no quorum. See: pvecm status');
    const running = await this.#files.processes();
    const byUuid = new Map<string | undefined, VmConfig[]>();
    for (const config of cluster.vms.filter(({ options }) => options.template !== '1'))
      for (const uuid of new Set([config.options, ...config.otherSections].map(uuidOf)))
        byUuid.set(uuid, [...(byUuid.get(uuid) ?? []), config]);

    const problems: string[] = [];
    for (const id of new Set([
      ...this.#agent.list().map((vm) => vm.id),
      ...running.flatMap(({ uuid }) => uuid ?? []),
    ])) {
      const observed = { cluster, configs: byUuid.get(id) ?? [], processes: running.filter(({ uuid }) => uuid === id) };
      try {
        for (const step of observed.configs.length > 0 ? this.#steps(id, observed) : this.#deletion(id, observed)) {
          // Nothing is awaited between this test and the call, and the agent keeps the calls for a VM in order.
          if (touched.has(id)) break;
          await step();
        }
      } catch (error) {
        problems.push(`VM ${observed.configs[0]?.vmid ?? id}: ${(error as Error).message}`);
      }
    }
    return problems;
  }

  *#deletion(id: string, { cluster, processes }: Observed): Generator<() => Promise<unknown>> {
    const state = this.#agent.get(id)?.state;
    // A VM that Proxmox has never had may be waiting for its file.
    if (processes.length > 0 || state === undefined || state === 'unknown' || state === 'deleted') return;
    yield () => this.#agent.stopped(id);
    // A restore empties the file of the VM that it overwrites, and writes the UUID again when it has finished.
    const blank = cluster.vms.find(
      ({ options }) => /^(?:create|restore)$/.test(options.lock ?? '') && !uuidOf(options),
    );
    if (blank) throw new Error(`Its addresses stay until VM ${blank.vmid} is unlocked, which may be a restore of it`);
    yield () => this.#agent.release(id);
  }

  /** Each step is decided after the previous one has finished. */
  *#steps(id: string, { cluster, configs, processes }: Observed): Generator<() => Promise<unknown>> {
    const agent = this.#agent;
    const { bindings } = agent.settings;
    const known = agent.get(id);
    if (this.#hooks.isStarting(id)) return;
    // A copy that was restored to another bridge says nothing about the original.
    const bound = configs.filter(({ options }) => boundNics(options, bindings).length > 0);
    const relevant = bound.length > 0 ? bound : configs;
    const active = relevant.find(({ vmid }) => processes.some((each) => each.vmid === vmid));
    // A migration to this node is under way, or one from this node is about to stop its process.
    if (active && active.node !== cluster.node) return;

    if (active) {
      if (!known && active.options.hookscript !== HOOKSCRIPT) return;
      const guest = this.#hooks.guestOf(active, cluster);
      if (known && known.state !== 'running') yield () => agent.running(id);
      if (guest && !known) yield () => this.#hooks.start(guest, cluster);
      const nics = guest?.nics.filter((nic) => !hasNic(agent.get(id)?.nics ?? [], nic)) ?? [];
      if (guest && nics.length > 0) yield () => agent.addNic({ ...guest, nics });
    } else if (known) {
      if (known.state !== 'stopped') yield () => agent.stopped(id);
      if (relevant.some(({ node }) => node !== cluster.node)) yield () => agent.departed(id);
    }

    const [only, twin] = relevant;
    if (!only || twin || only.node !== cluster.node || only.options.lock !== undefined) return;
    const { name } = only.options;
    if (name !== undefined) yield () => agent.rename(id, name);
    // A guest that is rolled back to a snapshot with its memory resumes with the addresses that it had then.
    const needed = [only.options, ...only.otherSections].flatMap((options) => boundNics(options, bindings));
    const served = agent.get(id)?.nics ?? [];
    for (const mac of new Set(served.map((nic) => nic.mac)))
      if (!served.some((nic) => nic.mac === mac && hasNic(needed, nic))) yield () => agent.removeNic(id, mac);
  }
}
