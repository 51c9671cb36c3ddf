import { type CreateSubnet, MARK_TAG, type ProviderAction } from '../../drift/action.ts';
import type { ObservedSubnet } from '../../../observed/resource.ts';
import { formatAddress, parseAddress } from '../../../../base/net/address.ts';
import { contains, firstHost, overlaps, parseCidr } from '../../../../base/net/cidr.ts';
import { plural } from '../../../../base/plural.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import { present } from '../present.ts';
import type { ProviderCall, ProviderWriter, SubnetInspection } from '../writer.ts';
import type { Effect } from './control-plane.ts';
import type { FakeSite } from './site.ts';

type Tags = Readonly<Record<string, string>>;
type Operation = 'CreateSubnet' | 'DeleteSubnet' | 'AddTags' | 'RemoveTags' | 'AddRange' | 'RemoveRange';

/**
 * Changes a fake site. Tagging a new subnet needs a second call, so that a creation can fail halfway. Like a real cloud, the site lets any
 * unused subnet be deleted, with or without a mark. A subnet without a parent gets its own network, so its CIDR conflicts with nothing.
 *
 * @param read sends a request that reads the subnets
 */
export function fakeWriter(
  site: FakeSite,
  read: (action: ProviderAction, signal: AbortSignal) => Promise<ObservedSubnet[]>,
): ProviderWriter {
  function inspect(action: ProviderAction, subnets: readonly ObservedSubnet[]): SubnetInspection {
    const subnet = findSubnet(action, subnets);
    const operation = nextOperation(action, subnet);
    const { account, region, cidr } = action;
    const next: ProviderCall | undefined = operation && {
      operation,
      async send(token, signal) {
        signal.throwIfAborted();
        return site.control.send({ operation, account, region, cidr, token }, (actual, requestId) =>
          process(site, operation, action, { subnets: actual, id: subnet?.id, requestId }),
        );
      },
    };
    const isRemoval = action.kind === 'delete_subnet' || action.kind === 'remove_range';
    return { subnet, usedBy: isRemoval && subnet ? usersOf(site, action, subnet) : undefined, next };
  }

  return {
    actions: ['create_subnet', 'delete_subnet', 'tag_subnet', 'add_range', 'remove_range'],
    callsOf: (action) => operationsOf(action).map((operation) => ({ operation, detail: `Cidr=${action.cidr}` })),
    reservedIn: (action) => ({ gateway: gatewayOf(action) }),
    inspect: async (action, signal) => inspect(action, await read(action, signal)),
  };
}

function findSubnet(action: ProviderAction, subnets: readonly ObservedSubnet[]): ObservedSubnet | undefined {
  if (action.kind !== 'create_subnet') return subnets.find(({ id }) => id === action.subnet);
  return (
    subnets.find(({ tags }) => tags?.[MARK_TAG] === action.mark) ??
    subnets.find(({ network, cidrs }) => network === (action.parent ?? network) && cidrs.includes(action.cidr))
  );
}

function operationsOf(action: ProviderAction): Operation[] {
  const tagging: Operation[] = 'tags' in action && Object.keys(action.tags).length > 0 ? ['AddTags'] : [];
  switch (action.kind) {
    case 'create_subnet':
      return ['CreateSubnet', ...tagging];
    case 'tag_subnet':
      return action.untags?.length ? [...tagging, 'RemoveTags'] : tagging;
    case 'delete_subnet':
      return ['DeleteSubnet'];
    case 'add_range':
      return ['AddRange'];
    case 'remove_range':
      return ['RemoveRange'];
  }
}

function nextOperation(action: ProviderAction, subnet: ObservedSubnet | undefined): Operation | undefined {
  if (!subnet) return action.kind === 'create_subnet' ? 'CreateSubnet' : undefined;
  const { tags = {}, cidrs } = subnet;
  const isNeeded: Record<Operation, boolean> = {
    CreateSubnet: false,
    DeleteSubnet: true,
    AddTags: Object.entries(tagsOf(action)).some(([name, value]) => tags[name] !== value),
    RemoveTags: untagsOf(action).some((name) => Object.hasOwn(tags, name)),
    AddRange: !cidrs.includes(action.cidr),
    RemoveRange: cidrs.includes(action.cidr),
  };
  return operationsOf(action).find((operation) => isNeeded[operation]);
}

/** Simulates how the site handles a write request. @throws ProviderError if the site refuses the request */
function process(
  site: FakeSite,
  operation: Operation,
  action: ProviderAction,
  { subnets, id, requestId }: { subnets: readonly ObservedSubnet[]; id: string | undefined; requestId: string },
): Effect {
  const refusal = (failure: 'denied' | 'gone', text: string) => new ProviderError(failure, text, undefined, requestId);
  const requireFree = (network: string) => {
    const other = subnets.find((each) => each.network === network && each.cidrs.some(overlapsWith(action.cidr)));
    if (other) throw refusal('denied', `${action.cidr} conflicts with ${other.id}`);
  };

  if (operation === 'CreateSubnet' && action.kind === 'create_subnet') {
    const { parent: network = `net-${requestId}`, name, cidr, zone, mark } = action;
    requireFree(network);
    const facts = { name, network, cidrs: [cidr], gateway: gatewayOf(action), ...present({ zone }) };
    const after = { kind: 'subnet', id: `subnet-${requestId}`, ...facts, tags: { [MARK_TAG]: mark } } as const;
    return { before: undefined, after };
  }

  const before = subnets.find((each) => each.id === id);
  if (!before) throw refusal('gone', `The subnet ${id} does not exist`);

  if (operation === 'AddTags') return { before, after: { ...before, tags: { ...before.tags, ...tagsOf(action) } } };
  if (operation === 'RemoveTags') {
    const tags = Object.entries(before.tags ?? {}).filter(([name]) => !untagsOf(action).includes(name));
    return { before, after: { ...before, tags: Object.fromEntries(tags) } };
  }
  if (operation === 'AddRange') {
    requireFree(before.network);
    return { before, after: { ...before, cidrs: [...before.cidrs, action.cidr].sort() } };
  }

  if (usersOf(site, action, before)) throw refusal('denied', `${action.cidr} is in use`);
  const cidrs = before.cidrs.filter((cidr) => cidr !== action.cidr);
  return { before, after: operation === 'DeleteSubnet' ? undefined : { ...before, cidrs } };
}

function usersOf(site: FakeSite, action: ProviderAction, subnet: ObservedSubnet): string | undefined {
  const range = action.kind === 'remove_range' ? parseCidr(action.cidr) : undefined;
  const { length } = site.current(action, 'address').filter((each) => {
    const address = parseAddress(each.ip);
    return each.subnet === subnet.id && (!range || (address && contains(range, address)));
  });
  return length === 0 ? undefined : plural(length, 'address', 'addresses');
}

function gatewayOf({ gateway, cidr }: CreateSubnet): string {
  const prefix = parseCidr(cidr);
  return gateway ?? (prefix ? formatAddress(prefix.family, firstHost(prefix)) : '');
}

const overlapsWith = (text: string) => (other: string) => {
  const a = parseCidr(text);
  const b = parseCidr(other);
  return a !== undefined && b !== undefined && overlaps(a, b);
};
const tagsOf = (action: ProviderAction): Tags => ('tags' in action ? action.tags : {});
const untagsOf = (action: ProviderAction): readonly string[] => ('untags' in action ? action.untags : []);
