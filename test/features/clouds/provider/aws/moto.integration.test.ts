import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { EC2 } from '@aws-sdk/client-ec2';
import { Organizations } from '@aws-sdk/client-organizations';
import { SQS } from '@aws-sdk/client-sqs';
import { STS } from '@aws-sdk/client-sts';
import type { Resource } from '../../../../../src/features/observed/resource.ts';
import { enclosingNetwork, formatCidr } from '../../../../../src/base/net/cidr.ts';
import { AWS } from '../../../../../src/features/clouds/provider/aws/type.ts';
import { testContext } from '../context.ts';
import { setEnvironment } from '../environment.ts';
import { describeProvider } from '../provider.conformance.ts';
import { type Located, never } from '../reading.ts';
import { awsEnvironment, HOME, KEY, QUEUE, ROLE } from './fake.ts';
import { missingMoto, startMoto } from './moto.ts';

const region = 'eu-west-1';

/** A VPC with a secondary and an IPv6 block, a subnet, an interface, and an elastic address. */
async function seedHome(): Promise<Resource[]> {
  const ec2 = new EC2({ region });
  const Tags = Object.entries({ Name: 'main', team: 'web' }).map(([Key, Value]) => ({ Key, Value }));
  const { Vpc } = await ec2.createVpc({ CidrBlock: '10.0.0.0/16', TagSpecifications: [{ ResourceType: 'vpc', Tags }] });
  const VpcId = Vpc!.VpcId!;
  await ec2.associateVpcCidrBlock({ VpcId, CidrBlock: '100.64.0.0/20' });
  const { Ipv6CidrBlockAssociation } = await ec2.associateVpcCidrBlock({ VpcId, AmazonProvidedIpv6CidrBlock: true });
  const { Subnet } = await ec2.createSubnet({ VpcId, CidrBlock: '10.0.1.0/24', AvailabilityZone: `${region}b` });
  const SubnetId = Subnet!.SubnetId!;
  const { NetworkInterface: nic } = await ec2.createNetworkInterface({ SubnetId, PrivateIpAddress: '10.0.1.10' });
  const { AllocationId, PublicIp } = await ec2.allocateAddress({ Domain: 'vpc' });
  const { Vpcs } = await ec2.describeVpcs({ Filters: [{ Name: 'is-default', Values: ['true'] }] });
  // moto draws the block at random, and may write a zero before its `::`.
  const ipv6 = formatCidr(enclosingNetwork(Ipv6CidrBlockAssociation!.Ipv6CidrBlock!)!);
  return [
    { kind: 'network', id: VpcId, name: 'main', tags: { team: 'web' }, cidrs: ['10.0.0.0/16', '100.64.0.0/20', ipv6] },
    { kind: 'network', id: Vpcs![0]!.VpcId!, cidrs: ['172.31.0.0/16'], is_default: true },
    {
      kind: 'subnet',
      id: SubnetId,
      network: VpcId,
      cidrs: ['10.0.1.0/24'],
      gateway: '10.0.1.1',
      reserved: ['10.0.1.0', '10.0.1.1', '10.0.1.2', '10.0.1.255', '10.0.1.3'],
      zone: `${region}b`,
    },
    {
      kind: 'address',
      id: `${nic!.NetworkInterfaceId!}/10.0.1.10`,
      ip: '10.0.1.10',
      source: 'interface',
      network: VpcId,
      subnet: SubnetId,
      // moto 5.1 writes a malformed MAC address, which the provider must leave out.
      ...(!nic!.MacAddress!.includes('x') && { mac: nic!.MacAddress! }),
    },
    { kind: 'address', id: AllocationId!, ip: PublicIp!, source: 'static' },
  ];
}

