import type { Steps } from '../../../base/collections/steps.ts';
import { PoolError } from '../../../base/errors.ts';
import { PendingBlocks } from '../../../core/pool/decide/carve.ts';
import type { Origin, PoolEvent } from '../../../core/pool/events/events.ts';
import type { Decision } from '../../../core/engine/commit/decision.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Transactions } from '../../../core/engine/commit/transactions.ts';
import type { Visibility } from '../../../core/engine/scope/visibility.ts';

/** The blocks and names that a batch has chosen so far, which the state does not show yet. */
export class CarveDraft {
  readonly pending = new PendingBlocks();
  /** Ids and names, each with its VRF. */
  readonly #names = new Set<string>();

  /** Claims names for this batch. @throws PoolError `conflict` if an earlier request of the batch, perhaps a duplicate, has one of them */
  name(vrf: string, names: readonly string[]): void {
    const all = names.map((name) => `${vrf}\0${name}`);
    if (all.some((name) => this.#names.has(name))) {
      throw new PoolError('conflict', 'A concurrent request is using the same name: try again');
    }
    for (const name of all) this.#names.add(name);
  }
}

type Decide<T> = (origin: Origin, draft: CarveDraft) => Steps<Decision<T>>;

interface Waiting {
  readonly scope: Scope;
  readonly decide: Decide<unknown>;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/** The outcome of a request, or undefined if the request waits for the next batch. */
type Outcome = { readonly result: unknown } | { readonly error: unknown } | undefined;

/** A batch takes no further requests once it adds this many networks. */
const MAX_BATCH = 100;
/** A request that takes fewer steps than this is decided without a pause; see {@link Steps}. */
const PAUSE = 4000;

/**
 * Collects the carve requests that arrive during a commit, and decides and commits them as one batch. This helps because changes of
 * networks run one at a time, and on a shared store each commit is a race with the other nodes.
 */
export class CarveBatches {
  readonly #transactions: Transactions;
  readonly #visibility: Visibility;
  #waiting: Waiting[] = [];
  #isRunning = false;

  constructor(transactions: Transactions, visibility: Visibility) {
    this.#transactions = transactions;
    this.#visibility = visibility;
  }

  /** Resolves with the result of the decision when its events are durable. @throws PoolError what `decide` throws */
  async add<T>(scope: Scope, decide: Decide<T>): Promise<T> {
    const result = new Promise<unknown>((resolve, reject) => this.#waiting.push({ scope, decide, resolve, reject }));
    if (!this.#isRunning) void this.#run();
    return (await result) as T;
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) {
      const batch = this.#waiting;
      this.#waiting = [];
      try {
        const outcomes = await this.#commit(batch);
        const postponed = batch.filter((_, nth) => !outcomes[nth]);
        this.#waiting.unshift(...postponed);
        for (const [nth, { scope, resolve, reject }] of batch.entries()) {
          const outcome = outcomes[nth];
          if (outcome && 'error' in outcome) reject(this.#visibility.conceal(scope, outcome.error));
          else if (outcome) resolve(outcome.result);
        }
      } catch (error) {
        for (const { reject } of batch) reject(error);
      }
    }
    this.#isRunning = false;
  }

  /** Returns the outcomes in the order of the requests. @throws PoolError when the commit fails */
  async #commit(batch: readonly Waiting[]): Promise<Outcome[]> {
    await this.#transactions.latest(); // so that refusals are based on the newest state
    const own = { actor: '', requestId: '' }; // each event has the actor of its request
    return this.#transactions.commitExclusive(
      own,
      () => '',
      (origin) => this.#transactions.inSlices(decideBatch(batch, origin)),
    );
  }
}

function* decideBatch(batch: readonly Waiting[], origin: Origin): Steps<Decision<Outcome[]>> {
  const draft = new CarveDraft();
  const events: PoolEvent[] = [];
  const result: Outcome[] = [];

  try {
    for (const [nth, { scope, decide }] of batch.entries()) {
      if (events.length >= MAX_BATCH) break;

      const pending = draft.pending.count;
      try {
        const steps = decide({ ...origin, actor: scope.actor, request_id: scope.requestId }, draft);
        const decision = yield* withPauses(steps, draft.pending);
        events.push(...decision.events);
        result[nth] = { result: decision.result };
      } catch (error) {
        draft.pending.release(pending);
        // If earlier requests of this batch have events, they may be the cause of the refusal, and may never become durable. So the request
        // is postponed to the next batch, which sees either the real conflict or free room.
        if (events.length === 0 || !(error instanceof PoolError)) result[nth] = { error };
      }
    }
    return { events, result };
  } finally {
    draft.pending.release(0); // the blocks count as free again until the events are applied
  }
}

/**
 * Runs the steps, and pauses whenever their cost reaches {@link PAUSE}. During each pause, readers see the pending blocks as free, but the
 * mutex keeps other changes of networks from taking them.
 */
function* withPauses<T>(steps: Steps<T>, pending: PendingBlocks): Steps<T> {
  for (let cost = 0; ;) {
    const step = steps.next();
    if (step.done) return step.value;
    cost += step.value;
    if (cost < PAUSE) continue;
    pending.suspend();
    yield cost;
    cost = 0;
  }
}
