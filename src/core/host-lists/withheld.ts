/*
 * A listed address that cannot be recorded yet is withheld from other VMs, as a device's address is, in four cases:
 *
 * - The VM's NIC, or its unique MAC, is recorded with another address (repair.ts).
 * - The guest runs, but is recorded for another host, which may release the address at any time (move.ts).
 * - A clean-up frees the address from another owner, and the next list is yet to bring it back (release.ts).
 * - An offered address is cooling down after another owner's release (repair.ts). This case ends with the cool-down.
 *
 * The other cases rest on an allocation, which justifies only one address. Otherwise a list could block a pool past its quota.
 *
 * These facts last an hour. What a host reports after a loss is also stored in the roster, because it may not call again for months.
 */
import type { Span } from '../../base/collections/span.ts';
import { parseAddress } from '../../base/net/address.ts';
import type { Network } from '../pool/network/network.ts';
import type { Strangers } from '../pool/network/strangers.ts';
import type { Roster } from '../roster/roster.ts';
import { FOR_COOLDOWN, type ListFact } from './facts.ts';
import type { HostWait } from './host-wait.ts';
import type { ListMemory } from './memory.ts';

/** By the network's ID, and then by the value of the address. */
type WithheldIndex = Map<string | undefined, Map<bigint, Withheld>>;
type Withheld = Pick<ListFact, 'networkId' | 'ip' | 'vm_id' | 'withheldFor'>;

/** Wraps `strangers` so that the allocator skips the withheld addresses, and chooses none while hosts are awaited. */
export function avoidingListed(strangers: Strangers, memory: ListMemory, wait: HostWait): Strangers {
  const { roster } = wait.site;
  let cached: { version: number; index: WithheldIndex } = { version: 0, index: new Map() };
  const withheld = () => {
    const version = memory.version + roster.version;
    if (version !== cached.version) cached = { version, index: indexOf(memory.withholding(), roster) };
    return cached.index;
  };

  const listedFor = ({ id, origin, cooldown }: Network, offset: bigint) => {
    const fact = withheld()
      .get(id)
      ?.get(origin + offset);
    return fact?.withheldFor === FOR_COOLDOWN && !cooldown.at(offset) ? undefined : fact?.vm_id;
  };
  const offsetsIn = (network: Network) => {
    const {
      id,
      origin,
      assignable: { space },
    } = network;
    // The network may have shrunk since the list arrived.
    return Array.from(withheld().get(id) ?? [], ([value]) => value - origin).filter(
      (at) => space.first <= at && at <= space.last && listedFor(network, at) !== undefined,
    );
  };
  const findListed = (network: Network, { first, last }: Span) => {
    if (first === last) return listedFor(network, first) === undefined ? undefined : first;
    return offsetsIn(network).find((offset) => first <= offset && offset <= last);
  };

  return {
    get isEmpty() {
      return strangers.isEmpty && withheld().size === 0 && !wait.isOn;
    },
    get version() {
      return strangers.version + memory.version + roster.version;
    },
    *candidates() {
      const others = yield* strangers.candidates();
      return (network) => [...others(network), ...offsetsIn(network)];
    },
    findSuspected: (network, span) => findListed(network, span) ?? strangers.findSuspected(network, span),
    findWithheld: (network, span, mac) => findListed(network, span) ?? strangers.findWithheld(network, span, mac),
    hasOtherMac: (network, offset, mac) => strangers.hasOtherMac(network, offset, mac),
    hasSeenOther: (network, offset, mac) => strangers.hasSeenOther(network, offset, mac),
    hostsIn: (network, span) => strangers.hostsIn?.(network, span) ?? [],
    pins: strangers.pins,
    ...(strangers.configured && { configured: strangers.configured }),
    listedFor,
    refuseChoice: (network) => wait.refuseChoice(network),
  };
}

function indexOf(facts: readonly ListFact[], roster: Roster): WithheldIndex {
  // If several addresses rest on one allocation, that of a running guest wins, and that of an offer loses.
  const justified = new Map<string | undefined, ListFact>();
  for (const fact of facts) {
    const basis = fact.withheldFor === FOR_COOLDOWN ? fact.key : fact.withheldFor;
    const rival = justified.get(basis);
    if (!rival || (rival.says !== 'runs' && fact.source.kind !== 'offer')) justified.set(basis, fact);
  }

  const stored = roster.reporters.flatMap(({ disputed = [] }) =>
    disputed.map(({ network, ...address }) => ({ ...address, networkId: network })),
  );

  const index: WithheldIndex = new Map();
  for (const fact of [...justified.values(), ...stored]) {
    const ofNetwork = index.getOrInsertComputed(fact.networkId, () => new Map());
    ofNetwork.set(parseAddress(fact.ip)?.value ?? 0n, fact);
  }
  return index;
}
