import { PoolError } from '../../base/errors.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Core } from '../engine/core.ts';
import { withoutCommit } from '../engine/commit/dry-run.ts';
import { onlyNetwork } from '../engine/wording/network-errors.ts';
import { command, vrfFlagOf } from '../engine/wording/remedy.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isOnHost } from '../pool/decide/host.ts';
import type { Network } from '../pool/network/network.ts';
import { ownerForHook } from '../pool/owner/declared-owner.ts';
import { isOfGuest } from '../pool/owner/link.ts';
import { isSameVm } from '../pool/owner/normalize.ts';
import { Allocations } from './allocations.ts';
import { Bulk } from './bulk.ts';
import { EndedAddresses } from './ended-addresses.ts';
import type { Forwarding } from './forwarding.ts';
import type { RequestedAllocation } from './request-types.ts';
import type { LiveEntry } from './vm-list.ts';

/** A listed address that belongs to another owner. */
export interface ClaimedAddress {
  readonly address: LiveEntry;
  /** The ID of its network. */
  readonly network: string;
}

export interface VmAtAddress {
  readonly vm_id: string;
  readonly ip: string;
}

/** The outcome for the addresses of a list that the pool did not have. */
export interface Repairs {
  restored: VmAtAddress[];
  claimed: ClaimedAddress[];
  refused: (VmAtAddress & { readonly code: PoolError['code']; readonly reason: string })[];
  readonly ended: EndedAddresses;
  /** Whether any address of the list lies in a network, which shows that the list was made for this pool. */
  readonly isForThisPool: boolean;
}

export interface RepairRequest {
  /** The host that the restored allocations get. */
  readonly host: string;
  readonly addresses: readonly LiveEntry[];
  /** If set, the addresses outside this network are left alone. */
  readonly network?: Network | undefined;
  /** If set, the addresses of other VRFs are left alone. */
  readonly vrf?: string | undefined;
  readonly dryRun: boolean;
  /** The outcome for the previous list of the same sender. */
  readonly previous?: Repairs | undefined;
}

/** The cost of checking one address; see {@link TimeSlicer.isDue}. */
const CHECK = 20;

/** Allocates the addresses that a host lists and the pool has lost, as after a restore. It never changes an existing allocation. */
export class ListRepair {
  readonly #core: Core;
  readonly #bulk: Bulk;
  readonly #dryBulk: Bulk;

  /** @param atOnce as for {@link Bulk} */
  constructor(core: Core, forwarding: Forwarding, atOnce: number | undefined) {
    // These have their own counters, so that an entry that fails every minute does not look like a hook that fails.
    const bulkOn = (transactions = withoutCommit(core.transactions)) => {
      const allocations = new Allocations(core, forwarding, transactions);
      return new Bulk(core, { allocations, forwarding, transactions, atOnce, batch: Math.min(core.batch, 100) });
    };
    this.#core = core;
    this.#bulk = bulkOn(core.transactions);
    this.#dryBulk = bulkOn();
  }