/** A second account of the organization, with a VPC in another region. */
async function seedMember(): Promise<Located> {
  const organizations = new Organizations({ region });
  await organizations.createOrganization({});
  const { CreateAccountStatus } = await organizations.createAccount({ AccountName: 'shop', Email: 'shop@example.com' });
  const id = CreateAccountStatus!.AccountId!;
  const RoleArn = `arn:aws:iam::${id}:role/${ROLE.role}`;
  const { Credentials: role } = await new STS({ region }).assumeRole({ RoleArn, RoleSessionName: 'seed' });
  const credentials = {
    accessKeyId: role!.AccessKeyId!,
    secretAccessKey: role!.SecretAccessKey!,
    sessionToken: role!.SessionToken!,
  };
  const { Vpc } = await new EC2({ region: 'us-east-1', credentials }).createVpc({ CidrBlock: '10.1.0.0/16' });
  const resources = [{ kind: 'network', id: Vpc!.VpcId!, cidrs: ['10.1.0.0/16'] }] as const;
  return { account: `aws:${id}`, region: 'us-east-1', resources };
}

describe('AWS in moto', { skip: missingMoto() }, () => {
  let url: string;
  let close: (() => Promise<void>) | undefined;
  before(async () => {
    const moto = await startMoto();
    const restore = setEnvironment(awsEnvironment((url = moto.url)));
    close = () => (restore(), moto.close());
  });
  after(() => close?.());

  const NO_FAULTS = 'moto never fails; the fake does';
  describeProvider(
    'moto',
    async () => ({
      type: AWS,
      settings: { accounts: 'organization', regions: `${region},us-east-1`, ...ROLE },
      expected: [{ account: `aws:${HOME}`, region, resources: await seedHome() }, await seedMember()],
      credentials: [KEY.SecretAccessKey],
    }),
    { throttled: NO_FAULTS, transient: NO_FAULTS, denied: NO_FAULTS },
  );

  it('the supplied EventBridge pattern forwards a CreateSubnet event to SQS, but not a CreateVolume event, in the AWS emulator moto', async () => {
    const events = async (action: string, input: object) => {
      const headers = {
        'content-type': 'application/x-amz-json-1.1',
        'x-amz-target': `AWSEvents.${action}`,
        authorization: `AWS4-HMAC-SHA256 Credential=${KEY.AccessKeyId}/20000101/${region}/events/aws4_request`,
      };
      const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(input) });
      assert.equal(response.status, 200, await response.text());
    };
    const publish = (eventName: string) => {
      const Detail = JSON.stringify({ eventSource: 'ec2.amazonaws.com', eventName });
      return events('PutEvents', {
        Entries: [{ Source: 'aws.ec2', DetailType: 'AWS API Call via CloudTrail', Detail }],
      });
    };
    const sqs = new SQS({ region });
    const { QueueUrl } = await sqs.createQueue({ QueueName: 'ippool' });
    const queued = async () => {
      const AttributeNames = ['ApproximateNumberOfMessages', 'ApproximateNumberOfMessagesNotVisible'] as const;
      const { Attributes } = await sqs.getQueueAttributes({ QueueUrl, AttributeNames: [...AttributeNames] });
      return Object.values(Attributes!).reduce((sum, count) => sum + Number(count), 0);
    };
    const pattern = new URL('../../../../../config/providers/aws-event-pattern.json', import.meta.url);
    await events('PutRule', { Name: 'ippool', EventPattern: readFileSync(pattern, 'utf8') });
    // Unlike AWS, moto leaves the account out of an event unless the target asks for all of it.
    const InputTransformer = { InputTemplate: '<aws.events.event.json>' };
    const Arn = `arn:aws:sqs:${region}:${HOME}:ippool`;
    await events('PutTargets', { Rule: 'ippool', Targets: [{ Id: '1', Arn, InputTransformer }] });

    await publish('CreateVolume');
    await publish('CreateSubnet');
    assert.equal(await queued(), 1);
    assert.deepEqual(await AWS.create({ queue: QUEUE }, testContext()).waitForChanges?.(never()), [`aws:${HOME}`]);
    assert.equal(await queued(), 0);
  });
});
