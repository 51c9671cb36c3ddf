import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { seen, startObservedSite } from '../../features/hypervisors/sightings/site.ts';
import { macOf } from '../../features/hypervisors/hosts/site.ts';

describe('last_seen', () => {
  it("an allocation's last_seen field shows when its IP was last observed in use, and is cleared when the allocation's MAC changes", async (t) => {
    const { app, admin, hv1, allocate } = await startObservedSite(t);
    const { id } = await allocate({ mac: macOf(1) });
    await hv1.see(seen(2, 1));
    const at = new Date(app.clock.now).toISOString();
    assert.deepEqual((await admin.allocations.get(id)).last_seen, {
      at,
      mac: macOf(1),
      host: 'hv1',
      source: 'neighbor',
      expected: true,
    });
    assert.equal((await admin.allocations.update(id, { mac: macOf(2) })).last_seen, undefined);
  });

  it("a free address on which an unknown device was seen gets its own row in the address list, with the device's MAC", async (t) => {
    const { admin, hv1 } = await startObservedSite(t);
    await hv1.see(seen(4, 9));
    const { available, last_seen, alternatives } = await admin.networks.address('lan', '10.9.0.4');
    assert.deepEqual([available, last_seen?.expected, alternatives.length], [false, false, 4]);
    const { rows } = await admin.networks.addresses('lan', { state: 'free', limit: 10 });
    assert.deepEqual(
      rows.map((row) => [row.ip, row.count, row.last_seen?.mac]),
      [
        ['10.9.0.2', 2, undefined],
        ['10.9.0.4', 1, macOf(9)],
        ['10.9.0.5', 2, undefined],
      ],
    );
  });
});
