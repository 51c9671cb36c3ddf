import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { rangesField } from '../../../../../src/api/validation/fields.ts';
import type { Location, ObservedAddress } from '../../../../../src/features/observed/resource.ts';
import { parseAddress } from '../../../../../src/base/net/address.ts';
import { DAY, World } from './world.ts';

const OWN = '52:54:00:00:00:01';
const OTHER = '52:54:00:00:00:02';

function address(ip: string, more: Partial<ObservedAddress> = {}): ObservedAddress {
  return { kind: 'address', id: ip, ip, source: 'neighbor', network: 'vpc', ...more };
}

function linkedWorld(...excluded: string[]): World {
  const world = new World();
  world.plan('network', 'lan', '10.0.0.0/24', {
    excluded: rangesField('excluded', excluded),
    gateway: parseAddress('10.0.0.1'),
  });
  const facts = { cidrs: ['10.0.0.0/24'], gateway: '10.0.0.1', reserved: ['10.0.0.2'] };
  world.link('lan', world.see({ kind: 'subnet', id: 's', network: 'vpc', ...facts }));
  return world;
}

describe('the diff of addresses', () => {
  it('drift detection does not report a gateway or a reserved, excluded, or public address as in use without an allocation', () => {
    const world = linkedWorld('10.0.0.3');
    for (const ip of ['10.0.0.1', '10.0.0.2', '10.0.0.3', '10.0.0.4']) world.see(address(ip));
    world.see({ kind: 'address', id: 'eip', ip: '203.0.113.7', source: 'static' });
    assert.deepEqual(world.lines(), ['in_use_but_free 10.0.0.4']);
  });

  it('an unallocated address that discovery finds twice causes one drift finding, based on the record that names a VM', () => {
    const world = linkedWorld();
    world.see(address('10.0.0.9', { id: 'a', mac: OWN }));
    const [first] = world.drifts();
    world.see(address('10.0.0.9', { id: 'b', mac: OWN, vm: 'vm-1' }));
    assert.deepEqual(
      world.drifts().map(({ id, observation }) => [id, observation?.resource.id]),
      [[first?.id, 'b']],
    );
  });

  it("if discovery finds an unexpected MAC on an address, ippool offers to update the allocation's MAC, unless the expected MAC is also found", () => {
    const world = linkedWorld();
    world.allocate('lan', '10.0.0.9', { mac: OWN });
    world.see(address('10.0.0.9', { mac: OTHER, vm: 'vm-10.0.0.9' }));
    assert.deepEqual(world.drifts()[0]?.remedies, ['adopt', 'decline']);
    world.see(address('10.0.0.9', { id: 'own', mac: OWN }));
    assert.deepEqual(world.drifts()[0]?.remedies, ['decline']);
  });

  for (const [title, allocation, report, isOffered] of [
    ['a lease of a laptop at the address of a VM', {}, { source: 'lease', hostname: 'laptop' }, false],
    ['a neighbor without a name at the address of a VM', {}, { source: 'neighbor' }, false],
    ['another VM at the address of a VM that is on a host', { host: 'hv1' }, { vm: 'other' }, false],
    ['another VM at the address of a VM that a provider lists', { vm_id: 'listed' }, { vm: 'other' }, false],
    ['another VM at the address of a VM that is gone', {}, { vm: 'other' }, true],
    ["a lease under the VM's own name", { vm_id: 'web1' }, { source: 'lease', hostname: 'WEB1' }, true],
    ['a lease at the address of a device', { vm_id: '' }, { source: 'lease' }, true],
  ] as const) {
    it(`"adopt" is ${isOffered ? 'offered' : 'not offered'} for ${title}`, () => {
      const world = linkedWorld();
      world.see({ kind: 'vm', id: 'listed' });
      world.allocate('lan', '10.0.0.9', { mac: OWN, ...allocation });
      world.see(address('10.0.0.9', { mac: OTHER, ...report }));
      assert.equal(world.drifts()[0]?.remedies.includes('adopt'), isOffered);
    });
  }

  it('drift detection ignores an unexpected MAC on an allocated range or a floating address, and a MAC seen only before the allocation', () => {
    const world = linkedWorld();
    world.allocate('lan', '10.0.0.10', { mac: OWN, end_ip: '10.0.0.12' });
    world.allocate('lan', '10.0.0.20', { mac: OWN, floating: true });
    world.allocate('lan', '10.0.0.30', { mac: OWN, at: 3 * DAY });
    for (const ip of ['10.0.0.11', '10.0.0.20', '10.0.0.30']) world.see(address(ip, { mac: OTHER }));
    assert.deepEqual(world.lines(), []);
    world.listed = 30 * DAY;
    assert.deepEqual(world.lines(), ['mac_mismatch 10.0.0.30']);
  });

  it('an allocated address is reported as "unseen" after discovery has missed it for seven days, unless its VM still exists', () => {
    const world = linkedWorld();
    world.allocate('lan', '10.0.0.9');
    world.allocate('lan', '10.0.0.10', { vm_id: 'Off' });
    world.see({ kind: 'vm', id: '4711', name: 'off' });
    world.listed = 8 * DAY - 1;
    assert.deepEqual(world.lines(), []);
    world.listed = 8 * DAY;
    assert.deepEqual(world.lines(), ['unseen 10.0.0.9']);
    world.record({ type: 'drift_rule_set', name: 'slow', account: 'aws:1', unseen_days: 30 });
    assert.deepEqual(world.lines(), []);
  });

  it('drift detection does not report an allocated range or a floating address that discovery never finds in use', () => {
    const world = linkedWorld();
    world.allocate('lan', '10.0.0.16', { end_ip: '10.0.0.31' });
    world.allocate('lan', '10.0.0.9', { floating: true });
    world.listed = 30 * DAY;
    assert.deepEqual(world.lines(), []);
  });

  it('drift detection counts an allocated address as in use if discovery has recently found a DHCP lease for it', () => {
    const world = new World();
    world.plan('network', 'lan', '10.0.0.0/24', { vrf: 'red' });
    world.link('lan', world.see({ kind: 'subnet', id: 's', network: 'vpc', cidrs: ['10.0.0.0/24'] }));
    for (const ip of ['10.0.0.9', '10.0.0.10', '10.0.0.11']) world.allocate('lan', ip);
    const lease = (ip: string) => ({ kind: 'address', id: ip, ip, source: 'lease' }) as const;
    world.see(lease('10.0.0.9'));
    world.see(lease('10.0.0.10'), { stale_since: 29 * DAY });
    world.see(lease('10.0.0.11'), { stale_since: 2 * DAY });
    world.listed = 30 * DAY;
    assert.deepEqual(world.lines(), ['unseen 10.0.0.11']);
  });

  it('drift detection reports no address of a shared cloud subnet as unused while one of the accounts that share the subnet cannot be read', () => {
    const world = linkedWorld();
    world.see(address('10.0.0.8', { network_account: 'aws:1' }), { account: 'aws:2' });
    for (const ip of ['10.0.0.8', '10.0.0.9']) world.allocate('lan', ip, { at: 3 * DAY });
    let shared = 2 * DAY;
    world.listedAt = (_?: string, place?: Location) => (place?.account === 'aws:2' ? shared : 30 * DAY);
    assert.deepEqual(world.lines(), []);
    shared = 30 * DAY;
    assert.deepEqual(world.lines(), ['unseen 10.0.0.9']);
  });

  it('an address that was excluded because an unknown device uses it is listed as drift, with an offer to release it once the device is gone', () => {
    const world = linkedWorld('10.0.0.9');
    for (const ip of ['10.0.0.9', '10.0.0.10']) {
      world.record({ type: 'address_declined', block: 'lan', address: ip, provider: 'aws' });
    }
    const shown = () => world.drifts().map(({ kind, subject, remedies }) => [kind, subject, ...remedies].join(' '));
    world.see(address('10.0.0.9'));
    assert.deepEqual(shown(), ['declined 10.0.0.9']); // somebody has removed the exclusion of the other one
    world.see(address('10.0.0.9'), { stale_since: 2 * DAY });
    assert.deepEqual(shown(), ['declined 10.0.0.9 release']);
  });
});
