/** The parts of an OpenAPI schema that the page shows. */
export interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly $ref?: string;
}

interface Parameter {
  readonly name: string;
  readonly in: string;
  readonly description: string;
  readonly schema: Schema;
  readonly required: boolean;
}

type Content = Readonly<Record<string, { readonly schema: Schema }>>;

export interface DocumentedOperation {
  readonly operationId: string;
  readonly summary: string;
  readonly parameters: readonly Parameter[];
  readonly requestBody?: { readonly content: Content };
  readonly responses: Readonly<Record<string, { readonly description: string; readonly content?: Content }>>;
}

export interface ApiDocument {
  readonly info: { readonly version: string; readonly description: string };
  readonly paths: Readonly<Record<string, Readonly<Record<string, DocumentedOperation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

/** Replaces each reference with the schema that it names. No schema of the API contains itself. */
export function withoutReferences(document: ApiDocument): ApiDocument {
  const named = new Map<string, unknown>();
  const inline = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map(inline);
    const name = (value as Schema).$ref?.split('/').at(-1);
    if (name === undefined) return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, inline(each)]));
    if (!named.has(name)) named.set(name, inline(document.components.schemas[name]));
    return named.get(name);
  };
  return inline(document) as ApiDocument;
}

/** An operation with its HTTP method and path. */
export interface ApiCall {
  readonly method: string;
  readonly path: string;
  readonly operation: DocumentedOperation;
}

/** Groups the operations that match a search text by topic, such as `networks`, in the order of the document. */
export function callsByTopic({ paths }: ApiDocument, text: string): ReadonlyMap<string, readonly ApiCall[]> {
  const words = text.toLowerCase().split(/\s+/);
  const topics = new Map<string, ApiCall[]>();
  for (const [path, methods] of Object.entries(paths)) {
    for (const [name, operation] of Object.entries(methods)) {
      const method = name.toUpperCase();
      const all = `${method} ${path} ${operation.summary}`.toLowerCase();
      if (!words.every((word) => all.includes(word))) continue;
      const topic = topicOf(path);
      topics.set(topic, [...(topics.get(topic) ?? []), { method, path, operation }]);
    }
  }
  return topics;
}

function topicOf(path: string): string {
  const word = /^\/api\/v1\/([\w-]+)/.exec(path)?.[1] ?? 'probes';
  return word === 'ip' || word === 'reconcile' ? 'hook calls' : word;
}

/** The type of a value in a few words, such as `text or null`. */
export function typeOf(schema: Schema): string {
  const { type, anyOf, items } = schema;
  const values = 'const' in schema ? [schema.const] : schema.enum;
  if (values) return values.map((value) => JSON.stringify(value)).join(' or ');
  if (anyOf) {
    // An empty alternative stands for the values that the server merely tolerates.
    const meant = anyOf.filter((each) => Object.keys(each).length > 0);
    return [...new Set(meant.map(typeOf))].join(' or ');
  }
  if (type === 'array') return items ? `list of ${typeOf(items)}` : 'list';
  return { string: 'text', integer: 'whole number', boolean: 'true or false' }[type ?? ''] ?? type ?? 'any value';
}

/** Returns the schema itself if it describes an object, or else the first object schema in its items or alternatives. */
export function objectIn(schema: Schema): Schema | undefined {
  if (schema.properties) return schema;
  const inner = [schema.items, ...(schema.anyOf ?? [])].flatMap((each) => (each ? (objectIn(each) ?? []) : []));
  return inner[0];
}

/** Extracts the first JSON example from a body's description, such as `a JSON object such as {"cidr":"10.1.0.0/16"}`. */
export function exampleOf({ description = '' }: Schema): object | undefined {
  const start = description.indexOf('{');
  for (let end = description.indexOf('}', start); start >= 0 && end >= 0; end = description.indexOf('}', end + 1)) {
    try {
      return JSON.parse(description.slice(start, end + 1)) as object;
    } catch {
      // This brace closes a nested object, so try the next one.
    }
  }
  return undefined;
}
