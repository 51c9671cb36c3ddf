// Mixes of this release and the previous one, with real libvirt. The domains run no system. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { IS_FULL_SIZE } from '../support/size.ts';
import { Site } from './site.ts';
import { assertLifeCycle, folderOf, installHooks, missingUpgrade, switchTo } from './upgrade.ts';

const RANGE = '10.50.0.100-10.50.0.199';

// A hook talks only to its agent, and an agent only to the service, so it is enough to have each mixed pair once. That pair is on hv1,
// where most of a life cycle takes place. The service also combines the agents at both ends of a migration.
describe('the previous release and the current one', { skip: missingUpgrade() }, () => {
  let site: Site;
  before(async () => {
    site = await Site.makeWithoutKeepDhcp();
    await site.serve({ release: folderOf('previous') });
    await site.setUp(RANGE);
  });
  after(() => site.stop());

  it('a VM keeps its address through a suspend to disk and live migrations when the service runs an older version than the agents', async () => {
    assert.equal(await site.hv1.run('jq -r .bindings[].filter /etc/ippool/agent.json'), 'report\n');
    await assertLifeCycle(site, 1);
  });

  describe('after hv2 has gone back', () => {
    before(() => switchTo(site.hv2, { agent: 'previous', hook: 'previous' }));

    if (IS_FULL_SIZE) {
      it("a VM keeps its address through live migrations between two hosts when the service and one host's agent run an older version", () =>
        assertLifeCycle(site, 2));
    }

    it('a VM keeps its address through live migrations when the service and one of two agents have been upgraded, but the hook scripts have not', async () => {
      await site.stopService();
      await site.serve();
      await installHooks(site.hv1, 'previous');
      await assertLifeCycle(site, 3);
    });

    it("a VM keeps its address through live migrations when the service and one host's hook script have been upgraded, but the agents have not", async () => {
      await switchTo(site.hv1, { agent: 'previous', hook: 'new' });
      await assertLifeCycle(site, 4);
    });
  });
});

describe(
  'a cluster with a current node for hv1, and one of the previous release for hv2',
  { skip: missingUpgrade() },
  () => {
    let site: Site;
    before(async () => {
      site = await Site.makeWithoutKeepDhcp();
      // This folder is in RAM. If other tests kept the disk busy for a second, the nodes would refuse requests.
      await site.hv1.machine.start('etcd --data-dir /var/lib/etcd', 'etcd.log');
      const etcd = '--etcd http://127.0.0.1:2379';
      // As in an upgrade, the old node is there first.
      await site.serve({ release: folderOf('previous'), port: 8081, flags: `${etcd} --node-id old` });
      await site.serve({ flags: `${etcd} --node-id new` });
      await site.setUp(RANGE, 'http://10.50.0.11:8081');
    });
    after(() => site.stop());

    it('a VM keeps its address through a suspend to disk and live migrations when up-to-date agents use a mixed-version ippool cluster', () =>
      assertLifeCycle(site, 1));

    it('a VM keeps its address through a suspend to disk and live migrations when agents of an older version use a mixed-version ippool cluster', async () => {
      for (const host of site.hosts) await switchTo(host, { agent: 'previous', hook: 'previous' });
      await assertLifeCycle(site, 2);
    });
  },
);
