/*
 * Decides how to carry out an approved proposal so that no call to a provider takes effect twice. The executor in ../../service/execution/
 * repeatedly reads the subnet from the provider and passes the `SubnetReading` to `decideStep`, which answers with an `ExecutionStep`: send
 * the next call, wait, undo, or end.
 *
 * An intent is stored before each call, and the outcome after it (attempts.ts). timing.ts has the time bounds that make a retry safe, and
 * safety.ts checks that the action may touch the subnet. holds.ts delays calls for freezes, quiet hours, and hourly limits.
 */

import { MINUTE_MS } from '../../../../base/time-units.ts';
import type { CreateSubnet, DeleteSubnet, ProviderAction } from '../action.ts';
import type { ProposalEnded } from '../proposals/events.ts';
import type { Policy } from '../proposals/policy-events.ts';
import type { ObservedSubnet } from '../../../observed/resource.ts';
import { type CallAttempt, mayHaveEffect } from './attempts.ts';
import { findDanger, isCreatedBy } from './safety.ts';
import { LAG_MS, READ_BACK_MS, UNKNOWN_MS } from './timing.ts';

/** The state of the subnet, as the provider's writer has just read it. */
export interface SubnetReading {
  readonly subnet?: ObservedSubnet | undefined;
  readonly usedBy?: string | undefined;
  readonly isPending?: boolean;
  readonly waitsFor?: string;
  readonly next?: { readonly operation: string } | undefined;
}

/** The facts besides the reading that decide the next step. */
export interface ExecutionSituation {
  /** The proposal's action, or the deletion that undoes it. */
  readonly action: ProviderAction;
  /** The attempts that were made for this action. */
  readonly attempts: readonly CallAttempt[];
  /** A lower bound on the time from the last intent or outcome to the start of the read, in milliseconds. */
  readonly ageMs: number;
  /** Whether another action has changed the subnet so recently that the read may not show that change yet. */
  readonly isInDoubt: boolean;
  /** Whether this action continues work that another action left half done. */
  readonly isSequel: boolean;
  readonly policies: readonly Policy[];
}

export type End = Pick<ProposalEnded, 'status' | 'reason' | 'subnet'>;

export type ExecutionStep =
  | { readonly to: 'send' }
  | { readonly to: 'wait'; readonly reason: string }
  | { readonly to: 'end'; readonly end: End }
  /** The creation cannot be completed, so the half-created subnet must be deleted. */
  | { readonly to: 'undo'; readonly subnet: string; readonly reason: string };

/** The maximum number of attempts of one operation, which bounds the size of a proposal. With backoff, they take about an hour. */
export const MAX_ATTEMPTS = 24;
/** The maximum number of attempts of one operation whose outcome is unknown. */
const MAX_UNKNOWN = 3;

const IN_DOUBT = { to: 'wait', reason: 'The subnet has just been changed, and reads may not show that yet' } as const;

/** Decides the next step of an action. It never returns `send` for a call that has taken effect, or still may. */
export function decideStep(situation: ExecutionSituation, reading: SubnetReading): ExecutionStep {
  const { action } = situation;
  const step = decide(situation, reading);
  if (step.to !== 'end') return step;
  // A half-done creation also records its subnet, so that ippool recognizes the subnet as its own.
  const created =
    action.kind === 'create_subnet' && isCreatedBy(reading.subnet, action) ? reading.subnet.id : undefined;
  const subnet = action.kind === 'create_subnet' ? created : action.subnet;
  return subnet === undefined ? step : { to: 'end', end: { ...step.end, subnet } };
}

/** The deletion that undoes a creation. */
export function inverseOf({ provider, account, region, cidr, mark }: CreateSubnet, subnet: string): DeleteSubnet {
  return { kind: 'delete_subnet', provider, account, region, cidr, mark, subnet };
}

/** Ends an action that cannot continue. The status is `failed` only if the action has certainly changed nothing. */
export function abandon(attempts: readonly CallAttempt[], reason: string): End {
  return { status: attempts.some(mayHaveEffect) ? 'half_done' : 'failed', reason };
}

/** Describes what a proposal is waiting for after its latest attempt. */
export function waitAfter({ operation, outcome }: CallAttempt): string {
  if (outcome === 'ok') return `${operation} has succeeded, and no read shows that yet`;
  if (outcome === 'throttled' || outcome === 'unsent') return `${operation} was ${outcome}, and will be repeated`;
  if (outcome === 'refused') return `${operation} was refused: a read will show what is left`;
  return `The outcome of ${operation} is not known: unless a read shows its effect, it is repeated after ${UNKNOWN_MS / MINUTE_MS} minutes`;
}

