import { PoolError } from '../../../base/errors.ts';

/** The maximum number of times that one change is decided while its commits keep losing races against other nodes. */
const MAX_ATTEMPTS = 16;

/** Means that a commit touched data that another commit of this process was changing. The other commit has ended when this is thrown. */
export class LocalConflict extends PoolError {
  constructor() {
    super('conflict', 'Another request has just changed the same data: repeat this request');
  }
}

/** Decides whether a change that has failed is decided again. */
export class DecisionAttempts {
  #count = 1;

  /** A local conflict does not count as an attempt, because the change has only waited for its turn. */
  mayRetry(error: unknown): boolean {
    if (error instanceof LocalConflict) return true;
    return error instanceof PoolError && error.code === 'conflict' && this.#count++ < MAX_ATTEMPTS;
  }
}

/** Runs a change again after a conflict, up to the limit of {@link DecisionAttempts}. `change` must make a new decision each time. */
export async function retryConflicts<T>(change: () => Promise<T>): Promise<T> {
  for (const attempts = new DecisionAttempts(); ;) {
    try {
      return await change();
    } catch (error) {
      if (!attempts.mayRetry(error)) throw error;
    }
  }
}
