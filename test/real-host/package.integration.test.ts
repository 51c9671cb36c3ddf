// The life of the Debian package under real systemd. In each suite, a test continues from the one before.
import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { hostFixture } from '../compatibility/hosts/fixtures.ts';
import { mac } from '../libvirt/checks.ts';
import { sharedPackage } from '../package/shared.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { unwrappedText } from '../support/page.ts';
import { cached } from '../support/programs/cache.ts';
import { previousRelease } from '../support/programs/releases.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { IS_FULL_SIZE, sized } from '../support/size.ts';
import { makeNetworkdDisk } from './guest-disk.ts';
import { missingRealHost, RealHost } from './host.ts';
import { lanFiles, startGuest } from './lan.ts';
import { commandsIn, complaints, define, failure, lease, unitsInUse } from './libvirt.ts';
import { installResolved, nameFindings, resolves } from './resolvers.ts';

const skip = missingRealHost() || (IS_FULL_SIZE && missingProgram(() => cached('real-guest')));
const deb = skip === false ? await sharedPackage() : '';

/** br0 gets its address by DHCP from a router in a namespace, whose link comes up five seconds after the agent. */
const LATE_BRIDGE = String.raw`cd /etc/systemd
  echo 'ip link add router type veth peer name lan0 netns 1; sleep 5; ip address add 10.1.0.1/24 dev router; ip link set router up
    exec dnsmasq -k -C /dev/null -p 0 -F 10.1.0.0,static -G 02:00:00:00:00:05,10.1.0.5 -l /run/router.leases -x /run/router.pid' > /root/router
  printf '[Unit]\nAfter=ippool-agent.service\n[Service]\nExecStart=unshare --net sh /root/router\n[Install]\nWantedBy=multi-user.target\n' > system/router.service
  printf '[NetDev]\nName=br0\nKind=bridge\nMACAddress=02:00:00:00:00:05\n' > network/br0.netdev
  printf '[Match]\nName=br0\n[Network]\nDHCP=ipv4\n' > network/br0.network
  printf '[Match]\nName=lan0\n[Network]\nBridge=br0\n' > network/lan0.network
  systemctl enable --now router systemd-networkd`;

/** At quick size, the guide's guest has only the DHCP client of Debian 13. At full size, it is the whole system. */
const makeGuestDisk = sized(makeNetworkdDisk, () => `${cached('real-guest')}/disk.raw`);

/**
 * An emulated Debian needs about two minutes of CPU time to boot, while its own time limits follow the wall clock. So it gets priority over
 * the other tests. A kernel that schedules by session ignores `renice` between sessions, and has the file `autogroup` instead.
 */
const PREFER_GUEST = `cd /proc/$(cat /run/libvirt/qemu/web1.pid)
  renice --priority -10 $(ls task)
  [ ! -e autogroup ] || echo -10 > autogroup`;

