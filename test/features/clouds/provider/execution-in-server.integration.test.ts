import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { Client, Proposal } from '../../../../src/client/client.ts';
import { ETCD } from '../../../cli/databases/shared-databases.ts';
import { until } from '../../../support/until.ts';
import { awsEnvironment, FakeAws, HOME } from './aws/fake.ts';
import { isChange } from './aws/writable.ts';
import { defined } from './environment.ts';
import { serve } from './fake-server.ts';
import { succeed, tools } from './servers.ts';

const region = 'eu-west-1';

/** Servers that reach a fake of AWS in this process, which kills one between the effect of a call and its response. */
async function startCloud(t: TestContext) {
  const fake = new FakeAws();
  const content = { Vpcs: [{ VpcId: 'vpc-1', OwnerId: HOME, CidrBlock: '10.0.0.0/16' }] };
  fake.content = () => content;
  const changes: string[] = [];
  let kill: (() => Promise<unknown>) | undefined;
  fake.intercept = (call) => {
    if (isChange(call)) changes.push(call.action);
    return undefined;
  };
  const cloud = await serve(async (request, body) => {
    const { length } = changes;
    const reply = fake.respond(request, body);
    if (changes.length > length) await kill?.();
    return reply;
  });
  t.after(() => cloud.close());
  const { folder, start } = tools(t, defined(awsEnvironment(cloud.url)));
  const killAtNextChange = (server: Awaited<ReturnType<typeof start>>) => {
    kill = () => ((kill = undefined), server.kill());
    return server.exited;
  };
  return { fake, changes, folder, start, killAtNextChange };
}

async function setUp({ providers, proposals }: Client): Promise<void> {
  await providers.set({ name: 'aws', type: 'aws', settings: { regions: region }, interval_seconds: 0 });
  await providers.sync('aws');
  await until(async () => (await providers.syncs('aws')).find(({ status }) => status === 'succeeded'));
  await proposals.setPolicy({ name: 'all', approvals: 'none' });
  // The tests say when the first call may be sent.
  await providers.freeze({ provider: 'aws' });
}

async function realize({ networks }: Client, cidr: string): Promise<void> {
  const place = { provider: 'aws', account: `aws:${HOME}`, region, zone: `${region}a` };
  await networks.add({ cidr, ...place, realize: true, dry_run: false });
}

const untilEnded = ({ proposals }: Client): Promise<Proposal> =>
  until(async () => (await proposals.page()).rows.slice(0, 1).find(({ ended }) => ended));

describe('a proposal in a real server', { concurrency: true, timeout: 600_000 }, () => {
  it('a cloud subnet is created only once, even if ippool is killed during the call and an earlier backup is then restored', async (t) => {
    const { fake, changes, folder, start, killAtNextChange } = await startCloud(t);
    const [data = '', backup = '', copy = ''] = ['data', 'backup.gz', 'copy'].map((name) => join(folder, name));
    const first = await start('--data', data);
    await setUp(first.client);
    await realize(first.client, '10.0.1.0/24');
    await succeed('backup', backup, '--server', first.url);
    fake.subnets.hiddenFor = 2;
    const killed = killAtNextChange(first);
    await first.client.providers.unfreeze().catch(() => undefined); // its response may be too late
    await killed;

    const { client } = await start('--data', data);
    const { status, sent } = await untilEnded(client);
    assert.deepEqual([status, sent.at(-1)?.outcome], ['done', null]);

    await succeed('restore', backup, '--db', copy);
    await succeed('journal', 'verify', copy);
    const restored = (await start('--data', copy)).client;
    assert.equal((await untilEnded(restored)).status, 'half_done');
    assert.ok((await restored.providers.freezes()).some(({ provider }) => provider === null));
    assert.deepEqual(changes, ['ec2:CreateSubnet']);
  });

  it(
    'if a cluster node is killed while it creates a cloud subnet, another node finishes the job without creating a duplicate',
    { skip: ETCD.skip },
    async (t) => {
      const { changes, start, killAtNextChange } = await startCloud(t);
      const database = await ETCD.start();
      t.after(() => database.stop());
      const a = await start(...database.flags(1), '--node-id', 'a');
      await until(async () => (await a.client.audit({ action: 'node_joined' }).next()).value ?? undefined);
      const { client } = await start(...database.flags(1), '--node-id', 'b');
      await setUp(client);
      await realize(client, '10.0.1.0/24');
      assert.match((await client.proposals.page()).rows[0]?.waiting ?? '', /frozen/);
      const killed = killAtNextChange(a);
      await client.providers.unfreeze('aws');
      await killed;
      assert.equal((await untilEnded(client)).status, 'done');

      await realize(client, '10.0.2.0/24');
      const { status, sent } = await untilEnded(client);
      const audited = await Array.fromAsync(client.audit({ action: 'call_ended' }));
      assert.deepEqual([status, changes], ['done', ['ec2:CreateSubnet', 'ec2:CreateSubnet']]);
      assert.match(sent.at(-1)?.provider_request_id ?? '', /^request-\d+$/);
      assert.ok(JSON.stringify(audited).includes(`"${sent.at(-1)?.provider_request_id}"`));
    },
  );
});