  /** @throws PoolError `store_unavailable`, `storage_full` */
  async run(scope: Scope, request: RepairRequest): Promise<Repairs> {
    const slicer = new TimeSlicer();
    const absent = new Map<LiveEntry, Network[]>();
    const listed = new Set<string>();
    let isForThisPool = false;
    for (const address of request.addresses) {
      listed.add(address.ip);
      const networks = this.#networksOf(scope, address, request);
      isForThisPool ||= networks !== undefined && networks.length > 0;
      if (networks && !networks.some((network) => isRecorded(network, address))) absent.set(address, networks);
      if (slicer.isDue(CHECK)) await slicer.pause();
    }
    const ended = await EndedAddresses.search(this.#core, scope, absent.keys(), request.previous?.ended);
    const repairs: Repairs = { restored: [], claimed: [], refused: [], ended, isForThisPool };
    const refuse = (
      { owner: { vm_id }, ip }: LiveEntry,
      { code, message: reason }: Pick<PoolError, 'code' | 'message'>,
    ) => repairs.refused.push({ vm_id, ip, code, reason });
    /** Returns whether an existing allocation makes the repair of an address needless or impossible, and notes the latter. */
    const isSettled = (network: Network, address: LiveEntry) => {
      if (isRecorded(network, address)) return true;
      const isTaken = ownerAt(network, address) !== undefined;
      const other = this.#core.visibility.visible(scope, network.byOwner(ownerForHook(network, address.owner)));
      if (isTaken) {
        repairs.claimed.push({ address: withoutEntry(address), network: network.id });
      } else if (other) {
        refuse(address, {
          code: 'address_mismatch',
          message: mismatchOf(address, { network, allocation: other }, request.host, listed),
        });
      }
      return isTaken || other !== undefined;
    };
    const free: [LiveEntry, Network, RequestedAllocation][] = [];
    const planned = new Set<string>();
    for (const [address, networks] of absent) {
      if (slicer.isDue(CHECK * 4)) await slicer.pause();
      if (ended.has(address)) continue;
      try {
        const network = onlyNetwork(networks, address.ip);
        if (!network) throw noNetworkError(address);
        if (isSettled(network, address)) continue;
        // In a real run, the first entry gets the address, and the second has a conflict.
        if (request.dryRun && planned.size === planned.add(`${network.id} ${address.ip}`).size) {
          throw new PoolError('address_taken', `${address.ip} is listed for another VM too`);
        }
        free.push([address, network, requestFor(network, address, request.host, this.#core.now())]);
      } catch (error) {
        if (!(error instanceof PoolError)) throw error;
        refuse(address, error);
      }
    }
    const requests = free.map(([, , each]) => each);
    const pending = free.values();
    for await (const outcomes of (request.dryRun ? this.#dryBulk : this.#bulk).allocate(scope, requests)) {
      for (const outcome of outcomes) {
        const [address, network] = pending.next().value ?? [];
        if (!address || !network) continue;
        if (!('error' in outcome)) repairs.restored.push({ vm_id: address.owner.vm_id, ip: address.ip });
        else if (['store_unavailable', 'storage_full'].includes(outcome.error.code)) throw outcome.error;
        // Another request, or an earlier entry, may have got there first.
        else if (!isSettled(network, address)) refuse(address, outcome.error);
      }
    }
    return repairs;
  }

  /** Returns the networks that may be meant, or undefined if the request is not about the address. */
  #networksOf(scope: Scope, address: LiveEntry, request: RepairRequest): Network[] | undefined {
    const { ip, networkId, cidr, vrf } = address;
    const { visibility } = this.#core;
    // The ID still finds a network that has moved to another VRF.
    const named = networkId === undefined ? undefined : visibility.find(scope, networkId);
    const all = named?.offsetOf(ip) === undefined ? visibility.containing(scope, ip, vrf) : [named];
    const selected = all.filter((each) => (request.network ?? each) === each && (request.vrf ?? each.vrf) === each.vrf);
    if (selected.length === 0 && (request.network ?? request.vrf) !== undefined) {
      if (request.network || all.length > 0 || vrf !== request.vrf) return undefined;
      // An entry without a VRF has been given the request's, although it may be recorded in another.
      return visibility.containing(scope, ip).some((each) => isRecorded(each, address)) ? undefined : [];
    }
    if (selected.length < 2 || selected.some((each) => isRecorded(each, address))) return selected;
    const same = selected.filter(({ cidrText }) => cidrText === cidr);
    return same.length > 0 ? same : selected;
  }
}

/** Explains that a listed NIC has another address. It advises a release only if no list says that a guest has that address. */
function mismatchOf(
  { owner, ip }: LiveEntry,
  { network, allocation: { offset, attributes } }: LocatedAllocation,
  host: string,
  listed: ReadonlySet<string>,
): string {
  const recorded = network.ipAt(offset);
  const problem = `${owner.vm_id} is listed with ${ip}, but has ${recorded} in ippool`;
  if (listed.has(recorded)) {
    return `${problem}, which is listed too. Give each entry its nic, or remove the outdated one`;
  }
  if (attributes.host !== undefined && !isOnHost(attributes, host)) {
    return `${problem}, on the host ${attributes.host}. If those are two VMs, give this one another ID`;
  }
  return `${problem}. If the guest uses ${ip}, run ${command('release', recorded, ...vrfFlagOf(network.vrf))}, and send the list again`;
}

/** Returns an address that can be remembered, because it no longer refers to the request's entry, which may have any size. */
function withoutEntry(address: LiveEntry): LiveEntry {
  let details: ReturnType<LiveEntry['details']> = { attributes: {} };
  try {
    details = address.details();
  } catch (error) {
    if (!(error instanceof PoolError)) throw error; // The address matters more than an invalid name.
  }
  return { ...address, details: () => details };
}

export function ownerAt(network: Network, { ip }: LiveEntry): Allocation | undefined {
  const offset = network.offsetOf(ip);
  return offset === undefined ? undefined : network.byOffset(offset);
}

/** Whether a network agrees with a listed address. A floating address always does, because it moves without its VMs' files. */
export function isRecorded(network: Network, address: LiveEntry): boolean {
  const allocation = ownerAt(network, address);
  if (!allocation) return false;
  const { vm_id } = address.owner;
  return allocation.attributes.floating === true || isSameVm(allocation.vm_id, vm_id) || isOfGuest(allocation, vm_id);
}

function requestFor({ id }: Network, address: LiveEntry, host: string, now: number): RequestedAllocation {
  const { owner, ip, allocatedAt = now, expiresAt, details } = address;
  // An entry has neither the length of its lease nor the later renewals. So the lease begins again, for the longest time that it can have
  // had, but for more than a day only if the entry says so.
  const length = expiresAt && Math.max(expiresAt - now, Math.min(expiresAt - allocatedAt, DAY_MS), 1000);
  return {
    ...details(),
    network: id,
    owner,
    ip,
    ttl: length && Math.ceil(length / 1000),
    report: { host },
    createsOnly: true,
  };
}

function noNetworkError({ ip, cidr = 'CIDR', vrf }: LiveEntry): PoolError {
  const remedy = command('network add', cidr, ...vrfFlagOf(vrf));
  return new PoolError('network_not_found', `No network contains ${ip}: run ${remedy}, and send the list again`);
}
