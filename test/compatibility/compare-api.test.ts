import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { apiBreaks } from './compare-api.ts';
import { apiOf, type OpenApi } from './surface/api.ts';

const text = { type: 'string' };
const nullable = { anyOf: [text, { type: 'null' }] };
const oneOf = (...values: string[]) => ({ anyOf: values.map((value) => ({ ...text, const: value })) });
const object = (properties: object, ...required: string[]) => ({ type: 'object', properties, required });
const list = (items: object) => ({ type: 'array', items });
const dictionary = (values: object, keys = '^.*$') => ({ type: 'object', patternProperties: { [keys]: values } });
const json = (schema: object) => ({ content: { 'application/json': { schema } } });

/** The breaks between two documents with one operation each, without the name of the operation. */
function breaksOf(...operations: [object, object]): string[] {
  const [recorded, current] = operations.map((operation) => {
    const paths = { '/x': { post: { responses: {}, ...operation } } };
    return apiOf({ components: { schemas: {} }, paths } as OpenApi);
  });
  assert.ok(recorded && current);
  return apiBreaks(recorded, current).map((line) => line.replace('POST /x > ', ''));
}

/** Two schemas, and what the change from the first to the second breaks in a request and in a response. */
const CHANGES: readonly (readonly [string, object, object, request: string | null, response: string | null])[] = [
  ['a reworded description', { ...text, description: 'a' }, { ...text, description: 'b' }, null, null],
  ['a new optional field', object({}), object({ a: text }), null, null],
  ['a new required field', object({}), object({ a: text }, 'a'), '.a became required', null],
  ['a removed field', object({ a: text }, 'a'), object({}), '.a is gone', '.a is gone'],
  [
    'the removal of a field named "description"',
    object({ description: text }),
    object({}),
    '.description is gone',
    '.description is gone',
  ],
  ['a field that became optional', object({ a: text }, 'a'), object({ a: text }), null, '.a became optional'],
  ['a string that became an integer', text, { type: 'integer' }, ' can no longer be string', ' may now be integer'],
  ['an integer that became a float', { type: 'integer' }, { type: 'number' }, null, ' may now be number'],
  ['a float that became an integer', { type: 'number' }, { type: 'integer' }, ' can no longer be number', null],
  ['a value that became nullable', text, nullable, null, ' may now be null'],
  ['a value that is no longer nullable', nullable, text, ' can no longer be null', null],
  ['a union rewritten in an equivalent form', nullable, { type: ['null', 'string'] }, null, null],
  ['an enum rewritten in an equivalent form', oneOf('a', 'b'), { ...text, enum: ['b', 'a'] }, null, null],
  ['a new enum value', oneOf('a'), oneOf('a', 'b'), null, null],
  ['a removed enum value', oneOf('a', 'b'), oneOf('a'), ' > b is gone', ' > b is gone'],
  ['a string that became an enum', text, oneOf('a'), ' has a stricter enum', null],
  ['a higher maximum', { ...text, maxLength: 8 }, { ...text, maxLength: 9 }, null, null],
  ['a lower maximum', { ...text, maxLength: 8 }, { ...text, maxLength: 7 }, ' has a stricter maxLength', null],
  ['a new minimum', text, { ...text, minLength: 1 }, ' has a stricter minLength', null],
  ['a changed regex pattern', { ...text, pattern: 'a' }, { ...text, pattern: 'b' }, ' has a stricter pattern', null],
  ['a removed date-time format', { ...text, format: 'date-time' }, text, null, ' is no longer a date-time'],
  [
    'refusing unknown fields',
    object({}),
    { ...object({}), additionalProperties: false },
    ' has a stricter closed',
    null,
  ],
  ['a field removed from array items', list(object({ a: text })), list(object({})), '[].a is gone', '[].a is gone'],
  ['dictionary values that became nullable', dictionary(text), dictionary(nullable), null, '{} may now be null'],
  [
    'a stricter pattern for dictionary keys',
    dictionary(text),
    dictionary(text, '^a'),
    '{key} has a stricter pattern',
    null,
  ],
  [
    'a field removed from one member of a union',
    { anyOf: [object({ a: text }), object({ b: text, c: text })] },
    { anyOf: [object({ b: text }), object({ a: text })] },
    '.c is gone',
    '.c is gone',
  ],
];

describe('apiBreaks', () => {
  for (const [name, old, now, request, response] of CHANGES) {
    it(`the API compatibility check ${request === null ? 'accepts' : 'reports'} this change to a request: ${name}`, () => {
      const breaks = breaksOf({ requestBody: json(old) }, { requestBody: json(now) });
      assert.deepEqual(breaks, request === null ? [] : [`body > application/json${request}`]);
    });

    it(`the API compatibility check ${response === null ? 'accepts' : 'reports'} this change to a response: ${name}`, () => {
      const breaks = breaksOf({ responses: { 200: json(old) } }, { responses: { 200: json(now) } });
      assert.deepEqual(breaks, response === null ? [] : [`200 application/json${response}`]);
    });
  }

  it('the API compatibility check reports a removed route, and accepts a new one', () => {
    const operation = { parameters: {}, responses: {}, errors: [], headers: [] };
    assert.deepEqual(apiBreaks({ 'GET /a': operation }, { 'GET /b': operation }), ['GET /a is gone']);
  });

  it('the API compatibility check reports a parameter that is removed or newly required', () => {
    const parameters = (name: string, required = false) => ({
      parameters: [{ name, in: 'query', required, schema: text }],
    });
    assert.deepEqual(breaksOf(parameters('a'), parameters('b')), ['parameters.query a is gone']);
    assert.deepEqual(breaksOf({}, parameters('a', true)), ['parameters.query a became required']);
  });

  it('the API compatibility check reports a request body that has become required', () => {
    assert.deepEqual(breaksOf({}, { requestBody: { ...json(text), required: true } }), ['body became required']);
  });

  it('the API compatibility check reports a removed response status or header', () => {
    const error = json({ $ref: '#/components/schemas/Error' });
    const old = { responses: { 204: { headers: { ETag: {} } }, 409: error } };
    assert.deepEqual(breaksOf(old, { responses: { 200: {}, 404: error } }), [
      'errors > 409 is gone',
      'headers > ETag is gone',
      '204 is gone',
    ]);
  });

  it('the API compatibility check refuses a schema that it cannot compare', () => {
    assert.throws(() => breaksOf({}, { requestBody: json({ allOf: [] }) }), /cannot compare schemas with allOf/);
  });
});
