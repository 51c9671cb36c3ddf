import type { NetworkMap } from '../../../api/schemas/map.ts';
import { formatCidr } from '../../../base/net/cidr.ts';
import type { SearchService } from '../../../features/ipam/search/search.ts';

/** Converts a network's map to the body of a response. */
export function viewMap({
  network,
  prefix,
  cellLength,
  marks,
  values,
}: Awaited<ReturnType<SearchService['map']>>): NetworkMap {
  const of = { network_id: network.id, cidr: network.cidrText, prefix: formatCidr(prefix) };
  return { ...of, cell_prefix_length: cellLength, marks, values: [...values] };
}