describe('the package on a fresh Debian 13', { skip }, () => {
  let host: RealHost;
  before(async () => {
    host = await RealHost.make({
      'ippool.deb': deb,
      'disk.raw': makeGuestDisk(),
      ...lanFiles(),
      resolvers: cached('real-host-resolvers'),
    });
    await installResolved(host);
    await host.run(`ln -s /srv/ippool.deb ${basename(deb)}
      qemu-img create -f qcow2 -F raw -b /srv/disk.raw /var/lib/libvirt/images/web1.qcow2`);
  });
  after(() => host.stop());

  it("on a fresh Debian 13, the guide's commands produce a guest that responds over IPv4 and IPv6", async () => {
    await failure(host, 'command -v node');
    const commands = commandsIn(unwrappedText('docs/start/first-vm.md'), 'shell');
    assert.deepEqual(commands[3], ['ping -c 1 10.20.0.2']);
    assert.deepEqual(commands.at(-1), ['ping -c 1 fd00:21::2']);
    for (const [command = '', ...expected] of commands) {
      const output = await host.until(command, command.startsWith('ping') ? 10 * LIMIT_MS : 0);
      for (const line of expected) assert.ok(output.includes(line), `${command}\n${output}`);
      if (command.startsWith('apt')) assert.equal(await unitsInUse(host), '');
      if (command.startsWith('virt-install')) await host.run(PREFER_GUEST);
    }
    await host.run('ping -c 1 -W 60 web1');
    assert.equal(await complaints(host), '');
  });

  it('a guest stays reachable when another guest spoofs its address, and ippool reports which two VMs are involved', async () => {
    await startGuest(host, 'clone', mac(9), 'dual');
    await host.until('ping -c 1 10.21.0.2; ping -c 1 10.21.0.3', 5 * LIMIT_MS);
    // The clone answers no ping, so any that reaches it is lost.
    const take =
      'echo 1 > /proc/sys/net/ipv4/icmp_echo_ignore_all; ip address add 10.21.0.2/24 dev eth0; arping -U -c 8 -I eth0 10.21.0.2';
    const pings = await host.run(`echo '${take}' | busybox nc 10.21.0.3 23 &
      for round in {1..20}; do ping -c 1 -W 60 10.21.0.2; sleep 0.5; done; wait`);
    assert.equal(pings.match(/ 0% packet loss/g)?.length, 20);
    const finding = 'VM clone on hv1 used 10.21.0.2, which belongs to VM web1 on hv1. The port filter blocked it';
    for (const command of ['why clone', 'why web1', 'status']) {
      await host.until(`ippool ${command} | grep -F '${finding}'`);
    }
    assert.match(await complaints(host), /^Port filter: dual: VM clone used 10\.21\.0\.2/m);
    await host.run('virsh destroy web1');
  });

  it("setup --filter off removes the port filter's rules, and setup --filter enforce is refused if it would block a running guest", async () => {
    const SETUP = 'ippool setup libvirt --filter';
    await host.run(`${SETUP} off`);
    assert.doesNotMatch(
      await host.run('nft list tables; systemctl show -P CapabilityBoundingSet ippool-agent'),
      /ippool|net_admin/,
    );
    assert.match(await failure(host, `${SETUP} enforce`), /has not watched .*: clone\./);
    await host.run(`${SETUP} report`);
    await host.until(
      `echo 'arping -U -c 2 -I eth0 10.21.0.2' | busybox nc 10.21.0.3 23; ippool why clone | grep 'not blocked'`,
    );
    assert.match(await failure(host, `${SETUP} enforce`), /would block .* VM clone used 10\.21\.0\.2.* --force/);
    assert.match(await host.run(`${SETUP} enforce --force --dry-run`), /Write \/etc\/ippool\/agent\.json/);
    assert.match(await host.run('ippool exemption add clone; ippool exemption list'), /is exempt[^]*clone/);
    await host.until(`${SETUP} enforce`);
    await host.run('ippool exemption delete clone; virsh destroy clone; virsh undefine clone');
  });

  it("the package's systemd units run, and pass systemd's verification", async () => {
    assert.equal(await host.run(`find /etc/systemd/system -type f -name 'ippool*'`), '');
    assert.equal(await host.run('systemd-analyze verify /usr/lib/systemd/system/ippool* 2>&1'), '');
  });

  it('with the Debian package installed, a running VM keeps its address when "setup libvirt --adopt" hands its network to ippool', async () => {
    await define(host, 1, 'network', 'default');
    await host.run('virsh net-start default; virsh net-autostart default; virsh start --paused vm1');
    const ip = await lease(host, 1, 'virbr0');
    await host.until(`virsh net-dhcp-leases default | grep ${mac(1)}`);
    await host.run('ippool setup libvirt --adopt default');
    assert.equal(await lease(host, 1, 'virbr0'), ip);
  });

  it('with the Debian package installed, setup libvirt --bridge gives a guest on that bridge a DHCP lease from the chosen range', async () => {
    await host.run(LATE_BRIDGE);
    await host.until('ip route | grep "default via 10.1.0.1"');
    assert.doesNotMatch(
      await host.run('ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 2>&1'),
      /firewall/i,
    );
    assert.equal(await host.run(`jq -j '.bindings[-1].filter' /etc/ippool/agent.json`), 'report');
    await define(host, 2, 'bridge', 'br0');
    await host.run('virsh start --paused vm2');
    assert.equal(await lease(host, 2, 'br0'), '10.1.0.100');
  });

  it('autostart VMs start after a reboot without a warning, although the bridge gets its address late', async () => {
    await define(host, 3, 'network', 'ippool');
    await host.run('virsh autostart vm2; virsh autostart vm3');
    await host.reboot();
    for (const name of ['vm2', 'vm3']) await host.until(`virsh domstate ${name} | grep running; virsh suspend ${name}`);
    assert.deepEqual([await lease(host, 2, 'br0'), await lease(host, 3, 'ippool0')], ['10.1.0.100', '10.20.0.3']);
    assert.equal(await host.run('journalctl --quiet --boot --priority warning --identifier ippool'), '');
    assert.equal(await complaints(host), '');
    // An earlier step has put another MAC at the address of web1.
    await host.until('ippool status --check --ignore address_conflict');
  });

  it('after a reboot, a host resolves the short name of a VM on its NAT network, and has no search domain on its LAN bridge', async () => {
    await host.until(resolves('vm3', '10.20.0.3'));
    assert.match(await nameFindings(host), /^ok: ippool: this host resolves \w+ to 10\.20\.0\.\d$/m);
    assert.match(await host.run('resolvectl domain br0'), /\(br0\):$/m);
  });

  it('with the Debian package installed, iptables fills in the UDP checksums of DHCP replies on both NAT and LAN bridges', async () => {
    await lease(host, 1, 'virbr0');
    const rules = await host.run('iptables-legacy --table mangle --list POSTROUTING --verbose --numeric');
    for (const bridge of ['ippool0', 'virbr0', 'br0']) {
      assert.match(rules, new RegExp(`^ *[1-9].* CHECKSUM .* ${bridge} `, 'm'));
    }
  });

  it('the Debian package can be removed only after "setup libvirt --undo", and purging it leaves ippool\'s data in place', async () => {
    assert.match(await failure(host, 'apt remove --yes ippool'), /ippool setup libvirt --undo/);
    await host.run('ippool status; virsh destroy vm2; virsh destroy vm3; ippool setup libvirt --undo');
    assert.equal(await unitsInUse(host), '');
    assert.doesNotMatch(await host.run('resolvectl domain'), /vm\.internal/);
    assert.doesNotMatch(await host.run('iptables-legacy --table mangle --list-rules POSTROUTING'), /CHECKSUM/);
    assert.doesNotMatch(await host.run('nft list tables'), /ippool/);
    await host.run('nft add table bridge ippool');
    await host.run(
      'apt purge --yes ippool; test ! -e /usr/lib/ippool; ls /var/lib/ippool/journal-*; virsh start --paused vm1',
    );
    assert.doesNotMatch(await host.run('nft list tables'), /ippool/);
    assert.match(await lease(host, 4, 'virbr0'), /^192\.168\.122\./);
  });
});

