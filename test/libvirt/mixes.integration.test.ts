// Mixes of this release and the last one, with real libvirt. The full size adds the others since 0.4.0, and 0.1.0, the first release with
// agents. The domains run no system.
import { after, before, describe, it } from 'node:test';
import { versionsSince } from '../support/programs/releases.ts';
import { sized } from '../support/size.ts';
import { describeMixes, RANGE } from './mixes.ts';
import { Site } from './site.ts';
import { assertLifeCycle, type Earlier, folderOf, missingUpgrade, switchTo } from './upgrade.ts';

const RECENT = versionsSince('0.4.0').toReversed();

for (const release of sized<Earlier[]>(RECENT.slice(0, 1), [...RECENT, '0.1.0'])) {
  describeMixes(release);

  // With 0.1.0, the log keeps the old format, so the current node works without epochs, unlike a single service of either release.
  describe(
    `a cluster with a current node for hv1, and a node of ${release} for hv2`,
    { skip: missingUpgrade() },
    () => {
      let site: Site;
      before(async () => {
        site = await Site.makeForEarlierAgents();
        // This folder is in RAM. If other tests kept the disk busy for a second, the nodes would refuse requests.
        await site.hv1.machine.start('etcd --data-dir /var/lib/etcd', 'etcd.log');
        const etcd = '--etcd http://127.0.0.1:2379';
        // As in an upgrade, the old node is there first.
        await site.serve({ release: folderOf(release), port: 8081, flags: `${etcd} --node-id old` });
        await site.serve({ flags: `${etcd} --node-id new` });
        await site.setUp(RANGE, 'http://10.50.0.11:8081');
      });
      after(() => site.stop());

      it('a VM keeps its address through a suspend to disk and live migrations when up-to-date agents use a mixed-version ippool cluster', () =>
        assertLifeCycle(site, 1));

      it('a VM keeps its address through a suspend to disk and live migrations when agents of an older version use a mixed-version ippool cluster', async () => {
        for (const host of site.hosts) await switchTo(host, { agent: release, hook: release });
        await assertLifeCycle(site, 2);
      });
    },
  );
}
