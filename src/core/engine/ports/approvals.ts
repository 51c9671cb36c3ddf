import { abbreviateNames } from '../../../base/abbreviate.ts';
import type { Deletion } from '../../pool/network/deleted.ts';
import type { Block } from '../../pool/tree/tree.ts';
import type { Scope } from '../scope/scope.ts';

export const DESTRUCTIONS = ['delete_network', 'purge_network', 'release_addresses'] as const;

/**
 * A destructive change to ippool's own state. Approval only permits the change, which happens when the request is repeated. Proposals
 * store this object unchanged, so never rename a field.
 */
export interface Destruction {
  readonly kind: (typeof DESTRUCTIONS)[number];
  /** Always undefined, because no provider is involved. */
  readonly provider?: undefined;
  /** The target of the request: the ID of a network or container, or the criteria that select the addresses. */
  readonly subject: string;
  /** The maximum number of allocations that it removes. If absent, the number is unknown and policies for every size apply. */
  readonly size?: number;
  /** A digest of the exact allocations to remove. Absent if `subject` already identifies them. */
  readonly digest?: string;
  /** The account and the CIDR of the affected network, if there is one. */
  readonly account?: string;
  readonly cidr?: string;
}

/**
 * Throws if a destructive action needs an approval that it does not have. A request calls it before it changes anything.
 *
 * @param description the action in words, for approvers
 */
export type Permit = (action: Destruction, description: string) => void;

/** What a destructive use case asks of the approval policies. */
export interface Approvals {
  /**
   * Runs a request, which calls `permit` as soon as it knows what it would destroy. If the action lacks approval, a proposal is created
   * instead. The response is then an error, because a client that does not know about proposals must not assume success.
   *
   * @throws PoolError `approval_required`, with the proposal; `forbidden` instead for a limited scope; the errors of `request`
   */
  run<T>(scope: Scope, request: (permit: Permit) => Promise<T>): Promise<T>;
  /** Whether a policy requires approval for a destruction. */
  needsApproval(action: Destruction): boolean;
  /** Returns when the open proposal for a destruction was made, in milliseconds since 1970, or undefined if there is none. */
  proposedAt(action: Pick<Destruction, 'kind' | 'subject'>): number | undefined;
}

/** The maximum number of addresses that a description lists. */
const MAX_NAMED = 20;

/** Describes the deletion of an existing network or container. */
export function deletionOf(kind: 'delete_network' | 'purge_network', block: Block): Destruction {
  const size = block.kind === 'network' ? block.count : 0;
  const account = block.settings.meta?.account;
  return { kind, subject: block.id, size, cidr: block.cidrText, ...(account !== undefined && { account }) };
}

/** Describes the purge of a network or container that is already deleted. */
export function purgeOf({ network: subject, cidr, kept }: Deletion): Destruction {
  const [added] = kept.events;
  const account =
    added?.type === 'network_added' || added?.type === 'container_added' ? added.meta?.account : undefined;
  return { kind: 'purge_network', subject, cidr, ...(account !== undefined && { account }) };
}

/** Describes a release of addresses for approvers. @param why a clause such as `that nothing uses` */
export function describeRelease(why: string, addresses: readonly string[]): string {
  return `Release addresses ${why}: ${abbreviateNames(addresses, MAX_NAMED)}`;
}
