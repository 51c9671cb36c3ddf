import { isObject } from '../../base/input/json.ts';
import { changeLabels } from '../../core/own-labels.ts';
import { mayBeFirstNic } from '../../core/pool/owner/nic-name.ts';
import type { ImportClient } from '../requests/import-run.ts';
import type { FileRows } from '../rows/file-rows.ts';
import { StoredAllocations } from './stored-allocations.ts';

/**
 * Marks the new addresses whose NIC a sheet names, so that a hook that names no NIC finds them; see core/pool/owner/nic-identity.ts. An
 * export of ippool gets no marks, because its names are those that the hooks use.
 */
export async function markImportedNics(rows: FileRows, client: ImportClient): Promise<void> {
  if (rows.isExport) return;

  const { allocations } = rows;
  const namesByVm = new Map<unknown, string[]>();
  let stored: StoredAllocations | undefined;
  for (const { index, row } of allocations.objects()) {
    if (typeof row.nic !== 'string' || !mayBeFirstNic(row.nic)) continue;
    if (row.floating === true || row.allocated_at !== undefined) continue;

    const names = namesByVm.get(row.vm_id) ?? [];
    if (!names.includes(row.nic)) names.push(row.nic);
    namesByVm.set(row.vm_id, names);

    // A row's labels would replace those of a stored address.
    stored ??= await StoredAllocations.read(rows, client);
    if (stored.ofRow(row)) continue;

    const labels = isObject(row.labels) ? (row.labels as Record<string, string>) : {};
    const marks = { importedPosition: names.indexOf(row.nic) };
    allocations.replace(index, { ...row, labels: changeLabels({ labels }, { marks }) });
  }
}
