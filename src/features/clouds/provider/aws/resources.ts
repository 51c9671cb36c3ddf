// Translates the responses of EC2 into ippool's provider-independent resources.
import type { Address, IpamPool, IpamPoolCidr, NetworkInterface, Subnet, Tag, Vpc } from '@aws-sdk/client-ec2';
import type { ObservedAddress, ObservedNetwork, ObservedSubnet } from '../../../observed/resource.ts';
import { formatAddress } from '../../../../base/net/address.ts';
import { enclosingNetwork } from '../../../../base/net/cidr.ts';
import { parseMac } from '../../../../base/net/mac.ts';
import { resourceFields } from '../canonical.ts';
import { canonicalAddress, canonicalCidrs } from '../../../../base/net/canonical.ts';
import { cloudRouterOf, fiveReservedIn } from '../cloud-rules.ts';

/** Whether a CIDR block is in effect. EC2 keeps listing a block for a while after it has been removed or has failed. */
export const isAssociated = (state: { State?: string | undefined } | undefined) =>
  !['disassociated', 'failing', 'failed'].includes(state?.State ?? '');

export function translateVpc(vpc: Vpc): ObservedNetwork {
  const ipv4 = (vpc.CidrBlockAssociationSet ?? []).filter((block) => isAssociated(block.CidrBlockState));
  return {
    kind: 'network',
    ...tagged(vpc.VpcId, vpc.Tags),
    cidrs: canonicalCidrs([vpc.CidrBlock, ...ipv4.map((block) => block.CidrBlock), ...ipv6CidrsOf(vpc)]),
    ...(vpc.IsDefault && { is_default: true }),
  };
}

export function toPool(pool: IpamPool, cidrs: readonly IpamPoolCidr[]): ObservedNetwork {
  const provisioned = cidrs.filter(({ State = '' }) =>
    ['provisioned', 'pending-deprovision', 'failed-deprovision'].includes(State),
  );
  return {
    kind: 'network',
    ...tagged(pool.IpamPoolId, pool.Tags),
    cidrs: canonicalCidrs(provisioned.map(({ Cidr }) => Cidr)),
    is_pool: true,
  };
}

/** Translates a subnet. Returns undefined if its creation has failed, or if it has no CIDR block yet. */
export function translateAwsSubnet(subnet: Subnet): ObservedSubnet | undefined {
  const cidrs = canonicalCidrs([subnet.CidrBlock, ...ipv6CidrsOf(subnet)]);
  const blocks = cidrs.flatMap((cidr) => enclosingNetwork(cidr) ?? []).sort((a, b) => a.family - b.family);
  const [first] = blocks;
  if (!first || !subnet.VpcId || subnet.State?.startsWith('failed')) return undefined;
  return {
    kind: 'subnet',
    ...tagged(subnet.SubnetId, subnet.Tags),
    network: subnet.VpcId,
    cidrs,
    gateway: cloudRouterOf(first),
    reserved: blocks.flatMap(fiveReservedIn).sort(),
    ...(subnet.AvailabilityZone && { zone: subnet.AvailabilityZone }),
  };
}

/**
 * Returns an interface's private IPv4 and IPv6 addresses, and the addresses of its delegated IPv4 prefixes, which EKS uses for pods.
 *
 * @param networkAccount the owner of the interface's VPC, if that is another account
 */
export function awsInterfaceAddresses(nic: NetworkInterface, networkAccount: string | undefined): ObservedAddress[] {
  const texts = [
    nic.PrivateIpAddress,
    ...(nic.PrivateIpAddresses ?? []).map(({ PrivateIpAddress }) => PrivateIpAddress),
    ...(nic.Ipv6Addresses ?? []).map(({ Ipv6Address }) => Ipv6Address),
    ...(nic.Ipv4Prefixes ?? []).flatMap(({ Ipv4Prefix = '' }) => addressesOfPrefix(Ipv4Prefix)),
  ];
  const mac = parseMac(nic.MacAddress ?? '');
  const vm = nic.Attachment?.InstanceId;
  return [...new Set(texts.flatMap((text) => canonicalAddress(text) ?? []))].map((ip) => ({
    kind: 'address',
    ...tagged(`${nic.NetworkInterfaceId ?? ''}/${ip}`, nic.TagSet),
    ip,
    source: 'interface',
    ...(nic.VpcId && { network: nic.VpcId }),
    ...(networkAccount && { network_account: networkAccount }),
    ...(nic.SubnetId && { subnet: nic.SubnetId }),
    ...(mac && { mac }),
    ...(vm && { vm }),
    ...(nic.PrivateDnsName && ip === nic.PrivateIpAddress && { hostname: nic.PrivateDnsName }),
  }));
}

/** Translates an elastic IP. Returns undefined if it has no address yet. */
export function toElasticAddress(address: Address): ObservedAddress | undefined {
  const ip = canonicalAddress(address.PublicIp ?? address.CarrierIp ?? address.CustomerOwnedIp);
  if (ip === undefined) return undefined;
  return {
    kind: 'address',
    ...tagged(address.AllocationId ?? ip, address.Tags),
    ip,
    source: 'static',
    ...(address.InstanceId && { vm: address.InstanceId }),
  };
}

function ipv6CidrsOf({ Ipv6CidrBlockAssociationSet: blocks = [] }: Vpc | Subnet): (string | undefined)[] {
  return blocks.filter((block) => isAssociated(block.Ipv6CidrBlockState)).map((block) => block.Ipv6CidrBlock);
}

/** Lists the addresses of a delegated IPv4 prefix, which is always a /28. */
function addressesOfPrefix(text: string): string[] {
  const prefix = enclosingNetwork(text);
  if (prefix?.family !== 4 || prefix.prefixLength !== 28) return [];
  return Array.from({ length: 16 }, (_, offset) => formatAddress(4, prefix.base + BigInt(offset)));
}

/** AWS resources have no names, so the tag `Name` is used as the name, as in AWS's own tools. */
function tagged(id = '', tags: readonly Tag[] = []) {
  const { Name, ...others } = Object.fromEntries(tags.map(({ Key = '', Value = '' }) => [Key, Value]));
  return resourceFields(id, Name, others);
}
