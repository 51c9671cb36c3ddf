import { isObject } from '../../base/input/json.ts';
import { addressIn, parseLooseMac } from '../formats/spelling.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { FileRows } from '../rows/file-rows.ts';
import type { ImportClient } from '../requests/import-run.ts';

/**
 * Notes each row that gives its MAC a second address of one family. An import releases nothing, so the old address stays when a sheet is
 * corrected and imported again.
 */
export async function noteFormerAddresses(rows: FileRows, client: ImportClient): Promise<void> {
  const { allocations } = rows;
  const byMac = new Map<string, number[]>();
  for (const index of allocations.indexes()) {
    const row = allocations.at(index);
    const mac = isObject(row) && typeof row.mac === 'string' ? parseLooseMac(row.mac) : undefined;
    if (mac === undefined) continue;
    const indexes = byMac.get(mac);
    if (indexes) indexes.push(index);
    else byMac.set(mac, [index]);
  }
  if (byMac.size === 0) return;
  for await (const { ip, vrf, mac, vm_id } of client.allocations.list({})) {
    const listed = (byMac.get(mac ?? '') ?? []).flatMap((index) => {
      const row = allocations.at(index);
      if (!isObject(row) || (row.vrf ?? vrf) !== vrf) return [];
      const own = typeof row.ip === 'string' ? addressIn(row.ip) : undefined;
      const isSame = own === undefined ? row.vm_id === vm_id : own === ip;
      return own !== undefined && own.includes(':') !== ip.includes(':') ? [] : { index, isSame };
    });
    const [first] = listed;
    if (!first || listed.some(({ isSame }) => isSame)) continue;
    const command = `ippool release ${ip}${vrf === DEFAULT_VRF ? '' : ` --vrf ${shellWord(vrf)}`}`;
    const reason = `its MAC ${mac ?? ''} also keeps the address ${ip}. If that is no longer in use, run ${command}`;
    rows.changed.push({ list: 'allocations', line: allocations.lineOf(first.index), reason });
  }
}
