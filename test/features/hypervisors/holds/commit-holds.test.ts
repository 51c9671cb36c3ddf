import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decideUnreserve } from '../../../../src/core/pool/decide/reservation.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { heldIn } from '../../../../src/features/hypervisors/holds/held-addresses.ts';
import { at, Guarded, macOf } from './guarded.ts';

const HV1 = { host: 'hv1' };
const HV2 = { host: 'hv2' };
const NO_AGENT = { host: 'hv9' };
const NO_MAC = { mac: undefined };
const RESERVED = { code: 'address_reserved' };
const UUID = 'abcdef00-0000-4000-8000-000000000001';
const OTHER = 'abcdef00-0000-4000-8000-000000000002';

describe('the holds that a commit adds', () => {
  for (const [title, attributes, expected] of [
    ['its own host only', HV2, ['3 web hv2']],
    ["the hosts of the VM's other holds, if its own host has no agent", NO_AGENT, ['3 web hv1']],
    ["the hosts of the VM's other holds, if it was returned to the VM", { epoch: 0 }, ['3 web hv1']],
    ['no host, if it never had one', {}, []],
    ['no host, if it has no MAC', { ...NO_AGENT, ...NO_MAC }, []],
  ] as const) {
    it(`a released address of a VM that has another hold is held for ${title}`, () => {
      const site = new Guarded();
      site.apply(site.hold('web/eth0', 2, 'hv1'));
      site.give('web/eth1', 3, attributes);
      site.commit(site.change(3, { hostname: 'www' }));
      assert.deepEqual(site.holds, ['2 web hv1']);
      site.commit(site.releaseOf(3));
      assert.deepEqual(site.holds.slice(1), expected);
    });
  }

  it("a hold records the guest's MAC and the token that allocated the address, and leaves out the VM's other hosts", () => {
    const site = new Guarded();
    site.give('web/eth0', 2, HV1);
    site.give('web/eth1', 3, { ...HV2, allocated_by: 'script' });
    site.commit(site.releaseOf(3));
    const [{ hosts, macs, chargedTo }] = heldIn(site.lan);
    assert.deepEqual([hosts, macs, chargedTo], [['hv2'], [macOf(3)], 'script']);
  });

  it('an address without a VM is not held, even if it has a MAC and a host', () => {
    const site = new Guarded();
    site.give('', 2, HV1);
    site.commit(site.releaseOf(2));
    assert.deepEqual(site.holds, []);
  });

  it("an address that names no host is held for its VM's host when it is given another host", () => {
    const site = new Guarded();
    site.give('web/eth0', 2, HV1);
    site.give('web/eth1', 3);
    site.commit(site.change(3, HV2));
    assert.deepEqual(site.holds, ['3 web hv1']);
  });

  it("a VM's addresses without a host are held, if DHCP can serve them, when the address that names the host goes to another VM", () => {
    const site = new Guarded();
    site.give('web/eth0', 2, { ...HV1, ...NO_MAC });
    site.give('web/eth1', 3);
    site.give('web/eth2', 4, NO_MAC);
    site.commit(site.adoption(2, 'db', {}, 'hv1'));
    assert.deepEqual(site.holds, ['3 web hv1']);
  });

  it('an address is held for the linked domain when its link ends, and not when something else changes', () => {
    const site = new Guarded();
    site.give('web', 2, { ...HV1, linked_uuid: UUID });
    site.commit(site.change(2, { hostname: 'www' }));
    assert.deepEqual(site.holds, []);
    site.commit(site.change(2, { linked_uuid: null }));
    assert.deepEqual(site.holds, [`2 ${UUID} hv1`]);
  });

  // A commit that writes an allocation conflicts with a concurrent release of it, and the history shows the write.
  it('a commit writes another address of the VM only if one of the two becomes served because of the other', () => {
    const site = new Guarded();
    const written = (events: readonly PoolEvent[]) => events.map(({ ip }) => ip);
    site.give('web/eth0', 2, HV1);
    assert.deepEqual(written(site.give('web/eth1', 3, HV1)), [at(3)]);
    assert.deepEqual(written(site.give('web/eth2', 4, NO_MAC)), [at(4)]);
    assert.deepEqual(written(site.give('web/eth3', 5)), [at(5), at(2), at(3)]);
    assert.deepEqual(written(site.commit(site.change(5, { hostname: 'www' }))), [at(5)]);
    assert.deepEqual(written(site.commit(site.change(4, { mac: macOf(4) }))), [at(4), at(2), at(3)]);
    site.give('db', 6);
    assert.deepEqual(written(site.commit(site.adoption(6, 'web/eth4'))), [at(6), at(2), at(3)]);
    site.give('mail/eth0', 7, HV2);
    assert.deepEqual(written(site.commit(site.change(7, { host: 'hv9' }))).filter(Boolean), [at(7)]);
  });
});

