// Step 1: finds out which networks, VMs, and host a list is about. It changes nothing in the pool.
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import { foldVm } from '../../base/uuid.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isOnHost } from '../pool/decide/host.ts';
import { DEFAULT_NETWORK_ID, type Network } from '../pool/network/network.ts';
import { canonicalHost } from '../../base/net/host-name.ts';
import { factKey, factKeyOf, type ListFact, ownerAt, recordedPlaceOf, recordFor } from './facts.ts';
import type { LocatedEntry, ReceivedList } from './list.ts';
import type { ListEntry } from './request.ts';

/** The cost of looking up a VM, and of reading an entry; see {@link TimeSlicer.isDue}. */
const LOOK_UP = 8;
const ENTRY = 50;
/** The approximate memory that an ID and an entry take until their list is answered. */
const ID_BYTES = 200;
const ENTRY_BYTES = 1100;
/** An entry whose address has no owner needs this much more, for its repair or for the advice why that fails. */
const REPAIR_BYTES = 600;

/** The listed VMs by their folded ID, each as the list has it: a word, or an entry. */
type ListedVms = ReadonlyMap<string, string | ListEntry>;

/** What the pool knew about the VMs of a complete list when that arrived. */
export interface ListSurvey {
  /** The listed IDs that have no address, and are no VM's host name either. */
  readonly unknown: readonly string[];
  /** Whether a listed VM has an address. */
  readonly hasKnown: boolean;
  /** If all listed VMs that have an address are recorded for other hosts: those of the hosts that the caller may learn of. */
  readonly foreignHosts: ReadonlySet<string> | undefined;
}

/**
 * Fills in a list's `ids`, `notes`, `recorded`, `entries`, and `facts` from its request.
 *
 * @param reserve is told how many more bytes the list needs, and may throw
 * @throws PoolError `invalid_request` for an invalid entry
 */
export async function readList(list: ReceivedList, reserve: (bytes: number) => void): Promise<ListedVms> {
  const slicer = new TimeSlicer();
  const listed = new Map<string, string | ListEntry>();
  const entries = new Map<string, LocatedEntry>();
  for (const item of list.request.live) {
    const isId = typeof item === 'string';
    reserve(isId ? ID_BYTES : ENTRY_BYTES);
    if (slicer.isDue(isId ? LOOK_UP : ENTRY)) await slicer.pause();

    const id = foldVm(isId ? item : item.owner.vm_id);
    list.ids.add(id);
    if (!isId || !listed.has(id)) listed.set(id, item);

    if (!isId && item.note !== undefined) list.notes.add(item.note);

    const located = isId ? undefined : locate(list, item);
    if (!located) continue;

    // Every start sends an offer, and nearly all of its addresses are recorded. Those need no repair, and no fact.
    const isRecorded = located.fact.place !== undefined;
    if (isRecorded && list.source.kind === 'offer') {
      list.recorded.add(id);
      continue;
    }

    if (!isRecorded && !ownerAt(located.networks[0], located.fact.ip)) reserve(REPAIR_BYTES);
    if (entries.get(located.fact.key)?.fact.says !== 'runs') entries.set(located.fact.key, located);
  }

  await slicer.each(entries, ([key, located]) => {
    list.entries.push(located);
    list.facts.set(key, located.fact);
  });
  return listed;
}

/** Finds an entry's network, and makes its fact. Returns undefined if the list does not cover the address. */
function locate(list: ReceivedList, entry: ListEntry): LocatedEntry | undefined {
  const { request, source } = list;
  const {
    owner: { vm_id },
    ip,
    isFloating,
  } = entry;
  const says = entry.isRunning ? 'runs' : 'has';
  const recordIn = (network: Network | undefined) => recordFor(network, { vm_id, ip, says, isFloating });

  const networks = networksOf(list, entry, recordIn);
  const network = networks.length === 1 ? networks[0] : undefined;
  const vrf = network?.vrf ?? entry.vrf ?? request.vrf ?? DEFAULT_VRF;
  if ((list.network ?? network) !== network || (request.vrf ?? vrf) !== vrf) return undefined;

  const key = factKey(vrf, ip, vm_id);
  const place = recordedPlaceOf(recordIn(network));
  const previous = list.previous(key);
  const hasMoved = previous?.place !== place && previous?.place?.split(' ').includes(source.host);
  const since = previous?.says === 'runs' && !hasMoved ? previous.since : source.number;
  const fact: ListFact = { source, key, vm_id, ip, vrf, networkId: network?.id, isFloating, says, place, since };
  // The copy has no spare capacity, which would add up in a long list.
  return { entry, fact, networks: networks.slice() };
}

