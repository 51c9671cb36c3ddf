import { ApiError, type Vm } from '../../client/client.ts';
import type { Warn } from '../../guest/settings.ts';
import type { Agent, LocalVm, Served } from '../agent.ts';
import { Activity } from '../hooks/activity.ts';
import { Expiring } from '../hooks/expiring.ts';
import { refusalOf } from '../hooks/refusal.ts';
import { foreignAddress, ipconfigArguments } from './cloud-init.ts';
import { type Cluster, hostOf, type ProxmoxFiles } from './cluster.ts';
import { type BoundNic, boundNics, HOOKSCRIPT, uuidOf, type VmConfig } from './config.ts';
import { type OfferedLoan, Takeovers } from './takeovers.ts';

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
 * So a hook only allocates, and everything else is left to reconciler.ts.
 */

/** How long after `pre-start` a VM counts as running without a process. */
const START_MS = 120_000;

/** A VM that gets addresses from ippool. */
export interface Guest extends LocalVm {
  readonly nics: readonly BoundNic[];
  readonly config: VmConfig;
  /** The others with its UUID and a bound NIC, as after a restore without `--unique`. They share its addresses. */
  readonly twins: readonly VmConfig[];
}

/** Answers the hookscript, and remembers what reconciliation must not disturb. */
export class HookCalls {
  readonly activity = new Activity();
  readonly takeovers: Takeovers;
  readonly #agent: Agent;
  readonly #files: ProxmoxFiles;
  /** By UUID, the VMID that is between `pre-start` and `post-start`. */
  readonly #starting = new Expiring<string>(START_MS);

  constructor(agent: Agent, files: ProxmoxFiles) {
    this.#agent = agent;
    this.#files = files;
    this.takeovers = new Takeovers(agent, files);
    agent.shareWith(this.takeovers);
  }

