import assert from 'node:assert/strict';
import { it } from 'node:test';
import { OPERATIONS_BY_ID } from '../../src/api/endpoints.ts';

interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly maxItems?: number;
  readonly maxProperties?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
}

/** @param outer the descriptions of the same field, which a refusal quotes */
function* unstated(schema: Schema, path: string, outer = ''): Generator<string> {
  const { type, description = '', maxItems, maxProperties, properties = {}, items, anyOf = [] } = schema;
  const limit = maxItems ?? maxProperties;
  const text = `${outer} ${description}`;
  if (limit === undefined ? type === 'array' : limit > 1 && !text.replaceAll(',', '').includes(String(limit))) {
    yield path;
  }
  for (const [name, inner] of Object.entries(properties)) yield* unstated(inner, `${path}.${name}`);
  for (const inner of items ? [items, ...anyOf] : anyOf) yield* unstated(inner, path, text);
}

it('every list in an API request body has a maximum length, and the refusal of a longer list states that maximum', () => {
  const bodies = Object.entries(OPERATIONS_BY_ID).map(
    ([id, operation]) => [id, (operation as { body?: Schema }).body] as const,
  );
  assert.deepEqual(
    bodies.flatMap(([id, body = {}]) => [...unstated(body, `${id} body`)]),
    [],
  );
});
