import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { ClusterState } from '../../../src/migration/cluster-state.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { reducersOf } from '../../support/reducers.ts';
import { Site } from './site.ts';

/** The keys that the last build without a log left: a network, an allocation, a released one, and a node that has stopped. */
const KEYS = JSON.parse(readFileSync(new URL('earlier-data.json', import.meta.url), 'utf8')) as Record<string, string>;

// About 1 s.
describe('etcd with data of the time before the log', { skip: missingEtcd() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.start();
  });
  after(() => site.stop());

  const states: Readonly<Record<string, Readonly<Record<string, string>>>> = {
    'of a cluster': KEYS,
    'of a node that has only started': { 'fence/a': 'x' },
    'of a migration that has ended': { moved: 'x' },
    'of a migration that was interrupted': { moving: 'x', 'ip/default/0a000001': '{}' },
  };
  for (const [what, keys] of Object.entries(states)) {
    it(`${what}: no node starts on it, nobody reads it as empty, and it stays as it is`, async (t) => {
      const prefix = site.prefix();
      const { gateway } = site;
      await gateway.change(Object.entries(keys).map(([key, value]) => ({ put: [prefix + key, value] })));
      const expected = await gateway.range(prefix);
      const refusal = { code: 'data_mismatch', message: /an older ippool.*migrate --from-etcd.*--etcd-prefix/ };
      await assert.rejects(
        site.store(t, { prefix }).open(() => undefined),
        refusal,
      );
      const engine = site.engine(prefix);
      t.after(() => engine.close());
      const cluster = new ClusterState(engine, prefix, 'word');
      await assert.rejects(cluster.read(reducersOf()), refusal);
      await assert.rejects(cluster.write([]), refusal);
      assert.deepEqual((await gateway.range(prefix)).entries, expected.entries);
    });
  }

  it('cannot be added beside a log: its nodes start nowhere where there is a key "moving"', async (t) => {
    const prefix = site.prefix();
    const engine = site.engine(prefix);
    t.after(() => engine.close());
    await engine.open(true);
    assert.deepEqual((await site.gateway.range(prefix)).entries, [], 'only looked at');
    await engine.open();
    const [mark] = (await site.gateway.range(prefix)).entries;
    assert.equal(mark?.key, `${prefix}moving`);
    await engine.open();
  });
});
