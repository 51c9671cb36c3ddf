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
  it("the benchmark's response check reports nothing if each owner has its own address", () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.3', 'b'])), { count: 2, duplicates: 0, moved: 0 });
  });

  it("the benchmark's response check reports nothing for a repeated response", () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.2', 'a'], ['.2', 'a'])), { count: 1, duplicates: 0, moved: 0 });
  });

  it("the benchmark's response check counts an address that two owners got", () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.2', 'b'])), { count: 2, duplicates: 1, moved: 0 });
  });

  it("the response check counts every response that contradicts an address's first owner", () => {
    const responses = reported(['.2', 'a'], ['.2', 'b'], ['.2', 'c'], ['.2', 'b'], ['.2', 'a']);
    assert.deepEqual(figures(responses), { count: 3, duplicates: 3, moved: 0 });
  });

  it('the response check counts an owner whose address has changed', () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.3', 'a'])), { count: 1, duplicates: 0, moved: 1 });
  });

  it('the response check keeps both addresses of a moved owner, so either can be a duplicate', () => {
    assert.equal(reported(['.2', 'a'], ['.3', 'a'], ['.2', 'b']).duplicates, 1);
    assert.equal(reported(['.2', 'a'], ['.3', 'a'], ['.3', 'b']).duplicates, 1);
  });

  it('the response check counts an owner that moves to a used address as both a move and a duplicate', () => {
    assert.deepEqual(figures(reported(['.2', 'a'], ['.3', 'b'], ['.2', 'b'])), { count: 2, duplicates: 1, moved: 1 });
  });

  it('the response check counts allocations that end up missing or changed, unless never answered', () => {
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
