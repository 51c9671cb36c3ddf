// What goes wrong on real hosts, with ippool laid out as npm installs it. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { mac } from '../libvirt/checks.ts';
import { SOURCE } from '../install/checkout.ts';
import { cached } from '../support/programs/cache.ts';
import { eventually } from '../support/until.ts';
import { missingRealHost, RealHost } from './host.ts';
import { complaints, complaintsIn, define, diagnose, failure, lease, unitsInUse } from './libvirt.ts';
import { installResolved, nameFindings, resolves } from './resolvers.ts';

const FOLDER = '/usr/local/lib/node_modules/ippool';
const NVM = 'PATH=/root/.nvm:$PATH';
const SETUP = 'ippool setup libvirt';

/** Waits until doctor finds the agent running and connected. @returns the findings of that run */
function untilConnected(host: RealHost) {
  const check = async () => {
    const findings = await diagnose(host);
    const agent = findings.filter(({ about }) => about === 'Agent');
    assert.ok(
      agent.some(({ level, what }) => level === 'ok' && what.startsWith('running')),
      JSON.stringify(agent),
    );
    return findings;
  };
  return eventually(check, { everyMs: 2000 });
}

describe('setup and doctor under real systemd', { skip: missingRealHost() }, () => {
  let host: RealHost;
  before(async () => {
    host = await RealHost.make({
      checkout: SOURCE,
      modules: `${SOURCE}/node_modules`,
      node: process.execPath,
      old: cached('nodejs-conda-18'),
      resolvers: cached('real-host-resolvers'),
    });
    await host.run(`mkdir -p .nvm ${FOLDER}; cp /srv/node .nvm; cd /srv/checkout; cp -r --parents dist config package.json scripts src/bin.cjs ${FOLDER}
      mkdir ${FOLDER}/node_modules; mount --bind /srv/modules ${FOLDER}/node_modules; ln -s ${FOLDER}/src/bin.cjs /usr/local/bin/ippool`);
  });
  after(() => host.stop());

  const addStaticHost = (number: number, ip: string) =>
    host.run(`virsh net-update default add ip-dhcp-host '<host mac="${mac(number)}" ip="${ip}"/>' --live --config`);

  const UNRUNNABLE = [
    ['Node.js is only in a home folder', '', /finds no Node\.js/],
    ['Node.js is a link into a home folder', 'ln -s /root/.nvm/node /usr/bin', /finds no Node\.js/],
    ["the system's Node.js is too old", 'ln -sf /srv/old/bin/node /usr/bin', /needs Node\.js .* is 18\./],
    ['only root can read ippool', `ln -sf /srv/node /usr/bin; chmod 750 ${FOLDER}`, /only root can read.*chmod/],
  ] as const;
  for (const [title, command, message] of UNRUNNABLE) {
    it(`"ippool setup" refuses to run, and changes nothing, if ${title}`, async () => {
      await host.run(command);
      assert.match(await failure(host, `${NVM}; ${SETUP}`), message);
      assert.equal(await unitsInUse(host), '');
      await host.run(`test ! -e /etc/ippool; chmod 755 ${FOLDER}`);
    });
  }

  it('setup leaves no restart loop if the service fails to start, and says why it failed', async () => {
    await host.run('echo IPPOOL_HOST=192.0.2.1 IPPOOL_INSECURE_NO_AUTH=true | xargs -n 1 > /etc/default/ippool');
    assert.match(await failure(host, SETUP), /Cannot start ippool\.service.*192\.0\.2\.1/);
    assert.equal(await unitsInUse(host), '/etc/systemd/system/ippool.service\n');
    await host.run(`rm /etc/default/ippool; ${SETUP} --undo`);
    assert.equal(await unitsInUse(host), '');
  });

  it('if another program listens on port 8080, "ippool setup" fails and names the program, but succeeds with --port 8081', async () => {
    await host.run('systemd-run --unit web busybox httpd -f -p 127.0.0.1:8080 -h /mnt');
    await host.until('curl --silent 127.0.0.1:8080');
    await host.run('systemd-run --unit tunnel busybox nc -ll -p 8099 -e true');
    await host.until('ss --listening --tcp --numeric | grep :8099');
    assert.match(await host.run(`${SETUP} --server http://127.0.0.1:8099 || echo "exit $?"`), /exit 3\n$/);
    await host.run('systemctl stop tunnel');
    assert.match(await failure(host, SETUP), /^ippool: Port 8080 belongs to busybox .* --port\n$/);
    await host.until('ippool doctor | grep -E "^problem +Service +another web server answers"');
    assert.match(await failure(host, `${SETUP} --server 127.0.0.1:8081`), /--port 8081/);
    assert.match(await host.run(`${SETUP} --port 8081`), /export IPPOOL_PORT=8081/);
    assert.equal(await complaints(host), '');
    await host.run(`${SETUP} --undo; test ! -e /etc/default/ippool; systemctl stop web`);
    assert.equal(await unitsInUse(host), '');
  });

  it('a running VM keeps its DNS name when setup replaces a manually started server with the systemd service', async () => {
    await host.run('systemd-run --unit trial --slice user ippool serve --memory');
    await host.until('ippool status');
    assert.match(await host.run(SETUP), /started by hand/);
    assert.match(await complaints(host), /^systemd: .*started by hand/);
    await define(host, 1, 'network', 'ippool');
    // The agent may reach the new service before setup has created the network there.
    await host.run('virsh start --paused vm1; systemctl restart trial');
    await host.until('journalctl --unit ippool-agent | grep "does not accept that: No network"');
    await host.run(`systemctl stop trial; ${SETUP}`);
    await host.until('nslookup vm1.vm.internal 10.20.0.1 | grep "Address: 10.20.0.2"');
    await untilConnected(host);
  });

  it('the agent\'s warnings appear in the systemd journal with the priority "warning"', async () => {
    const lines = (await host.run(`journalctl --output cat --priority warning --unit ippool-agent`)).trim().split('\n');
    assert.deepEqual(new Set(lines.map((line) => JSON.parse(line).level)), new Set([40]));
  });

  const FAULTS = [
    ['echo "# older" >> /etc/systemd/system/ippool.service', /^systemd: .*ippool\.service is outdated/, SETUP],
    ['systemctl disable ippool-agent', /^systemd: ippool-agent\.service does not start at boot/, SETUP],
    ['rm /usr/bin/node', /^systemd: ippool\.service cannot start again: .* no Node\.js/, 'ln -s /srv/node /usr/bin'],
    [
      'iptables-legacy --table mangle --flush POSTROUTING',
      /^DHCP: .*checksums.* → systemctl restart ippool-checksum@ippool0/,
      'systemctl restart ippool-checksum@ippool0',
    ],
    [
      'iptables --insert INPUT --protocol udp --dport 67 --jump DROP',
      /^DHCP: .*guests get no lease.* → .*UDP port 67.*$/,
      'iptables --delete INPUT 1',
    ],
  ] as const;
  for (const [fault, complaint, repair] of FAULTS) {
    it(`"ippool doctor" explains the problem on a host that was broken with the command: ${fault}`, async () => {
      await host.run(fault);
      assert.match(await complaints(host, NVM), complaint);
      await host.run(repair);
      assert.equal(complaintsIn(await untilConnected(host)), '');
    });
  }

  it('doctor shows the address that DHCP offers a guest, and leaves no test interface behind', async () => {
    assert.match((await host.attempt('ippool doctor')).stdout, /^ok +DHCP +ippool0: .* is offered 10\.20\.0\.2$/m);
    assert.equal(await host.run('ip link show type veth'), '');
  });

  it('the agent does not restart a libvirtd that was stopped, and reconnects when libvirtd is started again', async () => {
    await host.run('systemctl stop libvirtd');
    await host.until('journalctl --unit ippool-agent | grep "libvirt has been stopped"');
    await failure(host, 'systemctl is-active libvirtd');
    await host.run('systemctl start libvirtd');
    await untilConnected(host);
  });

  it("setup adds its rules to dnsmasq's AppArmor profile, unless the parser refuses the result", async () => {
    const local = '/etc/apparmor.d/local/usr.sbin.dnsmasq';
    await host.run(`echo nonsense > ${local}`);
    assert.match(await failure(host, SETUP), /apparmor_parser .* failed/);
    assert.equal(await host.run(`cat ${local}; echo '/opt/own r,' > ${local}`), 'nonsense\n');
    // A test cannot load a profile, so it only pretends that the kernel enforces one.
    await host.run(`mount -t tmpfs none /sys/kernel; mkdir -p /sys/kernel/security/apparmor
      echo 'dnsmasq (enforce)' > /sys/kernel/security/apparmor/profiles`);
    assert.match(await complaints(host), /^AppArmor: .* → run: ippool setup libvirt$/);
    const profile = await host.run(
      `umount /sys/kernel; ${SETUP}; apparmor_parser --preprocess /etc/apparmor.d/usr.sbin.dnsmasq`,
    );
    for (const rule of ['/var/lib/ippool-dnsmasq/** r,', '/var/lib/ippool-dnsmasq/*/{pid,leases} rw,', '/opt/own r,']) {
      assert.ok(profile.includes(rule), rule);
    }
  });

  it('with SELinux enforcing, "ippool setup" warns about the required policy changes, and runs restorecon on its libvirt hooks', async () => {
    // The real restorecon does nothing on a kernel without SELinux.
    await host.run(`printf '#!/bin/sh\\nls -d "$@" > /run/labeled' > /usr/sbin/restorecon; chmod +x /usr/sbin/restorecon
      rm /etc/libvirt/hooks/network.d/ippool`);
    const output =
      await host.run(`unshare --mount sh -ec 'mount -t tmpfs none /sys/fs; mkdir -p /sys/fs/selinux/booleans
      cd /sys/fs/selinux; echo 1 > enforce; echo 0 0 > booleans/virt_hooks_unconfined; ${SETUP} 2>&1'`);
    assert.match(output, /^Warning: .*dnsmasq needs a label.*dnsmasq_etc_t.*\n.*virt_hooks_unconfined on\n.*Install /);
    assert.match(
      await host.run('rm /usr/sbin/restorecon; cat /run/labeled'),
      /hooks\n.*network\.d\/ippool\n.*qemu\.d\/ippool/s,
    );
  });

  it("ippool gives the address in a libvirt static DHCP entry to the VM with that entry's MAC, even if another VM starts first", async () => {
    await host.run(`virsh net-start default; virsh net-autostart default; ${SETUP} --adopt default`);
    await addStaticHost(3, '192.168.122.2');
    for (const number of [2, 3]) await define(host, number, 'network', 'default');
    await host.run('virsh start --paused vm2; virsh start --paused vm3');
    assert.equal(await lease(host, 3, 'virbr0'), '192.168.122.2');
    assert.equal(await complaints(host), '');
  });

  it("setup --undo restores libvirt's DHCP range, preserves a static DHCP entry, and removes ippool's AppArmor rules", async () => {
    await addStaticHost(4, '192.168.122.44');
    await host.run(`virsh destroy vm1; ${SETUP} --undo`);
    assert.equal(await lease(host, 4, 'virbr0'), '192.168.122.44');
    assert.match(await lease(host, 5, 'virbr0'), /^192\.168\.122\./);
    assert.equal(await host.run('cat /etc/apparmor.d/local/usr.sbin.dnsmasq'), '/opt/own r,\n');
  });

  it('on a host without systemd-resolved, setup recommends libnss-libvirt, and installing it makes VM names resolve', async () => {
    assert.match(await host.run(SETUP), /systemd-resolved is not running.* libnss-libvirt/);
    await define(host, 6, 'network', 'ippool');
    await host.run('virsh start --paused vm6');
    assert.equal(await lease(host, 6, 'ippool0'), '10.20.0.2');
    assert.match(await nameFindings(host), /^unknown: ippool: .* not resolve vm6\.vm\.internal .* libvirt_guest/);
    assert.equal(await complaints(host), '');
    await host.run(`cp -a /srv/resolvers/usr/lib/*-linux-gnu /usr/lib
      sed -i.former '/^hosts:/s/files/& libvirt_guest/' /etc/nsswitch.conf`);
    await host.until(resolves('vm6', '10.20.0.2'));
    assert.equal(await nameFindings(host), 'ok: ippool: this host resolves vm6 to 10.20.0.2');
    await host.run('mv /etc/nsswitch.conf.former /etc/nsswitch.conf');
  });

  it('"ippool setup" makes systemd-resolved resolve VM names in a NAT network, without a forwarding loop for unknown names', async () => {
    await installResolved(host);
    assert.match(await nameFindings(host), /^unknown: .* → run: ippool setup libvirt$/);
    assert.match(await host.run(SETUP), /^1\. Tell systemd-resolved/);
    await host.run(resolves('vm6', '10.20.0.2'));
    await host.run(`systemctl restart systemd-resolved; ${resolves('vm6.vm.internal', '10.20.0.2')}`);
    assert.match(await host.run('resolvectl default-route ippool0'), /: no$/m);
    for (const query of ['typo.vm.internal', '-x 10.20.0.77']) assert.match(await host.run(`dig ${query}`), /NXDOMAIN/);
    assert.match(await host.run(SETUP), /^Nothing to do/);
  });

  it("a host's DNS search domain changes with setup --domain, but not when the network's domain is edited in the service", async () => {
    await host.run(`ippool network update ippool --domain example.com; ${SETUP}`);
    assert.match(await host.run('resolvectl domain ippool0'), /: vm\.internal$/m);
    await host.run(`${SETUP} --domain lab.test --dedicated-domain`);
    assert.match(await host.run('resolvectl domain ippool0'), /: lab\.test$/m);
    await host.until(resolves('vm6', '10.20.0.2'));
    assert.doesNotMatch(await host.run('virsh net-dumpxml ippool'), /vm\.internal/);
    await host.run(`${SETUP} --no-dedicated-domain`);
    assert.doesNotMatch(await host.run('resolvectl domain'), /lab\.test/);
  });

  it('a host resolves VM names in an adopted libvirt network once the user runs the command that doctor suggests', async () => {
    await host.run(`virsh destroy vm6; ${SETUP} --adopt default --domain old.test`);
    assert.doesNotMatch(await host.run('resolvectl domain'), /old\.test/);
    const findings = await nameFindings(host);
    const [, advice = ''] = /^ok: default: .* → if old\.test .* run: (.*)/m.exec(findings) ?? assert.fail(findings);
    await host.run(advice);
    await host.until(resolves('vm3', '192.168.122.2'));
    assert.match(await host.run('dig typo.old.test'), /NXDOMAIN/);
    await host.run(`${SETUP} --undo --adopt default`);
    assert.doesNotMatch(await host.run('resolvectl domain; ls /etc/ippool'), /old\.test|resolved/);
  });
});
