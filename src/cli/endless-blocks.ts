import { BLOCK_LIST_LIMIT } from '../api/limits.ts';
import { PoolError } from '../errors.ts';
import { parseCidr } from '../net/cidr.ts';

/** Rows that are listed in any case, so that a pipe into `head` works: the /64s of a /48. */
const ALWAYS_LISTED = 65_536;

/**
 * Ends a list of blocks that could go on for years, such as the /64s of a /32.
 *
 * @param limit the rows that the user has asked for
 * @param containerOf fetches the container; only a long list needs it
 * @throws PoolError `usage`
 */
export async function* refuseEndless<T>(
  blocks: AsyncIterable<T>,
  { length, limit = 0 }: { readonly length: number | undefined; readonly limit: number | undefined },
  containerOf: () => Promise<{ readonly cidr: string }>,
  alwaysListed = ALWAYS_LISTED,
): AsyncGenerator<T> {
  let count = 0;
  for await (const block of blocks) {
    if (count++ === Math.max(limit, alwaysListed) && length !== undefined) {
      const { cidr } = await containerOf();
      const total = 1n << BigInt(length - (parseCidr(cidr)?.prefixLength ?? 0));
      if (total > BLOCK_LIST_LIMIT) {
        const text = `${cidr} has ${total} blocks of length ${length}, which are too many to list or sort: use a shorter --length, or --limit without --sort`;
        throw new PoolError('usage', text, { field: '--length' });
      }
    }
    yield block;
  }
}
