// Real nft, iptables, ufw, and firewalld write the rules, each test in a machine of its own.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import type { Diagnosis } from '../../../src/cli/doctor/diagnosis.ts';
import { compiled } from '../../support/bundle.ts';
import { cached } from '../../support/programs/cache.ts';
import { Machine, missingMachine, quoted } from '../../support/programs/machine.ts';
import { missingProgram } from '../../support/programs/tools.ts';

const skip =
  missingMachine({ 'iptables-nft': 'iptables' }) || missingProgram(() => ['nftables', 'chroot-firewalls'].map(cached));
const IPTABLES = ['iptables-nft', 'iptables-legacy'].flatMap((name) => [name, `${name}-save`, `${name}-restore`]);
const NAT = '--uplink eth0';
const bridgeNetfilter = (value: 0 | 1) => `echo ${value} > /proc/sys/net/bridge/bridge-nf-call-iptables`;

/** The essence of Docker's rules for its default bridge. There is no Docker engine in the tests. */
const dockerRules = (iptables: string) => `${bridgeNetfilter(1)}; ${iptables} -P FORWARD DROP
  ${iptables} -N DOCKER; ${iptables} -N DOCKER-USER; ${iptables} -A FORWARD -j DOCKER-USER
  ${iptables} -A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
  ${iptables} -A FORWARD -o docker0 -j DOCKER; ${iptables} -A FORWARD -i docker0 -j ACCEPT
  ${iptables} -t nat -A POSTROUTING -s 172.17.0.0/16 ! -o docker0 -j MASQUERADE
  ${iptables} -t nat -N DOCKER; ${iptables} -t nat -A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER`;
/** The essence of libvirt's rules for a NAT network; test/libvirt has the real ones. */
const natRules = (iptables: string) => `${iptables} -I INPUT -i br0 -p udp --dport 53 -j ACCEPT
  ${iptables} -I FORWARD -s 10.20.0.0/24 -i br0 -j ACCEPT
  ${iptables} -I FORWARD -d 10.20.0.0/24 -o br0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
  ${iptables} -t nat -A POSTROUTING -s 10.20.0.0/24 ! -d 10.20.0.0/24 -j MASQUERADE`;

let program: Promise<string[]> | undefined;

