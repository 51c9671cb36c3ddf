import { Mutex } from 'async-mutex';
import { isSameMachine } from '../../../api/values/machine.ts';
import type { AgentFolder, CacheOwner } from './state-folder.ts';

/**
 * Knows whether the cache belongs to this machine. A clone has a copy of another machine's cache, and must neither start the VMs in it
 * nor answer their DHCP requests.
 */
export class Ownership {
  readonly #folder: AgentFolder;
  readonly #machine: readonly string[];
  readonly #onChange: (isForeign: boolean) => void;
  readonly #writing = new Mutex();
  #saved: CacheOwner | undefined;
  #isForeign = false;
  #isVouched = false;

  private constructor(folder: AgentFolder, machine: readonly string[], onChange: (isForeign: boolean) => void) {
    this.#folder = folder;
    this.#machine = machine;
    this.#onChange = onChange;
  }

  /** Reads the owner of the state folder. A folder without an owner is assigned to this machine. @throws PoolError `data_io` */
  static async open(
    folder: AgentFolder,
    machine: readonly string[],
    onChange: (isForeign: boolean) => void,
  ): Promise<Ownership> {
    const ownership = new Ownership(folder, machine, onChange);
    const saved = (ownership.#saved = folder.readOwner());
    if (saved) {
      const isComparable = saved.machine.length > 0 && machine.length > 0;
      ownership.#set(saved.isRefused || (isComparable && !isSameMachine(saved.machine, machine)));
      ownership.#isVouched = saved.isVouched === true && !ownership.#isForeign;
    } else {
      await ownership.#save({ isRefused: false });
    }
    return ownership;
  }

  get isForeign(): boolean {
    return this.#isForeign;
  }

  /** Whether an operator has allowed the cache to be used, although the service considers another machine to be this host. */
  get isVouched(): boolean {
    return this.#isVouched;
  }

  /** Records an operator's confirmation that this machine, and no other, is the host. @throws PoolError `data_io` */
  async vouch(): Promise<void> {
    this.#isVouched = true;
    try {
      await this.#save({ isRefused: false, isVouched: true });
    } catch (error) {
      this.#isVouched = false;
      throw error;
    }
    this.#set(false);
  }

  /**
   * Records whether the service accepts this machine as the host, or refuses it. A refusal is ignored while {@link isVouched} is true. A
   * failed write is retried after the next report.
   */
  async decide({ isRefused }: Pick<CacheOwner, 'isRefused'>): Promise<void> {
    if (isRefused && this.#isVouched) return;
    this.#isVouched = false;
    this.#set(isRefused);
    await this.#save({ isRefused }).catch(() => undefined);
  }

  #save(verdict: Omit<CacheOwner, 'machine'>): Promise<void> {
    return this.#writing.runExclusive(async () => {
      const machine = this.#machine.length > 0 ? this.#machine : (this.#saved?.machine ?? []);
      const owner = { machine, ...verdict };
      if (JSON.stringify(owner) !== JSON.stringify(this.#saved)) await this.#folder.writeOwner(owner);
      this.#saved = owner;
    });
  }

  #set(isForeign: boolean): void {
    if (isForeign === this.#isForeign) return;
    this.#isForeign = isForeign;
    this.#onChange(isForeign);
  }
}
