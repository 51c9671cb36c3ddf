import { type Draw, prefixLengthOf } from '../draw.ts';
import type { Json } from '../node.ts';
import { UUID } from '../profile.ts';
import { api, type Operation, type Told } from './operation.ts';

/** A token with a quota, or of a tenant that has one. */
export const limitedToken = (draw: Draw) => draw.maybe('token', draw.pick(['limited', 'of-tenant']));

/** The body of an allocation, which is also a line of a bulk and a row of an import. */
function allocation(draw: Draw, network = draw.network()) {
  const vm_id = draw.chance('ownerless') ? undefined : draw.vm();
  const ip = draw.maybe('ip', draw.ip(network));
  const floating = vm_id && ip ? draw.maybe('floating', true) : undefined;
  const size = draw.pick([{ count: 2 }, { prefix_length: network.cidr.includes(':') ? 127 : 31 }]);
  return {
    network: draw.name(network),
    vm_id,
    ip: floating && draw.chance(0.8) ? draw.lastIp(network) : ip,
    nic: floating ? draw.pick(['vip', 'vip', 'vip2']) : vm_id && draw.maybe('nic', 'eth1'),
    floating,
    outside_ranges: ip && draw.world.profile.hasRanges,
    ttl: vm_id || draw.chance(0.2) ? draw.ttl() : undefined,
    mac: draw.maybe('mac', draw.pick(['auto', draw.mac(vm_id)])),
    host: vm_id && draw.maybe('host', draw.host()),
    hostname: draw.maybe('detail', draw.pick(['alpha', 'beta'])),
    ...(!ip && draw.maybe('range', size)),
  };
}

/** Other ways to say where an address comes from. */
function placement(draw: Draw) {
  return draw.pick([
    { network: undefined, ip: undefined, floating: undefined, select: { family: 4 } },
    { network: undefined, ip: undefined, floating: undefined, networks: [draw.name(), draw.name(draw.anyNetwork())] },
    { claim: true },
    { wait: 1 },
    { pool: 'small' },
    { migrating: true, host: draw.host() },
  ]);
}

const allocationsIn = (body: Json): Told[] => body.addresses ?? [body].flat();
const sidecar = ({ ip, vm_id }: Json): Told => ({ ip, vm_id: vm_id || null });

