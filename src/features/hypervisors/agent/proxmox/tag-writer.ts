import type { Agent } from '../agent.ts';
import type { ProxmoxCluster, ProxmoxFiles } from './cluster.ts';
import { isTemplate, tagsOf, type VmConfig } from './config.ts';
import type { ProxmoxHookCalls } from './hook-calls.ts';
import { addressTagsFor, formatGivenTags, parseGivenTags, setAddressTags, writesTags } from './tags.ts';

/** The longest pause before a failed write is repeated, in polls. */
const MAX_PAUSE = 256;

interface TagWriterOptions {
  readonly agent: Agent;
  readonly hooks: ProxmoxHookCalls;
  readonly files: ProxmoxFiles;
  readonly log: { warn(text: string): void };
  readonly PATH?: string | undefined;
  readonly signal: AbortSignal;
}

/**
 * Keeps the address tags of this node's VMs up to date, one VM at a time. No hook and no pass of the reconciler waits for it.
 *
 * The shared file VMID.tagged lists a VM's ID and the tags that it has been given. If the VM lacks one of them, a user has removed it, and
 * it is not written again, even after a restart or a migration.
 */
export class TagWriter {
  readonly #options: TagWriterOptions;
  /** The tags for which each version of a VM's file needs no write. A changed file is parsed again, so its options are a new object. */
  #done = new WeakMap<object, string>();
  /** The pause after the last failure, and the poll at which it ends, by VMID. */
  readonly #failures = new Map<string, { readonly pause: number; readonly due: number }>();
  #polls = 0;
  /** The state of the files and the records at which nothing was left to do. */
  #settled: string | undefined;

  constructor(options: TagWriterOptions) {
    this.#options = options;
  }

  /** Call it every second. @throws Error if /etc/pve cannot be read */
  async poll(): Promise<void> {
    const { agent, hooks, files, signal } = this.#options;
    this.#polls++;
    const { node, isQuorate } = await files.membership();
    if (!(await writesTags(files, node))) {
      [this.#done, this.#settled] = [new WeakMap(), undefined];
      return;
    }
    const state = [await files.fingerprint(), agent.records.changes].join();
    // Without the service, the records may lack addresses that the VMs have.
    if (!isQuorate || !agent.isConnected || !agent.book.isComplete || state === this.#settled) return;
    const cluster = await hooks.guests.read();
    let isSettled = true;
    for (const config of cluster.vms.filter((each) => each.node === node && each.kind === 'VM'))
      isSettled = !signal.aborted && (await this.#attempt(config, cluster)) && isSettled;
    for (const vmid of await files.shared.list(node, 'tagged'))
      if (!cluster.vms.some((each) => each.vmid === vmid)) await files.shared.remove(node, 'tagged', vmid);
    this.#settled = isSettled ? state : undefined;
  }

  /** @returns false if the VM needs another attempt even though nothing changes */
  async #attempt(config: VmConfig, cluster: ProxmoxCluster): Promise<boolean> {
    const { hooks, log, signal } = this.#options;
    const { vmid, id = '', options } = config;
    const wanted = this.#wantedBy(config, cluster);
    // The end of a lock changes the file, which causes another attempt.
    if (options.lock !== undefined || this.#done.get(options) === wanted.join()) return true;
    const failure = this.#failures.get(vmid);
    // During a start, `qm set` would wait for the lock of that start.
    if (hooks.isStarting(id) || this.#polls < (failure?.due ?? 0)) return false;
    try {
      await this.#write(config, wanted, cluster);
      this.#failures.delete(vmid);
      this.#done.set(options, wanted.join());
      return true;
    } catch (error) {
      const pause = Math.min(2 * (failure?.pause ?? 1), MAX_PAUSE);
      this.#failures.set(vmid, { pause, due: this.#polls + pause });
      // One failure is usual while a tool configures the VM.
      if (pause === 4 && !signal.aborted)
        log.warn(`Cannot update the tags of VM ${vmid}, and will keep trying: ${(error as Error).message}`);
      return false;
    }
  }

  /** A template, and a copy with the UUID of another VM, have no addresses of their own. */
  #wantedBy(config: VmConfig, cluster: ProxmoxCluster): string[] {
    const { guests } = this.#options.hooks;
    const { id, options } = config;
    if (id === undefined || isTemplate(config)) return [];
    const ips = guests.nicsOf(options).flatMap(({ mac }) => guests.addressesOf(id, mac));
    return ips.length > 0 && (guests.ownerOf(id, cluster) ?? config) === config ? addressTagsFor(ips) : [];
  }

  async #write(config: VmConfig, wanted: readonly string[], { node, nodes }: ProxmoxCluster): Promise<void> {
    const { files } = this.#options;
    const { vmid, id = '' } = config;
    const notes = await Promise.all(nodes.map((each) => files.shared.read(each, 'tagged', vmid)));
    const given = notes.flatMap((text) => parseGivenTags(id, text));
    const tags = wanted.filter((tag) => tagsOf(config).includes(tag) || !given.includes(tag));
    if (!(await writesTags(files, node))) return;
    await setAddressTags(files, config, tags, this.#options);
    if (!(await writesTags(files, node))) return this.#withdraw(vmid);
    const note = wanted.length > 0 ? formatGivenTags(id, wanted) : undefined;
    if (note !== undefined && note !== notes[nodes.indexOf(node)]) await files.shared.write(node, 'tagged', vmid, note);
    for (const [index, each] of nodes.entries())
      if (notes[index] !== undefined && (each !== node || note === undefined))
        await files.shared.remove(each, 'tagged', vmid);
  }

  /** Removes tags that were being written while setup turned them off, because setup may not have seen them. */
  async #withdraw(vmid: string): Promise<void> {
    const { files } = this.#options;
    const config = (await files.cluster()).vms.find((each) => each.vmid === vmid);
    if (config) await setAddressTags(files, config, [], this.#options);
  }
}
