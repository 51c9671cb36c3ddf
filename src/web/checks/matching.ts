import type { Client, Finding } from '../../client/client.ts';
import { isPlaced } from '../../base/net/placement.ts';
import { parseRange, type Range, RANGE_RULE } from '../../base/net/range.ts';
import { networksMatching } from '../networks/matching.ts';

type Filters = Readonly<Record<string, string>>;
export type FindingTarget = Pick<Finding['objects'][number], 'id' | 'vrf' | 'at'>;

/**
 * Returns the rows that have a subject which matches the network filters. `within` and `containing` test the subject's own addresses; the
 * other filters test the metadata of its network.
 */
export async function rowsMatching<Row>(
  client: Client,
  rows: readonly Row[],
  subjectsOf: (row: Row) => readonly FindingTarget[],
  filters: Filters,
): Promise<readonly Row[]> {
  if (Object.keys(filters).length === 0) return rows;
  const { within, containing, ...metadata } = filters;
  const place = { within: placeOf('within', within), containing: placeOf('containing', containing) };
  const isInNetwork = Object.keys(metadata).length === 0 ? () => true : await networkTest(client, metadata);
  return rows.filter((row) =>
    subjectsOf(row).some((object) => {
      const range = parseRange(object.at);
      return range !== undefined && isPlaced(range, place) && isInNetwork(object, range);
    }),
  );
}

function placeOf(name: string, text: string | undefined): Range | undefined {
  if (text === undefined) return undefined;
  const range = parseRange(text);
  if (!range) throw new Error(`${name} is invalid: it must be ${RANGE_RULE}`);
  return range;
}

/**
 * Returns a test of whether an object lies in a network that matches the filters. A finding does not name the network of an address.
 * But every network starts at a multiple of its size, so for each size, only one network could contain the address and is looked up.
 */
async function networkTest(
  client: Client,
  metadata: Filters,
): Promise<(object: FindingTarget, range: Range) => boolean> {
  const ids = new Set<string>();
  const keys = new Set<string>();
  const sizes = new Set<bigint>();
  const keyOf = (vrf: string, { family, first }: Range, size: bigint) => `${vrf} ${family} ${size} ${first / size}`;
  for await (const { id, kind, vrf, cidr } of networksMatching(client, { ...metadata, tree: 'true' })) {
    ids.add(id);
    const range = parseRange(cidr);
    if (kind !== 'network' || !range) continue;
    const size = range.last - range.first + 1n;
    sizes.add(size);
    keys.add(keyOf(vrf, range, size));
  }
  return ({ id, vrf }, range) => ids.has(id) || [...sizes].some((size) => keys.has(keyOf(vrf, range, size)));
}
