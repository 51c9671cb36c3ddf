import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { startServer } from '../../../support/server.ts';
import { until } from '../../../support/until.ts';
import { changeableAws } from './aws/changeable.ts';
import { awsEnvironment, HOME, KEY, QUEUE } from './aws/fake.ts';
import { defined } from './environment.ts';
import { serve } from './fake-server.ts';
import { changeableGoogle } from './gcp/changeable.ts';
import { gcpEnvironment, SUBSCRIPTION, TOKEN } from './gcp/fake.ts';
import { subnetOf } from './site-scenario.ts';

const CLOUDS = [
  {
    name: 'AWS',
    create: changeableAws,
    environmentOf: awsEnvironment,
    events: { queue: QUEUE },
    event: { account: HOME },
    subnetsCall: 'ec2:DescribeSubnets',
    credential: KEY.SecretAccessKey,
    refusal: 'throttled' as const,
  },
  {
    name: 'Google Cloud',
    create: changeableGoogle,
    environmentOf: gcpEnvironment,
    events: { subscription: SUBSCRIPTION },
    event: { resource: { labels: { project_id: 'shop' } } },
    subnetsCall: 'compute.subnetworks.list',
    credential: TOKEN,
    refusal: 'transient' as const, // an exhausted quota would take a minute
  },
];

async function assertSucceeds({ providers }: Client, number: number): Promise<void> {
  const { status, problems } = await until(async () =>
    (await providers.syncs('cloud')).find(({ sync, status }) => sync === number && status !== 'running'),
  );
  assert.deepEqual({ status, problems }, { status: 'succeeded', problems: [] });
}

async function driftOf(client: Client): Promise<string[]> {
  const drifts = (await Array.fromAsync(client.drift.list())).filter(({ subject }) => subject.endsWith('/25'));
  return drifts.map(({ kind, subject }) => `${kind} ${subject}`).sort();
}

// Side by side, because each waits for the 10 seconds that lie between a sync and one that an event causes.
describe('a cloud of 50 networks in the built server', { concurrency: true, timeout: 600_000 }, () => {
  for (const { name, create, environmentOf, events, event, subnetsCall, credential, refusal } of CLOUDS) {
    it(`discovery of subnets in ${name} completes even if the cloud refuses a call and ippool is killed with SIGKILL`, async (t) => {
      const site = create();
      const subnets = Array.from({ length: 50 }, (_, number) => subnetOf(number));
      site.put(subnets);
      const cloud = await serve(site.fake.respond);
      const data = mkdtempSync(join(tmpdir(), 'ippool-cloud-'));
      const start = () => startServer({ args: ['--data', data], env: defined(environmentOf(cloud.url)) });
      let server = await start();
      t.after(async () => {
        await server.kill('SIGKILL');
        await cloud.close();
        rmSync(data, { recursive: true });
      });

      // Of the requests for subnets, the second is refused, the third is cut off, and the fifth is the last of this server.
      let requests = 0;
      site.fake.intercept = (call: { action: string } | { permission: string }) => {
        if (('action' in call ? call.action : call.permission) !== subnetsCall) return undefined;
        if (++requests === 5) server.child.kill('SIGKILL');
        return requests === 2 ? refusal : requests === 3 ? 'cut' : undefined;
      };
      await new Client({ server: server.url }).providers.set({
        name: 'cloud',
        type: site.type.name,
        interval_seconds: 86_400,
        settings: { ...site.settings, ...events },
      });
      assert.equal((await server.exited).signal, 'SIGKILL');

      server = await start();
      const client = new Client({ server: server.url });
      await assertSucceeds(client, 1);
      assert.deepEqual(await driftOf(client), subnets.map(({ cidr }) => `unmanaged ${cidr}`).sort());
      await client.drift.remedy({ remedy: 'import', dry_run: false });
      assert.deepEqual(await Array.fromAsync(client.drift.list()), []);

      site.remove(subnetOf(3));
      site.put([subnetOf(50)]);
      site.fake.messages = [JSON.stringify(event)];
      await assertSucceeds(client, 2);
      assert.deepEqual(await driftOf(client), ['missing 10.77.3.0/25', 'unmanaged 10.77.50.0/25']);
      for (const remedy of ['correct', 'import'] as const) await client.drift.remedy({ remedy, dry_run: false });
      assert.deepEqual(await Array.fromAsync(client.drift.list()), []);

      await server.stop();
      const files = readdirSync(data, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
      const written = files.map((file) => readFileSync(join(file.parentPath, file.name), 'latin1')).join('');
      assert.ok(written.includes('10.77.50.0/25'));
      assert.ok(!(written + server.stdout() + server.stderr()).includes(credential));
    });
  }
});
