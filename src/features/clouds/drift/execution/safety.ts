import { type CreateSubnet, MARK_TAG, type ProviderAction } from '../action.ts';
import type { Policy } from '../proposals/policy-events.ts';
import { findPermit } from '../proposals/policy.ts';
import type { ObservedSubnet } from '../../../observed/resource.ts';

/** Whether a subnet carries the given mark. An undefined mark matches no subnet. */
function hasMark(subnet: ObservedSubnet | undefined, mark: string | undefined): subnet is ObservedSubnet {
  return mark !== undefined && subnet?.tags?.[MARK_TAG] === mark;
}

/** Whether this action created the subnet. The mark alone is no proof: anyone who can read the proposal could copy it to another subnet. */
export function isCreatedBy(subnet: ObservedSubnet | undefined, action: CreateSubnet): subnet is ObservedSubnet {
  if (!hasMark(subnet, action.mark) || subnet.network !== (action.parent ?? subnet.network)) return false;
  return subnet.cidrs.includes(action.cidr);
}

/**
 * Returns why an action must not touch a subnet that has just been read, or undefined if it is safe.
 *
 * @param usedBy a description of what uses the subnet or range, or undefined if it is empty
 */
export function findDanger(
  action: ProviderAction,
  subnet: ObservedSubnet,
  usedBy: string | undefined,
  policies: readonly Policy[],
): string | undefined {
  const { id, cidrs } = subnet;
  const isOurs = hasMark(subnet, action.mark);
  if (namesMark(action)) return `The tag ${MARK_TAG} is never set or removed`;
  if (action.kind === 'create_subnet') {
    if (isCreatedBy(subnet, action)) return undefined;
    return `The subnet ${id} has ${isOurs ? 'the mark' : action.cidr} already, and this proposal has not created it`;
  }
  if (id !== action.subnet) return `The provider has reported the subnet ${id} instead of ${action.subnet}`;
  // A subnet that is half created, or half deleted, may have no CIDR.
  const isMoved = action.kind !== 'add_range' && !cidrs.includes(action.cidr) && !(isOurs && cidrs.length === 0);
  if (isMoved) return `The subnet ${id} has ${cidrs.join(', ') || 'no CIDR'}, and not ${action.cidr}`;
  const notOurs = `The subnet ${id} lacks the mark of a subnet that ippool has created`;
  if (action.kind === 'tag_subnet' || action.kind === 'add_range') {
    return isOurs || action.mark === undefined ? undefined : notOurs;
  }
  if (findPermit(policies, action)) return undefined;
  const remedy = 'name it in may_delete of a policy';
  if (!isOurs) return `${notOurs}: remove it at the provider, or ${remedy}`;
  return usedBy === undefined ? undefined : `${action.cidr} is used by ${usedBy}: empty it, or ${remedy}`;
}

function namesMark(action: ProviderAction): boolean {
  const names = [...Object.keys('tags' in action ? action.tags : {}), ...('untags' in action ? action.untags : [])];
  return names.some((name) => name.toLowerCase() === MARK_TAG);
}
