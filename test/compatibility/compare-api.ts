import { missingFrom } from './compare.ts';
import type { Api, Operation, Schema } from './surface/api.ts';

/** Lists the changes that would break a client of the recorded API: what it sends must be accepted, and what it reads must be sent. */
export function apiBreaks(recorded: Api, current: Api): string[] {
  return eachKept(recorded, current, '', (old, now, at) => [
    ...requestBreaks(old.parameters, now.parameters, `${at} > parameters`),
    ...bodyBreaks(old, now, `${at} > body`),
    ...missingFrom(old.errors, now.errors, [at, 'errors']),
    ...missingFrom(old.headers, now.headers, [at, 'headers']),
    ...eachKept(old.responses, now.responses, `${at} > `, responseBreaks),
  ]);
}

function bodyBreaks(old: Operation, now: Operation, at: string): string[] {
  const breaks = now.requiresBody && !old.requiresBody ? [`${at} became required`] : [];
  return [...breaks, ...eachKept(old.body, now.body, `${at} > `, requestBreaks)];
}

const LOWER_BOUNDS = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems', 'minProperties'] as const;
const UPPER_BOUNDS = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems', 'maxProperties'] as const;

/** A request may become more permissive, but not stricter. */
export function requestBreaks(recorded: Schema, current: Schema, at: string): string[] {
  const accepts = (old: Schema, now: Schema) => isSubtype(old.type, now.type);
  return eachAlternative(recorded, current, at, accepts, (old, now) => {
    const stricter = [
      ...LOWER_BOUNDS.filter((key) => (now[key] ?? -Infinity) > (old[key] ?? -Infinity)),
      ...UPPER_BOUNDS.filter((key) => (now[key] ?? Infinity) < (old[key] ?? Infinity)),
      // Patterns cannot be compared, so every change counts.
      ...(['pattern', 'format', 'uniqueItems', 'closed'] as const).filter((key) => now[key] && now[key] !== old[key]),
      ...(now.enum && !old.enum ? ['enum'] : []),
    ];
    const added = (now.required ?? []).filter((name) => !old.required?.includes(name));
    return [
      ...stricter.map((key) => `${at} has a stricter ${key}`),
      ...added.map((name) => `${at}.${name} became required`),
      ...(old.enum && now.enum ? missingFrom(old.enum, now.enum, [at]) : []),
      ...(now.keys ? requestBreaks(old.keys ?? {}, now.keys, `${at}{key}`) : []),
      ...childBreaks(old, now, at, requestBreaks),
    ];
  });
}

/** A response may gain fields and enum values, but no types, and its fields may not become optional. */
export function responseBreaks(recorded: Schema, current: Schema, at: string): string[] {
  const isReadable = (old: Schema, now: Schema) => isSubtype(now.type, old.type);
  const added = alternativesOf(current).filter((now) => !alternativesOf(recorded).some((old) => isReadable(old, now)));
  if (added.length > 0) return added.map(({ type = 'anything' }) => `${at} may now be ${type}`);
  // A field that is no longer null breaks nobody.
  const kept = { anyOf: alternativesOf(recorded).filter(({ type }) => type !== 'null') };
  return eachAlternative(kept, current, at, isReadable, (old, now) => {
    const optional = (old.required ?? []).filter((name) => now.properties?.[name] && !now.required?.includes(name));
    return [
      ...optional.map((name) => `${at}.${name} became optional`),
      ...(old.format && old.format !== now.format ? [`${at} is no longer a ${old.format}`] : []),
      ...(old.enum && now.enum ? missingFrom(old.enum, now.enum, [at]) : []),
      ...childBreaks(old, now, at, responseBreaks),
    ];
  });
}

type Compare<T> = (old: T, now: T, at: string) => string[];

function childBreaks(old: Schema, now: Schema, at: string, compare: Compare<Schema>): string[] {
  return [
    ...eachKept(old.properties, now.properties, `${at}.`, compare),
    ...(old.items || now.items ? compare(old.items ?? {}, now.items ?? {}, `${at}[]`) : []),
    ...(old.values || now.values ? compare(old.values ?? {}, now.values ?? {}, `${at}{}`) : []),
  ];
}

/** Compares the entries that have the same key. Every recorded key must still exist. */
function eachKept<T>(
  recorded: Readonly<Record<string, T>> | undefined,
  current: Readonly<Record<string, T>> | undefined,
  prefix: string,
  compare: Compare<T>,
): string[] {
  return Object.entries(recorded ?? {}).flatMap(([key, old]) => {
    const now = current?.[key];
    return now === undefined ? [`${prefix}${key} is gone`] : compare(old, now, `${prefix}${key}`);
  });
}

/** Every recorded alternative of a union needs a compatible one. If it has none, the breaks of the closest are reported. */
function eachAlternative(
  recorded: Schema,
  current: Schema,
  at: string,
  isCandidate: (old: Schema, now: Schema) => boolean,
  compare: (old: Schema, now: Schema) => string[],
): string[] {
  return alternativesOf(recorded).flatMap((old) => {
    const candidates = alternativesOf(current).filter((now) => isCandidate(old, now));
    const [closest] = candidates.map((now) => compare(old, now)).sort((a, b) => a.length - b.length);
    return closest ?? [`${at} can no longer be ${old.type ?? 'anything'}`];
  });
}

function alternativesOf(schema: Schema): readonly Schema[] {
  return schema.anyOf ?? [schema];
}

/** Without a type, a schema allows everything. */
function isSubtype(narrow: string | undefined, wide: string | undefined): boolean {
  return wide === undefined || narrow === wide || (narrow === 'integer' && wide === 'number');
}
