// The host of the service fails, and the other host follows "When a host fails". Both have real systemd and the package.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { sharedPackage } from '../package/shared.ts';
import { pageText } from '../support/page.ts';
import { missingRealHost, RealHost } from './host.ts';
import { joinBridges } from './lan.ts';
import { commandsIn, define, failure, lease } from './libvirt.ts';

describe('the hypervisor that survives the host of the service', { skip: missingRealHost() }, () => {
  let hv1: RealHost;
  let hv2: RealHost;
  before(async () => {
    const shared = { 'ippool.deb': await sharedPackage() };
    hv1 = await RealHost.make(shared, 'hv1');
    hv2 = await RealHost.make(shared, 'hv2');
    await joinBridges(hv1, hv2);
    for (const host of [hv1, hv2]) await host.run('dpkg --no-triggers --install /srv/ippool.deb');
  });
  after(() => Promise.all([hv1?.stop(), hv2?.stop()]));

  it("takes over the service, and starts the failed host's VM with its address", async () => {
    const advice = await hv1.run(
      'ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 --keep-dhcp; ippool setup server',
    );
    const [join] = /--join \S+/.exec(await hv1.run('ippool host add hv2 --network 10.1.0.0/24'))!;
    await hv2.run(`ippool setup libvirt --bridge br0 ${join}`);
    await define(hv1, 1, 'bridge', 'br0');
    await hv1.run(
      'ippool allocate --network 10.1.0.0/24 --vm other; virsh domrename vm1 web1; virsh start --paused web1',
    );
    assert.equal(await lease(hv1, 1, 'br0'), '10.1.0.101');

    const [, backups] = /Copy (\S+) to another machine/.exec(advice) ?? assert.fail(advice);
    const copies = await hv1.run(`systemctl start ippool-backup; virsh dumpxml --inactive web1 > web1.xml
      tar -C /var/lib/ippool -cf ippool-ca.tar tls
      tar -Pcz ${backups} /etc/ippool/admin.token ippool-ca.tar web1.xml | base64`);
    await hv2.write('copies', copies);
    await hv2.run('base64 -d copies | tar -Pxz');
    await hv1.run('ip link set lan0 down; systemctl stop ippool-agent ippool; virsh destroy web1');

    assert.match(await failure(hv2, 'ippool setup server'), /second service[^]*host-failure\.md/);
    const page = pageText('docs/guides/host-failure.md');
    const [byHand = '', move = ''] = page.slice(page.indexOf('## libvirt by hand')).split('### Move the service');
    // Without --force, the test would have to wait until hv1 counts as offline.
    for (const [command = ''] of commandsIn(move + byHand, 'shell'))
      await hv2.run(command.replace('declare-dead hv1', '$& --force'));
    assert.equal(await lease(hv2, 1, 'br0'), '10.1.0.101');
  });
});
