import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Input } from '../../../src/cli/parse/input.ts';
import { bridgeSegment } from '../../../src/cli/setup/bridge.ts';
import { parseCidr } from '../../../src/net/cidr.ts';

const PUBLIC = {
  ...{ kind: 'network', cidr: '203.0.113.0/24', vrf: 'default', ranges: ['203.0.113.7'] },
  ...{ gateway: '10.255.0.1', gateway_on_link: true },
};

function servedBy(network: object, flags = {}, ip = '10.255.0.1', subnet = '10.255.0.0/30'): string[] {
  const links = [{ name: 'br0', isBridge: true, addresses: [{ ip, cidr: parseCidr(subnet) }] }];
  const { networks } = bridgeSegment('br0', new Input(flags, []), { links, routes: [], networks: [network] });
  return networks.map(({ cidr }) => cidr);
}

describe('bridgeSegment with a routed network', () => {
  it("setup serves a routed network on a bridge if the bridge's IP is that network's gateway", () => {
    assert.deepEqual(servedBy(PUBLIC), [PUBLIC.cidr]);
    assert.deepEqual(servedBy({ ...PUBLIC, vrf: 'provider' }, { vrf: 'provider' }), [PUBLIC.cidr]);
    const inside = { ...PUBLIC, gateway: '203.0.113.1', gateway_on_link: undefined, point_to_point: true };
    for (const subnet of ['203.0.113.1/32', PUBLIC.cidr])
      assert.deepEqual(servedBy(inside, {}, inside.gateway, subnet), [PUBLIC.cidr]);
  });

  it('setup does not serve a routed network on a bridge if the network has another gateway or VRF', () => {
    for (const other of [{ gateway: '10.255.0.2' }, { vrf: 'provider' }])
      assert.throws(() => servedBy({ ...PUBLIC, ...other }), /--range is missing/);
  });

  it("setup on a bridge refuses a --range that differs from a routed network's ranges, and a network that dnsmasq cannot serve", () => {
    assert.throws(() => servedBy(PUBLIC, { range: '203.0.113.8' }), /--range differs/);
    assert.throws(() => servedBy({ ...PUBLIC, cidr: '0.0.0.0/0' }), /dnsmasq cannot serve/);
  });
});
