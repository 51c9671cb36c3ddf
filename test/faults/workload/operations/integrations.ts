import { cniBody, cniResultOf } from '../../../support/cni-body.ts';
import { CIDRS, type Draw, prefixLengthOf } from '../draw.ts';
import type { Json } from '../node.ts';
import { type Operation, other, type Request, type Told } from './operation.ts';

// The APIs that imitate other products.

const withoutLength = (address: string) => address.replace(/\/\d+$/, '');

function cni(draw: Draw, container: string, config: object = {}): Request {
  return {
    headers: {
      'cni-host': draw.host(),
      'cni-containerid': container,
      'cni-ifname': draw.maybe('nic', 'eth1') ?? 'eth0',
    },
    body: cniBody({ cniVersion: '1.1.0', name: 'pods', ipam: { network: draw.name() }, ...config }),
  };
}

function grantedTo(vm_id: string) {
  return (text: string) =>
    (cniResultOf(text).ips ?? []).map(({ address }: Json) => ({ ip: withoutLength(address), vm_id }));
}

/** Multus passes the MAC of a KubeVirt guest only to ADD. */
function launcher(draw: Draw, args = ''): Request {
  const pod = draw.pick(['aaaaa', 'bbbbb']);
  const request = cni(draw, pod);
  const all = `K8S_POD_NAMESPACE=shop;K8S_POD_NAME=virt-launcher-web-${pod}${args}`;
  return { ...request, headers: { ...request.headers, 'cni-args': all } };
}

const GUEST_MAC = '52:54:00:00:ff:01';
const GUEST = `shop.${GUEST_MAC}`;

export const CNI: readonly Operation[] = [
  other('POST /cni/v2/ADD', 1.5, (draw) => ({
    ...launcher(draw, `;MAC=${GUEST_MAC}`),
    granted: grantedTo(GUEST),
  })),
  other('POST /cni/v2/DEL', 1.5, (draw) => ({ ...launcher(draw), onlyOf: GUEST })),
  other('POST /cni/v2/ADD', 6, (draw) => {
    const vm_id = draw.vm();
    const network = draw.network();
    return {
      ...cni(draw, vm_id, {
        ipam: { network: network.id },
        runtimeConfig: draw.maybe(0.2, { ips: [draw.ip(network)] }),
      }),
      granted: grantedTo(vm_id),
    };
  }),
  other('POST /cni/v2/DEL', 4, (draw) => {
    const vm = draw.vm();
    return { ...cni(draw, vm), onlyOf: vm };
  }),
  other('POST /cni/v2/GC', 1, (draw) => {
    const valid = draw.maybe(0.8, [{ containerID: draw.vm(), ifname: 'eth0' }]);
    return cni(draw, '', { 'cni.dev/valid-attachments': valid ?? null });
  }),
  other('POST /cni/v2/CHECK', 1, (draw) => cni(draw, draw.vm())),
  other('POST /cni/v2/STATUS', 0.3, (draw) => cni(draw, '')),
];

const IPAM = '/netbox/api/ipam';

const anyOf = async (draw: Draw, list: string) => [(await draw.listed(`${IPAM}/${list}/`, isWorthTrying(draw)))?.id];
/** Only addresses that were added through this API can be changed through it. */
const isWorthTrying = (draw: Draw) => (entry: Json) =>
  !entry.address || entry.dns_name === 'netbox' || draw.chance(0.1);
const described = (draw: Draw) => ({ dns_name: 'netbox', description: draw.maybe(0.6, `mac:${draw.mac()}`) });
const netboxAddresses = (body: Json): Told[] =>
  [body || []].flat().map(({ address }) => ({ ip: withoutLength(address) }));

const available = (list: string) => async (draw: Draw) => ({
  path: await anyOf(draw, list),
  body: draw.chance(0.7) ? described(draw) : draw.some(3, () => described(draw)),
  granted: netboxAddresses,
});
const update = async (draw: Draw) => ({
  path: await anyOf(draw, 'ip-addresses'),
  body: { ...described(draw), status: draw.pick(['active', 'reserved']) },
});
const changePrefix = async (draw: Draw) => ({
  path: await anyOf(draw, 'prefixes'),
  body: { status: draw.chance(0.2) ? 'deprecated' : 'active' },
});

