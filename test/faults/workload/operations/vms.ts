import { type Draw, HOSTS as HOST_NAMES } from '../draw.ts';
import type { Json } from '../node.ts';
import { limitedToken } from './allocations.ts';
import { api, type Operation, type Told } from './operation.ts';

function addressesOf({ vm_id, nics }: Json): Told[] {
  return nics
    .flatMap(({ addresses }: Json) => addresses)
    .map(({ ip, vrf, expires_at, allocation_id: id }: Json) => ({ ip, vrf, vm_id, expires_at, id }));
}

const releasedOf = (vm_id: string) => (body: Json) => body.released.map(({ ip }: Json) => ({ ip, vm_id }));

const instance = (draw: Draw) => draw.maybe(0.4, draw.pick(['old', 'new']));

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

/** The MACs of addresses that are imported without a VM. */
const SHEET_MACS = ['52:54:00:00:09:01', '52:54:00:00:09:02'];

export const VMS: readonly Operation[] = [
  api('POST /import', 2, (draw) => {
    const network = draw.world.networks[0]!;
    const row = {
      hostname: draw.vm(),
      network: network.id,
      ip: draw.ip(network, 2 + draw.below(12)),
      mac: draw.pick(SHEET_MACS),
    };
    return { body: { allocations: [row] } };
  }),
  api('PUT /vms/{vm_id}', 3, (draw) => {
    const vm = draw.vm();
    return {
      path: [vm],
      query: { instance: instance(draw) },
      body: {
        nics: nics(draw, vm).map((nic) => ({
          ...nic,
          mac: draw.maybe('mac', nic.mac),
          primary: draw.maybe(0.2, true),
        })),
        ttl: draw.ttl(),
        replace: draw.maybe(0.5, true),
        ...draw.maybe('host', { host: draw.host(), ...draw.pick([{}, { force: true }, { migrating: true }]) }),
      },
      token: limitedToken(draw),
      onlyOf: vm,
      granted: addressesOf,
      released: releasedOf(vm),
    };
  }),
  api('PUT /vms/{vm_id}', 2, (draw) => {
    const vm = draw.vm();
    const network = draw.name();
    const nic_changes = draw.pick<object>([
      { set: nics(draw, vm).slice(-1) },
      { set: [{ networks: [network] }] },
      { set: [{ remove_networks: [network] }] },
      { remove: [draw.pick(['eth0', 'eth1'])] },
    ]);
    return {
      path: [vm],
      body: { nic_changes, replace: draw.maybe(0.2, true) },
      token: limitedToken(draw),
      onlyOf: vm,
      granted: addressesOf,
      released: releasedOf(vm),
    };
  }),
  // A VM with a description moves from one network to another.
  api('PUT /vms/{vm_id}', 3, async (draw) => {
    const description = (await draw.read('/api/v1/vms/mover'))?.nics ? undefined : 'Shop';
    const body = { description, nics: [{ name: 'eth0', networks: [draw.pick(draw.world.networks).id] }] };
    return { path: ['mover'], onlyOf: 'mover', body, granted: addressesOf, released: releasedOf('mover') };
  }),
  api('PATCH /vms/{vm_id}', 1, (draw) => {
    const vm = draw.vm();
    const body = { aliases: draw.maybe(0.7, ['www']) ?? null, ptr: draw.maybe(0.3, 'mx.example.org') };
    return { path: [vm], onlyOf: vm, body, token: limitedToken(draw) };
  }),
  api('POST /vms/{vm_id}/replace-addresses', 4, async (draw) => {
    const network = draw.network();
    const vm = (await draw.listed(`/api/v1/vms?network=${network.id}`))?.vm_id ?? draw.vm();
    return {
      path: [vm],
      onlyOf: vm,
      body: { ips: [draw.ip(network), ...(draw.maybe(0.2, [draw.ip()]) ?? [])], nic: draw.maybe(0.2, 'eth0') },
      token: limitedToken(draw),
      granted: addressesOf,
      released: releasedOf(vm),
    };
  }),
  api('POST /allocations/{id}/replace-address', 4, async (draw) => {
    const listed: Json[] = (await draw.read('/api/v1/allocations')) ?? [];
    const device = listed.find(({ vm_id }) => vm_id === null && draw.chance(0.7));
    return {
      path: [device?.id ?? draw.allocation()],
      body: draw.chance(0.7)
        ? { ip: draw.ip(), outside_ranges: draw.world.profile.hasRanges, in_reservation: draw.chance(0.5) }
        : { network: draw.name() },
      granted: (body) => [body],
    };
  }),
  api('POST /vms/{vm_id}/move', 1, (draw) => ({
    path: [draw.vm()],
    body: { host: draw.host(), from: draw.maybe(0.3, draw.host()), force: draw.chance(0.5) },
    onlyOf: 'no VM',
    granted: addressesOf,
  })),
  api('POST /vms/{vm_id}/restore', 2, (draw) => ({
    path: [draw.vm()],
    token: limitedToken(draw),
    onlyOf: 'no VM',
    granted: addressesOf,
  })),
  api('POST /vms/{vm_id}/restore', 4, async (draw) => {
    const release = await draw.listed('/api/v1/allocations?status=released&limit=20', ({ vm_id }) => vm_id);
    const query = { ips: release?.ip, vrf: release?.vrf };
    return { path: [release?.vm_id], query, onlyOf: 'no VM', granted: addressesOf };
  }),
  api('DELETE /vms/{vm_id}', 2, (draw) => {
    const vm = draw.vm();
    const query = { all_vrfs: draw.maybe(0.5, true), instance: instance(draw) };
    return { path: [vm], query, onlyOf: vm, released: addressesOf };
  }),
];

