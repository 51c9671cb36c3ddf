import type { Client, Resource } from '../../src/client/client.ts';
import { until } from '../support/until.ts';

const AWS = { account: 'aws:123456789012', region: 'eu-west-1' } as const;

/** Syncs a provider, and resolves when that has ended. */
export async function sync(client: Client, name: string): Promise<void> {
  await client.providers.sync(name);
  await until(async () => (await client.providers.get(name)).sync_state.last?.status !== 'running');
}

/** Pushes all subnets and some addresses of one account. */
export function push(client: Client, provider: string, resources: readonly Resource[], location: object = {}) {
  const listings = (['network', 'subnet', 'address'] as const).map((kind) => ({
    ...location,
    kind,
    complete: kind !== 'address',
    resources: resources.filter((resource) => resource.kind === kind),
  }));
  return client.discovery.push({ provider, listings });
}

/** Adds providers to the sample: one that works, one that fails, and one whose site has drifted from the plan. */
export async function addDiscovery(client: Client): Promise<void> {
  const network = 'vpc-0a1b2c3d';
  const subnet = (id: string, name: string, cidr: string, tags = {}): Resource => ({
    kind: 'subnet',
    id,
    name,
    network,
    cidrs: [cidr],
    tags,
  });
  const vpc: Resource = { kind: 'network', id: network, name: 'production', cidrs: ['10.20.0.0/20'] };
  const six = subnet('subnet-06c0ffee', 'web-six', 'fd00:20::/64');
  const web = subnet('subnet-04e5f6a7', 'web', '10.20.0.0/24', { team: 'web' });
  const database = subnet('subnet-09b8c7d6', 'database', '10.20.1.0/24', { team: 'data' });
  await push(client, 'shop', [vpc, six, web, database], AWS);
  await client.drift.remedy({ remedy: 'link', dry_run: false });
  const changed: Resource[] = [
    { ...web, tags: { team: 'storefront', 'cost-center': '4711' } },
    { ...database, cidrs: ['10.20.1.0/25'] },
    subnet('subnet-0d4c3b2a', 'analytics', '10.20.6.0/24', { team: 'data' }),
    {
      kind: 'address',
      id: 'eni-07f1',
      ip: '10.20.0.244',
      source: 'interface',
      network,
      mac: '02:6f:1c:aa:10:44',
      vm: 'i-0c9d8e7f',
    },
  ];
  await push(client, 'shop', [vpc, six, ...changed], AWS);
  await client.providers.set({ name: 'lab', type: 'fake', settings: { regions: '2', subnets: '1' } });
  // It fails before any request, because there is no such secret.
  await client.providers.set({
    name: 'pve',
    type: 'proxmox',
    settings: { url: 'https://127.0.0.1:8006', token: 'pve' },
    interval_seconds: 0,
  });
  for (const name of ['lab', 'pve']) await sync(client, name);
}
