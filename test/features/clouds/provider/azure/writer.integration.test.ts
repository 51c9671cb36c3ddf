import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import type { ProviderAction } from '../../../../../src/features/clouds/drift/action.ts';
import { sized } from '../../../../support/size.ts';
import { runKillPoints } from '../kill-points.ts';
import { never, readSite } from '../reading.ts';
import { runRealizations } from '../realization-run.ts';
import { describeWriter } from '../writer.conformance.ts';
import { carryOut, creationIn, targetOf, writerOf } from '../writing.ts';
import { isChange, openSite, providerOfFake } from './site.ts';

describeWriter('a fake of Azure', openSite, { tags: 'a subnet has none', ranges: 'the writer changes no subnet' });

async function open(t: TestContext) {
  const site = await providerOfFake(t);
  const writer = site.provider.writer!;
  const creation = creationIn(site, 1);
  return { ...site, writer, creation, inspect: (action: ProviderAction) => writer.inspect(action, never()) };
}

describe('the writer of Azure', () => {
  it('when ippool creates an Azure subnet, it does not overwrite an existing subnet of the same name', async (t) => {
    const { writer, fake, creation } = await open(t);
    const { properties } = fake.networks[2]!;
    const before = structuredClone(properties.subnets!);
    const { subnet } = await carryOut(writer, { ...creation, name: 'sql' });
    assert.deepEqual([subnet?.id, subnet?.name], [`shop-(eu)/main/sql_ippool_${creation.mark}`, 'sql']);
    assert.deepEqual(properties.subnets!.slice(0, -1), before);
  });

  it('an Azure subnet that ippool creates has default outbound access turned off, unless a setting keeps it on', async (t) => {
    const { writer, fake, creation, ...site } = await open(t);
    const access = () => Reflect.get(fake.networks[2]!.properties.subnets!.at(-1)!.properties, 'defaultOutboundAccess');
    await carryOut(writer, creation);
    assert.equal(access(), false);
    const settings = { ...site.settings, default_outbound_access: 'true' };
    await carryOut(writerOf({ ...site, settings }), creationIn(site, 2));
    assert.equal(access(), true);
  });

  it('ippool refuses to create an Azure subnet with a reserved name such as GatewaySubnet', async (t) => {
    const { writer, creation } = await open(t);
    for (const name of ['GatewaySubnet', 'azurebastionsubnet', 'AzureFirewallSubnet', 'RouteServerSubnet']) {
      assert.throws(() => writer.callsOf({ ...creation, name }), { details: { field: 'name' } });
    }
  });

  it('if the response to creating an Azure subnet is lost, ippool sees that the creation is pending and does not repeat it', async (t) => {
    const { writer, inspect, fake, creation } = await open(t);
    const { next } = await inspect(creation);
    fake.intercept = () => 'cut';
    await assert.rejects(next!.send(randomUUID(), never()), { failure: 'transient' });
    fake.intercept = () => undefined;
    assert.equal((await inspect(creation)).isPending, true);
    const second = { ...creation, cidr: '10.0.2.0/24', mark: randomUUID() };
    await assert.rejects(carryOut(writer, second), { failure: 'throttled', requestId: /^request-/ });
    fake.settle();
    assert.deepEqual((await carryOut(writer, creation)).sent, []);
  });

  it("if creating an Azure subnet fails, ippool reports Azure's error, and can delete the failed subnet", async (t) => {
    const { writer, inspect, fake, creation } = await open(t);
    fake.failure = { code: 'InternalServerError', message: 'It has gone wrong' };
    const failure = { failure: 'transient', message: /InternalServerError: It has gone wrong/, requestId: /^request-/ };
    await assert.rejects(carryOut(writer, creation), failure);
    await assert.rejects(inspect(creation), { failure: 'denied', message: /its state is Failed/ });
    const target = targetOf(creation, { id: `shop-(eu)/main/w1_ippool_${creation.mark}` });
    assert.equal((await carryOut(writer, { kind: 'delete_subnet', ...target })).sent.length, 1);
  });

  it('when creating an Azure subnet, ippool does not poll an operation URL that points to another server', async (t) => {
    const { writer, fake, creation } = await open(t);
    const other = await open(t);
    fake.origin = other.fake.origin;
    await assert.rejects(carryOut(writer, creation), { failure: 'transient', message: /points outside/ });
  });

  it('the check before deleting an Azure subnet reports the interfaces and services that use it, and tolerates a deleted VNet', async (t) => {
    const { inspect, creation } = await open(t);
    const deletion = (id: string) => inspect({ kind: 'delete_subnet', ...targetOf(creation, { id }) });
    assert.equal((await deletion('shop-(eu)/main/web')).usedBy, '1 IP configuration');
    assert.equal((await deletion('shop-(eu)/main/sql')).usedBy, '1 service');
    assert.deepEqual(await deletion('shop-(eu)/deleted/web'), {});
  });

  it('ippool refuses to create an Azure subnet if the VNet is not in the requested region', async (t) => {
    const { inspect, creation } = await open(t);
    await assert.rejects(inspect({ ...creation, region: 'eastus' }), { failure: 'denied', message: /in westeurope/ });
  });

  it('ippool refuses an invalid change to an Azure subnet without calling Azure, and names the invalid field', async (t) => {
    const { writer, inspect, calls, creation } = await open(t);
    const deletion = (id: string) => ({ kind: 'delete_subnet', ...targetOf(creation, { id }) }) as const;
    const rows: [string, ProviderAction][] = [
      ['cidr', { ...creation, cidr: '10.0.1.0/30' }],
      ['cidr', { ...creation, cidr: 'fd00::/64' }],
      ['gateway', { ...creation, gateway: '10.0.1.254' }],
      ['account', { ...creation, account: `azure:${randomUUID()}` }],
      ['region', { ...creation, region: 'northeurope' }],
      ['parent', { ...creation, parent: 'main' }],
      ['zone', { ...creation, zone: '1' }],
      ['name', { ...creation, name: 'n'.repeat(37) }],
      ['kind', { ...deletion('shop/main/web'), kind: 'tag_subnet' }],
      // These would name the network itself.
      ['subnet', deletion('shop/main')],
      ['subnet', deletion('shop/main/..')],
      ['subnet', deletion('shop/main/Web')],
    ];
    for (const [field, action] of rows) {
      assert.throws(() => writer.callsOf(action), { code: 'invalid_request', details: { field } });
      await assert.rejects(inspect(action), { failure: 'denied' });
    }
    writer.callsOf({ ...creation, cidr: '10.0.1.0/29', name: 'n'.repeat(36) });
    assert.deepEqual(calls, []);
  });

  it('the supplied Azure read and write roles list exactly the permissions that ippool uses', async (t) => {
    const { provider, writer, calls, creation } = await open(t);
    const actionsOf = (file: string) => {
      const text = readFileSync(new URL(`../../../../../config/providers/${file}`, import.meta.url), 'utf8');
      return (JSON.parse(text) as { Actions: string[] }).Actions;
    };
    const used = () => new Set(calls.map(({ permission }) => permission).filter((each) => each !== 'token'));
    await readSite(provider);
    const reading = actionsOf('azure-read-role.json');
    assert.deepEqual(used(), new Set(reading));
    await carryOut(writer, {
      kind: 'delete_subnet',
      ...targetOf(creation, (await carryOut(writer, creation)).subnet!),
    });
    assert.deepEqual(used(), new Set([...reading, ...actionsOf('azure-write-role.json')]));
  });

  it('at whichever step ippool is killed, it creates and deletes each Azure subnet exactly once, and changes nothing else', async (t) => {
    const site = await providerOfFake(t);
    const arrived: string[] = [];
    let changes = 0;
    const begin = () => {
      site.fake.intercept = (call) => {
        if (!isChange(call)) return undefined;
        if (++changes % 2 === 1) return 'throttled';
        arrived.push(`${call.permission.split('/').at(-1)!} ${/(\w+)_ippool_/.exec(call.path)?.[1] ?? call.path}`);
        return undefined;
      };
    };
    const { cidrs } = await runKillPoints(site, { isThrottled: () => false, begin, killsBefore: sized(false, true) });
    assert.ok(cidrs.length > 4);
    const names = cidrs.map((cidr) => `w${cidr.split('.')[2]!}`);
    assert.deepEqual(
      arrived,
      names.flatMap((name) => [`write ${name}`, `delete ${name}`]),
    );
  });

  it("each network's Azure subnet is created and deleted exactly once, although ippool is killed repeatedly", async (t) => {
    const site = await providerOfFake(t);
    const cidrs = await runRealizations(site, 4);
    assert.deepEqual(
      site.calls.filter(isChange).map(({ permission }) => permission.split('/').at(-1)),
      cidrs.flatMap(() => ['write', 'delete']),
    );
  });
});
