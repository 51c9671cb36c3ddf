import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Neutron, NeutronFilter } from '../../../../../src/features/clouds/provider/neutron/neutron.ts';
import { addressSteps } from '../../../../../src/features/clouds/provider/neutron/steps.ts';
import { pagesOf } from '../../../../../src/features/clouds/provider/steps.ts';

const port = (last: number, project_id: string, more = {}) => ({
  id: `port-${last}`,
  project_id,
  network_id: 'shared',
  ...more,
  fixed_ips: [{ subnet_id: 'subnet', ip_address: `10.0.0.${last}` }],
});
const floating = (last: number, project_id: string) => ({
  id: `floating-${last}`,
  project_id,
  floating_network_id: 'shared',
  floating_ip_address: `10.0.0.${last}`,
});

/** What the project `infra` sees of its shared network. The floating IP behind the last port is not visible to it. */
const COLLECTIONS: Record<string, Record<string, unknown>[]> = {
  networks: [{ id: 'shared', project_id: 'infra' }],
  floatingips: [floating(5, 'infra'), floating(6, 'shop')],
  ports: [
    port(1, 'infra'),
    port(2, 'shop'),
    port(3, 'unread'),
    port(4, '', { device_owner: 'network:floatingip_agent_gateway' }),
    ...[5, 6, 7].map((last) => port(last, '', { device_owner: 'network:floatingip', device_id: `floating-${last}` })),
  ],
};

it('when OpenStack projects share a network, discovery lists each address of that network under only one project', async () => {
  const all = (name: string, filter: NeutronFilter) =>
    COLLECTIONS[name]!.filter((item) =>
      Object.entries(filter).every(([key, values]) => values.includes(String(item[key]))),
    );
  const neutron = {
    all,
    page: (name: string, filter: NeutronFilter) => ({ items: all(name, filter) }),
    hasRouters: () => true,
  };
  const steps = addressSteps(neutron as unknown as Neutron, 'infra', () => Promise.resolve(['infra', 'shop']));
  const pages = await Array.fromAsync(pagesOf(steps, undefined));
  assert.deepEqual(
    pages.flatMap(({ resources }) => resources.map(({ ip }) => ip)).sort(),
    [1, 3, 4, 5, 7].map((last) => `10.0.0.${last}`),
  );
});