function decide(situation: ExecutionSituation, reading: SubnetReading): ExecutionStep {
  const { action, attempts, isInDoubt, isSequel, policies } = situation;
  const { subnet, usedBy, isPending, waitsFor = 'the provider to finish an earlier call', next } = reading;
  const isRemoval = action.kind === 'delete_subnet' || action.kind === 'remove_range';
  if (isPending) return awaitRead(situation, `It waits for ${waitsFor}`);
  if (!next && isRemoval) return finish(situation);
  if (subnet) {
    const danger = findDanger(action, subnet, usedBy, policies);
    if (danger !== undefined) return isInDoubt && action.kind === 'create_subnet' ? IN_DOUBT : stop(situation, danger);
    if (!next) return finish(situation);
  } else if (!next || !(action.kind === 'create_subnet' || (isRemoval && (isSequel || attempts.some(mayHaveEffect))))) {
    // The read found no subnet, so the safety checks cannot run. Only a creation, or the remaining calls of a removal, may be sent.
    return isInDoubt ? IN_DOUBT : stop(situation, `The provider has no such subnet as ${action.cidr}`);
  }
  return decideCall(situation, next.operation, subnet);
}

function decideCall(
  situation: ExecutionSituation,
  operation: string,
  subnet: ObservedSubnet | undefined,
): ExecutionStep {
  const { action, attempts, ageMs, isInDoubt, isSequel } = situation;
  const tried = attempts.filter((each) => each.operation === operation);
  const last = tried.at(-1);
  if (!last) return isInDoubt && isSequel && action.kind === 'create_subnet' ? IN_DOUBT : { to: 'send' };
  // A writer moves on to a later call only after it has read the effect of this call, so a later attempt proves that this call worked.
  const unknown = tried.filter(({ outcome }) => outcome === 'unknown').length;
  if (tried.some(({ outcome }) => outcome === 'ok') || (unknown > 0 && last !== attempts.at(-1))) {
    return awaitRead(situation, waitAfter({ ...last, outcome: 'ok' }));
  }
  const isOpen =
    last.outcome === 'unknown' ? ageMs < UNKNOWN_MS : last.outcome === 'refused' && unknown > 0 && ageMs < LAG_MS;
  if (isOpen) return { to: 'wait', reason: waitAfter(last) };
  if (last.outcome !== 'refused' && tried.length < MAX_ATTEMPTS && unknown < MAX_UNKNOWN) return { to: 'send' };
  const result = last.outcome === 'refused' ? 'was refused' : `has not succeeded in ${tried.length} attempts`;
  const reason = `${operation} ${result}${last.reason === undefined ? '' : `: ${last.reason}`}`;
  if (action.kind !== 'create_subnet' || !isCreatedBy(subnet, action)) {
    return { to: 'end', end: abandon(attempts, reason) };
  }
  // If an earlier proposal created the subnet, do not undo that: deleting it needs a separate proposal.
  if (!attempts.some(mayHaveEffect)) return { to: 'end', end: { status: 'half_done', reason } };
  return { to: 'undo', subnet: subnet.id, reason };
}

/**
 * Ends an action whose goal appears reached, but waits if the read may be stale: a new subnet that is not listed yet looks deleted, for
 * example. A creation never waits here, because a subnet with its mark proves that it has succeeded.
 */
function finish({ action, attempts, isInDoubt }: ExecutionSituation): ExecutionStep {
  if (isInDoubt && action.kind !== 'create_subnet' && attempts.at(-1)?.outcome !== 'ok') return IN_DOUBT;
  return { to: 'end', end: { status: 'done' } };
}

/** Gives up on an action. A read soon after a call may be stale, so in that case the action waits instead. */
function stop({ attempts, ageMs }: ExecutionSituation, reason: string): ExecutionStep {
  const last = attempts.findLast(mayHaveEffect);
  if (last && ageMs < (last.outcome === 'ok' ? LAG_MS : UNKNOWN_MS)) return { to: 'wait', reason };
  return { to: 'end', end: abandon(attempts, reason) };
}

/** Waits for a later read, for at most {@link READ_BACK_MS}. An action that has changed nothing waits until its proposal expires. */
function awaitRead({ attempts, ageMs }: ExecutionSituation, reason: string): ExecutionStep {
  if (ageMs < READ_BACK_MS || !attempts.some(mayHaveEffect)) return { to: 'wait', reason };
  return { to: 'end', end: abandon(attempts, `${reason}, after ${READ_BACK_MS / MINUTE_MS} minutes`) };
}
