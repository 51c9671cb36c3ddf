import { EC2 } from '@aws-sdk/client-ec2';
import { AWS } from '../../../src/provider/aws/type.ts';
import { setEnvironment } from '../environment.ts';
import { type ChangeableSite, describeScenario, rewriting, SITE_CIDR } from '../site-scenario.ts';
import { awsEnvironment, FakeAws, HOME } from './fake.ts';
import { hasMoto, startMoto } from './moto.ts';
import { openFake } from './site.ts';

const region = 'eu-west-1';
const GAPS = { resize: 'the CIDR of a subnet of AWS never changes' };
const named = (Value: string) => [{ Key: 'Name', Value }];

async function openFakeSite(): Promise<ChangeableSite> {
  const fake = new FakeAws();
  fake.pageSize = 10;
  const { close } = await openFake(fake);
  const inVpc = { VpcId: 'vpc-site', OwnerId: HOME };
  const everywhere = { VpcId: 'vpc-default', OwnerId: HOME, CidrBlock: '172.31.0.0/16', IsDefault: true };
  const changes = rewriting((subnets) => {
    const content = {
      Vpcs: [everywhere, { ...inVpc, CidrBlock: SITE_CIDR }],
      Subnets: subnets.map(({ number, name, cidr }) => ({
        ...inVpc,
        SubnetId: `subnet-${number}`,
        CidrBlock: cidr,
        Tags: named(name),
      })),
      NetworkInterfaces: subnets.flatMap(({ number, addresses }) =>
        addresses.map(({ ip, mac }) => {
          const ids = { SubnetId: `subnet-${number}`, NetworkInterfaceId: `eni-${mac.replaceAll(':', '')}` };
          return { ...inVpc, ...ids, PrivateIpAddress: ip, MacAddress: mac };
        }),
      ),
    };
    fake.content = (_, where) => (where === region ? content : { Vpcs: [everywhere] });
  });
  return { type: AWS, settings: {}, ...changes, close };
}

async function openMotoSite(): Promise<ChangeableSite> {
  const moto = await startMoto();
  const restore = setEnvironment(awsEnvironment(moto.url));
  const ec2 = new EC2({ region });
  const VpcId = (await ec2.createVpc({ CidrBlock: SITE_CIDR })).Vpc!.VpcId!;
  const subnetIds = new Map<number, string>();
  return {
    type: AWS,
    settings: { regions: region },
    async put(subnets) {
      for (const { number, name, cidr, addresses } of subnets) {
        const SubnetId =
          subnetIds.get(number) ?? (await ec2.createSubnet({ VpcId, CidrBlock: cidr })).Subnet!.SubnetId!;
        subnetIds.set(number, SubnetId);
        await ec2.createTags({ Resources: [SubnetId], Tags: named(name) });
        for (const { ip } of addresses) await ec2.createNetworkInterface({ SubnetId, PrivateIpAddress: ip });
      }
    },
    remove: ({ number }) => ec2.deleteSubnet({ SubnetId: subnetIds.get(number) }),
    close: () => (restore(), moto.close()),
  };
}

describeScenario('the SDK of AWS and a fake', openFakeSite, GAPS);
if (hasMoto('the scenario runs'))
  describeScenario('the SDK of AWS and moto', openMotoSite, { ...GAPS, mac: 'moto chooses them at random' });
