import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Resource } from '../../../../../src/features/observed/resource.ts';
import { AWS } from '../../../../../src/features/clouds/provider/aws/type.ts';
import { describeProvider } from '../provider.conformance.ts';
import { never, pagesOf, resourcesOf } from '../reading.ts';
import { HOME, KEY, QUEUE, ROLE, SESSION_TOKEN } from './fake.ts';
import { EVERYTHING, IRELAND, openFake, providerOfFake, seededFake, SHOP } from './site.ts';

const inWeb = { kind: 'address', source: 'interface', network: 'vpc-main', subnet: 'subnet-web' } as const;
const ofWeb = { ...inWeb, name: 'web', mac: '02:ab:00:00:00:01', vm: 'i-web' } as const;
const OF_SHOP: Resource = { ...inWeb, id: 'eni-shop/10.0.1.20', ip: '10.0.1.20' };
const reservedOf = (prefix: string) => ['::', '::1', '::2', '::3', ':ffff:ffff:ffff:ffff'].map((end) => prefix + end);

const NETWORKS: Resource[] = [
  { kind: 'network', id: 'ipam-pool-top', name: 'top', cidrs: ['10.0.0.0/9', '100.64.0.0/10'], is_pool: true },
  { kind: 'network', id: 'vpc-default', cidrs: ['172.31.0.0/16'], is_default: true },
  {
    kind: 'network',
    id: 'vpc-main',
    name: 'main',
    tags: { team: 'R&D <1>' },
    cidrs: ['10.0.0.0/16', '100.64.0.0/20', '2001:db8:0:100::/56'],
  },
];
const SUBNETS: Resource[] = [
  {
    kind: 'subnet',
    id: 'subnet-early',
    network: 'vpc-unlisted',
    cidrs: ['10.7.0.0/28'],
    gateway: '10.7.0.1',
    reserved: ['10.7.0.0', '10.7.0.1', '10.7.0.15', '10.7.0.2', '10.7.0.3'],
  },
  {
    kind: 'subnet',
    id: 'subnet-six',
    network: 'vpc-main',
    cidrs: ['2001:db8:0:102::/64'],
    gateway: '2001:db8:0:102::1',
    reserved: reservedOf('2001:db8:0:102'),
  },
  {
    kind: 'subnet',
    id: 'subnet-web',
    network: 'vpc-main',
    cidrs: ['10.0.1.0/24', '2001:db8:0:101::/64'],
    gateway: '10.0.1.1',
    reserved: ['10.0.1.0', '10.0.1.1', '10.0.1.2', '10.0.1.255', '10.0.1.3', ...reservedOf('2001:db8:0:101')],
    zone: 'eu-west-1a',
  },
];
const ADDRESSES: Resource[] = [
  { kind: 'address', id: 'eipalloc-1', ip: '203.0.113.7', source: 'static', vm: 'i-web' },
  ...Array.from({ length: 16 }, (_, n) => `10.0.1.${32 + n}`).map((ip): Resource => ({
    kind: 'address',
    id: `eni-pods/${ip}`,
    ip,
    source: 'interface',
    network: 'vpc-main',
  })),
  { ...ofWeb, id: 'eni-web/10.0.1.10', ip: '10.0.1.10', hostname: 'ip-10-0-1-10.eu-west-1.compute.internal' },
  { ...ofWeb, id: 'eni-web/10.0.1.11', ip: '10.0.1.11' },
  { ...ofWeb, id: 'eni-web/2001:db8:0:101::a', ip: '2001:db8:0:101::a' },
];

describeProvider('a fake of AWS', async () => {
  const fake = seededFake();
  const { close } = await openFake(fake);
  return {
    type: AWS,
    settings: EVERYTHING,
    expected: [
      { ...IRELAND, resources: [...NETWORKS, ...SUBNETS, ...ADDRESSES] },
      {
        account: `aws:${SHOP}`,
        region: 'ap-east-1',
        resources: [{ kind: 'network', id: 'vpc-asia', cidrs: ['10.1.0.0/16'] }],
      },
    ],
    credentials: [KEY.SecretAccessKey, SESSION_TOKEN],
    fail(fault) {
      fake.intercept = () => fault;
      return () => (fake.intercept = () => undefined);
    },
    close,
  };
});

