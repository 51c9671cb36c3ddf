import { type Span, spanAt } from '../../base/collections/span.ts';
import { PoolError } from '../../base/errors.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import { isOnHost } from '../pool/decide/host.ts';
import { isFirstNicName } from '../pool/owner/nic-name.ts';
import type { PoolEvent } from '../pool/events/events.ts';
import { spansReservedFor } from '../pool/reservation/owners.ts';
import type { MetadataMatch } from '../pool/tree/metadata-index.ts';
import type { Network } from '../pool/network/network.ts';
import { byPosition } from '../pool/tree/network-order.ts';
import { decidePart, partOf } from './allocation-request.ts';
import type { AllocationResult, RequestedAllocation, RequestPart } from './request-types.ts';
import type { AllocationCounters } from './counters.ts';
import type { Decision } from '../engine/commit/decision.ts';
import { refuseFull } from '../engine/limits/quotas.ts';
import { lockKeysOf } from './request-parts.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { Core } from '../engine/core.ts';
import type { Forwarding } from './forwarding.ts';

/** Selects the networks that an address may come from. A network must match every field. */
export interface NetworkSelector extends MetadataMatch {
  readonly family?: 4 | 6 | undefined;
}

/** The maximum number of networks that a selector may match, because each request examines all of them. */
const MAX_CANDIDATES = 1000;

/** Chooses the network of an allocation. */
export class NetworkPicker {
  readonly #core: Core;
  readonly #forwarding: Forwarding;
  readonly #counters: AllocationCounters;

  constructor(core: Core, forwarding: Forwarding, counters: AllocationCounters) {
    this.#core = core;
    this.#forwarding = forwarding;
    this.#counters = counters;
  }

  /**
   * Allocates in the first matching network that has room, in address order. An owner that already has an address in any matching network
   * keeps it, even if an earlier network has room again. The same applies to an address that is reserved, sticky, or cooling for the owner.
   *
   * @param request its `network` is not used
   * @throws PoolError `network_not_found` when none matches, and as {@link Allocations.allocate}
   */
  async allocate(scope: Scope, selector: NetworkSelector, request: RequestedAllocation): Promise<AllocationResult> {
    const { transactions } = this.#core;
    const affected = () => {
      const matching = this.#matching(scope, selector, request);
      // After a split, an ID would also lead to the other parts, which need not match.
      const parts = matching.map(({ cidrText, vrf }, index) =>
        partOf(this.#forwarding, scope, { ...request, network: cidrText, vrf }, index),
      );
      const networks = [...new Set(parts.map(({ network }) => network))]; // several requests may be forwarded to one network
      return { networks, owners: [...new Set(parts.flatMap((part) => lockKeysOf([part])))], parts };
    };
    try {
      const result = await transactions.commit(scope, affected, (origin, _earmark, { parts }) =>
        decideAmong(scope, this.#forwarding, parts, (part) => decidePart(this.#core, part, undefined, origin)),
      );
      this.#counters.allocated([result]);
      return result;
    } catch (error) {
      this.#counters.failed(error, 1);
      throw error;
    }
  }

  #matching(scope: Scope, { family, ...filter }: NetworkSelector, { vrf, pool }: RequestedAllocation): Network[] {
    const matching = this.#core.visibility.networks(scope, vrf, filter).filter((network) => {
      return (
        (family ?? network.cidr.family) === network.cidr.family && (pool === undefined || network.pools?.named(pool))
      );
    });
    if (matching.length === 0) throw noMatchError();
    if (matching.length <= MAX_CANDIDATES) return matching.sort(byPosition);
    const text = `select matches ${matching.length} networks, but the limit is ${MAX_CANDIDATES}: add a label, site, or role`;
    throw new PoolError('invalid_request', text, { field: 'select' });
  }
}