/** Returns the networks that an entry may mean. There are several if VRFs overlap, and nothing tells them apart. */
function networksOf(
  { core, scope, request, source, network: only }: ReceivedList,
  { ip, networkId, cidr, vrf: ownVrf, allocatedAt, isRunning }: ListEntry,
  recordIn: (network: Network) => Allocation | undefined,
): Network[] {
  const all = core.visibility.containing(scope, ip);
  const isRecorded = (network: Network) => {
    const record = recordIn(network);
    // If a guest runs here, a record for another host may be that of a namesake in another VRF.
    return record !== undefined && (!isRunning || isOnHost(record.attributes, source.host));
  };

  // The ID still finds a network that has moved to another VRF. But after a loss, the ID `default` may belong to any new network.
  const named = all.filter(({ id, vrf }) => id === networkId && (id !== DEFAULT_NETWORK_ID || vrf === (ownVrf ?? vrf)));
  if (named.length > 0) return named;

  // Without a usable ID, the time of the allocation finds a network that has moved. The record of a namesake has another time.
  const withAllocation =
    allocatedAt === undefined ? [] : all.filter((network) => recordIn(network)?.allocated_at === allocatedAt);
  if (withAllocation.length === 1) return withAllocation;

  // A response of /ip/allocate has no network ID. If it is from the default VRF, its network may have moved to another.
  const isShort = networkId === undefined && cidr !== undefined;
  const mayHaveMoved = isShort && ownVrf === DEFAULT_VRF && hasLeftDefaultVrf(all, cidr, isRecorded);

  const vrf = mayHaveMoved ? request.vrf : (ownVrf ?? request.vrf);
  const candidates = all.filter((network) => network.vrf === (vrf ?? network.vrf));
  if (candidates.length === 0) return all.filter(isRecorded).slice(0, 1);
  if (candidates.length === 1) return candidates;

  const meant = candidates.find((network) => network === only) ?? candidates.find(isRecorded);
  if (meant) return [meant];
  const withCidr = candidates.filter(({ cidrText }) => cidrText === cidr);
  return withCidr.length > 0 ? withCidr : candidates;
}

/** A network of another size in the default VRF counts as the same one, resized, unless the VM is recorded in one of the original size. */
function hasLeftDefaultVrf(
  containing: readonly Network[],
  cidr: string,
  isRecorded: (network: Network) => boolean,
): boolean {
  const inDefault = containing.find(({ vrf }) => vrf === DEFAULT_VRF);
  if (!inDefault) return true;
  return inDefault.cidrText !== cidr && containing.some((network) => network.cidrText === cidr && isRecorded(network));
}

/** Looks up the VMs of a complete list. It also adds to the list's `ids` the VMs that the list names by their host names. */
export async function surveyList(list: ReceivedList, listed: ListedVms): Promise<ListSurvey> {
  const { vms, scope, memory } = list;
  const slicer = new TimeSlicer();
  // A timer may have been copied with its host's token. To notice that, entries are also looked up among the VMs of other hosts.
  const anyHost = { ...scope, host: undefined };

  const unknown: string[] = [];
  const words = new Set<string>();
  const otherHosts = new Set<string>();
  let hasOwn = false;
  for (const item of listed.values()) {
    if (slicer.isDue(LOOK_UP + (hasOwn ? 0 : memory.size))) await slicer.pause();
    const isId = typeof item === 'string';
    const vmId = isId ? item : item.owner.vm_id;
    const found = vms.of(isId ? scope : anyHost, vmId);
    if (found.length === 0) unknown.push(vmId);
    if (found.length === 0 && isId) words.add(canonicalHost(vmId));

    for (const located of found) {
      hasOwn ||= isOwn(list, located);
      const isEvidence = !hasOwn && (isId || isOfListedVm(list, item, located));
      if (isEvidence) otherHosts.add(located.allocation.attributes.host ?? '');
    }
  }

  const hostNames = words.size > 0 ? await addByHostName(list, words) : words;
  const isForeign = !hasOwn && otherHosts.size > 0;
  return {
    unknown: await slicer.filter(unknown, (vmId) => !hostNames.has(canonicalHost(vmId))),
    hasKnown: unknown.length < listed.size,
    foreignHosts: isForeign ? new Set(scope.host === undefined ? otherHosts : []) : undefined,
  };
}

/** Whether an allocation under an entry's ID belongs to the entry's VM, and not to a namesake. */
function isOfListedVm(list: ReceivedList, { ip, isRunning }: ListEntry, located: LocatedAllocation): boolean {
  const { network, allocation } = located;
  const isCovered = (list.network ?? network) === network && (list.request.vrf ?? network.vrf) === network.vrf;
  if (!isCovered) return network.offsetOf(ip) === allocation.offset;

  // A running guest says which addresses it has.
  return !isRunning || list.facts.has(factKeyOf(located));
}

/** Whether an allocation is recorded for the list's host or for none, or its guest has evidently moved to the list's host. */
function isOwn({ source: { host }, facts, memory }: ReceivedList, located: LocatedAllocation): boolean {
  const { attributes } = located.allocation;
  if (attributes.host === undefined || isOnHost(attributes, host)) return true;
  return facts.get(factKeyOf(located))?.says === 'runs' && memory.runsNowhereElse(located, host);
}

/** Adds the VMs whose host name, with or without its domain, is among the words. Returns the words that have matched. */
async function addByHostName({ core, scope, ids }: ReceivedList, words: ReadonlySet<string>): Promise<Set<string>> {
  const slicer = new TimeSlicer();
  const matched = new Set<string>();
  for (const network of core.visibility.networks(scope)) {
    if (slicer.isDue(LOOK_UP)) await slicer.pause();
    for (const { vm_id, attributes } of network.allocations()) {
      if (slicer.isDue(LOOK_UP)) await slicer.pause();
      if (vm_id === '' || attributes.hostname === undefined) continue;

      const name = canonicalHost(attributes.hostname);
      const word = [name, ...name.split('.', 1)].find((each) => words.has(each));
      if (word === undefined) continue;
      matched.add(word);
      ids.add(foldVm(vm_id));
    }
  }
  return matched;
}
