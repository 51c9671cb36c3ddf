// Applies ../pool/owner/nic-identity.ts to requests, so that each names the owner under which its address is stored.
import { foldVm } from '../../base/uuid.ts';
import { ownerLockKey } from '../engine/commit/inflight.ts';
import { type Allocation, ownerOf } from '../pool/allocation/allocation.ts';
import { declaredPosition } from '../pool/allocation/declaration.ts';
import type { Network } from '../pool/network/network.ts';
import { linkedOwner } from '../pool/owner/declared-owner.ts';
import {
  callingMarks,
  findByMac,
  findNic,
  nameOfNewNic,
  type RequestedNic,
  type RequestedNics,
} from '../pool/owner/nic-identity.ts';
import type { RequestedAllocation, RequestPart } from './request-types.ts';

/** Returns the allocation that a request would keep in a network. */
export function allocationFor(
  network: Network,
  request: RequestedAllocation,
  all?: RequestedNics,
): Allocation | undefined {
  return find(network, request, nicOf(network, request, all));
}

/** Returns the request with the owner that it has, or will have, in a network. */
export function withStoredNic(
  network: Network,
  request: RequestedAllocation,
  all?: RequestedNics,
): RequestedAllocation {
  const nic = nicOf(network, request, all);
  const found = find(network, request, nic);
  if (found) return storedAs(request, nic, found.nic, found);
  return storedAs(
    request,
    nic,
    isForNic(request) && request.ip === undefined ? nameOfNewNic(network, nic) : nic.owner.nic,
  );
}

/** Returns a function that gives, for each of these requests, all NICs that they name for its VM. */
export function nicsOfRequests(
  requests: readonly RequestedAllocation[],
): (request: RequestedAllocation) => RequestedNics | undefined {
  const byVm = new Map<string, { macs: Map<string, string | undefined>; names: Map<string, string> }>();
  for (const request of requests.filter(isForNic)) {
    const { vm_id, nic } = request.owner;
    const mac = macOf(request);
    const all = byVm.getOrInsertComputed(foldVm(vm_id), () => ({ macs: new Map(), names: new Map() }));
    all.macs.set(nic, mac);
    if (mac !== undefined && !all.names.has(mac)) all.names.set(mac, nic);
  }

  return ({ owner }) => {
    const all = byVm.get(foldVm(owner.vm_id));
    return all && all.macs.size > 1 ? all : undefined;
  };
}

/**
 * Gives a new address the name under which its NIC was found in another network of the same request. An imported NIC that gets an IPv6
 * address would otherwise be shown as two NICs with one MAC.
 */
export function withOneNamePerNic(parts: RequestPart[], requests: readonly RequestedAllocation[]): RequestPart[] {
  const keyOf = ({ owner }: RequestedAllocation) => `${foldVm(owner.vm_id)} ${owner.nic}`;
  const names = new Map<string, string>();
  for (const { network, request, index } of parts) {
    const asked = requests[index];
    const found = asked && asked.owner.nic !== request.owner.nic && network.byOwner(request.owner);
    if (found && declaredPosition(found.attributes) === undefined) names.set(keyOf(asked), found.nic);
  }
  if (names.size === 0) return parts;

  const subjects = new Set(parts.map(({ subject }) => subject));
  return parts.map((part) => {
    const { network, request, index, others } = part;
    const asked = requests[index];
    const name = asked && names.get(keyOf(asked));
    const hasPast = network.byOwner(request.owner) ?? network.released?.of(request.owner);
    if (name === undefined || !asked || hasPast || others || !isForNic(asked)) return part;

    const { owner, attributes } = storedAs(asked, nicOf(network, asked), name);
    const subject = ownerLockKey(network, owner);
    if (network.byOwner(owner) || subjects.has(subject)) return part;
    subjects.add(subject);
    return { ...part, request: { ...request, owner, attributes }, subject };
  });
}

/** A request that demands another address than that of its MAC asks for one more. */
function find(network: Network, request: RequestedAllocation, nic: RequestedNic): Allocation | undefined {
  if (!isForNic(request)) return network.byOwner(nic.owner);
  if (request.ip === undefined) return findNic(network, nic);

  const found = findByMac(network, nic);
  return found && found.offset === network.offsetOf(request.ip) ? found : network.byOwner(nic.owner);
}

function storedAs(
  request: RequestedAllocation,
  nic: RequestedNic,
  name: string,
  found?: Allocation,
): RequestedAllocation {
  const isAsAsked = name === nic.owner.nic && (found?.vm_id ?? nic.owner.vm_id) === nic.owner.vm_id;
  const owner = isAsAsked ? nic.owner : { ...(found ? ownerOf(found) : nic.owner), nic: name };
  const marks = callingMarks(nic, name, found);
  if (!marks) return owner === request.owner ? request : { ...request, owner };

  const { meta } = request.attributes;
  return {
    ...request,
    owner,
    attributes: { ...request.attributes, meta: { ...meta, marks: { ...meta?.marks, ...marks } } },
  };
}

/** Whether a request is for a NIC's own address. A repair is not, because its saved response has the stored name. */
function isForNic({ owner, attributes, count = 1, prefixLength, isRepair }: RequestedAllocation): boolean {
  const isSingle = count === 1 && prefixLength === undefined && !owner.nic.includes('#');
  return owner.vm_id !== '' && isSingle && !attributes.floating && !isRepair;
}

function nicOf(network: Network, request: RequestedAllocation, all?: RequestedNics): RequestedNic {
  return { owner: linkedOwner(network, request.owner), mac: macOf(request), isWish: !request.attributes.mac, all };
}

function macOf({ attributes, wishes }: RequestedAllocation): string | undefined {
  const mac = attributes.mac ?? wishes?.mac;
  return mac === 'auto' ? undefined : mac;
}
