import type { Steps } from '../../base/collections/steps.ts';
import { KnownNames } from './suggestion.ts';

// Compares the names in a body with those of its schema.

/** The parts of a JSON schema that declare names. */
interface Described {
  readonly properties?: Readonly<Record<string, Described>>;
  readonly items?: Described;
  readonly anyOf?: readonly Described[];
  /** True for an object that may have any further members, such as a saved response in an offer. */
  readonly additionalProperties?: unknown;
}

/** The members that an object may have. */
export interface Members {
  readonly known: KnownNames;
  /** The members of each value that is an object, or a list of objects. */
  readonly inner: ReadonlyMap<string, Members>;
  /** The names of the other values. */
  readonly plain: ReadonlySet<string>;
}

export interface UnknownMember {
  readonly name: string;
  /** Such as `requests[3].color`. */
  readonly path: string;
  readonly object: Record<string, unknown>;
  /** The names that the object may have. */
  readonly known: KnownNames;
}

/** A field that was accepted, but had no effect. */
export interface Ignored {
  readonly path: string;
  /** Only for a field of a response that was sent back. */
  readonly value?: unknown;
  /** The known name that was probably intended. */
  readonly suggestion?: string | undefined;
}

/** How many ignored names a response lists. */
export const MAX_IGNORED_NAMES = 10;

/** Only the service sets these fields, so a body that has one of them was once a response. */
export const STAMPS: readonly string[] = ['id', 'allocated_at', 'created_at', 'updated_at'];

/** The cost of visiting a member, or an entry of a list, in the units of {@link Steps}. */
const VISIT = 2;

/** The zero value of Go's time.Time, which Go clients send for a time that is not set. */
const ZERO_TIME = '0001-01-01T00:00:00Z';
const EMPTY: readonly unknown[] = [null, '', 0, false, ZERO_TIME];

/** Returns undefined for a schema that limits no names. */
export function membersOf(schema: object): Members | undefined {
  const { properties, items, anyOf = [], additionalProperties } = schema as Described;
  if (additionalProperties === true) return undefined;
  if (items) return membersOf(items);
  if (!properties) return anyOf.map(membersOf).find((members) => members !== undefined);

  const inner = new Map<string, Members>();
  const plain = new Set<string>();
  for (const [name, property] of Object.entries(properties)) {
    const members = membersOf(property);
    if (members) inner.set(name, members);
    else plain.add(name);
  }
  return { known: new KnownNames(Object.keys(properties)), inner, plain };
}

export function hasOnly(names: ReadonlySet<string>, value: unknown): boolean {
  for (const name in value as object) if (!names.has(name)) return false;
  return true;
}

/** Finds the unknown members at any depth. The caller's `visit` returns its cost. */
export function* visitUnknown(
  value: unknown,
  members: Members,
  visit: (member: UnknownMember) => number,
  parent = '',
): Steps {
  if (typeof value !== 'object' || value === null) return;
  if (Array.isArray(value)) {
    for (const [index, item] of value.entries()) {
      // No schema has lists of lists, and a body may nest them thousands deep.
      const needsSearch = typeof item === 'object' && !Array.isArray(item) && !hasOnly(members.plain, item);
      if (needsSearch) yield* visitUnknown(item, members, visit, `${parent}[${index}]`);
      yield VISIT;
    }
    return;
  }

  const object = value as Record<string, unknown>;
  for (const name in object) {
    if (members.plain.has(name)) continue;
    const path = parent === '' ? name : `${parent}.${name}`;
    const inner = members.inner.get(name);
    if (inner) yield* visitUnknown(object[name], inner, visit, path);
    else yield VISIT + visit({ name, path, object, known: members.known });
  }
}

/** Yields the field names of the resources in a response schema, at any depth. A report, such as an import's, is no resource. */
export function* resourceNames(schema: object, isInResource = false): Generator<string> {
  const { properties = {}, items, anyOf = [] } = schema as Described;
  const isResource = isInResource || STAMPS.some((name) => name in properties);
  if (isResource) yield* Object.keys(properties);
  for (const inner of [...Object.values(properties), ...(items ? [items] : []), ...anyOf]) {
    yield* resourceNames(inner, isResource);
  }
}

export function isEmpty(value: unknown): boolean {
  return EMPTY.includes(value) || (Array.isArray(value) && value.length === 0);
}
