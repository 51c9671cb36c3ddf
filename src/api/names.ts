import type { Static, TSchema } from 'typebox';
import { PoolError } from '../errors.ts';
import { isHarmless, isOverride, isSetting, refuseDryRun } from './intent.ts';
import type { AddedMembers, Operation } from './operations/operation.ts';
import type { Parameter } from './operations/parameter.ts';
import { KnownNames } from './suggestion.ts';
import { type Checked, checker } from './validate.ts';

// The one rule for names that an endpoint does not declare. They are errors, because a request that is only partly understood
// does something else than its sender wants. Frozen APIs, whose clients we cannot change, ignore them with a warning, but refuse
// names that look like a known one. Their lists and deletions, and the other routes of our first release, ignore only names that
// ask for nothing (see intent.ts). No endpoint ignores a request for a dry run.

/** The members of an object. */
interface Members {
  /** Each name, with the members of its value if that is an object, or a list of objects. */
  readonly byName: ReadonlyMap<string, Members | undefined>;
  readonly known: KnownNames;
}

const NONE: readonly string[] = [];

/** Work that its caller can interrupt. Each step yields about how much it has done, in quarters of a microsecond. */
type Steps<T> = Generator<number, T, void>;
/** The costs of visiting an entry of a list, and of comparing an unknown name with the known ones. */
const [VISIT, COMPARISON] = [2, 30] as const;

type Declared = Pick<
  Operation,
  'body' | 'parameters' | 'responses' | 'isFrozen' | 'isTolerant' | 'addedMembers' | 'refusedMembers'
>;

/** Characters of an unknown name that an error repeats. */
const MAX_SHOWN = 64;

/**
 * Makes a check of the members of a body. It removes those that are ignored, because no schema has checked their values, and returns
 * their paths, such as `requests[3].color`.
 *
 * @returns a function that throws PoolError `invalid_request`, with the known name that was probably intended
 */
export function memberRule(operation: Declared): (value: unknown) => readonly string[] {
  const rule = stepwiseMemberRule(operation);
  return (value) => {
    for (const steps = rule(value); ;) {
      const step = steps.next();
      if (step.done) return step.value;
    }
  };
}

/** As {@link memberRule}, for a body that may be large. */
export function stepwiseMemberRule({
  body,
  parameters = [],
  responses,
  isFrozen = false,
  isTolerant = false,
  addedMembers = [],
  refusedMembers = [],
}: Declared): (value: unknown) => Steps<readonly string[]> {
  const all = body ? membersOf(body) : undefined;
  const membersFor = all && memberChooser(all, addedMembers);
  // What the API returns may be sent back, for example after a change of one member.
  const returned = new Set(Object.values(responses).flatMap((schema) => (schema ? [...resourceNames(schema)] : [])));
  const declared = { parameters, ...(body && { body }) };
  return function* (value) {
    const members = membersFor?.(Object(value) as object);
    if (!members) return NONE;
    const unknown: UnknownMember[] = [];
    yield* findUnknown(value, members, '', unknown);
    if (unknown.length === 0) return NONE;
    // Only a response has members such as `id` and `created_at`. Without them, a setting is a request for that setting.
    const isSentBack = isFrozen || unknown.some(({ name }) => returned.has(name) && !isSetting(name));
    const ignored: string[] = [];
    for (const { name, path, object, known } of unknown) {
      const member = object[name];
      refuseDryRun(name, member, declared, path);
      const isDefault = isEmpty(member) || (name === 'status' && member === 'active');
      const isReturned = returned.has(name) && (isSentBack || isDefault || !refusedMembers.includes(name));
      if (!isReturned)
        refuseUnless(isFrozen || (isTolerant && isHarmless(name, member, 'change')), path, name, known, object);
      if (!isReturned || !isEmpty(member)) ignored.push(path);
      Reflect.deleteProperty(object, name);
      yield COMPARISON;
    }
    return ignored;
  };
}

/** Makes a function that returns the members that are known in a body: all, except the added ones whose condition it does not meet. */
function memberChooser(all: Members, added: readonly AddedMembers[]): (body: object) => Members {
  const [first, ...rest] = added;
  if (!first) return () => all;
  const { names, onlyWith } = first;
  const [name, value] = onlyWith;
  const original = membersFrom([...all.byName].filter(([each]) => !names.includes(each)));
  const [ifMet, otherwise] = [memberChooser(all, rest), memberChooser(original, rest)];
  return (body) => (Reflect.get(body, name) === value ? ifMet : otherwise)(body);
}

/**
 * Makes a check of a row of an import. Rows come from other products, so unknown names are ignored, unless they resemble a known one.
 *
 * @param resource the schema of what such a row becomes; its names may be in the row
 * @returns a function that adds the names that it ignores to a set, and throws PoolError `invalid_request` for a misspelled name
 */
export function rowChecker<S extends TSchema>(
  row: S,
  resource: TSchema,
  addedMembers: readonly AddedMembers[] = [],
): (value: unknown, ignored: Set<string>) => Steps<Checked<Static<S>>> {
  const check = checker(row);
  const ignoredIn = stepwiseMemberRule({ body: row, responses: { 200: resource }, isFrozen: true, addedMembers });
  return function* (value, ignored) {
    for (const name of yield* ignoredIn(value)) ignored.add(name);
    return check(value);
  };
}

/**
 * Makes a check of an unknown query parameter, which throws PoolError `invalid_request` unless the parameter may be ignored. A
 * misspelled filter would list, or delete, what its sender wants to exclude, and a `vm_id` that belongs in the body would be
 * lost.
 */
