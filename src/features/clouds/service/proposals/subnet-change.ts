import { shellWord } from '../../../../base/shell-quote.ts';
import type { DeleteSubnet, ProviderAction, TagSubnet } from '../../drift/action.ts';
import { findPermit } from '../../drift/proposals/policy.ts';
import type { ObservedSubnet } from '../../../observed/resource.ts';
import { invalid, PoolError } from '../../../../base/errors.ts';
import { parseCidr } from '../../../../base/net/cidr.ts';
import type { ProposalOptions } from './options.ts';

/** A change that a client may propose directly. Other creations and removals of subnets and ranges go through the plan's networks. */
export interface SubnetChange extends Pick<TagSubnet, 'tags' | 'untags'> {
  readonly kind: 'delete_subnet' | 'tag_subnet';
  /** The key of the subnet. */
  readonly observation: string;
  readonly reason?: string;
}

/**
 * Builds the action for a change. The subnet's location, size, and mark come from ippool's own records, never from the client.
 *
 * @throws PoolError `resource_not_found`, `invalid_request`; `proposal_conflict` for a deletion that would be refused
 */
export function resolveAction(options: ProposalOptions, change: SubnetChange): ProviderAction {
  const { kind, observation: key, tags = {}, untags = [] } = change;
  const found = options.observed.find(key);
  if (found?.resource.kind !== 'subnet' || found.stale_since !== undefined) {
    const text = `Subnet ${key} not found; it may have been deleted: see ippool resource list --kind subnet`;
    throw new PoolError('resource_not_found', text, { resource: key });
  }
  const { provider, account, region, resource } = found;
  const id = { provider, account, region, subnet: resource.id };
  const mark = options.table.realizations.findMark(id);
  const subnet = { ...id, cidr: mainPrefixOf(resource), ...(mark !== undefined && { mark }) };
  const hasTags = Object.keys(tags).length > 0;
  const hasUntags = untags.length > 0;
  if (kind === 'delete_subnet') {
    if (hasTags || hasUntags) throw invalid(hasTags ? 'tags' : 'untags', 'it does not apply to delete_subnet; omit it');
    return requireDeletable(options, { kind, ...subnet });
  }
  if (!hasTags && !hasUntags) throw invalid('tags', 'specify a tag to set, or a tag to remove in untags');
  const both = untags.find((name) => Object.hasOwn(tags, name));
  if (both !== undefined) throw invalid('untags', `${both} is also in tags; either set it or remove it`);
  return { kind, ...subnet, ...(hasTags && { tags }), ...(hasUntags && { untags: [...new Set(untags)].sort() }) };
}

/** Returns the prefix by which policies measure a subnet: the largest, preferring IPv4, because IPv6 subnets rarely differ in size. */
function mainPrefixOf({ cidrs }: ObservedSubnet): string {
  const rankOf = (text: string) => {
    const { family = 6, prefixLength = 128 } = parseCidr(text) ?? {};
    return family * 1000 + prefixLength;
  };
  return cidrs.reduce((main, each) => (rankOf(each) < rankOf(main) ? each : main));
}

/** Refuses a deletion early, so that nobody is asked to approve an action that the executor would refuse when it checks the mark. */
function requireDeletable({ table }: ProposalOptions, action: DeleteSubnet): DeleteSubnet {
  const { provider, subnet, mark } = action;
  const realized = mark && [...table.realizations.all.values()].find((each) => each.mark === mark);
  if (realized) {
    const text = `The subnet ${subnet} belongs to a realized network, so delete both: ippool network decommission ${realized.block}`;
    throw new PoolError('proposal_conflict', text, { subnet });
  }
  if (mark !== undefined || findPermit(table.policies, action)) return action;
  const text =
    `ippool did not create the subnet ${subnet}, and deletes it only if a policy lists it in may_delete: ` +
    `ippool policy set NAME --provider ${provider} --may-delete ${shellWord(subnet)}`;
  throw new PoolError('proposal_conflict', text, { subnet });
}