/** What a global installation of the previous release leaves in /usr/local. */
const INSTALL_BY_NPM = `mkdir -p /usr/local/lib/node_modules/ippool; cd /usr/local/lib/node_modules/ippool
  cp -a /srv/old/{package.json,config,dist,scripts} .; install -D /srv/old/src/bin.cjs src/bin.cjs; ln -s /srv/old/node_modules .
  ln -s ../lib/node_modules/ippool/src/bin.cjs /usr/local/bin/ippool; ln -s /srv/node /usr/local/bin/node; cd`;
const ADD_BRIDGE = `ip link add br0 up address 02:00:00:00:00:05 type bridge; ip address add 10.1.0.5/24 dev br0
  ip link add uplink up master br0 type veth peer name switch`;
const skipUpgrade = skip || missingProgram(previousRelease);

describe('the package over an npm installation of the previous release', { skip: skipUpgrade }, () => {
  const DAEMONS = 'cat /run/libvirtd.pid /run/libvirt/network/ippool.pid /var/lib/ippool-dnsmasq/bridge-br0/pid';
  let host: RealHost;
  before(async () => {
    host = await RealHost.make({ 'ippool.deb': deb, old: previousRelease(), node: process.execPath });
    await host.run(`${INSTALL_BY_NPM}; ${ADD_BRIDGE}
      ippool setup libvirt --cidr 10.20.0.0/24,fd00:20::/64
      ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 --gateway 10.1.0.1
      cp /usr/local/lib/node_modules/ippool/config/ippool-backup.* /etc/systemd/system
      ln -s /usr/local/lib/node_modules/ippool/config/vm-hook.sh /etc/libvirt/hooks/lxc
      cd /etc/systemd/system; ippool install --systemd > ippool.service; mkdir ippool.service.d
      printf '[Service]\\nExecStart=\\nExecStart=/usr/local/bin/ippool serve --data /var/lib/ippool\\n' > ippool.service.d/own.conf`);
    await define(host, 1, 'network', 'ippool');
    await host.run('virsh start --paused vm1');
  });
  after(() => host.stop());

  it('upgrading an npm installation to the Debian package restarts the server and the agent, but not dnsmasq or libvirt', async () => {
    const daemons = await host.run(DAEMONS);
    assert.match(await host.run('apt install --yes /srv/ippool.deb'), /npm uninstall/);
    for (const unit of ['ippool', 'ippool-agent']) {
      assert.equal(await host.run(`readlink /proc/$(systemctl show -P MainPID ${unit})/exe`), '/usr/lib/ippool/node\n');
    }
    assert.equal(await host.run(DAEMONS), daemons);
    assert.equal(await lease(host, 1, 'ippool0'), '10.20.0.2');
  });

  it('upgrading an npm installation to the Debian package leaves no systemd unit or hook that depends on the npm installation', async () => {
    await host.run('rm -r /usr/local/bin/* /usr/local/lib/node_modules');
    assert.equal(await host.run('find /etc/systemd/system /etc/libvirt/hooks -xtype l'), '');
    await failure(host, `grep -r ^ExecStart=/usr/local /etc/systemd/system`);
    await host.run('cmp /etc/libvirt/hooks/qemu.d/ippool /usr/lib/ippool/config/libvirt/hook.sh');
  });

  it('VMs still start on an upgraded host after the commands in the production checklist have enabled TLS and tokens', async () => {
    const lines = commandsIn(unwrappedText('docs/operate/production.md'), 'sh').flat();
    assert.match(lines.pop() ?? '', /^ippool doctor/);
    await host.run(['echo 127.0.0.1 ippool.example.com >> /etc/hosts', ...lines].join('\n'));
    await define(host, 2, 'bridge', 'br0');
    await host.run('virsh start --paused vm2');
    assert.equal(await lease(host, 2, 'br0'), '10.1.0.100');
    assert.equal(await complaints(host), '');
  });

  it('a package upgrade is refused before unpacking if there is no space for a copy of the data', async () => {
    await host.run('mount -t tmpfs -o size=4k none /var/backups; echo > /var/backups/full');
    assert.match(await failure(host, 'dpkg --install /srv/ippool.deb'), /no room[^]*pre-installation/);
    await host.run('umount /var/backups');
  });

  it('upgrading the Debian package restarts the running server, and does not start an agent that was stopped', async () => {
    const invocation = await host.run('systemctl stop ippool-agent; systemctl show -P InvocationID ippool');
    await host.run('dpkg --install /srv/ippool.deb; systemctl is-active ippool');
    assert.notEqual(await host.run('systemctl show -P InvocationID ippool'), invocation);
    await failure(host, 'systemctl is-active ippool-agent');
  });

  it('removing the Debian package stops all ippool units, and leaves the data in place', async () => {
    await host.run(`virsh destroy vm1; virsh destroy vm2; ippool setup libvirt --undo; systemctl is-active ippool`);
    assert.match(await failure(host, 'apt remove --yes ippool'), /hooks need the package[^]*hooks\/lxc/);
    await host.run('rm /etc/libvirt/hooks/lxc; apt remove --yes ippool; ls /var/lib/ippool/journal-*');
    assert.equal(await host.run(`systemctl list-units --no-legend --state active,activating 'ippool*'`), '');
  });
});

