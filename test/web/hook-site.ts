import type { Client } from '../../src/client/client.ts';

const VMS = 1477;
const POSTGRES_VMS = 200;
const hex = (value: number) => value.toString(16).padStart(2, '0');

/** Fills a site as hooks would, without agents or clouds: more VMs than any page holds, some of them in two networks. */
export async function addHookSite(client: Client): Promise<void> {
  await client.networks.add({ name: 'prod', cidr: '10.10.0.0/21', gateway: '10.10.0.1' });
  await client.networks.add({ name: 'data', cidr: '10.20.0.0/24', gateway: '10.20.0.1' });
  await client.networks.add({ name: 'data6', cidr: 'fd00:1::/64' });

  const requests = Array.from({ length: VMS }, (_, index) => {
    const isPostgres = index >= VMS - POSTGRES_VMS;
    const role = isPostgres ? 'postgres' : ['web', 'db', 'cache', 'worker'][index % 4];
    const vm = {
      vm_id: `vm-${index}`,
      hostname: `${role}-${String(index).padStart(3, '0')}`,
      host: `hv-${index % 3}`,
      mac: `52:54:00:00:${hex(index >> 8)}:${hex(index & 255)}`,
      tags: [`rack-${index % 7}`],
      ...(index % 50 === 0 && { labels: { team: 'blue' }, description: 'mirror of 10.20.0.9 and 10.10.1.1' }),
    };
    return (isPostgres ? ['data', 'data6'] : ['prod']).map((network) => ({ ...vm, network }));
  });
  await client.allocations.bulk({ requests: requests.flat() });
  await client.allocations.create({ network: 'prod', ip: '10.10.7.9', hostname: 'web-balancer' });
}
