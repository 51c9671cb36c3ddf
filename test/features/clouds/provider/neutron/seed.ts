import type { Resource } from '../../../../../src/features/observed/resource.ts';
import { type Located, resourcesOf } from '../reading.ts';
import type { OpenStack } from './openstack.ts';

export interface Seeded {
  /** Ids of projects. `infra` has an external network and a shared one; `shop` uses both, and has more than a page of its own. */
  readonly projects: { readonly infra: string; readonly shop: string; readonly lab: string };
  readonly infra: Located;
  readonly shop: Located;
  readonly lab: Located;
}

const VM = '5b6f1f0e-0000-4000-8000-000000000001';

/** Fills Neutron, and returns what a provider should find in the region One. */
export async function seed(site: OpenStack): Promise<Seeded> {
  const project = (name: string) => site.create(site.keystone, 'project', { name });
  const projects = { infra: await project('infra'), shop: await project('shop'), lab: await project('lab') };
  const found: Record<keyof typeof projects, Resource[]> = { infra: [], shop: [], lab: [] };
  type Owner = keyof typeof projects;
  const create = (owner: Owner, kind: string, members: object) =>
    site.create(site.neutron, kind, { project_id: projects[owner], ...members });
  const network = async (owner: Owner, name: string, members = {}) => {
    const id = await create(owner, 'network', { name, ...members });
    found[owner].push({ kind: 'network', id, name, cidrs: [] });
    return id;
  };
  const subnet = async (owner: Owner, network_id: string, cidr: string, gateway: string | null, members = {}) => {
    const ip_version = cidr.includes(':') ? 6 : 4;
    const id = await create(owner, 'subnet', { network_id, cidr, ip_version, gateway_ip: gateway, ...members });
    found[owner].push({ kind: 'subnet', id, network: network_id, cidrs: [cidr], ...(gateway && { gateway }) });
    return { network: network_id, subnet: id };
  };
  const network_account = `openstack:${projects.infra}`;

  const external = await subnet(
    'infra',
    await network('infra', 'public', { 'router:external': true }),
    '203.0.113.0/24',
    '203.0.113.1',
  );
  const shared = await subnet('infra', await network('infra', 'shared', { shared: true }), '10.0.0.0/24', '10.0.0.1');
  const six = await subnet('infra', shared.network, 'fd00:0:0:1::/64', null, { project_id: projects.lab });
  await subnet('lab', await network('lab', 'bench'), '10.1.0.0/24', '10.1.0.1');
  for (let at = 0; at < 3; at++) {
    await subnet('shop', await network('shop', `shop-${at}`), `10.1.${at}.0/24`, `10.1.${at}.1`);
  }

  const tagged = await create('shop', 'network', {});
  await site.send('PUT', `${site.neutron}/networks/${tagged}/tags`, { tags: ['env=a=b', 'legacy'] });
  found.shop.push({ kind: 'network', id: tagged, tags: { env: 'a=b', legacy: '' }, cidrs: [] });

  const mac = 'fa:16:3e:00:00:0a';
  const port = await create('shop', 'port', {
    name: 'web',
    network_id: shared.network,
    mac_address: mac.toUpperCase(),
    device_owner: 'compute:nova',
    device_id: VM,
    fixed_ips: [{ ip_address: '10.0.0.5' }, { ip_address: 'FD00:0:0:1:0::5' }],
  });
  const ofVm = { kind: 'address', name: 'web', source: 'interface', mac, vm: VM, network_account } as const;
  found.shop.push({ ...ofVm, ...shared, id: `${port}/10.0.0.5`, ip: '10.0.0.5' });
  found.shop.push({ ...ofVm, ...six, id: `${port}/fd00:0:0:1::5`, ip: 'fd00:0:0:1::5' });

  const spare = {
    network_id: shared.network,
    mac_address: 'fa:16:3e:00:00:0b',
    fixed_ips: [{ ip_address: '10.0.0.6' }],
  };
  const id = `${await create('infra', 'port', spare)}/10.0.0.6`;
  found.infra.push({ kind: 'address', id, ip: '10.0.0.6', source: 'static', ...shared, mac: spare.mac_address });

  const floating = await create('shop', 'floatingip', {
    floating_network_id: external.network,
    floating_ip_address: '203.0.113.9',
  });
  found.shop.push({
    kind: 'address',
    id: floating,
    ip: '203.0.113.9',
    source: 'static',
    network: external.network,
    network_account,
  });

  const external_gateway_info = { network_id: external.network, external_fixed_ips: [{ ip_address: '203.0.113.2' }] };
  const router = await create('shop', 'router', { external_gateway_info });
  const response = await site.send('GET', `${site.neutron}/ports?device_id=${router}`);
  for (const each of ((await response.json()) as { ports: { id: string; mac_address: string }[] }).ports) {
    const ip = '203.0.113.2';
    found.infra.push({
      kind: 'address',
      id: `${each.id}/${ip}`,
      ip,
      source: 'interface',
      ...external,
      mac: each.mac_address,
    });
  }

  const located = (owner: Owner) => ({
    account: `openstack:${projects[owner]}`,
    region: 'One',
    resources: resourcesOf([{ resources: found[owner] }]),
  });
  return { projects, infra: located('infra'), shop: located('shop'), lab: located('lab') };
}
