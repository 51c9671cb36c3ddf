// The APIs that imitate other products, which the OpenAPI document does not describe.
import { cniBody } from '../../support/cni-body.ts';
import { withServer } from './checkout.ts';
import { type Probe, probe } from './routes.ts';
import { schemaIn } from './schemas.ts';

const IPAM = '/netbox/api/ipam';

/** The status and the fields of the responses to real requests. */
export function netboxOf(root: string) {
  return withServer(root, ['--memory', '--netbox'], async ({ url }) => {
    await addNetwork(url, { cidr: '10.8.0.0/24', vrf: 'blue' });
    return probe(url, NETBOX_PROBES);
  });
}

/** The same for the routes that config/cni/ippool calls, with the schema of a network configuration. */
export async function cniOf(root: string) {
  const routes = await withServer(root, ['--memory'], async ({ url }) => {
    await addNetwork(url, { name: 'lan', cidr: '10.1.0.0/24', gateway: 'first', ...GUEST_SETTINGS });
    await addNetwork(url, { name: 'tiny', cidr: '10.2.0.0/30', gateway: 'first' });
    return probe(url, CNI_PROBES);
  });
  return { schema: await schemaIn(root, 'server/integration/cni/config.ts', 'CniConfig'), routes };
}

async function addNetwork(url: string, network: object): Promise<void> {
  const headers = { 'Content-Type': 'application/json' };
  const response = await fetch(`${url}/api/v1/networks`, { method: 'POST', headers, body: JSON.stringify(network) });
  if (!response.ok) throw new Error(await response.text());
}

/** A request for each filter, which finds at least one object. */
function filtered(list: string, filters: readonly string[]): Probe[] {
  return filters.map((filter) => [`GET ${IPAM}/${list}/?${filter}`]);
}

const NETBOX_PROBES: readonly Probe[] = [
  ['GET /netbox/api/'],
  ['GET /netbox/api/status/'],
  [`GET ${IPAM}/aggregates/`],
  [`GET ${IPAM}/vrfs/`, { defines: 'VRF' }],
  [`GET ${IPAM}/vrfs/$VRF/`],
  ...filtered('vrfs', ['name=blue', 'id=$VRF']),

  [`OPTIONS ${IPAM}/prefixes/`],
  [`POST ${IPAM}/prefixes/`, { json: { prefix: '10.1.0.0/24', description: 'lab' }, defines: 'PREFIX' }],
  [`POST ${IPAM}/prefixes/ without a prefix`, { json: {} }],
  [`POST ${IPAM}/prefixes/ for a container`, { json: { prefix: '10.2.0.0/16', status: 'container' }, defines: 'SITE' }],
  [`GET ${IPAM}/prefixes/`],
  [`GET ${IPAM}/prefixes/$PREFIX/`],
  [`PUT ${IPAM}/prefixes/$PREFIX/`, { json: { prefix: '10.1.0.0/24', description: 'old', status: 'active' } }],
  [`PATCH ${IPAM}/prefixes/$PREFIX/`, { json: { description: 'lab' } }],
  [`GET ${IPAM}/prefixes/$SITE/available-prefixes/`],
  [`POST ${IPAM}/prefixes/$SITE/available-prefixes/`, { json: { prefix_length: 24 }, defines: 'CHILD' }],
  ...filtered('prefixes', [
    'id=$PREFIX',
    'family=4',
    'vrf_id=$VRF',
    'mask_length=24',
    'prefix=10.1.0.0/24',
    'contains=10.1.0.5',
    'within=10.0.0.0/8',
    'within_include=10.1.0.0/24',
    'description=lab',
    'status=container',
    'q=lab',
    'limit=1&offset=1&ordering=prefix',
    'brief=1',
  ]),

  [`OPTIONS ${IPAM}/ip-ranges/`],
  [
    `POST ${IPAM}/ip-ranges/`,
    { json: { start_address: '10.1.0.100/24', end_address: '10.1.0.199/24' }, defines: 'RANGE' },
  ],
  [`GET ${IPAM}/ip-ranges/`],
  [`GET ${IPAM}/ip-ranges/$RANGE/`],
  [`GET ${IPAM}/ip-ranges/$RANGE/available-ips/`],
  [`POST ${IPAM}/ip-ranges/$RANGE/available-ips/`, { json: {}, defines: 'RANGED' }],
  ...filtered('ip-ranges', [
    'id=$RANGE',
    'family=4',
    'vrf_id=null',
    'start_address=10.1.0.100/24',
    'end_address=10.1.0.199/24',
  ]),

  [`GET ${IPAM}/prefixes/$PREFIX/available-ips/`],
  [`POST ${IPAM}/prefixes/$PREFIX/available-ips/`, { json: { description: 'one' } }],
  [`POST ${IPAM}/prefixes/$PREFIX/available-ips/ with a list`, { json: [{}, {}] }],
  [`OPTIONS ${IPAM}/ip-addresses/`],
  [`POST ${IPAM}/ip-addresses/`, { json: { address: '10.1.0.50/24', status: 'reserved' }, defines: 'ADDRESS' }],
  [`POST ${IPAM}/ip-addresses/ for a used address`, { json: { address: '10.1.0.50/24' } }],
  [`POST ${IPAM}/ip-addresses/ with a list`, { json: [{ address: '10.1.0.51/24' }, { address: '10.1.0.52/24' }] }],
  [`GET ${IPAM}/ip-addresses/`],
  [`GET ${IPAM}/ip-addresses/$ADDRESS/`],
  [`PUT ${IPAM}/ip-addresses/$ADDRESS/`, { json: { address: '10.1.0.50/24', status: 'active', role: 'vip' } }],
  [`PATCH ${IPAM}/ip-addresses/$ADDRESS/`, { json: { dns_name: 'web.vm.test', description: 'shop' } }],
  ...filtered('ip-addresses', [
    'id=$ADDRESS',
    'family=4',
    'vrf_id=null',
    'mask_length=24',
    'address=10.1.0.50',
    'parent=10.1.0.0/24',
    'dns_name=web.vm.test',
    'dns_name__ie=WEB.vm.test',
    'dns_name__ic=web',
    'description=shop',
    'description__ic=SHO',
    'status=active',
    'role=vip',
    'q=10.1.0.50',
    'fields=id,address',
  ]),

  [`DELETE ${IPAM}/ip-addresses/$ADDRESS/`],
  [`GET ${IPAM}/ip-addresses/$ADDRESS/ after its deletion`],
  [`DELETE ${IPAM}/ip-addresses/$RANGED/`],
  [`DELETE ${IPAM}/ip-ranges/$RANGE/`],
  [`DELETE ${IPAM}/prefixes/$CHILD/`],
];

