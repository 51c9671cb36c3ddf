import assert from 'node:assert/strict';
import request, { type Response } from 'supertest';
import type { TSchema } from 'typebox';
import { Compile, type Validator } from 'typebox/compile';
import { withoutReferences } from '../../src/web/api/document.ts';

type Schema = TSchema & {
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
};

interface Answer {
  readonly description: string;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly content?: Readonly<Record<string, { readonly schema: Schema }>>;
}

export interface Operation {
  readonly operationId: string;
  readonly parameters: readonly { readonly name: string; readonly in: string; readonly required: boolean }[];
  readonly requestBody?: {
    readonly required: boolean;
    readonly content: Readonly<Record<string, { readonly schema: TSchema }>>;
  };
  readonly responses: Readonly<Record<string, Answer>>;
}

export interface Document {
  readonly info: { readonly version: string };
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

/** The document, with each schema in place of the references to it. */
export async function documentOf(handler: Parameters<typeof request>[0]): Promise<Document> {
  const answer = await request(handler)
    .get('/api/v1/openapi.json')
    .expect(200)
    .expect('Content-Type', /^application\/json/);
  return withoutReferences(answer.body) as unknown as Document;
}

export const operationsOf = ({ paths }: Document) =>
  Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ name: `${method} ${path}`, path, method, operation })),
  );

/** Asserts that the document describes every member of every line of a response. Returns the lines. */
export function assertLinesDescribed(answer: Answer | undefined, response: Response): object[] {
  const schema = answer?.content?.['application/x-ndjson']?.schema;
  assert.ok(schema, response.text);
  const compiled = validatorOf(schema);
  return response.text
    .split('\n')
    .slice(0, -1)
    .map((line) => {
      const entry = JSON.parse(line) as object;
      assert.ok(compiled.Check(entry), `${JSON.stringify(compiled.Errors(entry))} ${line}`);
      assert.deepEqual(undescribed(schema, entry), [], line);
      return entry;
    });
}

/** Asserts that the document describes every member of a response. @param what for messages */
export function assertDescribed(answer: Answer | undefined, response: Response, what: string) {
  assert.ok(answer, `${what} is not described: ${response.text}`);
  const missing = Object.keys(answer.headers).filter((name) => name !== 'Link' && response.get(name) === undefined);
  assert.deepEqual(missing, [], `${what}: headers`);
  if (!answer.content) {
    assert.equal(response.text, '', what);
    return;
  }
  const schema = answer.content[response.type]?.schema;
  assert.ok(schema, `${what} has no schema`);
  const body: unknown = response.type === 'application/json' ? response.body : response.text;
  const compiled = validatorOf(schema);
  assert.ok(compiled.Check(body), `${what}: ${JSON.stringify(compiled.Errors(body))} ${response.text}`);
  assert.deepEqual(undescribed(schema, body), [], `${what}: members that are not described`);
}

const validators = new WeakMap<Schema, Validator>();

/** Compiles a schema once: thousands of responses are checked against the same few schemas. */
function validatorOf(schema: Schema): Validator {
  const validator = validators.get(schema) ?? Compile(schema);
  validators.set(schema, validator);
  return validator;
}

/** The paths of members that the schema does not describe. */
function undescribed(schema: Schema, value: unknown, path = ''): string[] {
  if (schema.anyOf) {
    const fitting = schema.anyOf.filter((one) => validatorOf(one).Check(value));
    const found = fitting.map((one) => undescribed(one, value, path));
    return found.sort((a, b) => a.length - b.length)[0] ?? [`${path} fits nothing`];
  }
  if (Array.isArray(value)) {
    const { items } = schema;
    return items ? value.flatMap((item, index) => undescribed(items, item, `${path}/${index}`)) : [];
  }
  const { properties } = schema;
  if (!properties || typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, member]) => {
    const known = properties[name];
    return known ? undescribed(known, member, `${path}/${name}`) : [`${path}/${name}`];
  });
}
