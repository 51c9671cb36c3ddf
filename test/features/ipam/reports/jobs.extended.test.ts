import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { scheduleOf } from '../../../../src/config/schedule.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import { DEFAULT_SCHEDULES, JOB_NAMES, Jobs } from '../../../../src/features/ipam/reports/jobs.ts';
import type { JobEvent } from '../../../../src/core/installation/events.ts';
import { InstallationReducer } from '../../../../src/core/installation/reducer.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { createTestApp } from '../../../support/app.ts';
import { requestOf, SCOPE } from '../../../support/service.ts';

const HOUR_MS = 3_600_000;
const MIDNIGHT = Date.parse('2026-01-02T00:00:00Z');
const SCHEDULES = new Map(JOB_NAMES.map((name) => [name, scheduleOf(DEFAULT_SCHEDULES[name])]));

describe('jobs', () => {
  it('the default schedules of the maintenance jobs match those of the DotMac IPAM', () => {
    for (const [name, runs, some] of [
      ['expired_allocations', 6, '04:00'],
      ['expired_reservations', 12, '00:15'],
      ['utilization_report', 1, '06:00'],
      ['ip_conflicts', 1, '02:30'],
    ] as const) {
      const { next } = scheduleOf(DEFAULT_SCHEDULES[name]);
      const times: string[] = [];
      for (let at = next(MIDNIGHT - 1); at !== undefined && at < MIDNIGHT + 24 * HOUR_MS; at = next(at)) {
        times.push(new Date(at).toISOString().slice(11, 16));
      }
      assert.equal(times.length, runs, name);
      assert.ok(times.includes(some), name);
    }
  });

  it('a scheduled job runs when it is due, on only one of the nodes', async () => {
    const app = await createTestApp();
    const reducer = new InstallationReducer();
    const clock = { now: MIDNIGHT };
    const written: JobEvent[] = [];
    const origin = () => ({ at: clock.now, actor: 'ippool', request_id: 'job' });
    /** A log that the nodes share. */
    const changes = {
      run: (_: unknown, decide: (at: ReturnType<typeof origin>) => JobEvent[]) => {
        const events = decide(origin());
        for (const event of events) reducer.apply(event);
        written.push(...events);
        return Promise.resolve(events);
      },
    };
    const node = () =>
      new Jobs(
        {
          installation: reducer.installation,
          changes,
          transactions: { now: () => clock.now },
          visibility: { expiring: () => [] },
        },
        { ...app, schedules: SCHEDULES },
      );
    const nodes = [node(), node(), node()];
    const runDue = () => Promise.all(nodes.map((each) => each.runDue()));
    for (let minute = 0; minute < 24 * 60; minute += 5) {
      await runDue();
      clock.now += 5 * 60_000;
    }
    const count = (type: string, job: string) =>
      written.filter((event) => event.type === type && event.job === job).length;
    for (const [name, runs] of [
      ['expired_allocations', 5],
      ['expired_reservations', 12],
      ['utilization_report', 1],
      ['ip_conflicts', 1],
    ] as const) {
      assert.equal(count('job_begun', name), runs, name);
      assert.equal(count('job_finished', name), runs, name);
    }
    const [begun] = written;
    assert.ok(begun);
    // In a real log, the nodes decide at the same time, and these claims let the first one win.
    assert.deepEqual(reducer.requirementsOf([begun]), { claims: [['same', 'jobs']], changes: ['jobs'] });
    const restored = new InstallationReducer();
    for (const event of reducer.snapshot()) restored.apply(event);
    assert.deepEqual([...restored.installation.jobs], [...reducer.installation.jobs]);
  });

  it('the scheduled job ip_conflicts counts all 150 address conflicts, even if only some of them are listed', async () => {
    const app = await createTestApp({ cidr: '10.0.0.0/23' });
    // Adjacent addresses would count as one conflict.
    for (let offset = 10n; offset < 310n; offset += 2n) app.pool.network('default').free.delete(offset, offset);
    assert.deepEqual((await app.jobs.run(SCOPE, 'ip_conflicts', true)).counts, { high: 0, medium: 150, low: 0 });
  });

  it('a scheduled job runs at the next attempt if the store refuses to record its start', async (t) => {
    const store = new MemoryStore();
    const { jobs, pass } = await createTestApp({ store, schedules: SCHEDULES });
    await jobs.runDue();
    pass(HOUR_MS);
    t.mock.method(store, 'commit', () => Promise.reject(new PoolError('store_unavailable', 'away')), { times: 1 });
    await assert.rejects(jobs.runDue(), { code: 'store_unavailable' });
    await jobs.runDue();
    assert.equal(jobs.list(SCOPE)[0]?.last?.job, 'expired_allocations');
  });

  it('a scheduled job that throws unexpectedly is recorded as "internal error", and the error is passed on to be logged', async (t) => {
    const { jobs, reports, installation } = await createTestApp();
    t.mock.method(reports, 'utilization', () => {
      throw new TypeError('a bug');
    });
    await assert.rejects(jobs.run(SCOPE, 'utilization_report', true), TypeError);
    assert.equal(installation.jobs.get('utilization_report')?.finished?.reason, 'internal error');
  });

  it('a dry run of the job that cleans up expired leases counts them, but releases none', async () => {
    const app = await createTestApp({ cidr: '10.0.0.0/24' });
    await app.allocations.allocate(SCOPE, requestOf('vm-1', { ttl: 60 }));
    await app.allocations.allocate(SCOPE, requestOf('vm-2'));
    app.pass(HOUR_MS);
    const run = async (isDryRun: boolean) => (await app.jobs.run(SCOPE, 'expired_allocations', isDryRun)).counts;
    assert.deepEqual(await run(true), { expired_allocations: 1, total_cleaned: 0 });
    assert.deepEqual(await run(false), { expired_allocations: 1, total_cleaned: 1 });
    assert.deepEqual(await run(true), { expired_allocations: 0, total_cleaned: 0 });
    assert.equal(app.pool.network('default').count, 1);
    assert.equal((await app.jobs.run(SCOPE, 'utilization_report', true)).counts.allocated, 1);
    assert.equal(app.jobs.list(SCOPE)[0]?.last?.actor, 'anna');
  });
});
