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

  const seconds = { a: 10, b: 20, c: 30, d: 200, e: 300 };
  const tasks = Object.entries(seconds).map(([name, cost]) => task(`${name}.faults.test.ts`, busy(cost)));
  const initials = (batches: readonly Batch[]) => batches.map(([first]) => first!.file[0]).join('');

  it('the test runner does not end with VM and cluster tests alone, which would leave the cores partly idle', () => {
    const heavy = tasks.map(
      (light) => ({ ...light, file: `${light.file[0]!.toUpperCase()}.faults.test.ts`, kind: 'guest' }) as const,
    );
    assert.equal(initials(plan([...tasks, ...heavy], 2)), 'EDCBAedcba');
  });
});

describe('the schedule', () => {
  /** On two cores. The files end in the order in which they have started. @returns the files that ran whenever one started */
  async function run(tasks: readonly Task[], { isIdle = false, interruptedAt = '' } = {}): Promise<string[]> {
    const running = new Set<string>();
    const seen = [] as string[];
    const interruption = new AbortController();
    const start = async ([first]: Batch) => {
      if (first!.file === interruptedAt) interruption.abort();
      seen.push([...running.add(first!.file)].join(''));
      await turn();
      running.delete(first!.file);
      return [];
    };
    const staysIdle = () => new Promise<boolean>((resolve) => isIdle && resolve(true));
    const batches = tasks.map((each) => [each]);
    await schedule(batches, { ...capacityOf(2), staysIdle }, { run: start, signal: interruption.signal });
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

  it('the test scheduler starts no more test files after an interruption', async () => {
    assert.deepEqual(await run(tasksFor('abc'), { interruptedAt: 'b' }), ['a', 'ab']);
  });
});
