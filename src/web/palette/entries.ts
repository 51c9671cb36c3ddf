import type { SearchResult } from '../../client/client.ts';
import { parseAddress } from '../../net/address.ts';
import { linkTo } from '../route.ts';

/** Something to go to. */
export interface Entry {
  readonly kind: 'page' | 'action' | 'network' | 'container' | 'allocation' | 'VM' | 'history';
  readonly title: string;
  readonly note: string;
  readonly href: string;
}

/** The entries that contain each word, those whose title begins with the text first. */
export function matching(entries: readonly Entry[], text: string): Entry[] {
  const words = text.toLowerCase().split(/\s+/);
  const found = entries.filter(({ title, note }) => {
    const all = `${title} ${note}`.toLowerCase();
    return words.every((word) => all.includes(word));
  });
  const isFirst = ({ title }: Entry) => title.toLowerCase().startsWith(text.toLowerCase());
  return found.sort((a, b) => Number(isFirst(b)) - Number(isFirst(a)));
}

/** Networks, and the addresses of VMs. */
export function entriesOf({ networks, allocations }: SearchResult): Entry[] {
  return [
    ...networks.map(({ id, kind, cidr, name, vrf }) => ({
      kind,
      title: name === '' ? cidr : name,
      note: `${name === '' ? '' : `${cidr} `}in ${vrf}`,
      href: linkTo('networks', id),
    })),
    ...allocations.map(({ id, ip, vm_id, hostname, network }) => ({
      kind: vm_id === null ? ('allocation' as const) : ('VM' as const),
      title: vm_id ?? ip,
      note: [ip, hostname, `in ${network}`].filter((each) => each !== '').join(' '),
      href: linkTo('allocations', id),
    })),
  ];
}

/** The history of an address, which it has even if nobody has the address now. */
export function historyOf(text: string): Entry[] {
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
