import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { MINUTE_MS } from '../../base/time-units.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { IpAdopted, IpReleased } from '../pool/events/events.ts';
import { foldVm } from '../../base/uuid.ts';
import { isPoolEvent } from '../pool/reducer.ts';
import type { LiveEntry } from './vm-list.ts';

/** Up to this many VMs are searched one by one, which lets the history skip most of its files. More share one pass. */
const FEW = 4;
/** How far a search overlaps the previous one, because the clocks of a cluster's nodes may differ. */
const OVERLAP_MS = 10 * MINUTE_MS;

/** Which listed addresses their VMs had given up at some time: by a release, the end of a lease, or a transfer. */
export class EndedAddresses {
  /** Whether each searched address has ended, by {@link identityOf}. */
  readonly #verdicts = new Map<string, boolean>();
  /** Milliseconds since 1970. */
  readonly #at: number;

  private constructor(at: number) {
    this.#at = at;
  }

  /**
   * Searches the history since each address was allocated. For an address without that time, only the VM's last loss of it counts.
   *
   * @param previous the result for the host's previous list, so that a stale file does not cost the whole history every minute
   */
  static async search(
    { history, visibility, now }: Core,
    scope: Scope,
    addresses: Iterable<LiveEntry>,
    previous = new EndedAddresses(0),
  ): Promise<EndedAddresses> {
    const result = new EndedAddresses(now());
    const slicer = new TimeSlicer();
    const open = new Map<string, LiveEntry[]>();
    const vmIds = new Set<string>();
    let since = Infinity;
    const add = (address: LiveEntry) => {
      const known = previous.#verdicts.get(identityOf(address));
      result.#verdicts.set(identityOf(address), known ?? false);
      if (known) return;
      const key = keyOf(address.owner.vm_id, address.ip);
      if (!open.get(key)?.push(address)) open.set(key, [address]);
      vmIds.add(address.owner.vm_id);
      since = Math.min(since, Math.max(address.allocatedAt ?? 0, known === false ? previous.#at - OVERLAP_MS : 0));
    };
    await slicer.each(addresses, add, 20);
    const within = visibility.within(scope);
    const query = { types: ['ip_released', 'ip_adopted'], since, ...(within && { within }) };
    for (const search of vmIds.size > FEW ? [query] : [...vmIds].map((vm_id) => ({ ...query, vm_id }))) {
      for await (const { event } of history.search(search)) {
        if (slicer.isDue(8)) await slicer.pause();
        if (!isPoolEvent(event) || (event.type !== 'ip_released' && event.type !== 'ip_adopted')) continue;
        const key = keyOf(event.type === 'ip_adopted' ? event.from.vm_id : event.vm_id, event.ip);
        const rest = open.get(key)?.filter((address) => !result.#decide(address, event));
        if (rest?.length) open.set(key, rest);
        else open.delete(key);
        if (open.size === 0) return result;
      }
    }
    return result;
  }

  get size(): number {
    return this.#verdicts.size;
  }

  has(address: LiveEntry): boolean {
    return this.#verdicts.get(identityOf(address)) === true;
  }

  /** Judges an address by an event in which its VM has lost it. Returns whether older events no longer matter. */
  #decide(address: LiveEntry, event: IpReleased | IpAdopted): boolean {
    const { allocatedAt, networkId, vrf } = address;
    if (vrf !== undefined && vrf !== (event.vrf ?? DEFAULT_VRF) && networkId !== event.network) return false;
    // A release in the very millisecond of an allocation may have ended the allocation before it.
    if (allocatedAt !== undefined && event.at <= allocatedAt && event.allocated_at !== allocatedAt) return true;
    if (isMistaken(event, address, this.#at)) return allocatedAt === undefined;
    this.#verdicts.set(identityOf(address), true);
    return true;
  }
}

/**
 * Whether a list proves a loss wrong. That is true of a clean-up. It is also true of the end of a lease that a restore has brought back,
 * if the entry is a later renewal or a later allocation.
 */
function isMistaken(event: IpReleased | IpAdopted, { allocatedAt = 0, expiresAt }: LiveEntry, now: number): boolean {
  if (event.type === 'ip_adopted') return false;
  if (event.reason !== 'expired') return event.reason === 'reconciled';
  return expiresAt === undefined
    ? allocatedAt > (event.allocated_at ?? Infinity)
    : expiresAt > now && expiresAt > (event.expires_at ?? 0);
}

function keyOf(vmId: string, ip: string): string {
  return `${foldVm(vmId)} ${ip}`;
}

function identityOf({ owner, ip, vrf, allocatedAt, expiresAt }: LiveEntry): string {
  return [owner.vm_id, ip, vrf, allocatedAt, expiresAt].join(' ');
}
