import { CIDRS, type Draw } from '../draw.ts';
import type { Json } from '../node.ts';
import { api, type Operation } from './operation.ts';

// `lab` is a provider of the type `fake`, which exists only in the memory of the service. `pushed` reports its own resources.

/** The subnets of `lab` are 10.1.0.0/27, 10.1.0.32/27, and 10.1.0.64/27. */
export const LAB = { name: 'lab', type: 'fake', interval_seconds: 0 };

const realized = (draw: Draw) => draw.pick(['10.1.1.0/27', '10.1.1.32/27']);
const lab = () => ({ path: ['lab'] });
const observed = async (draw: Draw, kind: string) =>
  (await draw.listed(`/api/v1/discovery/resources?kind=${kind}`))?.key;
const drift = async (draw: Draw) => (await draw.listed('/api/v1/drift'))?.id;
const proposal = async (draw: Draw, status = 'pending') => [
  (await draw.listed(`/api/v1/proposals?status=${status}`))?.id,
];

function listings(draw: Draw) {
  const subnets = CIDRS.slice(0, 4).filter(() => draw.chance(0.8));
  const addresses = [...new Set(draw.some(4, () => draw.ip()))];
  const resources = {
    network: [{ id: 'site', cidrs: [] }],
    subnet: subnets.map((cidr) => ({ id: cidr, network: 'site', cidrs: [cidr] })),
    address: addresses.map((ip) => ({
      id: ip,
      network: 'site',
      ip,
      source: 'interface',
      mac: draw.mac(),
      vm: draw.vm(),
    })),
    vm: [...new Set(draw.some(4, () => draw.vm()))].map((id) => ({ id })),
  };
  return Object.entries(resources).map(([kind, all]) => ({
    kind,
    complete: draw.chance(0.8),
    resources: all.map((each) => ({ kind, ...each })),
  }));
}

export const DISCOVERY: readonly Operation[] = [
  api('POST /providers', 2, (draw) => ({ body: { ...LAB, settings: draw.maybe(0.2, { subnets: '2' }) } })),
  api('DELETE /providers/{provider}', 0.4, (draw) => ({ path: [draw.pick(['lab', 'pushed'])] })),
  api('POST /providers/{provider}/test', 0.4, lab),
  api('POST /providers/{provider}/sync', 3, lab),
  api('POST /providers/{provider}/cancel', 0.7, lab),
  api('POST /discovery/observations', 3, (draw) => ({ body: { provider: 'pushed', listings: listings(draw) } })),
  api('POST /drift/remedies', 5, (draw) => ({
    body: { remedy: draw.pick(['import', 'link', 'unlink', 'correct', 'adopt', 'decline', 'release']), dry_run: false },
  })),
  api('POST /drift/links', 2, async (draw) => {
    const subnet = await draw.listed('/api/v1/discovery/resources?kind=subnet');
    return subnet && { body: { observation: subnet.key, network: subnet.cidrs?.[0] ?? draw.name() } };
  }),
  api('DELETE /drift/links/{network}', 1, (draw) => ({ path: [draw.name()] })),
  api('POST /drift/vrfs', 1, async (draw) => {
    const observation = await observed(draw, 'network');
    return observation && { body: { observation, vrf: draw.pick(['default', 'default', 'blue', null]) } };
  }),
  api('POST /drift/rules', 0.7, (draw) => ({
    body: { name: 'rule', ...draw.pick([{ kind: 'unmanaged', severity: 'info' }, { to_vrf: 'default' }]) },
  })),
  api('DELETE /drift/rules/{rule}', 0.7, () => ({ path: ['rule'] })),
  api('POST /drift/items/{drift}/ignore', 1, async (draw) => ({
    path: [await drift(draw)],
    body: { reason: 'known', until: draw.soon() },
  })),
  api('DELETE /drift/items/{drift}/ignore', 1, async (draw) => ({ path: [await drift(draw)] })),
];

export const PROPOSALS: readonly Operation[] = [
  api('POST /proposals', 4, async (draw) => {
    const subnet = await draw.listed(
      '/api/v1/discovery/resources?kind=subnet',
      (each: Json) => each.provider === 'lab',
    );
    const action = draw.pick([{ kind: 'delete_subnet' }, { kind: 'tag_subnet', tags: { team: draw.vm() } }]);
    return subnet && { body: { observation: subnet.key, ...action, dry_run: false } };
  }),
  api('POST /networks', 4, (draw) => ({
    body: { cidr: realized(draw), realize: true, provider: 'lab', provider_network: 'net-1-1', dry_run: false },
  })),
  api('POST /networks/{network}/decommission', 2, (draw) => ({ path: [realized(draw)], body: { dry_run: false } })),
  api('POST /drift/proposals', 1, (draw) => ({
    body: { action: draw.pick(['create_subnet', 'delete_subnet', 'tag_subnet']), dry_run: false },
  })),
  api('POST /proposals/{proposal}/approve', 4, async (draw) => {
    const user = await draw.world.signIn?.(draw.pick(['alice', 'bob']));
    return user ? { path: await proposal(draw), headers: { authorization: `Bearer ${user}` } } : undefined;
  }),
  api('POST /proposals/{proposal}/reject', 1, async (draw) => ({ path: await proposal(draw) })),
  api('POST /proposals/{proposal}/withdraw', 1, async (draw) => ({ path: await proposal(draw) })),
  api('POST /proposals/{proposal}/comments', 1, async (draw) => ({
    path: await proposal(draw),
    body: { text: draw.vm() },
  })),
  api('POST /proposals/{proposal}/retry', 2, async (draw) => ({
    path: await proposal(draw, 'failed,half_done'),
    body: { dry_run: false },
  })),
  api('POST /policies', 2, (draw) => ({
    body: draw.pick([
      {
        name: 'cloud',
        provider: 'lab',
        approvals: draw.pick(['none', 'none', 'one', 'two']),
        may_delete: ['subnet-1-1-2'],
      },
      { name: 'pool', kind: draw.pick(['delete_network', 'purge_network', 'release_addresses']), approvals: 'one' },
    ]),
  })),
  api('DELETE /policies/{policy}', 1, (draw) => ({ path: [draw.pick(['cloud', 'pool'])] })),
  api('POST /freezes', 0.5, (draw) => ({ body: { provider: draw.maybe(0.5, 'lab') } })),
  api('POST /freezes/lift', 1, (draw) => ({ body: { provider: draw.maybe(0.5, 'lab') } })),
  api('POST /providers/{provider}/limits', 0.5, (draw) => ({
    ...lab(),
    body: { changes_per_hour: draw.pick([2, 100]) },
  })),
];
