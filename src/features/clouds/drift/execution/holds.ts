import { HOUR_MS } from '../../../../base/time-units.ts';
import { begunCallsOf, type ProviderProposal } from '../proposals/proposal.ts';
import type { ProposalTable } from '../proposals/table.ts';
import { mayHaveChanged } from './attempts.ts';
import { findPredecessor } from './neighbors.ts';
import { isQuiet } from './quiet-hours.ts';

/** The default limit per provider. It is enough for a plan of a hundred subnets, and slows down a runaway program. */
export const DEFAULT_CHANGES_PER_HOUR = 100;

/** Finds the reasons why approved proposals must not send a call at a given moment. It caches the results for each provider. */
export class ExecutionHolds {
  readonly #table: ProposalTable;
  readonly #now: number;
  readonly #ofProviders = new Map<string, { readonly quiet: string | undefined; readonly changes: Set<string> }>();

  /** @param now milliseconds since 1970 */
  constructor(table: ProposalTable, now: number) {
    this.#table = table;
    this.#now = now;
  }

  /**
   * Returns why a proposal may not send a call now, or undefined if it may. Once a proposal may have changed the provider, only a freeze
   * stops it, because stopping leaves the change half finished.
   */
  find(proposal: ProviderProposal): string | undefined {
    const { controls } = this.#table;
    const { provider } = proposal.made.action;
    const freeze = controls.findFreeze(provider);
    if (freeze) {
      const subject = freeze.provider === undefined ? 'All providers are' : `The provider ${provider} is`;
      return `${subject} frozen by ${freeze.actor}${freeze.reason === undefined ? '' : `: ${freeze.reason}`}`;
    }
    if (mayHaveChanged(proposal)) return undefined;
    const { quiet, changes } = this.#of(provider);
    if (quiet !== undefined) return quiet;
    const limit = controls.limits.get(provider)?.changes_per_hour ?? DEFAULT_CHANGES_PER_HOUR;
    if (changes.size >= limit && !changes.has(proposal.made.proposal)) {
      return `The provider ${provider} has reached its limit of ${limit} changes per hour`;
    }
    const predecessor = findPredecessor(this.#table, proposal)?.made.proposal;
    return predecessor === undefined ? undefined : `Waiting for proposal ${predecessor}, which changes the same subnet`;
  }

  /** Counts the proposals that have begun a call to a provider within the last hour. */
  countChanges(provider: string): number {
    return this.#of(provider).changes.size;
  }

  #of(provider: string) {
    let found = this.#ofProviders.get(provider);
    if (found) return found;
    const changes = new Set<string>();
    for (const [id, proposal] of this.#table.all) {
      if (proposal.made.action.provider !== provider) continue;
      if (begunCallsOf(proposal).some(({ at }) => this.#now - at < HOUR_MS)) changes.add(id);
    }
    const hours = this.#table.controls.limits.get(provider)?.quiet_hours;
    const quiet =
      hours && isQuiet(hours, this.#now)
        ? `The provider ${provider} has quiet hours until ${hours.to} ${hours.time_zone}`
        : undefined;
    this.#ofProviders.set(provider, (found = { quiet, changes }));
    return found;
  }
}
