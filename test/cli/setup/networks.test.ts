import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { placeSegment } from '../../../src/cli/setup/networks.ts';

const CIDR = '192.168.122.0/24';
const NAT = { libvirt_network: 'nat', bridge: 'virbr0', is_local: true, networks: [{ cidr: CIDR, name: 'nat' }] };
const SHARED = { bridge: 'br0', is_local: false, networks: [{ cidr: CIDR }] };
const SITE = { host: 'hv2', isRemote: false, networks: [], vrf: undefined };

const network = (more = {}) => ({ kind: 'network', cidr: CIDR, vrf: 'default', name: 'lan', ...more });
const OF_HV1 = network({ labels: { 'local-to': 'hv1' } });

describe('placeSegment', () => {
  const cases = [
    ['a NAT network if the service runs on the same host', NAT, {}, 'default', [CIDR]],
    ['a NAT network if the service runs on another host', NAT, { isRemote: true }, 'host-hv2', [CIDR]],
    ['a NAT network whose CIDR another host already uses', NAT, { networks: [OF_HV1] }, 'host-hv2', [CIDR]],
    [
      'a NAT network inside a larger network',
      NAT,
      { networks: [network({ cidr: '192.168.0.0/16' })] },
      'host-hv2',
      [CIDR],
    ],
    ['a NAT network that already exists in the local service', NAT, { networks: [network()] }, 'default', []],
    [
      'a NAT network on a host with special characters in its name',
      NAT,
      { isRemote: true, host: 'a/b.' },
      'host-a-b',
      [CIDR],
    ],
    ['a bridge that another host has set up', SHARED, { isRemote: true, networks: [network()] }, 'default', []],
  ] as const;
  for (const [name, segment, site, vrf, created] of cases) {
    it(`setup chooses the VRF ${vrf} for ${name}`, () => {
      const placed = placeSegment(segment, { ...SITE, ...site });
      assert.deepEqual([placed.vrf, placed.created, placed.networks[0]?.unique_mac], [vrf, created, true]);
    });
  }

  it("setup refuses to use another hypervisor's private NAT network, even if the user names that network's VRF", () => {
    for (const segment of [NAT, SHARED]) {
      assert.throws(() => placeSegment(segment, { ...SITE, networks: [OF_HV1], vrf: 'default' }), {
        code: 'precondition_failed',
        message: /local to the host hv1/,
      });
    }
  });

  it('setup creates a network without a name if another network already has the intended name', () => {
    const networks = [network({ cidr: '10.0.0.0/24', name: 'nat' })];
    assert.equal(placeSegment(NAT, { ...SITE, networks }).networks[0]?.name, undefined);
  });
});
