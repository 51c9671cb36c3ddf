import type { CreateSubnet, ProviderAction } from '../drift/action.ts';
import type { ObservedSubnet } from '../drift/resource.ts';

/**
 * The part of a provider that changes it. One conformance suite runs against every implementation.
 *
 * A writer only translates, and remembers nothing: it reads what is there, and names the call that leads from there towards the
 * goal of an action. Whether that call is safe, and whether it has been sent before, is for the service to decide.
 */
export interface Writer {
  /** The kinds of actions that it can carry out. */
  readonly actions: readonly ProviderAction['kind'][];
  /** Each subnet has a network of its own, as in libvirt, so that a creation names no parent. */
  readonly isParentless?: true;
  /**
   * The calls that an action takes, in their order, for a confirmation. Does no I/O.
   *
   * @throws PoolError `invalid_request` for what the provider would refuse, such as a /29 in AWS, with the field and the remedy
   */
  callsOf(action: ProviderAction): readonly PlannedCall[];
  /** What the provider will keep for itself in a new subnet. Does no I/O. */
  reservedIn(action: CreateSubnet): Pick<ObservedSubnet, 'gateway' | 'reserved'>;
  /** Reads how far an action has got, and changes nothing. @throws ProviderError */
  inspect(action: ProviderAction, signal: AbortSignal): Promise<Inspection>;
}

export interface PlannedCall {
  /** As in {@link Call.operation}. */
  readonly operation: string;
  /** Its arguments, as the provider names them: `VpcId=vpc-1 CidrBlock=10.0.1.0/24`. */
  readonly detail: string;
}

export interface Inspection {
  /**
   * The subnet of the action, as a listing would report it, with the mark among its tags wherever the provider keeps that. For a
   * creation: the one with its mark, also if it is half done; without one, any that has its CIDR in its parent.
   */
  readonly subnet?: ObservedSubnet | undefined;
  /** For a deletion or a removal: what uses the subnet or the range, in words, such as `2 interfaces`. Absent: it is empty. */
  readonly usedBy?: string | undefined;
  /** The provider is still working on an earlier call, or cannot take the next one yet. */
  readonly isPending?: boolean;
  /** With `isPending`, for an operator: what has to happen first, such as `the task 42`. It may be up to somebody else. */
  readonly waitsFor?: string;
  /** Absent, unless it is pending: the goal is reached. */
  readonly next?: Call | undefined;
}

/** One request that changes something. */
export interface Call {
  /** One of a few fixed names, such as `CreateSubnet`; an action needs each at most once. */
  readonly operation: string;
  /**
   * Sends it exactly once: not through `ProviderContext.call`, and without the retries of an SDK.
   *
   * @param token a UUID that is the same for each attempt of this call, for providers that take an idempotency token
   * @throws ProviderError `throttled`, `denied`, or `gone` only if it certainly had no effect; `transient` if it may have had one
   */
  send(token: string, signal: AbortSignal): Promise<Receipt>;
}

export interface Receipt {
  /** The provider's own id of the request or its task, by which its logs find it; absent if it has none. */
  readonly requestId?: string | undefined;
}
