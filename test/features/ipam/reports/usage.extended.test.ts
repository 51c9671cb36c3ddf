import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { Journal } from '../../../../src/core/store/journal/journal.ts';
import { reducersOf } from '../../../support/reducers.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import { replayOnClose } from '../../../support/replay/in-process.ts';
import { observe } from '../../../support/replay/observe.mjs';
import { requestOf, SCOPE } from '../../../support/service.ts';
import { seededRandom } from '../../../support/site.ts';
import { sized } from '../../../support/size.ts';

const HOUR_MS = 3_600_000;

/** An application on a journal that is compacted often, at some time. */
async function open(dir: string, now: number) {
  const pool = new AddressSpace();
  const reducers = reducersOf(pool);
  const store = new Journal({
    dir,
    requireExisting: false,
    reducers,
    accept: () => undefined,
    fatal: (error) => assert.fail(error),
    log: () => undefined,
    now: () => now,
    compactBytes: 4096,
    compactRatio: 0,
  });
  observe(store, { dir, reducers }, replayOnClose);
  const app = await createTestApp({ store, pool, cidr: '10.0.0.0/24', cooldown_seconds: 5400 });
  app.pass(now - NOW);
  return { ...app, close: () => store.close() };
}

async function folder(t: TestContext): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'ippool-usage-'));
  t.after(() => rm(dir, { recursive: true }));
  return dir;
}

describe('usage', () => {
  it("usage history counts a network's allocations at the end of each hour, also across restarts", async (t) => {
    const dir = await folder(t);
    const random = seededRandom(3);
    const expected: object[] = [];
    let app = await open(dir, NOW);
    const vms = new Set<string>();
    for (let hour = 0; hour < sized(8, 40); hour++) {
      const counts = { added: 0, released: 0 };
      for (let i = 0; i < 8; i++) {
        app.pass(60_000);
        const vm_id = `vm-${Math.floor(random() * 40)}`;
        if (vms.delete(vm_id)) {
          await app.allocations.release(SCOPE, { network: 'default', owner: { vm_id, nic: '' } });
          counts.released++;
        } else {
          await app.allocations.allocate(SCOPE, requestOf(vm_id)); // often the address that is cooling
          vms.add(vm_id);
          counts.added++;
        }
      }
      app.pass((Math.floor(app.clock.now / HOUR_MS) + 1) * HOUR_MS - 1 - app.clock.now);
      const network = app.networks.get(SCOPE, 'default');
      const { allocated, cooldown } = await network;
      expected.push({ allocated: Number(allocated), cooling: Number(cooldown.cooling), ...counts });
      if (hour % 7 === 5) {
        await app.close();
        app = await open(dir, app.clock.now);
      }
      app.pass(1);
      const { steps } = await app.usage.ofNetwork(SCOPE, 'default', { from: NOW, to: app.clock.now - 1, step: 'hour' });
      assert.deepEqual(
        steps.map(({ at: _, ...step }) => step),
        expected,
        `after hour ${hour}`,
      );
    }
    await app.close();
  });

  it("a network's usage history includes the allocation counts from before the network was split", async () => {
    const app = await createTestApp({ cidr: '10.0.0.0/24' });
    for (const [vm_id, ip] of [
      ['vm-1', '10.0.0.5'],
      ['vm-2', '10.0.0.205'],
      ['vm-3', '10.0.0.206'],
    ] as const) {
      await app.allocations.allocate(SCOPE, requestOf(vm_id, { ip }));
    }
    app.pass(HOUR_MS);
    const spec = { prefixLength: 25, gateway: null };
    const { after } = await app.reshaping.split(SCOPE, 'default', spec, { isDryRun: false });
    app.pass(HOUR_MS);
    const allocatedIn = async (network: string) =>
      (await app.usage.ofNetwork(SCOPE, network, { from: NOW, step: 'hour' })).steps.map(({ allocated }) => allocated);
    assert.deepEqual(await allocatedIn('default'), [3, 1, 1]);
    assert.deepEqual(await allocatedIn(after[1]!.network.id), [2, 2]);
  });
});
