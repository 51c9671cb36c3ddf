// `list` and `vm list` show the same few columns in a terminal.
import type { VmCondition } from '../../api/wording/vm-condition.ts';
import type { NetworkAllocation } from '../../client/client.ts';
import { shortAge } from '../output/age.ts';
import type { Color, OutputColumn } from '../output/table.ts';

type State = VmCondition | NetworkAllocation['status'];

/** Reads the values of the columns from an allocation or a VM. */
interface Readers<T> {
  readonly name: (item: T) => string;
  readonly vmid: (item: T) => string | undefined;
  /** Returns addresses, ranges, or prefixes. */
  readonly addresses: (item: T) => readonly string[];
  readonly vrfs: (item: T) => readonly string[];
  readonly host: (item: T) => string | null | undefined;
  readonly state: (item: T) => State;
  /** Returns the time from which the age counts. */
  readonly since: (item: T) => string | undefined;
}

const COLORS: Readonly<Record<State, Color | undefined>> = {
  conflict: 'red',
  'host dead': 'red',
  'host offline': 'yellow',
  missing: 'yellow',
  migrating: 'yellow',
  'unknown host': 'yellow',
  'no MAC': 'yellow',
  accepted: undefined,
  seen: 'green',
  allocated: undefined,
  released: 'dim',
  expired: 'dim',
};

/** The minimum width of a column of VM IDs in a narrow terminal. It fits a whole UUID, because people copy it. */
export const VM_WIDTH = 36;
/** The length of the longest IPv6 address. A longer range takes two lines. */
const ADDRESS_WIDTH = 39;

/** Returns the columns. Their minimum widths let the name, host, state, and age fit beside any address in 80 columns. */
export function shortColumnsOf<T>({ name, vmid, addresses, vrfs, host, state, since }: Readers<T>): OutputColumn<T>[] {
  const now = Date.now();
  const age = (item: T, format: (milliseconds: number) => string) => {
    const time = since(item);
    return time === undefined ? '' : format(Math.max(0, now - Date.parse(time)));
  };
  return [
    { name: 'name', head: 'Name', rank: 2, shrinksTo: 10, growsTo: VM_WIDTH, cell: name },
    // Only a site with Proxmox guests sees this column.
    { name: 'vmid', head: 'VMID', rank: 4, cell: (item) => vmid(item) ?? '' },
    {
      name: 'address',
      head: 'Address',
      rank: 1,
      cell: (item) => addresses(item)[0] ?? '',
      lines: (item) => addresses(item).flatMap((text) => (text.length > ADDRESS_WIDTH ? text.split(/(?<=-)/) : text)),
      // The address is dimmed too, because a narrow terminal may drop the state.
      color: (item) => (COLORS[state(item)] === 'dim' ? 'dim' : undefined),
    },
    // Only a site with VRFs sees this column. Without it, one address in two VRFs would look like a duplicate.
    {
      name: 'vrf',
      head: 'VRF',
      rank: 4,
      shrinksTo: 6,
      cell: (item) => (vrfs(item).every((vrf) => vrf === 'default') ? '' : [...new Set(vrfs(item))].join(',')),
    },
    { name: 'host', head: 'Host', rank: 5, shrinksTo: 6, cell: (item) => host(item) ?? '' },
    {
      name: 'state',
      head: 'State',
      rank: 3,
      cell: (item) => (state(item) === 'missing' ? 'VM not found' : state(item)),
      exact: state,
      color: (item) => COLORS[state(item)],
    },
    {
      name: 'age',
      head: 'Age',
      rank: 6,
      right: true,
      cell: (item) => age(item, shortAge),
      exact: (item) => age(item, String),
    },
  ];
}
