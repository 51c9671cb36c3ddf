import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Answers } from './responses.ts';

function reported(...responses: readonly (readonly [ip: string, vm: string])[]): Answers {
  const all = new Answers();
  for (const [ip, vm] of responses) all.add(ip, vm);
  return all;
}

const figures = ({ count, duplicates, moved }: Answers) => ({ count, duplicates, moved });

describe('bench.Answers', () => {
  it('the cluster benchmark reports no duplicate addresses if every VM was given a different address', () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.3', 'b'])), { count: 2, duplicates: 0, moved: 0 });
  });

  it('the cluster benchmark does not count an address as a duplicate if several responses give it to the same VM', () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.2', 'a'], ['.2', 'a'])), { count: 1, duplicates: 0, moved: 0 });
  });

  it('the cluster benchmark counts a duplicate if two owners were given the same address', () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.2', 'b'])), { count: 2, duplicates: 1, moved: 0 });
  });

  it('the cluster benchmark counts one duplicate for each response that returns an address already given to a different VM', () => {
    const responses = reported(['.2', 'a'], ['.2', 'b'], ['.2', 'c'], ['.2', 'b'], ['.2', 'a']);
    assert.deepEqual(figures(responses), { count: 3, duplicates: 3, moved: 0 });
  });

  it('the cluster benchmark counts an owner as "moved" if responses gave that owner two different addresses', () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.3', 'a'])), { count: 1, duplicates: 0, moved: 1 });
  });

  it('if a VM was given two addresses, the cluster benchmark detects a duplicate when a second VM is given either address', () => {
    assert.equal(reported(['.2', 'a'], ['.3', 'a'], ['.2', 'b']).duplicates, 1);
    assert.equal(reported(['.2', 'a'], ['.3', 'a'], ['.3', 'b']).duplicates, 1);
  });

  it("if VM A's address changes to VM B's address, the cluster benchmark counts both an address change and a duplicate", () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.3', 'b'], ['.2', 'b'])), { count: 2, duplicates: 1, moved: 1 });
  });

  it('the cluster benchmark counts an acknowledged allocation as lost if it is missing or has a different owner at the end of the run', () => {
    const responses = reported(['.2', 'a'], ['.3', 'b'], ['.4', 'c']);
    const allocation = (ip: string, vm_id: string) => ({ ip, vm_id });
    assert.equal(responses.lostIn([allocation('.2', 'a'), allocation('.3', 'b'), allocation('.4', 'c')]), 0);
    assert.equal(responses.lostIn([allocation('.2', 'a'), allocation('.3', 'b')]), 1);
    assert.equal(responses.lostIn([allocation('.2', 'a'), allocation('.3', 'c'), allocation('.4', 'b')]), 2);
    assert.equal(
      responses.lostIn([allocation('.2', 'a'), allocation('.3', 'b'), allocation('.4', 'c'), allocation('.5', 'd')]),
      0,
    );
    assert.equal(responses.lostIn([]), 3);
  });
});
