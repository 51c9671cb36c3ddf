import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { linkTo, routeOf } from '../../src/web/route.ts';

describe('routeOf', () => {
  it('returns the ID of a link as it was', () => {
    for (const id of ['a/b', '100%', 'a?b#c', '{a+b}']) assert.equal(routeOf(linkTo('vms', id, { a: '?' })).id, id);
  });

  it('takes a typed CIDR as a whole, and ignores a slash at the end', () => {
    assert.deepEqual(
      ['#/networks/10.1.0.0/24', '#/vms/web/', '#/vms/'].map((hash) => routeOf(hash).id),
      ['10.1.0.0/24', 'web', undefined],
    );
  });
});
