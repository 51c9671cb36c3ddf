import type { NetworkInterface, Subnet } from '@aws-sdk/client-ec2';
import { type AddRange, type CreateSubnet, MARK_TAG, type RemoveRange, type TagSubnet } from '../../drift/action.ts';
import { canonicalCidrs } from '../../../../base/net/canonical.ts';
import { actionCidrOf, cloudRouterOf, fiveReservedIn, formatUsers, recheck } from '../cloud-rules.ts';
import { ProviderError } from '../../../../base/provider-error.ts';
import type { ProviderWriter, SubnetInspection } from '../writer.ts';
import { AwsRegion } from './region.ts';
import { awsCallsOf, subnetCreationOf, toTags } from './requests.ts';
import { isAssociated, translateAwsSubnet } from './resources.ts';
import type { AwsSession } from './session.ts';
import type { AwsSettings } from './settings.ts';

/** Changes AWS subnets. None of these calls takes an idempotency token, so only the mark shows whether a creation has taken effect. */
export function awsWriter(session: AwsSession, settings: AwsSettings): ProviderWriter {
  return {
    actions: ['create_subnet', 'delete_subnet', 'tag_subnet', 'add_range', 'remove_range'],
    callsOf: (action) => awsCallsOf(action, settings),
    reservedIn: (action) => ({
      gateway: cloudRouterOf(actionCidrOf(action)),
      reserved: fiveReservedIn(actionCidrOf(action)).sort(),
    }),
    async inspect(action, signal) {
      recheck(() => awsCallsOf(action, settings));
      const region = await AwsRegion.open(session, { account: action.account, region: action.region, signal });
      if (action.kind === 'create_subnet') return inspectCreation(region, action);
      const [found] = await region.findSubnets('subnet-id', action.subnet);
      if (!found) return {};
      // Listings omit a subnet whose creation has failed, but such a subnet can still be deleted.
      const subnet = translateAwsSubnet({ ...found, State: undefined });
      if (found.State === 'pending') return { subnet, isPending: true };
      if (action.kind === 'delete_subnet') return { subnet, ...(await inspectDeletion(region, action.subnet)) };
      if (action.kind === 'tag_subnet') return { subnet, ...inspectTags(region, action, found) };
      return { subnet, ...(await inspectRange(region, action, found)) };
    },
  };
}

async function inspectCreation(region: AwsRegion, action: CreateSubnet): Promise<SubnetInspection> {
  const all = await region.findSubnets('vpc-id', action.parent ?? '');
  const ours = all.find((each) => tagOf(each, MARK_TAG) === action.mark);
  if (!ours) {
    return {
      subnet: all.map(translateAwsSubnet).find((each) => each?.cidrs.includes(action.cidr)),
      next: region.change('CreateSubnet', (ec2, options) => ec2.createSubnet(subnetCreationOf(action), options)),
    };
  }
  const { SubnetId = '', State = 'available' } = ours;
  if (State !== 'available' && State !== 'pending') {
    throw new ProviderError('denied', `AWS created ${SubnetId}, but its state is ${State}: delete it in AWS`);
  }
  return { subnet: translateAwsSubnet(ours), ...(State === 'pending' && { isPending: true }) };
}

async function inspectDeletion(region: AwsRegion, SubnetId: string): Promise<SubnetInspection> {
  return {
    usedBy: formatInterfaces(await region.findInterfaces(SubnetId)),
    next: region.change('DeleteSubnet', (ec2, options) => ec2.deleteSubnet({ SubnetId }, options)),
  };
}

/** Removes tags before adding any, to stay within the limit on the number of tags. */
function inspectTags(
  region: AwsRegion,
  { subnet, tags = {}, untags = [] }: TagSubnet,
  found: Subnet,
): SubnetInspection {
  const Resources = [subnet];
  // Never send DeleteTags with an empty list, because that would remove every tag.
  if (untags.some((key) => tagOf(found, key) !== undefined)) {
    const Tags = untags.map((Key) => ({ Key }));
    return { next: region.change('DeleteTags', (ec2, options) => ec2.deleteTags({ Resources, Tags }, options)) };
  }
  if (Object.entries(tags).every(([key, value]) => tagOf(found, key) === value)) return {};
  const Tags = toTags(tags);
  return { next: region.change('CreateTags', (ec2, options) => ec2.createTags({ Resources, Tags }, options)) };
}

async function inspectRange(
  region: AwsRegion,
  action: AddRange | RemoveRange,
  found: Subnet,
): Promise<SubnetInspection> {
  const { subnet: SubnetId, cidr } = action;
  const block = found.Ipv6CidrBlockAssociationSet?.find(
    (each) => isAssociated(each.Ipv6CidrBlockState) && canonicalCidrs([each.Ipv6CidrBlock]).includes(cidr),
  );
  const state = block?.Ipv6CidrBlockState?.State;
  if (state === 'associating' || state === 'disassociating') return { isPending: true };

  if (action.kind === 'add_range') {
    if (block) return {};
    return {
      next: region.change('AssociateSubnetCidrBlock', (ec2, options) =>
        ec2.associateSubnetCidrBlock({ SubnetId, Ipv6CidrBlock: cidr }, options),
      ),
    };
  }

  if (!block) return {};
  // A subnet has at most one IPv6 block, so every IPv6 address in it is from this one.
  const hasIpv6 = ({ Ipv6Addresses = [], Ipv6Prefixes = [] }: NetworkInterface) =>
    Ipv6Addresses.length + Ipv6Prefixes.length > 0;
  return {
    usedBy: formatInterfaces((await region.findInterfaces(SubnetId)).filter(hasIpv6)),
    next: region.change('DisassociateSubnetCidrBlock', (ec2, options) =>
      ec2.disassociateSubnetCidrBlock({ AssociationId: block.AssociationId }, options),
    ),
  };
}

function tagOf({ Tags = [] }: Subnet, key: string): string | undefined {
  const tag = Tags.find(({ Key }) => Key === key);
  return tag && (tag.Value ?? '');
}

function formatInterfaces({ length }: readonly NetworkInterface[]): string | undefined {
  return formatUsers([length, 'interface', 'interfaces']);
}
