import type { CreateSubnet, DeleteSubnet, ProviderAction } from '../action.ts';
import type { ProposalEnded } from '../proposals/events.ts';
import type { Policy } from '../proposals/policy-events.ts';
import type { ObservedSubnet } from '../resource.ts';
import { type Attempt, mayHaveEffect } from './attempts.ts';
import { findDanger, isCreatedBy } from './safety.ts';
import { LAG_MS, READ_BACK_MS, UNKNOWN_MS } from './timing.ts';

/** What a writer has just read. */
export interface Reading {
  readonly subnet?: ObservedSubnet | undefined;
  readonly usedBy?: string | undefined;
  readonly isPending?: boolean;
  readonly waitsFor?: string;
  readonly next?: { readonly operation: string } | undefined;
}

/** What is known besides. */
export interface Situation {
  /** That of a proposal, or the deletion that undoes it. */
  readonly action: ProviderAction;
  /** Those for this action. */
  readonly attempts: readonly Attempt[];
  /** From the last intent or outcome to the beginning of the read, at least; milliseconds. */
  readonly ageMs: number;
  /** Another action has changed the subnet so recently that the read may not show that. */
  readonly isInDoubt: boolean;
  /** It continues what another action has left half done. */
  readonly isSequel: boolean;
  readonly policies: readonly Policy[];
}

export type End = Pick<ProposalEnded, 'status' | 'reason' | 'subnet'>;

export type Step =
  | { readonly to: 'send' }
  | { readonly to: 'wait'; readonly reason: string }
  | { readonly to: 'end'; readonly end: End }
  /** A creation cannot be completed: its subnet is to be deleted again. */
  | { readonly to: 'undo'; readonly subnet: string; readonly reason: string };

/** Of one operation; with the executor's back-off, they take about an hour. So the record of a proposal is bounded. */
export const MAX_ATTEMPTS = 24;
/** Of them, those whose outcome is unknown. */
const MAX_UNKNOWN = 3;

const IN_DOUBT = { to: 'wait', reason: 'The subnet has just been changed, and reads may not show that yet' } as const;

/** What to do next for an action. It never says `send` for a call that has had an effect, or that may still have one. */
export function decideStep(situation: Situation, reading: Reading): Step {
  const { action } = situation;
  const step = decide(situation, reading);
  if (step.to !== 'end') return step;
  // Also what is half done names its subnet, so that ippool knows it as its own.
  const created =
    action.kind === 'create_subnet' && isCreatedBy(reading.subnet, action) ? reading.subnet.id : undefined;
  const subnet = action.kind === 'create_subnet' ? created : action.subnet;
  return subnet === undefined ? step : { to: 'end', end: { ...step.end, subnet } };
}

/** The deletion that undoes a creation. */
export function inverseOf({ provider, account, region, cidr, mark }: CreateSubnet, subnet: string): DeleteSubnet {
  return { kind: 'delete_subnet', provider, account, region, cidr, mark, subnet };
}

/** The end of an action that cannot continue: `failed` only if it has certainly changed nothing. */
export function abandon(attempts: readonly Attempt[], reason: string): End {
  return { status: attempts.some(mayHaveEffect) ? 'half_done' : 'failed', reason };
}

/** What an attempt waits for, if it is the last one. */
export function waitAfter({ operation, outcome }: Attempt): string {
  if (outcome === 'ok') return `${operation} has succeeded, and no read shows that yet`;
  if (outcome === 'throttled' || outcome === 'unsent') return `${operation} was ${outcome}, and will be repeated`;
  if (outcome === 'refused') return `${operation} was refused: a read will show what is left`;
  return `The outcome of ${operation} is not known: unless a read shows its effect, it is repeated after ${UNKNOWN_MS / 60_000} minutes`;
}

function decide(situation: Situation, reading: Reading): Step {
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
    // Only the last calls of a deletion are sent for a subnet that can no longer be checked.
    return isInDoubt ? IN_DOUBT : stop(situation, `The provider has no such subnet as ${action.cidr}`);
  }
  return decideCall(situation, next.operation, subnet);
}

function decideCall(situation: Situation, operation: string, subnet: ObservedSubnet | undefined): Step {
  const { action, attempts, ageMs, isInDoubt, isSequel } = situation;
  const tried = attempts.filter((each) => each.operation === operation);
  const last = tried.at(-1);
  if (!last) return isInDoubt && isSequel && action.kind === 'create_subnet' ? IN_DOUBT : { to: 'send' };
  // A writer names a later call only after it has read the effect of this one.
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
  // What an earlier proposal has created is deleted only by a proposal of its own.
  if (!attempts.some(mayHaveEffect)) return { to: 'end', end: { status: 'half_done', reason } };
  return { to: 'undo', subnet: subnet.id, reason };
}

/** A stale read can show a goal that only seems reached, such as the absence of a new subnet. A mark is always proof. */
function finish({ action, attempts, isInDoubt }: Situation): Step {
  if (isInDoubt && action.kind !== 'create_subnet' && attempts.at(-1)?.outcome !== 'ok') return IN_DOUBT;
  return { to: 'end', end: { status: 'done' } };
}

/** Sends nothing more. A read that follows a call closely may be stale, and so does not end the action. */
function stop({ attempts, ageMs }: Situation, reason: string): Step {
  const last = attempts.findLast(mayHaveEffect);
  if (last && ageMs < (last.outcome === 'ok' ? LAG_MS : UNKNOWN_MS)) return { to: 'wait', reason };
  return { to: 'end', end: abandon(attempts, reason) };
}

/** Without a call of its own, an action waits until its proposal expires. */
function awaitRead({ attempts, ageMs }: Situation, reason: string): Step {
  if (ageMs < READ_BACK_MS || !attempts.some(mayHaveEffect)) return { to: 'wait', reason };
  return { to: 'end', end: abandon(attempts, `${reason}, after ${READ_BACK_MS / 60_000} minutes`) };
}