const GUEST_SETTINGS = {
  dns_servers: ['10.1.0.53'],
  domain: 'vm.test',
  routes: [{ to: '10.9.0.0/16', via: '10.1.0.1' }],
};

/** @param title a command, and what sets this call apart */
function cni(title: string, { container = 'c1', args = '', network = 'lan', config = {} } = {}): Probe {
  const headers = { 'CNI-Host': 'hv1', 'CNI-ContainerID': container, 'CNI-Ifname': 'eth0', 'CNI-Args': args };
  const json = { cniVersion: '1.1.0', name: 'vms', ipam: { type: 'ippool', network }, ...config };
  return [`POST /cni/v2/${title}`, { headers, text: cniBody(json) }];
}

const CNI_PROBES: readonly Probe[] = [
  cni('STATUS'),
  cni('ADD'),
  ...['0.3.0', '0.3.1', '0.4.0', '1.0.0'].map((cniVersion) => cni(`ADD in ${cniVersion}`, { config: { cniVersion } })),
  cni('ADD in an unknown version', { config: { cniVersion: '0.0.1' } }),
  cni('ADD with an address', { container: 'c2', args: 'IP=10.1.0.9' }),
  cni('ADD with a used address', { container: 'c3', args: 'IP=10.1.0.9' }),
  cni('ADD without a container', { container: '' }),
  cni('ADD with a setting of host-local', { config: { ipam: { subnet: '10.1.0.0/24' } } }),
  cni('ADD in an unknown network', { container: 'c3', network: 'unknown' }),
  cni('ADD for the last address', { container: 'c4', network: 'tiny' }),
  cni('ADD in a full network', { container: 'c5', network: 'tiny' }),
  cni('STATUS of a full network', { network: 'tiny' }),
  cni('CHECK'),
  cni('CHECK with another result', { config: { prevResult: { ips: [{ address: '10.1.0.200/24' }] } } }),
  cni('DEL'),
  cni('DEL again'),
  cni('CHECK after DEL'),
  cni('GC', { config: { 'cni.dev/valid-attachments': [] } }),
  cni('CHECK after GC', { container: 'c2' }),
];