async function startHost(t: TestContext) {
  const machine = await Machine.make(['nft', ...IPTABLES], ['nftables']);
  t.after(() => machine.stop());
  const run = async (lines: string) => {
    const { code, stdout, stderr } = await machine.run(`set -e; ${lines}`);
    assert.equal(code, 0, `${lines}\n${stdout}${stderr}`);
    return stdout;
  };
  const install = (name: string, command: string) =>
    writeFileSync(join(machine.folder, 'bin', name), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  for (const name of ['ufw', 'firewalld', 'firewall-cmd', 'dbus-daemon']) {
    install(name, `env -u TMPDIR PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot ${machine.folder}/layers/root ${name}`);
  }
  await run(`mount -t sysfs none /sys; mount -t tmpfs none /run; ip link add br0 up type bridge
    ${bridgeNetfilter(0)}; echo 1 > /proc/sys/net/ipv4/ip_forward
    mkdir layers; mount -t tmpfs none layers; cd layers; mkdir upper work root
    mount -t overlay none -o lowerdir=${quoted(cached('chroot-firewalls'))},upperdir=upper,workdir=work root; cd root
    mount -t proc -o ro none proc; mount --rbind /dev dev
    for name in ip{,6}tables{,-restore,-save}; do ln -s xtables-nft-multi usr/sbin/$name; done`);
  const ask = async (flags: string) => {
    program ??= compiled(join(import.meta.dirname, 'check-firewall.ts'));
    return run([process.execPath, ...(await program), flags].join(' '));
  };
  /** Checks the level and the text of all findings. @returns the first remedy */
  const finds = async (pattern: RegExp, flags = '') => {
    const findings: Diagnosis[] = JSON.parse(await ask(flags));
    assert.match(findings.map(({ level, what }) => `${level} ${what}`).join('\n'), pattern);
    return findings[0]?.remedy ?? '';
  };
  return { machine, run, ask, finds };
}

describe("the check of a host's firewall", { skip }, () => {
  for (const iptables of ['iptables-nft', 'iptables-legacy']) {
    it(`doctor names exactly the bridged traffic that Docker's rules drop, with ${iptables}`, async (t) => {
      const { run, finds } = await startHost(t);
      await run(dockerRules(iptables));
      const remedy = await finds(/^problem br0: bridged traffic is dropped.*$/);
      assert.match(remedy, /until the next reboot/);
      await run(bridgeNetfilter(0));
      await finds(/^warning br0: traffic between guests and eth0 is dropped$/, NAT);
      await run(`${bridgeNetfilter(1)}; ${remedy.replace(/.*: iptables/, iptables)}; ${natRules(iptables)}`);
      await finds(
        /^ok br0: its rules allow DNS, bridged traffic, and NAT\. Not checked: IPv6, TCP, and the rules of bridges and single VMs$/,
        NAT,
      );
    });
  }

  it('doctor reports a missing NAT rule after the firewall is flushed, and changes nothing on the host', async (t) => {
    const { run, finds } = await startHost(t);
    await run(
      `nft 'table ip nat { chain out { type nat hook postrouting priority 100; oifname eth0 counter masquerade; }; }'`,
    );
    const state = () => run('nft list ruleset; ip -o link | cut -d: -f2');
    const before = await state();
    await finds(/^ok .*NAT/, NAT);
    assert.equal(await state(), before);
    await run('nft flush ruleset');
    assert.match(await finds(/^problem br0: there is no NAT rule.*$/, NAT), /systemctl restart libvirtd/);
    await run('echo 0 > /proc/sys/net/ipv4/ip_forward');
    await finds(/^problem br0: IP forwarding is off/, NAT);
  });

  it('ippool doctor reports "unknown" if it cannot determine whether the host\'s firewall blocks guests', async (t) => {
    const { run, finds } = await startHost(t);
    const input = (rule: string) =>
      `nft flush ruleset; nft 'table inet own { chain in { type filter hook input priority 0; policy drop; ${rule}; }; }'`;
    await run(input('ether saddr 52:54:00:00:00:01 accept'));
    assert.match(
      await finds(/^unknown .*unless the rules for single guests.*$/),
      /^if guests get no lease.* UDP port 67/,
    );
    await finds(/^problem br0: guests get no lease.*$/, '--offer no');
    await run(input('udp dport 53 accept; ether saddr 52:54:00:00:00:01 accept'));
    await finds(/^ok /, '--offer yes');
    await run(`ip link add br1 type bridge; ${input('iif br1 accept')}`);
    await finds(/^unknown br0: cannot test a copy of the rules/);
  });

  it('ippool doctor reports "unknown" if a firewall rule intercepts its test packets but might let real guest traffic through', async (t) => {
    const { run, finds } = await startHost(t);
    await run(`${bridgeNetfilter(1)}; ${natRules('iptables-nft')}`);
    for (const rule of [
      'PREROUTING -t nat -i br0 -p udp --dport 53 -j REDIRECT',
      'FORWARD -p udp --dport 53 -j REJECT',
      'FORWARD -d 203.0.113.0/24 -j DROP',
    ]) {
      await run(`iptables-nft -I ${rule}`);
      await finds(/^unknown br0: cannot test forwarding.*$/, NAT);
      await run(`iptables-nft -D ${rule}`);
    }
    await run('iptables-nft -I INPUT -p udp --dport 53 -j DROP');
    await finds(/^problem br0: guests have no DNS.*$/, NAT);
    await run('iptables-nft -t nat -I PREROUTING -d 10.20.0.1 -p udp --dport 53 -j DNAT --to 172.17.0.2');
    await finds(/^unknown br0: cannot test DNS.*$/);
  });

  it("doctor prints the rule to add if Proxmox's firewall blocks the guests' DNS queries", async (t) => {
    const { run, finds } = await startHost(t);
    await run(
      'iptables-legacy -N PVEFW-HOST-IN; iptables-legacy -A PVEFW-HOST-IN -j DROP; iptables-legacy -A INPUT -j PVEFW-HOST-IN',
    );
    assert.match(
      await finds(/^problem br0: guests get no lease and no DNS.*$/),
      /"IN DNS\(ACCEPT\) -i br0 -source 10\.20\.0\.0\/24"/,
    );
  });

  it('if ufw blocks guests, doctor prints the commands to allow their traffic, and passes once the commands have run', async (t) => {
    const { run, ask, finds } = await startHost(t);
    await run(`cp layers/root/usr/share/ufw/{iptables/*.rules,ufw.conf} layers/root/etc/ufw
      sed -i /^IPT_SYSCTL/d layers/root/etc/default/ufw
      ufw logging off; ufw deny 53; ufw route deny in on br0; ufw --force enable`);
    await run(await finds(/^problem br0: guests get no lease and no DNS, because ufw blocks ports 67 and 53$/));
    await finds(/^ok /);
    await run((await ask('--port 8080')).replace(/^Open TCP port 8080 .* to every address: /, ''));
    const added = await run('ufw show added');
    assert.match(added, /allow 8080.*deny 53/s, 'the first rule that matches wins');
    assert.deepEqual(added.match(/(?<=^ufw allow ).*/gm)?.sort(), [
      '8080/tcp',
      'in on br0 from 10.20.0.0/24 to any port 53',
      'in on br0 from fd00:20::/64 to any port 53',
      'in on br0 to any port 547 proto udp',
      'in on br0 to any port 67 proto udp',
    ]);
    // A rule against port 53 would leave the test of forwarding undecided.
    await run(`${bridgeNetfilter(1)}; ufw delete deny 53`);
    await run(await finds(/^problem br0: bridged traffic is dropped.*$/));
    await run(natRules('iptables-nft'));
    await finds(/^ok .*NAT/, NAT);
  });

  it('if firewalld blocks guests, doctor prints the commands to allow their traffic, and passes once the commands have run', async (t) => {
    const { machine, run, ask, finds } = await startHost(t);
    await run(`cd layers/root; mkdir -p run/dbus; ln -sfn /run var/run; echo messagebus:x:100:100::/:/bin/false >> etc/passwd
      dbus-daemon --system --fork`);
    await machine.start('firewalld --nofork --nopid --log-target console', 'firewalld.log');
    await machine.until('nft list table inet firewalld && firewall-cmd --state');
    await run('firewall-cmd --add-port=4444/tcp');
    await run(await finds(/^problem br0: guests get no lease and no DNS, because firewalld blocks ports 67 and 53$/));
    await run((await ask('--port 8080')).replace(/^Open TCP port 8080 .* default zone: /, ''));
    const zone = await run('firewall-cmd --permanent --list-all');
    assert.match(zone, /services: dhcp dhcpv6 dhcpv6-client ssh\n +ports: 8080\/tcp\n/);
    assert.deepEqual(zone.match(/(?<=address=")[^"]+(?=" service name="dns")/g)?.sort(), [
      '10.20.0.0/24',
      'fd00:20::/64',
    ]);
    // Like a zone that the site has created, this one now does not forward between its own interfaces.
    await run(`${bridgeNetfilter(1)}; firewall-cmd --remove-forward`);
    await run(await finds(/^problem br0: bridged traffic is dropped.*$/));
    await finds(/^ok /);
    assert.equal(await run('firewall-cmd --list-ports'), '4444/tcp 8080/tcp\n', 'the temporary rule stays');

    // The bridge's zone gets a guest's first request, and the zone of its subnet all later packets.
    await run(`${bridgeNetfilter(0)}; firewall-cmd --permanent --zone=dmz --change-interface=br0
      firewall-cmd --permanent --zone=work --add-source=10.0.0.0/8; firewall-cmd --reload`);
    await run(await finds(/^problem br0: guests get no lease and no DNS.*$/));
    await finds(/^ok /);
  });
});
