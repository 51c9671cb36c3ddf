import { addressesIn, isLinkLocal } from '../formats/address-list.ts';
import { type ColumnChoice, headingKeyOf, IGNORE } from '../formats/columns.ts';
import type { InputRow, InputTable } from '../formats/table.ts';

// RVTools exports a VMware site as some twenty sheets. vNetwork has a row for each NIC, and vInfo has one for each VM.

/** The normalized headings that are read. The ESXi host is not read, because the VM could then start on no other host. */
const HEADINGS = {
  vm_id: ['vm'],
  ip: ['ipv4address', 'ipaddress', 'primaryipaddress'],
  second_ip: ['ipv6address'],
  mac: ['macaddress'],
  nic: ['nic'],
  hostname: ['dnsname'],
} as const;

function indexOf({ header }: InputTable, keys: readonly string[]): number {
  return header.cells.findIndex((heading) => keys.includes(headingKeyOf(heading)));
}

function readerOf(table: InputTable | undefined, keys: readonly string[]): (row: InputRow | undefined) => string {
  const index = table ? indexOf(table, keys) : -1;
  return (row) => row?.cells[index] ?? '';
}

/** Whether a table is vInfo or vNetwork, in a workbook or as a CSV file. */
export function isRvTools(table: InputTable): boolean {
  const has = (...keys: string[]) => indexOf(table, keys) !== -1;
  if (!has('vm')) return false;
  if (/^(?:tab)?v(?:Info|Network)$/i.test(table.sheet ?? '')) return true;
  return has('powerstate') && has(...HEADINGS.ip) && has('visdkserver', 'niclabel', 'network1');
}

/** Returns the meaning of each column of an RVTools table, except for the fields that the user has chosen. */
export function rvToolsColumns(table: InputTable, chosen: readonly ColumnChoice[]): ColumnChoice[] {
  const open = Object.entries(HEADINGS).filter(([name]) => !chosen.some(({ field }) => field === name));
  const fields = new Map(open.map(([field, keys]) => [indexOf(table, keys), field]));
  return table.header.cells.map((_, index) => ({ column: `#${index + 1}`, field: fields.get(index) ?? IGNORE }));
}

/**
 * Returns the lines of VMs whose address an earlier VM also has. VMs that are powered off are ignored, because their address may be
 * outdated.
 */
export function conflictingLinesOf(table: InputTable): number[] {
  const vmOf = readerOf(table, HEADINGS.vm_id);
  const ipsOf = readerOf(table, HEADINGS.ip);
  const stateOf = readerOf(table, ['powerstate']);
  const owners = new Map<string, string>();
  const lines: number[] = [];
  for (const row of table.rows) {
    if (stateOf(row) === 'poweredOff') continue;
    for (const ip of addressesIn(ipsOf(row))) {
      if (!owners.has(ip)) owners.set(ip, vmOf(row));
      else if (owners.get(ip) !== vmOf(row)) lines.push(row.line);
    }
  }
  return lines;
}

/** Merges the data of vInfo into vNetwork. vInfo keeps only the rows that add an address or a VM. Other tables are unchanged. */
export function joinRvTools(tables: readonly InputTable[]): readonly InputTable[] {
  const own = tables.filter(isRvTools);
  const nics = own.find((table) => /vNetwork/i.test(table.sheet ?? '') || indexOf(table, HEADINGS.mac) !== -1);
  const info = own.find((table) => table !== nics);

  const hasIds = own.every((table) => indexOf(table, ['vmid']) !== -1);
  const ofInfo = rowsByVm(info, hasIds);
  const ofNics = rowsByVm(nics, hasIds);
  const primaryOf = readerOf(info, HEADINGS.ip);
  const dnsNameOf = readerOf(info, HEADINGS.hostname);

  const joined = new Map<InputTable, InputTable>();
  if (nics) {
    const at = indexOf(nics, HEADINGS.ip);
    const ipv6Of = readerOf(nics, HEADINGS.second_ip);
    const headings = nics.header.cells;
    const ipAt = at === -1 ? headings.length + 2 : at;

    const rows = [...ofNics].flatMap(([key, some]) => {
      const vm = ofInfo.get(key)?.[0];
      const [primary = ''] = addressesIn(primaryOf(vm)).filter((ip) => !isLinkLocal(ip));
      const ipsOf = (row: InputRow) => addressesIn(row.cells[at] ?? '');
      const hasPrimary = (row: InputRow) => [...ipsOf(row), ...addressesIn(ipv6Of(row))].includes(primary);
      const main = some.length === 1 ? some[0] : some.find(hasPrimary);
      if (main !== undefined || primary === '') ofInfo.delete(key);

      return some.map((row, position) => {
        const cells = [
          ...headings.map((_, index) => row.cells[index] ?? ''),
          position === 0 ? '' : `eth${position}`,
          dnsNameOf(vm),
        ];
        if (row === main && primary !== '') cells[ipAt] = [...new Set([primary, ...ipsOf(row)])].join(', ');
        return { ...row, cells };
      });
    });

    const cells = [...headings, 'NIC', ...(info ? ['DNS Name', ...(at === -1 ? ['IP Address'] : [])] : [])];
    joined.set(nics, { ...nics, header: { ...nics.header, cells }, rows });
  }

  if (info) joined.set(info, { ...info, rows: [...ofInfo.values()].flat() });
  return tables.map((table) => joined.get(table) ?? table);
}

/** Groups rows by VM, under a name that is made unique. Running VMs come first, so that a stopped clone does not get their address. */
function rowsByVm(table: InputTable | undefined, hasIds: boolean): Map<string, InputRow[]> {
  const byVm = new Map<string, InputRow[]>();
  if (!table) return byVm;
  const nameAt = indexOf(table, HEADINGS.vm_id);
  const idOf = readerOf(table, hasIds ? ['vmid'] : []);
  const stateOf = readerOf(table, ['powerstate']);
  const rankOf = (row: InputRow) => Number(stateOf(row) !== 'poweredOn');
  const rows = [...table.rows].sort((a, b) => rankOf(a) - rankOf(b));
  const lastIds = new Map(rows.map((row) => [row.cells[nameAt], idOf(row)]));
  const shared = new Set(
    rows.filter((row) => lastIds.get(row.cells[nameAt]) !== idOf(row)).map((row) => row.cells[nameAt]),
  );
  for (const row of rows) {
    const cells = [...row.cells];
    if (shared.has(cells[nameAt])) cells[nameAt] = `${cells[nameAt] ?? ''} (${idOf(row)})`;
    const name = cells[nameAt] ?? '';
    const own = byVm.get(name) ?? [];
    own.push({ ...row, cells });
    byVm.set(name, own);
  }
  return byVm;
}