/** The headers of an agent. Some requests come from one of two machines that have the same host name. */
function identity(draw: Draw): Record<string, string> {
  const machine = draw.chance(0.4) && { 'x-machine': draw.pick(['dmi:11111111', 'dmi:22222222']) };
  return { 'x-agent-version': '2', ...machine };
}

/** The headers of a request about a VM: none, as from a user's own agent, or those with the epoch that the agent has read. */
async function headersOf(draw: Draw, host: string, vm: string): Promise<Record<string, string>> {
  if (draw.chance(0.5)) return {};
  const view = await draw.read(`/api/v1/hosts/${host}/vms/${vm}`);
  return { ...identity(draw), 'x-epoch': String(view?.epoch ?? 0) };
}

const domainId = (digit: number) => `d0000000-0000-4000-8000-00000000000${digit}`;

/** The ID under which an agent reports a VM. If that is the UUID of a domain, the service may link the two. */
function guestId(draw: Draw, vm = draw.vm()): string {
  const { vms, hasDomains } = draw.world.profile;
  if (!draw.chance(hasDomains ? 0.95 : 0.1)) return vm;
  return domainId(draw.chance(0.9) ? vms.indexOf(vm) : 9);
}

/** The NICs that a user has entered for a VM, or any if there are none. */
async function enteredNics(draw: Draw, vm: string) {
  const entered: Json[] = (await draw.read(`/api/v1/vms/${vm}`))?.nics.filter(({ mac }: Json) => mac) ?? [];
  if (entered.length === 0) return nics(draw, vm);
  return entered.map(({ mac, addresses }) => ({ mac, networks: [addresses[0].network_id] }));
}

/** A container with a static address. No other operation uses its ID, name, or MAC. */
function staticGuest(draw: Draw, host: string) {
  const number = draw.pick([1, 2]);
  const addresses = [{ vrf: 'default', ip: draw.ip(draw.world.networks[0]), mac: `52:54:00:00:08:0${number}` }];
  const vm_id = `c0000000-0000-4000-8000-00000000000${number}`;
  return { vm_id, vmid: `20${number}`, kind: 'container', name: `ct${number}`, host, addresses };
}

/** A Proxmox clone, and the MAC of the declared VM with its name. No other operation uses these IDs or MACs. */
const CLONE = {
  vm_id: 'c0000000-0000-4000-8000-000000000003',
  vmid: '203',
  kind: 'VM',
  name: 'clone',
  host: HOST_NAMES[0],
};
const CLONE_MAC = '52:54:00:00:07:01';
const DECLARED_MAC = '52:54:00:00:07:02';

async function declaredIps(draw: Draw): Promise<string[]> {
  const vm = await draw.read(`/api/v1/vms/${CLONE.name}`);
  return vm?.nics[0].addresses.slice(0, 1).map(({ ip }: Json) => ip) ?? [];
}

