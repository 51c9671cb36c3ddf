import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { parseOptions } from './options.ts';
import { type Batch, deal, plan, type Task } from './plan.ts';
import { capacityOf, schedule } from './schedule.ts';
import { tasksOf } from './tasks.ts';

const busy = (seconds: number) => ({ cost: { cpu: seconds, elapsed: seconds } });
const task = (file: string, more: Partial<Task> = {}): Task => ({
  file,
  ...busy(1),
  limit: 1,
  kind: undefined,
  isEssential: false,
  ...more,
});
const filesIn = (batches: readonly Batch[]) => batches.map((batch) => batch.map(({ file }) => file));

describe('shards', () => {
  it('test files are divided into shards of equal CPU time, with the heavy files spread evenly', () => {
    const light = Object.entries({ a: 1, b: 9, c: 4, d: 4 }).map(([file, cpu]) =>
      task(file, { cost: { cpu, elapsed: 10 } }),
    );
    const heavy = ['x', 'y'].map((file) => task(file, { ...busy(2), kind: 'guest' }));
    assert.deepEqual(filesIn(deal([...light, ...heavy], 2, 'cpu')), [
      ['b', 'x'],
      ['a', 'c', 'd', 'y'],
    ]);
  });

  it('every test file is in exactly one shard', () => {
    const options = parseOptions(['test/base/net']);
    const shards = [1, 2, 3].map((index) => tasksOf({ ...options, shard: { index, count: 3 } }));
    assert.deepEqual(filesIn(shards).flat().sort(), options.files);
  });
});

describe('the plan of a run', () => {
  it('the test runner lets only test files that need no outside program share a process, and starts the longest first', () => {
    const simulation = 'test/features/cluster/log/simulation/s.test.ts';
    const minutes = {
      'a.test.ts': 2,
      'b.test.ts': 5,
      'c.faults.test.ts': 9,
      'd.test.ts': 2,
      'e.integration.test.ts': 3,
    };
    const tasks = [...Object.entries(minutes).map(([file, cost]) => task(file, busy(60 * cost))), task(simulation)];
    assert.deepEqual(filesIn(plan(tasks, 2)), [
      ['c.faults.test.ts'],
      ['b.test.ts'],
      ['a.test.ts', 'd.test.ts'],
      ['e.integration.test.ts'],
      [simulation],
    ]);
  });

  it('the test runner runs large-ranges.extended.test.ts and the simulation tests in separate processes', () => {
    const files = [
      'a.test.ts',
      'test/features/cluster/log/simulation/s.test.ts',
      'test/server/http/large-ranges.extended.test.ts',
    ];
    const batches = plan(
      files.map((file) => task(file)),
      1,
    );
    assert.deepEqual(
      filesIn(batches).sort(),
      files.map((file) => [file]),
    );
  });

  it('the test runner starts with the test files listed as essential, even if others are longer', () => {
    const files = ['test/web/tour.integration.test.ts', 'test/faults/lock.integration.test.ts'];
    const order = (...flags: string[]) => filesIn(plan(tasksOf(parseOptions([...flags, ...files])), 2)).flat();
    assert.deepEqual(order(), files);
    assert.deepEqual(order('--essential'), files.toReversed());
  });

  const seconds = { a: 10, b: 20, c: 30, d: 200, e: 300 };
  const tasks = Object.entries(seconds).map(([name, cost]) => task(`${name}.faults.test.ts`, busy(cost)));
  const initials = (batches: readonly Batch[]) => batches.map(([first]) => first!.file[0]).join('');

  it('the test runner starts the longest files first if the budget is ample', () => {
    assert.equal(initials(plan(tasks, 2, 1000)), 'edcba');
  });

  it('the test runner leaves the dearest files for the end if the budget may not suffice', () => {
    assert.equal(initials(plan(tasks, 2, 600)), 'dcbae');
    assert.equal(initials(plan(tasks, 2, 100)), 'cbade');
  });

  it('the test runner starts the longest of the dear files first if they all fit by their costs', () => {
    const essential = task('x.faults.test.ts', { ...busy(1400), isEssential: true });
    assert.equal(initials(plan([...tasks, essential], 2, 2000)), 'xcbaed');
  });

  it('the test runner counts an essential file against the budget, but never leaves it for the end', () => {
    const essential = task('x.faults.test.ts', { ...busy(500), isEssential: true });
    assert.equal(initials(plan([...tasks, essential], 2, 1000)), 'xcbade');
  });

  it('the test runner does not end with VM and cluster tests alone, which would leave the cores partly idle', () => {
    const heavy = tasks.map(
      (light) => ({ ...light, file: `${light.file[0]!.toUpperCase()}.faults.test.ts`, kind: 'guest' }) as const,
    );
    assert.equal(initials(plan([...tasks, ...heavy], 2)), 'EDCBAedcba');
    assert.equal(initials(plan([...tasks, ...heavy], 2, 1200)), 'DCBAEdcbae');
  });
});

describe('the schedule', () => {
  /** On two cores. The files end in the order in which they have started. @returns the files that ran whenever one started */
  async function run(tasks: readonly Task[], { isIdle = false, canceled = '' } = {}): Promise<string[]> {
    const running = new Set<string>();
    const seen = [] as string[];
    const start = async ([first]: Batch) => {
      seen.push([...running.add(first!.file)].join(''));
      await turn();
      running.delete(first!.file);
      return [];
    };
    const staysIdle = () => new Promise<boolean>((resolve) => isIdle && resolve(true));
    const batches = tasks.map((each) => [each]);
    await schedule(
      batches,
      { ...capacityOf(2), staysIdle },
      { run: start, isCanceled: ([first]) => first!.file === canceled },
    );
    return seen;
  }
  const tasksFor = (files: string, more?: Partial<Task>) => [...files].map((file) => task(file, more));

  it('the test scheduler runs at most three CPU-bound test files at a time', async () => {
    assert.deepEqual(await run(tasksFor('abcd')), ['a', 'ab', 'abc', 'bcd']);
  });

  it('the test scheduler runs four test files at a time if each uses only half a core', async () => {
    assert.deepEqual(await run(tasksFor('abcde', { cost: { cpu: 1, elapsed: 2 } })), [
      'a',
      'ab',
      'abc',
      'abcd',
      'bcde',
    ]);
  });

  it('the test scheduler starts more test files in parallel while the CPUs are idle, up to three per core', async () => {
    assert.deepEqual((await run(tasksFor('abcdefg'), { isIdle: true })).slice(-2), ['abcdef', 'bcdefg']);
  });

  it('the test scheduler runs at most one VM or cluster test per core, and meanwhile starts other files', async () => {
    const tasks = [...tasksFor('XY', { kind: 'guest' }), task('Z', { kind: 'cluster' }), task('a')];
    assert.deepEqual(await run(tasks), ['X', 'XY', 'XYa', 'YaZ']);
  });

  it('the test scheduler may run more test files at once than there are cores if the files start no VM or cluster', async () => {
    assert.deepEqual(await run(tasksFor('abc', { kind: undefined })), ['a', 'ab', 'abc']);
  });

  it('the test scheduler reruns failed test files one at a time, after all other files have finished', async () => {
    const tasks = [...tasksFor('RS', { repeatedAfter: ['a failure'] }), ...tasksFor('ab')];
    assert.deepEqual(await run(tasks, { isIdle: true }), ['a', 'ab', 'R', 'S']);
  });

  it('the test scheduler skips a test file that is canceled before it starts, and runs the remaining files', async () => {
    assert.deepEqual(await run(tasksFor('ab'), { canceled: 'a' }), ['b']);
  });
});
