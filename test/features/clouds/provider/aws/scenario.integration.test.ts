import { describe } from 'node:test';
import { EC2 } from '@aws-sdk/client-ec2';
import { AWS } from '../../../../../src/features/clouds/provider/aws/type.ts';
import { setEnvironment } from '../environment.ts';
import { type ChangeableSite, describeScenario, SITE_CIDR } from '../site-scenario.ts';
import { changeableAws, named, region } from './changeable.ts';
import { awsEnvironment } from './fake.ts';
import { missingMoto, startMoto } from './moto.ts';
import { openFake } from './site.ts';

const GAPS = { resize: 'the CIDR of a subnet of AWS never changes' };

async function openFakeSite(): Promise<ChangeableSite> {
  const site = changeableAws();
  return { ...site, close: (await openFake(site.fake)).close };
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
describe('with an emulator', { skip: missingMoto() }, () => {
  describeScenario('the SDK of AWS and moto', openMotoSite, { ...GAPS, mac: 'moto chooses them at random' });
});
