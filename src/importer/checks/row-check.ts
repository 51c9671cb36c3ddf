import { establishedNamesOf } from '../../api/unknown-names/established-names.ts';
import { METADATA_FIELDS } from '../../api/metadata/metadata-fields.ts';
import type { ImportResult } from '../../client/client.ts';
import { isLinkLocal } from '../formats/address-list.ts';
import { quotedExcerpt } from '../../base/input/file-error.ts';
import { isObject } from '../../base/input/json.ts';
import { addressIn } from '../formats/spelling.ts';
import { parseCidr } from '../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { type ImportBatch, partOfBatch, remainingOf } from '../requests/batches.ts';
import type { FileRows, RowListName } from '../rows/file-rows.ts';
import { type ImportClient, send } from '../requests/import-run.ts';
import type { KnownNetworks } from './known-networks.ts';
import { requestedRangeOf } from './overlapping-rows.ts';
import type { RepeatedRows } from './repeated-rows.ts';
import type { ImportPart } from '../requests/parts.ts';

type Refusal = ImportResult['refused'][number];

/** Files may have used these names for something else before ippool knew them, so an invalid value does not stop an import. */
const NEWER_SETTINGS: readonly string[] = Object.keys(METADATA_FIELDS).filter(
  (name) => !establishedNamesOf('network row').has(name),
);

/** A row is still useful without any of these fields. */
const OPTIONAL: ReadonlySet<string> = new Set([
  'hostname',
  'mac',
  'description',
  'tags',
  'vm_id',
  'nic',
  'expires_at',
  'role',
  'purpose',
  'environment',
  'labels',
  'aliases',
  'ptr',
  'host',
  'name',
  'vlan',
  'site',
  'region',
  'owner',
  'gateway',
  ...NEWER_SETTINGS,
]);

export interface RowCheckOptions {
  readonly client: ImportClient;
  readonly rows: FileRows;
  readonly networks: KnownNetworks;
  /** Whether a refused row is imported without the refused field, or else left out. If false, only some problems are repaired. */
  readonly isLenient: boolean;
  /** True if the user wants any invalid row to stop the import, and false if none may. */
  readonly isStrict: boolean | undefined;
  /** The fields that may be dropped from a refused row even without `isLenient`. */
  readonly expendable: ReadonlySet<string>;
  readonly repeated: RepeatedRows;
  /** Returns a name for the VM's NIC with this MAC, or undefined for the VM's first NIC. */
  readonly nicOf: (vm: unknown, mac: unknown) => string | undefined;
}

/** Tries a batch in dry runs, and changes or removes the rows that need not stop the import. Returns the last dry run. */
export async function checkBatch(
  options: RowCheckOptions,
  whole: ImportBatch,
): Promise<{ part: ImportPart; result: ImportResult }> {
  // The loop ends, because each iteration that does not return removes a field or a row, or names a NIC that had no name.
  for (;;) {
    const batch = remainingOf(options.rows, whole);
    const part = partOfBatch(options.rows, batch);
    const result = await send(options.client, part.request, true);
    // Repair the networks first, because an allocation may have been refused only because its network was refused.
    const ofNetworks = options.isLenient ? result.refused.filter(({ list }) => list === 'networks') : [];
    let isChanged = false;
    for (const refusal of ofNetworks.length > 0 ? ofNetworks : result.refused) {
      const list = refusal.list === 'networks' ? 'networks' : 'allocations';
      const index = batch[list][refusal.index];
      if (index !== undefined && (await repair(options, list, index, refusal))) isChanged = true;
    }
    if (!isChanged) return { part, result };
  }
}

