import { PoolError } from '../../../base/errors.ts';
import { unitText, type CommitUnit } from './record.ts';

/** A commit of this node that is waiting for its outcome. Its promise settles only once. */
export class Commit {
  readonly unit: CommitUnit;
  readonly text: string;
  /** When the commit was queued, in milliseconds on a monotonic clock. */
  readonly since: number;
  readonly #outcome = Promise.withResolvers<void>();
  readonly settled = this.#outcome.promise;
  isSettled = false;

  /** @throws PoolError `commit_too_large` */
  constructor(unit: CommitUnit, since: number) {
    this.unit = unit;
    this.text = unitText(unit);
    this.since = since;
  }

  resolve(): void {
    this.isSettled = true;
    this.#outcome.resolve();
  }

  /** @param error defaults to `conflict`, which means that another node's change came first */
  reject(error = new PoolError('conflict', 'Another node made a conflicting change first: nothing was changed')): void {
    this.isSettled = true;
    this.#outcome.reject(error);
  }
}
