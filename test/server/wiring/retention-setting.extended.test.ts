import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { DAY_MS } from '../../../src/base/time-units.ts';
import { OFFLINE } from '../../../src/config/config.ts';
import { InstallationState } from '../../../src/core/installation/state.ts';
import { load } from '../../../src/core/store/journal/offline.ts';
import { emptyReducers } from '../../../src/server/wiring/offline.ts';
import { RetentionSetting } from '../../../src/server/wiring/retention-setting.ts';
import { ippool, startService } from '../../cli/in-process.ts';
import { added, allocated } from '../../core/store/journal/history.ts';
import { Place } from '../../core/store/journal/place.ts';
import { segments } from '../../core/store/journal/segments.ts';

/** Returns a folder whose history has a file for each of these ages, in days. */
async function folderAged(t: TestContext, ages: readonly number[]) {
  const place = await Place.make(t);
  const atAge = (age: number) => Date.now() - (age - 0.5) * DAY_MS;
  const groups = [...ages, 1].map((age, n) => [{ ...(n === 0 ? added : allocated(n + 1)), at: atAge(age) }]);
  await segments(place, groups);

  const { dir } = place;
  const files = () => readdirSync(dir).filter((name) => /^history-.*jsonl$/.test(name)).length;
  const storedDays = async () => {
    const events = [...(await load(dir, emptyReducers())).snapshot().events];
    return events.find(({ type }) => type === 'retention_set')?.days;
  };
  /** A stop waits until the start has deleted the expired files. */
  const serve = async (settings = {}) => {
    const service = await startService({ data: dir, ...settings });
    await service.stop();
  };
  return { dir, files, storedDays, serve };
}

describe('the retention of the history', () => {
  it('a start without --audit-retention keeps the period of an earlier start, and a new value replaces it', async (t) => {
    const { files, storedDays, serve } = await folderAged(t, [4000, 3000, 1000, 10]);
    await serve({ 'audit-retention': '3650' });
    assert.deepEqual([files(), await storedDays()], [3, 3650]);

    await serve();
    assert.deepEqual([files(), await storedDays()], [3, 3650]);

    await serve({ 'audit-retention': '30' });
    assert.deepEqual([files(), await storedDays()], [1, 30]);
  });

  it('data without a stored period keeps the history that it has, however old', async (t) => {
    const { files, storedDays, serve } = await folderAged(t, [3000, 1000, 10]);
    await serve();
    await serve();
    assert.deepEqual([files(), await storedDays()], [3, 3000]);
  });

  it('a command with --db deletes no history, even if that has expired', async (t) => {
    const { dir, files, storedDays } = await folderAged(t, [3000, 1000, 10]);
    assert.equal((await ippool(['list', '--db', dir])).code, 0);
    assert.deepEqual([files(), await storedDays()], [3, undefined]);

    const installation = new InstallationState();
    installation.apply({ type: 'retention_set', days: 1, at: 0, actor: 'a', request_id: 'q' });
    assert.equal(new RetentionSetting(OFFLINE, installation, { isService: false }).periodMs(), Infinity);
  });
});

/** Nodes that share a history whose oldest record is from day 0. */
function cluster() {
  const installation = new InstallationState();
  const site = { day: 0, isFull: false };
  const store = {
    history: { after: () => [{ events: [{ type: 'network_added', at: 0 }] }] },
  };
  const run = async (_scope, decide) => {
    if (site.isFull) throw new Error('full');
    const events = decide({ at: 0, actor: 'ippool', request_id: 'retention' });
    for (const each of events) installation.apply(each);
    return events;
  };
  const parts = { store, cases: { changes: { run } }, log: { info() {}, warn() {} }, time: () => site.day * DAY_MS };

  /** Returns a function that lets a node settle on a day, and returns the days of history that it then keeps. */
  const node = (auditRetention?: number) => {
    const setting = new RetentionSetting({ ...OFFLINE, auditRetention }, installation, { isService: true });
    return async (day: number) => {
      site.day = day;
      await setting.settle(parts);
      return setting.periodMs() / DAY_MS;
    };
  };
  return { installation, site, store, node };
}

describe('the moment at which the retention is stored', () => {
  it('a service that runs without the flag stores 400 days before its first record expires', async () => {
    const daysOn = cluster().node();
    assert.deepEqual(
      [await daysOn(0), await daysOn(398), await daysOn(399.5), await daysOn(900)],
      [Infinity, Infinity, 400, 400],
    );
  });

  it('all nodes follow the flag of the latest start, which a node without the flag never replaces', async () => {
    const { node } = cluster();
    const [first, second, third] = [30, 3650, undefined].map(node);
    assert.deepEqual([await first(500), await second(500), await third(500), await first(501)], [30, 3650, 3650, 3650]);
  });

  it('the flag applies on a full disk, and is stored afterwards', async () => {
    const { installation, site, node } = cluster();
    const daysOn = node(30);
    site.isFull = true;
    assert.deepEqual([await daysOn(2), installation.retention], [30, undefined]);

    site.isFull = false;
    assert.deepEqual([await daysOn(3), installation.retention?.days], [30, 30]);
  });
});
