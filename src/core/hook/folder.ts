// The files that a hook has named in one request, and the changes that the answer will order.
import { PoolError } from '../../base/errors.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { FileToSave, HookCall, SavedEntry } from './call.ts';
import { parseFileName, PENDING, type SavedAddress, shortBoot, vmOfFile } from './file-name.ts';

/** The cost of looking at one name, and of reading one file; see {@link TimeSlicer.isDue}. */
export const NAME_COST = 20;
export const CONTENT_COST = 100;

/** The most files that a call may name, in all and for one VM. They bound the memory and the time of a call. */
export const MAX_FILES = 50_000;
const MAX_FILES_OF_VM = 1000;

export interface SavedFile {
  readonly name: string;
  readonly vmId: string;
  /** Undefined for a file of release 1.2.0, which may have several addresses. */
  readonly address: SavedAddress | undefined;
  /** Whether the file is for an earlier boot. It is never offered, and only keeps the pool's record from being copied. */
  readonly isOutdated: boolean;
}

export class HookFolder {
  readonly call: HookCall;
  readonly boot: string;
  /** The VMs whose release is pending. */
  readonly ending = new Set<string>();
  /** The VMs that are recorded for another host. */
  readonly elsewhere = new Set<string>();
  readonly #byVm = new Map<string, Map<string, SavedFile>>();
  readonly #entries = new Map<string, readonly SavedEntry[]>();
  readonly #saves = new Map<string, FileToSave>();
  readonly #deletes = new Set<string>();

  private constructor(call: HookCall) {
    this.call = call;
    this.boot = shortBoot(call.bootId);
  }

  /** @throws PoolError `payload_too_large` */
  static async of(call: HookCall): Promise<HookFolder> {
    const folder = new HookFolder(call);
    const read = (name: string): void => {
      if (name.endsWith(PENDING)) folder.ending.add(vmOfFile(name));
      if (name.endsWith('.json') && folder.#add(name) > MAX_FILES_OF_VM) {
        throw tooManyFiles(call.folder, `${MAX_FILES_OF_VM} responses for ${vmOfFile(name)}`);
      }
    };
    await new TimeSlicer().each(call.names, read, NAME_COST);
    return folder;
  }

  /** The files as they will be after the changes so far. */
  get files(): SavedFile[] {
    return [...this.#byVm.values()].flatMap((files) => [...files.values()]);
  }

  /** @param vmId folded */
  filesOf(vmId: string): SavedFile[] {
    return [...(this.#byVm.get(vmId)?.values() ?? [])];
  }

  /** Returns no entries if the file is damaged, or if the hook has not sent it. */
  entriesOf({ name }: SavedFile): readonly SavedEntry[] {
    return this.#entries.getOrInsertComputed(name, () => this.call.entriesOf(name));
  }

  /** The number of changes so far. A file that replaces another counts once. */
  get changed(): number {
    return Math.max(this.#saves.size, this.#deletes.size);
  }

  get changes(): { saves: FileToSave[]; deletes: string[]; elsewhere: string[] } {
    return { saves: [...this.#saves.values()], deletes: [...this.#deletes], elsewhere: [...this.elsewhere] };
  }

  /** Whether a copy would leave the folder well below the limits. @param vmId folded */
  hasRoomFor(vmId: string): boolean {
    return this.call.names.length < MAX_FILES / 2 && (this.#byVm.get(vmId)?.size ?? 0) < MAX_FILES_OF_VM / 2;
  }

  save(file: FileToSave, entries?: readonly SavedEntry[]): void {
    this.#add(file.name);
    this.#saves.set(file.name, file);
    this.#deletes.delete(file.name);
    if (entries) this.#entries.set(file.name, entries);
  }

  delete({ name, vmId }: SavedFile): void {
    this.#byVm.get(vmId)?.delete(name);
    this.#saves.delete(name);
    this.#deletes.add(name);
  }

  /** Returns how many files the VM has. */
  #add(name: string): number {
    const vmId = vmOfFile(name);
    const address = parseFileName(name);
    const isOutdated = this.boot !== '' && (address?.boot ?? this.boot) !== this.boot;
    const files = this.#byVm.getOrInsertComputed(vmId, () => new Map());
    return files.set(name, { name, vmId, address, isOutdated }).size;
  }
}

/** @param limit such as `50000 files` */
export function tooManyFiles(folder: string, limit: string): PoolError {
  return new PoolError('payload_too_large', `${folder} has more than ${limit}: delete those that no VM needs`);
}
