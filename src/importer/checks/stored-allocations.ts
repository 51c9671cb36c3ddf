import type { NetworkAllocation } from '../../client/client.ts';
import { isObject } from '../../base/input/json.ts';
import type { FileRows } from '../rows/file-rows.ts';
import type { ImportClient } from '../requests/import-run.ts';

export type StoredAllocation = Pick<
  NetworkAllocation,
  'ip' | 'vrf' | 'vm_id' | 'nic' | 'mac' | 'hostname' | 'host' | 'labels'
>;

/** The existing allocations in the service whose address or VM appears in the imported file. */
export class StoredAllocations {
  readonly #byKey = new Map<string, StoredAllocation[]>();

  static async read({ allocations }: FileRows, client: ImportClient): Promise<StoredAllocations> {
    const stored = new StoredAllocations();
    const wanted = new Set(allocations.indexes().flatMap((index) => keysOf(allocations.at(index))));
    for await (const { ip, vrf, vm_id, nic, mac, hostname, host, labels = {} } of client.allocations.list({})) {
      for (const key of keysOf({ ip, vm_id }).filter((each) => wanted.has(each))) {
        const all = stored.#byKey.get(key) ?? [];
        all.push({ ip, vrf, vm_id, nic, mac, hostname, labels, ...(host !== undefined && { host }) });
        stored.#byKey.set(key, all);
      }
    }
    return stored;
  }

  /** Returns the allocation that a row would change: the one with its address, or, if the row has no address, one of its VM. */
  ofRow({ ip, vm_id, vrf }: Readonly<Record<string, unknown>>): StoredAllocation | undefined {
    return this.#find(keysOf(ip === undefined ? { vm_id } : { ip }), vrf).at(-1);
  }

  ofVm(vm_id: string, vrf: unknown): readonly StoredAllocation[] {
    return this.#find(keysOf({ vm_id }), vrf).filter((each) => each.vm_id === vm_id);
  }

  #find([key = '']: readonly string[], vrf: unknown): readonly StoredAllocation[] {
    return this.#byKey.get(key)?.filter((each) => vrf === undefined || each.vrf === vrf) ?? [];
  }
}

function keysOf(row: unknown): string[] {
  if (!isObject(row)) return [];
  return (['ip', 'vm_id'] as const).flatMap((field) => {
    const value = row[field];
    return typeof value === 'string' ? `${field} ${value.toLowerCase()}` : [];
  });
}
