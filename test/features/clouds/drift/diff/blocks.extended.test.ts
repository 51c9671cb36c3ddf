import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ObservedNetwork, ObservedSubnet } from '../../../../../src/features/observed/resource.ts';
import { DAY, World } from './world.ts';

const vpc = (id: string, ...cidrs: string[]): ObservedNetwork => ({ kind: 'network', id, cidrs });
const subnet = (id: string, network: string, ...cidrs: string[]): ObservedSubnet => {
  return { kind: 'subnet', id, network, cidrs };
};

describe('the diff of networks and subnets', () => {
  it("drift detection reports each region's default VPC as one informational finding in its own VRF, not as an overlap", () => {
    const world = new World();
    world.plan('network', 'office', '172.31.0.0/24');
    for (const region of ['north', 'south']) {
      world.see({ ...vpc('vpc-1', '172.31.0.0/16'), is_default: true }, { region });
      world.see(subnet('s', 'vpc-1', '172.31.0.0/20'), { region });
      world.see({ kind: 'address', id: 'a', ip: '172.31.0.9', source: 'interface', network: 'vpc-1' }, { region });
    }
    assert.deepEqual(
      world.drifts().map(({ kind, vrf, severity }) => [kind, vrf, severity]),
      ['north', 'south'].map((region) => ['default_network', `aws-1-${region}-vpc-1`, 'info']),
    );
  });

  it('a rule that puts two overlapping VPCs into separate VRFs resolves their overlap, and a manual VRF mapping overrides the rule', () => {
    const world = new World();
    world.see(vpc('a', '10.0.0.0/16'));
    const other = world.see(vpc('b', '10.0.0.0/17'), { account: 'aws:2' });
    assert.deepEqual(world.lines(), ['overlap 10.0.0.0/16', 'overlap 10.0.0.0/17']);
    world.record({ type: 'drift_rule_set', name: 'apart', provider: 'aws', to_vrf: 'cloud-{account}' });
    const vrfs = () => world.drifts().map(({ kind, vrf }) => `${kind} ${vrf}`);
    assert.deepEqual(vrfs(), ['unmanaged cloud-aws-1', 'unmanaged cloud-aws-2']);
    world.record({ type: 'vrf_mapped', observation: other.key, to_vrf: 'blue' });
    assert.deepEqual(vrfs(), ['unmanaged cloud-aws-1', 'unmanaged blue']);
  });

  it('VPCs and pools inside an AWS VPC IPAM pool are not reported as overlaps', () => {
    const world = new World();
    world.see({ ...vpc('top', '10.0.0.0/8'), is_pool: true });
    world.see({ ...vpc('north', '10.0.0.0/12'), is_pool: true });
    world.see(vpc('a', '10.0.0.0/16'));
    assert.deepEqual(world.lines(), ['unmanaged 10.0.0.0/12', 'unmanaged 10.0.0.0/16', 'unmanaged 10.0.0.0/8']);
  });

  it('drift detection reports no overlap when two on-premises providers, such as libvirt and the ARP table, find the same CIDR', () => {
    const world = new World();
    world.plan('network', 'lan', '10.0.0.0/24', { name: 'libvirt', meta: { account: 'onprem:libvirt' } });
    for (const provider of ['libvirt', 'arp']) {
      const where = { provider, account: `onprem:${provider}`, region: '' };
      world.see(vpc('n', '10.0.0.0/24'), where);
      world.link('lan', world.see({ ...subnet('s', 'n', '10.0.0.0/24'), name: provider }, where));
    }
    assert.deepEqual(world.lines(), []);
    world.see(vpc('cloud', '10.0.0.0/24'));
    assert.deepEqual(world.lines(), ['overlap 10.0.0.0/24', 'overlap 10.0.0.0/24']);
  });

  it('a discovered regional subnet gets the VRF that is mapped to its VPC, even if that VPC is global and has no region', () => {
    const world = new World();
    const { key } = world.see(vpc('global'), { region: '' });
    world.record({ type: 'vrf_mapped', observation: key, to_vrf: 'blue' });
    world.see(subnet('s', 'global', '10.0.0.0/24'));
    assert.equal(world.drifts()[0]?.vrf, 'blue');
  });

  it('if a cloud subnet has several CIDRs, drift detection compares each CIDR with the corresponding ippool network', () => {
    const world = new World();
    const before = world.see(subnet('s', 'a', '10.0.0.0/24', '10.1.0.0/24', 'fd00::/64'));
    for (const [index, cidr] of ['10.1.0.0/24', '10.0.0.0/24', 'fd00::/64'].entries()) {
      world.plan('network', `n${index}`, cidr);
      world.link(`n${index}`, before);
    }
    assert.deepEqual(world.lines(), []);
    world.see(subnet('s', 'a', '10.0.0.0/23', 'fd00::/64', 'fd01::/64'));
    assert.deepEqual(world.lines(), ['cidr_mismatch 10.0.0.0/23', 'missing 10.1.0.0/24', 'unmanaged fd01::/64']);
  });

  it("a network's cloud subnet is reported as missing only after the provider has completely listed that account and region", () => {
    const world = new World();
    world.see(vpc('a'));
    const gone = world.see(subnet('s', 'a', '10.0.0.0/24'));
    world.plan('network', 'linked', '10.0.0.0/24');
    world.link('linked', gone);
    world.observations.delete(gone.key);
    const meta = { account: 'aws:1', region: 'north' };
    world.plan('network', 'never-made', '10.0.1.0/24', { meta });
    world.plan('network', 'later', '10.0.2.0/24', { meta, status: 'planned' });
    world.plan('network', 'elsewhere', '10.0.3.0/24', { meta: { ...meta, region: 'south' } });
    assert.deepEqual(world.lines(), ['missing 10.0.0.0/24', 'missing 10.0.1.0/24']);
    world.listed = DAY - 1; // before the networks were planned
    assert.deepEqual(world.lines(), ['missing 10.0.0.0/24']);
    world.listed = undefined;
    assert.deepEqual(world.lines(), []);
  });

  it('drift detection reports a tag that was removed from a cloud subnet, but treats the names "Web (public)" and "Web-public" as equal', () => {
    const world = new World();
    const named = { ...subnet('s', 'a', '10.0.0.0/24'), name: 'Web (public)' };
    const tags = { Name: 'Web (public)', 'aws:createdBy': 'root' };
    world.plan('network', 'web', '10.0.0.0/24', { name: 'Web-public', meta: { labels: { env: 'prod', own: '1' } } });
    world.link('web', world.see({ ...named, tags: { ...tags, env: 'prod' } }));
    assert.deepEqual(world.lines(), []);
    world.see({ ...named, tags });
    assert.deepEqual(world.lines(), ['tag_mismatch 10.0.0.0/24']);
  });

  it('if several user-defined drift rules match a finding, the first rule in name order sets the severity', () => {
    const world = new World();
    world.see({ ...vpc('a', '10.0.0.0/16'), tags: { env: 'lab' } });
    world.see({ ...vpc('b', '10.1.0.0/16'), tags: { env: 'prod' } });
    world.record({ type: 'drift_rule_set', name: '3-rest', kind: 'unmanaged', severity: 'critical' });
    world.record({ type: 'drift_rule_set', name: '2-labs', tag: 'env=lab', severity: 'info' });
    world.record({ type: 'drift_rule_set', name: '1-other', kind: 'missing', severity: 'warning' });
    assert.deepEqual(
      world.drifts().map(({ severity }) => severity),
      ['info', 'critical'],
    );
  });

  it('a drift finding keeps the same ID in every version of ippool', () => {
    const world = new World();
    world.see(vpc('a', '10.0.0.0/16'));
    assert.equal(world.drifts()[0]?.id, 'drift-73ac7edc056a69d7');
  });

  it('drift detection yields regularly to other work while it compares 5,000 VPCs that have the same CIDR', () => {
    const world = new World();
    for (let index = 0; index < 5000; index++) world.see(vpc(`vpc-${index}`, '10.0.0.0/16'));
    let steps = 0;
    assert.equal(world.drifts(() => steps++).length, 5000);
    assert.ok(steps > 200 && steps < 1000, `${steps} steps`);
  });
});
