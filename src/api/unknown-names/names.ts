import type { Static, TSchema } from 'typebox';
import { PoolError } from '../../base/errors.ts';
import { establishedNamesOf } from './established-names.ts';
import { isDeletionGuard, isHarmless, isOverride, isSetting, refuseDryRun } from './intent.ts';
import { canonicalValue } from '../metadata/metadata-values.ts';
import type { AddedMembers, Operation } from '../operations/operation.ts';
import type { Parameter } from '../operations/parameter.ts';
import { decidesRelease, refuseMisnamed } from './release-names.ts';
import { KnownNames } from './suggestion.ts';
import { checker, type Validated } from '../validation/validate.ts';

// Decides what happens to fields and query parameters that an endpoint does not declare. By default they are errors, because a request that
// is only partly understood may not do what its sender wants. No endpoint ignores a request for a dry run, and the clean-up
// ignores no name that would change which addresses it releases (see release-names.ts).
//
// Two kinds of calls are lenient. Frozen APIs, whose clients we cannot change, ignore unknown names with a warning, but refuse names that
// resemble a known one. The lists and deletions of frozen APIs, and the other routes of our first release, ignore only names that would not
// affect the result (see intent.ts).
//
// Adding a field to a lenient call never breaks a request that worked before (see established-names.ts). A name similar to the new field is
// still ignored, and so is the field itself if its value is invalid, unless the client asks for strict handling. A quoted number or
// boolean takes effect instead, because its meaning is plain.

/** A field or query parameter that had no effect. */
export interface Ignored {
  /** Such as `requests[3].color`. */
  readonly path: string;
  readonly value?: unknown;
  /** For an unknown name: the known one that was probably intended. */
  readonly suggestion?: string | undefined;
  /** For a known name: what is wrong with its value. */
  readonly problem?: string;
  readonly isInUrl?: boolean;
  /** What to send instead; see ignored-remedies.ts. */
  readonly remedy?: string | undefined;
}

/** Whether a lenient call refuses every invalid value. The terms are those of RFC 7240. */
export type Handling = 'strict' | 'lenient';

/** The names that an object or a query may have. */
interface Names {
  readonly known: KnownNames;
  /** The names whose misspellings even a lenient call refuses. */
  readonly established: KnownNames;
}

/** The members of an object. */
interface Members extends Names {
  readonly byName: ReadonlyMap<string, Member>;
  /** The names that need no check, because they are established and have no members of their own. */
  readonly plain: ReadonlySet<string>;
}

interface Member {
  /** The members of this member's value, if the value is an object or a list of objects. */
  readonly inner: Members | undefined;
  /**
   * Validates the member's value and returns the problem, if any. Only newer members have this function, so that a lenient call can ignore
   * their invalid values instead of failing; see established-names.ts.
   */
  readonly problemOf: ((value: unknown) => string | undefined) | undefined;
}

const NONE: readonly Ignored[] = [];

/** Work that its caller can interrupt. Each step yields about how much it has done, in quarters of a microsecond. */
type Steps<T> = Generator<number, T, void>;
/** The cost of visiting an entry of a list. */
const VISIT = 2;
/** The cost of comparing an unknown name with the known ones. */
const COMPARISON = 30;
/** The cost of describing an invalid value. */
const DESCRIPTION = 400;

type StepwiseRule = (value: unknown, handling?: Handling) => Steps<readonly Ignored[]>;

type Declared = Pick<
  Operation,
  'body' | 'parameters' | 'responses' | 'isFrozen' | 'isTolerant' | 'addedMembers' | 'refusedMembers'
>;

/** Maximum number of characters of an unknown name that an error message quotes. */
const MAX_SHOWN = 64;
/** How many ignored names a response lists. */
export const MAX_IGNORED_NAMES = 10;

/**
 * Creates a check for unknown members of a body. The check returns the ignored members, and removes them from the body, because no schema
 * has validated their values.
 *
 * @returns a function that throws PoolError `invalid_request` for a refused name, suggesting the name that was probably intended
 */
