import { code } from './markdown.ts';

/** The parts of JSON Schema that the API reference shows. */
export interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
}

interface Field {
  readonly name: string;
  readonly schema: Schema;
  readonly isRequired: boolean;
}

/** The top-level fields of an object. For a union, those of all alternatives, each once. */
export function fieldsOf({ properties = {}, required = [], anyOf = [], allOf = [] }: Schema): Field[] {
  const fields = [
    ...Object.entries(properties).map(([name, schema]) => ({ name, schema, isRequired: required.includes(name) })),
    ...allOf.flatMap(fieldsOf),
    ...anyOf.flatMap(fieldsOf).map((field) => ({ ...field, isRequired: false })),
  ];
  return fields.filter(({ name }, index) => fields.findIndex((field) => field.name === name) === index);
}

/** A nullable field has two descriptions, of which the shorter only states the format, unless it names an alias. */
function descriptionOf({ description = '', anyOf = [] }: Schema): string {
  if (description.startsWith('an alias of ')) return description;
  const inner = anyOf.length === 2 && anyOf[1]?.type === 'null' ? (anyOf[0]?.description ?? '') : '';
  return inner.length > description.length ? inner : description;
}

/** Describes a field of `parent`, without repeating its type or the description of the field whose alias it is. */
export function shortDescriptionOf(schema: Schema, parent: Schema): string {
  const description = descriptionOf(schema);
  const original = fieldsOf(parent).find(
    (field) => description === `an alias of ${field.name}: ${descriptionOf(field.schema)}`,
  );
  return original ? `an alias of ${original.name}` : withoutType(description, schema);
}

/** Removes the beginning of a description if it only repeats the type, as "true or false" and "a list of" do. */
function withoutType(description: string, schema: Schema): string {
  const type = typeOf(schema);
  const repeat = type === 'boolean' ? 'true or false' : `one of ${type.replaceAll('`', '')}`;
  const [first, ...rest] = description.split('; ');
  return first === repeat ? rest.join('; ') : description.replace(/^a (?:list|string) of (?=at most |\d)/, '');
}

/** Such as "string", or the allowed values. Null is left out, because it only means "not set". */
export function typeOf(schema: Schema): string {
  return [...new Set(alternativesOf(schema))].join(', ');
}

function alternativesOf(schema: Schema): string[] {
  if (schema.anyOf) return schema.anyOf.flatMap(alternativesOf);
  const values = schema.enum ?? (schema.const === undefined ? undefined : [schema.const]);
  if (values) return values.map((value) => code(typeof value === 'string' && value ? value : JSON.stringify(value)));
  return schema.type === 'null' ? [] : [schema.type ?? 'any'];
}

/** The names of the fields of an object, or of the objects in an array. */
export function fieldNames(schema: Schema): string[] {
  return fieldsOf(schema.items ?? schema).map(({ name }) => name);
}

/** Describes a response. `fieldsText` continues "an object" with its fields, or with where they are listed. */
export function responseText(schema: Schema | null, fieldsText: (names: readonly string[]) => string): string {
  if (schema === null) return 'no body';
  if (schema.anyOf?.some(({ items }) => items)) {
    return [...new Set(schema.anyOf.map((alternative) => responseText(alternative, fieldsText)))].join('; or ');
  }
  const names = fieldNames(schema);
  if (names.length === 0) return 'JSON';
  return `${schema.items ? 'an array of objects' : 'an object'} ${fieldsText(names)}`;
}
