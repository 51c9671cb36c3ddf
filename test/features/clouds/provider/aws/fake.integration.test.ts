import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { EC2 } from '@aws-sdk/client-ec2';
import { never, readSite } from '../reading.ts';
import { type Call, elementOf } from './fake-wire.ts';
import { HOME, PAGE_SIZES } from './fake.ts';
import { CONTENT, EVERYTHING, providerOfFake } from './site.ts';
import { changeEverything, writableAws } from './writable.ts';

/** A part of service-2.json, the description from which the AWS CLI is made. */
interface Model {
  readonly operations: Record<string, Record<'input' | 'output', { shape: string }>>;
  readonly shapes: Record<string, Shape>;
}

interface Shape {
  readonly type: string;
  readonly members?: Record<string, { shape: string; locationName?: string }>;
  readonly member?: { shape: string; locationName?: string };
  readonly enum?: string[];
  readonly min?: number;
  readonly max?: number;
}

const LOAD = `import botocore.session, json
loader = botocore.session.get_session().get_component('data_loader')
print(json.dumps({name: loader.load_service_model(name, 'service-2') for name in ['ec2', 'sts', 'organizations', 'sqs']}))`;

/** By service; undefined if botocore is not installed. */
function loadModels(): Record<string, Model> | undefined {
  const { status, stdout } = spawnSync('python3', ['-c', LOAD], { encoding: 'utf8', maxBuffer: 2 ** 26 });
  return status === 0 ? (JSON.parse(stdout) as Record<string, Model>) : undefined;
}

/** @param hasElements whether the members are sent as the elements of EC2 */
function assertShape(model: Model, name: string, value: unknown, hasElements: boolean): void {
  const { type, members, member, enum: values } = model.shapes[name]!;
  if (member) {
    if (hasElements) assert.equal(member.locationName, 'item', name);
    for (const item of value as unknown[]) assertShape(model, member.shape, item, hasElements);
  } else if (members) {
    for (const [key, inner] of Object.entries(value as object)) {
      assert.ok(members[key], `${name} has no ${key}`);
      if (hasElements) assert.equal(elementOf(key), members[key].locationName);
      assertShape(model, members[key].shape, inner, hasElements);
    }
  } else {
    assert.equal(typeof value, type, name);
    if (values) assert.ok(values.includes(value as string), `${name} cannot be ${String(value)}`);
  }
}

/** Asserts that a request of EC2 has a parameter, such as `Tag.1.Key`. */
function assertParameter(model: Model, shape: string, [first, ...rest]: string[]): void {
  if (first === undefined) return;
  const { members = {}, member } = model.shapes[shape]!;
  const named = Object.entries(members).find(
    ([name, { locationName = name }]) => locationName.toLowerCase() === first.toLowerCase(),
  );
  const inner = member ?? named?.[1];
  assert.ok(inner, `${shape} has no ${first}`);
  assertParameter(model, inner.shape, rest);
}

describe('the fake of AWS', () => {
  it("the AWS SDK reads every field of the responses from the tests' fake AWS server", async (t) => {
    const { fake } = await providerOfFake(t);
    fake.pageSize = PAGE_SIZES.max;
    const ec2 = new EC2({ region: 'eu-west-1' });
    t.after(() => ec2.destroy());
    const cidrsOf = async (IpamPoolId: string) => (await ec2.getIpamPoolCidrs({ IpamPoolId })).IpamPoolCidrs;
    const read = {
      Vpcs: (await ec2.describeVpcs()).Vpcs,
      Subnets: (await ec2.describeSubnets()).Subnets,
      NetworkInterfaces: (await ec2.describeNetworkInterfaces({ IncludeManagedResources: true })).NetworkInterfaces,
      Addresses: (await ec2.describeAddresses()).Addresses,
      IpamPools: (await ec2.describeIpamPools()).IpamPools,
      IpamPoolCidrs: {
        'ipam-pool-top': await cidrsOf('ipam-pool-top'),
        'ipam-pool-elsewhere': await cidrsOf('ipam-pool-elsewhere'),
      },
    };
    assert.deepEqual(read, CONTENT[`${HOME} eu-west-1`]);
    await assert.rejects(ec2.describeVpcs({ MaxResults: 4 }), { name: 'InvalidParameterValue' });
  });

  const models = loadModels();
  // An older one lacks members that are used here.
  if (!models?.ec2?.shapes.DescribeNetworkInterfacesRequest?.members?.IncludeManagedResources) {
    console.log('botocore is missing or too old: the fake of AWS is compared only with the model of the SDK');
    return;
  }

  it("discovery's requests to the fake AWS server, and the responses, conform to botocore's definition of the AWS API", async (t) => {
    const { provider, fake, calls } = await providerOfFake(t, EVERYTHING);
    fake.messages = ['{}'];
    await readSite(provider);
    await provider.waitForChanges?.(never());
    fake.messages = ['{}'];
    for (const call of calls.filter(({ input }) => input.IpamPoolId !== 'ipam-pool-vanishing')) {
      const [service = '', operation = ''] = call.action.split(':');
      const model: Model = models[service]!;
      const { input, output } = model.operations[operation]!;
      const members = model.shapes[input.shape]!.members!;
      const { Action, Version, ...parameters } = call.input;
      for (const name of Object.keys(parameters)) assert.ok(members[name], `${call.action} has no ${name}`);
      if (parameters.MaxResults) {
        const { min, max }: Shape = model.shapes[members.MaxResults!.shape]!;
        assert.deepEqual({ min, max }, PAGE_SIZES);
      }
      assertShape(model, output.shape, fake.resultOf(call), service === 'ec2');
    }
  });

  it("write requests to the fake AWS server, and the responses, conform to botocore's definition of the AWS API", async (t) => {
    const site = await writableAws();
    t.after(site.close);
    const resultOf = site.fake.resultOf.bind(site.fake);
    const exchanges: [Call, object][] = [];
    site.fake.resultOf = (call) => {
      const result = resultOf(call);
      if (call.action.startsWith('ec2:')) exchanges.push([call, structuredClone(result)]);
      return result;
    };
    await changeEverything(site);
    const model = models.ec2!;
    for (const [call, result] of exchanges) {
      const { Action, Version, ...parameters } = call.input;
      const { input, output } = model.operations[String(Action)]!;
      for (const name of Object.keys(parameters)) assertParameter(model, input.shape, name.split('.'));
      if (Object.keys(result).length > 0) assertShape(model, output.shape, result, true);
    }
    assert.equal(new Set(exchanges.map(([{ action }]) => action)).size, 8);
  });
});
