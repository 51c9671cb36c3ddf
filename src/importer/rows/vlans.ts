import { quotedExcerpt, type Warn } from '../../base/input/file-error.ts';
import { parseAddress } from '../../base/net/address.ts';
import { contains, formatCidr } from '../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { networkWordsOf } from '../../base/remedy.ts';
import { MAX_VLAN, vlanIn } from '../columns/cells.ts';
import { describePlace, type FileRows, type NetworkOfImport } from './file-rows.ts';

// A sheet of addresses names the VLAN in each row, but in ippool a VLAN belongs to the network.

/** The VLAN that a row names for its address. */
export interface VlanCell {
  readonly ip: string;
  readonly vrf: string | undefined;
  readonly text: string;
}

/** Gives each new network the VLAN on which its rows agree. Warns if they do not agree, or if the network has another VLAN. */
export function assignVlans(rows: FileRows, known: readonly NetworkOfImport[], warn: Warn): void {
  for (const [network, lines] of vlansByNetwork(rows, known)) {
    const { id, index, vrf } = network;
    const cidr = formatCidr(network.cidr);
    const [vlan] = lines.keys();
    const named = [...lines]
      .slice(0, 2)
      .map(([each, line]) => `${quotedExcerpt(String(each))} in ${describePlace(rows.placeOf(line))}`)
      .join(' and ');
    const where = networkWordsOf(cidr, String(vrf));
    const remedy = (value: number | string) => `set it with ippool network update ${where} --vlan ${value}`;
    if (lines.size > 1 || typeof vlan !== 'number') {
      const problem = lines.size > 1 ? `its rows name both ${named}` : `${named} is not a number from 1 to ${MAX_VLAN}`;
      warn(`The VLAN of ${cidr} is not imported, because ${problem}: ${remedy('NUMBER')}`);
    } else if (index !== undefined && network.vlan === undefined) {
      rows.networks.update(index, { vlan });
    } else if (network.vlan !== vlan) {
      warn(`The VLAN ${named} is not that of the ${id === undefined ? 'listed' : 'existing'} network: ${remedy(vlan)}`);
    }
  }
}

/** Returns the first line of each VLAN that the rows of a network name. */
function vlansByNetwork({ vlans }: FileRows, known: readonly NetworkOfImport[]) {
  const found = new Map<NetworkOfImport, Map<number | string, number>>();
  let last: NetworkOfImport | undefined;
  for (const index of vlans.indexes()) {
    const { ip, vrf, text } = vlans.at(index) as VlanCell;
    const address = parseAddress(ip);
    if (!address) continue;
    const isAround = (each: NetworkOfImport) => contains(each.cidr, address);
    const isOwn = (each: NetworkOfImport) => each.vrf === (vrf ?? DEFAULT_VRF) && isAround(each);
    // Most rows are in the network of the row before them. A file may also list a network that the service has, which then comes first.
    if (!last || !isOwn(last)) last = known.find(isOwn) ?? (vrf === undefined ? known.find(isAround) : undefined);
    if (!last) continue;
    const lines = found.get(last) ?? new Map<number | string, number>();
    const vlan = vlanIn(text) ?? text;
    if (!lines.has(vlan)) lines.set(vlan, vlans.lineOf(index));
    found.set(last, lines);
  }
  return found;
}
