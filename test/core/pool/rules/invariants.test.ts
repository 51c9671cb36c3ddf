import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { admit, violation } from '../../../../src/core/pool/rules/invariants.ts';
import { origin, added, of, reserved, updated, poolOfTwo, without } from '../two-vms.ts';

describe('violation', () => {
  const sound: Readonly<Record<string, PoolEvent>> = {
    'another network': { ...added, network: 'other', cidr: '10.0.1.0/24', gateway: '10.0.1.254', ranges: ['10.0.1.7'] },
    'a network of the other family': { ...added, network: 'other', cidr: '::/8', gateway: '::a00:1' },
    'a network without a gateway': { ...without(added), network: 'other', cidr: '10.0.1.0/31' },
    'a network that grows both ways': { ...updated, cidr: '10.0.0.0/16' },
    'a network that loses its gateway': { ...updated, gateway: null },
    'a network that is drained': { ...updated, drain: true, name: 'x', cooldown_seconds: 9 },
    'ranges that exclude an allocated address': { ...updated, ranges: ['10.0.0.9'] },
    'removing a network without allocations': {
      type: 'network_removed',
      network: 'empty',
      cidr: '10.9.0.0/24',
      ...origin,
    },
    'a reservation of allocated addresses': { type: 'reservation_added', ...reserved('r2', '10.0.0.5-10.0.0.6') },
    'removing a reservation': { type: 'reservation_removed', ...reserved('r1', 'x'), reason: 'expired' },
    'allocating a range': { type: 'ip_allocated', ...of('vm-b', '10.0.0.104'), end_ip: '10.0.0.120' },
    'allocating a reserved address': { type: 'ip_allocated', ...of('vm-b', '10.0.0.40') },
    'a prefix that begins with the network address': {
      type: 'ip_allocated',
      ...of('vm-b', '10.9.0.0'),
      network: 'empty',
      end_ip: '10.9.0.15',
      prefix_length: 28,
    },
    'a second address that has neither a VM nor an idempotency key': { type: 'ip_allocated', ...of('', '10.0.0.201') },
    'an address for an idempotency key': { type: 'ip_allocated', ...of('', '10.0.0.201'), key: 'k' },
    'the renewal of a lease that has no VM': { type: 'ip_updated', ...of('', '10.0.0.200'), expires_at: 9 },
    'the release of an allocation that has no VM': { type: 'ip_released', ...of('', '10.0.0.200'), reason: 'expired' },
    'a release of a range': {
      type: 'ip_released',
      ...of('vm-r', '10.0.0.100'),
      end_ip: '10.0.0.103',
      cooling_until: 5,
    },
    'a cool-down for a range of free IPs': {
      type: 'ip_remembered',
      ...of('vm-b', '10.0.0.7'),
      end_ip: '10.0.0.9',
      cooling_until: 9,
    },
    'a sticky address that is allocated': { type: 'ip_remembered', ...of('vm-b', '10.0.0.5'), sticky_until: 9 },
    'allocating a free address': { type: 'ip_allocated', ...of('vm-b', '10.0.0.7') },
    'an excluded address, allocated before the exclusion': { type: 'ip_allocated', ...of('vm-b', '10.0.0.20') },
    'an allocation for a second NIC of a VM': { type: 'ip_allocated', ...of('vm-a', '10.0.0.7', 'eth2') },
    'a hostname change by the VM that owns the IP': { type: 'ip_updated', ...of('vm-a', '10.0.0.5'), hostname: 'web' },
    'a release by the owner': { type: 'ip_released', ...of('vm-a', '10.0.0.5') },
    'changed network settings': {
      type: 'network_updated',
      network: 'default',
      excluded: [],
      strategy: 'lowest',
      ...origin,
    },
    'a change of the round-robin position': { type: 'cursor_moved', network: 'default', ip: '10.0.0.9' },
  };
  for (const [what, event] of Object.entries(sound)) {
    it(`the validation of replayed journal events accepts ${what}`, () =>
      assert.equal(violation(poolOfTwo(), event), undefined));
  }

  const broken: Readonly<Record<string, unknown>> = {
    'a network that is added twice': added,
    'a network with a malformed address': { ...added, network: 'other', cidr: '10.0.1/24' },
    'a network with host bits': { ...added, network: 'other', cidr: '10.0.1.1/24' },
    'a malformed gateway address': { ...added, network: 'other', cidr: '10.0.1.0/24', gateway: 'none' },
    'a gateway outside the network': { ...added, network: 'other', cidr: '10.0.1.0/24', gateway: '10.0.2.1' },
    'a malformed exclusion': {
      ...added,
      network: 'other',
      cidr: '10.0.1.0/24',
      gateway: '10.0.1.1',
      excluded: ['10.0.0.9-10.0.0.1'],
    },
    'an unknown strategy': {
      ...added,
      network: 'other',
      cidr: '10.0.1.0/24',
      gateway: '10.0.1.1',
      strategy: 'best',
    },
    'a network inside another': {
      ...added,
      network: 'other',
      cidr: '10.0.0.128/25',
      gateway: '10.0.0.129',
    },
    'a network that holds another': { ...added, network: 'other', cidr: '10.0.0.0/8' },
    'a gateway of the other family': { ...added, network: 'other', cidr: '10.0.1.0/24', gateway: '::1' },
    'a range outside its network': {
      ...added,
      network: 'other',
      cidr: '10.0.1.0/24',
      gateway: '10.0.1.1',
      ranges: ['10.0.0.9'],
    },
    'a network that grows over another': { ...updated, cidr: '10.0.0.0/12' },
    'shrinking a network so that an allocated address lies after its end': { ...updated, cidr: '10.0.0.0/25' },
    'shrinking a network so that an allocated address lies before its start': {
      ...updated,
      cidr: '10.0.0.128/25',
      gateway: '10.0.0.129',
    },
    'a network whose broadcast address is allocated': { ...updated, cidr: '10.0.0.0/29' },
    'a network that leaves a reservation outside': {
      ...updated,
      cidr: '10.8.0.0/24',
      network: 'reserved',
      gateway: null,
    },
    'a network that leaves its gateway outside': { ...updated, cidr: '10.8.0.0/24', network: 'empty' },
    'a gateway that is allocated': { ...updated, gateway: '10.0.0.102' },
    'a network that changes its family': { ...updated, network: 'empty', cidr: '::/64', gateway: null },
    'a range outside of the network that shrinks': {
      ...updated,
      network: 'empty',
      cidr: '10.9.0.0/25',
      gateway: null,
      ranges: ['10.9.0.200'],
    },
    'removing a network with allocations': {
      type: 'network_removed',
      network: 'default',
      cidr: '10.0.0.0/24',
      ...origin,
    },
    'removing an unknown network': {
      type: 'network_removed',
      network: 'other',
      cidr: '10.0.0.0/24',
      ...origin,
    },
    'a reservation that is made twice': { type: 'reservation_added', ...reserved('r1', '10.0.0.60') },
    'a reservation outside its network': { type: 'reservation_added', ...reserved('r2', '10.0.0.250-10.0.1.3') },
    'a malformed reservation': { type: 'reservation_added', ...reserved('r2', 'printers') },
    'a reservation in a network that is not there': {
      type: 'reservation_added',
      ...reserved('r2', '10.0.0.60'),
      network: 'other',
    },
    'removing an unknown reservation': {
      type: 'reservation_removed',
      ...reserved('r2', 'x'),
      reason: 'removed',
    },
    'a range that overlaps the range of another VM': {
      type: 'ip_allocated',
      ...of('vm-b', '10.0.0.98'),
      end_ip: '10.0.0.100',
    },
    'a range that encloses the addresses of another VM': {
      type: 'ip_allocated',
      ...of('vm-b', '10.0.0.90'),
      end_ip: '10.0.0.110',
    },
    'an address within the range of another VM': { type: 'ip_allocated', ...of('vm-b', '10.0.0.102') },
    'a range that ends outside its network': { type: 'ip_allocated', ...of('vm-b', '10.0.0.250'), end_ip: '10.0.1.3' },
    'a range that ends before it begins': { type: 'ip_allocated', ...of('vm-b', '10.0.0.9'), end_ip: '10.0.0.8' },
    'a range with the broadcast address': { type: 'ip_allocated', ...of('vm-b', '10.0.0.250'), end_ip: '10.0.0.255' },
    'a prefix with the broadcast address': {
      type: 'ip_allocated',
      ...of('vm-b', '10.9.0.240'),
      network: 'empty',
      end_ip: '10.9.0.255',
      prefix_length: 28,
    },
    'a range with the network address': {
      type: 'ip_allocated',
      ...of('vm-b', '10.9.0.0'),
      network: 'empty',
      end_ip: '10.9.0.15',
    },
    'a prefix with the gateway': {
      type: 'ip_allocated',
      ...of('vm-b', '10.8.0.0'),
      network: 'reserved',
      end_ip: '10.8.0.15',
      prefix_length: 28,
    },
    'a second address for one idempotency key': {
      type: 'ip_allocated',
      ...of('', '10.8.9.8'),
      network: 'reserved',
      key: 'k',
    },
    'an update of a part of a range': { type: 'ip_updated', ...of('vm-r', '10.0.0.100'), hostname: 'x' },
    'an update that identifies an allocated range by an IP in its middle': {
      type: 'ip_updated',
      ...of('vm-r', '10.0.0.101'),
      hostname: 'x',
    },
    'a release that extends beyond the allocated range': {
      type: 'ip_released',
      ...of('vm-r', '10.0.0.100'),
      end_ip: '10.0.0.104',
    },
    'a release that names no VM although a VM owns the address': { type: 'ip_released', ...of('', '10.0.0.5') },
    'a release that names a VM although the address has no owner': { type: 'ip_released', ...of('vm-b', '10.0.0.200') },
    'a cool-down outside the network': { type: 'ip_remembered', ...of('vm-b', '10.0.1.7'), cooling_until: 9 },
    'a cool-down for an allocated address': {
      type: 'ip_remembered',
      ...of('vm-b', '10.0.0.99'),
      end_ip: '10.0.0.101',
      cooling_until: 9,
    },
    'settings of a network that is not there': { ...added, type: 'network_updated', network: 'other' },
    'settings with an unknown strategy': { ...added, type: 'network_updated', strategy: 'best' },
    'settings with a malformed exclusion': { ...added, type: 'network_updated', excluded: ['x'] },
    'an address in a network that is not there': { type: 'ip_allocated', ...of('vm-b', '10.0.0.7'), network: 'other' },
    'an address outside its network': { type: 'ip_allocated', ...of('vm-b', '10.0.1.7') },
    'a malformed address': { type: 'ip_allocated', ...of('vm-b', '10.0.0.07') },
    'allocating the network address': { type: 'ip_allocated', ...of('vm-b', '10.0.0.0') },
    'allocating the broadcast address': { type: 'ip_allocated', ...of('vm-b', '10.0.0.255') },
    'allocating the gateway': { type: 'ip_allocated', ...of('vm-b', '10.0.0.1') },
    'an address that another VM holds': { type: 'ip_allocated', ...of('vm-b', '10.0.0.5') },
    'allocating an address that another NIC of the VM holds': {
      type: 'ip_allocated',
      ...of('vm-a', '10.0.0.5', 'eth2'),
    },
    'allocating the same address to a VM twice': { type: 'ip_allocated', ...of('vm-a', '10.0.0.5') },
    'a second address for one NIC': { type: 'ip_allocated', ...of('vm-a', '10.0.0.7') },
    'a hostname change by a VM that does not own the IP': {
      type: 'ip_updated',
      ...of('vm-b', '10.0.0.5'),
      hostname: 'web',
    },
    'a hostname change that names the wrong address for the NIC': {
      type: 'ip_updated',
      ...of('vm-a', '10.0.0.6'),
      hostname: 'web',
    },
    'a hostname change for a free address': { type: 'ip_updated', ...of('vm-a', '10.0.0.7'), hostname: 'web' },
    'a release by a non-owner': { type: 'ip_released', ...of('vm-b', '10.0.0.5') },
    'a release that names the wrong NIC of the VM': { type: 'ip_released', ...of('vm-a', '10.0.0.5', 'eth1') },
    'a release of a free address': { type: 'ip_released', ...of('vm-a', '10.0.0.7') },
    'a round-robin position outside the network': { type: 'cursor_moved', network: 'default', ip: '10.0.1.9' },
  };
  for (const [what, event] of Object.entries(broken)) {
    it(`the validation of replayed journal events rejects ${what}`, () =>
      assert.equal(typeof violation(poolOfTwo(), event as PoolEvent), 'string'));
  }
});

describe('admit', () => {
  it('an allocation event is applied if its IP is free, and is rejected without any change if the IP is taken', () => {
    const pool = poolOfTwo();
    const network = pool.network('default');
    assert.equal(typeof admit(pool, { type: 'ip_allocated', ...of('vm-b', '10.0.0.5') }), 'string');
    assert.equal(network.allocated, 7n);
    assert.equal(admit(pool, { type: 'ip_allocated', ...of('vm-b', '10.0.0.7') }), undefined);
    assert.equal(network.byOwner({ vm_id: 'vm-b', nic: '' })?.offset, 7n);
  });
});
