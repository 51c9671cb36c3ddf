import { invalid } from '../../../api/validation/fields.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../features/ipam/networks/networks.ts';
import { ownerIn, referencesOf } from '../../../features/ipam/ovn/reference.ts';
import type { OvnMembership } from '../../../features/ipam/ovn/registrations.ts';

const PAGE = 1000;

/** The addresses of a workload, with the references of all clusters. */
export function allocationView(name: string, workload: string, located: readonly LocatedAllocation[]) {
  const attributes = located[0]?.allocation.attributes ?? {};
  return {
    workload_id: workload,
    network: name,
    ips: located.map(({ network, allocation }) => `${network.ipAt(allocation.offset)}/${network.cidr.prefixLength}`),
    owner: ownerIn(attributes) ?? '',
    references: referencesOf(attributes).map(({ cluster, workload: workload_id }) => ({ workload_id, cluster })),
  };
}

/**
 * Returns a page of a cluster's workloads, ordered by ID. It omits the references of other clusters, so that a client that releases
 * unknown references cannot harm another cluster.
 *
 * @throws PoolError `invalid_request`
 */
export function pageView(
  { fullName, cluster }: OvnMembership,
  workloads: ReadonlyMap<string, readonly LocatedAllocation[]>,
  query: URLSearchParams,
) {
  const limit = query.get('limit') ?? String(PAGE);
  if (!/^[1-9]\d*$/.test(limit)) throw invalid('limit', 'it must be a whole number of at least 1');
  const after = Buffer.from(query.get('continue') ?? '', 'base64url').toString();
  const rest = [...workloads.keys()].filter((workload) => workload > after).sort();
  const page = rest.slice(0, Math.min(Number(limit), PAGE));
  return {
    references: page.map((workload) => {
      const view = allocationView(fullName, workload, workloads.get(workload) ?? []);
      return { ...view, references: view.references.filter((each) => each.cluster === cluster) };
    }),
    continue: rest.length > page.length ? Buffer.from(page.at(-1) ?? '').toString('base64url') : '',
  };
}

export function statusView(isReady: boolean, pools: ReadonlyMap<string, readonly Network[]>) {
  return {
    ready: isReady,
    api_version: 'v1',
    supported_api_versions: ['v1'],
    capabilities: ['owner-references', 'requested-ips'],
    pools: Object.fromEntries([...pools].map(([name, networks]) => [name, poolView(networks)])),
  };
}

function poolView(networks: readonly Network[]) {
  const usage = networks.map(({ cidr, allocated, available }) => {
    const counts = { allocated: Number(allocated), ...(available < 2n ** 53n && { available: Number(available) }) };
    return [`IPv${cidr.family}`, counts] as const;
  });
  return { subnets: networks.map(({ cidrText }) => cidrText), usage: Object.fromEntries(usage) };
}
