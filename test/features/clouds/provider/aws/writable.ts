import { EC2 } from '@aws-sdk/client-ec2';
import { AWS } from '../../../../../src/features/clouds/provider/aws/type.ts';
import { testContext } from '../context.ts';
import { setEnvironment } from '../environment.ts';
import { carryOut, creationIn, targetOf, type WritableSite } from '../writing.ts';
import type { Call, RegionContent } from './fake-wire.ts';
import { awsEnvironment, FakeAws, HOME, KEY, ROLE, SESSION_TOKEN } from './fake.ts';
import { startMoto } from './moto.ts';
import { openFake, SHOP } from './site.ts';

const region = 'eu-west-1';
const cidr = (n: number) => `10.0.${n}.0/24`;

/** Whether a call changes something. */
export const isChange = ({ action }: Call): boolean => action.startsWith('ec2:') && !action.startsWith('ec2:Describe');

/** A fake with an empty VPC in an account that is reached through a role, and the calls that it gets. */
export async function writableAws() {
  const fake = new FakeAws();
  const Ipv6CidrBlockAssociationSet = [{ Ipv6CidrBlock: '2001:db8::/56' }];
  const content: RegionContent = {
    Vpcs: [{ VpcId: 'vpc-shop', OwnerId: SHOP, CidrBlock: '10.0.0.0/16', Ipv6CidrBlockAssociationSet }],
  };
  const calls: Call[] = [];
  const record = (call: Call) => void calls.push(call);
  fake.accounts.push({ Id: SHOP, State: 'ACTIVE' });
  fake.content = (account, where) => (account === SHOP && where === region ? content : undefined);
  fake.intercept = record;
  fake.pageSize = 5;
  fake.subnets.pendingFor = 1;
  const site = {
    type: AWS,
    settings: { accounts: `${HOME},${SHOP}`, regions: region, ...ROLE },
    place: { account: `aws:${SHOP}`, region, parent: 'vpc-shop', zone: `${region}b` },
    cidr,
    onlyRange: '2001:db8:0:ff::/64',
    credentials: [KEY.SecretAccessKey, SESSION_TOKEN],
    occupy: ({ id: SubnetId }: { id: string }) => {
      // One that a service manages, which is listed only on request.
      content.NetworkInterfaces = [{ NetworkInterfaceId: 'eni-nat', SubnetId, Operator: { Managed: true } }];
      return () => (content.NetworkInterfaces = []);
    },
    fail(fault) {
      fake.intercept = (call) => (record(call), isChange(call) ? fault : undefined);
      return () => (fake.intercept = record);
    },
    close: (await openFake(fake)).close,
  } satisfies WritableSite;
  return { ...site, fake, content, calls };
}

/** Sends each call that a writer has. */
export async function changeEverything(site: WritableSite): Promise<void> {
  const writer = AWS.create(site.settings, testContext()).writer!;
  const creation = creationIn(site, 1);
  const target = targetOf(creation, (await carryOut(writer, creation)).subnet!);
  await carryOut(writer, { kind: 'tag_subnet', ...target, tags: { env: 'prod' }, untags: ['Name'] });
  await carryOut(writer, { kind: 'add_range', ...target, cidr: site.onlyRange!, name: 'six' });
  await carryOut(writer, { kind: 'remove_range', ...target, cidr: site.onlyRange! });
  await carryOut(writer, { kind: 'delete_subnet', ...target });
  await carryOut(writer, { ...creationIn(site, 2), cidr: site.onlyRange! });
}

/** A new moto with an empty VPC. */
export async function writableMoto() {
  const moto = await startMoto();
  const restore = setEnvironment(awsEnvironment(moto.url));
  const ec2 = new EC2({ region });
  const parent = (await ec2.createVpc({ CidrBlock: '10.0.0.0/16' })).Vpc!.VpcId!;
  return {
    type: AWS,
    settings: { regions: region },
    place: { account: `aws:${HOME}`, region, parent },
    cidr,
    // moto does not compare it with the blocks of the VPC.
    onlyRange: '2001:db8:0:ff::/64',
    async occupy({ id: SubnetId }) {
      const { NetworkInterfaceId } = (await ec2.createNetworkInterface({ SubnetId })).NetworkInterface!;
      return () => ec2.deleteNetworkInterface({ NetworkInterfaceId });
    },
    close: () => (restore(), moto.close()),
  } satisfies WritableSite;
}
