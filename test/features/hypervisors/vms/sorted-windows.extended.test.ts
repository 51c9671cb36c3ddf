import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import type { Scope } from '../../../../src/core/engine/scope/scope.ts';
import { parseSortKey, type SortKey } from '../../../../src/core/engine/queries/sorted-list.ts';
import { WINDOW_SIZE } from '../../../../src/features/hypervisors/vms/sorted-windows.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import { requestOf, SCOPE } from '../../../support/service.ts';

interface Query {
  readonly sort?: 'name' | '-name' | 'host' | '-host';
  readonly scope?: Scope;
  readonly filter?: { readonly network?: string; readonly host?: string };
}

async function start() {
  const app = await createTestApp({ cidr: '10.0.0.0/16' });
  const addStorage = () => app.networks.add(SCOPE, { cidr: parseCidr('10.1.0.0/24') ?? assert.fail() }, 'storage');
  let offset = 2n;
  /** Adds the VMs PREFIX-0, PREFIX-1, and so on. */
  const fill = (prefix: string, count: number) => {
    for (let vm = 0; vm < count; vm++) {
      const place = { network: 'default', ip: app.pool.network('default').ipAt(offset++) };
      const origin = { at: NOW, actor: 'test', request_id: 'fill' };
      app.pool.apply({ type: 'ip_allocated', ...place, vm_id: `${prefix}-${vm}`, nic: '', ...origin });
    }
  };
  /** Without a limit, the page is found by reading all VMs. */
  const page = async (limit?: number, { sort = 'name', scope = SCOPE, filter = {} }: Query = {}, after?: SortKey) => {
    const found: { id: string; key: SortKey | undefined }[] = [];
    for await (const slice of app.vmDirectory.sorted(scope, filter, { sort, limit, after })) {
      found.push(...slice.map(({ vm, position }) => ({ id: vm.id, key: parseSortKey(position) })));
      if (found.length > (limit ?? Infinity)) break;
    }
    return found.slice(0, limit);
  };
  const allPages = async (limit: number, query?: Query) => {
    const all = await page(limit, query);
    for (let next = all; next.length === limit; all.push(...next)) next = await page(limit, query, all.at(-1)?.key);
    return all;
  };
  const firstIds = async (limit: number) => (await page(limit)).map(({ id }) => id);
  return { ...app, addStorage, fill, page, allPages, firstIds };
}

describe('the pages of a sorted list of VMs', () => {
  it('once the VM list has been sorted, fetching a page reads only the VMs on that page and the VMs that have changed', async (t) => {
    const { fill, page, firstIds, allocations, pool } = await start();
    fill('web', 2 * WINDOW_SIZE);
    const first = await page(100);
    await allocations.allocate(SCOPE, requestOf('app'));
    await allocations.allocate(SCOPE, requestOf('web-1999', { attributes: { hostname: 'db' } }));
    await allocations.release(SCOPE, requestOf('web-0'));
    const { mock } = t.mock.method(pool, 'ofVm');
    assert.deepEqual(await firstIds(3), ['app', 'web-1999', 'web-1']);
    assert.equal((await page(100, {}, first.at(-1)?.key))[0]?.id, 'web-100');
    assert.ok(mock.callCount() < 300, `${mock.callCount()} VMs were read`);
  });

  it('a sorted VM list returns correct pages after all of its cached VMs are deleted, and after many VMs are added', async () => {
    const { fill, page, allPages, firstIds, allocations } = await start();
    fill('web', WINDOW_SIZE + 10);
    await page(1);
    for (let vm = 0; vm <= WINDOW_SIZE; vm++) await allocations.release(SCOPE, requestOf(`web-${vm}`));
    assert.deepEqual(await firstIds(1), [`web-${WINDOW_SIZE + 1}`]);
    fill('app', 2 * WINDOW_SIZE + 10);
    assert.deepEqual(await allPages(700), await page());
  });

  it('the cache of a sorted VM list is discarded after more than 10,000 VMs change, and the next listing is correct', async (t) => {
    const { fill, firstIds, pool } = await start();
    const watchVms = pool.watchVms.bind(pool);
    let watchers = 0;
    t.mock.method(pool, 'watchVms', (watcher: (vmId: string) => void) => {
      const unwatch = watchVms(watcher);
      watchers++;
      return () => (unwatch(), (watchers = 0));
    });
    assert.deepEqual([await firstIds(1), watchers], [[], 1]);
    fill('web', 10_001);
    fill('app', 1);
    assert.equal(watchers, 0);
    assert.deepEqual(await firstIds(2), ['app-0', 'web-0']);
  });

  it('a VM that is renamed while the VM list is being sorted appears in the right place in the next listing', async () => {
    const { fill, firstIds, allocations } = await start();
    fill('web', 500);
    const pending = firstIds(1);
    await new Promise(setImmediate);
    await allocations.allocate(SCOPE, requestOf('web-1', { attributes: { hostname: 'app' } }));
    await pending;
    assert.deepEqual(await firstIds(2), ['web-1', 'web-0']);
  });

  it('after random changes, reading a sorted VM list page by page returns the same VMs as reading it all at once', async () => {
    const { addStorage, page, allPages, allocations, networks, pool, pass } = await start();
    const random = new Random(SEED);
    const sometimes = <T>(value: T) => (random.below(2) === 0 ? value : undefined);
    const uuids = [0, 1, 2].map((number) => `abcdef00-0000-4000-8000-00000000000${number}`);
    const request = () => {
      const vm = random.below(8);
      const hostname = sometimes(`name-${random.below(6)}`);
      const isLinked = vm < uuids.length && random.below(2) === 0;
      return requestOf(isLinked ? `vm-${vm}` : (uuids[vm] ?? `vm-${vm}`), {
        network: random.pick(['default', 'storage']),
        attributes: { hostname, ...(isLinked && { linked_uuid: uuids[vm] }) },
        report: sometimes({ host: random.pick(['hv-1', 'hv-2']) }),
        ttl: sometimes(60),
      });
    };
    const changes = [
      ...Array.from({ length: 8 }, () => () => allocations.allocate(SCOPE, request())),
      ...Array.from({ length: 4 }, () => () => allocations.release(SCOPE, request())),
      () => (pool.find('storage') ? networks.remove(SCOPE, 'storage', true) : addStorage()),
      () => (pass(40_000), networks.sweep(SCOPE)),
    ];
    const queries: Query[] = [
      { sort: 'name' },
      { sort: '-host' },
      { filter: { host: 'hv-1' } },
      { filter: { network: 'default' } },
      { scope: { ...SCOPE, host: 'hv-2' } },
      { scope: { ...SCOPE, networks: new Set(['storage']) } },
    ];
    await addStorage();
    for (let step = 0; step < 300; step++) {
      await random
        .pick(changes)()
        .catch((error: unknown) => assert.ok(error instanceof PoolError, String(error)));
      for (const query of [random.pick(queries), random.pick(queries)]) {
        assert.deepEqual(await allPages(3, query), await page(undefined, query), `step ${step}`);
      }
    }
    assert.ok((await page()).length > 0);
  });
});
