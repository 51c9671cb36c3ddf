import { finish, type Steps } from '../../base/collections/steps.ts';
import { bodyNamesOf, type Operation, queryNamesOf } from '../operations/operation.ts';
import { AllocationRequest } from '../schemas/allocations.ts';
import { NetworkRequest } from '../schemas/networks.ts';
import { extraNamesOf } from './extra-names.ts';
import { hasOnly, type Ignored, isEmpty, membersOf, resourceNames, STAMPS, visitUnknown } from './members.ts';
import { unknownName } from './refusal.ts';
import { KnownNames } from './suggestion.ts';

// A request is understood or refused: a field or query parameter that its operation does not declare is an error. The exceptions are
// the fields of a response that is sent back, and the names in extra-names.ts. The rows of an import have their own rule, in rows.ts.

const NONE: readonly Ignored[] = [];

/** The parameter with which jQuery and other clients bypass caches. */
const CACHE_BUSTER = '_';

/** The properties of a network or an allocation that a client can choose, though not with every call. */
const SETTINGS: ReadonlySet<string> = new Set(
  Object.keys({ ...NetworkRequest.properties, ...AllocationRequest.properties }).filter(
    (name) => name !== 'id' && name !== 'network_id',
  ),
);

/**
 * Creates a check for unknown members of a body. The check removes those that it accepts, because no schema has validated their values,
 * and returns those of which the client may have expected an effect.
 *
 * @returns a function that throws PoolError `invalid_request`
 */
export function stepwiseMemberRule(id: string, operation: Operation): (value: unknown) => Steps<readonly Ignored[]> {
  const members = operation.body && membersOf(operation.body);
  const extra = extraNamesOf(id);
  const responses = Object.values(operation.responses).flatMap((schema) => (schema ? [...resourceNames(schema)] : []));
  const returned = new Set([...responses, ...extra.returned]);
  const stamps = STAMPS.filter((name) => returned.has(name));

  return function* (value) {
    if (!members || Array.isArray(value)) return NONE; // the schema refuses a list

    // The stamps are removed like other fields, so the objects that had one are remembered.
    const sentBack = new Set<unknown>();
    const isSentBack = (object: unknown) => {
      if (stamps.some((name) => Object.hasOwn(Object(object) as object, name))) sentBack.add(object);
      return sentBack.has(object);
    };
    const isResponse = isSentBack(value);

    const ignored: Ignored[] = [];
    yield* visitUnknown(value, members, ({ name, path, object, known }) => {
      const member = object[name];
      if (returned.has(name) && (isResponse || isSentBack(object) || isEmpty(member))) {
        if (SETTINGS.has(name) && !isEmpty(member)) ignored.push({ path, value: member });
      } else if (extra.withoutEffect.includes(name)) {
        ignored.push({ path });
      } else if (name !== 'warnings') {
        throw unknownName(id, operation, { name, path, place: 'body', known, present: object });
      }
      Reflect.deleteProperty(object, name);
      return 0;
    });
    return ignored;
  };
}

/** Like {@link stepwiseMemberRule}, for a small body. */
export function memberRule(id: string, operation: Operation): (value: unknown) => readonly Ignored[] {
  const plain = (operation.body && membersOf(operation.body)?.plain) ?? new Set();
  const rule = stepwiseMemberRule(id, operation);
  // The usual body is spared the cost of the generators.
  return (value) => (hasOnly(plain, value) ? NONE : finish(rule(value)));
}

/**
 * Creates a check for an unknown query parameter.
 *
 * @returns a function that throws PoolError `invalid_request`; its second argument has the request's known parameters
 */
export function parameterRule(id: string, operation: Operation): (name: string, present: object) => void {
  const known = new KnownNames(queryNamesOf(operation));
  const { parameters } = extraNamesOf(id);
  return (name, present) => {
    if (operation.acceptsAnyQuery || name === CACHE_BUSTER || parameters.includes(name)) return;
    throw unknownName(id, operation, { name, path: name, place: 'URL', known, present });
  };
}

/**
 * Creates a check for the body of a call that declares none. Ignoring the `ip` of a conditional release, for example, would release the
 * address unconditionally. A change may only repeat the parameters of its path. A read refuses only the names of its query parameters,
 * because Terraform's REST provider sends a resource's data with a GET.
 *
 * @returns a function that throws PoolError `invalid_request`
 */
export function strayMemberRule(
  id: string,
  operation: Operation,
): (body: object, path: Readonly<Record<string, string>>) => void {
  const parameters = queryNamesOf(operation);
  const known = new KnownNames(bodyNamesOf(operation));
  const isRead = id.startsWith('GET ');
  return (body, path) => {
    for (const [name, value] of Object.entries(body)) {
      const isAccepted = isRead
        ? !parameters.includes(name)
        : Object.hasOwn(path, name) && path[name] === String(value);
      if (!isAccepted) throw unknownName(id, operation, { name, path: name, place: 'body', known, present: body });
    }
  };
}
