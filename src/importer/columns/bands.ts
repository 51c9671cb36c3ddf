// Decides whom a plan gives a range. When in doubt, it is someone else's, because the opposite mistake would give its addresses to VMs.

import { type Cidr, lastAddress } from '../../base/net/cidr.ts';
import type { Range } from '../../base/net/range.ts';
import type { Mention } from '../formats/mentions.ts';
import { hasAddress } from '../formats/spelling.ts';
import { filledCellsOf, type InputRow } from '../formats/table.ts';
import { saysInUse } from './cells.ts';

const VMS =
  'vms|vm (?:range|pool|ips|addresses)|virtual (?:machine|server)s|virtuelle maschinen|(?:kvm|libvirt) guests|ippool';
/** Matches a whole label, because a text that merely mentions VMs may say anything about them. */
const FOR_VMS: Readonly<RegExp> = new RegExp(
  `^(?:and )?(?:(?:reserved )?for )?(?:(?:production|new|all|kvm|proxmox) )?(?:${VMS})(?: range| pool| use| get)?(?: (?:and )?(?:cts|containers|lxcs?))?$`,
);
/** Matches a remark about VMs that ippool does not manage. */
const OTHERS = /\b(?:hyper-v|vmware|esx|old\b|legacy|existing|not )/i;
/** A smaller range more likely lists VMs that exist. */
const SMALLEST_BAND = 16n;
/** A longer text is no label. */
const MAX_LABEL = 400;

/**
 * Whether the label of a range leaves it to the VMs that ippool serves. `Reserved for VMs` does, and `VMs (DHCP)` does not. The label is the
 * first cell with words. Tabs separate the cells.
 */
export function isForVms({ range, label = '' }: Pick<Mention, 'range' | 'label'>): boolean {
  if (label.length > MAX_LABEL || sizeOf(range) < SMALLEST_BAND) return false;

  const cells = label
    .toLowerCase()
    .replaceAll(/\(.*?\)/g, '')
    .split(/\t|: /);
  const wordsOf = (cell: string) =>
    cell
      .replaceAll(/\S*\d\S*|\bto\b/g, '')
      .match(/\p{L}+/gu)
      ?.join(' ') ?? [];
  const [words = ''] = cells.flatMap(wordsOf);
  return FOR_VMS.test(words) && !OTHERS.test(label) && !saysDynamic(label);
}

/**
 * Whether a range is what a subnet calculator calls the `Host Range`. It is nobody's, unless the row says that it is in use. A small one is
 * more likely that of the hypervisors.
 */
export function isHostRange({ range, label = '' }: Mention, network: Cidr): boolean {
  const isCalled = /^\W*(?:host ?(?:min|(?:address |ip )?range)|first host)/i.test(label) && !saysInUse([label]);
  return isCalled && 2n * sizeOf(range) > lastAddress(network) - network.base;
}

function sizeOf({ first, last }: Range): bigint {
  return last - first + 1n;
}

/** Whether the last heading in some rows of text is about DHCP. A heading has one cell and no address, and is not a sentence. */
export function endsBelowDynamic(rows: readonly InputRow[], isDynamic = false): boolean {
  for (const row of rows) {
    const [text = '', other] = filledCellsOf(row);
    if (other !== undefined || hasAddress(text) || /\.(?:\d|$)/.test(text)) continue;
    // A heading such as `Pools` says nothing of its own, and belongs to the one above it.
    if (/^\W*(?:pool|range|scope|lease)s?\W*$/i.test(text)) continue;
    isDynamic = saysDynamic(text) && !/reserv|static/i.test(text);
  }
  return isDynamic;
}

/** Like {@link saysInUse}, except that a range may be reserved for anyone. */
export function saysDynamic(text: string): boolean {
  return saysInUse([text.replaceAll(/reserv/gi, '')]);
}
