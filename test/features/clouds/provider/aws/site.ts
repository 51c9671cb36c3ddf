// An organization with one of everything, for the fake of AWS.
import type { TestContext as Test } from 'node:test';
import { AWS } from '../../../../../src/features/clouds/provider/aws/type.ts';
import type { ProviderSettings } from '../../../../../src/features/clouds/provider/provider.ts';
import { testContext, type TestContextOptions } from '../context.ts';
import { setEnvironment } from '../environment.ts';
import { serve } from '../fake-server.ts';
import type { Call, RegionContent } from './fake-wire.ts';
import { awsEnvironment, FakeAws, HOME, QUEUE, ROLE } from './fake.ts';

/** Uses a VPC of {@link HOME}. */
export const SHOP = '222222222222';
export const IRELAND = { account: `aws:${HOME}`, region: 'eu-west-1' } as const;
/** Turns on everything that the provider can do. */
export const EVERYTHING = { accounts: 'organization', ...ROLE, ipam: 'true', queue: QUEUE } as const;

const vpc = {
  VpcId: 'vpc-main',
  OwnerId: HOME,
  State: 'available',
  CidrBlock: '10.0.0.0/16',
  CidrBlockAssociationSet: [
    { CidrBlock: '10.0.0.0/16', CidrBlockState: { State: 'associated' } },
    { CidrBlock: '100.64.0.0/20', CidrBlockState: { State: 'associating' } },
    { CidrBlock: '10.9.0.0/16', CidrBlockState: { State: 'disassociated' } },
  ],
  Ipv6CidrBlockAssociationSet: [{ Ipv6CidrBlock: '2001:db8:0:100::/56', Ipv6CidrBlockState: { State: 'associated' } }],
  Tags: [
    { Key: 'team', Value: 'R&D <1>' },
    { Key: 'Name', Value: 'main' },
  ],
} satisfies NonNullable<RegionContent['Vpcs']>[number];

const inVpc = { VpcId: 'vpc-main', OwnerId: HOME } as const;
const web = { ...inVpc, SubnetId: 'subnet-web', CidrBlock: '10.0.1.0/24', AvailabilityZone: 'eu-west-1a' };
const ofShop = {
  ...inVpc,
  OwnerId: SHOP,
  SubnetId: 'subnet-web',
  NetworkInterfaceId: 'eni-shop',
  PrivateIpAddress: '10.0.1.20',
};
const ipv6 = (Ipv6CidrBlock: string) => [{ Ipv6CidrBlock, Ipv6CidrBlockState: { State: 'associated' as const } }];
const pool = { OwnerId: HOME, IpamRegion: 'eu-west-1', State: 'create-complete' } as const;

/** By `ACCOUNT REGION`. */
export const CONTENT: Readonly<Record<string, RegionContent>> = {
  [`${HOME} eu-west-1`]: {
    Vpcs: [vpc, { VpcId: 'vpc-default', OwnerId: HOME, CidrBlock: '172.31.0.0/16', IsDefault: true }],
    Subnets: [
      { ...web, Ipv6CidrBlockAssociationSet: ipv6('2001:db8:0:101::/64') },
      { ...inVpc, SubnetId: 'subnet-six', Ipv6Native: true, Ipv6CidrBlockAssociationSet: ipv6('2001:db8:0:102::/64') },
      { ...inVpc, SubnetId: 'subnet-bare', State: 'pending', Ipv6Native: true },
      { ...inVpc, SubnetId: 'subnet-failed', State: 'failed', CidrBlock: '10.0.3.0/24' },
      { ...inVpc, SubnetId: 'subnet-early', State: 'pending', VpcId: 'vpc-unlisted', CidrBlock: '10.7.0.0/28' },
    ],
    NetworkInterfaces: [
      {
        ...inVpc,
        NetworkInterfaceId: 'eni-web',
        SubnetId: 'subnet-web',
        MacAddress: '02:AB:00:00:00:01',
        PrivateIpAddress: '10.0.1.10',
        PrivateDnsName: 'ip-10-0-1-10.eu-west-1.compute.internal',
        PrivateIpAddresses: [{ PrivateIpAddress: '10.0.1.10', Primary: true }, { PrivateIpAddress: '10.0.1.11' }],
        Ipv6Addresses: [{ Ipv6Address: '2001:db8:0:101:0:0:0:a' }],
        Attachment: { InstanceId: 'i-web' },
        TagSet: [{ Key: 'Name', Value: 'web' }],
      },
      {
        ...inVpc,
        NetworkInterfaceId: 'eni-pods',
        Ipv4Prefixes: [{ Ipv4Prefix: '10.0.1.32/28' }],
        Operator: { Managed: true },
      },
      ofShop,
    ],
    Addresses: [{ AllocationId: 'eipalloc-1', PublicIp: '203.0.113.7', InstanceId: 'i-web', Domain: 'vpc' }],
    IpamPools: [
      { ...pool, IpamPoolId: 'ipam-pool-top', Tags: [{ Key: 'Name', Value: 'top' }] },
      { ...pool, IpamPoolId: 'ipam-pool-vanishing' },
      { ...pool, IpamPoolId: 'ipam-pool-elsewhere', IpamRegion: 'us-east-1' },
    ],
    IpamPoolCidrs: {
      'ipam-pool-top': [
        { Cidr: '10.0.0.0/9', State: 'provisioned' },
        { Cidr: '10.128.0.0/9', State: 'failed-provision' },
        { Cidr: '100.64.0.0/10', State: 'provisioned' },
      ],
      'ipam-pool-elsewhere': [],
    },
  },
  [`${SHOP} eu-west-1`]: { Vpcs: [vpc], Subnets: [web], NetworkInterfaces: [ofShop] },
  [`${SHOP} ap-east-1`]: { Vpcs: [{ VpcId: 'vpc-asia', OwnerId: SHOP, CidrBlock: '10.1.0.0/16' }] },
};

/** A fake with that organization, in pages of two. */
export function seededFake(): FakeAws {
  const fake = new FakeAws();
  fake.accounts.push(
    { Id: '333333333333', Name: 'old', State: 'SUSPENDED' },
    { Id: SHOP, Name: 'shop', State: 'ACTIVE' },
  );
  fake.optIns = { 'ap-east-1': [SHOP], 'me-south-1': [] };
  fake.content = (account, region) => CONTENT[`${account} ${region}`];
  fake.pageSize = 2;
  return fake;
}

/** Serves a fake, and leads the SDK in this process to it until it is closed. */
export async function openFake(fake: FakeAws) {
  const server = await serve(fake.respond);
  const restore = setEnvironment(awsEnvironment(server.url));
  const close = () => {
    restore();
    return server.close();
  };
  return { url: server.url, close };
}

/** For one test: a provider, the seeded fake that it reads, and the calls that the fake gets until it has another `intercept`. */
export async function providerOfFake(test: Test, settings: ProviderSettings = {}, options: TestContextOptions = {}) {
  const fake = seededFake();
  const calls: Call[] = [];
  fake.intercept = (call) => void calls.push(call);
  const { url, close } = await openFake(fake);
  test.after(close);
  const context = testContext(options);
  return { fake, url, calls, context, provider: AWS.create(settings, context) };
}
