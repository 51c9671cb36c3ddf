// Every mix of this release ("new") and release 568267cc ("old"), with real libvirt. The domains run no system.
import { after, before, describe, it } from 'node:test';
import { Site } from './site.ts';
import { assertLifeCycle, folderOf, missingUpgrade, switchTo } from './upgrade.ts';

const RANGE = '10.50.0.100-10.50.0.199';
const RELEASES = ['old', 'new'] as const;
const skip = missingUpgrade();

for (const service of RELEASES) {
  describe(`the ${service} service`, { skip }, () => {
    let site: Site;
    let number = 0;
    before(async () => {
      site = await Site.make();
      await site.serve({ release: folderOf(service) });
      await site.setUp(RANGE);
    });
    after(() => site.stop());

    for (const agent of RELEASES) {
      for (const hook of RELEASES) {
        it(`works with the ${agent} agent and the ${hook} hook`, async () => {
          for (const host of site.hosts) await switchTo(host, { agent, hook });
          await assertLifeCycle(site, ++number);
        });
      }
    }

    it('works with one host of each release', async () => {
      await switchTo(site.hv1, { agent: 'new', hook: 'new' });
      await switchTo(site.hv2, { agent: 'old', hook: 'old' });
      await assertLifeCycle(site, ++number);
    });
  });
}

for (const [first, second] of [RELEASES, RELEASES.toReversed()]) {
  describe(`a cluster whose ${first} node serves hv1, and whose ${second} node serves hv2`, { skip }, () => {
    let site: Site;
    let number = 0;
    before(async () => {
      site = await Site.make();
      // This folder is in RAM. If other tests kept the disk busy for a second, the nodes would refuse requests.
      await site.hv1.machine.start('etcd --data-dir /var/lib/etcd', 'etcd.log');
      // As in an upgrade, the old node is there first.
      for (const release of RELEASES) {
        const flags = `--etcd http://127.0.0.1:2379 --node-id ${release}`;
        await site.serve({ release: folderOf(release), port: release === first ? 8080 : 8081, flags });
      }
      await site.setUp(RANGE, 'http://10.50.0.11:8081');
    });
    after(() => site.stop());

    for (const release of RELEASES) {
      it(`works with the ${release} agent and hook`, async () => {
        for (const host of site.hosts) await switchTo(host, { agent: release, hook: release });
        await assertLifeCycle(site, ++number);
      });
    }
  });
}
