import type { ErrorCode } from '../../../../base/errors.ts';

export interface RemedyOutcome {
  /** The ID of the drift. */
  readonly id: string;
  /** Undefined if the drift was not found. */
  readonly subject: string | undefined;
  readonly outcome: 'applied' | 'unchanged' | 'failed';
  /** Describes the change, or why no change was made. */
  readonly description: string;
  readonly code?: ErrorCode;
}

/** The results of applying a remedy to many drifts, or of a dry run. */
export class RemedyTally {
  applied = 0;
  unchanged = 0;
  failed = 0;
  /** The number of drifts that are left for the next request. */
  remaining = 0;
  /** In the dry run of an import, the number of addresses in use in the networks that it would add. */
  further_addresses = 0;
  readonly results: RemedyOutcome[] = [];
  readonly #limit: number;

  /** @param limit how many results of each outcome are listed */
  constructor(limit: number) {
    this.#limit = limit;
  }

  add(result: RemedyOutcome): void {
    if (++this[result.outcome] <= this.#limit) this.results.push(result);
  }
}
