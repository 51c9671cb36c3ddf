import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { parseOptions } from './options.ts';
import { type Batch, deal, isInTime, plan, type Task } from './plan.ts';
import { capacityOf, schedule } from './schedule.ts';
import { tasksOf } from './tasks.ts';

const task = (file: string, more: Partial<Task> = {}): Task => ({ file, cost: 1, limit: 1, isHeavy: false, ...more });
const filesIn = (batches: readonly Batch[]) => batches.map((batch) => batch.map(({ file }) => file));

describe('shards', () => {
  it('have equal costs, also of their heavy files', () => {
    const light = Object.entries({ a: 1, b: 9, c: 4, d: 4 }).map(([file, cost]) => task(file, { cost }));
    const heavy = ['x', 'y'].map((file) => task(file, { cost: 2, isHeavy: true }));
    assert.deepEqual(filesIn(deal([...light, ...heavy], 2)), [
      ['b', 'x'],
      ['a', 'c', 'd', 'y'],
    ]);
  });

  it('together have each file once', () => {
    const options = parseOptions(['test/net']);
    const shards = [1, 2, 3].map((index) => tasksOf({ ...options, shard: { index, count: 3 } }));
    assert.deepEqual(filesIn(shards).flat().sort(), options.files);
  });
});

describe('the plan of a run', () => {
  it('shares processes only among files that need only Node, and starts the longest first', () => {
    const simulation = 'test/store/replicated/simulation/s.test.ts';
    const costs = { 'a.test.ts': 2, 'b.test.ts': 5, 'c.faults.test.ts': 9, 'd.test.ts': 2, 'e.integration.test.ts': 3 };
    const tasks = [...Object.entries(costs).map(([file, cost]) => task(file, { cost })), task(simulation)];
    assert.deepEqual(filesIn(plan(tasks, 2, assert.fail)), [
      ['c.faults.test.ts'],
      ['b.test.ts'],
      ['a.test.ts', 'd.test.ts'],
      ['e.integration.test.ts'],
      [simulation],
    ]);
  });

  it('gives the test that counts steps a process of its own', () => {
    const files = ['a.test.ts', 'test/http/large-ranges.test.ts', 'test/store/replicated/simulation/s.test.ts'];
    const batches = plan(
      files.map((file) => task(file)),
      1,
      assert.fail,
    );
    assert.deepEqual(
      filesIn(batches).sort(),
      files.map((file) => [file]),
    );
  });

  it('lets the commit order the files that a budget may leave out, after the others', () => {
    const optional = [...'abcdefgh'].map((name) => task(`${name}.faults.test.ts`, { latestStart: 0 }));
    const order = (commit: string) => filesIn(plan([...optional, task('z.faults.test.ts')], 2, () => commit)).flat();
    assert.equal(order('1')[0], 'z.faults.test.ts');
    assert.deepEqual(order('1'), order('1'));
    assert.notDeepEqual(order('1'), order('2'));
    assert.deepEqual(order('1').sort(), order('2').sort());
  });

  it('gives every file a turn at some commit, even if the budget is spent', () => {
    const late = [...'abcdefgh'].map((name) => task(`${name}.faults.test.ts`, { latestStart: 0 }));
    const started = (commit: number) =>
      filesIn(plan(late, 2, () => String(commit), 2).filter(([first]) => isInTime(first!))).flat();
    const runs = Array.from({ length: 30 }, (_, commit) => started(commit));
    assert.ok(runs.every((files) => files.length === 2));
    assert.equal(new Set(runs.flat()).size, late.length);
  });

  it('starts a file only if its cost fits into the budget, unless the file is essential', () => {
    const files = ['test/faults/kill.faults.test.ts', 'test/cli/tls.integration.test.ts'];
    const [essential, other] = tasksOf(parseOptions(['--budget', '1', '--essential', ...files]));
    assert.equal(essential!.latestStart, undefined);
    assert.equal(Math.round(other!.latestStart! + other!.cost * 1000 - performance.timeOrigin), 60_000);
  });
});

describe('the schedule', () => {
  /** @returns the files that were running whenever one started */
  async function run(tasks: readonly Task[], cores: number): Promise<string[]> {
    const [running, seen] = [new Set<string>(), [] as string[]];
    const start = async ([first]: Batch) => {
      seen.push([...running.add(first!.file)].join(''));
      await turn();
      running.delete(first!.file);
      return [];
    };
    const batches = tasks.map((each) => [each]);
    await schedule(batches, capacityOf(cores), start, new AbortController().signal);
    return seen;
  }
  const tasks = [...'abcXYZ'].map((file) => task(file, { isHeavy: file < 'a' }));

  it('runs one heavy file at a time on two cores, and light files beside it', async () => {
    assert.deepEqual(await run(tasks, 2), ['X', 'Xa', 'Xab', 'abY', 'bYc', 'cZ']);
  });

  it('runs two heavy files at a time on four cores', async () => {
    assert.deepEqual(await run(tasks, 4), ['X', 'XY', 'XYa', 'XYab', 'XYabc', 'YabcZ']);
  });

  it('leaves out a file whose time has passed, and goes on with the others', async () => {
    assert.deepEqual(await run([task('a', { latestStart: 0 }), task('b', { latestStart: Infinity })], 2), ['b']);
  });
});
