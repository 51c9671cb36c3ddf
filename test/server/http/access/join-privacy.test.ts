import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { HIDDEN_VM } from '../../../../src/core/pool/owner/hidden-vm.ts';
import { parseJoinSecret } from '../../../../src/api/joining/join-secret.ts';
import { nodeFetch } from '../../../../src/client/node-fetch.ts';
import { newSecret } from '../../../../src/base/process/secret.ts';
import { startLan } from '../../../features/hypervisors/agent/service.ts';

const UUID = '0b5f3c1e-7d54-4a0e-9c1d-2f6e8a4b7c90';
const HELD_UUID = '7c90a4b7-7d54-4a0e-9c1d-2f6e80b5f3c1';
const MAC = '52:54:00:ab:cd:ef';
const SECRETS = new RegExp([UUID, HELD_UUID, MAC, 'payroll'].join('|'));
const RANGES = ['10.8.0.100-10.8.0.199'];
const ip = (number: number) => `10.8.0.${number}`;

/** hv1 serves the network `wide`, and has a VM at .100 with a second address at .101 and a reservation at .102. hv2 is joining. */
async function start(t: TestContext) {
  const { admin, url, clientWith } = await startLan(t);
  const network = 'wide';
  await admin.networks.add({ name: network, cidr: '10.8.0.0/24', ranges: RANGES, unique_mac: true });
  await admin.hosts.report('hv1', { bindings: [{ networks: [network] }] });
  const boot = (id: string, mac: string) =>
    admin.hosts.declareVm('hv1', id, { reason: 'start', hostname: 'payroll', nics: [{ mac, networks: [network] }] });
  await boot(UUID, MAC);
  await admin.allocations.create({ network, ip: ip(101), vm_id: UUID, nic: 'extra' });
  await admin.networks.reserve(network, { range: ip(102), vm_id: UUID, nic: 'later', reason: 'for payroll' });
  await boot(HELD_UUID, '52:54:00:00:00:02');
  await admin.vms.delete(HELD_UUID);
  await admin.allocations.create({ network, ip: ip(110), vm_id: 'imported', mac: '52:54:00:00:00:03' });
  await admin.allocations.create({ network, ip: ip(111), vm_id: 'own', host: 'hv2' });

  const { secret } = await admin.hosts.add('hv2', { networks: [network], urls: ['https://ippool.test'] });
  const setup_secret = newSecret();
  await clientWith(parseJoinSecret(secret).token).hosts.join('hv2', { host_secret: newSecret(), setup_secret });
  async function send(method: string, path: string, body?: object) {
    const headers = { Authorization: `Bearer ${setup_secret}`, 'Content-Type': 'application/json' };
    const response = await nodeFetch()(`${url}/api/v1${path}`, { method, headers, body: JSON.stringify(body) });
    return { status: response.status, text: `${await response.text()}${response.headers.get('warning') ?? ''}` };
  }
  const list = async (query = '') => JSON.parse((await send('GET', `/allocations?network=wide&${query}`)).text);
  return { admin, setup: clientWith(setup_secret), send, list };
}

describe('a join secret in a network that another host serves', () => {
  it('a hypervisor that is joining can see which addresses the VMs of other hosts use, but not which VMs they are', async (t) => {
    const { setup, list } = await start(t);
    const rows = await list();
    assert.deepEqual(
      rows.map((row) => [row.ip, row.vm_id, row.host]),
      [
        [ip(100), HIDDEN_VM, undefined],
        [ip(101), HIDDEN_VM, undefined],
        [ip(110), 'imported', undefined],
        [ip(111), 'own', 'hv2'],
      ],
    );
    const reservations = await setup.networks.reservations('wide');
    assert.deepEqual(
      reservations.map(({ range, vm_id }) => [range, vm_id]),
      [ip(102), ip(103)].map((range) => [range, HIDDEN_VM]),
    );
    assert.doesNotMatch(JSON.stringify([rows, reservations]), SECRETS);
  });

  it("a hypervisor that is joining can look up another host's VM only by giving both the VM's ID and its MAC", async (t) => {
    const { list } = await start(t);
    for (const query of [
      `vm_id=${UUID}`,
      'vm_id_prefix=0',
      `mac=${MAC}`,
      'hostname=payroll',
      'search=pay',
      'host=hv1',
    ]) {
      assert.deepEqual(await list(query), [], query);
    }
    assert.deepEqual(await list(`vm_id=${UUID}&mac=${MAC}&search=pay`), []);
    const [{ ip: address, vm_id, mac, host, hostname }] = await list(`vm_id=${UUID}&mac=${MAC}`);
    assert.deepEqual([address, vm_id, mac, host, hostname], [ip(100), UUID, MAC, 'hv1', '']);
  });

  it("the errors for a joining hypervisor's refused requests reveal nothing about the VMs of other hosts", async (t) => {
    const { send, list } = await start(t);
    const [{ id }, , , own] = await list();
    const network = 'wide';
    for (const [method, path, body] of [
      ['GET', '/allocations?all=true'],
      ['GET', '/allocations?status=released'],
      ['PATCH', `/allocations/${id}`, {}],
      ['PATCH', `/allocations/${id}?dry_run=true`, { vm_id: 'mine' }],
      ['PATCH', `/allocations/${own.id}`, { mac: MAC }],
      ['POST', `/allocations/${id}/release?host=hv2`],
      ...[100, 102, 103].map((number) => ['POST', '/allocations', { network, ip: ip(number), vm_id: 'mine' }]),
      ['POST', '/allocations', { network, ip: ip(120), vm_id: 'mine', mac: MAC }],
      ['POST', '/allocations', { network, vm_id: UUID, nic: 'eth0' }],
      ['POST', '/allocations', { networks: [network, network], vm_id: UUID, nic: 'eth0' }],
      ['POST', '/allocations', { select: { family: 4 }, vm_id: UUID, nic: 'eth0' }],
      ['POST', '/allocations', { network, ip: ip(100), vm_id: 'mine', claim: true }],
      ['POST', '/allocations', { network, ip: ip(101), vm_id: UUID, nic: 'extra', claim: true }],
      ...[100, 102, 103].map((number) => ['POST', '/networks/wide/reservations', { range: ip(number), reason: 'x' }]),
      ['PATCH', '/networks/wide', { gateway: ip(100) }],
      ['PATCH', '/networks/wide', { cidr: '10.8.0.0/28', ranges: [] }],
    ]) {
      const { status, text } = await send(method, path, body);
      const request = `${method} ${path} ${JSON.stringify(body)}: ${text}`;
      assert.ok([403, 409].includes(status), request);
      assert.doesNotMatch(text, SECRETS, request);
    }
  });

  it('a hypervisor that is joining may exclude only a few addresses from a network that another host uses', async (t) => {
    const { networks } = (await start(t)).setup;
    for (const change of [
      { excluded: ['10.8.0.120-10.8.0.199'] },
      { ranges: ['10.8.0.100-10.8.0.119'] },
      { pools: [{ name: 'existing-1', range: '10.8.0.120-10.8.0.199' }] },
      { ranges: ['10.8.0.100-10.8.0.209'], pools: [{ name: 'mine', range: '10.8.0.200-10.8.0.209' }] },
    ]) {
      await assert.rejects(networks.update('wide', change), { code: 'forbidden' }, JSON.stringify(change));
    }

    // The host's own addresses, and no more than a host usually has.
    const excluded = [120, 130, 140, 150, 160].map(ip);
    for (const count of [1, 4]) await networks.update('wide', { excluded: excluded.slice(0, count) });
    await assert.rejects(networks.update('wide', { excluded }), { code: 'forbidden' });
  });
});
