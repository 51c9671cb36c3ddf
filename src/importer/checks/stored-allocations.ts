import type { NetworkAllocation } from '../../client/client.ts';
import { isObject } from '../../base/input/json.ts';
import { addressIn, parseLooseMac } from '../formats/spelling.ts';
import type { FileRows } from '../rows/file-rows.ts';
import type { ImportClient } from '../requests/import-run.ts';
import { hashOf } from './rivals.ts';

/** The values by which a row or an allocation is recognized, each in one spelling. The host name has no domain. */
export type Identity = Readonly<Record<'ip' | 'vm_id' | 'mac' | 'hostname', string | undefined>>;

/** The existing allocations in the service whose address, VM, MAC, or host name appears in the imported file. */
export class StoredAllocations {
  readonly #byKey = new Map<string, NetworkAllocation[]>();

  static async read({ allocations }: FileRows, client: ImportClient): Promise<StoredAllocations> {
    const stored = new StoredAllocations();
    const indexes = allocations.indexes();
    if (indexes.length === 0) return stored;
    // Hashes take less memory than the keys of a large file, and a collision only keeps an allocation too many.
    let wanted: ReadonlySet<number> | undefined;
    for await (const allocation of client.allocations.list({})) {
      wanted ??= new Set(indexes.flatMap((index) => keysOf(allocations.at(index)).map(hashOf)));
      for (const key of keysOf(allocation)) {
        if (!wanted.has(hashOf(key))) continue;
        const all = stored.#byKey.get(key) ?? [];
        all.push(allocation);
        stored.#byKey.set(key, all);
      }
    }
    return stored;
  }

  get isEmpty(): boolean {
    return this.#byKey.size === 0;
  }

  /** Returns the allocations that share one value with an identity, in all VRFs. */
  with(field: keyof Identity, identity: Partial<Identity>): readonly NetworkAllocation[] {
    return this.#byKey.get(`${field} ${identity[field] ?? ''}`) ?? [];
  }

  /** Returns the allocation that a row would change: the one with its address, or, if the row has no address, one of its VM. */
  ofRow(row: Readonly<Record<string, unknown>>): NetworkAllocation | undefined {
    return this.with(row.ip === undefined ? 'vm_id' : 'ip', identityOfRow(row)).findLast(isInVrf(row.vrf));
  }

  ofVm(vm_id: string, vrf: unknown): readonly NetworkAllocation[] {
    return this.with('vm_id', { vm_id: vm_id.toLowerCase() })
      .filter((each) => each.vm_id === vm_id)
      .filter(isInVrf(vrf));
  }
}

/** In JSON, a row may also have DotMac's names `ip_address`, `mac_address`, and `assigned_to`. */
export function identityOfRow(row: Readonly<Record<string, unknown>>): Identity {
  const [ip, mac, vm_id, hostname] = [
    row.ip ?? row.ip_address,
    row.mac ?? row.mac_address,
    row.vm_id ?? row.assigned_to,
    row.hostname,
  ].map((value) => (typeof value === 'string' && value !== '' ? value.toLowerCase() : undefined));
  return {
    ip: ip?.includes(':') ? (addressIn(ip) ?? ip) : ip,
    mac: mac && parseLooseMac(mac),
    vm_id,
    hostname: hostname?.replace(/\..*/s, ''),
  };
}

function isInVrf(vrf: unknown): (allocation: NetworkAllocation) => boolean {
  return (allocation) => vrf === undefined || allocation.vrf === vrf;
}

function keysOf(row: unknown): string[] {
  return Object.entries(isObject(row) ? identityOfRow(row) : {}).flatMap(([field, value]) =>
    value ? `${field} ${value}` : [],
  );
}
