import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Vm } from '../../../../src/api/schemas/vms.ts';
import { MAC, nic, OTHER_MAC, startVmSite } from './site.ts';

const NEW_MAC = '52:54:00:00:00:09';

const nicsOf = ({ nics }: Vm) => nics.map(({ mac, addresses }) => [mac, ...addresses.map(({ ip }) => ip)]);
const idsOf = ({ nics }: Vm) => nics.flatMap(({ addresses }) => addresses.map(({ allocation_id }) => allocation_id));

/** A hook has made the VM `web`, with a dual-stack NIC and a second NIC. Neither has a name. */
async function start() {
  const site = await startVmSite();
  const web = { vm_id: 'web', host: 'hv1' };
  await site.give({ ...web, network: 'lan', ip: '10.1.0.5', mac: MAC });
  await site.give({ ...web, network: 'lan6', ip: 'fd00:1::5', mac: MAC });
  await site.give({ ...web, network: 'wan', ip: '10.2.0.5', mac: OTHER_MAC });
  return site;
}

const EDIT = {
  hostname: 'shop',
  description: 'The shop',
  aliases: ['www'],
  host: 'hv2',
  from: 'hv1',
  force: true,
  nic_edits: [{ nic: '10.1.0.5', mac: NEW_MAC, ips: ['10.1.0.50'] }],
};

describe('editing a VM in place', () => {
  it('one PATCH changes the names, the host, the MAC of a whole NIC, and an address, and can be repeated', async () => {
    const { patch, vm } = await start();
    const request = { ...EDIT, expected: { allocations: idsOf(await vm('web')), hosts: ['hv1'] } };
    const { status, text } = await patch('/vms/web', request);
    assert.equal(status, 200, text);

    const edited = await vm('web');
    assert.deepEqual(nicsOf(edited), [
      [NEW_MAC, '10.1.0.50', 'fd00:1::5'],
      [OTHER_MAC, '10.2.0.5'],
    ]);
    assert.deepEqual(
      [edited.hostname, edited.description, edited.aliases, edited.host],
      ['shop', 'The shop', ['www'], 'hv2'],
    );

    assert.equal((await patch('/vms/web', request)).status, 200);
    assert.deepEqual(await vm('web'), edited);
  });

  it('a PATCH changes nothing if any part of it is refused', async () => {
    const { patch, vm, give, declare } = await start();
    await give({ network: 'lan', vm_id: 'other', ip: '10.1.0.60' });
    await declare('two', [nic('eth0', { mac: '52:54:00:00:01:00' }), nic('eth1', { mac: '52:54:00:00:01:01' })]);
    const before = [await vm('web'), await vm('two')];

    for (const [id, change, code, field] of [
      ['web', { nic_edits: [{ nic: MAC, mac: NEW_MAC, ips: ['10.1.0.60'] }] }, 'address_taken', 'ip'],
      ['web', { nic_edits: [{ mac: NEW_MAC }] }, 'invalid_request', 'nic_edits[0].nic'],
      ['web', { nic_edits: [{ nic: 'eth7', mac: NEW_MAC }] }, 'invalid_request', 'nic_edits[0].nic'],
      ['web', { nic_edits: [{ nic: MAC, mac: 'none' }] }, 'invalid_request', 'nic_edits[0].mac'],
      ['web', { host: 'hv2' }, 'host_mismatch', 'force'],
      ['web', { force: true }, 'invalid_request', 'force'],
      ['web', { expected: { allocations: idsOf(before[0]) } }, 'precondition_failed', 'expected'],
      [
        'web',
        { expected: { allocations: idsOf(before[0]).slice(1), hosts: ['hv1'] } },
        'precondition_failed',
        'expected',
      ],
      ['two', { nic_edits: [{ nic: 'eth0', mac: '52:54:00:00:01:01' }] }, 'invalid_request', 'nic_edits[0].mac'],
      [
        'two',
        { nic_edits: ['eth0', 'eth1'].map((name) => ({ nic: name, ips: ['10.1.0.70'] })) },
        'invalid_request',
        'nic_edits[1].ips',
      ],
    ] as const) {
      const { body } = await patch(`/vms/${id}`, { description: 'changed', ...change });
      assert.deepEqual([body.code, body.details.field], [code, field], JSON.stringify(change));
    }
    assert.deepEqual([await vm('web'), await vm('two')], before);
  });

  it('a PUT that expects no VM can be repeated, but neither changes an existing VM nor passes its dry run', async () => {
    const { put } = await startVmSite();
    const request = { nics: [nic('eth0', { mac: 'auto' })], ttl: 60, expected: { allocations: [] } };
    assert.equal((await put('web', request)).status, 201);
    assert.equal((await put('web', request)).status, 200);
    assert.equal((await put('web?dry_run=true', request)).status, 412);
    assert.equal((await put('web', { ...request, hostname: 'other' })).status, 412);
  });
});

describe('making a router the gateway', () => {
  it('one PATCH turns the router into a reservation and sets the gateway, or does neither', async () => {
    const { patch, get, give } = await startVmSite();
    const { id } = await give({ network: 'wan', ip: '10.2.0.9', vm_id: 'fw', description: 'Firewall' });
    const far = await give({ network: 'wan', ip: '10.2.0.200' });
    const stateOf = async () => [
      (await get(`/allocations/${id}`)).body.status,
      (await get('/networks/wan')).body.gateway,
      (await get('/networks/wan/reservations')).body
        .filter(({ kind }) => kind === 'user')
        .map(({ range, reason, vm_id }) => [range, reason, vm_id]),
    ];
    const change = { gateway: '10.2.0.9', router: id };

    assert.equal((await patch('/networks/wan', { gateway: '10.2.0.9' })).body.details.router, id);
    assert.equal((await patch('/networks/wan', { ...change, router: far.id })).status, 409);
    assert.equal((await patch('/networks/wan', { ...change, cidr: '10.2.0.0/25' })).status, 409);
    assert.equal((await patch('/networks/wan', { router: id })).status, 400);
    assert.equal((await patch('/networks/wan', { ...change, dry_run: true })).body.gateway, '10.2.0.9');
    assert.deepEqual(await stateOf(), ['allocated', '10.2.0.1', []]);

    for (const attempt of ['first', 'repeated']) {
      assert.equal((await patch('/networks/wan', { ...change, cidr: '10.2.0.0/23' })).status, 200, attempt);
      assert.deepEqual(await stateOf(), ['released', '10.2.0.9', [['10.2.0.9', 'fw: Firewall', 'fw']]]);
    }
  });
});