describe('the package over the data and the settings of 0.1.0', { skip: skipUpgrade }, () => {
  let host: RealHost;
  before(async () => {
    const files = {
      old: previousRelease(),
      node: process.execPath,
      '0.1.0.tar.gz': hostFixture('0.1.0', 'libvirt-npm.tar.gz'),
    };
    host = await RealHost.make({ 'ippool.deb': deb, ...files });
    // The previous release stands in for the running service. It keeps its pool in memory, because it would convert the folder.
    await host.run(`${INSTALL_BY_NPM}; ${ADD_BRIDGE}
      tar -xf /srv/0.1.0.tar.gz -C /
      virsh net-define /etc/libvirt/qemu/networks/ippool.xml; virsh net-autostart ippool; virsh net-start ippool
      printf '[Service]\\nEnvironment=IPPOOL_MEMORY=true\\n' > /etc/systemd/system/ippool.service.d/memory.conf
      systemctl daemon-reload; systemctl enable ippool-agent; systemctl enable --now ippool ippool-dnsmasq@br0
      rm /etc/systemd/system/ippool.service.d/memory.conf; systemctl daemon-reload`);
  });
  after(() => host.stop());

  it('upgrading an npm installation to the Debian package fails, and the old version stays up, if there is no space to back up the data', async () => {
    await host.run('mount -t tmpfs -o size=4k none /var/backups; echo > /var/backups/full');
    assert.match(await failure(host, 'apt install --yes /srv/ippool.deb'), /no room for a copy of \/var\/lib\/ippool/);
    assert.equal(
      await host.run('umount /var/backups; readlink /proc/$(systemctl show -P MainPID ippool)/exe'),
      '/srv/node\n',
    );
  });

  it('upgrading an npm installation to the Debian package leaves the data in its old format if backing it up fails', async () => {
    await host.run('touch /var/backups/ippool');
    assert.match(await failure(host, 'dpkg --configure ippool'), /Stop ippool\.service[^]*EEXIST/);
    assert.match(await host.run('rm /var/backups/ippool; head -n 1 /var/lib/ippool/journal-*'), /"v":5/);
  });

  it('upgrading an npm installation to the Debian package starts the service again, and leaves a copy of the data in its old format', async () => {
    await host.run('dpkg --configure ippool; systemctl is-active ippool');
    await host.run(
      'tar -xOf /srv/0.1.0.tar.gz var/lib/ippool/journal-0.jsonl | cmp - /var/backups/ippool/before-*/journal-0.jsonl',
    );
  });

  it("the package's unit takes the place of an unedited one that an earlier release has printed", async () => {
    await host.run('test ! -e /etc/systemd/system/ippool.service; systemctl is-enabled ippool');
  });

  it('after an upgrade, doctor reports the outdated IPv6 and host name settings and the missing checksum rules, and setup libvirt corrects them', async () => {
    await host.run('rm -r /usr/local/bin/* /usr/local/lib/node_modules; systemctl start ippool-agent');
    assert.match(
      await complaints(host),
      /^libvirt: .* ask DHCP for their IPv6 addresses → run: ippool setup libvirt\ndnsmasq: .* host names → run: ippool setup libvirt(?:\nDHCP: .* checksums .* → run: ippool setup libvirt){2}$/,
    );
    await host.run('ippool setup libvirt');
    assert.equal(await complaints(host), '');
    assert.equal(await lease(host, 1, 'ippool0'), '10.20.0.2');
  });
});
