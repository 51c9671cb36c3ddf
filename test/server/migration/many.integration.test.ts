import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { fromCluster, toCluster } from '../../../src/server/migration/migrate.ts';
import type { PoolEvent } from '../../../src/core/pool/events/events.ts';
import { createDataFolder } from '../../../src/core/store/journal/create.ts';
import { load } from '../../../src/core/store/journal/offline.ts';
import { ClusterState } from '../../../src/server/migration/cluster-state.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { reducersOf } from '../../support/reducers.ts';
import { Site } from '../../features/cluster/etcd/site.ts';
import { Place } from '../../core/store/journal/place.ts';
import { added, allocated, reserved } from '../../features/cluster/log/events.ts';

const COUNT = 10_000;
const CREATED = Date.parse('2026-01-01T00:00:00Z');

// About 3 s.
describe('a migration of 10,000 allocations in two VRFs', { skip: missingEtcd() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(() => site.stop());

  it('10,000 allocations in two VRFs migrate to etcd and back, with every event unchanged', async (t) => {
    const from = await Place.make(t);
    const to = await Place.make(t);
    const reducers = reducersOf();
    for (const event of events()) assert.equal(reducers.admit(event), undefined);
    await createDataFolder(from.dir, reducers.snapshot(), new Date(CREATED).toISOString());
    const prefix = site.prefix();
    const engine = site.engine(prefix);
    t.after(() => engine.close());
    const summary = await toCluster(from.dir, new ClusterState(engine, prefix, 'word'), reducersOf());
    assert.equal(summary.allocations, COUNT);
    assert.deepEqual(
      await fromCluster(new ClusterState(engine, prefix, 'word'), to.dir, reducersOf(), CREATED),
      summary,
    );
    const textOf = async ({ dir }: Place) => JSON.stringify([...(await load(dir, reducersOf())).snapshot().events]);
    const original = await textOf(from);
    assert.ok(original.length > COUNT * 100);
    assert.ok((await textOf(to)) === original, 'the stored events differ');
  });
});

/** The same addresses in both VRFs, with texts that need escapes. */
function* events(): Generator<PoolEvent> {
  yield { ...added('default', '10.0.0.0/16'), name: 'blau ☂' };
  yield { ...added('other', '10.0.0.0/16'), vrf: 'tenant-b' };
  yield reserved('10.0.250.0/24');
  for (let n = 0; n < COUNT; n++) {
    const network = n % 2 === 0 ? { network: 'default' } : { network: 'other', vrf: 'tenant-b' };
    const place = (n >> 1) + 256;
    const more = n % 7 === 0 ? { hostname: `web-${n}`, tags: ['a', `"${n}"`], expires_at: 9e12 + n } : {};
    yield allocated(`vm ${n}\n`, `10.0.${place >> 8}.${place & 255}`, { ...network, ...more });
  }
}
