import type { Client, NetworkAllocation, Page } from '../../client/client.ts';
import { parseAddress } from '../../base/net/address.ts';
import { parseMac } from '../../base/net/mac.ts';
import { parseRange } from '../../base/net/range.ts';
import { idsMatching } from '../networks/matching.ts';
import { pageOf, type RowsRequest } from '../table/rows.ts';
import { formatAllocation } from './addresses.ts';

/** The maximum number of matches that the service's search index returns. */
export const MATCHES = 100;

interface Found extends Page<NetworkAllocation> {
  /** Whether the search has stopped before its last match. */
  readonly isCut?: boolean;
}

/**
 * Returns a page of the allocations that match the filters. A search normally uses the search index, which is fast enough for typing but
 * has no paging. The list route has paging but may scan every allocation, so a search uses it only when the index is not enough, as for
 * an export of many matches.
 */
export async function findAllocations(client: Client, request: RowsRequest): Promise<Found> {
  const { text: typed = '', every, ...filters } = request.filters;
  const { cursor, limit } = request;
  const text = typed.trim();
  if (text.length < 2) return client.allocations.page(filters, { cursor, limit });
  const list = () => client.allocations.page({ ...filters, ...filterFor(text) }, { cursor, limit });
  if ((every ?? cursor ?? filters.expires_within ?? filters.missing ?? filters.host) !== undefined) return list();
  const { allocations, has_more } = await client.search(text, { limit: MATCHES });
  const isCut = has_more && allocations.length === MATCHES;
  if (isCut && limit > MATCHES) return list();
  return { ...(await narrow(client, allocations, text, { ...request, filters })), isCut };
}

function filterFor(text: string): Readonly<Record<string, string>> {
  if (parseAddress(text)) return { containing: text };
  return parseMac(text) === undefined ? { q: text } : { mac: text };
}

/**
 * Applies the filters to search results. A search for an address keeps only the allocations that contain that address, so that the timeline
 * below the list stays in view.
 */
async function narrow(client: Client, matches: readonly NetworkAllocation[], text: string, request: RowsRequest) {
  const { account, platform, tier, region, ...filters } = request.filters;
  let allocations = matches;
  const address = parseAddress(text);
  if (address) {
    allocations = allocations.filter((allocation) => {
      const range = parseRange(formatAllocation(allocation));
      return range !== undefined && range.first <= address.value && address.value <= range.last;
    });
  }
  if ((account ?? platform ?? tier ?? region) !== undefined) {
    const ids = await idsMatching(client, { account, platform, tier, region });
    allocations = allocations.filter(({ network_id }) => ids.has(network_id));
  }
  return pageOf(allocations, [{ name: 'ip', value: formatAllocation }], { ...request, filters, sort: 'ip' });
}
