import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { openPage } from '../support/programs/chromium.ts';
import { startServer } from '../support/server.ts';
import { sync } from './sample-discovery.ts';
import { consoleSite, MARKUP } from './site.ts';

/** The first subnet of the fake. */
export const SUBNET = '10.1.0.0/27';

/** Adds a fake provider, and imports what it has: the container 10.1.0.0/21 with {@link SUBNET}. */
export async function addCloud(client: Client): Promise<void> {
  await client.providers.set({ name: 'cloud', type: 'fake', settings: { subnets: '1' }, interval_seconds: 0 });
  await sync(client, 'cloud');
  await client.drift.remedy({ remedy: 'import', dry_run: false });
}

/** Proposes tags for {@link SUBNET}. */
export async function proposeTags(client: Client, tags: Record<string, string>) {
  const [{ key: observation } = assert.fail()] = (await client.discovery.page({ kind: 'subnet' })).rows;
  return (await client.proposals.propose({ kind: 'tag_subnet', observation, tags, reason: MARKUP, dry_run: false }))
    .proposal;
}

/** Starts a site with that provider and without people, and opens its console. */
export async function startWithCloud(t: TestContext, approvals: 'none' | 'one') {
  const server = await startServer({ args: ['--memory'] });
  t.after(() => server.stop());
  const client = new Client({ server: server.url, actor: MARKUP });
  await addCloud(client);
  await client.proposals.setPolicy({ name: 'all', approvals });
  return { client, ...(await openPage((await consoleSite()).browser, server.url)) };
}
