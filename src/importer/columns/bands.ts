// Decides whom a plan gives a range. When in doubt, it is someone else's, because the opposite mistake would give its addresses to VMs.

import type { Mention } from '../formats/mentions.ts';
import { hasAddress } from '../formats/spelling.ts';
import { filledCellsOf, type InputRow } from '../formats/table.ts';
import { saysInUse } from './cells.ts';

/** `VM` in the singular counts only if no other noun follows, unlike in `VM hosts` or `VM 101`. */
const VMS =
  /\b(?:vms|vm(?![ -]?\d+[: ]|[ -](?!range|pool|ip|addr|start|from)[a-z])|virtual (?:machine|server)s|virtuelle maschinen|(?:kvm|libvirt) guests|ippool)\b/i;
/** Matches a label about the hosts of VMs, about VMs that ippool does not manage, or about VMs and other devices. */
const OTHERS =
  /\b(?:host|hyper|vmware|esx|old\b|legacy|existing|other|in use|not |non-)|(?<!(?:lxc|container)s? ?)(?:\band|\bor|[&/+,]) ?vm|vms ?(?:and\b|or\b|[&/+,]) ?(?! |container|lxc)/i;
/** A smaller range under a label such as `Database VMs` more likely lists VMs that exist. */
const SMALLEST_BAND = 16n;

/** Whether the label of a range leaves it to the VMs that ippool serves. `Reserved for VMs` does, and `VMs (DHCP)` does not. */
export function isForVms({ range, label = '' }: Pick<Mention, 'range' | 'label'>): boolean {
  const isBand = range.last - range.first + 1n >= SMALLEST_BAND || !/[a-z] vm/i.test(label);
  return isBand && VMS.test(label) && !OTHERS.test(label) && !saysDynamic(label);
}

/** Whether a range is what a subnet calculator calls the `Host Range`. It is nobody's, unless the row says that it is in use. */
export function isHostRange({ label = '' }: Mention): boolean {
  return /^\W*(?:host ?(?:min|(?:address |ip )?range)|first host)/i.test(label) && !saysInUse([label]);
}

/** Whether the last heading in some rows of text is about DHCP. A heading has one cell and no address, and is not a sentence. */
export function endsBelowDynamic(rows: readonly InputRow[], isDynamic = false): boolean {
  for (const row of rows) {
    const [text = '', other] = filledCellsOf(row);
    if (other !== undefined || hasAddress(text) || /\.(?:\d|$)/.test(text)) continue;
    isDynamic = saysDynamic(text) && !/reserv|static/i.test(text);
  }
  return isDynamic;
}

/** Like {@link saysInUse}, except that a range may be reserved for anyone. */
export function saysDynamic(text: string): boolean {
  return saysInUse([text.replaceAll(/reserv/gi, '')]);
}
