import { type CreateSubnet, MARK_TAG, type ProviderAction } from '../action.ts';
import type { Policy } from '../proposals/policy-events.ts';
import { findPermit } from '../proposals/policy.ts';
import type { ObservedSubnet } from '../resource.ts';

/** Whether a subnet is the one that was created with a mark. No subnet has an absent one. */
function hasMark(subnet: ObservedSubnet | undefined, mark: string | undefined): subnet is ObservedSubnet {
  return mark !== undefined && subnet?.tags?.[MARK_TAG] === mark;
}

/** Whether a creation has made a subnet. Whoever can read the proposal knows the mark, and may have copied it to another one. */
export function isCreatedBy(subnet: ObservedSubnet | undefined, action: CreateSubnet): subnet is ObservedSubnet {
  if (!hasMark(subnet, action.mark) || subnet.network !== (action.parent ?? subnet.network)) return false;
  return subnet.cidrs.includes(action.cidr);
}

/**
 * Why an action must not touch a subnet as it has just been read; undefined: it may.
 *
 * @param usedBy what is in the subnet or the range, in words; undefined: nothing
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
