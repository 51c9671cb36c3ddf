import type { ErrorCode } from '../../../errors.ts';

export interface RemedyResult {
  /** Of the drift. */
  readonly id: string;
  /** Undefined: there is no such drift. */
  readonly subject: string | undefined;
  readonly outcome: 'applied' | 'unchanged' | 'failed';
  /** What is done, or why not. */
  readonly description: string;
  readonly code?: ErrorCode;
}

/** What a remedy has come to for many drifts, or would. */
export class RemedyReport {
  applied = 0;
  unchanged = 0;
  failed = 0;
  /** Drifts that are left to the next request. */
  remaining = 0;
  /** Of the dry run of an import: addresses that are in use in its new networks. */
  further_addresses = 0;
  readonly results: RemedyResult[] = [];
  readonly #limit: number;

  /** @param limit how many results of each outcome are listed */
  constructor(limit: number) {
    this.#limit = limit;
  }

  add(result: RemedyResult): void {
    if (++this[result.outcome] <= this.#limit) this.results.push(result);
  }
}
