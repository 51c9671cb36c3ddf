import { attemptsOf } from '../../../drift/execution/attempts.ts';
import { Holds } from '../../../drift/execution/holds.ts';
import { countUnattended } from '../../../drift/execution/neighbors.ts';
import { waitAfter } from '../../../drift/execution/step.ts';
import { isAtProvider, type Proposal, type ProviderProposal, statusAt } from '../../../drift/proposals/proposal.ts';
import type { SyncPlace } from '../discovery/syncs.ts';
import type { ExecutionOptions } from './options.ts';
import { Run } from './run.ts';
import type { Fence } from './sender.ts';

/** After a failure of the store; milliseconds. */
const RETRY_MS = 5000;
/** For how long a process that stops lets calls end; milliseconds. */
const GRACE_MS = 2000;

/**
 * Carries out approved proposals, on the node whose turn it is. It follows the state, and so continues after a crash or on
 * another node. Each provider has a lane with one step at a time: a slow provider holds up no other, and a proposal that waits
 * holds up nothing but those for its subnet.
 */
export class Executor {
  readonly #options: ExecutionOptions;
  /** By the ids of their proposals. */
  readonly #runs = new Map<string, Run>();
  /** By the names of their providers. */
  readonly #lanes = new Map<string, Promise<void>>();
  readonly #reads = new AbortController();
  readonly #sends = new AbortController();
  readonly #fence: Fence = {
    isLeader: () => !this.#reads.signal.aborted && (this.#place?.isLeader() ?? false),
    reads: this.#reads.signal,
    sends: this.#sends.signal,
  };
  /** Shared by the proposals of one response. */
  #shown: Holds | undefined;
  #place: SyncPlace | undefined;

  constructor(options: ExecutionOptions) {
    this.#options = options;
  }

  /** Until then, nothing is carried out. */
  start(place: SyncPlace): void {
    this.#place = place;
  }

  /** Takes up the proposals that can advance, and does not wait for them. Call it every second. */
  poll(): void {
    const { table, clock } = this.#options;
    for (const id of this.#runs.keys()) if (!table.open.has(id)) this.#runs.delete(id);
    if (table.open.size === 0 || !this.#fence.isLeader()) return;
    const holds = new Holds(table, clock.now());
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

  /** Why an approved proposal does not advance; undefined: it does. Only the node that acts knows what its reads have shown. */
  findWait(proposal: Proposal): string | undefined {
    const { table, clock } = this.#options;
    if (!['approved', 'running'].includes(statusAt(proposal, clock.now()))) return undefined;
    if (!isAtProvider(proposal)) return 'It takes effect when the original request is repeated';
    if (!this.#shown) queueMicrotask(() => (this.#shown = undefined));
    this.#shown ??= new Holds(table, clock.now());
    const last = attemptsOf(proposal).at(-1);
    const known = this.#fence.isLeader() ? this.#runs.get(proposal.made.proposal)?.waitsFor : undefined;
    return this.#shown.find(proposal) ?? known ?? (last && waitAfter(last));
  }

  /** How many proposals are half done, and nobody has seen to them. */
  countUnattended(): number {
    return countUnattended(this.#options.table);
  }

  /** Call it while the store is open: it records the outcomes of the calls that are under way. */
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
        if (err !== this.#reads.signal.reason)
          this.#place?.log.warn({ err, provider }, 'could not execute a step of a proposal; will retry');
      }
    }
  }

  /** That which has waited longest, and of new ones the oldest: so none starves, and few are half way at any time. */
  #findReady(provider: string): ProviderProposal | undefined {
    const { table, clock } = this.#options;
    const holds = new Holds(table, clock.now());
    return table.atProviders
      .filter(({ made }) => made.action.provider === provider)
      .sort((a, b) => this.#runOf(a).notBefore - this.#runOf(b).notBefore)
      .find((proposal) => this.#runOf(proposal).isReady(proposal, holds));
  }

  #runOf({ made: { proposal: id } }: ProviderProposal): Run {
    let run = this.#runs.get(id);
    if (!run) this.#runs.set(id, (run = new Run(this.#options, this.#fence, id)));
    return run;
  }
}
