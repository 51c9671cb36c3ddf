import type { Draw } from '../draw.ts';
import type { Json } from '../node.ts';
import { limitedToken } from './allocations.ts';
import { api, type Operation, type Told } from './operation.ts';

function addressesOf({ vm_id, nics }: Json): Told[] {
  return nics
    .flatMap(({ addresses }: Json) => addresses)
    .map(({ ip, vrf, expires_at, allocation_id: id }: Json) => ({ ip, vrf, vm_id, expires_at, id }));
}

const releasedOf = (vm_id: string) => (body: Json) => body.released.map(({ ip }: Json) => ({ ip, vm_id }));

function nics(draw: Draw, vm: string) {
  return (draw.chance('nic') ? [0, 1] : [0]).map((index) => {
    const network = draw.network();
    return {
      name: `eth${index}`,
      mac: draw.mac(vm, index),
      networks: [draw.name(network), ...(draw.maybe('detail', ['fd00:1::/124']) ?? [])],
      ips: draw.chance(0.3) ? draw.maybe('ip', [draw.ip(network)]) : undefined,
    };
  });
}

export const VMS: readonly Operation[] = [
  api('PUT /vms/{vm_id}', 3, (draw) => {
    const vm = draw.vm();
    return {
      path: [vm],
      body: {
        nics: nics(draw, vm).map((nic) => ({ ...nic, mac: draw.maybe('mac', nic.mac) })),
        ttl: draw.ttl(),
        ...draw.maybe('host', { host: draw.host(), ...draw.pick([{}, { force: true }, { migrating: true }]) }),
      },
      token: limitedToken(draw),
      onlyOf: vm,
      granted: addressesOf,
      released: releasedOf(vm),
    };
  }),
  api('DELETE /vms/{vm_id}', 2, (draw) => {
    const vm = draw.vm();
    return { path: [vm], query: { all_vrfs: draw.maybe(0.5, true) }, onlyOf: vm, released: addressesOf };
  }),
];

/** What agents send. An agent has a token with the name of its host. */
export const HOSTS: readonly Operation[] = [
  api('PUT /hosts/{host}', 4, async (draw) => {
    const host = draw.host();
    const vm = await draw.read(`/api/v1/hosts/${host}/vms/${draw.vm()}`);
    const bindings = draw.world.networks.slice(0, draw.pick([1, 2, 2, 3])).map(({ id }) => ({ networks: [id] }));
    return { path: [host], token: host, body: { bindings, confirmed: vm?.held.map(({ id }: Json) => id) } };
  }),
  api('PUT /hosts/{host}/vms/{vm_id}', 8, (draw) => {
    const [host, vm] = [draw.host(), draw.vm()];
    const reason = draw.pick(['start', 'start', 'migrate', 'attach', 'recover']);
    return {
      path: [host, vm],
      token: draw.maybe(0.5, host),
      body: { reason, nics: nics(draw, vm), force: draw.maybe(0.3, true) },
      granted: (body) => addressesOf(body.vm),
    };
  }),
  api('PATCH /hosts/{host}/vms/{vm_id}', 3, (draw) => ({
    path: [draw.host(), draw.vm()],
    body: draw.pick([{ migration: 'completed' }, { migration: 'aborted' }, { renew: true }, { hostname: 'delta' }]),
  })),
  api('DELETE /hosts/{host}/vms/{vm_id}', 3, (draw) => {
    const [host, vm] = [draw.host(), draw.vm()];
    return { path: [host, vm], token: host, query: { mac: draw.maybe(0.3, draw.mac(vm)) }, onlyOf: vm };
  }),
  api('POST /hosts/{host}/declare-dead', 0.7, (draw) => ({ path: [draw.host()], query: { force: draw.chance(0.8) } })),
  api('DELETE /hosts/{host}', 0.7, (draw) => ({ path: [draw.host()] })),
];
