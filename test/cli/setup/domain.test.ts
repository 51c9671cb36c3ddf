import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Input } from '../../../src/cli/parse/input.ts';
import { planDomain } from '../../../src/cli/setup/domain.ts';
import { newNetworkSegment } from '../../../src/cli/setup/libvirt/new-network.ts';

const bridge = (domain?: string, more = {}) => ({
  ...{ bridge: 'br0', is_local: false, vrf: 'default', created: [] },
  networks: [{ cidr: '10.1.0.0/24', ...(domain && { domain }) }],
  ...more,
});
const network = (domain?: string, mark?: string) => ({
  ...{ id: 'lan', kind: 'network', cidr: '10.1.0.0/24', vrf: 'default', domain },
  labels: mark ? { 'ippool/dedicated-domain': mark } : {},
});
const DEDICATED = bridge('a.test', { dedicated_domain: 'a.test' });
const FLAG = { 'dedicated-domain': true };

/** Returns the recorded domain, the dedicated domain, and the texts of the steps and notes. */
function plan(segment: object, flags: object, existing: object, more = {}) {
  const setup = { input: new Input(flags, []), recorded: [segment], networks: [existing], ...more };
  const { segment: result, steps, notes } = planDomain(segment, setup);
  return [result.networks[0].domain, result.dedicated_domain, [...steps.map(({ text }) => text), ...notes].join('\n')];
}

describe('the DNS domain of a setup', () => {
  it('setup treats a DNS domain as used only by ippool by default just for a new network with the domain vm.internal', () => {
    const create = (flags: object) =>
      newNetworkSegment(new Input(flags, []), { onHost: [], inService: [], bridges: [] }).dedicated_domain;
    assert.deepEqual([create({}), create({ domain: 'example.com' })], ['vm.internal', undefined]);
    const nat = bridge('vm.internal', { libvirt_network: 'ippool' });
    assert.deepEqual(plan(nat, {}, network('vm.internal')), ['vm.internal', undefined, '']);
  });

  it('repeating setup with another --domain changes the DNS domain both in setup.json and in the service', () => {
    assert.deepEqual(plan(bridge(), { domain: 'B.test', ...FLAG }, network()), [
      'B.test',
      'b.test',
      'Give the ippool network 10.1.0.0/24 the DNS domain B.test',
    ]);
    assert.deepEqual(plan(bridge(), { domain: 'b.test' }, network('b.test')), ['b.test', undefined, '']);
  });

  it('repeating setup with the same --domain neither overwrites nor adopts a DNS domain that was changed in the service meanwhile', () => {
    assert.deepEqual(plan(DEDICATED, { domain: 'a.test' }, network('com')), ['a.test', 'a.test', '']);
    assert.throws(() => plan(DEDICATED, FLAG, network('com')), /--dedicated-domain needs --domain/);
    assert.match(plan(DEDICATED, { domain: 'a.test', ...FLAG }, network('com'))[2], /a\.test instead of com$/);
  });

  it('setup stops treating a DNS domain as used only by ippool when --domain changes, or with --no-dedicated-domain', () => {
    const [, dedicated, text] = plan(DEDICATED, { domain: 'b.test' }, network('a.test'));
    assert.equal(dedicated, undefined);
    assert.match(text, /repeat this command with --dedicated-domain\.$/);
    assert.deepEqual(plan(DEDICATED, { 'dedicated-domain': false }, network('a.test')), ['a.test', undefined, '']);
  });

  it('setup rejects a --domain that is not a DNS name, and --dedicated-domain without a DNS domain', () => {
    assert.throws(() => plan(bridge(), { domain: 'a/b' }, network()), /--domain must be a DNS name/);
    assert.throws(() => plan(bridge(), FLAG, network()), /--dedicated-domain needs --domain/);
  });

  it('on a host with several networks, setup changes the DNS domain only of the network that --name or --bridge selects', () => {
    const recorded = [bridge('vm.internal', { libvirt_network: 'ippool' }), DEDICATED];
    const change = (flags: object, selected?: object) =>
      plan(DEDICATED, flags, network('a.test'), { recorded, selected });
    for (const flags of [{ domain: 'b.test' }, FLAG]) assert.throws(() => change(flags), /needs --name or --bridge/);
    assert.deepEqual(change({ domain: 'vm.internal' }), ['a.test', 'a.test', '']);
    assert.deepEqual(change({ domain: 'b.test' }, { libvirt_network: 'ippool' }), ['a.test', 'a.test', '']);
    assert.equal(change({ domain: 'b.test' }, { bridge: 'br0' })[0], 'b.test');
  });

  it("setup of a new bridge, but not of a libvirt network, inherits --dedicated-domain if the service has it for the network's current DNS domain", () => {
    const [marked, isNew] = [network('a.test', 'a.test'), { recorded: [] }];
    assert.deepEqual(plan(bridge(), {}, marked, isNew).slice(0, 2), ['a.test', 'a.test']);
    for (const [, dedicated] of [
      plan(bridge(), {}, marked),
      plan(bridge(), {}, network('b.test', 'a.test'), isNew),
      plan(bridge(), {}, network('a.test'), isNew),
      plan(bridge(), { 'dedicated-domain': false }, marked, isNew),
      plan(bridge('b.test'), { domain: 'b.test' }, marked, isNew),
      plan(bridge(undefined, { libvirt_network: 'nat' }), {}, marked, isNew),
    ])
      assert.equal(dedicated, undefined);
  });
});