export const ALLOCATIONS: readonly Operation[] = [
  api('POST /ip/allocate', 6, (draw) => ({
    query: { network: draw.name() },
    body: {
      vm_id: draw.vm(),
      host: draw.maybe('host', draw.host()),
      ...draw.maybe(
        'detail',
        draw.pick([{ networks: [draw.name(), draw.name()] }, { hostname: 'alpha' }, { wait: 1 }]),
      ),
      ip: draw.maybe('ip', draw.ip()),
      mac: draw.maybe('mac', draw.pick(['auto', draw.mac()])),
      ...draw.maybe('host', { lifetime: draw.pick(['run', 'kept']), take_over: draw.chance(0.5) }),
    },
    token: limitedToken(draw),
    granted: (body) => allocationsIn(body).map(sidecar),
  })),
  api('POST /ip/allocate', 3, (draw) => ({
    body: { vm_id: draw.vm(), network: draw.name() },
    granted: (body) => [sidecar(body)],
  })),
  api('DELETE /ip/release/{vm_id}', 8, (draw) => {
    const vm = draw.vm();
    return {
      path: [vm],
      query: {
        network: draw.maybe(0.7, draw.pick(['*', draw.name()])),
        host: draw.maybe('host', draw.host()),
        if_lifetime: draw.maybe(0.1, 'run'),
      },
      token: limitedToken(draw),
      onlyOf: vm,
      released: (body) => (body.released ?? [body]).map(({ ip }: Json) => ({ ip, vm_id: vm })),
    };
  }),
  api('DELETE /ip/release-by-ip/{ip}', 4, (draw) => ({ path: [draw.ip()], released: (body) => [sidecar(body)] })),
  api('POST /allocations', 24, (draw) => ({
    body: { ...allocation(draw), ...draw.maybe('detail', placement(draw)) },
    headers: { ...draw.maybe('detail', { 'idempotency-key': draw.pick(['key-1', 'key-2']) }) },
    token: limitedToken(draw),
    granted: allocationsIn,
  })),
  // A device or a VM asks for an address in a reservation, which may end meanwhile.
  api('POST /allocations', 8, async (draw) => {
    const network = draw.network();
    const ip = (await draw.listed(`/api/v1/networks/${network.id}/reservations`))?.range.split(/[-/]/)[0];
    const body = { ...allocation(draw, network), count: undefined, prefix_length: undefined, ip };
    return ip && { body: { ...body, in_reservation: draw.chance(0.8) }, granted: allocationsIn };
  }),
  api('POST /allocations/bulk', 8, (draw) => ({
    body: { atomic: draw.chance(0.3), requests: draw.some(5, () => allocation(draw)) },
    token: limitedToken(draw),
    granted: ({ results }) => results.flatMap((line: Json) => line.allocation ?? []),
  })),
  api('PATCH /allocations/{id}', 10, (draw) => ({
    path: [draw.allocation()],
    body: draw.chance(0.75)
      ? { vm_id: draw.vm(), nic: draw.maybe('nic', 'eth1'), force: draw.chance(0.5) }
      : draw.pick([
          { hostname: 'gamma' },
          { mac: draw.mac() },
          { mac: null },
          { tags: ['blue'] },
          { expires_at: null },
          { ttl: draw.ttl() },
        ]),
    token: limitedToken(draw),
    granted: (body) => [body],
  })),
  // A user writes on an address, preferably a declared one, which the next declaration may move.
  api('PATCH /allocations/{id}', 5, async (draw) => ({
    path: [(await draw.listed('/api/v1/allocations?label=ippool/nic'))?.id ?? draw.allocation()],
    body: draw.pick([
      { description: 'Shop', tags: ['green'] },
      { label_changes: { [draw.pick(['team', 'env'])]: draw.pick(['a', 'b', null]) } },
    ]),
  })),
  api('POST /allocations/{id}/renew', 3, (draw) => ({
    path: [draw.allocation()],
    body: { ttl: draw.maybe(0.7, draw.pick([1, 2])) },
    granted: (body) => [body],
  })),
  api('POST /allocations/{id}/release', 4, (draw) => ({ path: [draw.allocation()], token: limitedToken(draw) })),
  api('POST /reconcile', 4, (draw) => ({
    body: {
      live: draw.some(3, () => draw.vm()),
      network: draw.maybe(0.3, draw.name()),
      grace_seconds: draw.pick([0, 0, 1]),
      dry_run: draw.chance(0.5),
      force: draw.chance(0.8),
      ...draw.maybe('host', { host: draw.host(), allow_empty: draw.chance(0.5) }),
    },
  })),
  // The timer of an orchestrator, whose host may also have the VMs of an agent, of vm-run.sh, and of CNI.
  api('POST /reconcile', 4, (draw) => {
    const entry = () =>
      draw.chance(0.5) ? draw.vm() : { vm_id: draw.vm(), ip: draw.ip(draw.network()), running: draw.chance(0.5) };
    const host = draw.host();
    const live = draw.chance(0.4) ? [] : draw.some(3, entry);
    return {
      body: { host, live, complete: true, allow_empty: true, grace_seconds: draw.pick([0, 0, 1]), dry_run: false },
      token: draw.maybe(0.2, host),
      granted: ({ restored }) => restored,
      released: ({ missing }) => missing.filter(({ released }: Json) => released).map(sidecar),
    };
  }),
  api('POST /reconcile/offer', 2, (draw) => {
    const host = draw.host();
    const allocations = draw.some(3, () => ({ vm_id: draw.vm(), ip: draw.ip(draw.network()) }));
    return { body: { host, allocations }, token: draw.maybe(0.2, host), granted: ({ restored }) => restored };
  }),
  api('POST /import', 5, (draw) => {
    const added = draw.maybe('detail', { id: '10.3.0.0/29', cidr: '10.3.0.0/29', vrf: 'default' });
    const rows = draw.some(4, () => {
      const row = allocation(draw, added);
      return row.ip && draw.chance(0.5) ? { ...row, network: undefined } : row;
    });
    const named = rows.flatMap(({ ip, vm_id }) => (ip && vm_id ? [{ ip, vm_id }] : []));
    return {
      body: { networks: added && [{ cidr: added.cidr }], allocations: rows, in_reservation: draw.maybe(0.2, true) },
      granted: ({ refused, left_out }) => (refused.length + left_out.length === 0 ? named : []),
    };
  }),
  // Rows for one NIC, which name it and its network in different ways.
  api('POST /import', 1.5, (draw) => {
    const network = draw.network();
    const nic = draw.maybe(0.6, draw.pick(['eth2', 'eth3']));
    const allocations = draw.some(5, () => ({
      vm_id: draw.pick([UUID, UUID.toUpperCase()]),
      nic,
      network: draw.maybe(0.5, network.id),
      ip: draw.ip(network, 2 + draw.below(28)),
    }));
    return { body: { allocations } };
  }),
  // Restores an export, which other clients have made out of date by then.
  api('POST /import', 1, async (draw) => {
    const body = await draw.read(`/api/v1/export?network=${draw.network().id}`);
    return body && { body };
  }),
  api('POST /networks/{network}/reservations', 1.5, (draw) => {
    const network = draw.network();
    const range = draw.pick([
      draw.ip(network),
      draw.range(network),
      `${draw.ip(network, 0)}/${prefixLengthOf(network) + 2}`,
    ]);
    return {
      path: [draw.name(network)],
      body: { range, reason: 'kept', vm_id: draw.maybe(0.5, draw.vm()), ttl: draw.maybe(0.7, 1) },
    };
  }),
  api('DELETE /networks/{network}/reservations/{reservation}', 1.5, async (draw) => {
    const { id } = draw.network();
    return { path: [id, (await draw.listed(`/api/v1/networks/${id}/reservations`))?.id] };
  }),
];
