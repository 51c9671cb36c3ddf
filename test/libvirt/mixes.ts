import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { IS_FULL_SIZE } from '../support/size.ts';
import { Site } from './site.ts';
import { assertLifeCycle, EARLIER, type Earlier, folderOf, installHooks, missingUpgrade, switchTo } from './upgrade.ts';

export const RANGE = '10.50.0.100-10.50.0.199';

/**
 * Tests the mixes of an earlier release and the current one. Each test continues from the one before.
 *
 * A hook talks only to its agent, and an agent only to the service, so it is enough to have each mixed pair once. That pair is on hv1,
 * where most of a life cycle takes place. The service also combines the agents at both ends of a migration.
 */
export function describeMixes(release: Earlier): void {
  describe(`release ${EARLIER[release]} and the current one`, { skip: missingUpgrade() }, () => {
    let site: Site;
    before(async () => {
      site = await Site.makeForEarlierAgents();
      await site.serve({ release: folderOf(release) });
      await site.setUp(RANGE);
    });
    after(() => site.stop());

    it('a VM keeps its address through a suspend to disk and live migrations when the service runs an older version than the agents', async () => {
      assert.equal(await site.hv1.run('jq -r .bindings[].filter /etc/ippool/agent.json'), 'report\n');
      await assertLifeCycle(site, 1);
    });

    describe('after hv2 has gone back', () => {
      before(() => switchTo(site.hv2, { agent: release, hook: release }));

      if (IS_FULL_SIZE) {
        it("a VM keeps its address through live migrations between two hosts when the service and one host's agent run an older version", () =>
          assertLifeCycle(site, 2));
      }

      it('a VM keeps its address through live migrations when the service and one of two agents have been upgraded, but the hook scripts have not', async () => {
        await site.stopService();
        await site.serve();
        await installHooks(site.hv1, release);
        await assertLifeCycle(site, 3);
      });

      it("a VM keeps its address through live migrations when the service and one host's hook script have been upgraded, but the agents have not", async () => {
        await switchTo(site.hv1, { agent: release, hook: 'new' });
        await assertLifeCycle(site, 4);
      });
    });
  });
}
