import { isDeepStrictEqual } from 'node:util';
import type { Records } from '../records.ts';
import type { ProxmoxCluster } from './cluster.ts';

/**
 * Tells guests that Proxmox has destroyed from guests whose files were lost, by the change counter of pmxcfs. Proxmox replaces a file with
 * `lock: destroyed` before it removes it (destroy_vm in API2/Qemu.pm and API2/LXC.pm), which counts as two changes. Removing a file by hand
 * counts as only one, and so does copying a whole database from another node.
 */
export class DestroyedGuests {
  readonly #records: Pick<Records, 'find'>;
  readonly #ids = new Set<string>();
  #last: ProxmoxCluster | undefined;

  constructor(records: Pick<Records, 'find'>) {
    this.#records = records;
  }

  has(id: string): boolean {
    return this.#ids.has(id);
  }

  /** Call it in each pass. */
  update(cluster: ProxmoxCluster): void {
    const before = this.#last;
    this.#last = cluster;
    const present = new Set(cluster.vms.map(({ id }) => id));
    const gone = before?.vms.flatMap(({ id }) => (id === undefined || present.has(id) ? [] : id)) ?? [];
    if (before && gone.length > 0 && countedChanges(before, cluster) >= expectedChanges(before, cluster)) {
      for (const id of gone) this.#ids.add(id);
    }
    for (const id of this.#ids) if (present.has(id) || !this.#records.find(id)) this.#ids.delete(id);
  }
}

function countedChanges({ revision: before }: ProxmoxCluster, { revision: after }: ProxmoxCluster): number {
  return before && before.starttime === after?.starttime ? after.changes - before.changes : 0;
}

/** Returns the minimum number of file changes that Proxmox needs to get from `before` to `after`. */
function expectedChanges(before: ProxmoxCluster, after: ProxmoxCluster): number {
  const former = new Map(before.vms.map(({ vmid, options }) => [vmid, options]));
  let changes = 0;
  for (const { vmid, options } of after.vms) {
    if (!isDeepStrictEqual(options, former.get(vmid))) changes++;
    former.delete(vmid);
  }
  for (const { lock } of former.values()) changes += lock === 'destroyed' ? 1 : 2;
  return changes;
}
