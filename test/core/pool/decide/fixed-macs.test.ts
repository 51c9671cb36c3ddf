import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decideUpdateNetwork } from '../../../../src/core/pool/decide/network.ts';
import { decideUpdate } from '../../../../src/core/pool/decide/update.ts';
import { REASONS } from '../../../../src/core/pool/reservation/reservation-kind.ts';
import { ownerOf, rangesOf, Setting } from '../setting.ts';

const FIXED = '52:54:00:00:00:05';
const OTHER = '52:54:00:00:00:01';
const IP = '10.0.0.5';
const WITH_FIXED = { attributes: { mac: FIXED } };

function start(more = {}) {
  const setting = new Setting();
  return { setting, network: setting.add('n', '10.0.0.0/28', { meta: { fixed_macs: { [IP]: FIXED } }, ...more }) };
}

describe('an address with a fixed MAC', () => {
  it('the NIC with a fixed MAC gets its address, unless that is excluded, cooling, or reserved for another VM', () => {
    const free = start();
    const reserved = start();
    const excluded = start({ excluded: rangesOf([IP]) });
    const cooling = start({ cooldown_seconds: 60 });
    reserved.setting.reserve(reserved.network, 'r', IP, 'b');
    cooling.setting.allocate(cooling.network, 'b', { ip: IP });
    cooling.setting.release(cooling.network, 'b');
    assert.deepEqual(
      [free, excluded, cooling, reserved].map(({ setting, network }) => setting.allocate(network, 'a', WITH_FIXED)),
      [IP, '10.0.0.1', '10.0.0.1', '10.0.0.1'],
    );
  });

  for (const [title, nic, first, attributes, isGranted] of [
    ['its unnamed NIC has another MAC elsewhere', '', {}, { mac: OTHER }, true],
    ['a floating address of the NIC has another MAC', 'eth0', {}, { mac: OTHER, floating: true }, true],
    ['the NIC has another MAC in another VRF', 'eth0', { vrf: 'blue' }, { mac: OTHER }, true],
    ['the NIC has another MAC in another network', 'eth0', {}, { mac: OTHER }, false],
  ] as const) {
    it(`a VM gets ${isGranted ? 'an' : 'no'} address in a network where all have fixed MACs if ${title}`, () => {
      const { setting, network } = start({ ranges: rangesOf([IP]) });
      setting.allocate(setting.add('first', '10.1.0.0/28', first), `a/${nic}`, { attributes });
      const allocate = () => setting.allocate(network, `a/${nic}`);
      if (isGranted) assert.equal(allocate(), IP);
      else assert.throws(allocate, { code: 'pool_exhausted', message: /have fixed MACs/ });
    });
  }

  it('a request for a derived MAC gets the fixed one, and an edit cannot change it', () => {
    const { setting, network } = start({ ranges: rangesOf([IP]) });
    setting.allocate(network, 'a', { attributes: { mac: 'auto' } });
    const allocation = network.byOwner(ownerOf('a'))!;
    assert.equal(allocation.attributes.mac, FIXED);
    assert.throws(() => decideUpdate(network, allocation, { mac: OTHER }, setting.origin), {
      code: 'address_reserved',
    });
  });

  it('a VM whose MAC has changed gets another address of its reservation than the one with its former, fixed MAC', () => {
    const { setting, network } = start({ sticky_seconds: 60 });
    setting.reserve(network, 'r', `${IP}-10.0.0.7`, 'a');
    assert.equal(setting.allocate(network, 'a', WITH_FIXED), IP);
    setting.release(network, 'a');
    const attributes = { mac: OTHER };
    assert.equal(setting.decide(network, 'a', { attributes, wish: '10.0.0.7' })[0]!.ip, '10.0.0.7');
    assert.equal(setting.allocate(network, 'a', { attributes }), '10.0.0.6');
  });

  it('in a full network, a NIC with two former addresses gets the one that has no other fixed MAC', () => {
    const { setting, network } = start({ ranges: rangesOf([`${IP}-10.0.0.6`]) });
    const former = { type: 'reservation_added', network: 'n', reason: REASONS.former_address, ...ownerOf('a/eth0') };
    setting.apply([IP, '10.0.0.6'].map((range) => ({ ...former, reservation: range, range, ...setting.origin })));
    assert.equal(setting.allocate(network, 'a/eth0', { attributes: { mac: OTHER } }), '10.0.0.6');
  });

  it('a range cannot include an address with a fixed MAC, even for the NIC that has the MAC', () => {
    const { setting, network } = start();
    for (const ip of ['10.0.0.3', '10.0.0.4', IP]) {
      assert.throws(() => setting.decide(network, 'a', { ip, count: 3, ...WITH_FIXED }), {
        message: `ip ${IP} has the fixed MAC ${FIXED}: it cannot be part of a range or prefix`,
      });
    }
    assert.equal(setting.allocate(network, 'a', { count: 5, ...WITH_FIXED }), '10.0.0.6-10.0.0.10');
    assert.equal(setting.allocate(network, 'b', { count: 4 }), '10.0.0.1-10.0.0.4');
  });
});

describe("a network's list of fixed MACs", () => {
  const adding =
    (fixed_macs: Record<string, string>, cidr = '10.0.0.16/28') =>
    () =>
      new Setting().add('n', cidr, { meta: { fixed_macs } });

  it('only host addresses of the network can have a fixed MAC, and no two can have the same one', () => {
    adding({ '10.0.0.17': FIXED, '10.0.0.30': OTHER })();
    for (const ip of ['10.0.0.16', '10.0.0.31', '::10.0.0.20']) {
      assert.throws(adding({ [ip]: FIXED }), { code: 'invalid_request', message: /is not a host address/ });
    }
    assert.throws(adding({ '10.0.0.17': FIXED, '10.0.0.18': FIXED }), /two VMs could get that MAC/);
  });

  it('a network can have 256 fixed MACs, but no more', () => {
    const hex = (number: number) => number.toString(16).padStart(2, '0');
    const entryOf = (_: unknown, at: number) => [`fd00::1${hex(at)}`, `52:54:00:00:0${at >> 8}:${hex(at % 256)}`];
    const addingSo = (length: number) => adding(Object.fromEntries(Array.from({ length }, entryOf)), 'fd00::/64');
    addingSo(256)();
    assert.throws(addingSo(257), /at most 256/);
  });

  it('an allocated address can get a fixed MAC only if it is a single address that has this MAC', () => {
    const fixing = (spec: object) => () => {
      const { setting, network } = start({ meta: undefined });
      setting.allocate(network, 'a', { ip: IP, ...spec });
      decideUpdateNetwork(setting.pool, network, { meta: { fixed_macs: { [IP]: FIXED } } }, setting.origin);
    };
    fixing(WITH_FIXED)();
    for (const spec of [{}, { attributes: { mac: OTHER } }, { ...WITH_FIXED, count: 2 }]) {
      assert.throws(fixing(spec), { code: 'network_in_use' });
    }
  });
});
