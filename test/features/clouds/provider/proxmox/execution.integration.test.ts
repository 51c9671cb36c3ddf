import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { setUp, startNode, World } from '../../service/execution/nodes.ts';
import { sized } from '../../../../support/size.ts';
import { testContext } from '../context.ts';
import { runKillPoints } from '../kill-points.ts';
import { runRealizations } from '../realization-run.ts';
import { creationIn, type WritableSite } from '../writing.ts';
import { Refusal } from './description.ts';
import { FakeProxmox } from './fake.ts';
import { writableProxmox } from './writable.ts';

describe('the executor, with a fake of Proxmox VE', () => {
  let fake: FakeProxmox;
  let site: WritableSite;
  before(async () => (site = writableProxmox((fake = await FakeProxmox.start()))));
  after(() => fake.close());
  beforeEach(() => {
    fake.vnets.clear();
    fake.intercept = undefined;
    fake.sdn.outcome = 'OK';
    fake.sdn.apply();
  });

  async function create() {
    const node = await startNode(new World(), () => site.type.create(site.settings, testContext(site)));
    await setUp(node, 'test');
    return node.finish(await node.propose(creationIn(site, 1)), 240_000);
  }

  it('each request that changes Proxmox is sent once, at whichever step ippool is killed', async () => {
    const { cidrs } = await runKillPoints(site, {
      begin: () => fake.changes.splice(0),
      kinds: [],
      killsBefore: sized(false, true),
    });
    assert.deepEqual(
      fake.changes.map((change) => change.split(' ')[0]),
      cidrs.flatMap(() => ['POST', 'POST', 'PUT', 'DELETE', 'DELETE', 'PUT']),
    );
  });

  it("each network's Proxmox subnet is created and deleted exactly once, although ippool is killed repeatedly", async () => {
    fake.changes.splice(0);
    const cidrs = await runRealizations(site, 2);
    assert.deepEqual(
      fake.changes.map((change) => change.split(' ')[0]),
      cidrs.flatMap(() => ['POST', 'POST', 'PUT', 'DELETE', 'DELETE', 'PUT']),
    );
  });

  it("if Proxmox refuses to apply a new subnet's SDN configuration, the change fails and leaves no pending vnet behind", async () => {
    fake.intercept = (_, method) => (method === 'PUT' ? new Refusal(403, 'Permission check failed') : undefined);
    assert.deepEqual([(await create())?.status, fake.vnets.size], ['failed', 0]);
  });

  it("if Proxmox fails to apply a new subnet's SDN configuration, ippool names the subnet and the Proxmox task", async () => {
    fake.sdn.outcome = 'no quorum';
    const { status, subnet, reason = '' } = (await create()) ?? {};
    assert.deepEqual([status, subnet], ['half_done', 'z1-10.8.1.0-24']);
    assert.match(reason, /apply SDN again: UPID:\S+ has failed \(no quorum\)/);
  });
});
