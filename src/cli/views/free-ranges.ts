// The list of `ippool list --free`.
import type { WithheldCause } from '../../api/values/withheld.ts';
import type { Client, Network } from '../../client/client.ts';
import { readableCount } from '../output/count.ts';
import type { ListLayout, OutputColumn } from '../output/table.ts';
import { nameFirst, vlanColumnBy, VRF_COLUMN } from './network-columns.ts';

/** The number of ranges in a page. */
const PAGE = 1000;

interface FreeRange {
  readonly range: string;
  readonly ip: string;
  readonly end_ip: string;
  readonly count: number | string;
  /** The CIDR of the network. */
  readonly network: string;
  readonly network_id: string;
  readonly network_name: string;
  readonly vrf: string;
  readonly pool?: string;
}

const COLUMNS: readonly OutputColumn<FreeRange>[] = [
  { name: 'range', head: 'Free', rank: 1, cell: ({ range }) => range },
  {
    name: 'count',
    head: 'Count',
    rank: 2,
    right: true,
    cell: ({ count }) => String(count),
    readable: ({ count }) => readableCount(count),
  },
  { name: 'network', head: 'Network', rank: 5, cell: ({ network }) => network },
  { name: 'network_name', head: 'Name', rank: 4, shrinksTo: 12, cell: ({ network_name }) => network_name },
  { ...VRF_COLUMN, rank: 3 },
];

const POOL: OutputColumn<FreeRange> = { name: 'pool', head: 'Pool', rank: 2, cell: ({ pool = '' }) => pool };

export const FREE_RANGES: ListLayout<FreeRange> = {
  none: 'No address is free.',
  nameOf: ({ range }) => range,
  columns: COLUMNS,
  terminal: {
    usual: nameFirst(
      [...COLUMNS, POOL],
      vlanColumnBy(({ network_id }) => network_id),
    ),
    others: [],
  },
};

export interface FreeFindings {
  /** The number of ranges that have been listed. */
  ranges: number;
  /** The causes for which other addresses are left out. */
  readonly withheld: Set<WithheldCause>;
}

/** Yields the addresses that ippool would give to a new VM, and updates `found`. */
export async function* freeRangesIn(
  client: Client,
  networks: readonly Network[],
  found: FreeFindings,
): AsyncGenerator<FreeRange, void> {
  for (const { id, cidr, name, vrf } of networks) {
    let cursor: string | undefined;
    do {
      const { rows, next } = await client.networks.addresses(id, { state: 'free', cursor, limit: PAGE });
      for (const { ip, end_ip = ip, count, pool, withheld: cause } of rows) {
        const range = end_ip === ip ? ip : `${ip}-${end_ip}`;
        if (cause) {
          found.withheld.add(cause);
        } else {
          found.ranges++;
          yield {
            range,
            ip,
            end_ip,
            count,
            network: cidr,
            network_id: id,
            network_name: name,
            vrf,
            ...(pool && { pool }),
          };
        }
      }
      cursor = next;
    } while (cursor !== undefined);
  }
}