describe('resources of AWS', () => {
  it('AWS discovery omits resources that have failed, were removed, or have no addresses yet', async (t) => {
    const { provider } = await providerOfFake(t, EVERYTHING);
    assert.deepEqual(resourcesOf(await pagesOf(provider, 'network', IRELAND)), NETWORKS);
    assert.deepEqual(resourcesOf(await pagesOf(provider, 'subnet', IRELAND)), SUBNETS);
    assert.deepEqual(resourcesOf(await pagesOf(provider, 'address', IRELAND)), ADDRESSES);
  });

  it('AWS discovery leaves out VPC IPAM pools by default', async (t) => {
    const { provider } = await providerOfFake(t);
    assert.deepEqual(resourcesOf(await pagesOf(provider, 'network', IRELAND)), NETWORKS.slice(1));
  });

  it('AWS discovery lists a shared VPC under the account that owns the VPC, and each network interface under the account that owns the interface', async (t) => {
    const { provider } = await providerOfFake(t, { accounts: `${HOME},${SHOP}`, ...ROLE });
    const at = { ...IRELAND, account: `aws:${SHOP}` };
    assert.deepEqual(resourcesOf(await pagesOf(provider, 'network', at)), []);
    assert.deepEqual(resourcesOf(await pagesOf(provider, 'subnet', at)), []);
    assert.deepEqual(resourcesOf(await pagesOf(provider, 'address', at)), [
      { ...OF_SHOP, network_account: `aws:${HOME}` },
    ]);
    assert.deepEqual(resourcesOf(await pagesOf(provider, 'address', IRELAND)), ADDRESSES);
  });

  it('discovery of a shared AWS VPC includes network interfaces that belong to accounts not configured in ippool', async (t) => {
    const { provider } = await providerOfFake(t);
    const addresses = resourcesOf(await pagesOf(provider, 'address', IRELAND));
    assert.deepEqual(
      addresses.filter(({ id }) => id.startsWith('eni-shop')),
      [OF_SHOP],
    );
  });
});

describe('accounts of AWS', () => {
  const regions = ['eu-west-1', 'us-east-1'];

  it('by default, the AWS provider reads the account of its credentials', async (t) => {
    const { provider } = await providerOfFake(t);
    assert.deepEqual(await Array.fromAsync(provider.accounts(never())), [{ key: `aws:${HOME}`, regions }]);
    assert.equal(await provider.validate(never()), `arn:aws:iam::${HOME}:user/ippool`);
  });

  it('AWS discovery lists the active accounts of an AWS organization, each with its enabled regions', async (t) => {
    const { provider } = await providerOfFake(t, EVERYTHING);
    assert.deepEqual(await Array.fromAsync(provider.accounts(never())), [
      { key: `aws:${HOME}`, name: 'home', regions },
      { key: `aws:${SHOP}`, name: 'shop', regions: ['ap-east-1', ...regions] },
    ]);
  });

  it('listing AWS accounts needs no call if the settings name them and their regions', async (t) => {
    const { provider, calls } = await providerOfFake(t, { accounts: SHOP, regions: 'eu-west-1, eu-west-1', ...ROLE });
    assert.deepEqual(await Array.fromAsync(provider.accounts(never())), [
      { key: `aws:${SHOP}`, regions: ['eu-west-1'] },
    ]);
    assert.deepEqual(calls, []);
  });

  it('if AWS refuses to let ippool assume the IAM role in one account, discovery still lists that account and the other accounts', async (t) => {
    const { provider } = await providerOfFake(t, { ...ROLE, accounts: `${SHOP},${HOME}`, external_id: 'wrong' });
    assert.deepEqual(await Array.fromAsync(provider.accounts(never())), [
      { key: `aws:${SHOP}`, regions: ['ap-east-1', 'eu-west-1', 'me-south-1', 'us-east-1'] },
      { key: `aws:${HOME}`, regions },
    ]);
    await assert.rejects(pagesOf(provider, 'subnet', { ...IRELAND, account: `aws:${SHOP}` }), {
      failure: 'denied',
      message: new RegExp(`sts:AssumeRole for arn:aws:iam::${SHOP}:role/ippool-read`),
    });
  });

  it('the AWS provider keeps the credentials of an assumed role for 30 minutes, and then assumes the role again', async (t) => {
    let time = 0;
    const { provider, calls } = await providerOfFake(t, EVERYTHING, { now: () => time, limits: { concurrency: 1 } });
    const assumedAt = async (minutes: number) => {
      time = minutes * 60_000;
      await pagesOf(provider, 'subnet', { ...IRELAND, account: `aws:${SHOP}` });
      return calls.filter(({ action }) => action === 'sts:AssumeRole').length;
    };
    assert.deepEqual([await assumedAt(0), await assumedAt(29), await assumedAt(30)], [1, 1, 2]);
  });
});

describe('changes in AWS', () => {
  it('reading AWS change notifications from SQS yields each changed account once, and deletes all messages, even invalid ones', async (t) => {
    const { provider, fake } = await providerOfFake(t, { queue: QUEUE });
    const event = (account: unknown, id: string) => JSON.stringify({ id, source: 'aws.ec2', account });
    fake.messages = [event(SHOP, '1'), 'no JSON', 'null', event(7, '2'), event(HOME, '3'), event(SHOP, '4')];
    assert.deepEqual(await provider.waitForChanges?.(never()), [`aws:${SHOP}`, `aws:${HOME}`]);
    assert.deepEqual(fake.messages, []);
    assert.deepEqual(await provider.waitForChanges?.(never()), []);
  });
});
