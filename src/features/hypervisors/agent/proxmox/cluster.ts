import { createReadStream, existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { parseConfig, type VmConfig } from './config.ts';
import { ifPresent, ifPresentSync, readToEnd } from './reads.ts';
import { SharedFiles } from './shared-files.ts';
import { Vlans } from './vlans.ts';

export const NO_QUORUM = 'This node has no quorum. See: pvecm status';

/** A cluster as one node sees it. A single node counts as a cluster. */
export interface ProxmoxMembership {
  /** The name of this node. */
  readonly node: string;
  /** The names of the cluster's members. A removed node is not listed, although its folder stays in /etc/pve/nodes. */
  readonly nodes: readonly string[];
  /** Whether this node has quorum. Without it, other nodes may have changed any VM. */
  readonly isQuorate: boolean;
}

/** The VMs and containers of a cluster at one moment. */
export interface ProxmoxCluster extends ProxmoxMembership {
  readonly vms: readonly VmConfig[];
  /** When pmxcfs (the cluster file system at /etc/pve) started on this node, and how often the files of guests have changed since. */
  readonly revision?: { readonly starttime: number; readonly changes: number };
}

/** A guest that runs on this node. It may be paused, or still receiving a migration. */
export interface Process {
  readonly vmid: string;
  /** The SMBIOS UUID with which QEMU was started. */
  readonly uuid: string | undefined;
}

interface VmList {
  readonly version: number;
  readonly ids?: Readonly<Record<string, { readonly node: string; readonly type: string; readonly version: number }>>;
}

interface Members {
  readonly nodename: string;
  /** Missing on a single node. */
  readonly nodelist?: Readonly<Record<string, { readonly online?: number }>>;
}

const ATTEMPTS = 5;
const PARALLEL_READS = 32;
const PID_FILES = 'run/qemu-server';
/** The applied configuration of Proxmox's software-defined networks. */
const SDN = 'etc/pve/sdn/.running-config';
/** The cgroup folders that have a subfolder for every running container, in cgroup v2 and in the legacy hierarchy. */
const CGROUPS = ['sys/fs/cgroup/lxc', 'sys/fs/cgroup/pids/lxc'] as const;

/** Reads the files of Proxmox. It never runs `qm`, which takes a second and may wait for the lock that a hookscript holds. */
export class ProxmoxFiles {
  readonly shared: SharedFiles;
  readonly #root: string;
  /** The parsed files, keyed by the start time of pmxcfs, the VMID, and the version of the file. */
  #cache = new Map<string, VmConfig>();
  #sdn = '';
  #vlans = this.#vlansIn('');

  constructor(root = '/') {
    this.#root = root;
    this.shared = new SharedFiles(root);
  }

  /** The VLAN mapping, as of the last call of {@link cluster}. */
  get vlans(): Vlans {
    return this.#vlans;
  }

  /** @throws Error unless every VM has been read: a missing one would look deleted */
  async cluster(): Promise<ProxmoxCluster> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#readCluster();
      } catch (cause) {
        if (attempt < ATTEMPTS) continue;
        const text = `Cannot read the VMs in /etc/pve (${(cause as Error).message}). See: systemctl status pve-cluster`;
        throw new Error(text, { cause });
      }
    }
  }

  /** Reads the file of a VM as it is now. It uses a stream for the same reason as {@link readToEnd}. */
  readVmFile({ node, vmid }: VmConfig): Promise<Buffer> {
    return buffer(createReadStream(join(this.#root, `etc/pve/nodes/${node}/qemu-server/${vmid}.conf`)));
  }

  async membership(): Promise<ProxmoxMembership> {
    const isQuorate = await this.#isQuorate();
    const { nodename: node, nodelist } = await this.#members();
    return { node, nodes: nodelist ? Object.keys(nodelist) : [node], isQuorate };
  }

  /**
   * Returns a string that changes when a guest's file changes, or a guest starts or stops. Its cost is a few system calls, regardless of
   * the number of guests.
   */
  async fingerprint(): Promise<string> {
    // pmxcfs counts the changes of all guests' files in `vmlist`, and those of the members in `clinfo`. Other numbers change all the time.
    const {
      starttime,
      clinfo,
      vmlist = await readFile(join(this.#root, 'etc/pve/.vmlist'), 'utf8'),
    } = JSON.parse(await readFile(join(this.#root, 'etc/pve/.version'), 'utf8')) as {
      starttime: number;
      clinfo?: number;
      vmlist?: number | string;
    };
    const pidFiles = statSync(join(this.#root, PID_FILES), { throwIfNoEntry: false });
    const sdn = await ifPresent(stat(join(this.#root, SDN)));
    const pve = [starttime, vmlist, clinfo, await this.#isQuorate(), sdn?.mtimeMs, sdn?.size];
    return JSON.stringify([pve, pidFiles?.mtimeMs, this.#cgroups()]);
  }

  async processes(): Promise<Process[]> {
    return [...(await this.#qemuProcesses()), ...this.#containers()];
  }

  /** The VMIDs that run in the cluster. For other nodes, this is what their pvestatd has announced, which it does every ten seconds. */
  async runningIn({ node, vms }: ProxmoxCluster): Promise<Set<string>> {
    const { nodelist = {} } = await this.#members();
    // A guest's line in .rrd begins with its VMID and its uptime, which is 0 unless it runs. The line stays for five minutes after the
    // guest's node has failed, so only nodes that are online count.
    const lines = ((await ifPresent(readToEnd(join(this.#root, 'etc/pve/.rrd')))) ?? '').split('\n');
    const announced = new Set(lines.map((line) => /^pve[\w.-]*-vm[\w.-]*\/(\d+):[1-9]/.exec(line)?.[1]));
    const remote = vms.filter((vm) => vm.node !== node && nodelist[vm.node]?.online === 1 && announced.has(vm.vmid));
    return new Set([...remote, ...(await this.processes())].map(({ vmid }) => vmid));
  }

  async #members(): Promise<Members> {
    return JSON.parse(await readFile(join(this.#root, 'etc/pve/.members'), 'utf8')) as Members;
  }

  /** Without quorum, pmxcfs shows its folders as read-only. */
  async #isQuorate(): Promise<boolean> {
    return ((await stat(join(this.#root, 'etc/pve/nodes'))).mode & 0o200) !== 0;
  }

  async #readSdn(): Promise<string> {
    return (await ifPresent(readToEnd(join(this.#root, SDN)))) ?? '';
  }

  /** A missing bridge counts as VLAN-aware, so that its guests keep their addresses while the network is being reloaded. */
  #vlansIn(sdn: string): Vlans {
    return new Vlans(sdn, (bridge) => {
      const folder = join(this.#root, 'sys/class/net', bridge);
      const setting = ifPresentSync(() => readFileSync(join(folder, 'bridge/vlan_filtering'), 'utf8'));
      return setting === undefined ? !existsSync(folder) : setting.trim() === '1';
    });
  }

  #cgroups(): { folder: string; names: string[] } {
    for (const folder of CGROUPS.map((each) => join(this.#root, each))) {
      const names = ifPresentSync(() => readdirSync(folder));
      if (names) return { folder, names };
    }
    return { folder: '', names: [] };
  }

  #containers(): Process[] {
    const { folder, names } = this.#cgroups();
    const processes: Process[] = [];
    for (const vmid of names.filter((name) => /^\d+$/.test(name))) {
      // After a crash, the empty cgroup stays until the next start.
      const events = ifPresentSync(() => readFileSync(join(folder, vmid, 'cgroup.events'), 'utf8')) ?? '';
      if (!events.includes('populated 0')) processes.push({ vmid, uuid: undefined });
    }
    return processes;
  }

  async #qemuProcesses(): Promise<Process[]> {
    const all = ifPresentSync(() => readdirSync(join(this.#root, PID_FILES))) ?? [];
    const names = all.filter((name) => /^\d+\.pid$/.test(name));
    const processes: (Process | undefined)[] = [];
    while (names.length > 0) {
      processes.push(...(await Promise.all(names.splice(0, PARALLEL_READS).map((name) => this.#qemuOf(name)))));
    }
    return processes.filter((each) => each !== undefined);
  }

  /** Returns the running QEMU process of a pid file, if there is one. @param name the name of the pid file */
  async #qemuOf(name: string): Promise<Process | undefined> {
    const pid = Number(ifPresentSync(() => readFileSync(join(this.#root, PID_FILES, name), 'utf8')));
    const args = (await ifPresent(readFile(join(this.#root, `proc/${pid}/cmdline`), 'utf8'))) ?? '';
    // After a crash the file stays, and another process may get the same PID.
    if (!args.includes(`/qemu-server/${name}\0`)) return undefined;
    // Remove doubled commas, which escape a comma in the user-defined fields, so that such text is not mistaken for the UUID field.
    const fields = /\0-smbios\0type=1([^\0]*)/.exec(args)?.[1]?.replaceAll(',,', '') ?? '';
    return { vmid: basename(name, '.pid'), uuid: /,uuid=([\da-f-]{36})/i.exec(fields)?.[1]?.toLowerCase() };
  }

  async #readCluster(): Promise<ProxmoxCluster> {
    const read = (name: string) => readFile(join(this.#root, 'etc/pve', name), 'utf8');
    const { starttime } = JSON.parse(await read('.version')) as { starttime: number };
    const list = await read('.vmlist');
    const { version: changes, ids = {} } = JSON.parse(list) as VmList;

    const sdn = await this.#readSdn();
    // A change of the vnets affects NICs even if their guests' files have not changed, so the cache is cleared.
    if (sdn !== this.#sdn) {
      this.#sdn = sdn;
      this.#vlans = this.#vlansIn(sdn);
      this.#cache = new Map<string, VmConfig>();
    }

    const vms = new Map<string, VmConfig>();
    for (const [vmid, { node, type, version }] of Object.entries(ids)) {
      if (type !== 'qemu' && type !== 'lxc') continue;
      const [kind, folder] = type === 'qemu' ? (['VM', 'qemu-server'] as const) : (['container', 'lxc'] as const);
      const key = `${starttime} ${vmid} ${version}`;
      const file = join(this.#root, `etc/pve/nodes/${node}/${folder}/${vmid}.conf`);
      const vm = this.#cache.get(key) ?? { vmid, node, ...parseConfig(await readToEnd(file), kind) };
      this.#cache.set(key, vm);
      vms.set(key, vm);
    }

    const membership = await this.membership();
    // Read the list again: a VM that moves to another node is briefly missing from it, and the first read can be a second old.
    if ((await read('.vmlist')) !== list) throw new Error('they keep changing');
    this.#cache = vms;
    return { ...membership, vms: [...vms.values()], revision: { starttime, changes } };
  }
}

/** The name under which the agent of a node registers. All nodes add the same domain, if any, to their names. */
export function nodeHostName(node: string, own: ProxmoxMembership, { host }: { readonly host: string }): string {
  return node + host.slice(own.node.length);
}
