import { ApiError } from '../../../../client/client.ts';
import type { Agent, VmInspection } from '../agent.ts';
import { hasNic } from '../hooks/nics.ts';
import { hasNeverStarted, type VrfAddress } from '../record.ts';
import type { Process, ProxmoxCluster } from './cluster.ts';
import { isBlank, usesHookscript, type VmConfig } from './config.ts';
import type { ProxmoxGuest } from './guests.ts';
import type { ProxmoxHookCalls } from './hook-calls.ts';
import { refuseForeignAddress } from './static-addresses.ts';

/** The configuration files and processes that Proxmox has for one UUID. */
export interface GuestObservation {
  readonly cluster: ProxmoxCluster;
  /** The files with this UUID, including those that have it only in a snapshot or a pending change. */
  readonly configs: readonly VmConfig[];
  readonly processes: readonly Process[];
  readonly inspection: VmInspection;
}

/** A lazy sequence of steps: each is chosen only after the previous step has finished. */
export type LazySteps = Generator<() => Promise<unknown>>;

/** The steps that bring the record of one guest in line with what a pass of the reconciler has observed. */
export class GuestSteps {
  readonly #agent: Agent;
  readonly #hooks: ProxmoxHookCalls;

  constructor(agent: Agent, hooks: ProxmoxHookCalls) {
    this.#agent = agent;
    this.#hooks = hooks;
  }

