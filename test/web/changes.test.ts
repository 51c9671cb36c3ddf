import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { take } from '../../src/web/lists.ts';
import { summarizeChanges } from '../../src/web/overview/changes.ts';
import { seen, startObservedSite } from '../features/hypervisors/sightings/site.ts';
import { macOf, startSite } from '../features/hypervisors/hosts/site.ts';

describe('the latest changes', () => {
  it("the console's list of latest changes has one entry per user request, and omits internal holds on released addresses", async (t) => {
    const { admin, register } = await startSite(t);
    await admin.networks.add({ name: 'six', cidr: 'fd00::/64', unique_mac: true });
    const networks = ['lan', 'six'];
    const hv1 = await register(1, { networks });
    await hv1.declare(1, { nics: [{ mac: macOf(1), networks }] });
    await admin.vms.delete('vm1');
    await hv1.confirm(1);
    const { id } = await admin.networks.reserve('lan', { range: '10.9.0.2', reason: 'printer' });
    await admin.networks.unreserve('lan', id);
    const entries = await Array.fromAsync(admin.audit({}));
    assert.equal(entries.filter(({ action }) => action.startsWith('reservation_')).length, 6);
    assert.deepEqual(
      summarizeChanges(entries)
        .slice(0, 4)
        .map(({ text }) => text),
      [
        'Removed the reservation of 10.9.0.2',
        'Reserved 10.9.0.2: printer',
        'Released 2 addresses of vm1',
        'Allocated 2 addresses to vm1',
      ],
    );
  });

  it("the console's list of latest changes shows a provider that a user added, but not a provider that ippool added automatically", async (t) => {
    const { admin, hv1 } = await startObservedSite(t);
    await hv1.see(seen(2, 9));
    await admin.providers.set({ name: 'mine', type: 'push' });
    const entries = (await take(admin.audit({}))).filter(({ action }) => action === 'provider_set');
    assert.equal(entries.length, 2);
    assert.deepEqual(
      summarizeChanges(entries).map(({ text }) => text),
      ['Set up provider mine of the type push'],
    );
  });
});