export function memberRule(id: string, operation: Declared): (value: unknown) => readonly Ignored[] {
  const all = bodyMembersOf(id, operation);
  const rule = ruleFor(id, all, operation);
  const plain = new Set(all?.plain);
  // An added member is not known in every body.
  for (const name of operation.addedMembers?.flatMap(({ names }) => names) ?? []) plain.delete(name);
  return (value) => {
    if (hasOnly(plain, value)) return NONE; // The usual body is spared the cost of the generators.
    for (const steps = rule(value); ;) {
      const step = steps.next();
      if (step.done) return step.value;
    }
  };
}

function hasOnly(names: ReadonlySet<string>, value: unknown): boolean {
  for (const name in value as object) if (!names.has(name)) return false;
  return true;
}

/** Like {@link memberRule}, for a body that may be large. */
export function stepwiseMemberRule(id: string, operation: Declared): StepwiseRule {
  return ruleFor(id, bodyMembersOf(id, operation), operation);
}

function bodyMembersOf(id: string, operation: Declared): Members | undefined {
  return operation.body && membersOf(operation.body, establishedTest(id, operation));
}

function ruleFor(id: string, all: Members | undefined, operation: Declared): StepwiseRule {
  const { body, parameters = [], responses, isFrozen = false, isTolerant = false } = operation;
  const { addedMembers = [], refusedMembers = [] } = operation;
  const membersFor = all && memberChooser(all, addedMembers);
  // Collect the field names of the responses, because a client may send a response back, for example after changing one field.
  const returned = new Set(Object.values(responses).flatMap((schema) => (schema ? [...resourceNames(schema)] : [])));
  const declared = { parameters, ...(body && { body }) };

  return function* (value, handling) {
    const members = membersFor?.(Object(value) as object);
    if (!members) return NONE;

    const found: FoundMember[] = [];
    yield* findUnestablished(value, members, '', found);
    if (found.length === 0) return NONE;

    // Members such as `id` and `created_at` show that the client is sending a response back. Without them, it wants a setting to take
    // effect.
    const isSentBack =
      isFrozen || found.some(({ name, problemOf }) => !problemOf && returned.has(name) && !isSetting(name));

    const ignored: Ignored[] = [];
    for (const { name, path, object, names, problemOf } of found) {
      yield COMPARISON;
      const member = object[name];
      const isLenient = isFrozen || (isTolerant && isHarmless(name, member, 'change'));
      if (problemOf) {
        const problem = isLenient && handling !== 'strict' ? problemOf(member) : undefined;
        if (problem === undefined) continue;

        yield DESCRIPTION;
        object[name] = unquoted(member);
        if (object[name] !== member && problemOf(object[name]) === undefined) continue;
        // An invalid value that decides what is released must not be ignored. Leave it in the body, so that the schema refuses it.
        if (decidesRelease(id, path, member)) continue;
        ignored.push({ path, problem });
      } else if (name !== 'warnings') {
        // Any response may have `warnings`, so that name is dropped silently.
        refuseDryRun(name, member, declared, path);
        refuseMisnamed(id, { name, path, value: member }, value);

        const isDefault = isEmpty(member) || (name === 'status' && member === 'active');
        const isReturned = returned.has(name) && (isSentBack || isDefault || !refusedMembers.includes(name));
        if (!isReturned) refuseUnless(isLenient, path, name, names, object);
        const wantsSuggestion = !isReturned && ignored.length < MAX_IGNORED_NAMES;
        const suggestion = wantsSuggestion ? suggestionIn(names.known, name, object) : undefined;
        if (!isReturned || !isEmpty(member)) ignored.push({ path, value: member, suggestion });
      }
      Reflect.deleteProperty(object, name);
    }

    return ignored;
  };
}

/** Returns the number or boolean that a text such as `30` or `False` spells, and any other value unchanged. */
function unquoted(value: unknown): unknown {
  if (typeof value !== 'string') return value;
  if (/^(?:true|false)$/i.test(value)) return value.toLowerCase() === 'true';
  return /^-?\d+(?:\.\d+)?$/.test(value) ? Number(value) : value;
}

/** A call that refuses all unknown names has no clients that send them, so all of its names count as established. */
function establishedTest(id: string, { isFrozen, isTolerant }: Omit<Declared, 'responses'>): (name: string) => boolean {
  if (!isFrozen && !isTolerant) return () => true;
  const names = establishedNamesOf(id);
  return (name) => names.has(name);
}