export const NETBOX: readonly Operation[] = [
  other(`POST ${IPAM}/prefixes`, 2, (draw) => ({ body: { prefix: draw.pick(CIDRS), description: 'netbox' } })),
  other(`DELETE ${IPAM}/prefixes/{id}`, 2, async (draw) => {
    // Only prefixes that were added through this API can be deleted through it.
    const isWanted = ({ description }: Json) => description === 'netbox' || draw.chance(0.1);
    return { path: [(await draw.listed(`${IPAM}/prefixes/`, isWanted))?.id] };
  }),
  other(`PATCH ${IPAM}/prefixes/{id}`, 0.5, changePrefix),
  other(`PUT ${IPAM}/prefixes/{id}`, 0.5, changePrefix),
  other(`POST ${IPAM}/prefixes/{id}/available-prefixes`, 1, async (draw) => ({
    path: [(await draw.listed(`${IPAM}/prefixes/?status=container`, () => true))?.id],
    body: { prefix_length: draw.pick([28, 29]), description: 'netbox' },
  })),
  other(`POST ${IPAM}/prefixes/{id}/available-ips`, 3, available('prefixes')),
  other(`POST ${IPAM}/ip-ranges`, 1, (draw) => {
    const network = draw.anyNetwork();
    const [start_address, end_address] = [5, 6].map((at) => `${draw.ip(network, at)}/${prefixLengthOf(network)}`);
    return { body: { start_address, end_address } };
  }),
  other(`DELETE ${IPAM}/ip-ranges/{id}`, 0.7, async (draw) => ({ path: await anyOf(draw, 'ip-ranges') })),
  other(`POST ${IPAM}/ip-ranges/{id}/available-ips`, 2, available('ip-ranges')),
  other(`POST ${IPAM}/ip-addresses`, 3, (draw) => {
    const network = draw.network();
    const address = `${draw.ip(network)}/${prefixLengthOf(network)}`;
    if (draw.chance(0.1)) return { body: { address, description: 'gateway' } };
    return { body: { address, ...described(draw) }, granted: netboxAddresses };
  }),
  other(`PATCH ${IPAM}/ip-addresses/{id}`, 1.5, update),
  other(`PUT ${IPAM}/ip-addresses/{id}`, 1, update),
  other(`DELETE ${IPAM}/ip-addresses/{id}`, 2, async (draw) => ({ path: await anyOf(draw, 'ip-addresses') })),
];

/** Each cluster has a token with its name. */
export const CLUSTERS = ['east', 'west'];
const MEMBERSHIP = '/ovn/v1/networks/{network}/clusters/{cluster}';
const SUBNET = { cidr: '10.5.0.0/29' };

function member(draw: Draw, ...rest: string[]): Request {
  const cluster = draw.pick(CLUSTERS);
  return { path: ['overlay', cluster, ...rest], token: cluster };
}

const workload = (draw: Draw) => draw.pick(['pod-1', 'pod-2', 'pod-3']);

export const OVN: readonly Operation[] = [
  other(`PUT ${MEMBERSHIP}`, 3, (draw) => ({ ...member(draw), body: { subnets: [SUBNET.cidr, 'fd00:5::/125'] } })),
  other(`DELETE ${MEMBERSHIP}`, 1, (draw) => member(draw)),
  other(`POST ${MEMBERSHIP}/allocations`, 6, (draw) => ({
    ...member(draw),
    body: {
      workload_id: workload(draw),
      owner: draw.maybe(0.5, draw.pick(['vm-a', 'vm-b'])),
      requested_ips: draw.maybe(0.3, [draw.ip(SUBNET)]),
    },
    granted: ({ ips }) => ips.map((address: string) => ({ ip: withoutLength(address) })),
  })),
  other(`DELETE ${MEMBERSHIP}/allocations/{workload}`, 3, (draw) => member(draw, workload(draw))),
];
