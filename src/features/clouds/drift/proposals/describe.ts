import { inflect } from '../../../../base/plural.ts';
import type { ProviderAction, TagSubnet } from '../action.ts';

/** Describes an action in one sentence for its approvers. */
export function descriptionOf(action: ProviderAction): string {
  const place = [action.account, action.region].filter(Boolean).join(' ');
  return `${changeOf(action)} in ${place}, through the provider ${action.provider}`;
}

function changeOf(action: ProviderAction): string {
  switch (action.kind) {
    case 'create_subnet':
      return `Create the subnet ${action.name} (${action.cidr})${action.parent === undefined ? '' : ` of ${action.parent}`}`;
    case 'delete_subnet':
      return `Delete the subnet ${action.subnet} (${action.cidr})${action.mark === undefined ? ', which ippool has not created,' : ''}`;
    case 'tag_subnet':
      return `${taggingOf(action)} on the subnet ${action.subnet} (${action.cidr})`;
    case 'add_range':
      return `Add the range ${action.name} (${action.cidr}) to the subnet ${action.subnet}`;
    case 'remove_range':
      return `Remove the range ${action.cidr} from the subnet ${action.subnet}`;
  }
}

function taggingOf({ tags = {}, untags = [] }: TagSubnet): string {
  const set = Object.entries(tags).map(([name, value]) => `${name}=${value}`);
  const list = (all: readonly string[]) => `the ${inflect(all.length, 'tag')} ${all.join(', ')}`;
  if (set.length === 0) return `Remove ${list(untags)}`;
  return untags.length === 0 ? `Set ${list(set)}` : `Set ${list(set)} and remove ${list(untags)}`;
}
