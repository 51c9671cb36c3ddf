import type { ProviderAction } from '../../drift/action.ts';
import { attemptsOf, type CallAttempt, countCallEvents, mayHaveChanged } from '../../drift/execution/attempts.ts';
import type { ExecutionHolds } from '../../drift/execution/holds.ts';
import { aftermathOf } from '../../drift/execution/neighbors.ts';
import { abandon, decideStep, type End, type ExecutionStep, inverseOf } from '../../drift/execution/step.ts';
import { LAG_MS, READ_BACK_MS } from '../../drift/execution/timing.ts';
import type { ProviderSpec } from '../../../observed/events.ts';
import { isSameTarget } from '../../drift/proposals/conflict.ts';
import type { ProposalEnded } from '../../drift/proposals/events.ts';
import { policyTermsOf } from '../../drift/proposals/policy.ts';
import { approvalsOf, hasBegun, proposalStatusOf, type ProviderProposal } from '../../drift/proposals/proposal.ts';
import { PoolError } from '../../../../base/errors.ts';
import { isTemporary, ProviderError } from '../../../../base/provider-error.ts';
import type { ProviderCall } from '../../provider/writer.ts';
import type { ExecutionOptions } from './options.ts';
import { type ExecutionFence, executionScopeOf, ProposalSender } from './sender.ts';
import { backoffMs } from '../../../../base/timing/retry.ts';

/** The next step, with the call to send for it. */
interface Plan {
  readonly step: Exclude<ExecutionStep, { to: 'undo' }>;
  readonly call?: ProviderCall | undefined;
  readonly undoes?: string;
}

/** The shortest wait after a step that sent no call, and the base of the backoff for a throttled call, in milliseconds. */
const MIN_WAIT_MS = 1000;
const MAX_READ_WAIT_MS = 30_000;
const MAX_BACK_OFF_MS = 300_000;
/** The upper limit for the retry delay that a provider requests, in milliseconds. */
const MAX_RETRY_AFTER_MS = 900_000;

/**
 * This node's work on one proposal. Each step is derived from the stored proposal and a fresh read of the provider. A run keeps only
 * its timing, the reason for its wait, and a call's outcome until that is committed. So a new run can take over, even on another node.
 */
export class Run {
  /** The reason why the last step had to wait. */
  waitsFor: string | undefined;
  /** The earliest time of the next step, in milliseconds of the monotonic clock. */
  notBefore = 0;
  readonly #options: ExecutionOptions;
  readonly #fence: ExecutionFence;
  readonly #id: string;
  readonly #sender: ProposalSender;
  /** The number of call events that this node last saw, and the monotonic time at which it first saw that number. */
  #seen = { count: -1, since: 0 };
  #failingSince: number | undefined;

  constructor(options: ExecutionOptions, fence: ExecutionFence, id: string) {
    this.#options = options;
    this.#fence = fence;
    this.#id = id;
    this.#sender = new ProposalSender(options, fence, id);
  }

