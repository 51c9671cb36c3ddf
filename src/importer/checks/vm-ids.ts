import { VM_ID } from '../../api/values/vm-id.ts';
import { quotedExcerpt } from '../../base/input/file-error.ts';
import { nearestHostName } from '../../base/net/host-name.ts';
import type { FileRows } from '../rows/file-rows.ts';
import type { ImportClient } from '../requests/import-run.ts';
import { hashOf } from './rivals.ts';

/**
 * Derives IDs for VMs whose names are not valid IDs: `Mail Server` becomes `Mail-Server`. If another VM in the file or the service has
 * that ID, a hash of the name is appended, so that the result does not depend on the order of the rows.
 */
export async function deriveVmIds(rows: FileRows, client: ImportClient): Promise<void> {
  const { allocations, invalidNames } = rows;
  if (invalidNames.size === 0) return;
  const listed = new Map<string, Set<unknown>>();
  const stored = new Map<string, Set<unknown>>();
  const namesById = new Map<string, Set<unknown>>();
  for (const { name, row } of vmRowsOf(rows)) {
    addTo(listed, name, row.ip, row.mac);
    addTo(namesById, plainIdOf(name), name);
  }
  for await (const { vm_id, ip, mac } of client.allocations.list({})) addTo(stored, vm_id ?? '', ip, mac);

  const taken = new Set(listed.keys());
  const ids = new Map<string, string>();
  for (const name of [...invalidNames].sort()) {
    const plain = plainIdOf(name);
    const hashed = `${plain || 'vm'}-${hashOf(name).toString(36)}`;
    const signs = [...(listed.get(name) ?? [])];
    const isStored = signs.some((sign) => stored.get(plain)?.has(sign));
    const isFree =
      namesById.get(plain)?.size === 1 && !stored.has(hashed) && (signs.length === 0 || !stored.has(plain));
    let id = VM_ID.test(plain) && !taken.has(plain) && (isStored || isFree) ? plain : hashed;
    while (taken.has(id)) id += '_';
    taken.add(id);
    ids.set(name, id);
  }
  for (const { index, line, name, row } of vmRowsOf(rows)) {
    const id = ids.get(name);
    if (id === undefined) continue;
    allocations.replace(index, { ...row, vm_id: id });
    const reason = `the VM ${quotedExcerpt(name)} gets the ID ${id}`;
    if (!rows.seconds.has(index)) rows.noteChange(line, reason);
  }
}

/** Returns a function that names the NIC of a row by the position of its MAC among those of its VM. The first NIC needs no name. */
export function nicNamer(rows: FileRows): (vm: unknown, mac: unknown) => string | undefined {
  let positions: Map<unknown, Map<string, number>> | undefined;
  const keyOf = (mac: unknown) => String(mac).toLowerCase();
  return (vm, mac) => {
    if (!positions) {
      positions = new Map();
      for (const { name, row } of vmRowsOf(rows)) {
        const macs = positions.get(name) ?? new Map<string, number>();
        if (typeof row.mac === 'string' && !macs.has(keyOf(row.mac))) {
          positions.set(name, macs.set(keyOf(row.mac), macs.size));
        }
      }
    }
    const position = positions.get(vm)?.get(keyOf(mac)) ?? 0;
    return position === 0 ? undefined : `eth${position}`;
  };
}

function* vmRowsOf({ allocations }: FileRows) {
  for (const each of allocations.objects()) {
    const name = each.row.vm_id;
    if (typeof name === 'string') yield { ...each, name };
  }
}

function plainIdOf(name: string): string {
  return VM_ID.test(name) ? name : (nearestHostName(name)?.slice(0, 63) ?? '');
}

function addTo(sets: Map<string, Set<unknown>>, key: string, ...values: unknown[]): void {
  const set = sets.get(key) ?? new Set();
  for (const value of values) if (typeof value === 'string') set.add(value);
  sets.set(key, set);
}
