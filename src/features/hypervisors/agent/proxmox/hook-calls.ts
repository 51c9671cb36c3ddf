import { ApiError } from '../../../../client/client.ts';
import type { WarnAboutGuest } from '../../guest/settings.ts';
import type { Agent, Served } from '../agent.ts';
import { HookActivity } from '../hooks/activity.ts';
import { asAttempt } from '../hooks/attempt.ts';
import { Expiring } from '../hooks/expiring.ts';
import { refusalOf } from '../hooks/refusal.ts';
import { ipconfigArguments } from './cloud-init.ts';
import { nodeHostName, type ProxmoxCluster, type ProxmoxFiles } from './cluster.ts';
import { guestLabelOf } from './config.ts';
import { copyError } from './copies.ts';
import { type ProxmoxGuest, ProxmoxGuests } from './guests.ts';
import { proxmoxPortsOf } from './ports.ts';
import { refuseForeignAddress, refuseRunningRival, withStaticAddresses } from './static-addresses.ts';
import { type OfferedLoan, ProxmoxTakeovers } from './takeovers.ts';

/*
 * When Proxmox calls a hookscript (QemuServer.pm and QemuMigrate.pm):
 *
 *     start, resume from disk, backup of a stopped VM    pre-start  post-start   (nothing follows if QEMU fails to start)
 *     stop                                               pre-stop   post-stop
 *     live migration, on the target                      pre-start  post-start   (the source has the file until the end)
 *     aborted migration, on the target                   post-stop
 *     live migration, on the source                      nothing
 *     offline migration, recovery by HA                  nothing; the file moves, and an ordinary start may follow
 *     create, clone, restore, hot-plug, destroy          nothing
 *     start during the backup of a stopped VM            nothing; the paused process of the backup resumes
 *
 * A container calls the same phases (LXC.pm), but none when it reboots from inside. It migrates by a stop and a start.
 *
 * So a hook only allocates, and everything else is left to reconciler.ts.
 */

/** How long after `pre-start` a VM counts as running without a process. */
const START_MS = 120_000;

interface StartOptions {
  /** Whether the guest resumes from hibernation. */
  readonly resumes?: boolean;
  /** Whether no hook has asked for this start. */
  readonly isUnseen?: boolean;
}

/** Answers the hookscript, and tracks the starts in progress, which reconciliation must not disturb. */
export class ProxmoxHookCalls {
  readonly activity = new HookActivity();
  readonly takeovers: ProxmoxTakeovers;
  readonly guests: ProxmoxGuests;
  readonly #agent: Agent;
  readonly #files: ProxmoxFiles;
  /** The VMID that is between `pre-start` and `post-start`, by UUID. */
  readonly #starting = new Expiring<string>(START_MS);

  constructor(agent: Agent, files: ProxmoxFiles) {
    this.#agent = agent;
    this.#files = files;
    this.takeovers = new ProxmoxTakeovers(agent, files);
    this.guests = new ProxmoxGuests(agent, files, this.takeovers);
    agent.shareWith(this.takeovers);
  }

  /** Resolves when dnsmasq serves the guest. @throws Error if it must not start */
  preStart(guest: ProxmoxGuest, cluster: ProxmoxCluster): Promise<Served | undefined> {
    const { filter } = this.#agent;
    const admission = this.#admit(guest, cluster);
    if (!filter) return admission;
    return this.activity.track(guest.id, async () => {
      const served = await admission;
      await filter.setPorts(new Map([[guest.id, served ? proxmoxPortsOf(guest.config, this.guests) : []]]));
      return served;
    });
  }

