import type { Client, ListedNetwork, Page } from '../../client/client.ts';
import { parseCidr, sizeOf } from '../../net/cidr.ts';
import { take } from '../lists.ts';

/** How much of a container is taken, and where; all in percent. */
export interface Space {
  readonly share: number;
  readonly parts: readonly { readonly from: number; readonly to: number }[];
}

/** Smaller gaps are not visible; percent. */
const INVISIBLE = 0.3;
/** One page of the API. A container with more free blocks gets no bar. */
const MOST_FREE = 1000;
/** Containers of one page whose free blocks are requested. */
const MOST_REQUESTS = 10;

/** The space that some blocks take in a container. They must not overlap. */
export function spaceOf(container: string, blocks: readonly { readonly cidr: string }[]): Space {
  const whole = parseCidr(container);
  if (!whole) return { share: 0, parts: [] };
  const shareOf = (count: bigint) => (Number(count) / Number(sizeOf(whole))) * 100;
  const parts: { from: number; to: number }[] = [];
  let used = 0n;
  for (const cidr of blocks.flatMap((block) => parseCidr(block.cidr) ?? []).sort((a, b) => Number(a.base - b.base))) {
    used += sizeOf(cidr);
    const [from, to] = [shareOf(cidr.base - whole.base), shareOf(cidr.base - whole.base + sizeOf(cidr))];
    const last = parts.at(-1);
    if (last && from - last.to < INVISIBLE) last.to = to;
    else parts.push({ from, to });
  }
  return { share: shareOf(used), parts };
}

function inverseOf({ share, parts }: Space): Space {
  const gaps = [...parts, { from: 100 }].map(({ from }, index) => ({ from: parts[index - 1]?.to ?? 0, to: from }));
  return { share: 100 - share, parts: gaps.filter(({ from, to }) => from < to) };
}

/**
 * The space of the containers on a page, by id: from their children if the page has them all, otherwise from their free blocks.
 *
 * @param isPartial whether the request left out children of a container
 */
export async function loadSpaces(
  client: Client,
  { rows, next }: Page<ListedNetwork>,
  isPartial: (id: string) => boolean,
): Promise<ReadonlyMap<string, Space>> {
  const byId = new Map(rows.map((row) => [row.id, row]));
  const continued = new Set<string>();
  if (next !== undefined) for (let row = rows.at(-1); row; row = byId.get(row.parent ?? '')) continued.add(row.id);
  const spaces = new Map<string, Space>();
  const partial: ListedNetwork[] = [];
  for (const row of rows.filter(({ kind }) => kind === 'container')) {
    if (continued.has(row.id) || isPartial(row.id)) partial.push(row);
    else
      spaces.set(
        row.id,
        spaceOf(
          row.cidr,
          rows.filter(({ parent }) => parent === row.id),
        ),
      );
  }
  // A row without its bar is better than a page without rows.
  await Promise.allSettled(
    partial.slice(0, MOST_REQUESTS).map(async ({ id, cidr }) => {
      const free = await take(client.networks.blocks(id, { status: 'free' }), MOST_FREE);
      if (free.length < MOST_FREE) spaces.set(id, inverseOf(spaceOf(cidr, free)));
    }),
  );
  return spaces;
}
