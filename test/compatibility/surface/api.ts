// The OpenAPI document, reduced to what a client depends on.

/** JSON Schema without prose and references. */
export interface Schema {
  readonly anyOf?: readonly Schema[];
  readonly type?: string;
  readonly enum?: readonly unknown[];
  readonly format?: string;
  readonly pattern?: string;
  readonly minimum?: number;
  readonly exclusiveMinimum?: number;
  readonly maximum?: number;
  readonly exclusiveMaximum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly items?: Schema;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly uniqueItems?: boolean;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly minProperties?: number;
  readonly maxProperties?: number;
  /** Whether unknown fields are refused. */
  readonly closed?: boolean;
  /** The keys and values of a dictionary. */
  readonly keys?: Schema;
  readonly values?: Schema;
}

export interface Operation {
  /** An object with fields such as `query limit`. */
  readonly parameters: Schema;
  readonly requiresBody?: boolean;
  /** By media type. */
  readonly body?: Readonly<Record<string, Schema>>;
  /** By status and media type, except for errors. */
  readonly responses: Readonly<Record<string, Schema>>;
  /** The statuses whose body is the common error object. */
  readonly errors: readonly number[];
  readonly headers: readonly string[];
}

/** By method and path. */
export type Api = Readonly<Record<string, Operation>>;

type Json = Record<string, unknown>;
type Content = Record<string, { schema: Json }>;

export interface OpenApi {
  readonly components: { readonly schemas: Record<string, Json> };
  readonly paths: Record<string, Record<string, OpenApiOperation>>;
}

interface OpenApiOperation {
  readonly parameters?: readonly { name: string; in: string; required?: boolean; schema: Json }[];
  readonly requestBody?: { required?: boolean; content: Content };
  readonly responses: Record<string, { content?: Content; headers?: Json }>;
}

const ERROR = '#/components/schemas/Error';
/** The operation that records the error object, so that the others need not repeat it. */
const WITH_ERROR = 'GET /api/v1/openapi.json';

export function apiOf(document: OpenApi): Api {
  const operations = Object.entries(document.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => {
      const name = `${method.toUpperCase()} ${path}`;
      return [name, operationOf(name, operation, document)] as const;
    }),
  );
  return Object.fromEntries(operations);
}

/** Reduces the schema of other input than a request. It must have no references. */
export function requestSchemaOf(schema: object): Schema {
  return reduce(schema as Json, REQUEST_KEYWORDS, { components: { schemas: {} }, paths: {} });
}

function operationOf(name: string, operation: OpenApiOperation, document: OpenApi): Operation {
  const { parameters = [], requestBody } = operation;
  const responses: Record<string, Schema> = {};
  const errors = [];
  for (const [status, { content }] of Object.entries(operation.responses)) {
    if (!content) responses[status] = {};
    for (const [type, { schema }] of Object.entries(content ?? {})) {
      if (schema.$ref === ERROR && name !== WITH_ERROR) errors.push(Number(status));
      else responses[`${status} ${type}`] = reduce(schema, RESPONSE_KEYWORDS, document);
    }
  }
  const request = (schema: Json) => reduce(schema, REQUEST_KEYWORDS, document);
  return {
    parameters: request({
      required: parameters.filter(({ required }) => required).map((one) => `${one.in} ${one.name}`),
      properties: Object.fromEntries(parameters.map((one) => [`${one.in} ${one.name}`, one.schema])),
    }),
    ...(requestBody?.required && { requiresBody: true }),
    ...(requestBody && { body: mapValues(requestBody.content, ({ schema }) => request(schema)) }),
    responses,
    errors,
    headers: [...new Set(Object.values(operation.responses).flatMap(({ headers = {} }) => Object.keys(headers)))],
  };
}

/** Limits are left out of responses: they rise together with those of requests. */
const RESPONSE_KEYWORDS = /^(?:type|enum|format|required)$/;
const REQUEST_KEYWORDS = /^(?:type|enum|format|required|pattern|uniqueItems|closed|keys|(?:min|max|exclusive)\w+)$/;

function reduce(schema: Json, keywords: RegExp, document: OpenApi): Schema {
  const child = (value: unknown) => reduce(value as Json, keywords, document);
  const unknown = ['allOf', 'oneOf', 'not', 'if', 'prefixItems'].find((keyword) => keyword in schema);
  if (unknown) throw new Error(`The compatibility test cannot compare schemas with ${unknown}: extend surface/api.ts`);
  if (typeof schema.$ref === 'string') return child(document.components.schemas[schema.$ref.replace(/.*\//, '')]);
  if (Array.isArray(schema.anyOf)) return unionOf(schema.anyOf.map(child));
  if (Array.isArray(schema.type)) return unionOf(schema.type.map((type: unknown) => child({ ...schema, type })));

  const { properties = {}, items, propertyNames, patternProperties = {}, additionalProperties } = schema;
  const [[keyPattern, values] = ['^.*$', additionalProperties]] = Object.entries(patternProperties as Json);
  const isAnyKey = keyPattern === '^.*$' || keyPattern === '^[\\s\\S]*$'; // TypeBox has used both
  const keys = { ...(!isAnyKey && { pattern: keyPattern }), ...(propertyNames as Json | undefined) };
  const own = {
    ...schema,
    ...('const' in schema && { enum: [schema.const] }),
    ...(additionalProperties === false && { closed: true }),
    ...(Object.keys(keys).length > 0 && { keys: child(keys) }),
  };
  const entries = [
    ...Object.entries(own).filter(([keyword]) => keywords.test(keyword)),
    ['properties', mapValues(properties as Json, child)],
    ['items', items ? child(items) : {}],
    ['values', typeof values === 'object' ? child(values) : {}],
  ] as const;
  return Object.fromEntries(entries.filter(([, value]) => !['{}', '[]'].includes(JSON.stringify(value))));
}

/** Flattens nested unions, and joins constants of one type to an enum. */
function unionOf(schemas: readonly Schema[]): Schema {
  const anyOf: Schema[] = [];
  for (const schema of schemas.flatMap((one) => one.anyOf ?? one)) {
    const index = schema.enum ? anyOf.findIndex((other) => other.enum && other.type === schema.type) : -1;
    if (index < 0) anyOf.push(schema);
    else anyOf[index] = { ...schema, enum: [...(anyOf[index]?.enum ?? []), ...(schema.enum ?? [])] };
  }
  return anyOf.length === 1 && anyOf[0] ? anyOf[0] : { anyOf };
}

function mapValues<T, U>(record: Record<string, T>, map: (value: T) => U): Record<string, U> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value)]));
}
