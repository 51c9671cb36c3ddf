import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Backlog } from '../../../src/core/store/backlog.ts';

describe('Backlog', () => {
  it("the store's task queue runs a short task synchronously if no other task is waiting", () => {
    const backlog = new Backlog();
    const done: string[] = [];
    backlog.after(() => done.push('short'));
    assert.deepEqual([done, backlog.pending], [['short'], undefined]);
  });

  it("the store's task queue keeps tasks in order, including tasks that are added while a long task yields to the event loop", async () => {
    const backlog = new Backlog();
    const done: string[] = [];
    function* long(name: string) {
      done.push(`${name} begins`);
      setImmediate(() => backlog.after(() => done.push(`during ${name}`)));
      yield Infinity;
      done.push(`${name} ends`);
    }
    backlog.add(long('a'));
    backlog.after(() => done.push('short'));
    backlog.add(long('b'));
    assert.deepEqual(done, []);
    await backlog.pending;
    assert.deepEqual(done, ['a begins', 'a ends', 'short', 'b begins', 'b ends', 'during a', 'during b']);
    assert.equal(backlog.pending, undefined);
  });

  it("the store's task queue catches up even if 1,000 new tasks arrive in every event loop turn", async () => {
    const backlog = new Backlog();
    backlog.add([Infinity][Symbol.iterator]());
    let added = 0;
    let done = 0;
    for (let turn = 0; turn < 100 && backlog.pending; turn++) {
      for (let count = 0; count < 1000; count++, added++) backlog.after(() => done++);
      await new Promise(setImmediate);
    }
    assert.deepEqual([backlog.pending, done], [undefined, added]);
  });
});
