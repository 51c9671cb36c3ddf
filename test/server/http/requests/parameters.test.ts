import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FLAG, ID_TEXT, integer, oneOf, path, query, TEXT, TIME } from '../../../../src/api/operations/parameter.ts';
import { PoolError } from '../../../../src/base/errors.ts';
import { pathParser, queryParser } from '../../../../src/server/http/requests/parameters.ts';

const refuseX = (name: string) => {
  if (name === 'x') throw new PoolError('invalid_request', 'x is unknown', { field: 'x' });
};
const parse = queryParser(
  [
    path('id', '', TEXT),
    query('name', '', TEXT),
    query('force', '', FLAG),
    query('limit', '', integer(1, 10)),
    query('at', '', TIME),
    query('status', '', oneOf('on', 'off')),
  ],
  refuseX,
);

describe('http.queryParser', () => {
  it('the query string parser converts each parameter to its declared type, and skips the unknown parameters that its rule accepts', () => {
    assert.deepEqual(parse(''), {});
    const text = 'name=a%20b&force&limit=7&at=1970-01-01T00:00:01Z&status=off&id=x&constructor=1&id=y';
    assert.deepEqual(parse(text), { name: 'a b', force: true, limit: 7, at: 1000, status: 'off' });
  });

  it('the query parser names a parameter that is malformed or appears twice', () => {
    const wrong = {
      force: 'force=yes',
      limit: 'limit=11',
      at: 'at=today',
      status: 'status=',
      name: 'name=a&name=b',
      x: 'x',
    };
    for (const [field, text] of Object.entries(wrong)) {
      assert.throws(
        () => parse(text),
        (error) => error instanceof PoolError && error.code === 'invalid_request' && error.details.field === field,
        text,
      );
    }
  });

  it('the query string parser refuses an unescaped + in a VM ID, and the error says to write %2B', () => {
    const ids = queryParser([query('vm_id', '', ID_TEXT), query('name', '', TEXT)], () => undefined);
    assert.throws(
      () => ids('name=x&vm_id=a+b'),
      (error) => error instanceof PoolError && error.details.field === 'vm_id' && error.message.includes('%2B'),
    );
    assert.deepEqual(ids('name=a+b&vm_id=a%2Bb'), { name: 'a b', vm_id: 'a+b' });
    assert.deepEqual(ids('name=a+b&vm_id=a%20b'), { name: 'a b', vm_id: 'a b' });
  });

  it('the query string parser does not drop a parameter that follows more than 1,000 other parameters', () => {
    assert.deepEqual(parse(`${'y=1&'.repeat(1001)}name=a`), { name: 'a' });
  });
});

describe('http.pathParser', () => {
  it('the parser for URL path parameters ignores a value that the route declares as a query parameter', () => {
    const texts = { id: 'a', other: 'b' };
    assert.deepEqual(pathParser([path('id', '', TEXT), query('other', '', TEXT)])(texts), { id: 'a' });
  });
});
