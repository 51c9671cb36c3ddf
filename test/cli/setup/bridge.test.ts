import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Input } from '../../../src/cli/parse/input.ts';
import { bridgeSegment } from '../../../src/cli/setup/bridge.ts';
import { parseCidr } from '../../../src/base/net/cidr.ts';

const PUBLIC = {
  kind: 'network',
  cidr: '203.0.113.0/24',
  vrf: 'default',
  ranges: ['203.0.113.7'],
  gateway: '10.255.0.1',
  gateway_on_link: true,
};

function servedBy(network: object, flags = {}, ip = '10.255.0.1', subnet = '10.255.0.0/30', hasNft = true): string[] {
  const links = [{ name: 'br0', isBridge: true, addresses: [{ ip, cidr: parseCidr(subnet) }] }];
  const { networks } = bridgeSegment('br0', new Input(flags, []), { links, routes: [], networks: [network], hasNft });
  return networks.map(({ cidr }) => cidr);
}

it('setup on a bridge shows a range in full if --range is abbreviated', () => {
  assert.throws(() => servedBy(PUBLIC, { range: ['203.0.113.240-250'] }), /such as 10\.1\.0\.10-10\.1\.0\.20/);
});

it('without nftables, setup refuses a bridge with a public address, on which dnsmasq would resolve names for anyone', () => {
  assert.throws(() => servedBy(PUBLIC, {}, '203.0.113.1', PUBLIC.cidr, false), { code: 'precondition_failed' });
  assert.deepEqual(servedBy(PUBLIC, {}, '203.0.113.1', PUBLIC.cidr), [PUBLIC.cidr]);
  assert.deepEqual(servedBy(PUBLIC, {}, '10.255.0.1', '10.255.0.0/30', false), [PUBLIC.cidr]);
});

describe('bridgeSegment with a routed network', () => {
  it("setup on a bridge selects an existing routed network whose gateway is the bridge's own IP", () => {
    assert.deepEqual(servedBy(PUBLIC), [PUBLIC.cidr]);
    assert.deepEqual(servedBy({ ...PUBLIC, vrf: 'provider' }, { vrf: 'provider' }), [PUBLIC.cidr]);
    const inside = { ...PUBLIC, gateway: '203.0.113.1', gateway_on_link: undefined, point_to_point: true };
    for (const subnet of ['203.0.113.1/32', PUBLIC.cidr]) {
      assert.deepEqual(servedBy(inside, {}, inside.gateway, subnet), [PUBLIC.cidr]);
    }
  });

  it("setup on a bridge does not select a routed network whose gateway is not the bridge's IP, or whose VRF was not requested", () => {
    for (const other of [{ gateway: '10.255.0.2' }, { vrf: 'provider' }]) {
      assert.throws(() => servedBy({ ...PUBLIC, ...other }), /--range is missing/);
    }
  });

  it("setup on a bridge refuses an existing routed network if --range differs from the network's ranges, or if its CIDR is 0.0.0.0/0", () => {
    assert.throws(() => servedBy(PUBLIC, { range: '203.0.113.8' }), /--range differs/);
    assert.throws(() => servedBy({ ...PUBLIC, cidr: '0.0.0.0/0' }), /dnsmasq cannot serve/);
  });
});
