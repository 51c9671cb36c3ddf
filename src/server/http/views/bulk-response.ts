import type { Ignored } from '../../../api/unknown-names/members.ts';
import type { BulkResponse } from '../../../api/schemas/allocations.ts';
import type { AllocationOutcome } from '../../../core/allocations/allocations.ts';
import type { PoolError } from '../../../base/errors.ts';
import { errorBody, STATUS } from '../errors.ts';
import { withIgnored } from '../ignored-warnings.ts';
import type { Serializable, Views } from './view.ts';

type Result = Serializable<Omit<BulkResponse['results'][number], 'allocation'>> & { readonly allocation?: object };

/**
 * The JSON of the response to a bulk request, encoded slice by slice: the results of a slice become bytes as soon as they
 * are added, so that the garbage collector does not have to traverse ten thousand response objects.
 */
export class BulkBody {
  readonly #view: Views['allocation'];
  readonly #requestId: string;
  readonly #results: Buffer[] = [];
  /** For each network that has run out of addresses, the error of the first request that it refused. */
  readonly #exhausted = new Map<unknown, PoolError>();
  #created = 0;
  #existing = 0;
  #failed = 0;

  constructor(view: Views['allocation'], requestId: string) {
    this.#view = view;
    this.#requestId = requestId;
  }

  add(outcomes: readonly AllocationOutcome[]): void {
    if (outcomes.length === 0) return;
    // One call for the whole slice is cheaper than one for each result.
    const list = Buffer.from(JSON.stringify(outcomes.map((outcome) => this.#resultOf(outcome))));
    // All slices become one list, so the brackets go, and a comma takes the place of the first one between two slices.
    list.write(',');
    this.#results.push(list.subarray(this.#results.length === 0 ? 1 : 0, -1));
  }

  /** The errors to log: one for each network that has no address left. */
  get refusals(): readonly PoolError[] {
    return [...this.#exhausted.values()];
  }

  parts(ignored?: readonly Ignored[]): Buffer[] {
    const counts = { created: this.#created, existing: this.#existing, failed: this.#failed };
    const head = `${JSON.stringify(withIgnored(counts, ignored)).slice(0, -1)},"results":[`;
    return [Buffer.from(head), ...this.#results, Buffer.from(']}')];
  }

  #resultOf(outcome: AllocationOutcome): Result {
    if ('error' in outcome) {
      const { error } = outcome;
      this.#failed++;
      const { network } = error.details;
      if (error.code === 'pool_exhausted' && !this.#exhausted.has(network)) this.#exhausted.set(network, error);
      const status = STATUS[error.code];
      return { status, error: errorBody(error, status, this.#requestId) };
    }
    if (outcome.created) this.#created++;
    else this.#existing++;
    return { status: outcome.created ? 201 : 200, allocation: this.#view(outcome) };
  }
}
