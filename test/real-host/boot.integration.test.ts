// How the units start under real systemd. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { mac } from '../libvirt/checks.ts';
import { sharedPackage } from '../package/shared.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { missingRealHost, RealHost } from './host.ts';
import { lanFiles, startGuest } from './lan.ts';
import { complaints, failure } from './libvirt.ts';

const DATA = '/var/lib/private/ippool';
/** The bridge always has an address in another subnet, so dnsmasq needs port 53 as soon as it starts. */
const BRIDGE = 'ip link add br0 up address 02:00:00:00:00:01 type bridge; ip address add 192.0.2.1/24 dev br0';
const ADDRESS = 'ip address add 10.1.0.11/24 dev br0';
const RIVAL = 'dnsmasq --conf-file=/dev/null --no-resolv --pid-file=/run/rival.pid';

/** Frees port 53, and gives br0 its address, only when the guest runs and dnsmasq has failed more often than systemd allows by default. */
const LATE_PARTS = `until [ -e /run/libvirt/qemu/web1.pid ] && [ $(systemctl show -P NRestarts ippool-dnsmasq@br0) -gt 5 ]; do sleep 1; done
  kill $(cat /run/rival.pid)
  until systemctl is-active --quiet ippool-dnsmasq@br0; do sleep 1; done
  ${ADDRESS}`;

const UNITS = {
  'slow-disk': '[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=sleep 15',
  early: `[Unit]\nBefore=ippool-agent.service\n[Service]\nType=forking\nExecStart=sh -ec '${BRIDGE}; ${RIVAL}'`,
  late: '[Service]\nExecStart=sh /root/late-parts',
};

