import type { Static, TSchema } from 'typebox';
import type { Steps } from '../../base/collections/steps.ts';
import { checker, type Validated } from '../validation/validate.ts';
import { establishedNamesOf, type RowKind } from './established-names.ts';
import { type Ignored, isEmpty, membersOf, resourceNames, type UnknownMember, visitUnknown } from './members.ts';
import { misspelled, refuseDryRun } from './refusal.ts';

// The rows of an import come from other products, so their unknown names are ignored with a warning. Only a misspelling of an
// established name is refused, because a row without its `vm_id` or `vrf` would record something else.

/** The cost of comparing an unknown name with the known ones, in the units of {@link Steps}. */
const COMPARISON = 30;

/** A field that other products use for something else. It takes effect only in a row that has the value of `onlyWith`. */
interface Conditional {
  readonly name: string;
  readonly onlyWith: readonly [name: string, value: unknown];
}

/**
 * Creates a check for a row of an import.
 *
 * @param resource the schema of what such a row becomes; its names may be in the row
 * @returns a function that adds the names that it ignores to a map by path, and throws PoolError `invalid_request` for a misspelled name
 */
export function rowChecker<S extends TSchema>(
  kind: RowKind,
  schema: S,
  resource: TSchema,
  conditional?: Conditional,
): (value: unknown, ignored: Map<string, Ignored>) => Steps<Validated<Static<S>>> {
  const check = checker(schema);
  const members = membersOf(schema);
  const returned = new Set([...resourceNames(resource), 'warnings']);
  const established = establishedNamesOf(kind);

  const ignore = ({ name, path, object, known }: UnknownMember, ignored: Map<string, Ignored>) => {
    refuseDryRun(name, object[name], path);
    const isReturned = returned.has(name);
    const suggestion = isReturned ? undefined : known.suggestionFor(name, (one) => Object.hasOwn(object, one));
    if (suggestion !== undefined && established.has(suggestion)) throw misspelled(path, suggestion);

    if (!isReturned || !isEmpty(object[name])) ignored.set(path, { path, suggestion });
    Reflect.deleteProperty(object, name);
    return COMPARISON;
  };

  return function* (value, ignored) {
    if (conditional) dropUnmet(Object(value) as Record<string, unknown>, conditional, ignored);
    if (members) yield* visitUnknown(value, members, (member) => ignore(member, ignored));
    return check(value);
  };
}

function dropUnmet(row: Record<string, unknown>, { name, onlyWith }: Conditional, ignored: Map<string, Ignored>): void {
  const [other, value] = onlyWith;
  if (row[name] === undefined || row[other] === value) return;
  if (!isEmpty(row[name])) ignored.set(name, { path: name });
  Reflect.deleteProperty(row, name);
}
