import type { Static, TSchema } from 'typebox';
// typebox/compile would work here too, but takes more than three times as long to import.
import { Compile, type Validator } from 'typebox/schema';
import { type Described, FaultFinder, type SchemaError } from './fault-finder.ts';
import { identifierFault, isIdentifier } from './identifier-fault.ts';

/** An invalid field, with a message that contains the rule from its schema. */
export interface FieldProblem {
  readonly field: string;
  readonly message: string;
}

export type Validated<T> = { readonly value: T } | { readonly problem: FieldProblem };

/**
 * Makes a check that returns the value, typed, or its first problem. The schema is compiled by the first check, because
 * compiling all of them would delay the start.
 */
export function checker<S extends TSchema>(schema: S): (value: unknown) => Validated<Static<S>> {
  let compiled: Validator<S> | undefined;
  const faults = new FaultFinder();
  const lists = Object.entries((schema as Described).properties ?? {}).flatMap(
    ([field, { maxItems, description = '' }]) => (maxItems === undefined ? [] : [{ field, maxItems, description }]),
  );
  return (value) => {
    const long = tooLong(lists, value);
    if (long) return { problem: long };
    compiled ??= Compile(schema);
    if (compiled.Check(value)) return { value };
    return { problem: problemOf(schema, value, faults.firstError(compiled, schema, value)) };
  };
}

/** A field that is a list with a maximum length. */
interface Bounded {
  readonly field: string;
  readonly maxItems: number;
  readonly description: string;
}

/** Finds a list that is too long without checking its entries. */
function tooLong(lists: readonly Bounded[], value: unknown): FieldProblem | undefined {
  if (lists.length === 0 || typeof value !== 'object' || value === null) return undefined;
  for (const { field, maxItems, description } of lists) {
    const list = (value as Record<string, unknown>)[field];
    if (!Array.isArray(list) || list.length <= maxItems) continue;
    return { field, message: `${field} is invalid: it must be ${description}` };
  }
  return undefined;
}

function problemOf(schema: TSchema, body: unknown, error: SchemaError | undefined): FieldProblem {
  const missing = (error?.params as { requiredProperties?: string[] } | undefined)?.requiredProperties?.[0];
  const steps = (error?.instancePath ?? '').split('/').slice(1);
  if (missing !== undefined) steps.push(missing);
  const { field, rule, pattern, value } = locate(schema, body, steps);
  if (missing !== undefined) return { field, message: `${field} is missing: it must be ${rule}` };
  if (pattern !== undefined && isIdentifier(field)) {
    const valid = new RegExp(pattern, 'u');
    const fault = identifierFault(value, (text) => valid.test(text));
    return { field, message: `${field} is invalid: ${fault}; it must be ${rule}` };
  }
  if (field !== '') return { field, message: `${field} is invalid: it must be ${rule}` };
  return { field: 'body', message: `the body must be ${rule}` };
}

interface Located {
  readonly field: string;
  readonly rule: string;
  readonly pattern: string | undefined;
  readonly value: unknown;
}

/**
 * Finds the field that a path of steps leads to. A declared field is named in full, such as `requests[3].vm_id` or `scope.tag`. For an
 * entry of a map, or of a list of plain values, the map or the list is named.
 */
function locate(schema: Described, body: unknown, steps: readonly string[]): Located {
  let value = body;
  let at = schema;
  let field = '';
  let rule = schema.description ?? '';
  for (const step of steps) {
    const options: readonly Described[] = at.anyOf ?? [at];
    const isObject = typeof Reflect.get(Object(value) as object, step) === 'object';
    const list = options.find(
      ({ items }) => items?.properties ?? (isObject && items?.anyOf?.some((each) => each.properties)),
    );
    const object = options.find(({ properties }) => properties);
    const next = list?.items ?? object?.properties?.[step];
    if (!next) break;
    at = next;
    value = Reflect.get(Object(value) as object, step);
    if (list) field = `${field}[${step}]`;
    else field = field === '' ? step : `${field}.${step}`;
    rule = at.description ?? rule;
  }
  return { field: field === '' ? (steps[0] ?? '') : field, rule, pattern: patternOf(at), value };
}

function patternOf({ pattern, anyOf = [] }: Described): string | undefined {
  return pattern ?? anyOf.map(patternOf).find((each) => each !== undefined);
}