describe('the start of the units on a real host', { skip: missingRealHost() }, () => {
  let host: RealHost;
  before(async () => {
    host = await RealHost.make({ 'ippool.deb': await sharedPackage(), ...lanFiles() });
    await host.run(`${BRIDGE}; ${ADDRESS}; mkdir -p /disk ${DATA}; chmod 700 /var/lib/private; mount --bind /disk ${DATA}
      dpkg --no-triggers --install /srv/ippool.deb
      ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 --gateway 10.1.0.11 --keep-dhcp`);
  });
  after(() => host.stop());

  it("after a power cut, an autostart guest answers although the data disk, port 53, and the bridge's address are all late", async () => {
    await host.write('late-parts', LATE_PARTS);
    for (const [name, text] of Object.entries(UNITS)) await host.write(`/etc/systemd/system/${name}.service`, text);
    await host.run(`echo /disk ${DATA} none bind,nofail,x-systemd.requires=slow-disk.service >> /etc/fstab
      systemctl add-wants multi-user.target early late
      ippool allocate --network br0 --vm printer`);
    await startGuest(host, 'web1', mac(1));
    await host.run('virsh autostart web1');

    await host.kill();
    await host.boot();

    await host.until('ping -c 1 10.1.0.101', 3 * LIMIT_MS);
    await host.run('virsh suspend web1');
    assert.match(await host.run('nslookup -type=A web1 10.1.0.11'), /10\.1\.0\.101/);
    assert.match(await host.run('ippool show printer'), /10\.1\.0\.100/);
    assert.match(
      await host.run('journalctl --boot --priority warning --unit ippool-agent'),
      /starts without DHCP.* from the router.* dnsmasq is not running/,
    );
    await host.until('ippool status --check --ignore disk_space');
  });

  it('the rules for DNS queries come back when a firewall removes all tables, and leave with dnsmasq', async () => {
    const list = 'nft list table inet ippool-dns-br0';
    const watchers = '$(pgrep --count --full "^nft monitor")';
    await host.run('systemctl reload ippool-dnsmasq@br0');
    for (const line of ['systemctl restart nftables', 'systemctl stop nftables', 'nft flush ruleset']) {
      await host.until(`[ ${watchers} = 1 ]`);
      await host.run(line);
      await host.until(list);
    }

    await host.run(`systemctl stop ippool-dnsmasq@br0; [ ${watchers} = 0 ]; if ${list}; then false; fi
      systemctl start ippool-dnsmasq@br0`);
  });

  it('doctor quotes why dnsmasq cannot start', async () => {
    await host.run(
      `systemctl stop ippool-dnsmasq@br0; ${RIVAL}; ! systemctl start ippool-dnsmasq@br0; journalctl --sync`,
    );
    assert.match(await failure(host, 'ippool doctor'), /It has logged: .*Address already in use/);
    await host.run('kill $(cat /run/rival.pid)');
    await host.until('systemctl is-active ippool-dnsmasq@br0');
  });

  it('if the pid file of dnsmasq is deleted, the check advises a restart, and setup performs it', async () => {
    await host.run('rm /var/lib/ippool-dnsmasq/bridge-br0/pid');
    const findings = await complaints(host);
    assert.match(findings, /^dnsmasq: .*pid.* restart/m);
    assert.doesNotMatch(findings, /has port/);

    assert.match(await host.run('ippool setup libvirt'), /Restart ippool-dnsmasq@br0/);
    await host.until('ippool status --check --ignore disk_space');
  });

  it('setup refuses a disk on /var/lib/ippool, and succeeds after the disk is mounted where it says', async () => {
    await host.run(`ippool allocate --network br0 --vm scanner --ip 10.1.0.150
      systemctl stop ippool; umount ${DATA}; rmdir ${DATA}; rm /var/lib/ippool
      mount --mkdir --bind /disk /var/lib/ippool`);
    assert.match(
      await failure(host, 'ippool setup libvirt'),
      /create \/var\/lib\/private\/ippool, mount the disk there, and update \/etc\/fstab$/m,
    );

    await host.run(`umount /var/lib/ippool; rmdir /var/lib/ippool; mount --mkdir --bind /disk ${DATA}
      ippool setup libvirt`);
    assert.match(await host.run('ippool show scanner'), /10\.1\.0\.150/);
  });

  it('a service from setup libvirt does not begin with an empty folder, until setup libvirt tells it to', async () => {
    const refusal =
      /\/var\/lib\/private\/ippool contains no ippool data.* mount it.* --start-empty to ippool setup libvirt/;
    await failure(host, 'systemctl stop ippool; rm -r /disk/*; systemctl start ippool');
    assert.equal(await host.run('systemctl show -P ExecMainStatus ippool; ls /disk'), '78\n');
    assert.match(await host.run('systemctl is-failed ippool; journalctl --sync; journalctl --unit ippool'), refusal);
    assert.match(await failure(host, 'ippool setup libvirt'), refusal);

    assert.match(await host.run('ippool setup libvirt --start-empty'), /Stop ippool-agent[^]*Start ippool-agent/);
    await host.until('ippool show web1 | grep 10.1.0.101');

    // The flag counts for one start.
    await failure(host, 'systemctl stop ippool; mkdir saved; mv /disk/* saved; systemctl start ippool');
    await host.run('mv saved/* /disk; systemctl start ippool');
  });

  it('setup restarts the service however often it has been started recently', async () => {
    await host.run(`mkdir -p /run/systemd/system/ippool.service.d
      printf '[Unit]\\nStartLimitIntervalSec=1h\\nStartLimitBurst=1\\n' > /run/systemd/system/ippool.service.d/limit.conf
      systemctl daemon-reload; systemctl reset-failed ippool; systemctl restart ippool`);
    assert.match(await host.run('ippool setup server'), /restart ippool\.service/);
    assert.equal(await host.run('systemctl is-active ippool'), 'active\n');
  });

  it('the check accepts an old backup while the timer may still make up for the days that the host was off', async () => {
    await host.run(`cd /var/lib/ippool-backups
      for name in *; do mv $name \${name/$(date -u +%Y)/2020}; done`);
    assert.match(await failure(host, 'ippool doctor --backups /var/lib/ippool-backups'), /the newest \d+ days old/);
    await host.run('ippool status --check --ignore disk_space');

    const twoHoursLater = 'unshare --time --monotonic 7200 --fork';
    assert.match(await failure(host, `${twoHoursLater} ippool status --check`), /^warning backup: .* days old/m);
  });

  it('doctor names a disabled service that has not started, and setup enables one that the user has started', async () => {
    // Without this entry, the service is the user's own.
    await host.run(`sed -i 's/"has_service": true/"has_service": false/' /etc/ippool/setup.json
      systemctl reset-failed; systemctl disable --now ippool`);
    assert.match(await complaints(host), /^systemd: ippool\.service is disabled.* run: systemctl enable --now ippool/m);

    await host.run('systemctl start ippool; ippool setup libvirt; systemctl is-enabled ippool');
  });

  it('if libvirt is stopped, doctor advises starting only the kind of daemon that the host has enabled', async () => {
    await host.run(`systemctl stop 'libvirtd*'`);
    assert.match(await complaints(host), /^libvirt: .* → systemctl start libvirtd$/m);

    // Debian packages no modular daemons.
    await host.write(
      '/etc/systemd/system/virtqemud.service',
      '[Service]\nExecStart=true\n[Install]\nWantedBy=multi-user.target',
    );
    await host.run('systemctl enable virtqemud');
    assert.match(await complaints(host), /^libvirt: .* → systemctl start virtqemud virtnetworkd$/m);
  });
});
