import { PoolError } from '../../../base/errors.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { attributesOf, ownerOf } from '../../../core/pool/allocation/allocation.ts';
import { DETACHED } from '../../../core/pool/allocation/attachment.ts';
import { decideUpdate, merge } from '../../../core/pool/decide/update.ts';
import { allocationOf } from '../../../core/pool/events/event-records.ts';
import type { Attributes, IpReleased, Origin } from '../../../core/pool/events/events.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { pausedLifetime } from '../../../core/pool/allocation/lifetime.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import { isForNobody, letsReturn } from '../../../core/pool/reservation/reservation.ts';
import { allocationAfter } from '../../../core/allocations/allocation-request.ts';
import type { AllocationResult } from '../../../core/allocations/request-types.ts';
import type { Affected, Decision } from '../../../core/engine/commit/decision.ts';
import { heldOfVm } from '../holds/held-addresses.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { affectedOf } from './changes.ts';
import { type ChangeOptions, commitOnLatest } from './commit.ts';
import { findLastDeletion, findLastReleases, isSameDeletion, withoutDeletedHosts } from './last-deletion.ts';
import { decideReallocation } from './reallocation.ts';
import { changeForVm, nicPositionsOf, positionChangeOf, withPresentNic } from './rejoining.ts';
import type { Vm, VmReference } from './vm.ts';
import type { VmOptions } from './options.ts';

/** How many addresses a message names. */
const MAX_NAMED = 8;

interface RestoreRequest extends VmReference {
  /** Restores these former addresses, instead of those of the last deletion. The VM may then still have others. */
  readonly ips?: readonly string[] | undefined;
}

interface Skipped {
  readonly ip: string;
  readonly reason: 'floating' | 'expired' | 'separate';
}

interface Restored {
  readonly vm: Vm;
  /** Milliseconds since 1970. */
  readonly deletedAt: number;
  /** The restored allocations. The list is empty if the VM already had all its addresses back. */
  readonly allocated: readonly AllocationResult[];
  readonly skipped: readonly Skipped[];
}

/** A released allocation, in the network that has its addresses now. */
interface Wanted {
  readonly release: IpReleased;
  readonly network: Network;
  readonly first: bigint;
  readonly last: bigint;
}

interface Subject extends Affected {
  /** The newest release that is undone. */
  readonly newest: IpReleased;
  readonly wanted: readonly Wanted[];
  readonly skipped: readonly Skipped[];
  /** The current allocations of the VM and its domain, in the realms of the deletion. */
  readonly existing: readonly LocatedAllocation[];
}

/**
 * Undoes the deletion of a VM, or the release of some of its addresses. The history only supplies the addresses to request. They are then
 * allocated under the usual rules, all or none.
 */
export class VmRestores {
  readonly #options: VmOptions;

  constructor(options: VmOptions) {
    this.#options = options;
  }

