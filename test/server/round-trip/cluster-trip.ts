import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { exportText } from '../../../src/features/ipam/transfer/export-text.ts';
import { createDataFolder } from '../../../src/core/store/journal/create.ts';
import { load } from '../../../src/core/store/journal/offline.ts';
import { reducersOf, poolEvents } from '../../support/reducers.ts';
import type { Site } from '../../features/cluster/etcd/site.ts';
import type { RandomState } from './random-state.ts';
import { exportFrom, exportOf, restore, serviceOn, withoutExpired } from './round-trip.ts';

/** Changes that a cluster commits at once; see server/wiring/service-options.ts. */
export const AT_ONCE = 250;

/**
 * Takes a state through all places that may have it, and compares the exports byte for byte:
 *
 *     state → data folder → file → node of a cluster → another node, which reads everything from etcd → the same file
 */
export async function checkClusterTrip(site: Site, { pool, now }: RandomState): Promise<void> {
  const text = await throughFolder(pool, now);
  const expected = withoutExpired(text, now);
  const prefix = site.prefix();
  const one = nodeOf(site, prefix, 'one');
  const two = nodeOf(site, prefix, 'two');
  try {
    const service = await serviceOn(one.store, one.pool, now, AT_ONCE);
    assert.deepEqual((await restore(service, text)).refused, []);
    assert.equal(await exportFrom(service), expected);
    await two.store.open(({ events }) => poolEvents(events).forEach((event) => two.pool.apply(event)));
    two.pool.advance(now);
    assert.equal(exportOf({ pool: two.pool, now }), expected);
  } finally {
    await Promise.all([one.close(), two.close()]);
  }
}

async function throughFolder(pool: AddressSpace, now: number): Promise<string> {
  const root = mkdtempSync(join(tmpdir(), 'ippool-round-trip-'));
  try {
    const dir = join(root, 'data');
    await createDataFolder(dir, reducersOf(pool).snapshot(), new Date(now).toISOString());
    const folder = await load(dir, reducersOf());
    return [...exportText(folder.export({ now, includes: () => true }))].join('');
  } finally {
    rmSync(root, { recursive: true });
  }
}

/** A node of the cluster at a prefix, with its own copy of the state. */
function nodeOf(site: Site, prefix: string, node: string) {
  const closing: (() => unknown)[] = [];
  const pool = new AddressSpace();
  const store = site.store({ after: (close: () => unknown) => closing.push(close) } as never, {
    prefix,
    node,
    reducers: reducersOf(pool),
  });
  return { pool, store, close: () => Promise.all(closing.map((close) => close())) };
}
