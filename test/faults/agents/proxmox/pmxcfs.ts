import type { Process, Stage } from '../stage.ts';

type Files = ReadonlyMap<string, string>;

/** The versions of /etc/pve, in the one order in which all nodes apply them. */
export type History = { readonly at: number; readonly files: Files }[];

/** /etc/pve on one node. Reads may lag behind the other nodes, but a write returns only after all earlier ones have been applied. */
export class Replica {
  isQuorate = true;
  readonly #stage: Stage;
  readonly #history: History;
  readonly #lagMs: number;
  #applied = 0;

  constructor(stage: Stage, history: History) {
    this.#stage = stage;
    this.#history = history;
    this.#lagMs = stage.random.pick([0, 20, 400]);
  }

  get files(): Files {
    const isDue = (index: number) => (this.#history[index]?.at ?? Infinity) + this.#lagMs <= this.#stage.time.now;
    while (this.isQuorate && isDue(this.#applied + 1)) this.#applied++;
    return this.#history[this.#applied]!.files;
  }

  /** @param text undefined: remove the file */
  write(path: string, text: string | undefined): void {
    if (!this.isQuorate) throw new Error(`EACCES: ${path}`);
    const files = new Map(this.#history.at(-1)!.files);
    if (text === undefined) files.delete(path);
    else files.set(path, text);
    this.#applied = this.#history.push({ at: this.#stage.time.now, files }) - 1;
    this.#stage.note('detail', `/etc/pve: ${path} is ${text === undefined ? 'removed' : 'written'}`);
  }

  /** What an agent gets instead of src/features/hypervisors/agent/proxmox/shared-files.ts. */
  sharedFor(process: Process) {
    const slowly = async <T>(work: () => T) => {
      await this.#stage.wait(this.#stage.between(1, 10), process);
      return work();
    };
    const list = (folder: string) =>
      [...this.files.keys()].flatMap((path) => (path.startsWith(folder) ? path.slice(folder.length) : []));
    // The kernel looks a file up before it removes it.
    const remove = (path: string) => this.files.has(path) && this.write(path, undefined);
    return {
      list: (node: string, kind: string) => slowly(() => list(`${node}/${kind}/`)),
      read: (node: string, kind: string, id: string) => slowly(() => this.files.get(`${node}/${kind}/${id}`)),
      write: (node: string, kind: string, id: string, text: string) =>
        slowly(() => this.write(`${node}/${kind}/${id}`, text)),
      remove: (node: string, kind: string, id: string) => slowly(() => remove(`${node}/${kind}/${id}`)),
    };
  }
}
