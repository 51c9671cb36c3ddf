import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { parse } from 'yaml';
import type { ProviderAction } from '../../../../../src/features/clouds/drift/action.ts';
import { GCP } from '../../../../../src/features/clouds/provider/gcp/type.ts';
import { testContext } from '../context.ts';
import { never } from '../reading.ts';
import { describeWriter } from '../writer.conformance.ts';
import { carryOut, creationIn, targetOf } from '../writing.ts';
import { json, LINK } from './fake-wire.ts';
import { KEY_FILE } from './fake.ts';
import { INSTANCES, isChange, REGION, writableGoogle } from './writable.ts';

describeWriter('a fake of Google Cloud', writableGoogle, { tags: 'a subnetwork has no labels' });

async function open(t: TestContext, settings = {}) {
  const site = await writableGoogle();
  t.after(site.close);
  const context = testContext({ ...site, secrets: { key: JSON.stringify(KEY_FILE) } });
  const writer = GCP.create({ ...site.settings, ...settings }, context).writer!;
  const creation = creationIn(site, 1);
  return {
    ...site,
    writer,
    creation,
    inspect: (action: ProviderAction) => writer.inspect(action, never()),
    create: async () => targetOf(creation, (await carryOut(writer, creation)).subnet!),
  };
}

describe('operations of Google Cloud', () => {
  it('if polling the creation of a Google Cloud subnet fails, a retry with the same idempotency token resumes the same operation', async (t) => {
    const { inspect, fake, creation } = await open(t);
    const { next } = await inspect(creation);
    const token = randomUUID();
    fake.subnetworks.isHeld = true;
    fake.intercept = ({ path }) => (path.endsWith('/wait') ? 'denied' : undefined);
    await assert.rejects(next!.send(token, never()), { failure: 'transient', requestId: 'operation-1' });
    assert.deepEqual(await inspect(creation), { subnet: undefined, isPending: true });
    assert.equal((await inspect({ ...creation, name: 'w' })).isPending, undefined);

    fake.subnetworks.isHeld = false;
    fake.intercept = () => undefined;
    assert.deepEqual(await next!.send(token, never()), { requestId: 'operation-1' });
    assert.deepEqual((await inspect(creation)).subnet?.reserved, ['10.0.1.0', '10.0.1.1', '10.0.1.254', '10.0.1.255']);
  });

  it('if creating a Google Cloud subnet fails and the response is lost, the retry reports the error of the original operation', async (t) => {
    const { inspect, create, fake, creation } = await open(t);
    await create();
    const action = { ...creation, name: 'inner', cidr: '10.0.1.0/25', mark: randomUUID() };
    const { next } = await inspect(action);
    const token = randomUUID();
    fake.intercept = () => 'cut';
    await assert.rejects(next!.send(token, never()), { failure: 'transient' });
    fake.intercept = () => undefined;
    assert.equal((await inspect(action)).isPending, true);
    const message = /INVALID_USAGE: .*10.0.1.0\/25 conflicts/;
    const again = (await inspect(action)).next!.send(token, never());
    await assert.rejects(again, { failure: 'denied', message, requestId: 'operation-3' });
  });

  for (const [what, body] of [
    ['an internal error', { name: 'operation-1', status: 'DONE', error: {}, httpErrorStatusCode: 503 }],
    ['a response from another server', { status: 'DONE' }],
  ] as const) {
    it(`a Google Cloud subnet creation fails as "transient", because it may have taken effect, after ${what}`, async (t) => {
      const { inspect, fake, creation } = await open(t);
      const { next } = await inspect(creation);
      fake.intercept = () => json(200, body);
      await assert.rejects(next!.send(randomUUID(), never()), { failure: 'transient' });
    });
  }
});

