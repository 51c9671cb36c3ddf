// Mixes of this release ("new") and release 8ca1b2e1 ("previous"), with real libvirt. The domains run no system.
import { after, before, describe, it } from 'node:test';
import { Site } from './site.ts';
import { assertLifeCycle, folderOf, missingUpgrade, switchTo } from './upgrade.ts';

const RELEASES = ['previous', 'new'] as const;

for (const [service, other] of [RELEASES, RELEASES.toReversed()]) {
  describe(`the ${service} service`, { skip: missingUpgrade() }, () => {
    let site: Site;
    before(async () => {
      site = await Site.make();
      await site.serve({ release: folderOf(service) });
      await site.setUp('10.50.0.100-10.50.0.199');
    });
    after(() => site.stop());

    it(`works with the ${other} agent and hook`, async () => {
      for (const host of site.hosts) await switchTo(host, { agent: other, hook: other });
      await assertLifeCycle(site, 1);
    });

    it('works with an agent of each release, each with the hook of the other release', async () => {
      await switchTo(site.hv1, { agent: other, hook: service });
      await switchTo(site.hv2, { agent: service, hook: other });
      await assertLifeCycle(site, 2);
    });
  });
}