  /** Whether a step would do something now. */
  isReady(proposal: ProviderProposal, holds: ExecutionHolds): boolean {
    if (this.#options.clock.elapsed() < this.notBefore) return false;
    if (this.#sender.hasUnrecorded || this.#findEnd(proposal)) return true;
    if (proposalStatusOf(proposal) === 'pending') return false;
    // A proposal that was frozen midway may still read the provider, to verify its earlier calls.
    return holds.find(proposal) === undefined || mayHaveChanged(proposal);
  }

  /** Makes the next step wait. @param ms milliseconds */
  postpone(ms: number): void {
    this.notBefore = this.#options.clock.elapsed() + ms;
  }

  /** Reads the provider, and then sends one call, ends the proposal, or waits. @throws PoolError if the store fails */
  async step(): Promise<void> {
    const { table, observed, clock } = this.#options;
    await this.#sender.record();
    const proposal = table.findAtProvider(this.#id);
    if (!proposal) return;
    const spec = observed.sources.get(proposal.made.action.provider)?.spec;
    if (!spec || this.#findEnd(proposal)) return this.#end(proposal, (newest) => this.#findEnd(newest));
    const count = countCallEvents(proposal);
    if (count !== this.#seen.count) this.#seen = { count, since: clock.elapsed() };
    const ageMs = clock.elapsed() - this.#seen.since;
    const readUntil = clock.now() + LAG_MS; // the process may be paused during the read, which outdates the result
    const { step, call, undoes } = await this.#plan(proposal, spec, ageMs).catch((error: unknown) =>
      this.#planAfter(error, proposal),
    );
    this.waitsFor = step.to === 'wait' ? step.reason : undefined;
    if (step.to === 'end') return this.#end(proposal, () => step.end);
    const isWanted = (newest: ProviderProposal) =>
      clock.now() < readUntil && countCallEvents(newest) === count && !this.#findEnd(newest);
    const sent = step.to === 'send' && call ? await this.#sender.send({ spec, call, undoes, isWanted }) : undefined;
    if (!sent) this.postpone(Math.min(MAX_READ_WAIT_MS, Math.max(MIN_WAIT_MS, ageMs / 4)));
    else if (sent.outcome === 'throttled' || sent.outcome === 'unsent') this.#backOff(sent.call, sent.retryAfterMs);
  }

  async #plan(proposal: ProviderProposal, spec: ProviderSpec, ageMs: number): Promise<Plan> {
    const { table, connections, clock, veto } = this.#options;
    const { writer } = await connections.of(spec);
    if (!writer) throw new ProviderError('denied', `The provider ${spec.provider} can only be read`);

    const { action } = proposal.made;
    const aftermath = aftermathOf(table, action, clock.now());
    const decide = async (goal: ProviderAction, attempts: readonly CallAttempt[], more = {}) => {
      const reading = await writer.inspect(goal, this.#fence.reads);
      this.#failingSince = undefined;
      const situation = { action: goal, attempts, ageMs, policies: table.policies, ...aftermath, ...more };
      return { step: decideStep(situation, reading), call: reading.next };
    };

    const attempts = attemptsOf(proposal);
    let undoes = attempts.at(-1)?.undoes;
    if (undoes === undefined) {
      const { step, call } = await decide(action, attempts);
      // Many minutes pass before a lost call is repeated, so check again whether the plan still needs the proposal.
      const isRepeated = step.to === 'send' && attempts.at(-1)?.operation === call?.operation;
      const reason = isRepeated && attempts.every(({ outcome }) => outcome !== 'ok') ? veto(proposal) : undefined;
      if (reason !== undefined) return { step: { to: 'end', end: abandon(attempts, reason) } };
      if (step.to !== 'undo') return { step, call };
      undoes = step.subnet;
    }

    if (action.kind !== 'create_subnet') throw new Error(`${this.#id} undoes what is no creation`);
    // Decide the undo with an empty list of policies, so that no policy can permit it to delete a subnet that is in use.
    const undoing = attempts.filter((each) => each.undoes !== undefined);
    const { step, call } = await decide(inverseOf(action, undoes), undoing, {
      policies: [],
      isInDoubt: ageMs < LAG_MS,
    });
    if (step.to === 'send' || step.to === 'wait') return { step, call, undoes };
    return { step: { to: 'end', end: endOfUndo(attempts, undoes, step.to === 'end' ? step.end : undefined) } };
  }

  /**
   * Plans the step after a failed read. A proposal that may have changed the provider keeps retrying for a while, because a permission
   * or a certificate may soon be fixed.
   */
  #planAfter(error: unknown, proposal: ProviderProposal): Plan {
    if (!(error instanceof ProviderError || error instanceof PoolError)) throw error;
    const now = this.#options.clock.elapsed();
    this.#failingSince ??= now;
    const reason = `The provider cannot be read: ${error.message}`;
    const isFinal = mayHaveChanged(proposal) ? now - this.#failingSince >= READ_BACK_MS : !isTemporary(error);
    return { step: isFinal ? { to: 'end', end: abandon(attemptsOf(proposal), reason) } : { to: 'wait', reason } };
  }

  /** Returns how the proposal must end, if the stored state alone determines that, without a read of the provider. */
  #findEnd(proposal: ProviderProposal): End | undefined {
    const { table, observed, clock, veto } = this.#options;
    const { made } = proposal;
    const { provider } = made.action;
    const spec = observed.sources.get(provider)?.spec;
    if (!spec || !isSameTarget(made, spec)) {
      const change = spec ? 'has other settings than when this was proposed' : 'has been removed';
      return abandon(attemptsOf(proposal), `The provider ${provider} ${change}`);
    }
    if (proposalStatusOf(proposal) === 'pending' || mayHaveChanged(proposal)) return undefined;
    if (clock.now() >= made.expires_at) return { status: 'expired' };
    // A proposal that has begun cannot return to pending, even if its calls had no effect, so it is withdrawn instead.
    if (hasBegun(proposal) && policyTermsOf(table.policies, made, made.at).required > approvalsOf(proposal).length) {
      return { status: 'withdrawn', reason: 'The policies have come to require more approvals: propose it again' };
    }
    const reason = veto(proposal);
    return reason === undefined ? undefined : { status: 'withdrawn', reason };
  }

  /** Ends the proposal, unless a call event has been recorded since `proposal` was read. */
  async #end(proposal: ProviderProposal, endOf: (newest: ProviderProposal) => End | undefined): Promise<void> {
    const { table, changes, syncs } = this.#options;
    const events = await changes.run(executionScopeOf(this.#id), (origin): ProposalEnded[] => {
      const newest = table.findAtProvider(this.#id);
      const end = newest && countCallEvents(newest) === countCallEvents(proposal) ? endOf(newest) : undefined;
      return end ? [{ type: 'proposal_ended', proposal: this.#id, ...end, ...origin }] : [];
    });
    if (events.length === 0) this.postpone(MIN_WAIT_MS);
    else if (mayHaveChanged(proposal)) syncs.notice(proposal.made.action);
  }

  /** Half of the wait is jitter, so that proposals that were throttled together do not return together. */
  #backOff(call: number, retryAfterMs = 0): void {
    const longest = backoffMs(call, MIN_WAIT_MS, MAX_BACK_OFF_MS);
    this.postpone(Math.min(MAX_RETRY_AFTER_MS, retryAfterMs) + (longest * (1 + this.#options.random())) / 2);
  }
}

/** Returns the final status of a failed creation: `failed` if its subnet was deleted again, and `half_done` otherwise. */
function endOfUndo(attempts: readonly CallAttempt[], subnet: string, deletion: End | undefined): End {
  const last = attempts.findLast(({ undoes }) => undoes === undefined);
  const cause = `${last?.operation} has failed${last?.reason === undefined ? '' : ` (${last.reason})`}`;
  if (deletion?.status === 'done') return { status: 'failed', reason: `${cause}, and ${subnet} was deleted again` };
  return {
    status: 'half_done',
    reason: `${cause}, and ${subnet} cannot be deleted again. ${deletion?.reason}`,
    subnet,
  };
}
