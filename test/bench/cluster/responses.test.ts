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
  it('the cluster benchmark counts no duplicate if each owner has its own address', () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.3', 'b'])), { count: 2, duplicates: 0, moved: 0 });
  });

  it('the cluster benchmark counts no duplicate if the same owner gets the same address in several responses', () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.2', 'a'], ['.2', 'a'])), { count: 1, duplicates: 0, moved: 0 });
  });

  it('the cluster benchmark counts a duplicate if two owners were given the same address', () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.2', 'b'])), { count: 2, duplicates: 1, moved: 0 });
  });

  it('the benchmark counts a duplicate for every response that gives an address to someone other than its first owner', () => {
    const responses = reported(['.2', 'a'], ['.2', 'b'], ['.2', 'c'], ['.2', 'b'], ['.2', 'a']);
    assert.deepEqual(figures(responses), { count: 3, duplicates: 3, moved: 0 });
  });

  it('the cluster benchmark counts an owner as "moved" if responses gave that owner two different addresses', () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.3', 'a'])), { count: 1, duplicates: 0, moved: 1 });
  });

  it('the cluster benchmark counts a duplicate if an owner got two addresses, and either is also given to another owner', () => {
    assert.equal(reported(['.2', 'a'], ['.3', 'a'], ['.2', 'b']).duplicates, 1);
    assert.equal(reported(['.2', 'a'], ['.3', 'a'], ['.3', 'b']).duplicates, 1);
  });

  it("if an owner is later given another owner's address, the cluster benchmark counts both an address change and a duplicate", () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.3', 'b'], ['.2', 'b'])), { count: 2, duplicates: 1, moved: 1 });
  });

  it('the benchmark counts an acknowledged allocation as lost if the final list lacks it or shows another owner', () => {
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