describe('a held address', () => {
  function held() {
    const site = new Guarded();
    site.apply(site.hold('web', 5, 'hv1'));
    return site;
  }

  it('an import cannot give a held address to another VM, alone or in a range, but can give the addresses beside it', () => {
    const site = held();
    const importing = (first: number, last?: number) => () =>
      site.guard(site.allocation('db', first, last && { end_ip: at(last) }));
    for (const refused of [importing(5), importing(5, 6), importing(4, 5)]) assert.throws(refused, RESERVED);
    for (const granted of [importing(3, 4), importing(6, 7)]) assert.equal(granted().length, 1);
    site.apply(site.allocation('db', 4));
    assert.throws(() => site.guard([...site.releaseOf(4), ...site.allocation('db', 4, { end_ip: at(5) })]), RESERVED);
  });

  it('a commit that adds a hold cannot give its address to another VM, and a commit that ends the hold can', () => {
    const site = held();
    const free = new Guarded();
    const allocation = site.allocation('db', 5, { mac: macOf(5) });
    assert.throws(() => free.guard([...free.hold('web', 5, 'hv9'), ...allocation]), RESERVED);
    const ended = decideUnreserve(site.lan, heldIn(site.lan)[0]!.id, 'removed', site.origin);
    site.commit([...ended, ...allocation], { withdrawnOn: 'hv1' });
    assert.deepEqual([site.allocationAt(5).vm_id, site.holds], ['db', []]);
  });

  it('an allocation at an address that is held for another VM can be edited, and can go only to that VM', () => {
    const site = held();
    site.apply(site.allocation('', 5));
    const [hold] = heldIn(site.lan);
    site.commit(site.change(5, { hostname: 'printer' }));
    assert.equal(heldIn(site.lan)[0]!.id, hold!.id, 'a confirmation of the hold must still count');
    assert.throws(() => site.guard(site.adoption(5, 'db')), { code: 'address_taken' });
    site.commit(site.adoption(5, 'web'));
    assert.equal(site.allocationAt(5).vm_id, 'web');
  });

  it('a held address that a user allocates to its VM again is marked as returned, but not by a start', () => {
    const epochsAfter = (site: Guarded, more = {}) => {
      site.commit([...site.allocation('web', 5, more), ...site.allocation('db', 6)]);
      return [5, 6].map((last) => site.allocationAt(last).attributes.epoch);
    };
    assert.deepEqual(epochsAfter(held()), [0, undefined]);
    assert.deepEqual(epochsAfter(held(), { epoch: 7 }), [7, undefined]);
  });

  it('a user can remove or import a hold only if none of its hosts serves the network', () => {
    const site = held();
    const removal = decideUnreserve(site.lan, heldIn(site.lan)[0]!.id, 'removed', site.origin);
    assert.throws(() => site.guard(removal), RESERVED);
    assert.throws(() => site.guard(site.hold('db', 6, 'hv9', 'hv1')), { code: 'invalid_request' });
    site.declareDead('hv1');
    site.commit([...removal, ...site.hold('db', 6, 'hv9', 'hv1')]);
    assert.deepEqual(site.holds, ['6 db hv9 hv1']);
  });
});

describe('the link of a VM to a domain', () => {
  it('an address that a linked VM gets or adopts inherits the link, unless it has its own or the commit ends the link', () => {
    const site = new Guarded();
    site.give('web/eth0', 2, { linked_uuid: UUID });
    site.give('', 3);
    const linkOf = (...events: PoolEvent[][]) => site.guard(events.flat())[0]!.linked_uuid;
    const added = site.allocation('web/eth1', 4);
    assert.deepEqual(
      [
        linkOf(added),
        linkOf(site.adoption(3, 'web/eth1')),
        linkOf(site.allocation('web/eth1', 4, { linked_uuid: OTHER })),
        linkOf(added, site.change(2, { linked_uuid: null })),
        linkOf(site.change(2, { linked_uuid: null })),
      ],
      [UUID, UUID, OTHER, undefined, undefined],
    );
  });

  it('an edit of an address does not link it', () => {
    const site = new Guarded();
    site.give('web/eth1', 3);
    site.give('web/eth0', 2, { linked_uuid: UUID });
    site.commit(site.change(3, { hostname: 'www' }));
    assert.equal(site.allocationAt(3).attributes.linked_uuid, undefined);
  });
});
