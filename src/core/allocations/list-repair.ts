import { PoolError } from '../../base/errors.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Core } from '../engine/core.ts';
import { withoutCommit } from '../engine/dry-run.ts';
import { onlyNetwork } from '../engine/network-errors.ts';
import { command, vrfFlagOf } from '../engine/remedy.ts';
import type { Scope } from '../engine/scope.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import type { Network } from '../pool/network/network.ts';
import { ownerForHook } from '../pool/owner/declared-owner.ts';
import { isOfGuest } from '../pool/owner/link.ts';
import { isSameVm } from '../pool/owner/normalize.ts';
import { Allocations } from './allocations.ts';
import { Bulk } from './bulk.ts';
import { findEnded } from './ended-addresses.ts';
import type { Forwarding } from './forwarding.ts';
import type { RequestedAllocation } from './request-types.ts';
import type { ListedAddress } from './vm-list.ts';

/** A listed address that belongs to another owner. */
export interface ClaimedAddress {
  readonly address: ListedAddress;
  /** The ID of its network. */
  readonly network: string;
}

/** The outcome for the addresses of a list that the pool did not have. */
export interface Repairs {
  restored: ListedAddress[];
  claimed: ClaimedAddress[];
  refused: { readonly address: ListedAddress; readonly code: PoolError['code']; readonly reason: string }[];
  /** Whether any address of the list lies in a network, which shows that the list was made for this pool. */
  isForThisPool: boolean;
}

export interface RepairRequest {
  readonly host: string;
  readonly addresses: readonly ListedAddress[];
  /** If set, the addresses outside this network are left alone. */
  readonly network?: Network | undefined;
  /** If set, the addresses of other VRFs are left alone. */
  readonly vrf?: string | undefined;
  readonly dryRun: boolean;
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
    const repairs: Repairs = { restored: [], claimed: [], refused: [], isForThisPool: false };
    const slicer = new TimeSlicer();
    const absent = new Map<ListedAddress, Network[]>();
    for (const address of request.addresses) {
      const networks = this.#networksOf(scope, address, request);
      repairs.isForThisPool ||= networks !== undefined && networks.length > 0;
      if (networks && !networks.some((network) => isRecorded(network, address))) absent.set(address, networks);
      if (slicer.isDue(CHECK)) await slicer.pause();
    }
    const ended = await findEnded(this.#core, scope, [...absent.keys()]);
    const free: [ListedAddress, Network, RequestedAllocation][] = [];
    const planned = new Set<string>();
    for (const [address, networks] of absent) {
      if (slicer.isDue(CHECK * 4)) await slicer.pause();
      if (ended.has(address)) continue;
      try {
        const network = onlyNetwork(networks, address.ip);
        if (!network) throw noNetworkError(address);
        if (this.#noteObstacle(scope, network, address, repairs)) continue;
        // In a real run, the first entry gets the address, and the second has a conflict.
        if (request.dryRun && planned.size === planned.add(`${network.id} ${address.ip}`).size)
          throw new PoolError('address_taken', `${address.ip} is listed for another VM too`);
        free.push([address, network, requestFor(network, address, request.host)]);
      } catch (error) {
        if (!(error instanceof PoolError)) throw error;
        repairs.refused.push({ address, code: error.code, reason: error.message });
      }
    }
    const requests = free.map(([, , each]) => each);
    const pending = free.values();
    for await (const outcomes of (request.dryRun ? this.#dryBulk : this.#bulk).allocate(scope, requests)) {
      for (const outcome of outcomes) {
        const [address, network] = pending.next().value ?? [];
        if (!address || !network) continue;
        if (!('error' in outcome)) repairs.restored.push(address);
        else if (['store_unavailable', 'storage_full'].includes(outcome.error.code)) throw outcome.error;
        // Another request, or an earlier entry, may have got there first.
        else if (!this.#noteObstacle(scope, network, address, repairs))
          repairs.refused.push({ address, code: outcome.error.code, reason: outcome.error.message });
      }
    }
    return repairs;
  }

  /** Returns the networks that may be meant, or undefined if the request is not about the address. */
  #networksOf(scope: Scope, address: ListedAddress, request: RepairRequest): Network[] | undefined {
    const { ip, networkId, cidr, vrf } = address;
    const { visibility } = this.#core;
    // The ID still finds a network that has moved to another VRF.
    const named = networkId === undefined ? undefined : visibility.find(scope, networkId);
    const all = named?.offsetOf(ip) === undefined ? visibility.containing(scope, ip, vrf) : [named];
    const selected = all.filter((each) => (request.network ?? each) === each && (request.vrf ?? each.vrf) === each.vrf);
    if (selected.length === 0 && (request.network ?? request.vrf) !== undefined) return undefined;
    if (selected.length < 2 || selected.some((each) => isRecorded(each, address))) return selected;
    const same = selected.filter(({ cidrText }) => cidrText === cidr);
    return same.length > 0 ? same : selected;
  }

  /** Returns whether an existing allocation stands in the way of an address or makes its repair needless, and notes the former. */
  #noteObstacle(scope: Scope, network: Network, address: ListedAddress, repairs: Repairs): boolean {
    if (isRecorded(network, address)) return true;
    if (ownerAt(network, address)) {
      repairs.claimed.push({ address, network: network.id });
      return true;
    }
    const other = this.#core.visibility.visible(scope, network.byOwner(ownerForHook(network, address.owner)));
    if (!other) return false;
    const [{ ip, owner }, recorded] = [address, network.ipAt(other.offset)];
    const remedy = `If the guest uses ${ip}, run ${command('release', recorded, ...vrfFlagOf(network.vrf))}, and send the list again`;
    const reason = `${owner.vm_id} is listed with ${ip}, but has ${recorded} in ippool. ${remedy}`;
    repairs.refused.push({ address, code: 'address_mismatch', reason });
    return true;
  }
}

export function ownerAt(network: Network, { ip }: ListedAddress): Allocation | undefined {
  const offset = network.offsetOf(ip);
  return offset === undefined ? undefined : network.byOffset(offset);
}

/** Whether a network agrees with a listed address. A floating address always does, because it moves without its VMs' files. */
export function isRecorded(network: Network, address: ListedAddress): boolean {
  const allocation = ownerAt(network, address);
  if (!allocation) return false;
  const { vm_id } = address.owner;
  return allocation.attributes.floating === true || isSameVm(allocation.vm_id, vm_id) || isOfGuest(allocation, vm_id);
}

function requestFor({ id }: Network, address: ListedAddress, host: string): RequestedAllocation {
  const { owner, ip, allocatedAt = Infinity, expiresAt = 0, details } = address;
  // A lease may have been renewed since the entry was saved, so it begins again, and is no shorter than it was.
  const ttl = expiresAt > allocatedAt ? Math.ceil((expiresAt - allocatedAt) / 1000) : undefined;
  return { ...details(), network: id, owner, ip, ttl, report: { host }, createsOnly: true };
}

function noNetworkError({ ip, cidr = 'CIDR', vrf }: ListedAddress): PoolError {
  const remedy = command('network add', cidr, ...vrfFlagOf(vrf));
  return new PoolError('network_not_found', `No network contains ${ip}: run ${remedy}, and send the list again`);
}
