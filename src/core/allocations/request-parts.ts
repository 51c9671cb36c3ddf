import { PoolError } from '../../base/errors.ts';
import { refuseTooMany } from '../pool/decide/allocate.ts';
import type { Network } from '../pool/network/network.ts';
import type { RequestedNics } from '../pool/owner/nic-identity.ts';
import { isSameVm } from '../pool/owner/normalize.ts';
import { claimedBy, partOf } from './allocation-request.ts';
import { nicsOfRequests, withOneNamePerNic } from './nic-requests.ts';
import type { RequestedAllocation, RequestPart } from './request-types.ts';
import type { Forwarding } from './forwarding.ts';
import { ownerLockKey, type LockKey } from '../engine/commit/inflight.ts';
import type { Scope } from '../engine/scope/scope.ts';

// Helpers for a group of allocation requests that succeed or fail together.

/**
 * Returns a part for each request. Two requests share a part if they name different networks that renumberings forward to the same one.
 *
 * @param field the field of the request body that sets the count; the error names it if a network could never hold that many addresses
 * @throws PoolError `network_not_found`, `ambiguous_vrf`, `invalid_request`
 */
export function requestPartsOf(
  forwarding: Forwarding,
  scope: Scope,
  requests: readonly RequestedAllocation[],
  field: string,
): RequestPart[] {
  const nicsOf = nicsOfRequests(requests);
  const separate = requests.map((request, index) => {
    try {
      const nics = nicsOf(request);
      return withOthers(forwarding, scope, partOf(forwarding, scope, request, index, nics), request, nics);
    } catch (error) {
      throw requests.length === 1 ? error : withIndex(error, index);
    }
  });
  if (separate.length === 1) return separate;

  const parts = withOneNamePerNic(separate, requests);
  refuseImpossible(parts, field);
  if (!parts.some(({ isForwarded }) => isForwarded)) return parts;
  const shared = new Map(parts.filter((part) => !part.isForwarded && part.subject).map((part) => [part.subject, part]));
  return parts.map((part) => {
    if (!part.isForwarded || part.subject === undefined) return part;
    const first = shared.getOrInsert(part.subject, part);
    return first.request.network === part.request.network ? part : first;
  });
}

function withOthers(
  forwarding: Forwarding,
  scope: Scope,
  part: RequestPart,
  request: RequestedAllocation,
  nics: RequestedNics | undefined,
): RequestPart {
  if (!request.otherNetworks?.length) return part;

  // A renumbering may forward several names to one network.
  const others = new Map<Network, RequestPart>();
  for (const network of request.otherNetworks) {
    const other = partOf(forwarding, scope, { ...request, network }, part.index, nics);
    if (other.network !== part.network) others.set(other.network, other);
  }
  return { ...part, others: [...others.values()] };
}

/** Refuses parts that together need more addresses than their network could ever provide. */
function refuseImpossible(parts: readonly RequestPart[], field: string): void {
  const counts = new Map<Network, number>();
  for (const { network, request, others } of parts) {
    if (others) continue;
    counts.set(network, (counts.get(network) ?? 0) + (request.prefixLength === undefined ? (request.count ?? 1) : 0));
  }
  for (const [network, count] of counts) refuseTooMany(network, count, field);
}

/** Puts the requests that name their address first, so that it is not chosen for another request of the group. */
export function demandsFirst(parts: readonly RequestPart[]): RequestPart[] {
  return [...parts].sort((a, b) => Number(a.request.ip === undefined) - Number(b.request.ip === undefined));
}

/** Adds the index of a request to its error. */
export function withIndex(error: unknown, index: number): unknown {
  if (!(error instanceof PoolError)) return error;
  return new PoolError(error.code, error.message, { ...error.details, index }, error.cause);
}

/** Returns the lock keys of all parts. @throws PoolError `invalid_request` if an owner, a named address, or a unique MAC occurs twice */
export function lockKeysOf(parts: readonly RequestPart[]): LockKey[] {
  const subjects = new Set<LockKey>();
  const named = new Set<string>();
  const vms = new Map<string, string>();

  for (const { subject, index, network, request } of parts) {
    const offset = request.ip === undefined ? undefined : network.offsetOf(request.ip);
    const address = offset === undefined ? undefined : `${network.id} ${offset}`;
    if (subject !== undefined && subjects.has(subject)) {
      throw duplicateError('vm_id', 'for the same owner and network', index);
    }
    if (address !== undefined && named.has(address)) throw duplicateError('ip', 'for the same address', index);
    if (subject !== undefined) subjects.add(subject);

    const { owner, attributes } = request;
    if (network.settings.unique_mac && attributes.mac && attributes.mac !== 'auto' && owner.vm_id !== '') {
      const mac = `${network.id} ${attributes.mac}`;
      const vm = vms.get(mac) ?? owner.vm_id;
      if (!isSameVm(vm, owner.vm_id)) throw duplicateError('mac', 'for another VM with the same MAC', index);
      vms.set(mac, vm);
    }

    const claim = claimKeyOf(network, request);
    if (claim !== undefined) subjects.add(claim);
    if (address !== undefined) named.add(address);
    if (request.wishes?.mac !== undefined) for (const key of macKeysOf(network, request.wishes.mac)) subjects.add(key);
  }

  return [...subjects];
}

/** As {@link lockKeysOf} for a single part, which cannot repeat another. */
export function lockKeysOfPart({ subject, network, request }: RequestPart): LockKey[] {
  const keys = subject === undefined ? [] : [subject];
  const claim = claimKeyOf(network, request);
  if (claim !== undefined && claim !== subject) keys.push(claim);
  if (request.wishes?.mac !== undefined) keys.push(...macKeysOf(network, request.wishes.mac));
  return keys;
}

/**
 * Returns the lock keys for a MAC. Requests that wish for the same MAC wait for each other, so that only one of them gets it, even in a
 * network where MACs need not be unique.
 */
function macKeysOf({ id }: Network, mac: string): LockKey[] {
  return mac === 'auto' ? [] : [`\0mac/${id}/${mac}`];
}

function claimKeyOf(network: Network, request: RequestedAllocation): LockKey | undefined {
  const claimed = claimedBy(network, request);
  return claimed && ownerLockKey(network, claimed, claimed.offset);
}

function duplicateError(field: string, what: string, index: number): PoolError {
  return new PoolError('invalid_request', `Request ${index} is ${what} as an earlier one`, { field, index });
}

/** Whether all requests are for the same NIC, each in a different network. The addresses of such requests share a MAC. */
export function isDual(parts: readonly RequestPart[]): boolean {
  const owners = new Set(parts.map(({ request: { owner } }) => `${owner.vm_id}\0${owner.nic}`));
  return owners.size === 1 && new Set(parts.map(({ network }) => network)).size === parts.length;
}
