import { CIDRS, CONTAINER, type Draw, prefixLengthOf } from '../draw.ts';
import { api, type Operation } from './operation.ts';

function settings(draw: Draw, cidr: string) {
  return draw.pick<object>([
    { strategy: draw.pick(['lowest', 'random', 'round-robin']) },
    { cooldown_seconds: draw.below(2), cooldown_policy: draw.pick(['refuse', 'oldest']) },
    { sticky_seconds: draw.below(3) },
    { subnet_length: draw.pick([29, 30, 31, null]), gateway: null },
    { unique_mac: draw.chance(0.5) },
    { max_addresses: draw.pick([4, null]) },
    { drain: draw.chance(0.5) },
    { status: 'active' },
    { status: 'reserved', expires_at: draw.soon() },
    { gateway: draw.pick([null, draw.ip({ cidr }, 1), draw.ip({ cidr })]) },
    { gateway: draw.ip(draw.anyNetwork(), draw.pick([1, draw.offset()])), gateway_on_link: draw.chance(0.9) },
    { fixed_macs: Object.fromEntries(draw.some(2, () => [draw.ip({ cidr }), draw.mac()])) },
    { point_to_point: draw.chance(0.5), fixed_macs: null },
    {
      ranges: draw.maybe(0.7, [`${draw.ip({ cidr })}-${draw.ip({ cidr }, 7)}`]) ?? [],
      keep_allocations: draw.chance(0.7),
    },
    { excluded: draw.maybe(0.5, [draw.ip({ cidr })]) ?? [] },
    { excluded_changes: { [draw.pick(['add', 'remove'])]: [draw.ip({ cidr })] } },
    { pools: draw.maybe(0.6, [{ name: 'small', range: draw.range({ cidr }), ttl: draw.ttl() }]) ?? null },
  ]);
}

/** A request to any network, whose body depends on that network. */
const change = (body: (draw: Draw, cidr: string, length: number) => object) => (draw: Draw) => {
  const network = draw.anyNetwork();
  return { path: [draw.name(network)], body: body(draw, network.cidr, prefixLengthOf(network)) };
};

export const NETWORKS: readonly Operation[] = [
  api('POST /networks', 4, (draw) => {
    const cidr = draw.pick(CIDRS);
    return { body: { cidr, vrf: draw.vrf(), ...settings(draw, cidr) } };
  }),
  api('POST /networks', 0.5, (draw) => ({
    body: { cidr: draw.pick([CONTAINER, '10.3.0.0/24']), kind: 'container', vrf: draw.vrf() },
  })),
  api('PATCH /networks/{network}', 5, change(settings)),
  api(
    'PATCH /networks/{network}',
    1.5,
    change(() => ({ drain: true })),
  ),
  // A reserved prefix expires while other requests activate, change, or replace it.
  api('POST /networks', 1, (draw) => ({
    body: { cidr: draw.pick(CIDRS), vrf: draw.vrf(), status: 'reserved', expires_at: draw.soon() },
  })),
  api('DELETE /networks/{network}', 3, (draw) => ({
    path: [draw.chance(0.1) ? CONTAINER : draw.name(draw.anyNetwork())],
    query: { force: draw.maybe(0.9, true), purge: draw.maybe(0.15, true) },
  })),
  api('POST /networks/{network}/restore', 3, async (draw) => ({
    path: [(await draw.listed('/api/v1/networks?deleted=true'))?.id],
  })),
  api('POST /networks/{network}/children', 1, (draw) => ({
    path: [CONTAINER],
    body: { prefix_length: 29, count: draw.maybe(0.3, 3) },
  })),
  api(
    'POST /networks/{network}/split',
    2,
    change((_draw, _cidr, length) => ({ prefix_length: length + 1 })),
  ),
  api(
    'POST /networks/{network}/merge',
    2,
    change((_draw, _cidr, length) => ({ prefix_length: length - 1 })),
  ),
  api(
    'POST /networks/{network}/resize',
    1.5,
    change((draw, cidr, length) => ({ cidr: `${draw.ip({ cidr }, 0)}/${length + draw.pick([-1, 1])}` })),
  ),
  api(
    'POST /networks/{network}/move',
    1.5,
    change((draw) => ({ vrf: draw.pick(['default', 'blue']) })),
  ),
];
