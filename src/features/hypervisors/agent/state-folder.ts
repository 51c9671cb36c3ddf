import { createHash } from 'node:crypto';
import { closeSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { NamedAddress } from '../../../api/values/name-blocks.ts';
import type { ServedNetwork } from '../../../api/schemas/hosts.ts';
import type { TextLog } from '../../../base/text-log.ts';
import { PoolError } from '../../../base/errors.ts';
import { lockFolder, syncFolder, unwritableText } from '../../../base/process/folder.ts';
import { replaceFile } from '../../../base/process/replace-file.ts';
import { isUuid } from '../../../base/uuid.ts';
import type { VmRecord } from './record.ts';
import { formatFile, parseFile, READERS } from './state-files.ts';
import { asOutdated } from './transitions.ts';

/** Everything that the agent and its hooks keep in the state folder. */
export const STATE_FILES = {
  machine: 'machine.json',
  networks: 'networks.json',
  /** The nodes that the agent has learned from the service; see nodes.ts. */
  nodes: 'nodes.json',
  /** The highest rank of a recovered service that the agent has seen; see successor.ts. */
  successor: 'successor.json',
  /** How far the service's data had come; see notes.ts. */
  notes: 'notes.json',
  /** The addresses that VMs have lost to others; see lost-addresses.ts. */
  lost: 'lost.json',
  /** A folder with ID.json for each VM, or ID.old; see {@link StateFolder.setOutdated}. */
  vms: 'vms',
  /** A folder in which the hook leaves an empty file, named by UUID, for each forced start that the agent has not served. */
  forced: 'forced',
  /** A folder in which the hook notes the stops that it could not report; see libvirt/missed-stops.ts. */
  stopped: 'stopped',
  /** The boot ID with which the agent has run last; see libvirt/last-boot.ts. */
  boot: 'boot',
  /** The list of dnsmasq folders and pid files for the hooks; see hooks/dhcp-servers.ts. */
  dhcpServers: 'dhcp-servers',
  /** A marker that the agent has used nftables; see filter/open-table.ts. */
  filter: 'filter',
} as const;

/** A file name has at most 255 bytes. */
const MAX_STEM = 255 - '.json.tmp'.length;

/** The cached networks and DNS names, which dnsmasq serves in addition to the VMs of this host. */
export interface SavedNetworks {
  /** The networks of each binding, keyed by its dnsmasq folder. */
  readonly networks: Readonly<Record<string, readonly ServedNetwork[]>>;
  /** DNS names by VRF and address. */
  readonly names: readonly (readonly [key: string, name: string])[];
  /** The addresses that have aliases. */
  readonly aliased?: readonly NamedAddress[];
}

/** The machine that the cache belongs to. */
export interface CacheOwner {
  readonly machine: readonly string[];
  /** Whether the service has said that another machine is this host. */
  readonly isRefused: boolean;
  /** Whether an operator has accepted this machine with `ippool force --new-hardware`, and the service has not accepted it yet. */
  readonly isVouched?: true;
}

/** The notes of one service. */
export interface SavedNotes {
  /** See `connectionOf` in successor.ts. */
  readonly connection: string;
  readonly notes: readonly string[];
}

/** An address that the pool has taken from a VM without a hold. */
export interface LostAddress {
  /** The VM's ID. */
  readonly id: string;
  readonly hostname?: string | undefined;
  readonly vrf: string;
  readonly ip: string;
  readonly mac: string;
  /** Whether the VM's guest may still use the address. */
  readonly isInUse: boolean;
  /** The address that the NIC has received instead. */
  readonly replacement?: string | undefined;
  /** The time of the last change, in milliseconds since 1970. */
  readonly at: number;
}

/** What the agent needs of its state folder. */
export type AgentFolder = Pick<StateFolder, keyof StateFolder>;

/**
 * Stores the agent's cache on disk, so that the agent works while the service is unreachable. Each file is replaced atomically and durably.
 */
export class StateFolder {
  readonly #dir: string;
  readonly #lock: number;
  readonly #log: TextLog;
  /** The VMs whose files have the extension .old. */
  readonly #outdated = new Set<string>();

  private constructor(dir: string, lock: number, log: TextLog) {
    this.#dir = dir;
    this.#lock = lock;
    this.#log = log;
  }

  /** Creates the folder and locks it. @throws PoolError `usage`, `data_locked` */
  static async open(dir: string, log: TextLog): Promise<StateFolder> {
    const lock = await lockFolder(dir, {
      create: () => mkdirSync(join(dir, STATE_FILES.vms), { recursive: true, mode: 0o700 }),
      unusable: (cause) => new PoolError('usage', unwritable(dir, cause), { field: 'state_dir' }, cause),
      locked: () => new PoolError('data_locked', `Another agent uses ${dir}. Stop it, or use another state folder`),
    });
    return new StateFolder(dir, lock, log);
  }

  readVms(): VmRecord[] {
    const names = new Set(readdirSync(join(this.#dir, STATE_FILES.vms)));
    return [...names].flatMap((name) => {
      const isOutdated = name.endsWith('.old') && !names.has(name.replace(/old$/, 'json'));
      if (!isOutdated && !name.endsWith('.json')) return [];
      const record = this.#read(join(STATE_FILES.vms, name), 'vm') as VmRecord | undefined;
      if (!record || !isOutdated) return record ?? [];
      this.#outdated.add(record.id);
      return asOutdated(record);
    });
  }

  readNetworks(): SavedNetworks | undefined {
    return this.#read(STATE_FILES.networks, 'networks') as SavedNetworks | undefined;
  }

  readOwner(): CacheOwner | undefined {
    return this.#read(STATE_FILES.machine, 'owner') as CacheOwner | undefined;
  }

  /** Only one call may run at a time. @throws Error with the remedy */
  writeOwner(owner: CacheOwner): Promise<void> {
    return this.#write(STATE_FILES.machine, owner);
  }

  /** Only one call for a VM may run at a time. @param record undefined: forget the VM @throws Error with the remedy */
  async writeVm(id: string, record: VmRecord | undefined): Promise<void> {
    await this.#write(fileOf(id, 'json'), record);
    if (this.#outdated.delete(id) || !record) await this.#write(fileOf(id, 'old'), undefined);
  }

  /**
   * Marks a VM's file as outdated after a failed write, or removes that mark. With the mark, the next run of the agent does not start the
   * VM without the service. This only renames the file, which needs no free space. If even that fails, nothing more can be done.
   */
  async setOutdated(id: string, isOutdated: boolean): Promise<void> {
    if (isOutdated === this.#outdated.has(id)) return;
    const current = join(this.#dir, fileOf(id, 'json'));
    const old = join(this.#dir, fileOf(id, 'old'));
    try {
      await (isOutdated ? rename(current, old) : rename(old, current));
      if (isOutdated) this.#outdated.add(id);
      else this.#outdated.delete(id);
      await syncFolder(dirname(current));
    } catch {
      // The failed write is reported already.
    }
  }

  /** Only one call may run at a time. @throws Error with the remedy */
  writeNetworks(networks: SavedNetworks): Promise<void> {
    return this.#write(STATE_FILES.networks, networks);
  }

  readNotes(): SavedNotes | undefined {
    return this.#read(STATE_FILES.notes, 'notes') as SavedNotes | undefined;
  }

  /** Only one call may run at a time. @throws Error with the remedy */
  writeNotes(notes: SavedNotes): Promise<void> {
    return this.#write(STATE_FILES.notes, notes);
  }

  readLost(): readonly LostAddress[] | undefined {
    const advice = 'Delete the file; earlier lines of this log name the VMs that have lost addresses';
    return this.#read(STATE_FILES.lost, 'lost', advice) as LostAddress[] | undefined;
  }

  /** Only one call may run at a time. @throws Error with the remedy */
  writeLost(lost: readonly LostAddress[]): Promise<void> {
    return this.#write(STATE_FILES.lost, lost.length > 0 ? lost : undefined);
  }

  /** Lists the forced starts that the hook has noted. `at` is in milliseconds since 1970. */
  readForced(): { readonly id: string; readonly at: number }[] {
    const dir = join(this.#dir, STATE_FILES.forced);
    const ids = existsSync(dir) ? readdirSync(dir).filter(isUuid) : [];
    return ids.map((id) => ({ id, at: statSync(join(dir, id)).mtime.getTime() }));
  }

  /** @throws Error with the remedy */
  removeForced(id: string): Promise<void> {
    return this.#write(join(STATE_FILES.forced, id), undefined);
  }

  close(): void {
    closeSync(this.#lock);
  }

  /**
   * Reads a file, or returns undefined if it is missing or damaged. The agent gets its cache from the service and the hypervisor again.
   *
   * @param advice ends the warning about a damaged file
   */
  #read(
    name: string,
    kind: keyof typeof READERS,
    advice = 'The agent restores its content when it reaches the service',
  ): unknown {
    const path = join(this.#dir, name);
    try {
      return parseFile(readFileSync(path, 'utf8'), READERS[kind]);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') {
        this.#log.warn(`Ignoring ${path}: ${(error as Error).message}. ${advice}`);
      }
      return undefined;
    }
  }

  async #write(name: string, content: object | undefined): Promise<void> {
    const path = join(this.#dir, name);
    try {
      if (content) await replaceFile(path, formatFile(content));
      else await rm(path, { force: true });
      await syncFolder(dirname(path));
    } catch (cause) {
      throw new PoolError('data_io', unwritable(this.#dir, cause), {}, cause);
    }
  }
}

function fileOf(id: string, extension: 'json' | 'old'): string {
  return join(STATE_FILES.vms, `${stemOf(id)}.${extension}`);
}

/** Returns the name of a VM's file, without the extension. A shortened name cannot collide, because no encoded ID contains a plus sign. */
function stemOf(id: string): string {
  const encoded = encodeURIComponent(id);
  if (encoded.length <= MAX_STEM) return encoded;
  return `${encoded.slice(0, 100)}+${createHash('sha256').update(id).digest('hex')}`;
}

function unwritable(dir: string, cause: unknown): string {
  return unwritableText('the state of the agent', dir, cause);
}
