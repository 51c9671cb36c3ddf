import { Mutex } from 'async-mutex';
import { within } from '../timing/retry.ts';

/** How long the start of a VM waits for nft; milliseconds. */
const PATIENCE_MS = 3000;

/** Runs the calls of nft for one table, one at a time, and remembers whether the last write has failed. */
export class NftQueue {
  readonly #write: () => Promise<string | undefined>;
  readonly #warn: (problem: string) => void;
  readonly #mutex = new Mutex();
  #nextWrite: Promise<void> | undefined;
  #problem: string | undefined;

  /**
   * @param write writes the current rules to the kernel. If that fails, it resolves with the problem
   * @param warn is called with a problem, unless the previous write had the same one
   */
  constructor(write: () => Promise<string | undefined>, warn: (problem: string) => void) {
    this.#write = write;
    this.#warn = warn;
  }

  /** Why the last write has failed. */
  get problem(): string | undefined {
    return this.#problem;
  }

  get isBusy(): boolean {
    return this.#mutex.isLocked();
  }

  /** Writes the rules. Calls that arrive during a write share the next write. */
  write(): Promise<void> {
    return (this.#nextWrite ??= this.#mutex.runExclusive(async () => {
      this.#nextWrite = undefined;
      const problem = await this.#write();
      if (problem !== undefined && problem !== this.#problem) this.#warn(problem);
      this.#problem = problem;
    }));
  }

  /** Like {@link write}, but stops waiting after a few seconds, so that a slow nft does not keep a VM from starting. */
  writeForStart(): Promise<void> {
    const written = this.write();
    return within(
      PATIENCE_MS,
      () => written,
      () => undefined,
    );
  }

  /** Runs other work on the table between two writes. */
  run<T>(work: () => Promise<T>): Promise<T> {
    return this.#mutex.runExclusive(work);
  }

  /** Resolves when no nft is running. */
  idle(): Promise<void> {
    return this.#mutex.waitForUnlock();
  }
}
