import { AWS } from '../../../../../src/features/clouds/provider/aws/type.ts';
import { rewriting, SITE_CIDR } from '../site-scenario.ts';
import { FakeAws, HOME } from './fake.ts';

export const region = 'eu-west-1';
export const named = (Value: string) => [{ Key: 'Name', Value }];

/** A fake with a VPC for the scenario, and a default VPC in each region. */
export function changeableAws() {
  const fake = new FakeAws();
  fake.pageSize = 10;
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
  return { fake, type: AWS, settings: {}, ...changes };
}
