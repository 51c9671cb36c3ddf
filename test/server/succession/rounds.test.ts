import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isRound, silentDueAt } from '../../../src/server/succession/rounds.ts';

const upTo = (count: number) => Array.from({ length: count }, (_, index) => index + 1);
const urlsOf = (count: number) => upTo(count).map((host) => `https://hv${host}:8080`);

describe('the rounds in which a service asks for a successor', () => {
  it('a server asks all candidates at growing intervals whether a disaster recovery has replaced it', () => {
    assert.deepEqual(upTo(180).filter(isRound), [1, 2, 5, 10, 20, 40, 60, 120, 180]);
  });

  it('a server asks the silent machines at every second tick, however long it has run', () => {
    const silent = urlsOf(2);
    const due = [1001, 1002, 1003, 1004].map((tick) => silentDueAt(tick, () => silent));
    assert.deepEqual(due, [[], silent, [], silent]);
  });

  it('on a large site, the silent machines take turns, and at most 200 are asked at once', () => {
    const silent = urlsOf(999);
    const due = upTo(10).map((tick) => silentDueAt(tick, () => silent));
    assert.equal(Math.max(...due.map((urls) => urls.length)), 200);
    assert.deepEqual(due.flat().sort(), [...silent].sort());
  });
});