  /** @returns undefined for a template, and for a VM without a bound NIC @throws Error if it has no UUID */
  guestOf(config: VmConfig, { vms }: Pick<Cluster, 'vms'>): Guest | undefined {
    const nicsOf = ({ options }: VmConfig) =>
      options.template === '1' ? [] : boundNics(options, this.#agent.settings.bindings);
    const [id, nics] = [uuidOf(config.options), nicsOf(config)];
    if (nics.length === 0) return undefined;
    if (id === undefined) throw new Error(`VM ${config.vmid} has no UUID. Give it one with: ${newUuid(config.vmid)}`);
    const twins = vms.filter((other) => other !== config && uuidOf(other.options) === id && nicsOf(other).length > 0);
    return { id, hostname: config.options.name ?? `vm${config.vmid}`, nics, config, twins };
  }

  /** Resolves when dnsmasq serves the guest. @throws Error if it must not start */
  preStart(guest: Guest, cluster: Cluster): Promise<Served | undefined> {
    const { vmid, node, options } = guest.config;
    const isIncoming = node !== cluster.node;
    const resumes = options.vmstate !== undefined;
    return this.#agent.gate.pass(guest, { vm: isIncoming ? undefined : vmid, remove: 'destroy' }, (force) => {
      if (force) return this.#forceStart(guest, cluster, resumes);
      return this.#asStart(guest, async () => {
        const served = await (isIncoming ? this.#agent.starts.receive(guest) : this.start(guest, cluster, resumes));
        if (served.failure !== undefined) throw new Error(served.failure);
        if (!isIncoming) this.refuseForeignAddress(guest, served.vm);
        return served;
      });
    });
  }

  /** @throws Error if cloud-init gives the guest an address that is not its own */
  refuseForeignAddress(guest: Guest, vm: Vm): void {
    const foreign = foreignAddress(guest.config, this.#withDevices(vm, guest));
    if (foreign === undefined) return;
    const remedy = `$(pvesm path ${HOOKSCRIPT}) ${guest.config.vmid} ipconfig`;
    throw new Error(`${foreign}, which ippool has not allocated to this NIC. Correct it with: ${remedy}`);
  }

  /** Allocates without a start. @returns the arguments of `qm set` */
  async ipconfig(guest: Guest, cluster: Cluster, warn: Warn): Promise<string> {
    // A start would give up the addresses that are held for a running guest.
    const isRunning = this.#agent.vms.get(guest.id)?.state === 'running';
    const { vm } = await this.#asStart(guest, () =>
      isRunning ? this.#agent.starts.addNic(guest) : this.start(guest, cluster),
    ).catch((error: unknown) => {
      throw refusalOf(error, { vm: guest.config.vmid, remove: 'destroy' });
    });
    await this.settle(guest);
    return ipconfigArguments(this.#withDevices(vm, guest), warn);
  }

  /** From here on, the VM's process tells whether it runs. */
  settle({ id, config }: Guest): Promise<void> {
    return this.activity.track(id, () => {
      if (this.#starting.get(id) === config.vmid) this.#starting.delete(id);
    });
  }

  isStarting(uuid: string): boolean {
    return this.#starting.get(uuid) !== undefined;
  }

  force({ config }: Guest): void {
    this.#agent.gate.force(config.vmid);
  }

  /**
   * Serves a VM of this node. Only the node that has a VM's file can run it, so it takes the VM from any other node of its cluster.
   *
   * @param resumes whether its guest resumes from hibernation
   */
  async start(guest: Guest, cluster: Cluster, resumes = false): Promise<Served> {
    const { takeovers } = this;
    const { id, config, twins } = guest;
    if (twins.length > 0) refuseTwinAmong(guest, await takeovers.claimants(id, cluster));
    const served = await this.#take(guest, cluster, { resumes, loan: await takeovers.loanFor(id, config, cluster) });
    if (twins.length > 0) refuseTwinAmong(guest, await takeovers.withdrawFromTwins(id, config.vmid, cluster));
    // This VM can run without an offer. The next pass tries again, and reports the error.
    await takeovers.update(id, config.vmid, cluster, true).catch(() => undefined);
    return served;
  }

  /** Repeats the request for a start that the service has missed. */
  async register(guest: Guest, cluster: Cluster): Promise<void> {
    await this.#take(guest, cluster, { resumes: false });
  }

  async #take(
    guest: Guest,
    cluster: Cluster,
    options: { resumes: boolean; loan?: OfferedLoan | undefined },
  ): Promise<Served> {
    const { node, nodes, isQuorate } = cluster;
    const agent = this.#agent;
    if (agent.vms.get(guest.id)?.state === 'incoming') await agent.vms.stopped(guest.id);
    try {
      return await agent.starts.start(guest, { takesOver: this.#agent.gate.isForced(guest.config.vmid), ...options });
    } catch (error) {
      if (!(error instanceof ApiError) || error.code !== 'host_mismatch') throw error;
      if (!isQuorate || !nodes.some((each) => hostOf(each, cluster, agent.settings) === error.details.host))
        throw error;
      // #asStart has looked for the processes of the twins on this node.
      const twin = guest.twins.find((each) => each.node !== node);
      if (twin && !(await this.takeovers.hasClaimed(guest.id, guest.config.vmid, cluster))) {
        // The holder's offer shows that this VM ran there last, and the claim keeps the twins from starting meanwhile.
        const { loan } = options;
        if (!loan || loan.lender !== error.details.host) throw twinError(guest, twin);
        await agent.records.lock(guest.id, () => loan.claim());
      }
      return agent.starts.start(guest, { takesOver: true, ...options });
    }
  }

  #forceStart(guest: Guest, cluster: Cluster, resumes: boolean): Promise<Served> {
    return this.activity.track(guest.id, async () => {
      this.#starting.set(guest.id, guest.config.vmid);
      if (this.#agent.vms.get(guest.id)?.state === 'incoming') await this.#agent.vms.stopped(guest.id);
      const loan = await this.takeovers.loanFor(guest.id, guest.config, cluster);
      const served = await this.#agent.starts.start(guest, { force: true, resumes, loan });
      if (guest.twins.length > 0) await this.takeovers.withdrawFromTwins(guest.id, guest.config.vmid, cluster);
      return served;
    });
  }

  /** A VM with its NICs named as in Proxmox. A NIC that has changed its bridge or VLAN may still have addresses in the former one. */
  #withDevices(vm: Vm, guest: Guest): Vm {
    const nics = guest.nics.flatMap(({ device, mac, binding }) =>
      vm.nics
        .filter((nic) => nic.mac === mac)
        .map((nic) => {
          const addresses = nic.addresses.filter((address) => this.#agent.book.isInBinding(binding, address));
          return { ...nic, name: device, addresses };
        }),
    );
    return { ...vm, nics };
  }

  /** Keeps twins from running on this node at once. The service does that between nodes. */
  #asStart(guest: Guest, serve: () => Promise<Served>): Promise<Served> {
    const { id, config, twins } = guest;
    return this.activity.track(id, async () => {
      const starting = twins.find(({ vmid }) => vmid === this.#starting.get(id));
      if (starting) throw twinError(guest, starting);
      this.#starting.set(id, config.vmid);
      try {
        const processes = twins.length > 0 ? await this.#files.processes() : [];
        const running = twins.find(({ vmid }) => processes.some((each) => each.vmid === vmid));
        if (running) throw twinError(guest, running);
        return await serve();
      } catch (error) {
        this.#starting.delete(id);
        throw error;
      }
    });
  }
}

function refuseTwinAmong(guest: Guest, vmids: readonly string[]): void {
  const twin = guest.twins.find(({ vmid }) => vmids.includes(vmid));
  if (twin) throw twinError(guest, twin);
}

export function twinError({ config }: Guest, { vmid, node }: VmConfig): Error {
  const text =
    `VM ${vmid} on ${node} has the same UUID as VM ${config.vmid}, and may be using its addresses. ` +
    `Destroy one of the two, or give the copy new MACs and a new UUID with: ${newUuid('VMID')}`;
  return new Error(text);
}

function newUuid(vmid: string): string {
  return `qm set ${vmid} --smbios1 uuid=$(cat /proc/sys/kernel/random/uuid)`;
}