  /** The steps for a VM that has started from a peer's offer: register it while it runs, and return the addresses after it stops. */
  *forLoan(id: string, { cluster, configs, processes }: GuestObservation): LazySteps {
    const agent = this.#agent;
    const isBorrowed = () => agent.vms.get(id)?.isBorrowed === true;
    if (!isBorrowed() || this.#hooks.isStarting(id)) return;
    const local = configs.filter(({ node }) => node === cluster.node);
    const user = activeOf(local, processes) ?? local.find(({ images }) => images.length > 0);
    if (!user && processes.length === 0) {
      // Read the offer in a step of its own, so that no hook can start the VM between the read and the return of the loan.
      let offered: readonly VrfAddress[] = [];
      yield async () => (offered = await this.#hooks.takeovers.offeredHere(id, cluster));
      yield () => agent.vms.stopped(id);
      yield () => agent.vms.returnLoan(id, offered);
    }
    const guest = user && this.#hooks.guests.of(user, { vms: configs });
    // Do not register a guest that is migrating, because the service would treat the request as the end of the migration.
    if (guest?.id !== id || !agent.isConnected || guest.config.options.lock === 'migrate') return;
    // Reconcile first: if the service has lost the addresses, this registers them again, whereas a start would get different ones.
    yield () => agent.reconciler.reconcile(id);
    if (isBorrowed()) yield () => this.#hooks.register(guest, cluster);
  }

  *final(id: string, { cluster, configs, processes }: GuestObservation): LazySteps {
    const { guests, takeovers } = this.#hooks;
    const record = this.#agent.records.find(id);
    yield () => takeovers.update(id, record?.definition?.vmid, cluster, processes.length > 0);
    const active = activeOf(configs, processes);
    const guest = record && active?.node === cluster.node ? guests.of(active, { vms: configs }) : undefined;
    if (guest?.id === id && !this.#hooks.isStarting(id)) this.#checkRunning(guest, processes);
  }

  *forDeleted(id: string, { cluster, processes, inspection }: GuestObservation): LazySteps {
    const state = this.#agent.vms.get(id)?.state;
    if (processes.length === 0 && state === 'unknown') yield () => inspection.images(id, []);
    // Do not release a VM that Proxmox has never reported (`unknown`), because its configuration file may not have been created yet.
    if (processes.length > 0 || state === undefined || state === 'unknown' || state === 'deleted') return;
    yield () => this.#agent.vms.stopped(id);
    if (this.#agent.vms.get(id)?.isMissing) return;
    const blank = cluster.vms.find(isBlank);
    if (blank) {
      throw new Error(
        `Its addresses stay until ${blank.kind} ${blank.vmid}, which may be the same guest, is restored or destroyed`,
      );
    }
    yield () => this.#agent.vms.release(id);
  }

  *forExisting(id: string, { cluster, configs, processes, inspection }: GuestObservation): LazySteps {
    const agent = this.#agent;
    const known = agent.vms.get(id);
    if (!known || this.#hooks.isStarting(id)) return;

    // Prefer files with a bound NIC, because a copy that was restored to another bridge says nothing about the original.
    const bound = configs.filter(({ options }) => this.#hooks.guests.nicsOf(options).length > 0);
    const relevant = bound.length > 0 ? bound : configs;
    const active = activeOf(relevant, processes);
    // A migration to this node is under way, or one from this node is about to stop its process.
    if (active && active.node !== cluster.node) return;
    const owner = this.#hooks.guests.ownerOf(id, cluster) ?? active ?? relevant[0];
    if (owner && !isBlank(owner)) yield () => this.#hooks.guests.remember(id, owner);

    if (active && known.state !== 'running') yield () => agent.vms.running(id);
    if (!active && known.state !== 'stopped') yield () => agent.vms.stopped(id);
    if (!active && relevant.some(({ node }) => node !== cluster.node)) yield () => agent.vms.explain(id, 'migrated');

    // Include the images of files on other nodes. Snapshots move with a VM, so this node must keep its holds for them after the VM has
    // left.
    const images = configs.flatMap((config) => config.images);
    const isAway = () => owner !== undefined && owner.node !== cluster.node && this.#mayRunUnreported(id, owner);
    // This node has only holds for the guest, so the feed does not tell it when another node registers the guest. Ask the service instead.
    if (isAway() && known.isReleased && agent.isConnected) yield () => agent.reconciler.reconcile(id);
    if (!isAway()) yield () => inspection.images(id, images);

    const [only, twin] = relevant;
    // While a VM is being restored, its copy on another bridge is the only VM with its UUID, and must not be mistaken for it.
    const mayBeCopy = only !== owner || (bound.length === 0 && cluster.vms.some(isBlank));
    if (only && !twin && !mayBeCopy && only.node === cluster.node && only.options.lock === undefined) {
      const name = only.options.name ?? only.options.hostname;
      const mayHaveName = active !== undefined || !this.#hooks.guests.awaitsName(id, only);
      if (name !== undefined && mayHaveName) yield () => agent.vms.rename(id, name);
      if (!active) yield* this.#newMacSteps(id, only, cluster);
      // A running guest may keep its static address when its NIC is replaced or comes back.
      if (!active || !hasStaticAddress(active)) {
        for (const mac of this.#lostMacs(id, only)) yield () => agent.vms.removeNic(id, mac);
      }
    }
  }

  /**
   * Whether a guest whose file has moved to another node may still use the addresses that it had here. That can happen if it has no
   * hookscript, and no other node has registered it and could take over the holds.
   */
  #mayRunUnreported(id: string, config: VmConfig): boolean {
    const record = this.#agent.records.find(id);
    if (!record || usesHookscript(config)) return false;
    return record.view.vm.nics.length > 0 || hasNeverStarted(record.view);
  }

  /** If the MACs of a stopped VM have been replaced, moves its addresses to the new MACs, as its next start would. */
  *#newMacSteps(id: string, config: VmConfig, cluster: ProxmoxCluster): LazySteps {
    const agent = this.#agent;
    const served = agent.vms.get(id)?.nics ?? [];
    const lostMacs = this.#lostMacs(id, config);
    const lost = served.filter(({ mac }) => lostMacs.includes(mac));
    const guest = lost.length > 0 ? this.#hooks.guests.of(config, cluster) : undefined;
    const added = guest?.nics.filter((nic) => !hasNic(served, nic)) ?? [];
    if (guest?.id !== id || !added.some((nic) => lost.some(({ binding }) => binding === nic.binding))) return;
    yield () =>
      agent.starts.start(this.#hooks.guests.asStopped(guest)).catch((error: unknown) => {
        // Ignore `mac_taken`, or two VMs that have swapped their MACs would wait for each other.
        if (!(error instanceof ApiError) || error.code !== 'mac_taken') throw error;
      });
    yield () => agent.vms.stopped(id);
  }

  /**
   * Returns the served MACs that are in no section of a VM's file. Snapshots count, because a guest that is rolled back to a snapshot with
   * memory resumes with its old addresses.
   */
  #lostMacs(id: string, { options, otherSections }: VmConfig): string[] {
    const needed = [options, ...otherSections].flatMap((each) => this.#hooks.guests.nicsOf(each));
    const served = this.#agent.vms.get(id)?.nics ?? [];
    const macs = new Set(served.map(({ mac }) => mac));
    return [...macs].filter((mac) => !served.some((nic) => nic.mac === mac && hasNic(needed, nic)));
  }

  /**
   * Checks a running guest for address conflicts. A guest can run although `pre-start` has refused it, if it was resumed during a backup.
   *
   * @throws Error if it may share an address
   */
  #checkRunning(guest: ProxmoxGuest, processes: readonly Process[]): void {
    const { guests } = this.#hooks;
    if (hasGuest(guest.config, processes)) refuseForeignAddress(guests, guests.asBooted(guest));
  }
}

/** Whether cloud-init gives a VM a static address, which the guest keeps. For a container, Proxmox removes a NIC's address itself. */
function hasStaticAddress({ options }: VmConfig): boolean {
  return Object.entries(options).some(
    ([key, value]) => key.startsWith('ipconfig') && /(?:^|,)ip6?=[^,]*[.:]/.test(value ?? ''),
  );
}

/** Whether a guest runs. The backup of a stopped VM starts a process too, which does not count. */
export function hasGuest({ vmid, options }: VmConfig, processes: readonly Process[]): boolean {
  return options.lock !== 'backup' && processes.some((each) => each.vmid === vmid);
}

export function activeOf(configs: readonly VmConfig[], processes: readonly Process[]): VmConfig | undefined {
  return configs.find(({ vmid }) => processes.some((each) => each.vmid === vmid));
}
