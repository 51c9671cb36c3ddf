// ../hosts/own-addresses.integration.test.ts follows a host's addresses through the API.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { decideUnreserve } from '../../../../src/core/pool/decide/reservation.ts';
import { userReservationAt } from '../../../../src/features/hypervisors/holds/held-addresses.ts';
import { decideHostAddresses, hostAddressProblems } from '../../../../src/features/hypervisors/holds/host-addresses.ts';
import { rangesOf } from '../../../core/pool/setting.ts';
import { startSite } from '../hosts/site.ts';
import { at, Guarded } from './guarded.ts';

const RESERVED = { code: 'address_reserved' };

/** Reports the addresses of `hv1`, and makes its reservations match them. */
function report(site: Guarded, ...lasts: number[]) {
  const host = { name: 'hv1', addresses: lasts.map(at) };
  site.report('hv1', host);
  site.commit(decideHostAddresses(site.lan, host, site.origin), { withdrawnOn: 'hv1' });
  return site.reserved;
}

const removalOf = ({ lan, origin }: Guarded, last: number) =>
  decideUnreserve(lan, lan.reservationIndex.at(BigInt(last))[0]!.id, 'removed', origin);

describe("the reservation of a host's own address", () => {
  it('a user can remove the reservation of an address only when the host no longer has it, or is declared dead', async (t) => {
    const { admin, register } = await startSite(t);
    const hv1 = await register(1);
    const hv2 = await register(2);
    await hv1.report({ addresses: ['10.9.0.2'] });
    await hv2.report({ addresses: ['10.9.0.3'] });
    const removals = (await admin.networks.reservations('lan')).map(
      ({ id }) =>
        () =>
          admin.networks.unreserve('lan', id),
    );
    for (const remove of removals) await assert.rejects(remove, RESERVED);
    await hv1.report({ addresses: [] });
    await admin.hosts.declareDead('hv2', { force: true });
    for (const remove of removals) await remove();
    assert.deepEqual(await admin.networks.reservations('lan'), []);
  });

  it("a resize can remove the reservation of a host's address, but another change or another network's resize cannot", () => {
    const site = new Guarded();
    const other = site.add('other', '10.1.0.0/28');
    report(site, 12);
    for (const change of [
      site.update({ description: 'lab' }),
      site.update({ cidr: parseCidr('10.1.0.0/27') }, other),
    ]) {
      assert.throws(() => site.guard([...removalOf(site, 12), ...change]), RESERVED);
    }
    site.commit(site.update({ cidr: parseCidr('10.0.0.0/29') }));
    assert.deepEqual(site.reserved, []);
  });

  it('the reservation of a lost address expires, and can be removed even if the host has just reported the address again', () => {
    const site = new Guarded();
    report(site, 2, 3);
    assert.deepEqual(report(site, 200), ['2', '3'], 'a bridge that is being set up has no address');
    assert.deepEqual(report(site, 2, 200), ['2', '3 expires']);
    site.report('hv1', { addresses: [at(2), at(3)] });
    site.commit(removalOf(site, 3));
    assert.deepEqual(site.reserved, ['2']);
  });

  it("a host's address is reserved while a VM could get it, even if only on request, and does not count as a user's reservation", () => {
    const site = new Guarded({ excluded: rangesOf([at(2)]), meta: { dns_servers: [at(3)] } });
    assert.deepEqual(report(site, 2, 3), ['3']);
    assert.equal(userReservationAt(site.lan, 3n), undefined);
    site.commit(site.update({ excluded: rangesOf([at(3)]) }));
    assert.deepEqual(site.reserved, ['2', '3']);
    assert.deepEqual(report(site, 2, 3), ['2']);
  });

  it("a host's address can be recorded under the host's name, also inside a user's reservation for that name", () => {
    const site = new Guarded();
    report(site, 2, 3);
    site.reserve(site.lan, 'own', at(2), 'hv1');
    site.reserve(site.lan, 'other', at(3), 'web');
    assert.equal(site.allocate(site.lan, 'hv1', { ip: at(2) }), at(2));
    assert.throws(() => site.decide(site.lan, 'hv1/eth1', { ip: at(3) }), RESERVED);
  });

  it('after a restore, an edit reserves only those addresses of a host that it makes available to VMs', () => {
    const site = new Guarded({ excluded: rangesOf([at(2)]) });
    site.report('hv1', { addresses: [at(2), at(3)], restored_at: 1 });
    site.commit(site.update({ excluded: [] }));
    assert.deepEqual(site.reserved, ['2']);
  });
});

describe("the problems with a host's own addresses", () => {
  const problemsOf = (site: Guarded, lasts: number[], showsVms = true) =>
    hostAddressProblems(site.lan, { name: 'hv1', addresses: lasts.map(at) }, showsVms).map(
      (text) => text.split('. ')[0],
    );

  it('an address that a VM has or may have is a problem, unless the allocation stands for the host itself', () => {
    const site = new Guarded();
    site.give('web', 2);
    site.give('', 3);
    site.apply([...site.allocation('hv1', 4), ...site.hold('db', 5, 'hv2')]);
    report(site, 2, 3, 4, 5);
    assert.deepEqual(problemsOf(site, [2, 3, 4, 5]), [
      'This host and a VM have the same address: 10.0.0.2 (web), 10.0.0.3, 10.0.0.5 (db)',
    ]);
    assert.deepEqual(problemsOf(site, [2], false), ['This host and a VM have the same address: 10.0.0.2']);
    assert.deepEqual(problemsOf(site, [4]), []);
  });

  it('addresses beyond the quarter that a host may reserve are a problem, unless they are reserved for nobody, and five are listed', () => {
    const site = new Guarded();
    const all = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11];
    assert.deepEqual(report(site, ...all), ['1', '2', '3', '4']);
    site.reserve(site.lan, 'web', at(5), 'web');
    site.reserve(site.lan, 'switch', at(6));
    const problem = `A VM can get an address of this host: ${[5, 7, 8, 9, 10].map(at).join(', ')}`;
    assert.deepEqual(problemsOf(site, all.slice(0, -1)), [problem]);
    assert.deepEqual(problemsOf(site, all), [`${problem}, and 1 more`]);
  });
});
