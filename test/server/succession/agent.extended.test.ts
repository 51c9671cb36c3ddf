import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { connectAgent } from '../../../src/features/hypervisors/agent/connect.ts';
import { forgetNodes, knownServers } from '../../../src/features/hypervisors/agent/nodes.ts';
import { withDefaults } from '../../../src/features/hypervisors/agent/settings.ts';
import { Site } from './site.ts';

const RUNNING = { log: { info: () => undefined, warn: () => undefined }, now: () => 0 };

/** The service of host 1 has failed, and was recovered on host 2. An agent on host 3 has these hosts in its settings. */
async function recovered(t: TestContext, ...servers: number[]) {
  const site = await Site.make(t);
  const backup = await site.backUp(1);
  await site.stop(1);
  await site.recover(backup, 2);
  const settings = withDefaults(
    site.agentSettings(
      3,
      servers.map((host) => site.url(host)),
    ),
  );
  mkdirSync(settings.state_dir, { recursive: true });
  return { site, backup, settings, startAgent: () => connectAgent(settings, undefined, RUNNING).client };
}

describe('an agent after a recovery', () => {
  it('after a disaster recovery, an agent does not use the old server again until an operator reconnects the agent', async (t) => {
    const { site, settings, startAgent } = await recovered(t, 1, 2);
    const agent = startAgent();
    await agent.networks.list();
    await site.stop(2);
    await site.start(1);
    assert.equal(await site.stateOf(1), 'healthy');
    for (const client of [agent, startAgent()]) {
      await assert.rejects(client.networks.list(), /a recovered service has replaced this one/);
    }

    forgetNodes(settings);
    await startAgent().networks.list();
  });

  it('an agent finds the service each time it moves to another machine, whether by disaster recovery or by restoring a backup', async (t) => {
    const { site, startAgent } = await recovered(t, 2, 3, 4);
    const agent = startAgent();
    await agent.networks.list();
    const backup = await site.backUp(2);
    await site.stop(2);
    await site.restore(backup, 3);
    await agent.networks.list();
    await site.stop(3);
    await site.recover(backup, 4);
    await agent.networks.list();
    assert.equal(agent.server, site.url(4));
  });

  it("after a disaster recovery, an agent learns the new server's URL from the old server, and switches once the new server is running", async (t) => {
    const { site, settings, startAgent } = await recovered(t, 1);
    await site.start(1);
    await site.stop(2);
    const agent = startAgent();
    await assert.rejects(agent.networks.list(), { code: 'service_replaced' });
    assert.deepEqual(knownServers(settings), [site.url(1)]);

    await site.start(2);
    await agent.networks.list().catch(() => agent.networks.list());
    assert.equal(agent.server, site.url(2));
    await site.stop(1);
    await startAgent().networks.list();
  });
});
