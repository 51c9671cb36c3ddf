import { ExecutionHolds } from '../../drift/execution/holds.ts';
import { INTENT_MS } from '../../drift/execution/timing.ts';
import type { ProviderSpec } from '../../../observed/events.ts';
import type { CallBegun, CallEnded } from '../../drift/proposals/events.ts';
import {
  begunCallsOf,
  proposalEventsOf,
  proposalStatusOf,
  type ProviderProposal,
} from '../../drift/proposals/proposal.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import { present } from '../../provider/present.ts';
import type { ProviderCall } from '../../provider/writer.ts';
import { newUuid, numbersFrom } from '../../../../core/engine/id.ts';
import type { Scope } from '../../../../core/engine/scope/scope.ts';
import type { ExecutionOptions } from './options.ts';

/** The conditions under which a node must stop calling providers. */
export interface ExecutionFence {
  /** Whether this node is currently the leader, which carries out proposals. */
  readonly isLeader: () => boolean;
  /** Cancels reads of the provider. It is aborted when the process begins to stop. */
  readonly reads: AbortSignal;
  /** Cancels calls that change the provider. It is aborted a little later than `reads`, so that a call in progress can finish. */
  readonly sends: AbortSignal;
}

interface Intent {
  readonly spec: ProviderSpec;
  readonly call: ProviderCall;
  readonly undoes: string | undefined;
  /** Whether the read that led to the call is still valid for the newest state of the proposal. */
  readonly isWanted: (newest: ProviderProposal) => boolean;
}

type Outcome = Pick<CallEnded, 'outcome' | 'provider_request_id' | 'reason'> & { readonly retryAfterMs?: number };

/** The maximum length of a provider's error message or request ID, in characters. Both are stored for each attempt. */
const MAX_TEXT = 500;

/** The scope of the events that ippool itself records for a proposal. The proposal's ID is the request ID, so audit queries find them. */
export function executionScopeOf(proposal: string): Scope {
  return { actor: 'ippool', requestId: proposal };
}

/** Sends the calls of one proposal. It records an intent (`call_begun`) before each call, and the outcome (`call_ended`) after it. */
export class ProposalSender {
  readonly #options: ExecutionOptions;
  readonly #fence: ExecutionFence;
  readonly #id: string;
  #unrecorded: { readonly begun: CallBegun; readonly outcome: Outcome } | undefined;

  constructor(options: ExecutionOptions, fence: ExecutionFence, id: string) {
    this.#options = options;
    this.#fence = fence;
    this.#id = id;
  }

  /** Whether the outcome of a call still has to be committed. */
  get hasUnrecorded(): boolean {
    return this.#unrecorded !== undefined;
  }

  /** Resolves with the call's number and outcome, or with undefined if no call may begin now. @throws PoolError if the store fails */
  async send({ spec, call, undoes, isWanted }: Intent): Promise<(Outcome & Pick<CallBegun, 'call'>) | undefined> {
    const { table, changes, clock } = this.#options;
    const { provider } = spec;
    const { operation } = call;
    // Use `now` instead of the monotonic clock: it is never slower, and it also counts the time for which the machine was suspended.
    const validUntil = clock.now() + INTENT_MS;
    let token = '';
    const [begun] = await changes.run(executionScopeOf(this.#id), (origin): CallBegun[] => {
      const newest = table.findAtProvider(this.#id);
      if (!newest || proposalStatusOf(newest) === 'pending' || !isWanted(newest) || !this.#fence.isLeader()) return [];
      if (new ExecutionHolds(table, origin.at).find(newest) !== undefined) return [];
      token = newUuid(numbersFrom(`${newest.made.token} ${operation} ${undoes ?? ''}`));
      const facts = { call: begunCallsOf(newest).length + 1, provider, operation, ...present({ undoes }) };
      return [{ type: 'call_begun', proposal: this.#id, ...facts, ...origin }];
    });
    if (!begun) return undefined;
    const reason = this.#findFence(provider, validUntil);
    const outcome: Outcome = reason === undefined ? await this.#call(spec, call, token) : { outcome: 'unsent', reason };
    this.#unrecorded = { begun, outcome };
    await this.record();
    return { ...outcome, call: begun.call };
  }

  /**
   * Commits the pending outcome, if any. Only the node that recorded an intent knows its outcome, so a late outcome cannot contradict
   * anything. It is recorded even after the proposal has ended, and does not change how it ended.
   *
   * @throws PoolError if the store fails
   */
  async record(): Promise<void> {
    if (!this.#unrecorded) return;
    const { table, changes } = this.#options;
    const { proposal, call, provider, operation } = this.#unrecorded.begun;
    const { retryAfterMs: _, ...outcome } = this.#unrecorded.outcome;
    await changes.run(executionScopeOf(proposal), (origin): CallEnded[] => {
      const newest = table.all.get(proposal);
      if (newest && proposalEventsOf(newest, 'call_ended').some((each) => each.call === call)) return [];
      return [{ type: 'call_ended', proposal, call, provider, operation, ...outcome, ...origin }];
    });
    this.#unrecorded = undefined;
  }

  /** Returns a reason not to send a call whose intent is already durable. No I/O happens between this check and the call. */
  #findFence(provider: string, validUntil: number): string | undefined {
    const { table, clock } = this.#options;
    if (clock.now() >= validUntil) return `Its intent was older than ${INTENT_MS / 1000} s`;
    if (!this.#fence.isLeader()) return 'Its node has lost its turn';
    if (!table.open.has(this.#id)) return 'Its proposal has ended';
    return table.controls.findFreeze(provider) && 'The provider was frozen';
  }

  async #call(spec: ProviderSpec, call: ProviderCall, token: string): Promise<Outcome> {
    const { connections } = this.#options;
    const facts = (requestId: string | undefined, reason?: string) =>
      present({ provider_request_id: requestId?.slice(0, MAX_TEXT), reason: reason?.slice(0, MAX_TEXT) });
    try {
      const send = (signal: AbortSignal) => call.send(token, signal);
      const { requestId } = await connections.callOnce(spec, call.operation, this.#fence.sends, send);
      return { outcome: 'ok', ...facts(requestId) };
    } catch (error) {
      // Only the message of a ProviderError is known to contain no secrets.
      if (!(error instanceof ProviderError)) return { outcome: 'unknown', reason: 'It was interrupted' };
      const { failure, requestId, message, retryAfterMs } = error;
      const outcome = failure === 'transient' ? 'unknown' : failure === 'throttled' ? failure : 'refused';
      return { outcome, ...facts(requestId, message), ...present({ retryAfterMs }) };
    }
  }
}
