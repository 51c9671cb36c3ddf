import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Backlog } from '../../src/store/backlog.ts';

describe('Backlog', () => {
  it("the store's work queue runs short work at once if the queue is empty", () => {
    const backlog = new Backlog();
    const done: string[] = [];
    backlog.after(() => done.push('short'));
    assert.deepEqual([done, backlog.pending], [['short'], undefined]);
  });

  it("the store's work queue keeps the order of all work, including work added while it pauses", async () => {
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

  it("the store's work queue drains even if more work arrives in each event loop turn than one time slice handles", async () => {
    const backlog = new Backlog();
    backlog.add([Infinity][Symbol.iterator]());
    let [added, done] = [0, 0];
    for (let turn = 0; turn < 100 && backlog.pending; turn++) {
      for (let count = 0; count < 1000; count++, added++) backlog.after(() => done++);
      await new Promise(setImmediate);
    }
    assert.deepEqual([backlog.pending, done], [undefined, added]);
  });
});
