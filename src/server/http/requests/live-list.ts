// Converts the list of a clean-up, whose entries are IDs or the responses to allocations.
import { BulkItem } from '../../../api/schemas/allocations.ts';
import type { LiveVm, ReconcileRequest } from '../../../api/schemas/history.ts';
import { addressField, invalid, timeField } from '../../../api/validation/fields.ts';
import { checker } from '../../../api/validation/validate.ts';
import { formatAddress } from '../../../base/net/address.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { LiveEntry } from '../../../core/allocations/vm-list.ts';
import { bulkRequestOf } from './allocation-body.ts';
import { validOf } from './json.ts';

type Entry = LiveVm & Readonly<Record<string, unknown>>;

/** The fields that a repair takes from an entry. The others describe its network, which may have changed since. */
const KEPT = 'vm_id nic ip end_ip prefix hostname mac description tags labels role purpose environment aliases ptr';
const LIFETIMES = ['run', 'kept'] as const;
/** The cost of reading an entry; see {@link TimeSlicer.isDue}. */
const ENTRY = 30;

const checkItem = checker(BulkItem);

/** @throws PoolError `invalid_request` that names the entry */
export async function liveListOf(
  { live, complete, vrf }: ReconcileRequest,
  canStoreLifetimes: boolean,
): Promise<{ live: string[]; addresses: LiveEntry[] }> {
  const slicer = new TimeSlicer();
  const ids: string[] = [];
  const addresses = new Map<string, LiveEntry>();
  for (const [index, entry] of live.entries()) {
    if (typeof entry === 'string') {
      ids.push(entry);
    } else if (!complete) {
      throw invalid(`live[${index}]`, 'only a complete list may have objects: add "complete":true, or send the vm_id');
    }
    // The response for several networks repeats its first address.
    for (const each of typeof entry === 'string' ? [] : ([entry, ...(entry.addresses ?? [])] as Entry[])) {
      if (slicer.isDue(ENTRY)) await slicer.pause();
      if (each.vm_id === null) continue;
      ids.push(each.vm_id);
      const address = addressOf({ ...each, vm_id: each.vm_id }, `live[${index}]`, vrf ?? undefined, canStoreLifetimes);
      // A floating address moves without its VMs' files, and a past allocation has ended.
      if (each.floating !== true && typeof each.released_at !== 'string') {
        addresses.set(`${each.vm_id} ${address.ip} ${address.vrf ?? ''}`, address);
      }
    }
    if (slicer.isDue(1)) await slicer.pause();
  }
  return { live: ids, addresses: [...addresses.values()] };
}

function addressOf(
  entry: Entry & { readonly vm_id: string },
  field: string,
  listVrf: string | undefined,
  canStoreLifetimes: boolean,
): LiveEntry {
  const { vm_id, nic = '', vrf = listVrf, network_id, network, allocated_at, expires_at } = entry;
  const { family, value } = addressField(`${field}.ip`, entry.ip);
  const allocatedAt = allocated_at === undefined ? undefined : timeField(`${field}.allocated_at`, allocated_at);
  const expiresAt = typeof expires_at === 'string' ? timeField(`${field}.expires_at`, expires_at) : undefined;
  const details: LiveEntry['details'] = () => {
    const kept = Object.fromEntries(KEPT.split(' ').map((name) => [name, entry[name] || undefined]));
    const { attributes, count, prefixLength } = bulkRequestOf(validOf(checkItem({ ...kept, network: '-' })), undefined);
    const lifetime = canStoreLifetimes ? LIFETIMES.find((each) => each === entry.lifetime) : undefined;
    return { attributes: { ...attributes, lifetime }, count, prefixLength };
  };
  const [networkId, cidr] = [network_id, network].map((text) =>
    typeof text === 'string' && text.length <= 64 ? text : undefined,
  );
  return {
    owner: { vm_id, nic },
    ip: formatAddress(family, value),
    networkId,
    cidr,
    vrf,
    allocatedAt,
    expiresAt,
    details,
  };
}
