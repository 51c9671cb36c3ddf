import type { CreateSubnet, ProviderAction } from '../drift/action.ts';
import type { ObservedSubnet } from '../../observed/resource.ts';

/**
 * The part of a provider that makes changes. One conformance suite runs against every implementation.
 *
 * A writer is stateless and only translates: it reads the current state, and returns the next call towards the goal of an action. The
 * service decides whether that call is safe, and whether it has already been sent.
 */
export interface ProviderWriter {
  /** The kinds of actions that it can carry out. */
  readonly actions: readonly ProviderAction['kind'][];
  /** Each subnet has a network of its own, as in libvirt, so that a creation names no parent. */
  readonly isParentless?: true;
  /**
   * Lists, in order, the calls that an action needs, so that a user can confirm them. Does no I/O.
   *
   * @throws PoolError `invalid_request`, with the field and the remedy, if the provider would refuse the action, such as a /29 in AWS
   */
  callsOf(action: ProviderAction): readonly PlannedCall[];
  /** Returns the addresses that the provider will reserve in a new subnet. Does no I/O. */
  reservedIn(action: CreateSubnet): Pick<ObservedSubnet, 'gateway' | 'reserved'>;
  /** Reads the progress of an action, without changing anything. @throws ProviderError */
  inspect(action: ProviderAction, signal: AbortSignal): Promise<SubnetInspection>;
}

export interface PlannedCall {
  /** As in {@link ProviderCall.operation}. */
  readonly operation: string;
  /** The arguments of the call, with the provider's names, such as `VpcId=vpc-1 CidrBlock=10.0.1.0/24`. */
  readonly detail: string;
}

export interface SubnetInspection {
  /**
   * The action's subnet, as a listing would report it. The mark appears among its tags, wherever the provider stores the mark. For a
   * creation, this is the subnet with the action's mark, even if half created, or else any subnet with the same CIDR in the parent.
   */
  readonly subnet?: ObservedSubnet | undefined;
  /** For a deletion or removal: a description of what uses the subnet or range, such as `2 interfaces`. Absent if nothing uses it. */
  readonly usedBy?: string | undefined;
  /** The provider is still working on an earlier call, or cannot take the next one yet. */
  readonly isPending?: boolean;
  /** With `isPending`: tells an operator what must finish first, such as `the task 42`. That may depend on somebody else. */
  readonly waitsFor?: string;
  /** The next call to send. If it is absent and `isPending` is not set, the goal is reached. */
  readonly next?: ProviderCall | undefined;
}

/** One request that changes something. */
export interface ProviderCall {
  /** One of a few fixed names, such as `CreateSubnet`; an action needs each at most once. */
  readonly operation: string;
  /**
   * Sends the request exactly once, bypassing `ProviderContext.call` and the retries of any SDK.
   *
   * @param token a UUID that is the same for each attempt of this call, for providers that take an idempotency token
   * @throws ProviderError `throttled`, `denied`, or `gone` only if the call certainly had no effect; `transient` if it may have had one
   */
  send(token: string, signal: AbortSignal): Promise<Receipt>;
}

export interface Receipt {
  /** The provider's ID of the request or its task, for searching the provider's logs. Absent if there is none. */
  readonly requestId?: string | undefined;
}
