import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withVlan } from '../../../src/cli/setup/proxmox/links.ts';

describe('the VLAN that setup proxmox is asked for', () => {
  const link = (name: string, more = {}) => ({ name, isBridge: false, isVlanAware: false, addresses: [], ...more });
  const links = [
    link('vmbr0', { isBridge: true, isVlanAware: true }),
    link('vmbr1', { isBridge: true }),
    ...['vmbr0.20', 'vmbr1.20', 'eth0', 'eth0.20'].map((name) => link(name)),
  ];
  const isServable = (wanted: string) => withVlan(links, wanted).find(({ name }) => name === wanted)?.isBridge;

  it('is an interface on a VLAN-aware bridge, and not one on a port', () => {
    assert.deepEqual([isServable('vmbr0.20'), isServable('eth0.20')], [true, false]);
  });

  it('must exist, and fit the kind of its bridge', () => {
    assert.throws(() => isServable('vmbr0.30'), /does not exist/);
    assert.throws(() => isServable('vmbr0v20'), /must be vmbr0\.20/);
    assert.throws(() => isServable('vmbr1.20'), /must be vmbr1v20/);
  });
});
