// The host of the service fails, and the other host follows "When a host fails". Both have real systemd and the package. Each test
// continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { sharedPackage } from '../package/shared.ts';
import { cached } from '../support/programs/cache.ts';
import { missingRealHost, RealHost } from './host.ts';
import { define, failure, lease, scriptBelow } from './libvirt.ts';
import { Switch } from './switch.ts';

/** Makes a boot wait for the cable, which the test can plug in only once the host runs. */
const WAIT_FOR_CABLE = `[Service]
ExecStart=sh -c 'touch /run/wants-cable; until busybox ping -c 1 -W 1 10.1.0.1; do sleep 0.2; done'
`;

describe('the hypervisor that survives the host of the service', { skip: missingRealHost() }, () => {
  let lan: Switch;
  let hv1: RealHost;
  let hv2: RealHost;
  const startNewVm = async (host: RealHost, number: number) => {
    await define(host, number, 'bridge', 'br0');
    await host.until(`virsh start --paused vm${number}`);
    return lease(host, number, 'br0');
  };

  before(async () => {
    const shared = { 'ippool.deb': await sharedPackage(), etcd: cached('real-host-etcd') };
    hv1 = await RealHost.make(shared, 'hv1');
    hv2 = await RealHost.make(shared, 'hv2');
    lan = await Switch.make();
    await lan.add(hv1, 1);
    await lan.add(hv2, 2);
    await hv2.run('echo 10.1.0.11 hv1 >> /etc/hosts');
    await hv1.run('mkdir /etc/systemd/system/lan.service.d');
    await hv1.write('/etc/systemd/system/lan.service.d/cable.conf', WAIT_FOR_CABLE);
    for (const host of [hv1, hv2]) {
      await host.run('dpkg --no-triggers --install /srv/ippool.deb; cp /srv/etcd/usr/bin/etcd /usr/bin');
    }
    await hv1.run('ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199; ippool setup server');
    const [join] = /--join \S+/.exec(await hv1.run('ippool host add hv2 --network 10.1.0.0/24'))!;
    await hv2.run(`ippool setup libvirt --bridge br0 ${join}`);
    await define(hv1, 1, 'bridge', 'br0');
    await hv1.run('virsh domrename vm1 web1; virsh start --paused web1');
    assert.equal(await lease(hv1, 1, 'br0'), '10.1.0.100');

    await hv1.run(`systemctl start ippool-backup; virsh dumpxml --inactive web1 > web1.xml
      ${scriptBelow('3. Keep copies on another machine', 'docs/operate/production.md', 'sh')}`);
    await hv2.write('copies', await hv1.run('tar -cz ippool-copies web1.xml | base64'));
    await hv2.run('base64 -d copies | tar -xz');
    // The backup lacks this VM.
    assert.equal(await startNewVm(hv2, 2), '10.1.0.101');
  });
  after(() => Promise.all([hv1?.stop(), hv2?.stop()]).finally(() => lan?.close()));

  it('after the host that runs the service fails, errors on the surviving host advise "setup server --restore"', async () => {
    assert.match(await failure(hv2, scriptBelow('1. Restore the copies')), /still answers/);
    await lan.cutPower(hv1);

    await define(hv2, 3, 'bridge', 'br0');
    assert.match(await failure(hv2, 'virsh start --paused vm3'), /setup server --restore/);
    await hv2.run('virsh undefine vm3');
    assert.match(await failure(hv2, 'ippool host declare-dead hv1'), /ran on hv1.*setup server --restore/);
    assert.match(await failure(hv2, 'ippool why vm2'), /10\.1\.0\.101[^]*Works without the service[^]*Cannot reach/);
    assert.match(await failure(hv2, 'ippool setup server'), /second service[^]*setup server --restore/);
  });

  it("after the server's host fails, one command restores the server on another host, where the failed host's VM starts with its address", async () => {
    const output = await hv2.run(scriptBelow('1. Restore the copies'));
    for (const heading of ['2. Reconnect the other hosts', '3. Declare the failed host dead']) {
      assert.ok(output.includes(`  ${scriptBelow(heading)}\n`), output);
    }
    assert.equal(JSON.parse(await hv2.run('ippool host show hv2 --json')).restored_at, null);
    // Without --force, the test would have to wait until hv1 counts as offline.
    await hv2.run(scriptBelow('libvirt by hand').replace('declare-dead hv1', '$& --force'));
    assert.equal(await lease(hv2, 1, 'br0'), '10.1.0.100');
    assert.equal(await startNewVm(hv2, 3), '10.1.0.102');
    assert.match(await hv2.run(scriptBelow('1. Restore the copies')), /^Nothing to do/);
  });

  it("no address is allocated twice if the server's failed host boots again after the server was restored on another host", async () => {
    await Promise.all([hv1.boot(), hv1.until('test -e /run/wants-cable').then(() => lan.plugIn(hv1))]);

    // The old service would give out 10.1.0.102, which vm3 has.
    assert.match(await failure(hv1, 'ippool allocate --network 10.1.0.0/24 --vm script'), /service_replaced/);
    assert.equal(await startNewVm(hv1, 4), '10.1.0.103');
    assert.equal(await startNewVm(hv2, 5), '10.1.0.104');
    assert.match(await failure(hv1, 'virsh start --paused web1'), /belong to host hv2/);
  });

  it("the manual's recovery steps turn the surviving node of a cluster that has lost its quorum into a single server that starts new VMs", async () => {
    await hv2.run('ippool setup server --cluster');
    await hv1.run(await hv2.run('ippool cluster invite hv1'));
    const recovery = scriptBelow('A cluster without a quorum');
    await hv2.run('systemctl start ippool-backup');
    assert.match(await failure(hv2, recovery), /still has a quorum/);
    await lan.cutPower(hv1);
    await hv2.until('! curl -fk https://127.0.0.1:8080/readyz');

    assert.match(await hv2.run(recovery), /single server[^]*declare-dead hv1/);
    await hv2.run('ippool host declare-dead hv1 --force');
    const address = await startNewVm(hv2, 6);
    assert.match(address, /^10\.1\.0\.1(?!0[0-4])\d\d$/);
    assert.match(await hv2.run(recovery), /^Nothing to do/);
  });
});