/** Creates a function that returns the known members for a given body. An added member is known only if the body meets its condition. */
function memberChooser(all: Members, added: readonly AddedMembers[]): (body: object) => Members {
  const [first, ...rest] = added;
  if (!first) return () => all;
  const { names, onlyWith } = first;
  const [name, value] = onlyWith;
  const original = membersFrom([...all.byName].filter(([each]) => !names.includes(each)));
  const ifMet = memberChooser(all, rest);
  const otherwise = memberChooser(original, rest);
  return (body) => (Reflect.get(body, name) === value ? ifMet : otherwise)(body);
}

/**
 * Makes a check of a row of an import. Rows come from other products, so unknown names are ignored, unless they resemble a known one.
 *
 * @param resource the schema of what such a row becomes; its names may be in the row
 * @returns a function that adds the names that it ignores to a map by path, and throws PoolError `invalid_request` for a misspelled name
 */
export function rowChecker<S extends TSchema>(
  id: 'network row' | 'allocation row',
  row: S,
  resource: TSchema,
  addedMembers: readonly AddedMembers[] = [],
): (value: unknown, ignored: Map<string, Ignored>, handling?: Handling) => Steps<Validated<Static<S>>> {
  const check = checker(row);
  const ignoredIn = stepwiseMemberRule(id, { body: row, responses: { 200: resource }, isFrozen: true, addedMembers });
  return function* (value, ignored, handling) {
    for (const each of yield* ignoredIn(value, handling)) ignored.set(each.path, each);
    return check(value);
  };
}

/**
 * Creates a check for an unknown query parameter, which throws PoolError `invalid_request` unless the parameter may be ignored. Ignoring a
 * misspelled filter would list or delete too much, and a `vm_id` that belongs in the body would be lost.
 */
export function parameterRule(
  id: string,
  method: string,
  operation: Operation,
): (name: string, values: object, text: string) => void {
  const { parameters = [], body, lines, isFrozen = false, isTolerant = false } = operation;
  const isEstablished = establishedTest(id, operation);
  const names = namesOf(queryNames(parameters), isEstablished);
  const members = body && membersOf(body, isEstablished)?.byName;
  const isLenient = isFrozen && lines === undefined && method !== 'delete';
  const purpose = method === 'get' ? 'list' : 'change';
  return (name, values, text) => {
    if (members?.has(name) && isEstablished(name) && !toleratesMisplaced(operation, name)) {
      throw misplacedError(name, `write ${name} in the body, not in the URL`);
    }
    refuseDryRun(name, text, operation);
    refuseMisnamed(id, { name, value: text });
    const isIgnorable = isHarmless(name, text, purpose) && !(method === 'delete' && isDeletionGuard(name));
    refuseUnless(isLenient || ((isFrozen || isTolerant) && isIgnorable), name, name, names, values);
  };
}

/**
 * Creates a check for the body of a call that declares no body. It refuses members that are named like a query parameter: for example,
 * ignoring the `ip` of a conditional release would release the address unconditionally. Other members are ignored. A lenient call also
 * ignores `force`, and parameters that are not established (see established-names.ts).
 *
 * @returns a function that returns the ignored names, and throws PoolError `invalid_request` for a misplaced parameter or a dry run
 */
