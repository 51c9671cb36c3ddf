// Addresses that hosts report as used although the pool may not know it: disputed ones after a restore, and guests' static addresses.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { disputeObstacles, findDisputeOf } from '../../../../src/features/hypervisors/holds/disputed-addresses.ts';
import { obstaclesIn } from '../../../core/pool/manual/obstacles.ts';
import { at, Guarded, macOf } from './guarded.ts';

const RESERVED = { code: 'address_reserved' };
const UUID = 'abcdef00-0000-4000-8000-000000000001';

describe('a disputed address', () => {
  const dispute = (site: Guarded, last: number) =>
    site.report('hv1', { restored_at: 1, disputed: [{ vm_id: 'web', vrf: 'default', ip: at(last), mac: macOf(1) }] });

  it('only the VM that the host names, or a recovery, can get or adopt a disputed address', () => {
    const site = new Guarded();
    dispute(site, 5);
    const range = (first: number, last: number) => site.allocation('db', first, { end_ip: at(last) });
    for (const events of [site.allocation('db', 5), range(4, 5), range(5, 6)]) {
      assert.throws(() => site.guard(events), RESERVED);
    }
    for (const events of [site.allocation('web', 5), range(3, 4), range(6, 7)]) site.guard(events);
    site.commit(site.allocation('', 5), { isRecovery: true });
    assert.throws(() => site.guard(site.adoption(5, 'db')), RESERVED);
    site.commit(site.adoption(5, 'web'));
  });

  it("a dispute involves the VM that has the address, also through a domain's MAC, but does not stop the claim that it is about", () => {
    const site = new Guarded();
    site.give('db', 5);
    dispute(site, 5);
    const isInvolved = (vm: string, macs: string[] = [], claimant?: string) =>
      findDisputeOf(site.hosts, [site.lan], vm, macs, claimant) !== undefined;
    assert.deepEqual([isInvolved(UUID, [macOf(5)]), isInvolved(UUID, [macOf(6)])], [true, false]);
    assert.deepEqual([isInvolved('web', [], 'hv1'), isInvolved('web', [], 'hv2')], [false, true]);
    assert.equal(isInvolved('db', [], 'hv1'), true);
  });

  it('the allocator skips the addresses that are disputed now, also after a new report or a resize', () => {
    const site = new Guarded();
    site.obstacles = obstaclesIn(site.lan, []).with(disputeObstacles(site.hosts));
    const next = (spec = {}) => site.decide(site.lan, 'db', spec)[0]!.ip;
    dispute(site, 1);
    assert.equal(next(), at(2));
    dispute(site, 17);
    assert.equal(next(), at(1));
    site.allocate(site.lan, 'all', { count: 14 });
    site.apply(site.update({ cidr: parseCidr('10.0.0.0/27') }));
    site.allocate(site.lan, 'more', { ip: at(15), count: 2 });
    assert.equal(next(), at(18));
  });

  it('a disputed address returns to its previous owner only with the MAC that the host names, and only if no other device uses it', () => {
    const site = new Guarded({ sticky_seconds: 60 });
    site.give('web', 5);
    site.commit(site.releaseOf(5));
    dispute(site, 5);
    const ipFor = (mac: string, ...seen: object[]) => {
      site.obstacles = obstaclesIn(site.lan, seen).with(disputeObstacles(site.hosts));
      return site.decide(site.lan, 'web', { attributes: { mac } })[0]!.ip;
    };
    const device = { kind: 'device', ip: at(5), mac: macOf(9) };
    assert.deepEqual([ipFor(macOf(1)), ipFor(macOf(2)), ipFor(macOf(1), device)], [at(5), at(1), at(1)]);
  });
});

describe("a guest's static address", () => {
  function configure(site: Guarded, host: string, { ip = at(5), mac = macOf(1), vm_id = UUID, peers = [] } = {}) {
    const guest = { vm_id, vmid: '101', kind: 'VM', name: 'Web', host, addresses: [{ vrf: 'default', ip, mac }] };
    site.report(host, { inventory: [guest], peers });
  }

  it('an allocation can have a static address if it matches the guest by ID or MAC, or has no MAC and matches by name or VMID', () => {
    const site = new Guarded();
    configure(site, 'hv1');
    const own = { mac: macOf(1) };
    const other = { mac: macOf(2) };
    for (const [vm, more] of [[UUID, other], ['db', own], [''], ['101'], ['web'], ['db', { hostname: 'WEB' }]]) {
      site.guard(site.allocation(vm, 5, more));
    }
    for (const [vm, more] of [['db'], ['web', other]]) {
      assert.throws(() => site.guard(site.allocation(vm, 5, more)), RESERVED);
    }
    site.commit(site.allocation('', 5));
    assert.throws(() => site.guard(site.adoption(5, 'db')), RESERVED);
  });

  it('a static IPv6 address does not block the IPv4 address with the same value', () => {
    const site = new Guarded();
    configure(site, 'hv1', { ip: `::${at(5)}` });
    site.give('db', 5);
  });

  it('a static address that two guests have is left to the agents if either of their hosts lists the other as a peer', () => {
    const allocating = (ofFirst: string[], ofSecond: string[]) => () => {
      const site = new Guarded();
      configure(site, 'hv1', { peers: ofFirst });
      configure(site, 'hv2', { peers: ofSecond, mac: macOf(2), vm_id: 'other' });
      site.give(UUID, 5);
    };
    allocating(['hv2'], [])();
    allocating([], ['hv1'])();
    assert.throws(allocating([], []), RESERVED);
  });
});