export function parameterRule(
  method: string,
  operation: Operation,
): (name: string, values: object, text: string) => void {
  const { parameters = [], body, lines, isFrozen = false, isTolerant = false } = operation;
  const known = new KnownNames(queryNames(parameters));
  const members = body && membersOf(body)?.byName;
  const isLenient = isFrozen && lines === undefined && method !== 'delete';
  const purpose = method === 'get' ? 'list' : 'change';
  return (name, values, text) => {
    if (members?.has(name) && !toleratesMisplaced(operation, name))
      throw misplacedError(name, `write ${name} in the body, not in the URL`);
    refuseDryRun(name, text, operation);
    refuseUnless(isLenient || ((isFrozen || isTolerant) && isHarmless(name, text, purpose)), name, name, known, values);
  };
}

/**
 * Makes a check of the body of a call that declares none. A client that sends the `ip` of a conditional release there would
 * release the address without the condition. Other members are ignored.
 *
 * @returns a function that returns the names that it ignores, and throws PoolError `invalid_request` for those of a parameter
 *   and for a dry run
 */
export function strayMemberRule(operation: Omit<Declared, 'responses'>): (object: object) => readonly string[] {
  const { parameters = [] } = operation;
  const known = queryNames(parameters);
  return (object) => {
    const names = Object.keys(object);
    for (const name of names) {
      if (known.includes(name) && !toleratesMisplaced(operation, name))
        throw misplacedError(name, `write ${name} in the URL, not in the body`);
      refuseDryRun(name, Reflect.get(object, name), { parameters });
    }
    return names;
  };
}

function toleratesMisplaced(
  { isFrozen, isTolerant }: Pick<Declared, 'isFrozen' | 'isTolerant'>,
  name: string,
): boolean {
  return (isFrozen === true || isTolerant === true) && isOverride(name);
}

const queryNames = (parameters: readonly Parameter[]): readonly string[] =>
  parameters.filter(({ in: place }) => place === 'query').map(({ name }) => name);

function misplacedError(name: string, remedy: string): PoolError {
  const field = name.slice(0, MAX_SHOWN);
  return new PoolError('invalid_request', `${field} is in the wrong place: ${remedy}`, { field });
}

function refuseUnless(isLenient: boolean, field: string, name: string, known: KnownNames, present: object): void {
  const suggestion = known.suggestionFor(name, (one) => Object.hasOwn(present, one));
  if (isLenient && suggestion === undefined) return;
  const shown = field.slice(0, MAX_SHOWN);
  const names = known.all.length === 0 ? 'remove it' : `the known names are ${known.all.join(', ')}`;
  const remedy = suggestion === undefined ? names : `did you mean ${suggestion}?`;
  throw new PoolError('invalid_request', `${shown} is unknown: ${remedy}`, {
    field: shown,
    ...(suggestion === undefined ? {} : { suggestion }),
  });
}

interface UnknownMember {
  readonly name: string;
  readonly path: string;
  readonly object: Record<string, unknown>;
  readonly known: KnownNames;
}

/** @param found receives them */
function* findUnknown(value: unknown, members: Members, path: string, found: UnknownMember[]): Steps<void> {
  if (typeof value !== 'object' || value === null) return;
  if (Array.isArray(value)) {
    for (const [index, item] of value.entries()) {
      // No schema has lists of lists, and a body may nest them thousands deep.
      if (!Array.isArray(item)) yield* findUnknown(item, members, `${path}[${index}]`, found);
      yield VISIT;
    }
    return;
  }
  const object = value as Record<string, unknown>;
  const { byName, known } = members;
  for (const name in object) {
    const inner = byName.get(name);
    if (inner) yield* findUnknown(object[name], inner, path === '' ? name : `${path}.${name}`, found);
    else if (!byName.has(name)) {
      found.push({ name, path: path === '' ? name : `${path}.${name}`, object, known });
      yield VISIT;
    }
  }
}

interface Described {
  readonly properties?: Readonly<Record<string, Described>>;
  readonly items?: Described;
  readonly anyOf?: readonly Described[];
}

function membersOf(schema: TSchema | Described): Members | undefined {
  const { properties, items, anyOf = [] } = schema as Described;
  if (properties) return membersFrom(Object.entries(properties).map(([name, inner]) => [name, membersOf(inner)]));
  if (items) return membersOf(items);
  return anyOf.map(membersOf).find((members) => members !== undefined);
}

function membersFrom(entries: readonly (readonly [string, Members | undefined])[]): Members {
  return { byName: new Map(entries), known: new KnownNames(entries.map(([name]) => name)) };
}

/** The names of the resources in a response. A resource has an id; a report, such as that of an import, has none. */
function* resourceNames(schema: object): Generator<string> {
  const { properties = {}, items, anyOf = [] } = schema as Described;
  if ('id' in properties) yield* Object.keys(properties);
  for (const inner of Object.values(properties)) yield* resourceNames(inner);
  for (const inner of items ? [items, ...anyOf] : anyOf) yield* resourceNames(inner);
}

/** What Go sends for a member without a value. */
const ZERO_TIME = '0001-01-01T00:00:00Z';

function isEmpty(value: unknown): boolean {
  return (
    value === null ||
    value === '' ||
    value === 0 ||
    value === false ||
    value === ZERO_TIME ||
    (Array.isArray(value) && value.length === 0)
  );
}
