import type { SearchResult } from '../../client/client.ts';
import { networkTitleOf } from '../../api/wording/network-title.ts';
import { parseAddress } from '../../base/net/address.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { linkTo } from '../route.ts';
import { readableId } from '../vms/vm-link.tsx';

/** An entry of the command palette, which links to a page. */
export interface PaletteEntry {
  readonly kind: 'page' | 'action' | 'network' | 'container' | 'allocation' | 'VM' | 'unknown device' | 'history';
  readonly title: string;
  readonly note: string;
  readonly href: string;
}

/** Returns the entries that contain every word of the text. Entries whose title begins with the text come first. */
export function matching(entries: readonly PaletteEntry[], text: string): PaletteEntry[] {
  const words = text.toLowerCase().split(/\s+/);
  const found = entries.filter(({ title, note }) => {
    const all = `${title} ${note}`.toLowerCase();
    return words.every((word) => all.includes(word));
  });
  const isFirst = ({ title }: PaletteEntry) => title.toLowerCase().startsWith(text.toLowerCase());
  return found.sort((a, b) => Number(isFirst(b)) - Number(isFirst(a)));
}

/** Converts search results to entries for networks, VMs, allocations that have no VM, and unrecorded devices. */
export function entriesOf({ networks, allocations, devices = [] }: SearchResult): PaletteEntry[] {
  return [
    ...networks.map(({ id, kind, cidr, name, vlan, vrf }) => ({
      kind,
      title: networkTitleOf({ cidr, name, vlan }),
      note: [name && cidr, vrf !== DEFAULT_VRF && `in ${vrf}`].filter(Boolean).join(' '),
      href: linkTo('networks', id),
    })),
    ...vmsOf(allocations),
    ...allocations
      .filter(({ vm_id }) => vm_id === null)
      .map(({ id, ip, hostname, description, network }) => ({
        kind: 'allocation' as const,
        title: ip,
        note: [hostname || description, `in ${network}`].filter((each) => each !== '').join(' '),
        href: linkTo('allocations', id),
      })),
    ...devices.map(({ network_id, ip, name, mac }) => ({
      kind: 'unknown device' as const,
      title: ip,
      note: [name, mac].filter(Boolean).join(' '),
      href: linkTo('networks', network_id, { text: ip }),
    })),
  ];
}

/** Returns one entry for each VM, with its name and its matching addresses. */
function vmsOf(allocations: SearchResult['allocations']): PaletteEntry[] {
  return [...new Set(allocations.flatMap(({ vm_id }) => vm_id ?? []))].map((id) => {
    const own = allocations.filter(({ vm_id }) => vm_id === id);
    const title = own.find(({ hostname, floating }) => hostname !== '' && !floating)?.hostname ?? id;
    const host = own.find((each) => each.host !== undefined)?.host;
    const notes = [
      own.map(({ ip }) => ip).join(', '),
      host && `on ${host}`,
      readableId(id, title) !== title && `(${id})`,
    ];
    return { kind: 'VM', title, note: notes.filter(Boolean).join(' '), href: linkTo('vms', id) };
  });
}

/** If the text is an address, returns an entry for its history, which exists even if the address is free now. */
export function historyOf(text: string): PaletteEntry[] {
  if (!parseAddress(text)) return [];
  return [
    {
      kind: 'history',
      title: `Who had ${text}`,
      note: 'now and in the past',
      href: linkTo('allocations', undefined, { text }),
    },
  ];
}