/** What agents send. An agent has a token with the name of its host. */
export const HOSTS: readonly Operation[] = [
  api('PUT /hosts/{host}', 4, async (draw) => {
    const host = draw.host();
    const vm = await draw.read(`/api/v1/hosts/${host}/vms/${guestId(draw)}`);
    const bindings = draw.world.networks.slice(0, draw.pick([1, 2, 2, 3])).map(({ id }) => ({ networks: [id] }));
    const ids: string[] = vm?.held.map(({ id }: Json) => id) ?? [];
    const kept = ids.map((id) => ({ id, by: draw.pick(['running', 'saved', 'snapshot']) }));
    const missing = draw.maybe(0.1, [{ vm_id: draw.vm(), remedy: 'Delete it' }]);
    const addresses = draw.maybe(0.3, [draw.ip(), draw.ip()]);
    const subnets = draw.world.networks.map(({ vrf, cidr }) => ({
      vrf,
      cidr,
      needs: draw.maybe(0.2, ['restart']) ?? [],
    }));
    const inventory = draw.maybe(0.4, draw.chance(0.8) ? [staticGuest(draw, host)] : []);
    const body = {
      bindings,
      subnets,
      addresses,
      missing,
      inventory,
      ...(draw.chance(0.8) ? { confirmed: ids } : { kept }),
    };
    return { path: [host], token: host, headers: identity(draw), body };
  }),
  api('PUT /hosts/{host}/vms/{vm_id}', 8, async (draw) => {
    const host = draw.host();
    const entered = draw.vm();
    const vm = guestId(draw, entered);
    const reason = draw.pick(['start', 'start', 'migrate', 'attach', 'recover', 'link']);
    return {
      path: [host, vm],
      token: draw.maybe(0.5, host),
      headers: await headersOf(draw, host, vm),
      body: {
        reason,
        nics: vm === entered ? nics(draw, vm) : await enteredNics(draw, entered),
        force: draw.maybe(0.3, true),
      },
      granted: (body) => addressesOf(body.vm),
    };
  }),
  // A domain starts with the MAC of an address that has no VM.
  api('PUT /hosts/{host}/vms/{vm_id}', 2, async (draw) => {
    const host = draw.host();
    const vm = domainId(draw.below(10));
    const { id } = draw.world.networks[0]!;
    const mac = draw.pick(SHEET_MACS);
    if (!(await draw.listed(`/api/v1/allocations?mac=${mac}`))) return undefined;
    const body = { reason: 'start', nics: [{ mac, networks: [id] }] };
    const headers = await headersOf(draw, host, vm);
    return { path: [host, vm], token: draw.maybe(0.5, host), headers, body, granted: ({ vm }) => addressesOf(vm) };
  }),
  // A container starts with a static address, which its host may or may not have reported.
  api('PUT /hosts/{host}/vms/{vm_id}', 1, async (draw) => {
    const host = draw.host();
    const { vm_id, addresses } = staticGuest(draw, host);
    const nics = addresses.map(({ mac, ip }) => ({ mac, networks: [draw.world.networks[0]!.id], ips: [ip] }));
    const headers = await headersOf(draw, host, vm_id);
    const body = { reason: 'start', nics };
    return { path: [host, vm_id], token: host, headers, body, granted: ({ vm }) => addressesOf(vm) };
  }),
  api('PUT /vms/{vm_id}', 3, async (draw) => {
    if ((await declaredIps(draw)).length > 0) return undefined;
    const body = { nics: [{ name: 'eth0', mac: DECLARED_MAC, networks: [draw.world.networks[0]!.id] }] };
    return { path: [CLONE.name], body, granted: addressesOf };
  }),
  // A node reports the clone with the declared address, before or after the clone's first start.
  api('PUT /hosts/{host}', 3, async (draw) => {
    const addresses = (await declaredIps(draw)).map((ip) => ({ vrf: 'default', ip, mac: CLONE_MAC }));
    if (addresses.length === 0) return undefined;
    const bindings = draw.world.networks.slice(0, 2).map(({ id }) => ({ networks: [id] }));
    return { path: [CLONE.host], token: CLONE.host, body: { bindings, inventory: [{ ...CLONE, addresses }] } };
  }),
  // The clone starts as it was made, and then with the MAC or the address of the declared VM, which replaces its first address.
  api('PUT /hosts/{host}/vms/{vm_id}', 5, async (draw) => {
    const { host, vm_id } = CLONE;
    const isServed = (await draw.read(`/api/v1/hosts/${host}/vms/${vm_id}`))?.vm.nics.length > 0;
    const ips = await declaredIps(draw);
    const nic = isServed && ips.length > 0 ? draw.pick([{ mac: DECLARED_MAC }, { ips }]) : {};
    const body = { reason: 'start', nics: [{ mac: CLONE_MAC, networks: [draw.world.networks[0]!.id], ...nic }] };
    const headers = await headersOf(draw, host, vm_id);
    return { path: [host, vm_id], token: host, headers, body, granted: ({ vm }) => addressesOf(vm) };
  }),
  api('PATCH /hosts/{host}/vms/{vm_id}', 3, async (draw) => {
    const host = draw.host();
    const vm = guestId(draw);
    const network = draw.network();
    const body = draw.pick([
      { migration: 'completed' },
      { migration: 'aborted' },
      { renew: true },
      { hostname: 'delta' },
      // The service accepts this only after a restore, so here it must refuse it and change nothing.
      { hold: [{ vrf: network.vrf, ip: draw.ip(network) }] },
    ]);
    return { path: [host, vm], headers: await headersOf(draw, host, vm), body };
  }),
  api('DELETE /hosts/{host}/vms/{vm_id}', 3, async (draw) => {
    const host = draw.host();
    const entered = draw.vm();
    const vm = guestId(draw, entered);
    const headers = await headersOf(draw, host, vm);
    return { path: [host, vm], token: host, headers, query: { mac: draw.maybe(0.3, draw.mac(entered)) }, onlyOf: vm };
  }),
  api('POST /hosts/{host}/sightings', 2, (draw) => {
    const host = draw.host();
    const network = draw.network();
    const guest = () => ({ vrf: network.vrf, mac: `52:54:00:00:99:0${draw.pick([1, 2])}` });
    const device = () => ({ ...guest(), ip: draw.ip(network) });
    const body = { seen: [{ ...device(), source: 'neighbor', age: 0 }], gone: [device(), device()], guests: [guest()] };
    return { path: [host], token: host, body };
  }),
  api('POST /hosts/{host}/guests', 1, (draw) => {
    const host = draw.host();
    const network = draw.network();
    const vm_id = draw.vm();
    const addresses = [{ vrf: network.vrf, ip: draw.ip(network), mac: draw.mac(vm_id), guest: 'stopped' }];
    return { path: [host], token: host, body: { addresses, refusals: [{ vm_id, macs: [], text: 'refused', age: 1 }] } };
  }),
  api('POST /hosts/{host}/forced-starts', 1, (draw) => {
    const host = draw.host();
    const network = draw.network();
    const vm_id = draw.vm();
    const addresses = [{ vrf: network.vrf, ip: draw.ip(network) }];
    return { path: [host], token: host, body: { vm_id, macs: [draw.mac(vm_id)], addresses, age: 60 } };
  }),
  api('POST /hosts/{host}/declare-dead', 0.7, (draw) => ({ path: [draw.host()], query: { force: draw.chance(0.8) } })),
  api('POST /resume', 0.3, (draw) => ({ query: { host: draw.host() } })),
  api('POST /hosts/{host}/replace', 2, async (draw) => {
    const cloned = await draw.listed('/api/v1/hosts', ({ problems }) => problems.length > 0);
    return { path: [cloned?.name ?? draw.host()], query: { force: draw.chance(0.8) } };
  }),
  api('PUT /fenced-groups/{group}', 2, async (draw) => {
    const first = await draw.listed('/api/v1/hosts', () => true);
    const second = await draw.listed('/api/v1/hosts', ({ name }) => name !== first?.name);
    const hosts = [first, second].map((host) => host?.name ?? draw.host());
    return { path: ['ha'], body: { hosts, vms: draw.chance(0.8) ? [draw.vm()] : [] } };
  }),
  api('DELETE /fenced-groups/{group}', 0.7, () => ({ path: ['ha'] })),
  api('PUT /filter-exemptions/{vm_id}', 1, (draw) => ({ path: [draw.vm()] })),
  api('DELETE /filter-exemptions/{vm_id}', 0.7, async (draw) => ({
    path: [(await draw.listed('/api/v1/filter-exemptions', () => true))?.vm_id ?? draw.vm()],
  })),
  api('DELETE /hosts/{host}', 0.7, (draw) => ({ path: [draw.host()] })),
];
