import { BLOCK_LIST_LIMIT, FIRST_BLOCKS } from '../../api/values/limits.ts';
import { PoolError } from '../../base/errors.ts';
import { parseCidr } from '../../base/net/cidr.ts';
import { countBlocks } from '../../base/net/placement.ts';

type Regions = AsyncIterable<{ readonly cidr: string }>;

/**
 * Passes on a list of blocks, but fails if the list is too long ever to finish, such as the /64s of a /32.
 *
 * @param limit the number of rows that the user has asked for
 *
 * @param regions fetches the same addresses, merged into as few CIDRs as possible, from which the blocks are counted; it is called only for
 * a long list
 *
 * @throws PoolError `usage`
 */
export async function* refuseEndless<T>(
  blocks: AsyncIterable<T>,
  { length, limit = 0 }: { readonly length: number | undefined; readonly limit: number | undefined },
  regions: () => Regions,
  alwaysListed = FIRST_BLOCKS,
): AsyncGenerator<T> {
  let count = 0;
  for await (const block of blocks) {
    if (count++ === Math.max(limit, alwaysListed) && length !== undefined && (await isEndless(regions(), length))) {
      const text = `This list has over ${BLOCK_LIST_LIMIT} blocks, which are too many to list or sort: use a shorter --length, or --limit without --sort`;
      throw new PoolError('usage', text, { field: '--length' });
    }
    yield block;
  }
}

async function isEndless(regions: Regions, length: number): Promise<boolean> {
  let total = 0n;
  for await (const region of regions) {
    const cidr = parseCidr(region.cidr);
    if (cidr) total += countBlocks(cidr, length);
    if (total > BLOCK_LIST_LIMIT) return true;
  }
  return false;
}
