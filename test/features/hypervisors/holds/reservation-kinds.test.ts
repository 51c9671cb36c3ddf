// `lan` is 10.9.0.0/29.
import assert from 'node:assert/strict';
import { json } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import type { Client } from '../../../../src/client/client.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { startSite } from '../hosts/site.ts';

/** As releases have stored and exported them. */
const WORDINGS = {
  hold: { reason: 'Held until these hosts have stopped serving it: hv1', vm_id: 'web' },
  host: { reason: 'In use by the host itself: hv1' },
  added_range: { reason: 'Added by a resize, and reserved until every host serves it' },
  former_end: { reason: 'Former network or broadcast address, unreachable with the old netmask' },
  former_address: { reason: 'Former address, which the guest may still be using', vm_id: 'web' },
  previous_gateway: { reason: 'Previous gateway (NetBox API)' },
  preexisting: { reason: 'lease of 52:54:00:00:00:01 before ippool served the network' },
};
const range = '10.9.0.2';

const kindsIn = async ({ networks }: Client) => (await networks.reservations('lan')).map(({ kind }) => kind);

describe('the kind of a reservation', () => {
  for (const [kind, wording] of Object.entries(WORDINGS)) {
    it(`a user's reservation is not mistaken for ippool's own "${kind}" reservation just because it has the same "reason" text`, async (t) => {
      const { app, admin, register } = await startSite(t, { keepDeletedMs: 60_000 });
      const { id, network_id } = await admin.networks.reserve('lan', { range, ...wording });
      await admin.networks.split('lan', { prefix_length: 30, gateway: 'first' });
      await admin.networks.merge('lan', { prefix_length: 29 });
      await admin.networks.remove('lan');
      await admin.networks.restore(network_id);
      const hv1 = await register(1);
      await hv1.report({ addresses: ['10.9.0.1'] });
      assert.deepEqual(await kindsIn(admin), ['user']);
      const overlapping = { range, reason: 'other', vm_id: 'web' };
      await assert.rejects(admin.networks.reserve('lan', overlapping), { code: 'reservation_overlap' });

      const pool = new AddressSpace();
      const copy = reducersOf(pool);
      for (const event of app.reducers.snapshot().events) copy.apply(event);
      assert.equal(pool.network(network_id).reservations.get(id)?.kind, 'user');
      await admin.networks.unreserve('lan', id);
    });

    it(`an import infers the reservation kind "${kind}" from the reason text only if the export has no "kind" field`, async (t) => {
      const { admin } = await startSite(t);
      const { id } = await admin.networks.reserve('lan', { range, ...wording });
      const exported = await json(admin.export());
      const reimport = async () => {
        await admin.networks.unreserve('lan', id);
        await admin.import(exported);
        return kindsIn(admin);
      };
      assert.deepEqual(await reimport(), ['user']);
      delete exported.reservations[0].kind;
      assert.deepEqual(await reimport(), [kind]);
      assert.deepEqual((await json(admin.export())).reservations, exported.reservations);
    });
  }

  it('an import refuses a user\'s reservation that was edited to have an internal kind, such as "hold"', async (t) => {
    const { admin } = await startSite(t);
    const { id } = await admin.networks.reserve('lan', { range, reason: 'printer' });
    const exported = await json(admin.export());
    assert.equal(exported.reservations[0].kind, undefined);
    await admin.networks.unreserve('lan', id);
    for (const kind of ['hold', 'host', 'other']) {
      exported.reservations[0].kind = kind;
      await assert.rejects(admin.import(exported), { message: /1 row is refused/ });
    }
  });

  it('only the reservations that "ippool setup" makes for existing DHCP clients get the kind "preexisting"', async (t) => {
    const { networks } = (await startSite(t)).admin;
    const lease = { range, ...WORDINGS.preexisting, ttl: 604_800 };
    for (const [kind, request] of [
      ['preexisting', lease],
      ['preexisting', { ...lease, ttl: 60 }],
      ['preexisting', { range, reason: 'static host of an unknown client before ippool served the network' }],
      ['user', { ...lease, reason: 'printer of the office before ippool served the network' }],
      ['user', { ...lease, range: '10.9.0.2-10.9.0.3' }],
      ['user', { ...lease, vm_id: 'web' }],
      ['user', { ...lease, owner: 'Platform team' }],
    ] as const) {
      const added = await networks.reserve('lan', request);
      assert.equal(added.kind, kind, JSON.stringify(request));
      await networks.unreserve('lan', added.id);
    }
  });
});
