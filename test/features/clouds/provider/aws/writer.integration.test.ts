import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, it, type TestContext } from 'node:test';
import type { ProviderAction } from '../../../../../src/features/clouds/drift/action.ts';
import { AWS } from '../../../../../src/features/clouds/provider/aws/type.ts';
import { testContext } from '../context.ts';
import { never } from '../reading.ts';
import { describeWriter } from '../writer.conformance.ts';
import { carryOut, creationIn, targetOf } from '../writing.ts';
import { missingMoto } from './moto.ts';
import { SHOP } from './site.ts';
import { isChange, writableAws, writableMoto } from './writable.ts';

describeWriter('a fake of AWS', writableAws);
describe('with an emulator', { skip: missingMoto() }, () => {
  const NO_FAULTS = 'moto never fails; the fake does';
  describeWriter('moto', writableMoto, { throttled: NO_FAULTS, transient: NO_FAULTS, denied: NO_FAULTS });
});

async function open(t: TestContext) {
  const site = await writableAws();
  t.after(site.close);
  const writer = AWS.create(site.settings, testContext()).writer!;
  const creation = creationIn(site, 1);
  return {
    ...site,
    writer,
    creation,
    inspect: (action: ProviderAction) => writer.inspect(action, never()),
    create: async () => targetOf(creation, (await carryOut(writer, creation)).subnet!),
  };
}

