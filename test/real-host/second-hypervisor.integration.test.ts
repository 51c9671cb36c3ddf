// Two hosts with real systemd follow "Add a second hypervisor". Booting them is expensive, so each test continues from the one before.
import assert from 'node:assert/strict';
import { basename, resolve } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { mac } from '../libvirt/checks.ts';
import { sharedPackage } from '../package/shared.ts';
import { LIMIT_MS } from '../support/limit.ts';
import { unwrappedText } from '../support/page.ts';
import { cached } from '../support/programs/cache.ts';
import type { Lan } from '../support/programs/lan.ts';
import { sized } from '../support/size.ts';
import { missingRealHost, RealHost } from './host.ts';
import { buildLan, GUEST_IP, inGuest, lanFiles, onLaptop, startGuest } from './lan.ts';
import { commandsIn, complaints, define, failure, lease, unitsInUse } from './libvirt.ts';
import { nameFindings } from './resolvers.ts';

const INSTALL = 'dpkg --no-triggers --install /srv/ippool.deb 2>&1';
const NEW_VMS = Array.from({ length: sized(4, 20) }, (_, index) => 10 + index);
/** The addresses that ippool gives out after those of {@link NEW_VMS}. */
const laterIp = (index: number) => `10.1.0.${100 + NEW_VMS.length + index}`;
/** Makes the guest's DHCP client renew its lease, and prints what it has logged about that. */
const RENEW = ': > /dhcp.log; killall -USR1 udhcpc; until grep event /dhcp.log; do sleep 1; done';
const AS_NOBODY = 'setpriv --reuid 65534 --regid 65534 --clear-groups env --chdir / HOME=/tmp/nobody';
const EXPIRY = 'openssl s_client -connect hv1:8080 | openssl x509 -noout -enddate | cut -d = -f 2 | date -f - +%s';

/** A data folder that the service must convert. */
const OLD_DATA = resolve('test/compatibility/data/fixture-v1.2.0-7eebf64a/folder.tar.gz');

/** Makes the service and the agent add the offset in /etc/faketimerc to the time. The hosts share the real clock with this machine. */
const FAKE_CLOCK = String.raw`echo +0 > /etc/faketimerc
  for unit in ippool ippool-agent; do
    mkdir /run/systemd/system/$unit.service.d
    printf '[Service]\nEnvironment=LD_PRELOAD=%s FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 FAKETIME_CACHE_DURATION=1\n' \
      /srv/faketime/usr/lib/*/faketime/libfaketimeMT.so.1 > /run/systemd/system/$unit.service.d/clock.conf
  done
  systemctl daemon-reload; systemctl try-restart ippool ippool-agent`;

