import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SpaceWatch } from '../../../../src/features/cluster/etcd-member/space-watch.ts';

const GIB = 2 ** 30;

/** Returns a function that polls members with these quotas and files of 3 GiB, and returns the history's room. All in GiB. */
function watching() {
  let members: object[] = [];
  const watch = new SpaceWatch({ cluster: async () => ({ id: '1', members }) }, () => undefined);
  return async (...quotas: (number | undefined)[]) => {
    members = quotas.map((quota, id) => ({ id, state: { bytes: 3 * GIB, quota: quota && quota * GIB } }));
    await watch.poll();
    return watch.maxHistoryBytes / GIB;
  };
}

describe("the history's room on etcd", () => {
  it('is half of the smallest quota, and follows a change of it', async () => {
    const roomWith = watching();
    assert.deepEqual([await roomWith(8, 6, undefined), await roomWith(8, 8, 8)], [3, 4]);
  });

  it('does not shrink while the quota is unreadable, or for a member whose file already exceeds its quota', async () => {
    const roomWith = watching();
    assert.equal(await roomWith(2), Infinity);
    assert.equal(await roomWith(8, 8, 2), 4);
    for (let minute = 0; minute < 90; minute++) assert.equal(await roomWith(undefined), 4);
  });

  it("is half of etcd's default quota if no member has told its own for an hour", async () => {
    const roomWith = watching();
    for (let minute = 1; minute < 60; minute++) assert.equal(await roomWith(undefined), Infinity);
    assert.equal(await roomWith(undefined), 1);
  });
});