describe('the writer of Google Cloud', () => {
  for (const settings of [{}, { credentials: 'key' }]) {
    it(`ippool uses a read-only Google Cloud token for all calls but creating a subnet and polling the result (settings: ${JSON.stringify(settings)})`, async (t) => {
      const { create, calls } = await open(t, settings);
      await create();
      const writing = calls.filter(({ canWrite }) => canWrite).map(({ permission }) => permission);
      assert.deepEqual(writing, ['compute.subnetworks.create', 'compute.regionOperations.get']);
    });
  }

  it('creating a Google Cloud subnetwork fails if a different subnetwork already has the requested name', async (t) => {
    const { writer, create, creation } = await open(t);
    await create();
    const other = { ...creation, cidr: '10.0.2.0/24', mark: randomUUID() };
    await assert.rejects(carryOut(writer, other), { failure: 'denied', message: /already exists/ });
  });

  it('adding a secondary range to a Google Cloud subnetwork preserves a range that somebody else adds concurrently', async (t) => {
    const { writer, inspect, create } = await open(t);
    const range = { kind: 'add_range', ...(await create()), cidr: '10.4.0.0/16', name: 'pods' } as const;
    const { next } = await inspect(range);
    await carryOut(writer, { ...range, cidr: '10.5.0.0/16', name: 'theirs' });
    await assert.rejects(next!.send(randomUUID(), never()), { failure: 'throttled' });
    assert.deepEqual((await carryOut(writer, range)).subnet?.cidrs, ['10.0.1.0/24', '10.4.0.0/16', '10.5.0.0/16']);
  });

  it('the check before deleting a Google Cloud subnetwork or range counts the interfaces and static IPs that use it, in all projects', async (t) => {
    const { writer, inspect, create, fake } = await open(t);
    const target = await create();
    const range = { ...target, cidr: '10.4.0.0/16' };
    await carryOut(writer, { kind: 'add_range', ...range, name: 'pods' });
    const subnetwork = `${LINK}${REGION}/subnetworks/w1`;
    const aliasIpRanges = [{ ipCidrRange: '10.4.0.0/24', subnetworkRangeName: 'pods' }];
    const namesake = { subnetwork: subnetwork.replace('host-net', 'shop'), aliasIpRanges };
    fake.set(INSTANCES, [{ networkInterfaces: [{ subnetwork }, { subnetwork, aliasIpRanges }, namesake] }]);
    fake.set(`${REGION}/addresses`, [{ address: '10.0.1.9', subnetwork }]);
    assert.equal((await inspect({ kind: 'delete_subnet', ...target })).usedBy, '2 interfaces and 1 static address');
    assert.equal((await inspect({ kind: 'remove_range', ...range })).usedBy, '1 interface');
    await assert.rejects(inspect({ kind: 'remove_range', ...target }), { failure: 'denied', message: /primary/ });
  });

  it('ippool does not take an empty HTTP 200 or 404 response as proof that a Google Cloud subnetwork has been deleted', async (t) => {
    const { inspect, create, fake } = await open(t);
    const deletion = { kind: 'delete_subnet', ...(await create()) } as const;
    for (const status of [200, 404]) {
      fake.intercept = ({ path }) => (path.endsWith('/w1') ? { status, headers: {}, body: '' } : undefined);
      await assert.rejects(inspect(deletion), { name: 'ProviderError' });
    }
  });

  it('an invalid or out-of-scope change to a Google Cloud subnet is refused before any request, and the error names the field', async (t) => {
    const { writer, inspect, calls, creation } = await open(t);
    const target = targetOf(creation, { id: 'w1' });
    const rows: [string, ProviderAction][] = [
      ['cidr', { ...creation, cidr: '10.0.1.0/30' }],
      ['cidr', { ...creation, cidr: 'fd20::/64' }],
      ['gateway', { ...creation, gateway: '10.0.1.254' }],
      ['account', { ...creation, account: 'gcp:other' }],
      ['region', { ...creation, region: 'us-east1' }],
      ['parent', { ...creation, parent: '../main' }],
      ['zone', { ...creation, zone: 'europe-west1-b' }],
      ['name', { ...creation, name: 'Web 1' }],
      ['name', { kind: 'add_range', ...target, name: 'pods-' }],
      ['kind', { kind: 'tag_subnet', ...target }],
      ['subnet', { kind: 'delete_subnet', ...target, subnet: '../../../global/networks/main' }],
    ];
    for (const [field, action] of rows) {
      assert.throws(() => writer.callsOf(action), { code: 'invalid_request', details: { field } });
      await assert.rejects(inspect(action), { failure: 'denied' });
    }
    writer.callsOf({ ...creation, cidr: '10.0.1.0/29' });
    assert.deepEqual(calls, []);
  });

  it('the supplied Google Cloud write role lists exactly the extra permissions that ippool needs to change subnets', async (t) => {
    const { writer, create, calls } = await open(t);
    const target = await create();
    await carryOut(writer, { kind: 'add_range', ...target, cidr: '10.4.0.0/16', name: 'pods' });
    await carryOut(writer, { kind: 'delete_subnet', ...target });
    assert.equal(calls.filter(isChange).length, 3);
    const permissionsOf = (file: string) => {
      const text = readFileSync(new URL(`../../../../../config/providers/${file}`, import.meta.url), 'utf8');
      return (parse(text) as { includedPermissions: string[] }).includedPermissions;
    };
    const reading = permissionsOf('gcp-role.yaml');
    const used = calls.map(({ permission }) => permission).filter((each) => !reading.includes(each));
    assert.deepEqual(
      new Set([...used, 'compute.networks.updatePolicy']),
      new Set(permissionsOf('gcp-write-role.yaml')),
    );
  });
});