describe('the writer of AWS', () => {
  it('ippool creates an AWS subnet with its name and all tags in one request, in the account of the assumed IAM role', async (t) => {
    const { writer, inspect, calls, creation } = await open(t);
    const action = { ...creation, tags: { team: 'R&D <1>' } };
    const { next } = await inspect(action);
    calls.length = 0;
    assert.match((await next!.send(randomUUID(), never())).requestId!, /^request-\d+$/);
    assert.deepEqual(
      calls.map(({ action, account }) => [action, account]),
      [['ec2:CreateSubnet', SHOP]],
    );
    const { subnet } = await inspect(action);
    assert.deepEqual([subnet?.name, subnet?.tags], ['w1', { ippool: action.mark, team: 'R&D <1>' }]);
    assert.deepEqual(subnet?.reserved, ['10.0.1.0', '10.0.1.1', '10.0.1.2', '10.0.1.255', '10.0.1.3']);
    const detail = `VpcId=vpc-shop CidrBlock=10.0.1.0/24 AvailabilityZone=eu-west-1b Tags=team:R&D <1>,Name:w1,ippool:${action.mark}`;
    assert.deepEqual(writer.callsOf(action), [{ operation: 'CreateSubnet', detail }]);
  });

  it('ippool waits for a new AWS subnet to become available, and reports an error if the subnet\'s state is "failed"', async (t) => {
    const { writer, inspect, content, creation } = await open(t);
    await (await inspect(creation)).next!.send(randomUUID(), never());
    const { isPending, next, subnet } = await inspect(creation);
    assert.deepEqual([isPending, next], [true, undefined]);
    assert.equal((await inspect(creation)).isPending, undefined);
    content.Subnets![0]!.State = 'failed';
    await assert.rejects(inspect(creation), { failure: 'denied', message: /its state is failed/ });
    await carryOut(writer, { kind: 'delete_subnet', ...targetOf(creation, subnet!) });
    assert.deepEqual(content.Subnets, []);
  });

  it('ippool can create an IPv6-only subnet in AWS', async (t) => {
    const { writer, creation } = await open(t);
    const action = { ...creation, cidr: '2001:db8:0:1::/64' };
    const { cidrs, gateway, reserved } = (await carryOut(writer, action)).subnet!;
    assert.deepEqual({ cidrs, gateway, reserved }, { cidrs: [action.cidr], ...writer.reservedIn(action) });
  });

  it("the check before removing an AWS subnet's IPv6 range counts only that subnet's network interfaces that have IPv6 addresses", async (t) => {
    const { writer, inspect, create, content, onlyRange: cidr } = await open(t);
    const target = await create();
    await carryOut(writer, { kind: 'add_range', ...target, cidr, name: 'six' });
    const Ipv6Addresses = [{ Ipv6Address: '2001:db8:0:ff::9' }];
    const SubnetId = target.subnet;
    content.NetworkInterfaces = [{ SubnetId }, { SubnetId, Ipv6Addresses }, { SubnetId: 'subnet-b', Ipv6Addresses }];
    assert.equal((await inspect({ kind: 'remove_range', ...target, cidr })).usedBy, '1 interface');
    assert.equal((await inspect({ kind: 'delete_subnet', ...target })).usedBy, '2 interfaces');
  });

  for (const [fault, failure, created] of [
    ['throttled', 'throttled', 0],
    ['denied', 'denied', 0],
    ['transient', 'transient', 0],
    ['cut', 'transient', 1],
  ] as const) {
    it(`if a request to create an AWS subnet meets a "${fault}" fault, the provider reports a "${failure}" failure and does not resend the request`, async (t) => {
      const { inspect, fake, content, creation } = await open(t);
      const { next } = await inspect(creation);
      let requests = 0;
      fake.intercept = () => (requests++, fault);
      const id = fault !== 'cut' && { requestId: /^request-\d+$/ };
      await assert.rejects(next!.send(randomUUID(), never()), { failure, ...id });
      assert.deepEqual([requests, content.Subnets?.length ?? 0], [1, created]);
    });
  }

  it("if AWS refuses to create or delete a subnet, ippool's error includes the reason that AWS gave", async (t) => {
    const { writer, create, occupy, creation } = await open(t);
    const target = await create();
    const other = { ...creation, mark: randomUUID() };
    const refuses = (action: ProviderAction, message: RegExp, failure = 'denied') =>
      assert.rejects(carryOut(writer, action), { failure, message });
    await refuses({ ...other, cidr: '10.0.1.0/25' }, /InvalidSubnet.Conflict: The CIDR '10.0.1.0\/25' conflicts/);
    await refuses({ ...other, parent: 'vpc-none' }, /InvalidVpcID.NotFound/, 'gone');
    occupy({ id: target.subnet });
    await refuses({ kind: 'delete_subnet', ...target }, /DependencyViolation: .* has dependencies/);
  });

  it('ippool sends no write request to AWS if a subnet already has the desired tags', async (t) => {
    const { writer, create, calls } = await open(t);
    const target = await create();
    calls.length = 0;
    await carryOut(writer, { kind: 'tag_subnet', ...target, tags: { Name: 'w1' }, untags: ['absent'] });
    assert.deepEqual(calls.filter(isChange), []);
  });

  it('ippool refuses an invalid change to an AWS subnet without calling AWS, and names the invalid field', async (t) => {
    const { writer, inspect, calls, creation } = await open(t);
    const target = targetOf(creation, { id: 'subnet-1' });
    const many = Object.fromEntries(Array.from({ length: 49 }, (_, n) => [`t${n}`, '']));
    const rows: [string, ProviderAction][] = [
      ['cidr', { ...creation, cidr: '10.0.1.0/29' }],
      ['cidr', { ...creation, cidr: '10.0.0.0/15' }],
      ['cidr', { ...creation, cidr: '10.0.1.1/24' }],
      ['cidr', { ...creation, cidr: '2001:db8::/62' }],
      ['cidr', { ...creation, cidr: '2001:db8::/68' }],
      ['cidr', { kind: 'add_range', ...target, name: 'four' }],
      ['gateway', { ...creation, gateway: '10.0.1.254' }],
      ['account', { ...creation, account: 'aws:999999999999' }],
      ['region', { ...creation, region: 'us-east-1' }],
      ['parent', { ...creation, parent: 'vpc-*' }],
      ['zone', { ...creation, zone: 'us-east-1a' }],
      ['name', { ...creation, name: 'n'.repeat(257) }],
      ['tags', { ...creation, tags: many }],
      ['tags', { ...creation, tags: { Name: 'other' } }],
      ['tags', { ...creation, tags: { 'aws:x': '' } }],
      ['tags', { kind: 'tag_subnet', ...target, tags: { IPPOOL: 'forged' } }],
      ['untags', { kind: 'tag_subnet', ...target, untags: ['ippool'] }],
      ['untags', { kind: 'tag_subnet', ...target, tags: { a: '' }, untags: ['a'] }],
      ['subnet', { kind: 'delete_subnet', ...target, subnet: '*' }],
    ];
    for (const [field, action] of rows) {
      assert.throws(() => writer.callsOf(action), { code: 'invalid_request', details: { field } });
      await assert.rejects(inspect(action), { failure: 'denied' });
    }
    for (const cidr of ['10.0.0.0/16', '10.0.0.0/28', '2001:db8::/44']) writer.callsOf({ ...creation, cidr });
    const anywhere = AWS.create({}, testContext()).writer!;
    assert.throws(() => anywhere.callsOf({ ...creation, region: 'evil.example/' }), { details: { field: 'region' } });
    assert.deepEqual(calls, []);
  });
});
