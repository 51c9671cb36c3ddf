import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { afterEach, before, describe, it } from 'node:test';
import type { ProviderAction } from '../../../../../src/features/clouds/drift/action.ts';
import { Keystone } from '../../../../../src/features/clouds/provider/neutron/keystone.ts';
import { NEUTRON } from '../../../../../src/features/clouds/provider/neutron/type.ts';
import { sized } from '../../../../support/size.ts';
import { testContext } from '../context.ts';
import { runKillPoints } from '../kill-points.ts';
import { never, readSite } from '../reading.ts';
import { runRealizations } from '../realization-run.ts';
import { describeWriter } from '../writer.conformance.ts';
import { assertInvalid, carryOut, creationIn, sendNext, targetOf, type WritableSite, writerOf } from '../writing.ts';
import type { OpenStack } from './openstack.ts';
import type { Proxy } from './proxy.ts';
import { writableNeutron } from './writable.ts';

const RULES = new URL('../../../../../config/providers/openstack-write-rules.json', import.meta.url);

/** The tests of the writer. They share the OpenStack of those that read, which takes long to start, and add projects to it. */
export function describeNeutronWriter(started: () => { readonly openStack: OpenStack; readonly proxy: Proxy }): void {
  describeWriter('neutron', () => writableNeutron(started().openStack, started().proxy, 'conforming'), {
    ranges: 'Neutron has none',
  });

  describe('the writer of Neutron', () => {
    let openStack: OpenStack;
    let proxy: Proxy;
    let site: WritableSite;
    before(async () => {
      ({ openStack, proxy } = started());
      site = await writableNeutron(openStack, proxy, 'writing');
    });
    afterEach(() => (proxy.refuse = undefined));

    const read = (action: ProviderAction, as = site) => writerOf(as).inspect(action, never());
    const complete = async (action: ProviderAction, as = site) =>
      (await carryOut(writerOf(as), action)).subnet ?? { id: '' };
    const show = async (id: string) => {
      const response = await openStack.send('GET', `${openStack.neutron}/subnets/${id}`);
      return ((await response.json()) as { subnet: Record<string, unknown> }).subnet;
    };
    const createPort = (fixed: object, members = {}) =>
      openStack.create(openStack.neutron, 'port', { network_id: site.place.parent, fixed_ips: [fixed], ...members });

    it('a Neutron subnet that ippool creates has no DHCP or allocation pool, so a port must request a specific address', async () => {
      for (const [cidr, gateway, ip_address] of [
        ['10.8.1.0/24', '10.8.1.254', '10.8.1.1'],
        ['fd00:8::/64', 'fd00:8::1', 'fd00:8::2'],
      ] as const) {
        const { id } = await complete({ ...creationIn(site, 1), cidr, gateway });
        const { enable_dhcp, allocation_pools, gateway_ip } = await show(id);
        assert.deepEqual([enable_dhcp, allocation_pools, gateway_ip], [false, [], gateway]);
        await assert.rejects(createPort({ subnet_id: id }), /409 .*No more IP addresses/);
        await createPort({ ip_address });
      }
    });

    it('with the setting allocator=neutron, a new subnet assigns addresses by DHCP, and its DHCP port does not prevent its deletion', async () => {
      const action = creationIn(site, 2);
      const subnet = await complete(action, { ...site, settings: { allocator: 'neutron' } });
      assert.equal((await show(subnet.id)).enable_dhcp, true);
      await createPort({ subnet_id: subnet.id }, { device_owner: 'network:dhcp' });
      const deletion = { kind: 'delete_subnet', ...targetOf(action, subnet) } as const;
      assert.equal((await read(deletion)).usedBy, undefined);
      await complete(deletion);
      await assert.rejects(show(subnet.id), /404/);
    });

    it("a Neutron subnet is created and tagged as ippool's in one call, and repeating the call is refused as an overlap", async () => {
      const action = creationIn(site, 3);
      const { next = assert.fail() } = await read(action);
      assert.match((await next.send('', never())).requestId ?? '', /^req-/);
      assert.equal((await read(action)).subnet?.tags?.ippool, action.mark);
      await assert.rejects(next.send('', never()), { failure: 'denied', message: /overlaps/, requestId: /^req-/ });
    });

    it('a Neutron write whose token is refused is not resent at once, and the next attempt uses a new token', async () => {
      const context = testContext(site);
      const { next = assert.fail() } = await writerOf(site, context).inspect(creationIn(site, 4), never());
      const methods: string[] = [];
      proxy.refuse = (_, method) => (methods.push(method) === 1 ? 401 : undefined);
      await assert.rejects(next.send('', never()), { failure: 'throttled' });
      assert.deepEqual(methods, ['POST']);
      await next.send('', never());
      assert.equal(context.attempts.filter(({ operation }) => operation === 'tokens').length, 2);
    });

    it('changing some tags of a Neutron subnet keeps its other tags exactly as they were written', async () => {
      const action = creationIn(site, 5);
      await sendNext(site, action);
      const { subnet = assert.fail() } = await read(action);
      await openStack.send('PUT', `${openStack.neutron}/subnets/${subnet.id}/tags`, {
        tags: ['a=', 'b=1', 'b=2', 'c=1', 'c=2', 'old'],
      });
      await complete({ kind: 'tag_subnet', ...targetOf(action, subnet), tags: { c: '3', new: '' }, untags: ['old'] });
      assert.deepEqual(((await show(subnet.id)).tags as string[]).sort(), ['a=', 'b=1', 'b=2', 'c=3', 'new']);
    });

    it('ippool changes Neutron subnets only in the requested project, and only if its OpenStack role and provider settings allow that', async () => {
      const admin = { ...site, environment: openStack.variablesOf('operator', 'admin') };
      const action = creationIn(site, 6);
      const subnet = await complete(action, admin);
      assert.equal(`openstack:${String((await show(subnet.id)).project_id)}`, action.account);
      const deletion = { kind: 'delete_subnet', ...targetOf(action, subnet) } as const;
      const account = `openstack:${openStack.adminProject}`;
      for (const [refused, as, message] of [
        [{ ...action, account }, admin, /has no network/],
        [{ ...deletion, account }, admin, /has no network/],
        [deletion, { ...site, environment: openStack.variablesOf('reader', 'shop') }, /member role/],
        [deletion, { ...admin, settings: { projects: 'shop' } }, /settings/],
        [deletion, { ...admin, settings: { regions: 'Two' } }, /settings/],
      ] as const) {
        await assert.rejects(read(refused, as), { failure: 'denied', message });
      }
    });

    it('the access rules in config/providers suffice to create and delete Neutron subnets, but forbid deleting networks', async () => {
      const { token } = await openStack.logIn('writing', 'writing');
      const users = await openStack.send('GET', `${openStack.keystone}/users?name=writing`);
      const [user] = ((await users.json()) as { users: { id: string }[] }).users;
      const members = {
        name: 'ippool',
        secret: 's3',
        access_rules: JSON.parse(readFileSync(RULES, 'utf8')) as unknown,
      };
      const id = await openStack.create(
        `${openStack.keystone}/users/${user?.id}`,
        'application_credential',
        members,
        token,
      );
      const environment = {
        OS_AUTH_URL: openStack.keystone,
        OS_APPLICATION_CREDENTIAL_ID: id,
        OS_APPLICATION_CREDENTIAL_SECRET: 's3',
      };
      const limited = { ...site, environment, settings: { regions: 'One' } };
      const action = { ...creationIn(site, 8), tags: { a: 'b' } };
      await complete({ kind: 'delete_subnet', ...targetOf(action, await complete(action, limited)) }, limited);
      await readSite(NEUTRON.create(limited.settings, testContext(limited)));
      const url = `${openStack.neutron}/networks/${site.place.parent}`;
      const deleting = new Keystone(undefined, testContext(limited)).send({ method: 'DELETE', url, signal: never() });
      await assert.rejects(deleting, { message: /responded with 401/ });
    });

    it('Neutron gets one request to create or delete each subnet, at whichever step ippool is killed', async () => {
      const killed = await writableNeutron(openStack, proxy, 'killed');
      const methods: string[] = [];
      const begin = () => (proxy.refuse = (_, method) => void methods.push(method));
      const { cidrs, points } = await runKillPoints(killed, { begin, kinds: [], killsBefore: sized(false, true) });
      assert.deepEqual(
        methods.filter((method) => method !== 'GET'),
        cidrs.flatMap(() => ['POST', 'PUT', 'DELETE']),
      );
      for (const call of ['create_subnet', 'update_subnet']) assert.ok(points.includes(`create_subnet: after ${call}`));
    });

    it("each network's Neutron subnet is created and deleted exactly once, although ippool is killed repeatedly", async () => {
      const realized = await writableNeutron(openStack, proxy, 'realized');
      const methods: string[] = [];
      proxy.refuse = (_, method) => void methods.push(method);
      const cidrs = await runRealizations({ ...realized, settings: { projects: 'realized' } }, 2);
      assert.deepEqual(
        methods.filter((method) => method !== 'GET'),
        cidrs.flatMap(() => ['POST', 'PUT', 'DELETE']),
      );
    });

    it('a change to a Neutron subnet is refused if a field is invalid, such as an overlong tag or an ID that contains "../"', async () => {
      const creation = creationIn(site, 7);
      for (const [field, action] of [
        ['account', { ...creation, account: 'aws:1' }],
        ['parent', { ...creation, parent: '' }],
        ['gateway', { ...creation, gateway: 'fd00::1' }],
        ['tags', { ...creation, tags: { a: 'b'.repeat(254) } }],
        ['tags', { ...creation, tags: { 'ippool=x': '' } }],
        ['subnet', { kind: 'delete_subnet', ...targetOf(creation, { id: '../networks/x' }) }],
      ] as const) {
        await assertInvalid(site, action, field);
      }
    });
  });
}
