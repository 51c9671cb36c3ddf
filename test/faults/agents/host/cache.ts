import type { VmRecord } from '../../../../src/features/hypervisors/agent/record.ts';
import type {
  AgentFolder,
  CacheOwner,
  SavedNetworks,
  SavedNotes,
} from '../../../../src/features/hypervisors/agent/state-folder.ts';
import { asOutdated } from '../../../../src/features/hypervisors/agent/transitions.ts';
import { PoolError } from '../../../../src/base/errors.ts';

/** The state folder of an agent. */
export class Cache {
  /** The markers that the hook leaves for a stop which it could not report. */
  readonly stopped = new Set<string>();
  /** The notes that it leaves for a forced start which the agent has not served, each with its time. */
  readonly forced = new Map<string, number>();
  /** The hook leaves no marker unless the folder exists. */
  exists = false;
  bootId: string | undefined;
  /** Files can still be renamed and removed, and empty ones created. */
  isFull = false;
  readonly #outdated = new Set<string>();
  readonly #files = new Map<string, string>();
  /** By their text. The checks read the same records after every commit. */
  readonly #parsed = new Map<string, VmRecord>();

  copy(): Cache {
    const copy = new Cache();
    copy.exists = this.exists;
    copy.bootId = this.bootId;
    for (const [name, text] of this.#files) copy.#files.set(name, text);
    for (const name of this.#outdated) copy.#outdated.add(name);
    for (const uuid of this.stopped) copy.stopped.add(uuid);
    for (const [uuid, at] of this.forced) copy.forced.set(uuid, at);
    return copy;
  }

  recordOf(uuid: string): VmRecord | undefined {
    const text = this.#files.get(`vms/${uuid}`);
    if (text === undefined) return undefined;
    if (!this.#parsed.has(text)) this.#parsed.set(text, JSON.parse(text) as VmRecord);
    return this.#parsed.get(text);
  }

  /** @param durably takes the time of a write, during which the agent may crash */
  open(durably: (write: () => void) => Promise<void>): AgentFolder {
    this.exists = true;
    const write = async (name: string, content: object | undefined) => {
      const text = content && JSON.stringify(content);
      if (text !== undefined && this.isFull) throw new PoolError('data_io', 'The disk is full');
      await durably(() => {
        this.#outdated.delete(name);
        if (text === undefined) this.#files.delete(name);
        else this.#files.set(name, text);
      });
    };
    const readVm = (name: string) => {
      const record = this.#read<VmRecord>(name)!;
      return this.#outdated.has(name) ? asOutdated(record) : record;
    };
    return {
      readVms: () => [...this.#files.keys()].filter((name) => name.startsWith('vms/')).map(readVm),
      setOutdated: async (id, isOutdated) => {
        const name = `vms/${id}`;
        if (isOutdated !== this.#outdated.has(name)) {
          await durably(() => (isOutdated ? this.#outdated.add(name) : this.#outdated.delete(name)));
        }
      },
      readNetworks: () => this.#read<SavedNetworks>('networks'),
      readOwner: () => this.#read<CacheOwner>('machine'),
      writeVm: (id, record) => write(`vms/${id}`, record),
      writeNetworks: (networks) => write('networks', networks),
      writeOwner: (owner) => write('machine', owner),
      readNotes: () => this.#read<SavedNotes>('notes'),
      writeNotes: (notes) => write('notes', notes),
      readLost: () => undefined,
      writeLost: async () => undefined,
      readForced: () => [...this.forced].map(([id, at]) => ({ id, at })),
      removeForced: (id) => durably(() => this.forced.delete(id)),
      close: () => undefined,
    };
  }

  #read<T>(name: string): T | undefined {
    const text = this.#files.get(name);
    return text === undefined ? undefined : (JSON.parse(text) as T);
  }
}
