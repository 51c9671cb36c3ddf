// What a release is asked to store, and the questions whose answers must never change.
import assert from 'node:assert/strict';
import { hookBody } from '../../support/hook-body.ts';

type Json = Record<string, unknown>;

const YEAR = 31_536_000;
const UUID = '0b2f4a0e-1c5d-4e7a-9f3b-6d8c2e1a7b90';
export const PIN = { ip: '10.14.0.77', mac: '52:54:00:00:0e:01' };

export async function call(url: string, method: string, path: string, body?: object) {
  const response = await fetch(`${url}/api/v1${path}`, {
    method,
    headers: { 'X-Actor': 'ops', ...(body && { 'Content-Type': 'application/json' }) },
    body: body ? JSON.stringify(body) : null,
  });
  const text = await response.text();
  return { status: response.status, body: (text === '' ? {} : JSON.parse(text)) as Json };
}

/** Makes every kind of change that the first release knows, and some that only earlier or later releases accept. */
export async function fill(url: string): Promise<void> {
  const must = async (method: string, path: string, body?: object) => {
    const answer = await call(url, method, path, body);
    assert.ok(answer.status < 300, `${method} ${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  };
  const allocate = async (body: object) => String((await must('POST', '/allocations', body)).id);
  const release = (id: string) => must('POST', `/allocations/${id}/release`);

  for (const vm_id of ['vm-1', 'vm-2', 'vm-3']) await must('POST', '/ip/allocate', { vm_id, hostname: vm_id });
  await must('DELETE', '/ip/release/vm-2');

  const memory = { cooldown_seconds: YEAR, sticky_seconds: YEAR, strategy: 'lowest' };
  await must('POST', '/networks', { name: 'web', cidr: '10.1.0.0/25', gateway: '10.1.0.1', ...memory });
  await must('PATCH', '/networks/web', { cidr: '10.1.0.0/24', description: 'Büro "1"', excluded: ['10.1.0.200/29'] });
  await must('POST', '/networks/web/reservations', { range: '10.1.0.10-10.1.0.20', reason: 'printers' });
  await must('POST', '/networks/web/reservations', { range: '10.1.0.30', reason: 'mail', vm_id: 'mail' });
  const { id } = await must('POST', '/networks/web/reservations', { range: '10.1.0.40', reason: 'mistake' });
  await must('DELETE', `/networks/web/reservations/${String(id)}`);
  const edited = await allocate({ network: 'web', vm_id: 'web-1', mac: 'auto', tags: ['a', 'b'] });
  await must('PATCH', `/allocations/${edited}`, { hostname: 'shop', description: 'edited' });
  await allocate({ network: 'web', vm_id: 'web-1', nic: 'eth1' });
  await allocate({ network: 'web', count: 4, description: 'a range without a VM' });
  const leased = await allocate({ network: 'web', vm_id: 'leased', ttl: YEAR });
  await must('POST', `/allocations/${leased}/renew`, { ttl: 2 * YEAR });
  await release(await allocate({ network: 'web', vm_id: 'returning', ip: '10.1.0.100' }));

  await must('POST', '/networks', { name: 'v6', cidr: 'fd00:1::/48', sticky_seconds: 0 });
  await allocate({ network: 'v6', vm_id: 'router', prefix_length: 64 });
  await release(await allocate({ network: 'v6', vm_id: 'first', ip: 'fd00:1:0:9::5' }));
  await allocate({ network: 'v6', vm_id: 'second', ip: 'fd00:1:0:9::5' });
  const requests = ['bulk-1', 'bulk-2'].map((vm_id) => ({ network: 'v6', vm_id }));
  await must('POST', '/allocations/bulk', { requests, atomic: true });

  await must('POST', '/networks', { name: 'gone', cidr: '10.2.0.0/24' });
  await release(await allocate({ network: 'gone', vm_id: 'vm-1' }));
  await must('DELETE', '/networks/gone');
  await must('POST', '/networks', { name: 'drained', cidr: '10.3.0.0/24' });
  await allocate({ network: 'drained', vm_id: 'last' });
  await must('PATCH', '/networks/drained', { drain: true });

  // Only the first release accepts a loopback network, and tells the two spellings of a UUID apart.
  await call(url, 'POST', '/networks', { name: 'loopback', cidr: '127.8.0.0/24' });
  await call(url, 'POST', '/allocations', { network: 'loopback', vm_id: 'local' });
  for (const vm_id of [UUID, UUID.toUpperCase()]) await allocate({ network: 'web', vm_id });

  if ((await call(url, 'GET', '/plans')).status === 404) return;
  await must('POST', '/networks', { name: 'site', cidr: '10.8.0.0/16', vrf: 'blue', kind: 'container' });
  await must('POST', '/networks/site/children', { name: 'blue-web', prefix_length: 24 });
  await allocate({ network: 'blue-web', vm_id: 'blue-1' });

  if ((await call(url, 'GET', '/hosts')).status === 404) return;
  await must('POST', '/networks', { name: 'lan', cidr: '10.9.0.0/24', strategy: 'lowest', unique_mac: true });
  await must('PUT', '/hosts/hv1', { bindings: [{ networks: ['lan'] }] });
  for (const [index, vm] of ['served', 'held'].entries()) {
    const nics = [{ mac: `52:54:00:00:09:0${index}`, networks: ['lan'] }];
    await must('PUT', `/hosts/hv1/vms/${vm}`, { reason: 'start', nics });
  }
  await must('DELETE', '/vms/held');

  if ((await call(url, 'GET', '/vms/served/why')).status === 404) return;
  // Release 8ca1b2e1 stores the following in labels, and in the wording of reservations.
  const guest = { gateway: 'first', domain: 'vm.test', ntp_servers: ['192.0.2.123'] };
  await must('POST', '/networks', { name: 'back', cidr: '10.10.0.0/24', ...guest });
  const nics = [
    { name: 'eth0', networks: ['web'], ips: ['10.1.0.50'] },
    { name: 'eth1', networks: ['back'], primary: true },
  ];
  await must('PUT', '/vms/declared?instance=new', { nics, hostname: 'db', aliases: ['sql'] });
  nics[0] = { name: 'eth0', networks: ['web'], ips: ['10.1.0.51'] };
  await must('PUT', '/vms/declared?instance=new', { nics, replace: true });
  await must('POST', '/networks', { name: 'grown', cidr: '10.11.0.0/24', gateway: 'first', unique_mac: true });
  await must('PUT', '/hosts/hv2', { bindings: [{ networks: ['grown'] }], addresses: ['10.11.0.9'] });
  const nic = { mac: '52:54:00:00:0b:01', networks: ['grown'] };
  await must('PUT', '/vms/entered', { nics: [{ name: 'eth0', ...nic }] });
  await must('PUT', `/hosts/hv2/vms/${UUID.replace('0b2f', '1c3a')}`, { reason: 'start', nics: [nic] });
  await must('PATCH', '/networks/grown', { cidr: '10.11.0.0/23' });

  if ((await call(url, 'GET', '/fenced-groups')).status === 404) return;
  await must('PATCH', '/networks/back', { gateway: '10.10.0.254' });
  await must('PUT', '/fenced-groups/ha', { hosts: ['hv1', 'hv2'], vms: ['served'] });
  await must('PUT', '/filter-exemptions/served');
  const addresses = [{ vrf: 'default', ip: '10.9.0.1' }];
  await must('POST', '/hosts/hv2/forced-starts', { vm_id: 'forced', macs: [], addresses, age: 0 });
  const place = { vrf: 'default', mac: '52:54:00:00:0b:02' };
  await must('PUT', '/hosts/pve1', {
    bindings: [{ networks: ['grown'] }],
    peers: ['pve1', 'pve2'],
    inventory: [
      {
        vm_id: 'static',
        vmid: '100',
        kind: 'VM',
        name: 'static',
        host: 'pve1',
        addresses: [{ ...place, ip: '10.11.0.50' }],
      },
    ],
    filter: [{ vm_id: 'static', kind: 'address', ...place, ip: '10.11.0.51', blocked: true }],
  });

  // Releases before 0.4.0 refuse this filter.
  if ((await call(url, 'GET', '/allocations?lifetime=run')).status !== 200) return;
  await must('POST', '/networks', { name: 'micro', cidr: '10.12.0.0/24', subnet_length: 30 });
  for (const lifetime of ['run', 'kept']) {
    await must('POST', '/ip/allocate', {
      network: 'micro',
      vm_id: `micro-${lifetime}`,
      mac: 'auto',
      host: 'hv3',
      lifetime,
    });
  }
  await must('POST', '/networks', {
    name: 'shared',
    cidr: '10.13.0.0/24',
    ranges: ['10.13.0.100-10.13.0.199'],
    unique_mac: true,
  });
  await allocate({ network: 'shared', vm_id: 'outside', ip: '10.13.0.37', outside_ranges: true });
  const settings = [{ binding: 0, filter: 'report', keep_dhcp: true }];
  await must('PUT', '/hosts/hv4', { bindings: [{ networks: ['shared'] }], settings });

  if (String((await must('GET', '/health')).version).startsWith('0.4.')) return;
  await must('POST', '/networks', { name: 'pinned', cidr: '10.14.0.0/24', unique_mac: true });
  const pins = [{ binding: 0, addresses: [PIN] }];
  await must('PUT', '/hosts/hv5', { bindings: [{ networks: ['pinned'] }], pins });

  if ((await call(url, 'GET', '/hypervisors')).status === 404) return;
  await must('POST', '/networks', { name: 'hooked', cidr: '10.15.0.0/24' });
  assert.match(await startWithHook(url, 'hv6', 'running'), /^ippool ok/);
  assert.match(await startWithHook(url, 'hv7', 'orphan'), /^ippool ok/);
  await must('POST', '/hosts/hv7/declare-dead?force=true');
  const problem = { problems: ['It fails'], problem_details: [{ kind: 'vm', vm_id: 'served' }] };
  await must('PUT', '/hosts/hv4', { bindings: [{ networks: ['shared'] }], settings, ...problem, defined: ['served'] });
}

/** Returns the answer to a start by vm-hook.sh. */
export async function startWithHook(url: string, host: string, vm_id: string, networks = 'hooked'): Promise<string> {
  const body = hookBody({ host, vm_id, mac: '', networks });
  return (await fetch(`${url}/api/v1/hook/start`, { method: 'POST', body })).text();
}

/** The answers of a server, by path. */
export type Answers = Record<string, unknown>;

export async function questionsFor(url: string): Promise<string[]> {
  const networks = (await ask(url, '/networks')) as { id: string; name: string; kind?: string }[];
  const ips = ['172.16.0.2', '10.1.0.2', '10.1.0.5', '10.1.0.100', '10.2.0.1', 'fd00:1:0:9::5'];
  return [
    '/networks',
    '/allocations',
    '/ip/allocations',
    '/audit',
    ...networks
      .filter(({ kind }) => kind !== 'container')
      .flatMap(({ id }) => [`/networks/${id}/stats`, `/networks/${id}/reservations`]),
    ...(networks.some(({ name }) => name === 'grown') ? ['/vms/declared', '/vms/entered'] : []),
    ...((await call(url, 'GET', '/fenced-groups')).status === 404 ? [] : ['/fenced-groups', '/filter-exemptions']),
    ...ips.map((ip) => `/history?ip=${ip}`),
    ...['vm-1', 'vm-2', 'leased', 'returning'].map((vm) => `/history?vm_id=${vm}`),
  ];
}

export async function answersOf(url: string, paths: readonly string[]): Promise<Answers> {
  const answers: Answers = {};
  for (const path of paths) answers[path] = await ask(url, path);
  return answers;
}

async function ask(url: string, path: string): Promise<unknown> {
  if (path !== '/audit') {
    const { status, body } = await call(url, 'GET', path);
    assert.equal(status, 200, path);
    // Each process searches for free addresses from a place of its own.
    return path.endsWith('/stats') ? { ...body, last_allocated: undefined } : body;
  }
  // In lines, `details` is an object in every release. An ID is a position in one store.
  const response = await fetch(`${url}/api/v1/audit`, { headers: { Accept: 'application/x-ndjson' } });
  const lines = (await response.text()).trim().split('\n');
  return lines.map((line) => ({ ...(JSON.parse(line) as Json), id: undefined }));
}