describe('two hypervisors with the package', { skip: missingRealHost() }, () => {
  let hv1: RealHost;
  let hv2: RealHost;
  let lan: Lan;
  /** What the setups of both hosts have printed for the router. */
  const routerLines = new Set<string>();
  const hostOf = (number: number) => (number % 2 === 0 ? hv1 : hv2);
  before(async () => {
    const deb = await sharedPackage();
    const shared = { 'ippool.deb': deb, faketime: cached('libfaketime'), 'old-data.tar.gz': OLD_DATA, ...lanFiles() };
    hv1 = await RealHost.make(shared, 'hv1');
    hv2 = await RealHost.make(shared, 'hv2');
    for (const host of [hv1, hv2]) await host.run(`ln -s /srv/ippool.deb ${basename(deb)}`);
    lan = await buildLan(hv1, hv2);
  });
  after(() => Promise.all([hv1?.stop(), hv2?.stop()]));

  it('two hypervisors are set up by following the guide exactly, each command in a new shell', async () => {
    let host = hv1;
    let secret = 'SECRET';
    for (const [command = '', ...expected] of commandsIn(unwrappedText('docs/start/second-hypervisor.md'), 'shell')) {
      if (command.startsWith('#')) {
        host = { '# on hv1': hv1, '# on hv2': hv2 }[command] ?? assert.fail(command);
        continue;
      }
      const output = await host.run(command.replace('SECRET', secret));
      if (command.startsWith('ippool host add')) secret = /--join (\S+)/.exec(output)![1]!;
      for (const line of output.match(/^[a-z-]+=\S+$/gm) ?? []) routerLines.add(line);
      for (const line of expected) assert.ok(output.includes(line.replace('SECRET', secret)), `${command}\n${output}`);
    }
    assert.match(await hv1.run('virsh domstate db1'), /^running/);
  });

  async function assertUndisturbed(): Promise<void> {
    const renewal = await hv1.run(inGuest(RENEW));
    assert.ok(renewal.includes(`event renew ip=${GUEST_IP} server=${lan.routerIp}`), renewal);
    assert.equal(await lan.lease('laptop'), lan.laptopIp);
    await lan.run('laptop', `busybox ping -c 1 ${GUEST_IP}`);
    for (const host of [hv1, hv2]) {
      await host.run('ippool status');
      assert.equal(await complaints(host), '');
    }
  }

  /** The router answers each guest first. */
  async function assertServed(): Promise<void> {
    for (const number of NEW_VMS) {
      const host = hostOf(number);
      assert.equal(await lan.routerFirst(host, () => lease(host, number, 'br0')), `10.1.0.${90 + number}`);
    }
  }

  it("on a LAN with a router's DHCP server, new libvirt VMs get addresses from ippool, and existing devices from the router", async () => {
    for (const number of NEW_VMS) {
      await define(hostOf(number), number, 'bridge', 'br0');
      await hostOf(number).run(`virsh start --paused vm${number}`);
    }
    await assertServed();
    await assertUndisturbed();
  });

  it('with the port filter set to enforce, the VMs of two hypervisors still get their leases, and a newly booted guest answers a ping', async () => {
    for (const host of [hv1, hv2]) await host.run('ippool setup libvirt --filter enforce');
    await assertServed();
    await startGuest(hv2, 'web1', mac(30));
    await hv1.until(`ping -c 1 ${laterIp(0)}`, 3 * LIMIT_MS);
    await assertUndisturbed();
  });

  it('a laptop reaches a new guest by its short name once the router has the DNS settings that setup printed', async () => {
    await failure(hv2, onLaptop('getent hosts web1'));
    await hv2.write('/run/lan/names.conf', [...routerLines].join('\n'));
    await lan.stopDhcp();
    await lan.startDhcp('--conf-file=/run/lan/names.conf', '--no-resolv', '--no-hosts', '--stop-dns-rebind');
    assert.match(await hv2.run(onLaptop('busybox ping -c 1 -W 60 web1')), new RegExp(`bytes from ${laterIp(0)}`));
    // hv2 has inherited the setting. Without it, its dnsmasq would ask the router, which would ask back.
    await hv2.run(`echo nameserver ${lan.routerIp} > /etc/resolv.conf`);
    for (const server of ['10.1.0.11', '10.1.0.12']) {
      assert.match(await lan.run('laptop', `dig @${server} typo.vm.example.com`), /NXDOMAIN/);
    }
    assert.match(await nameFindings(hv2), /^ok: br0: this host resolves \w+\.vm\.example\.com to .* search domains$/);
    assert.match(await nameFindings(hv1), /^unknown: br0: .* server=\/vm\.example\.com\/10\.1\.0\.11,/);
    assert.match(
      await failure(hv2, 'ippool setup libvirt --domain other.test'),
      /This token cannot change 10\.1\.0\.0/,
    );
    await hv2.run(': > /etc/resolv.conf; virsh destroy web1; virsh undefine web1');
    for (const number of NEW_VMS) await hostOf(number).run(`virsh 'destroy vm${number}; undefine vm${number}'`);
  });

  it('after the router\'s DHCP server is turned off, "setup libvirt --no-keep-dhcp" makes ippool lease an existing guest the same address', async () => {
    await lan.stopDhcp();
    for (const host of [hv1, hv2]) await host.run('ippool setup libvirt --no-keep-dhcp --filter report');
    const reply = await hv1.run(inGuest('udhcpc -q -n -f -T 20 -i eth0 -s /bin/true 2>&1'));
    assert.ok(reply.includes(`lease of ${GUEST_IP} obtained from 10.1.0.11`), reply);
    for (const host of [hv1, hv2]) assert.equal(await complaints(host), '');
    await hv1.run('virsh destroy db1');
  });

  it("on a hypervisor that runs only the agent, read-only CLI commands use the agent's settings and token, and print a notice about it", async () => {
    assert.match(await hv2.run('ippool status 2>&1'), /\/etc\/ippool\/agent\.json[^]*ippool is ready/);
    assert.doesNotMatch(await hv1.run('ippool status 2>&1'), /agent\.json/);
    assert.match(await failure(hv2, `${AS_NOBODY} ippool why db1`), /Cannot read \/etc\/ippool\/agent\.token/);
  });

  it('on a hypervisor that runs only the agent, "ippool release" fails and suggests a working "ippool login" command', async () => {
    const advice = await failure(hv2, 'ippool release --vm db1');
    const [login] = /ippool login \S+$/m.exec(advice) ?? assert.fail(advice);
    const token = await hv1.run('ippool token create reader --role viewer --quiet');
    const output = await hv2.run(`echo ${token.trim()} | ${AS_NOBODY} ${login}; ${AS_NOBODY} ippool list`);
    assert.ok(output.includes(GUEST_IP), output);
  });

  it('a package upgrade restarts nothing if policy-rc.d forbids it', async () => {
    const invocations = 'systemctl show -P InvocationID ippool ippool-agent';
    const former = await hv1.run(invocations);
    await hv1.write('policy', '#!/bin/sh\nexit 101\n');
    const output = await hv1.run(`install policy /usr/sbin/policy-rc.d; ${INSTALL}; rm /usr/sbin/policy-rc.d`);
    assert.match(output, /policy-rc\.d forbids.*ippool setup upgrade/);
    assert.equal(await hv1.run(invocations), former);
  });

  it('a package upgrade backs up the data before its format changes, even if the service starts in the middle of the upgrade', async () => {
    await hv2.run(`mkdir -p /var/lib/ippool; tar -xf /srv/old-data.tar.gz -C /var/lib/ippool
      dpkg --no-triggers --unpack /srv/ippool.deb`);
    // As before each of the restarts of a service that keeps failing.
    assert.match(await hv2.run('ippool setup copy-data; ippool setup copy-data'), /Copy [^]*Nothing to do/);
    await hv2.run(`rm -r /var/backups/ippool; systemctl start ippool; systemctl stop ippool; dpkg --configure ippool`);
    assert.doesNotMatch(await hv2.run('head -q -n 1 /var/lib/ippool/journal-* | tail -n 1'), /"v":10,/);
    await hv2.run(
      'tar -xOf /srv/old-data.tar.gz ./journal-0.jsonl | cmp - /var/backups/ippool/before-*/journal-0.jsonl',
    );
    assert.doesNotMatch(await hv2.run('systemctl cat ippool'), /ExecStartPre/);
    // The recorded data has a host hv2 of its own.
    await hv2.run('rm -r /var/lib/ippool/*');
  });

  it("dpkg refuses to purge ippool from the server's host while another host uses that server", async () => {
    await hv1.run('virsh undefine db1; ippool setup libvirt --undo');
    assert.match(await failure(hv1, 'dpkg --purge ippool'), /hv2[^]*systemctl stop ippool/);
    await hv1.run('systemctl is-active ippool');
  });

  it("reinstalling the package restores a hypervisor's systemd units", async () => {
    await hv1.run('systemctl stop ippool; dpkg --no-triggers --remove ippool');
    assert.equal(await unitsInUse(hv1), '');
    await hv1.run(INSTALL);
    for (const unit of ['ippool', 'ippool-backup.timer']) {
      await hv1.run(`systemctl is-enabled ${unit}; systemctl is-active ${unit}`);
    }
  });

  it('a hypervisor that used TLS can be set up again after the Debian package is purged and reinstalled', async () => {
    await hv1.run(`systemctl stop ippool; dpkg --no-triggers --purge ippool; ${INSTALL}`);
    assert.equal(await unitsInUse(hv1), '');
    await hv1.run('ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199; ippool setup server');
    await hv1.run('systemctl is-enabled ippool; systemctl is-enabled ippool-backup.timer');
  });

  it('when the clock moves two years ahead, the service renews its TLS certificate, and agents still start new VMs', async () => {
    for (const host of [hv1, hv2]) await host.run(FAKE_CLOCK);
    const expiry = Number(await hv2.run(EXPIRY));
    for (const host of [hv1, hv2]) await host.run('echo +731d > /etc/faketimerc');
    await hv2.until(`test $(${EXPIRY}) -gt ${expiry + 730 * 86_400}`);
    for (const [index, host] of [hv1, hv2].entries()) {
      // An open connection would spare the agent from checking the certificate.
      await host.run('systemctl restart ippool-agent');
      await define(host, index + 1, 'bridge', 'br0');
      await host.run(`virsh start --paused vm${index + 1}`);
      assert.equal(await lease(host, index + 1, 'br0'), laterIp(1 + index));
    }
  });

  it('setup uses a TLS certificate that an operator has already configured in /etc/default/ippool', async () => {
    await hv2.run(String.raw`virsh destroy vm2; ippool setup libvirt --undo; echo +0 > /etc/faketimerc; cd /etc/ippool
      openssl req -x509 -newkey ed25519 -nodes -subj /CN=hv2 -addext subjectAltName=DNS:hv2 -keyout own.key -out own.pem
      chmod a+r own.key; printf 'IPPOOL_HOST=127.0.1.1\nIPPOOL_TLS_CERT=%s\nIPPOOL_TLS_KEY=%s\n' $PWD/own.{pem,key} > /etc/default/ippool
      ippool setup libvirt`);
    assert.match(await hv2.run('ippool status'), /https:\/\/hv2:8080/);
  });
});
