import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Vm } from '../../../../src/api/schemas/vms.ts';
import { assertError } from '../../../support/error-response.ts';
import { MAC, nic, OTHER_MAC, startVmSite } from './site.ts';

const eth0 = nic('eth0', { mac: MAC });
const eth1 = nic('eth1', { networks: ['wan'], mac: OTHER_MAC });

/** The primary NIC, followed by the networks of all addresses that are marked. */
const primaryOf = ({ nics }: Vm) => [
  ...nics.filter(({ primary }) => primary).map(({ name }) => name),
  ...nics.flatMap(({ addresses }) => addresses.filter(({ primary }) => primary).map(({ network }) => network)),
];

describe('the primary NIC', () => {
  it("a VM's primary NIC stays the same until a PUT of the VM chooses another NIC, or none", async () => {
    const { declare } = await startVmSite();
    const steps = [
      [[eth0, eth1], []],
      [
        [eth0, { ...eth1, primary: true }],
        ['eth1', '10.2.0.0/24'],
      ],
      [
        [eth0, eth1],
        ['eth1', '10.2.0.0/24'],
      ],
      [
        [eth0, { ...eth1, name: 'public' }],
        ['public', '10.2.0.0/24'],
      ],
      [
        [eth0, { ...eth1, networks: ['lan6'] }],
        ['eth1', 'fd00:1::/64'],
      ],
      [
        [{ ...eth0, primary: true }, eth1],
        ['eth0', '10.1.0.0/24'],
      ],
      [[{ ...eth0, primary: false }, eth1], []],
    ] as const;
    for (const [nics, expected] of steps) assert.deepEqual(primaryOf(await declare('web1', [...nics])), expected);
  });

  it('a primary NIC in several networks takes its gateway from the network in primary_networks', async () => {
    const { declare } = await startVmSite();
    const both = async (more: object) =>
      primaryOf(await declare('web1', [nic('eth0', { networks: ['lan', 'wan'], ...more })]));
    assert.deepEqual(await both({ primary_networks: ['10.2.0.0/24'] }), ['eth0', '10.2.0.0/24']);
    assert.deepEqual(await both({ primary: true }), ['eth0', '10.2.0.0/24']);
    assert.deepEqual(await both({ primary_networks: [] }), ['eth0', '10.1.0.0/24', '10.2.0.0/24']);
  });

  it("if a PUT of a VM replaces the network that provides the VM's default gateway, the replacement network provides the gateway", async () => {
    const { add, declare } = await startVmSite();
    await add('10.3.0.0/24', { name: 'wan2', gateway: 'first' });
    await declare('web1', [nic('eth0', { networks: ['lan', 'wan'], primary_networks: ['wan'] })]);
    const exchanged = await declare('web1', [nic('eth0', { networks: ['lan', 'wan2'] })]);
    assert.deepEqual(primaryOf(exchanged), ['eth0', '10.3.0.0/24']);
    const extended = nic('eth0', { networks: ['lan', 'wan2', 'wan'], ips: ['10.3.0.50'] });
    assert.deepEqual(primaryOf(await declare('web1', [extended], { replace: true })), ['eth0', '10.3.0.0/24']);
  });

  it("a VM's primary NIC stays primary when renamed, but a second NIC does not become primary by receiving the primary NIC's address", async () => {
    const { declare, patch, vm } = await startVmSite();
    const { nics } = await declare('web1', [eth0, { ...eth1, primary: true }]);
    const path = `/allocations/${nics[1]!.addresses[0]!.allocation_id}`;
    await patch(path, { vm_id: 'web1', nic: 'public' });
    assert.deepEqual(primaryOf(await vm('web1')), ['public', '10.2.0.0/24']);
    await patch(path, { vm_id: 'web1', nic: 'eth0', mac: MAC });
    assert.deepEqual(primaryOf(await vm('web1')), []);
  });

  it("an address that is reassigned to another VM does not make that VM's NIC primary", async () => {
    const { declare, patch, vm } = await startVmSite();
    const { nics } = await declare('web1', [{ ...eth0, primary: true }]);
    await patch(`/allocations/${nics[0]!.addresses[0]!.allocation_id}`, { vm_id: 'web2', force: true });
    assert.deepEqual(primaryOf(await vm('web2')), []);
  });

  it('PUT of a VM is refused if the default route is assigned to two NICs, to a network that the NIC is not in, or to a network without a gateway', async () => {
    const { put, add } = await startVmSite();
    await add('10.3.0.0/24', { name: 'storage', gateway: 'none' });
    const refused = async (field: string, ...nics: object[]) =>
      assertError(await put('web1', { nics }), 400, 'invalid_request', field);
    await refused('nics[1].primary', { ...eth0, primary: true }, { ...eth1, primary_networks: ['wan'] });
    for (const more of [
      { primary_networks: ['wan'] },
      { primary_networks: ['lan'], primary: false },
      { primary_networks: ['storage'], networks: ['storage'] },
    ]) {
      await refused('nics[0].primary_networks', { ...eth0, ...more });
    }
  });
});
