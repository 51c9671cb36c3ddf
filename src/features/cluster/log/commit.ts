import { PoolError } from '../../../base/errors.ts';
import { unitText, type CommitUnit } from './record.ts';

/** A commit of this node that is waiting for its outcome. Its promise settles only once. */
export class Commit {
  readonly unit: CommitUnit;
  readonly text: string;
  /** When the commit was queued, in milliseconds on a monotonic clock. */
  readonly since: number;
  readonly settled: Promise<void>;
  isSettled = false;
  #resolve: () => void = () => undefined;
  #reject: (error: PoolError) => void = () => undefined;

  /** @throws PoolError `commit_too_large` */
  constructor(unit: CommitUnit, since: number) {
    this.unit = unit;
    this.text = unitText(unit);
    this.since = since;
    this.settled = new Promise((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  resolve(): void {
    this.isSettled = true;
    this.#resolve();
  }

  /** @param error defaults to `conflict`, which means that another node's change came first */
  reject(error = new PoolError('conflict', 'Another node made a conflicting change first: nothing was changed')): void {
    this.isSettled = true;
    this.#reject(error);
  }
}