  #admit(guest: ProxmoxGuest, cluster: ProxmoxCluster): Promise<Served | undefined> {
    const { vmid, node, options } = guest.config;
    const isIncoming = node !== cluster.node;
    const resumes = options.vmstate !== undefined;
    return this.#agent.gate.pass(guest, { vm: isIncoming ? undefined : vmid, remove: 'destroy' }, (force) => {
      if (force) return this.#forceStart(guest, cluster, resumes);
      return this.#asStart(guest, async () => {
        if (!isIncoming && this.#agent.settings.all_guests) this.refuseCopy(guest, cluster);
        if (!isIncoming) await refuseRunningRival(this.guests, guest, () => this.#files.runningIn(cluster));
        const served = await (isIncoming
          ? this.#agent.starts.receive(guest)
          : withStaticAddresses(this.guests, guest, (wanted) => this.start(wanted, cluster, { resumes })));
        if (served.failure !== undefined) throw new Error(served.failure);
        if (isIncoming) await this.guests.remember(guest.id, guest.config);
        else refuseForeignAddress(this.guests, guest);
        return served;
      });
    });
  }

  /** @throws Error if the addresses of a guest are on record for another VMID, unless its next start is forced */
  refuseCopy({ id, config }: ProxmoxGuest, cluster: ProxmoxCluster): void {
    const owner = this.guests.ownerOf(id, cluster);
    if (owner && owner.vmid !== config.vmid && !this.#agent.gate.isForced(config.vmid)) throw copyError(config, owner);
  }

  /** Allocates a VM's addresses without starting it. @returns the arguments of `qm set` */
  async ipconfig(guest: ProxmoxGuest, cluster: ProxmoxCluster, warn: WarnAboutGuest): Promise<string> {
    if (guest.config.kind !== 'VM') {
      throw new Error(
        `${guestLabelOf(guest.config)} has no cloud-init options. Give its NIC ip=dhcp, or a free address`,
      );
    }
    if (this.#agent.settings.all_guests) this.refuseCopy(guest, cluster);
    // A running guest must not be served as a new start, which would give up the addresses that are held for it.
    const isRunning = this.#agent.vms.get(guest.id)?.state === 'running';
    const { vm } = await this.#asStart(guest, () =>
      isRunning ? this.#agent.starts.addNic(guest) : this.start(this.guests.asStopped(guest), cluster),
    ).catch((error: unknown) => {
      throw refusalOf(error, { vm: guest.config.vmid, remove: 'destroy' });
    });
    await this.settle(guest);
    return ipconfigArguments(vm, guest, this.#agent.book, warn);
  }

  /** Ends the start of a VM. From now on, its process shows whether it runs. */
  settle({ id, config }: ProxmoxGuest): Promise<void> {
    return this.activity.track(id, () => {
      if (this.#starting.get(id) === config.vmid) this.#starting.delete(id);
    });
  }

  isStarting(uuid: string): boolean {
    return this.#starting.get(uuid) !== undefined;
  }

  force({ config }: ProxmoxGuest): void {
    this.#agent.gate.force(config.vmid);
  }

  /** Serves a VM of this node. Only the node that has a VM's file can run it, so it takes the VM from any other node of its cluster. */
  async start(guest: ProxmoxGuest, cluster: ProxmoxCluster, options: StartOptions = {}): Promise<Served> {
    const { takeovers } = this;
    const { id, config, twins } = guest;
    if (twins.length > 0) refuseTwinAmong(guest, await takeovers.claimants(id, cluster));
    const served = await this.#take(guest, cluster, {
      resumes: false,
      ...options,
      loan: await takeovers.loanFor(id, config, cluster),
    });
    if (twins.length > 0) refuseTwinAmong(guest, await takeovers.withdrawFromTwins(id, config.vmid, cluster));
    await this.guests.remember(id, config);
    // An error is ignored, because the VM can run without an offer. The next pass tries again, and reports the error.
    await takeovers.update(id, config.vmid, cluster, true).catch(() => undefined);
    return served;
  }

  /** Repeats the request for a start that the service has missed. */
  async register(guest: ProxmoxGuest, cluster: ProxmoxCluster): Promise<void> {
    await this.#take(guest, cluster, { resumes: false });
  }

  async #take(
    guest: ProxmoxGuest,
    cluster: ProxmoxCluster,
    options: StartOptions & { loan?: OfferedLoan | undefined },
  ): Promise<Served> {
    const { node, nodes, isQuorate } = cluster;
    const agent = this.#agent;
    if (agent.vms.get(guest.id)?.state === 'incoming') await agent.vms.stopped(guest.id);

    const start = (takesOver: boolean) =>
      asAttempt(agent.records, guest.id, () => agent.starts.start(guest, { takesOver, ...options }));
    try {
      return await start(agent.gate.isForced(guest.config.vmid));
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 'host_mismatch') throw error;
      if (!isQuorate || !nodes.some((each) => nodeHostName(each, cluster, agent.settings) === error.details.host)) {
        throw error;
      }

      // Only twins on other nodes matter here, because `#asStart` has already checked that no twin runs on this node.
      const twin = guest.twins.find((each) => each.node !== node);
      if (twin && !(await this.takeovers.hasClaimed(guest.id, guest.config.vmid, cluster))) {
        // Take the VM only if the host that has its addresses has made an offer for it, which shows that this VM, and not a twin, ran there
        // last. Claiming the offer keeps the twins from starting meanwhile.
        const { loan } = options;
        if (!loan || loan.lender !== error.details.host) throw copyError(guest.config, twin);
        await agent.records.lock(guest.id, () => loan.claim());
      }

      return start(true);
    }
  }

  #forceStart(guest: ProxmoxGuest, cluster: ProxmoxCluster, resumes: boolean): Promise<Served> {
    return this.activity.track(guest.id, async () => {
      this.#starting.set(guest.id, guest.config.vmid);
      if (this.#agent.vms.get(guest.id)?.state === 'incoming') await this.#agent.vms.stopped(guest.id);
      const loan = await this.takeovers.loanFor(guest.id, guest.config, cluster);
      const start = (wanted: ProxmoxGuest) => this.#agent.starts.start(wanted, { force: true, resumes, loan });
      // Request static addresses only for a new guest. For a known guest, the service might refuse a static address, and would then leave
      // the guest and its existing addresses with the former host.
      const isNew = !loan && !this.#agent.vms.get(guest.id);
      const served = await (isNew
        ? withStaticAddresses(this.guests, guest, start, { isForced: true }).catch(() => start(guest))
        : start(guest));
      // A forced start must succeed even if the record cannot be written.
      await this.guests.remember(guest.id, guest.config).catch(() => undefined);
      if (guest.twins.length > 0) await this.takeovers.withdrawFromTwins(guest.id, guest.config.vmid, cluster);
      return served;
    });
  }

  /** Runs `serve` as a start, unless a twin is starting or running on this node. The service prevents that for twins on different nodes. */
  #asStart(guest: ProxmoxGuest, serve: () => Promise<Served>): Promise<Served> {
    const { id, config, twins } = guest;
    return this.activity.track(id, async () => {
      const starting = twins.find(({ vmid }) => vmid === this.#starting.get(id));
      if (starting) throw copyError(guest.config, starting);
      this.#starting.set(id, config.vmid);
      try {
        const processes = twins.length > 0 ? await this.#files.processes() : [];
        const running = twins.find(({ vmid }) => processes.some((each) => each.vmid === vmid));
        if (running) throw copyError(guest.config, running);
        return await serve();
      } catch (error) {
        this.#starting.delete(id);
        throw error;
      }
    });
  }
}

function refuseTwinAmong(guest: ProxmoxGuest, vmids: readonly string[]): void {
  const twin = guest.twins.find(({ vmid }) => vmids.includes(vmid));
  if (twin) throw copyError(guest.config, twin);
}
