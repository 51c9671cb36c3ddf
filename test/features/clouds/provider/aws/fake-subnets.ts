// How the fake of AWS changes subnets. Codes: https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html
import type { Subnet, Tag } from '@aws-sdk/client-ec2';
import { contains, overlaps, parseCidr } from '../../../../../src/base/net/cidr.ts';
import { type Call, Refusal, type RegionContent } from './fake-wire.ts';

/** Changes the content of a region in place. Like AWS, it deletes whatever is empty, with or without a mark. */
export class FakeSubnets {
  /** So many responses of DescribeSubnets lack a new subnet: EC2 is eventually consistent. */
  hiddenFor = 0;
  /** So many further ones show it as `pending`, or a new IPv6 block as `associating`. */
  pendingFor = 0;
  readonly #hidden = new Map<Subnet, number>();
  readonly #pending = new Map<Subnet, number>();
  #lastId = 0;

  /** What one response shows. */
  describe(subnets: readonly Subnet[]): Subnet[] {
    return subnets.filter((subnet) => {
      if (countDown(this.#hidden, subnet)) return false;
      if (this.#pending.has(subnet) && !countDown(this.#pending, subnet)) this.#settle(subnet);
      return true;
    });
  }

  /** The result; undefined for a call that changes no subnet. @throws Refusal */
  change(call: Call, content: RegionContent): object | undefined {
    const input = call.input as Readonly<Record<string, string | undefined>>;
    const find = (id = '') => {
      const subnet = content.Subnets?.find(({ SubnetId }) => SubnetId === id);
      if (!subnet) throw new Refusal(400, 'InvalidSubnetID.NotFound', `The subnet ID '${id}' does not exist`);
      return subnet;
    };
    const interfacesIn = ({ SubnetId }: Subnet) =>
      (content.NetworkInterfaces ?? []).filter((nic) => nic.SubnetId === SubnetId);

    switch (call.action) {
      case 'ec2:CreateSubnet':
        return { Subnet: structuredClone(this.#create(call, content)) };
      case 'ec2:DeleteSubnet': {
        const subnet = find(input.SubnetId);
        if (interfacesIn(subnet).length > 0) throw inUse(subnet);
        content.Subnets = content.Subnets!.filter((each) => each !== subnet);
        return {};
      }
      case 'ec2:CreateTags':
      case 'ec2:DeleteTags': {
        const subnet = find(input['ResourceId.1']);
        const tags = tagsIn(call, 'Tag');
        const kept = (subnet.Tags ?? []).filter(({ Key }) => !tags.some((tag) => tag.Key === Key));
        if (call.action === 'ec2:CreateTags') subnet.Tags = [...kept, ...tags];
        else subnet.Tags = tags.length === 0 ? [] : kept;
        return {};
      }
      case 'ec2:AssociateSubnetCidrBlock': {
        const subnet = find(input.SubnetId);
        if (cidrsOf(subnet).some((cidr) => cidr.includes(':'))) {
          throw new Refusal(400, 'CidrLimitExceeded', `${input.SubnetId!} has the maximum number of IPv6 CIDRs`);
        }
        requireFree(content, subnet.VpcId, input.Ipv6CidrBlock);
        this.#associate(subnet, input.Ipv6CidrBlock);
        return { SubnetId: subnet.SubnetId };
      }
      case 'ec2:DisassociateSubnetCidrBlock': {
        for (const subnet of content.Subnets ?? []) {
          const block = subnet.Ipv6CidrBlockAssociationSet?.find((each) => each.AssociationId === input.AssociationId);
          if (!block) continue;
          if (interfacesIn(subnet).some(({ Ipv6Addresses }) => Ipv6Addresses)) throw inUse(subnet);
          block.Ipv6CidrBlockState = { State: 'disassociated' };
          return { SubnetId: subnet.SubnetId };
        }
        throw new Refusal(400, 'InvalidSubnetCidrBlockAssociationID.NotFound');
      }
      default:
        return undefined;
    }
  }

  #create(call: Call, content: RegionContent): Subnet {
    const { VpcId, CidrBlock, Ipv6CidrBlock, Ipv6Native, AvailabilityZone } = call.input as Record<string, string>;
    if (!CidrBlock && Ipv6Native !== 'true') throw new Refusal(400, 'MissingParameter');
    requireFree(content, VpcId, CidrBlock ?? Ipv6CidrBlock);
    const subnet: Subnet = {
      SubnetId: `subnet-new${++this.#lastId}`,
      VpcId,
      OwnerId: call.account,
      State: 'pending',
      AvailabilityZone: AvailabilityZone ?? `${call.region}a`,
      ...(CidrBlock && { CidrBlock }),
      Tags: tagsIn(call, 'TagSpecification.1.Tag'),
    };
    if (Ipv6CidrBlock) this.#associate(subnet, Ipv6CidrBlock);
    this.#hidden.set(subnet, this.hiddenFor);
    this.#pending.set(subnet, this.pendingFor);
    (content.Subnets ??= []).push(subnet);
    return subnet;
  }

  #associate(subnet: Subnet, Ipv6CidrBlock: string | undefined): void {
    const block = { AssociationId: `subnet-cidr-assoc-${++this.#lastId}`, Ipv6CidrBlock };
    (subnet.Ipv6CidrBlockAssociationSet ??= []).push({ ...block, Ipv6CidrBlockState: { State: 'associating' } });
    this.#pending.set(subnet, this.pendingFor);
  }

  #settle(subnet: Subnet): void {
    subnet.State = 'available';
    for (const { Ipv6CidrBlockState: state } of subnet.Ipv6CidrBlockAssociationSet ?? []) {
      if (state?.State === 'associating') state.State = 'associated';
    }
  }
}

/** False once the count has reached 0. */
function countDown(counts: Map<Subnet, number>, subnet: Subnet): boolean {
  const left = counts.get(subnet) ?? 0;
  if (left > 0) counts.set(subnet, left - 1);
  else counts.delete(subnet);
  return left > 0;
}

function requireFree({ Vpcs = [], Subnets = [] }: RegionContent, vpcId = '', text = ''): void {
  const vpc = Vpcs.find(({ VpcId }) => VpcId === vpcId);
  if (!vpc) throw new Refusal(400, 'InvalidVpcID.NotFound', `The vpc ID '${vpcId}' does not exist`);
  const prefix = parseCidr(text);
  if (!prefix || !cidrsOf(vpc).some((cidr) => contains(parseCidr(cidr)!, prefix))) {
    throw new Refusal(400, 'InvalidSubnet.Range', `The CIDR '${text}' is invalid.`);
  }
  const taken = Subnets.filter(({ VpcId }) => VpcId === vpcId).flatMap(cidrsOf);
  if (taken.some((cidr) => overlaps(parseCidr(cidr)!, prefix))) {
    throw new Refusal(400, 'InvalidSubnet.Conflict', `The CIDR '${text}' conflicts with another subnet`);
  }
}

function cidrsOf(owner: Pick<Subnet, 'CidrBlock' | 'Ipv6CidrBlockAssociationSet'>): string[] {
  const blocks = owner.Ipv6CidrBlockAssociationSet?.filter(
    (each) => each.Ipv6CidrBlockState?.State !== 'disassociated',
  );
  return [owner.CidrBlock, ...(blocks ?? []).map((each) => each.Ipv6CidrBlock)].filter((cidr) => cidr !== undefined);
}

/** From parameters such as `Tag.1.Key` and `Tag.1.Value`. */
function tagsIn({ input }: Call, prefix: string): Tag[] {
  const tags: Tag[] = [];
  for (let n = 1; `${prefix}.${n}.Key` in input; n++) {
    tags.push({ Key: input[`${prefix}.${n}.Key`] as string, Value: input[`${prefix}.${n}.Value`] as string });
  }
  return tags;
}

function inUse({ SubnetId = '' }: Subnet): Refusal {
  return new Refusal(400, 'DependencyViolation', `The subnet '${SubnetId}' has dependencies and cannot be deleted.`);
}
