import { isObject } from '../../base/input/json.ts';
import { markOf, userLabelsOf } from '../../core/own-labels.ts';
import { isSameHostOrShortName, nearestHostName } from '../../base/net/host-name.ts';
import type { NetworkAllocation } from '../../client/client.ts';
import type { FileRows } from '../rows/file-rows.ts';
import type { ImportClient } from '../requests/import-run.ts';
import { checkAgainstStored } from '../columns/safeguards.ts';
import { StoredAllocations } from './stored-allocations.ts';

/** A number or a UUID. */
const NOT_A_NAME = /^(?:\d+|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})$/i;

type Row = Readonly<Record<string, unknown>>;

/** Uses the names of a sheet's VMs as their host names, and keeps the sheet from overwriting more reliable data in the service. */
export async function completeVms(rows: FileRows, client: ImportClient): Promise<void> {
  const { allocations, withoutHostname, withHypervisor, hasLabelColumns } = rows;
  if (!rows.hasVmNames && withHypervisor.size + rows.withGuessedVm.size === 0 && !hasLabelColumns) return;

  const stored = await StoredAllocations.read(rows, client);
  if (rows.withGuessedVm.size > 0) checkAgainstStored(rows, stored, await client.networks.list());

  for (const { index, line, row } of allocations.objects()) {
    const name = typeof row.vm_id === 'string' ? row.vm_id : '';
    const known = stored.ofRow(row);
    const change: Record<string, unknown> = {};
    if (withoutHostname.has(line) && !known?.hostname && !NOT_A_NAME.test(name)) {
      change.hostname = nearestHostName(name);
    }
    if (withHypervisor.has(line)) {
      change.host = hypervisorOf(row, name, known, (reason) => rows.noteChange(line, reason));
    }

    if (known && row.ip !== undefined) {
      if (hasLabelColumns && isObject(row.labels)) {
        change.labels = { ...userLabelsOf(known), ...row.labels };
      }
      // Keep the stored NIC name if the row has none, because the NIC gets a name when the VM first starts.
      if (row.nic === undefined && known.vm_id === name && known.nic !== '') change.nic = known.nic;
    }

    allocations.replace(index, { ...row, ...change });
  }
}

/**
 * Returns the host to set, or undefined to keep the current one. A sheet does not track migrations, so it must not move a VM that has
 * been started or declared.
 */
function hypervisorOf(
  { host }: Row,
  name: string,
  known: NetworkAllocation | undefined,
  note: (reason: string) => void,
): unknown {
  // Under the heading "Host", some sheets repeat the name of the VM.
  if (name === '' || `${String(host)}.`.toLowerCase().startsWith(`${name.toLowerCase()}.`)) return undefined;
  if (known?.host === undefined || markOf(known, 'position') === undefined) return host;
  if (!isSameHostOrShortName(known.host, String(host))) note(`without its hypervisor: ${name} is on ${known.host}`);
  return undefined;
}