  /** @throws PoolError `allocation_not_found`, `network_not_found`, `address_mismatch`, and as an allocation */
  async restore(scope: Scope, reference: RestoreRequest, options: ChangeOptions): Promise<Restored> {
    const { finder, transactions, counters } = this.#options;
    await transactions.latest();
    // Release expired leases first. Otherwise the history would not show the expiry, and an earlier deletion would be taken for the last.
    for (const network of new Set(finder.visible(scope, reference).map((each) => each.network))) {
      await transactions.settle(network);
    }
    const found = reference.ips
      ? await findLastReleases(this.#options, scope, reference, reference.ips)
      : await findLastDeletion(this.#options, scope, reference);
    const releases = await withoutDeletedHosts(this.#options, found);
    const result = await commitOnLatest(
      transactions,
      scope,
      () => this.#subjectOf(scope, reference, releases),
      (origin, _earmark, subject) => this.#decide(reference, subject, origin),
      options,
    );
    if (!options.dryRun) counters.allocated(result.allocated);
    return result;
  }

  #subjectOf(scope: Scope, reference: RestoreRequest, releases: readonly IpReleased[]): Subject {
    const { finder, realms, transactions } = this.#options;
    const now = transactions.now();
    const last = reference.ips ? undefined : releases.find(({ floating }) => !floating);
    const skipped = releases.flatMap((release) => skippedOf(release, last, now) ?? []);
    const found = releases.filter((each) => !skippedOf(each, last, now)).map((each) => this.#locate(scope, each));
    const newest = found[0]?.release;
    if (!newest) {
      const current = reference.ips ? [] : finder.visible(scope, reference);
      throw current.length > 0 ? existsError(reference.vmId, current) : nothingError(reference.vmId, skipped);
    }
    const own = realms.of(found);
    const uuids = new Set(found.flatMap(({ release }) => release.linked_uuid ?? []));
    const existing = [
      ...finder.visible(scope, { vmId: newest.vm_id }),
      ...[...uuids]
        .flatMap((uuid) => finder.ofGuest(scope, uuid))
        .filter(({ allocation }) => !isSameVm(allocation.vm_id, newest.vm_id)),
    ].filter(({ network }) => own.includes(realms.keyOf(network)));
    const wanted = found.map((each) => ({ ...each, release: withPresentNic(each.release, existing) }));
    const slots = wanted.map(({ network, release }) => ({ network, nic: { name: release.nic } }));
    return { ...affectedOf(newest.vm_id, existing, slots), newest, wanted, skipped, existing };
  }

  /** Finds the network that now contains a released address. The original network may have been split, merged, or moved to another VRF. */
  #locate(scope: Scope, release: IpReleased): Wanted {
    const { visibility } = this.#options;
    const { ip, end_ip = ip, vrf = DEFAULT_VRF, vm_id } = release;
    const same = visibility.find(scope, release.network);
    const network = same?.offsetOf(ip) === undefined ? visibility.networkAt(scope, ip, vrf) : same;
    const first = network?.offsetOf(ip);
    const last = network?.offsetOf(end_ip);
    if (network && first !== undefined && last !== undefined) return { release, network, first, last };
    const text = `Nothing was restored: ${vm_id} had ${ip}, which is no longer in any network. Restore or add its network first`;
    throw new PoolError('network_not_found', text, { ip, network: release.network });
  }

  #decide({ ips }: RestoreRequest, subject: Subject, origin: Origin): Decision<Restored> {
    const { finder } = this.#options;
    const { newest, skipped, existing } = subject;
    const { vm_id, at: deletedAt } = newest;
    const isBack = ({ network, first }: Wanted) => isSameVm(network.byOffset(first)?.vm_id ?? '', vm_id);
    const wanted = subject.wanted.filter((each) => !isBack(each));
    const before = finder.assemble(vm_id, existing);
    if (wanted.length === 0) return { events: [], result: { vm: before, deletedAt, allocated: [], skipped } };

    const obstacles = ips ? existing.filter(({ allocation }) => !isSameVm(allocation.vm_id, vm_id)) : existing;
    if (obstacles.length > 0) throw existsError(vm_id, obstacles);
    refuseTaken(vm_id, wanted);
    refuseSameNic(vm_id, wanted, existing);

    const positions = nicPositionsOf(
      existing,
      wanted.map(({ release }) => release),
    );
    const kept = existing.map(({ network, allocation }) => {
      const events = decideUpdate(network, allocation, positionChangeOf(allocation, positions), origin);
      return { events, network, allocation: allocationAfter(allocation, events[0]) };
    });

    const networks = [...new Set(wanted.map(({ network }) => network))];
    const allocated = wanted.map(({ release, network, first, last }) => {
      const own = merge(restoredAttributes(release, networks), changeForVm(before, release));
      const attributes = merge(own, positionChangeOf({ nic: release.nic, attributes: own }, positions));
      const request = {
        network,
        ip: release.ip,
        owner: ownerOf(release),
        attributes,
        count: Number(last - first + 1n),
        inReservation: network.reservationIndex
          .overlapping(network.assignable.around({ first, last }))
          .every((each) => !isForNobody(each) || letsReturn(each, release.at)),
      };
      const event = decideReallocation(this.#options, request, origin);
      return { event, network, allocation: allocationOf(network, event), created: true };
    });

    const vm = finder.assemble(vm_id, [...kept, ...allocated]);
    const events = [...kept.flatMap((each) => each.events), ...allocated.map(({ event }) => event)];
    return { events, result: { vm, deletedAt, allocated, skipped } };
  }
}

function skippedOf(release: IpReleased, last: IpReleased | undefined, now: number): Skipped | undefined {
  const { ip, floating, reason, expires_at = Infinity } = release;
  if (floating) return { ip, reason: 'floating' };
  if (reason === 'expired' || expires_at <= now) return { ip, reason: 'expired' };
  return last && !isSameDeletion(last, release) ? { ip, reason: 'separate' } : undefined;
}

/**
 * Returns the attributes of a restored allocation. The host and the link depend on the VM's holds, which are the only record of what has
 * happened to the guest since the deletion.
 */
function restoredAttributes(release: IpReleased, networks: readonly Network[]): Attributes {
  const { vm_id, linked_uuid, host = '', migrating_to = '' } = release;
  const holders = networks.flatMap((each) => heldOfVm(linked_uuid ?? vm_id, each)).flatMap(({ hosts }) => hosts);
  return merge(attributesOf(release), {
    host: holders.includes(migrating_to) && !holders.includes(host) ? migrating_to : undefined,
    migrating_to: null,
    running_since: null,
    // Clear the epoch, so that no host can start the VM while another host may still be running it.
    epoch: null,
    // Keep the link only if the VM has a hold. Without a hold the domain may be gone, and if it still exists, it is linked again by its
    // MAC.
    linked_uuid: holders.length > 0 ? undefined : null,
    allocated_by: null,
    lifetime: pausedLifetime(release),
    meta: { marks: DETACHED },
  });
}

/** Refuses the restore if any address is taken. The error names the new owners together, whereas an allocation would fail at the first. */
function refuseTaken(vmId: string, wanted: readonly Wanted[]): void {
  const taken = wanted.flatMap(({ network, first, last }) => {
    const other = network.within({ first, last });
    return other ? [{ ip: network.ipAt(other.offset > first ? other.offset : first), network, other }] : [];
  });
  const [one] = taken;
  if (!one) return;
  const owners = taken.slice(0, MAX_NAMED).map(({ ip, other: { vm_id, attributes } }) => {
    const { hostname = vm_id } = attributes;
    return `${ip} now belongs to ${vm_id || 'an allocation without a VM'}${hostname === vm_id ? '' : ` (${hostname})`}`;
  });
  const text = `Nothing was restored: ${owners.join(', and ')}. Change the new owner's address, or declare ${vmId} with another one`;
  throw new PoolError('address_taken', text, { ip: one.ip, network: one.network.id, vm_id: one.other.vm_id });
}

/** Refuses two addresses of one NIC in the same network. The NIC may have got a new one, or two networks may have been merged. */
function refuseSameNic(vmId: string, wanted: readonly Wanted[], existing: readonly LocatedAllocation[]): void {
  const seen = new Map(
    existing.map(({ network, allocation }) => [`${network.id} ${allocation.nic}`, network.ipAt(allocation.offset)]),
  );
  for (const { network, release } of wanted) {
    const key = `${network.id} ${release.nic}`;
    const other = seen.get(key);
    seen.set(key, release.ip);
    if (other === undefined) continue;
    const text = `Nothing was restored: a NIC cannot have both ${other} and ${release.ip} in ${network.cidrText}. Declare ${vmId} with one of them`;
    throw new PoolError('address_mismatch', text, { network: network.id, ip: release.ip });
  }
}

function existsError(vm_id: string, existing: readonly LocatedAllocation[]): PoolError {
  const ips = existing.slice(0, MAX_NAMED).map(({ network, allocation }) => network.ipAt(allocation.offset));
  const owner = existing[0]?.allocation.vm_id ?? vm_id;
  const text = isSameVm(owner, vm_id)
    ? `VM ${vm_id} is not deleted: it has ${ips.join(', ')}. To give it a former address too, name that address (ips, or --ip)`
    : `The domain of ${vm_id} now has ${ips.join(', ')} as VM ${owner}: use that VM instead`;
  return new PoolError('address_mismatch', text, { field: 'vm_id', vm_id: owner });
}

function nothingError(vm_id: string, skipped: readonly Skipped[]): PoolError {
  const had = skipped.slice(0, MAX_NAMED).map(({ ip, reason }) => `${ip} (${reason})`);
  const cause = had.length === 0 ? 'the history has no deletion of it' : `it had only ${had.join(', ')}`;
  return new PoolError('allocation_not_found', `VM ${vm_id} cannot be restored: ${cause}. Declare it again`, { vm_id });
}
