import type { Client, Page, Vm } from '../../client/client.ts';
import { networkTitleOf } from '../../api/wording/network-title.ts';
import { parseAddress } from '../../base/net/address.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { linkTo } from '../route.ts';
import { readableId } from '../vms/vm-link.tsx';

/** The maximum number of matches of each kind. */
const SHOWN = 8;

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

/**
 * Searches networks, VMs, allocations that have no VM, and unrecorded devices. A list that is cut ends with a link to all its matches.
 * An exact match comes first, because Enter opens the first entry.
 */
export async function findEntries(client: Client, search: string): Promise<PaletteEntry[]> {
  const [networks, vms, allocations, { devices = [] }] = await Promise.all([
    client.networks.page({ search, tree: true, limit: SHOWN }),
    client.vms.page({ search, sort: 'name' }, { limit: SHOWN }),
    client.allocations.page({ search }, { limit: SHOWN }),
    client.search(search, { limit: SHOWN + 1, devices: true }),
  ]);

  // The VM with that name may be among those that were left out.
  const named = vms.next === undefined ? [] : (await client.vms.page({ name: search }, { limit: SHOWN })).rows;
  const shownVms = [...named, ...vms.rows.filter(({ vm_id }) => !named.some((each) => each.vm_id === vm_id))];

  const more = ({ next }: Page<unknown>, page: string, what: string, note = `only the first ${SHOWN} are shown`) => {
    const href = linkTo(page, undefined, { text: search });
    return next === undefined ? [] : [{ kind: 'page' as const, title: `All matching ${what}`, note, href }];
  };

  const entries = [
    ...networks.rows.map(({ id, kind, cidr, name, vlan, vrf }) => ({
      kind,
      title: networkTitleOf({ cidr, name, vlan }),
      note: [name && cidr, vrf !== DEFAULT_VRF && `in ${vrf}`].filter(Boolean).join(' '),
      href: linkTo('networks', id),
    })),
    ...more(networks, 'networks', 'networks'),
    ...shownVms.slice(0, SHOWN).map(vmEntryOf),
    ...more(vms, 'vms', 'VMs'),
    ...allocations.rows
      .filter(({ vm_id }) => vm_id === null)
      .map(({ id, ip, hostname, description, network }) => ({
        kind: 'allocation' as const,
        title: ip,
        note: [hostname || description, `in ${network}`].filter((each) => each !== '').join(' '),
        href: linkTo('allocations', id),
      })),
    ...more(allocations, 'allocations', 'allocations', 'of VMs and of other devices'),
    ...devices.map(({ network_id, ip, name, mac }, index) => ({
      kind: 'unknown device' as const,
      ...(index < SHOWN
        ? { title: ip, note: [name, mac].filter(Boolean).join(' ') }
        : { title: 'More unknown devices', note: `only the first ${SHOWN} are shown` }),
      href: linkTo('networks', network_id, { text: index < SHOWN ? ip : search }),
    })),
  ];

  const isExact = ({ title }: PaletteEntry) => title.toLowerCase() === search.toLowerCase();
  return entries.sort((a, b) => Number(isExact(b)) - Number(isExact(a)));
}

function vmEntryOf({ vm_id, hostname, host, nics }: Vm): PaletteEntry {
  const title = hostname ?? vm_id;
  const notes = [
    nics.flatMap(({ addresses }) => addresses.map(({ ip }) => ip)).join(', '),
    host && `on ${host}`,
    readableId(vm_id, title) !== title && `(${vm_id})`,
  ];
  return { kind: 'VM', title, note: notes.filter(Boolean).join(' '), href: linkTo('vms', vm_id) };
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
