import type { Client } from '../../src/client/client.ts';

/** A VM of the sample with two NICs. */
export const MAIL = { id: '6f1c2a90-3b7d-4e15-9c48-d2a07be5f301', name: 'mail' } as const;

/** Adds two networks, three hypervisors with an agent, and VMs that are known by UUID, as those of libvirt are. */
export async function addVms(client: Client): Promise<void> {
  const site = { site: 'ams1', gateway: 'first', domain: 'ams1.example.net' };
  const description = 'VMs of the libvirt cluster';
  await client.networks.add({
    cidr: '10.70.0.0/24',
    name: 'servers',
    unique_mac: true,
    vlan: 70,
    description,
    dns_servers: ['10.70.0.2'],
    ...site,
  });
  await client.networks.add({
    cidr: '10.70.1.0/24',
    name: 'storage',
    unique_mac: true,
    vlan: 71,
    site: 'ams1',
    mtu: 9000,
  });
  const bindings = [{ networks: ['servers'] }, { networks: ['storage'] }];
  for (const host of ['hv-1', 'hv-2']) await client.hosts.report(host, { bindings });
  await client.hosts.report('hv-3', { bindings, problems: ['dnsmasq is not running on br0: start the network'] });
  const names = [MAIL.name, 'git', 'wiki', 'ci-runner-1', 'ci-runner-2', 'monitoring'];
  for (const [index, hostname] of names.entries()) {
    const nics = (index === 0 ? ['servers', 'storage'] : ['servers']).map((network, nic) => ({
      name: `eth${nic}`,
      networks: [network],
      mac: `52:54:00:7a:0${nic}:1${index}`,
    }));
    await client.vms.set(`${(index + 6).toString(16)}${MAIL.id.slice(1)}`, {
      hostname,
      host: `hv-${(index % 3) + 1}`,
      nics,
    });
  }
  await client.networks.reserve('servers', { range: '10.70.0.240/29', reason: 'Load balancers' });
}
