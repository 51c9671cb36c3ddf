import { callsOf, type ProviderProposal } from '../proposals/proposal.ts';
import type { ProposalTable } from '../proposals/table.ts';
import { mayHaveChanged } from './attempts.ts';
import { findPredecessor } from './neighbors.ts';
import { isQuiet } from './quiet-hours.ts';
import { HOUR_MS } from './timing.ts';

/** Unless a provider has another limit: enough for a plan of a hundred subnets, and a brake on a program that runs wild. */
export const DEFAULT_CHANGES_PER_HOUR = 100;

/** What keeps approved proposals from sending a call, at one moment. It computes what concerns a provider once. */
export class Holds {
  readonly #table: ProposalTable;
  readonly #now: number;
  readonly #ofProviders = new Map<string, { readonly quiet: string | undefined; readonly changes: Set<string> }>();

  /** @param now milliseconds since 1970 */
  constructor(table: ProposalTable, now: number) {
    this.#table = table;
    this.#now = now;
  }

  /** Why a proposal may send no call now; undefined: it may. Only a freeze stops one that has begun, and so leaves it half way. */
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

  /** The proposals that have begun a call to a provider within the last hour. */
  countChanges(provider: string): number {
    return this.#of(provider).changes.size;
  }

  #of(provider: string) {
    let found = this.#ofProviders.get(provider);
    if (found) return found;
    const changes = new Set<string>();
    for (const [id, proposal] of this.#table.all) {
      if (proposal.made.action.provider !== provider) continue;
      if (callsOf(proposal).some(({ at }) => this.#now - at < HOUR_MS)) changes.add(id);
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