/** Decides one request in one of several networks: where its owner has an address, or else as {@link decideFirst} chooses. */
export function decideAmong(
  scope: Scope,
  forwarding: Forwarding,
  parts: readonly RequestPart[],
  decideIn: (part: RequestPart) => Decision<AllocationResult>,
): Decision<AllocationResult> {
  const decide = (part: RequestPart): Decision<AllocationResult> => {
    const decision = decideIn(part);
    // The policies check the quotas again later, but by then it is too late to choose another network.
    for (const event of decision.events) {
      if (event.type === 'ip_allocated') refuseFull(scope, part.network, event);
    }
    return { ...decision, events: decision.events.map(asSelected) };
  };

  const owned = ownPartsOf(parts);
  const networks = owned.map(({ network }) => network);
  const current = owned[0] && forwarding.findCurrent(networks, owned[0].request.owner);
  const own = owned.find(({ network }) => network === current);
  return own ? decide(own) : decideFirst(parts, decide);
}

/**
 * Returns the parts that have found an address. Some may have found that of a namesake on another host, or have taken a later NIC for the
 * unnamed one, so only the best matches are returned.
 */
function ownPartsOf(parts: readonly RequestPart[]): RequestPart[] {
  const preferences: ((found: Allocation, request: RequestedAllocation) => boolean)[] = [
    ({ attributes }, { report }) => report !== undefined && isOnHost(attributes, report.host),
    ({ attributes: { mac } }, { attributes }) => mac !== undefined && mac === attributes.mac,
    ({ nic }) => isFirstNicName(nic),
  ];

  let matches = parts.flatMap((part) => {
    const found = part.network.byOwner(part.request.owner);
    return found ? { part, found } : [];
  });
  for (const isPreferred of preferences) {
    const preferred = matches.filter(({ part, found }) => isPreferred(found, part.request));
    if (preferred.length > 0) matches = preferred;
  }
  return matches.map(({ part }) => part);
}

/**
 * Tries the candidate networks, and returns the first decision that succeeds. A network that has reserved an address for the owner comes
 * first, then a network that keeps the owner's previous address, and then all networks in order.
 */
function decideFirst(
  parts: readonly RequestPart[],
  decide: (part: RequestPart) => Decision<AllocationResult>,
): Decision<AllocationResult> {
  const refusals: PoolError[] = [];
  const attempt = (part: RequestPart) => {
    try {
      return decide(part);
    } catch (error) {
      if (!(error instanceof PoolError) || !isReasonToSkip(error)) throw error;
      refusals.push(error);
      return undefined;
    }
  };

  for (const keptFor of [reservedSpans, previousSpans]) {
    for (const part of parts) {
      const kept = keptFor(part);
      const decision = kept.length === 0 ? undefined : attempt(part);
      if (decision && spanAt(kept, decision.result.allocation.offset)) return decision;
    }
  }

  for (const part of parts) {
    const decision = attempt(part);
    if (decision) return decision;
  }

  // No network has worked, so choose the error to report. Prefer `pool_exhausted`, which may end by itself, and then the error of a network
  // that at least has the right size and family.
  const refusal =
    refusals.find(({ code }) => code === 'pool_exhausted') ?? refusals.findLast(({ code }) => FULL.has(code));
  throw refusal ?? refusals[0] ?? noMatchError();
}

function reservedSpans({ network, request }: RequestPart): readonly Span[] {
  return spansReservedFor(network, request.owner);
}

function previousSpans({ network, request }: RequestPart): readonly Span[] {
  const previous = network.released?.of(request.owner);
  return previous ? [{ first: previous.offset, last: previous.last }] : [];
}

const FULL: ReadonlySet<string> = new Set(['pool_exhausted', 'network_draining', 'quota_exceeded']);

function isReasonToSkip({ code, details: { field } }: PoolError): boolean {
  // The network is too small, or of the wrong family.
  return code === 'invalid_request' ? field === 'count' || field === 'prefix_length' : FULL.has(code);
}

function noMatchError(): PoolError {
  return new PoolError(
    'network_not_found',
    'No network matches select: change the criteria, or the site, role, or labels of a network',
    { field: 'select' },
  );
}

function asSelected(event: PoolEvent): PoolEvent {
  return event.type === 'ip_allocated' ? { ...event, selected: true } : event;
}
