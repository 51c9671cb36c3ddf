/*
 * An address that a host lists, but that cannot be recorded yet, is withheld from other VMs. That applies to every running guest, except
 * that a list cannot exceed the quota of its token or tenant by naming free addresses. It applies to any VM in four cases:
 *
 * - The VM's NIC, or its unique MAC, is recorded with another address (repair.ts).
 * - The guest runs, but is recorded for another host, which may release the address at any time (move.ts).
 * - A clean-up frees the address from another owner, and the next list is yet to bring it back (release.ts).
 * - An offered address is cooling down after another owner's release (repair.ts). This case ends with the cool-down.
 *
 * The first three rest on an allocation, which justifies only one address.
 *
 * These facts last an hour. What a host reports after a loss is also stored in the roster, because it may not call again for months.
 */
import { parseAddress } from '../../base/net/address.ts';
import type { Network } from '../pool/network/network.ts';
import { isApplicantsVm, type Obstacle, type ObstacleSource } from '../pool/network/obstacles.ts';
import type { Roster } from '../roster/roster.ts';
import { FOR_COOLDOWN, type ListFact, showsRunningGuest, withholdsAddress } from './facts.ts';
import type { ListMemory } from './memory.ts';

/** A VM for which a host has listed an address. */
interface Listing {
  readonly vm_id: string;
  readonly host: string;
  /** Absent if only the roster has the listing. */
  readonly fact?: ListFact;
}

/** By the network's ID, and then by the value of the address. */
type ListingIndex = Map<string | undefined, Map<bigint, Listing[]>>;

/** The addresses that hosts have listed for VMs, but that the pool does not record for them. */
export function listedObstacles(memory: ListMemory, roster: Roster): ObstacleSource {
  let cached: { version: number; index: ListingIndex } = { version: 0, index: new Map() };

  return {
    kinds: ['running_guest', 'listed_vm'],
    get version() {
      return memory.version + roster.version;
    },
    in(network) {
      const version = memory.version + roster.version;
      if (version !== cached.version) cached = { version, index: indexOf(memory.withholding(), roster) };
      const listed = cached.index.get(network.id);
      if (!listed) return undefined;

      const at = (offset: bigint) =>
        (listed.get(network.origin + offset) ?? []).flatMap((listing) => obstacleOf(network, offset, listing) ?? []);
      return {
        within: ({ first, last }) =>
          first === last
            ? at(first)
            : listed
                .keys()
                .map((value) => value - network.origin)
                .filter((offset) => first <= offset && offset <= last)
                .flatMap(at),
      };
    },
  };
}

function obstacleOf({ cooldown }: Network, offset: bigint, { vm_id, host, fact }: Listing): Obstacle | undefined {
  const hasEnded = fact && (fact.withheldFor === FOR_COOLDOWN ? !cooldown.at(offset) : !withholdsAddress(fact));
  if (hasEnded) return undefined;

  const kind = fact && showsRunningGuest(fact) ? 'running_guest' : 'listed_vm';
  return { kind, offset, host: host || undefined, guest: vm_id, isOf: (applicant) => isApplicantsVm(applicant, vm_id) };
}

function indexOf(facts: readonly ListFact[], roster: Roster): ListingIndex {
  // If several addresses rest on one allocation, that of a running guest wins, and that of an offer loses.
  const justified = new Map<ListFact | string, ListFact>();
  for (const fact of facts) {
    const { withheldFor = FOR_COOLDOWN, source } = fact;
    const basis = withheldFor === FOR_COOLDOWN || (showsRunningGuest(fact) && !source.hasQuota) ? fact : withheldFor;
    const rival = justified.get(basis);
    if (!rival || (!showsRunningGuest(rival) && source.kind !== 'offer')) justified.set(basis, fact);
  }

  const index: ListingIndex = new Map();
  const add = (networkId: string | undefined, ip: string, listing: Listing) => {
    const ofNetwork = index.getOrInsertComputed(networkId, () => new Map());
    ofNetwork.getOrInsert(parseAddress(ip)?.value ?? 0n, []).push(listing);
  };
  for (const fact of justified.values()) {
    add(fact.networkId, fact.ip, { vm_id: fact.vm_id, host: fact.source.host, fact });
  }
  for (const { name, disputed = [] } of roster.reporters) {
    for (const { network, ip, vm_id } of disputed) add(network, ip, { vm_id, host: name });
  }
  return index;
}
