import type { Agent } from '../agent.ts';
import type { ProxmoxCluster, ProxmoxFiles } from './cluster.ts';
import { isTemplate, tagsOf, type VmConfig } from './config.ts';
import type { ProxmoxHookCalls } from './hook-calls.ts';
import { addressTagsFor, setAddressTags, writesTags } from './tags.ts';

/** The longest pause before a failed write is repeated, in polls. */
const MAX_PAUSE = 256;
/** For how many polls after a write the same tags are not written again, so that the agent does not fight a tool that removes them. */
const REWRITE_PAUSE = 300;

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
 * A missing tag is written again, because Terraform, Ansible, and a rollback all replace the whole list of a VM's tags.
 */
export class TagWriter {
  readonly #options: TagWriterOptions;
  /** The tags for which each version of a VM's file needs no write. A changed file is parsed again, so its options are a new object. */
  #done = new WeakMap<object, string>();
  /** The pause after the last failure, and the poll at which it ends, by VMID. */
  readonly #failures = new Map<string, { readonly pause: number; readonly due: number }>();
  /** The tags that were written recently, and the poll from which they may be written again, by VM ID. */
  readonly #written = new Map<string, { readonly tags: string; readonly due: number }>();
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
      this.#done = new WeakMap();
      this.#settled = undefined;
      this.#written.clear();
      return;
    }
    const state = [await files.fingerprint(), agent.records.changes].join();
    // Without the service, the records may lack addresses that the VMs have.
    if (!isQuorate || !agent.isConnected || !agent.book.isComplete || state === this.#settled) return;
    const cluster = await hooks.guests.read();
    for (const [id, { due }] of this.#written) if (due <= this.#polls) this.#written.delete(id);
    let isSettled = true;
    for (const config of cluster.vms.filter((each) => each.node === node && each.kind === 'VM')) {
      isSettled = !signal.aborted && (await this.#attempt(config, cluster)) && isSettled;
    }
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
    const lacksTag = wanted.some((tag) => !tagsOf(config).includes(tag));
    if (lacksTag && this.#written.get(id)?.tags === wanted.join()) return false;

    try {
      await this.#write(config, wanted);
      if (lacksTag) this.#written.set(id, { tags: wanted.join(), due: this.#polls + REWRITE_PAUSE });
      this.#failures.delete(vmid);
      this.#done.set(options, wanted.join());
      return true;
    } catch (error) {
      const pause = Math.min(2 * (failure?.pause ?? 1), MAX_PAUSE);
      this.#failures.set(vmid, { pause, due: this.#polls + pause });
      // One failure is usual while a tool configures the VM.
      if (pause === 4 && !signal.aborted) {
        log.warn(`Cannot update the tags of VM ${vmid}, and will keep trying: ${(error as Error).message}`);
      }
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

  async #write(config: VmConfig, tags: readonly string[]): Promise<void> {
    const { files } = this.#options;
    if (!(await writesTags(files, config.node))) return;
    await setAddressTags(files, config, tags, this.#options);
    if (!(await writesTags(files, config.node))) await this.#withdraw(config.vmid);
  }

  /** Removes tags that were being written while setup turned them off, because setup may not have seen them. */
  async #withdraw(vmid: string): Promise<void> {
    const { files } = this.#options;
    const config = (await files.cluster()).vms.find((each) => each.vmid === vmid);
    if (config) await setAddressTags(files, config, [], this.#options);
  }
}
