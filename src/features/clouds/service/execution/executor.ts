import { attemptsOf } from '../../drift/execution/attempts.ts';
import { ExecutionHolds } from '../../drift/execution/holds.ts';
import { countUnattended } from '../../drift/execution/neighbors.ts';
import { waitAfter } from '../../drift/execution/step.ts';
import { isAtProvider, type Proposal, type ProviderProposal, statusAt } from '../../drift/proposals/proposal.ts';
import type { SyncPlace } from '../discovery/syncs.ts';
import type { ExecutionOptions } from './options.ts';
import { Run } from './run.ts';
import type { ExecutionFence } from './sender.ts';

/** The delay before a step is retried after the store has failed, in milliseconds. */
const RETRY_MS = 5000;
/** How long a process that is shutting down waits for calls in progress, in milliseconds. */
const GRACE_MS = 2000;

/**
 * Carries out approved proposals on the leader. It works from the stored state, so it can continue after a crash or on another node.
 * Each provider has a lane that runs one step at a time: a slow provider does not delay other providers, and a waiting proposal delays
 * only the proposals for the same subnet.
 *
 * A `Run` decides the next step of one proposal, and its `ProposalSender` records each call before and after sending it.
 */
export class Executor {
  readonly #options: ExecutionOptions;
  /** The runs, by proposal ID. */
  readonly #runs = new Map<string, Run>();
  /** The active lanes, by provider name. */
  readonly #lanes = new Map<string, Promise<void>>();
  readonly #reads = new AbortController();
  readonly #sends = new AbortController();
  readonly #fence: ExecutionFence = {
    isLeader: () => !this.#reads.signal.aborted && (this.#place?.isLeader() ?? false),
    reads: this.#reads.signal,
    sends: this.#sends.signal,
  };
  /** The reasons why proposals must wait. They are cached until the next microtask, so that all proposals of one response share them. */
  #shown: ExecutionHolds | undefined;
  #place: SyncPlace | undefined;

  constructor(options: ExecutionOptions) {
    this.#options = options;
  }

  /** No proposal is carried out until this is called. */
  start(place: SyncPlace): void {
    this.#place = place;
  }

  /** Takes up the proposals that can advance, and does not wait for them. Call it every second. */
  poll(): void {
    const { table, clock } = this.#options;
    for (const id of this.#runs.keys()) if (!table.open.has(id)) this.#runs.delete(id);
    if (table.open.size === 0 || !this.#fence.isLeader()) return;
    const holds = new ExecutionHolds(table, clock.now());
    for (const proposal of table.atProviders) {
      const { provider } = proposal.made.action;
      if (this.#lanes.has(provider) || !this.#runOf(proposal).isReady(proposal, holds)) continue;
      this.#lanes.set(
        provider,
        this.#work(provider, proposal).finally(() => this.#lanes.delete(provider)),
      );
    }
  }

  /** Resolves when this node has taken all steps that it can take without waiting. */
  async idle(): Promise<void> {
    while (this.#lanes.size > 0) await Promise.all(this.#lanes.values());
  }

  /**
   * Returns the reason why an approved proposal is waiting, or undefined if it is not waiting. Reasons that come from reading the
   * provider are known only on the leader.
   */
  findWait(proposal: Proposal): string | undefined {
    const { table, clock } = this.#options;
    if (!['approved', 'running'].includes(statusAt(proposal, clock.now()))) return undefined;
    if (!isAtProvider(proposal)) return 'It takes effect when the original request is repeated';
    if (!this.#shown) queueMicrotask(() => (this.#shown = undefined));
    this.#shown ??= new ExecutionHolds(table, clock.now());
    const last = attemptsOf(proposal).at(-1);
    const known = this.#fence.isLeader() ? this.#runs.get(proposal.made.proposal)?.waitsFor : undefined;
    return this.#shown.find(proposal) ?? known ?? (last && waitAfter(last));
  }

  /**
   * Counts the half-done proposals that still need attention: nobody has commented since they ended, and no later proposal for the same
   * subnet has succeeded.
   */
  countUnattended(): number {
    return countUnattended(this.#options.table);
  }

  /** Stops the executor. Call it while the store is still open, because it records the outcomes of the calls in progress. */
  async close(): Promise<void> {
    this.#reads.abort();
    const timer = setTimeout(() => this.#sends.abort(), GRACE_MS);
    await this.idle();
    clearTimeout(timer);
  }

  async #work(provider: string, first: ProviderProposal): Promise<void> {
    for (
      let next: ProviderProposal | undefined = first;
      next && this.#fence.isLeader();
      next = this.#findReady(provider)
    ) {
      const run = this.#runOf(next);
      try {
        await run.step();
      } catch (err) {
        run.postpone(RETRY_MS);
        if (err !== this.#reads.signal.reason) {
          this.#place?.log.warn({ err, provider }, 'could not execute a step of a proposal; will retry');
        }
      }
    }
  }

  /**
   * Returns the ready proposal to work on next. Proposals that have not been postponed yet come first, oldest first. The others follow in
   * the order in which their waits ended.
   */
  #findReady(provider: string): ProviderProposal | undefined {
    const { table, clock } = this.#options;
    const holds = new ExecutionHolds(table, clock.now());
    return table.atProviders
      .filter(({ made }) => made.action.provider === provider)
      .sort((a, b) => this.#runOf(a).notBefore - this.#runOf(b).notBefore)
      .find((proposal) => this.#runOf(proposal).isReady(proposal, holds));
  }

  #runOf({ made: { proposal: id } }: ProviderProposal): Run {
    return this.#runs.getOrInsertComputed(id, () => new Run(this.#options, this.#fence, id));
  }
}
