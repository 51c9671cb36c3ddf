import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NameBlock, NameBlocks } from '../../src/api/values/name-blocks.ts';

function digestOf(vrf, ...changes) {
  const block = new NameBlock(vrf);
  return changes
    .map((change) => {
      block.set(...change.split(' '));
      return block.digest;
    })
    .at(-1);
}

describe('blocks of names', () => {
  const digest = digestOf('default', '10.0.0.2 a', '10.0.0.3 b');

  it('the checksum of a set of DNS records does not depend on their order, and is stable across releases', () => {
    assert.equal(digestOf('default', '10.0.0.4 c', '10.0.0.3 x', '10.0.0.2 a', '10.0.0.4', '10.0.0.3 b'), digest);
    assert.equal(digest, 'df9697ae8ae49e55');
  });

  it('the checksum of a set of DNS records changes if names are swapped, missing, or in another VRF', () => {
    assert.notEqual(digestOf('default', '10.0.0.2 b', '10.0.0.3 a'), digest);
    assert.notEqual(digestOf('default', '10.0.0.2 a'), digest);
    assert.notEqual(digestOf('red', '10.0.0.2 a', '10.0.0.3 b'), digest);
  });

  it('the checksum of a set of DNS records changes with each alias, and returns to its old value when the aliases are removed', () => {
    const block = new NameBlock('default');
    block.set('10.0.0.2', 'a');
    const digests = [['b', ['www']], ['b', ['shop']], [undefined, ['b']], ['b']].map((names) => {
      assert.equal(block.set('10.0.0.3', ...names), true);
      return block.digest;
    });
    assert.deepEqual([new Set(digests).size, digests.at(-1)], [4, digest]);
  });

  it('DNS records are grouped for checksums into a limited number of buckets, with adjacent addresses in the same bucket', () => {
    const countFor = (stride) => {
      const blocks = new NameBlocks('default');
      for (let n = 0n; n < 1024n; n++) blocks.blockOf(n * stride).set(String(n), 'vm');
      return blocks.all.length;
    };
    assert.deepEqual([1n, 256n, 1n << 64n].map(countFor), [16, 509, 509]);
  });
});