export function strayMemberRule(
  id: string,
  operation: Omit<Declared, 'responses'>,
): (object: object) => readonly Ignored[] {
  const { parameters = [] } = operation;
  const known = queryNames(parameters).filter(establishedTest(id, operation));
  return (object) => {
    const names = Object.keys(object);
    for (const name of names) {
      if (known.includes(name) && !toleratesMisplaced(operation, name)) {
        throw misplacedError(name, `write ${name} in the URL, not in the body`);
      }
      refuseDryRun(name, Reflect.get(object, name), { parameters });
    }
    return names.map((path) => ({ path }));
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

function suggestionIn(known: KnownNames, name: string, present: object): string | undefined {
  return known.suggestionFor(name, (one) => Object.hasOwn(present, one));
}

function refuseUnless(
  isLenient: boolean,
  field: string,
  name: string,
  { known, established }: Names,
  present: object,
): void {
  if (isLenient && suggestionIn(established, name, present) === undefined) return;
  const suggestion = suggestionIn(known, name, present);
  if (isLenient && suggestion === undefined) return;
  const shown = field.slice(0, MAX_SHOWN);
  const names = known.all.length === 0 ? 'remove it' : `the known names are ${known.all.join(', ')}`;
  const remedy = suggestion === undefined ? names : `did you mean ${suggestion}?`;
  throw new PoolError('invalid_request', `${shown} is unknown: ${remedy}`, {
    field: shown,
    ...(suggestion === undefined ? {} : { suggestion }),
  });
}

/** A member of a request whose name is unknown, or known but not established. */
interface FoundMember extends Pick<Member, 'problemOf'> {
  readonly name: string;
  readonly path: string;
  readonly object: Record<string, unknown>;
  readonly names: Names;
}

/** Finds the members, at any depth, whose names are unknown or not established, and appends them to `found`. */
function* findUnestablished(value: unknown, members: Members, path: string, found: FoundMember[]): Steps<void> {
  if (typeof value !== 'object' || value === null) return;
  if (Array.isArray(value)) {
    for (const [index, item] of value.entries()) {
      // No schema has lists of lists, and a body may nest them thousands deep.
      const needsSearch = typeof item === 'object' && !Array.isArray(item) && !hasOnly(members.plain, item);
      if (needsSearch) yield* findUnestablished(item, members, `${path}[${index}]`, found);
      yield VISIT;
    }
    return;
  }

  const object = value as Record<string, unknown>;
  for (const name in object) {
    const member = members.byName.get(name);
    if (member?.inner) {
      yield* findUnestablished(object[name], member.inner, path === '' ? name : `${path}.${name}`, found);
    }
    if (!member || member.problemOf) {
      found.push({
        name,
        path: path === '' ? name : `${path}.${name}`,
        object,
        names: members,
        problemOf: member?.problemOf,
      });
      yield VISIT;
    }
  }
}

interface Described {
  readonly properties?: Readonly<Record<string, Described>>;
  readonly items?: Described;
  readonly anyOf?: readonly Described[];
  /** True for an object that may have any further members, such as a response that is sent back. */
  readonly additionalProperties?: unknown;
}

function membersOf(schema: TSchema | Described, isEstablished: (name: string) => boolean): Members | undefined {
  const { properties, items, anyOf = [], additionalProperties } = schema as Described;
  if (additionalProperties === true) return undefined;
  if (items) return membersOf(items, isEstablished);
  if (!properties) {
    return anyOf.map((option) => membersOf(option, isEstablished)).find((members) => members !== undefined);
  }
  return membersFrom(
    Object.entries(properties).map(([name, inner]) => [
      name,
      {
        inner: membersOf(inner, isEstablished),
        problemOf: isEstablished(name) ? undefined : problemFinder(name, inner),
      },
    ]),
  );
}

function membersFrom(entries: readonly (readonly [string, Member])[]): Members {
  const byName = new Map(entries);
  const plain = new Set(entries.filter(([, { inner, problemOf }]) => !inner && !problemOf).map(([name]) => name));
  return { byName, plain, ...namesOf([...byName.keys()], (name) => !byName.get(name)?.problemOf) };
}

function namesOf(all: readonly string[], isEstablished: (name: string) => boolean): Names {
  return { known: new KnownNames(all), established: new KnownNames(all.filter(isEstablished)) };
}

/** Makes a check of a single field, which returns the message that would refuse its value. */
function problemFinder(name: string, schema: Described): Member['problemOf'] {
  const check = checker({ type: 'object', properties: { [name]: schema } });
  return (value) => {
    const checked = check({ [name]: value });
    if ('problem' in checked) return checked.problem.message;
    try {
      canonicalValue(name, value);
      return undefined;
    } catch (error) {
      if (error instanceof PoolError) return error.message;
      throw error;
    }
  };
}

/** Yields the field names of the resources in a response schema. A resource has an `id`; a report, such as an import's, does not. */
function* resourceNames(schema: object): Generator<string> {
  const { properties = {}, items, anyOf = [] } = schema as Described;
  if ('id' in properties) yield* Object.keys(properties);
  for (const inner of Object.values(properties)) yield* resourceNames(inner);
  for (const inner of items ? [items, ...anyOf] : anyOf) yield* resourceNames(inner);
}

/** The zero value of Go's time.Time, which Go clients send for a time that is not set. */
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
