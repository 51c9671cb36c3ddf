import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { vlanOf } from '../../../src/cli/setup/proxmox/links.ts';

describe('the VLAN that setup proxmox is asked for', () => {
  const link = (name: string, more = {}) => ({ name, isBridge: false, isVlanAware: false, addresses: [], ...more });
  const vlan = (name: string, parent: string, id: number, bridge?: string) =>
    link(name, { vlan: { parent, id }, bridge });
  const links = [
    link('vmbr0', { isBridge: true, isVlanAware: true }),
    ...['vmbr1', 'vmbr1v30', 'office'].map((name) => link(name, { isBridge: true })),
    link('eth0', { bridge: 'vmbr0' }),
    vlan('vmbr0.20', 'vmbr0', 20),
    vlan('vlan21', 'vmbr0', 21),
    vlan('vmbr0.22', 'vmbr0', 22, 'office'),
    vlan('vmbr1.20', 'vmbr1', 20),
    vlan('eth0.20', 'eth0', 20),
    vlan('eth1.30', 'eth1', 30, 'vmbr1v30'),
  ];

  it("setup proxmox finds a VLAN interface's bridge and tag, whatever the interface is named", () => {
    for (const [name, tag] of Object.entries({ 'vmbr0.20': 20, vlan21: 21, office: 22 })) {
      assert.deepEqual(vlanOf(links, name), { bridge: 'vmbr0', tag });
    }
    assert.deepEqual(vlanOf(links, 'vmbr1v30'), { bridge: 'vmbr1', tag: 30 });
    for (const name of ['vmbr0', 'eth0', 'typo']) assert.equal(vlanOf(links, name), undefined);
  });

  it('setup proxmox rejects a VLAN interface that does not exist, or that guests with that VLAN tag would not reach', () => {
    assert.throws(() => vlanOf(links, 'vmbr0.30'), /does not exist/);
    assert.throws(() => vlanOf(links, 'vmbr0v20'), /must be vmbr0\.20/);
    assert.throws(() => vlanOf(links, 'vmbr1.20'), /must be vmbr1v20/);
    assert.throws(() => vlanOf(links, 'eth0.20'), /is a VLAN of eth0/);
    assert.throws(() => vlanOf(links, 'vmbr0.22'), /Give office the address/);
  });
});