/** Returns whether the row was changed or removed. */
async function repair(
  options: RowCheckOptions,
  list: RowListName,
  index: number,
  { field, code, error }: Refusal,
): Promise<boolean> {
  const { rows, networks, expendable } = options;
  const mayRepeat = list === 'allocations' && (code === 'address_taken' || field === 'vm_id');
  if (mayRepeat && options.repeated.merge(index)) return true;

  const isSecond = list === 'allocations' && rows.seconds.has(index);
  const isConflict = code === 'address_taken' && !isSecond && rows.conflicting.has(rows[list].lineOf(index));
  if (isConflict && options.isStrict !== false) return false;

  // A column of second addresses may repeat the addresses of other rows. A duplicate in the main column's list of addresses is an error.
  const isDuplicate = code === 'address_taken' && rows.withAddressList.has(rows[list].lineOf(index));
  const isLenient = options.isLenient || (isSecond && !options.isStrict && !isDuplicate);
  const sent = rows[list].at(index);
  const row = isObject(sent) ? sent : {};
  const note = { list, line: rows[list].lineOf(index) };
  const merged = options.isStrict ? [] : (rows.merged.get(note.line) ?? []);
  const isExpendable =
    expendable.has(field) || merged.includes(field) || (!options.isStrict && NEWER_SETTINGS.includes(field));

  const leaveOut = (reason: string) => {
    const leftOut = rows.leaveOut(list, index, reason);
    if (code === 'network_not_found') rows.withoutNetwork.add(leftOut);

    // Its ends may be in two cells, where the search of the whole text would find only those.
    const range = list === 'allocations' ? requestedRangeOf(row) : undefined;
    if (range) rows.noteInUse(note.line, range);
  };
  const change = (reason: string, fields: object) => {
    rows.changed.push({ ...note, reason });
    rows[list].replace(index, { ...row, ...fields });
  };

  const ordinary = list === 'allocations' ? remedyOf(options, row, { field, code }) : undefined;
  if (ordinary) {
    const { reason, fields } = ordinary;
    if (fields) change(reason, fields);
    else leaveOut(reason);
    return true;
  }

  const isRetried = isLenient && typeof row.vrf === 'string';
  if (code === 'network_not_found' && typeof row.ip === 'string' && !isSecond && !isRetried) {
    const named = field === 'network' ? parseCidr(String(row.network ?? row.cidr)) : undefined;
    if (named) rows.prefixes.set(named.base, named);
    if (named ?? field === 'ip') rows.outsideNetworks.set(note.line, row.ip);
  }

  // Without its VM, a row that has no address would get a new one at each run.
  const isOptional = OPTIONAL.has(field) && (field !== 'vm_id' || row.ip !== undefined);
  const role =
    list === 'allocations' && /^(?:invalid_address|address_reserved)$/.test(code) && (await roleOf(row, networks));
  if (role) {
    leaveOut(`${String(row.ip)} is the ${role}, which ippool never allocates`);
  } else if (isOptional && row[field] !== undefined && (isLenient || isExpendable)) {
    change(`without ${field}: ${error}`, { [field]: undefined, ...(field === 'vm_id' && { nic: undefined }) });
  } else if (code === 'address_mismatch' && row.vm_id !== undefined && (isLenient || merged.includes('vm_id'))) {
    // The VM already has another address in this network. Import this address without its owner, because it is still in use.
    change(`without vm_id: ${error}`, { vm_id: undefined, nic: undefined });
  } else if (!isLenient) {
    return false;
  } else if (list === 'allocations' && code === 'network_not_found' && typeof row.vrf === 'string') {
    // Retry without the VRF, because a site may have imported the addresses of all VRFs into the one network that contains them.
    const tag = `vrf:${row.vrf}`;
    if (row.vrf === DEFAULT_VRF) {
      rows[list].replace(index, { ...row, vrf: undefined });
    } else {
      change(`without its VRF, which becomes the tag ${tag}: ${error}`, {
        vrf: undefined,
        tags: [row.tags ?? [], tag].flat(),
      });
    }
  } else {
    leaveOut(error);
  }
  return true;
}

/** Returns the fix for a row that the service refuses although it is common in a list of VMs. Without `fields`, the row is left out. */
function remedyOf(
  { rows, nicOf }: RowCheckOptions,
  { ip, network, vm_id, nic, mac }: Readonly<Record<string, unknown>>,
  { field, code }: Pick<Refusal, 'field' | 'code'>,
): { readonly reason: string; readonly fields?: object } | undefined {
  if (
    field === 'network' &&
    /^(?:network_not_found|invalid_request)$/.test(code) &&
    rows.possibleBridges.has(network)
  ) {
    const unknown = `ippool has no network ${quotedExcerpt(String(network))}`;
    if (ip !== undefined) return { reason: `${unknown}, so the address decides`, fields: { network: undefined } };
    return { reason: `${typeof vm_id === 'string' ? vm_id : 'it'} has no address, and ${unknown}` };
  }
  if (code === 'network_not_found' && field === 'ip' && typeof ip === 'string' && isLinkLocal(ip)) {
    return { reason: `${ip} is a link-local address` };
  }
  const isNicTaken = code === 'address_mismatch' || (code === 'invalid_request' && field === 'vm_id');
  const name = isNicTaken && nic === undefined && mac !== undefined ? nicOf(vm_id, mac) : undefined;
  if (name === undefined) return undefined;
  return { reason: `it is the NIC ${name} of ${String(vm_id)}, because it has another MAC`, fields: { nic: name } };
}

/**
 * Describes a row that only lists a gateway, network, or broadcast address, as sheets often do. Returns undefined if the row also names a
 * VM, a range, or a prefix.
 */
async function roleOf(row: Readonly<Record<string, unknown>>, networks: KnownNetworks): Promise<string | undefined> {
  const isPlain = [row.vm_id, row.end_ip, row.count, row.prefix].every((value) => value === undefined);
  return isPlain && typeof row.ip === 'string' ? networks.roleOf(addressIn(row.ip) ?? '') : undefined;
}
