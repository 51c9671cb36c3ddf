import assert from 'node:assert/strict';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import request from 'supertest';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { openFolder } from '../../../src/server/wiring/compose.ts';
import { startSite } from '../../support/site.ts';

/** Opens a folder, which is closed cleanly at the end of the block. */
async function open(dir: string) {
  const { handle, close } = await openFolder(dir, (error) => assert.fail(error));
  const post = async (path: string, body: object) => {
    const response = await request(handle).post(`/api/v1${path}`).send(body);
    assert.ok(response.ok, response.text);
    return response.body as { ip: string };
  };
  /** Returns the last byte of a new address. */
  const next = async (network_id: string) => Number((await post('/allocations', { network_id })).ip.split('.')[3]);
  return { post, next, [Symbol.asyncDispose]: close };
}

/** Returns a cleanly stopped folder and a snapshot of it while it ran. The networks `a` and `b` have given out .2 in both. */
async function folders(t: TestContext) {
  const root = await mkdtemp(join(tmpdir(), 'ippool-lost-choices-'));
  t.after(() => rm(root, { recursive: true }));
  const stopped = join(root, 'stopped');
  const snapshot = join(root, 'snapshot');

  await using service = await open(stopped);
  for (const [index, name] of ['a', 'b'].entries()) {
    await service.post('/networks', { cidr: `10.${index}.0.0/24`, name, gateway: 'first' });
    assert.equal(await service.next(name), 2);
  }
  await cp(stopped, snapshot, { recursive: true });
  return { stopped, snapshot };
}

function assertSkipped(byte: number): void {
  assert.ok(byte >= 66 && byte <= 192, `.${byte} is not a quarter to three quarters ahead`);
}

it('a clean restart keeps the order of addresses, also after a stop of release 2.0.0', async (t) => {
  const { stopped } = await folders(t);
  {
    await using service = await open(stopped);
    assert.equal(await service.next('a'), 3);
  }

  const lock = join(stopped, 'LOCK');
  const note = await readFile(lock, 'utf8');
  assert.match(note, /,"doubts":\[\]/);
  await writeFile(lock, note.replace(',"doubts":[]', ''));
  await using service = await open(stopped);
  assert.equal(await service.next('a'), 4);
});

it('after an unclean stop, each network skips ahead once, even if clean restarts come before its first allocation', async (t) => {
  const { snapshot } = await folders(t);
  let first;
  {
    await using service = await open(snapshot);
    first = await service.next('a');
    assertSkipped(first);
  }

  await using service = await open(snapshot);
  assert.equal(await service.next('a'), first + 1);
  assertSkipped(await service.next('b'));
});

it('after an unclean stop, a new network begins at its first address, and the parts of a split network skip ahead', async (t) => {
  await using service = await open((await folders(t)).snapshot);
  await service.post('/networks', { cidr: '10.9.0.0/24', name: 'new', gateway: 'first' });
  assert.equal(await service.next('new'), 2);

  await service.post('/networks/a/split', { prefix_length: 25, gateway: 'first' });
  assert.ok((await service.next('a')) > 30);
});

/** Returns a site without hosts that has just been restored. Its network `used` is empty, but has given out .2. */
async function restoredSite() {
  const store = new MemoryStore();
  const site = await startSite({ store });
  await site.add('10.1.0.0/24', { name: 'used', gateway: 'first' });
  await site.add('10.2.0.0/24', { name: 'unused', gateway: 'first' });
  await site.give({ network_id: 'used', vm_id: 'a' });
  await site.remove('/vms/a').expect(200);
  await store.commit(site.reducers.afterRestore(site.clock.now));
  return { ...site, next: async (network_id: string) => (await site.give({ network_id })).ip };
}

it('where no host reports, a restore makes an empty network wait if it was once used', async () => {
  const { post, next } = await restoredSite();
  const refused = await post<{ code: string }>('/allocations', { network_id: 'used' });
  assert.equal(refused.body.code, 'agents_pending');

  await post('/resume');
  assert.equal(await next('used'), '10.1.0.129');
});

it('resume makes a network skip ahead that was added during the wait, but none that has skipped already', async () => {
  const { add, post, next } = await restoredSite();
  assert.equal(await next('unused'), '10.2.0.128');
  await add('10.3.0.0/24', { name: 'lost', gateway: 'first' });

  await post('/resume');
  assert.deepEqual([await next('unused'), await next('lost')], ['10.2.0.129', '10.3.0.128']);
});
