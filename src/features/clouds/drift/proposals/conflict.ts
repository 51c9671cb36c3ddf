import { overlaps, parseCidr } from '../../../../base/net/cidr.ts';
import type { ProviderAction, TagSubnet } from '../action.ts';
import type { Action, ProposalMade, ProviderTarget } from './events.ts';

/** Whether a provider still has the type and settings that a proposal was made for. @param spec undefined if the provider was removed */
export function isSameTarget({ target }: Pick<ProposalMade, 'target'>, spec: ProviderTarget | undefined): boolean {
  if (!target || !spec) return target === spec;
  return target.provider_type === spec.provider_type && canonicalJson(target.settings) === canonicalJson(spec.settings);
}

/** Whether two actions are equivalent. The marks of creations are ignored, because each creation gets a new random mark. */
export function isSameAction(first: Action, second: Action): boolean {
  if (first.cidr !== second.cidr) return false; // avoids serializing nearly all pairs
  const essence = (action: Action) =>
    canonicalJson(action.kind === 'create_subnet' ? { ...action, mark: undefined } : action);
  return essence(first) === essence(second);
}

/**
 * Whether the result of two different actions would depend on their order. The provider's name is ignored, because two providers may reach
 * the same account.
 */
export function isContradiction(first: Action, second: Action): boolean {
  if (first.provider === undefined || second.provider === undefined) return false;
  if (first.account !== second.account || first.region !== second.region) return false;
  if (first.kind === 'create_subnet' || second.kind === 'create_subnet') {
    if (first.kind !== 'create_subnet' || second.kind !== 'create_subnet') return false;
    return first.parent === second.parent && doActionsOverlap(first, second);
  }
  if (first.subnet !== second.subnet) return false;
  if (first.kind === 'delete_subnet' || second.kind === 'delete_subnet') return true;
  if (first.kind !== 'tag_subnet' && second.kind !== 'tag_subnet') return doActionsOverlap(first, second);
  if (first.kind !== 'tag_subnet' || second.kind !== 'tag_subnet') return false;
  const others = valuesOf(second);
  return [...valuesOf(first)].some(([name, value]) => others.has(name) && others.get(name) !== value);
}

/** Serializes a value as JSON with sorted keys, so that equal values give equal strings. */
export function canonicalJson(value: object): string {
  return JSON.stringify(value, (_, each: unknown) =>
    typeof each === 'object' && each !== null && !Array.isArray(each)
      ? Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1)))
      : each,
  );
}

/** Whether the CIDRs of two actions have an address in common. */
export function doActionsOverlap(first: ProviderAction, second: ProviderAction): boolean {
  const a = parseCidr(first.cidr);
  const b = parseCidr(second.cidr);
  return a !== undefined && b !== undefined && overlaps(a, b);
}

/** Returns the new value of each tag that an action changes. A removed tag has the value undefined. */
function valuesOf({ tags = {}, untags = [] }: TagSubnet): Map<string, string | undefined> {
  return new Map([...Object.entries(tags), ...untags.map((name) => [name, undefined] as const)]);
}
