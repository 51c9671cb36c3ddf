import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { linkTo, routeOf } from '../../src/web/route.ts';

describe('routeOf', () => {
  it("the console's router reads back an ID with characters such as /, %, and # unchanged from a link that it has built", () => {
    for (const id of ['a/b', '100%', 'a?b#c', '{a+b}']) assert.equal(routeOf(linkTo('vms', id, { a: '?' })).id, id);
  });

  it("the console's URL router keeps the CIDR in #/networks/10.1.0.0/24 as one ID, and ignores a trailing slash", () => {
    assert.deepEqual(
      ['#/networks/10.1.0.0/24', '#/vms/web/', '#/vms/'].map((hash) => routeOf(hash).id),
      ['10.1.0.0/24', 'web', undefined],
    );
  });
});
