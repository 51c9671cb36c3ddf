// The manual's cron lines on a site with two real hosts, of which hv2 has no login. Each test continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { mac } from '../libvirt/checks.ts';
import { sharedPackage } from '../package/shared.ts';
import { unwrappedText } from '../support/page.ts';
import type { Lan } from '../support/programs/lan.ts';
import { missingRealHost, RealHost } from './host.ts';
import { joinBridges } from './lan.ts';
import { complaints, define, failure, lease, scriptBelow } from './libvirt.ts';
import { nameFindings } from './resolvers.ts';

const [MAIL = ''] = unwrappedText('docs/operate/monitoring.md').match(/(?<=^0 \* \* \* \* root ).*/gm) ?? [];
const CHANGES = 'docs/guides/changed-addresses.md';
/** Waits for an agent, which takes up to a minute to notice some faults. The firewall's probes are most of a check's CPU time. */
const FAILS = '! ippool status --check --ignore firewall';
const SILENT = { code: 0, stdout: '', stderr: '' };

/** Runs a line with the shell and the environment of cron. */
async function cron(host: RealHost, line = MAIL, variables = '') {
  await host.write('cron-line', line);
  return host.attempt(`env -i HOME=/root PATH=/usr/bin:/bin ${variables} sh cron-line`);
}

/** Asserts that the check prints a text. Returns its exit code and all of its output. */
async function alarm(host: RealHost, text: string): Promise<string> {
  const { code, stdout, stderr } = await cron(host);
  assert.ok((stdout + stderr).includes(text), `${code} ${stdout}${stderr}`);
  return `${code} ${stdout}${stderr}`;
}

describe('two hosts with the cron line', { skip: missingRealHost() }, () => {
  let hv1: RealHost;
  let hv2: RealHost;
  let lan: Lan;
  before(async () => {
    const shared = { 'ippool.deb': await sharedPackage() };
    hv1 = await RealHost.make(shared, 'hv1');
    hv2 = await RealHost.make(shared, 'hv2');
    for (const host of [hv1, hv2]) await host.run('dpkg --no-triggers --install /srv/ippool.deb');
    await hv1.run('ippool setup libvirt; ippool setup server');
  });
  after(() => Promise.all([hv1?.stop(), hv2?.stop()]));

  it('a check that begins while the host boots is silent', async () => {
    await hv1.write(
      '/etc/systemd/system/early.service',
      `[Unit]\nBefore=ippool.service ippool-agent.service\n[Install]\nWantedBy=multi-user.target
      [Service]\nUser=root\nStandardOutput=file:/run/early\nExecStart=sh -c 'ippool status --check 2>&1; echo exit $$?'`,
    );
    await hv1.run('systemctl enable early');
    await hv1.reboot();
    assert.equal(await hv1.until('grep -q exit /run/early; cat /run/early'), 'exit 0\n');
  });

  it("the check is silent on both hosts, and also with a viewer's token on the joined host", async () => {
    lan = await joinBridges(hv1, hv2);
    await hv1.run(`ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 --keep-dhcp --no-sweep \\
      --domain vm.example.com --dedicated-domain`);
    const line = await hv1.run('ippool host add hv2 --network 10.1.0.0/24');
    await hv2.run(`${/ippool setup .*/.exec(line)?.[0]} --no-sweep`);
    await hv1.run(`ippool allocate -n 10.1.0.0/24 --vm printer --hostname printer`);
    await define(hv2, 1, 'bridge', 'br0');
    await hv2.run('virsh start --paused vm1');
    assert.equal(await lease(hv2, 1, 'br0'), '10.1.0.101');

    const token = (await hv1.run('ippool token create cron --role viewer --quiet')).trim();
    assert.deepEqual(await cron(hv1), SILENT);
    assert.deepEqual(await cron(hv2), SILENT);
    assert.deepEqual(await cron(hv2, MAIL, `IPPOOL_TOKEN=${token}`), SILENT);
    assert.match(await hv2.run(`IPPOOL_TOKEN=${token} ippool status 2>&1`), /^Using https:[^]*Nothing needs attention/);
  });

  it('the check reports a hook that libvirt cannot run, but accepts an edited or renamed one', async () => {
    const [qemu, network] = ['qemu', 'network'].map((driver) => `/etc/libvirt/hooks/${driver}.d/ippool`);
    await hv2.run(`cp -p ${qemu} hook; chmod -x ${qemu}; rm ${network}`);
    assert.match(
      await alarm(hv2, 'ippool setup libvirt'),
      /^1 error hooks: .*qemu\.d.*\n.*\nerror hooks: .*network\.d/,
    );
    assert.deepEqual(await cron(hv2, `${MAIL} --ignore hooks`), SILENT);
    await hv2.run(`chmod 700 ${qemu}; echo '# edited' >> ${qemu}; cp -p hook ${network}-renamed`);
    assert.deepEqual(await cron(hv2), SILENT);
    await hv2.run(`cp -p hook ${qemu}; mv ${network}-renamed ${network}`);
  });

  it("the check reports a firewall that drops the guests' DHCP or DNS, but not one that lets both pass", async () => {
    const input = (rule: string) =>
      hv2.run(`nft 'table inet own { chain in { type filter hook input priority 0; }; }; flush table inet own'
        nft 'add rule inet own in iifname br0 ${rule}'`);
    await input('udp dport 67 drop');
    assert.match(await alarm(hv2, 'UDP port 67'), /^1 error firewall: .* guests get no lease.*\n.*\n$/);
    await input('udp dport 53 drop');
    assert.match(await alarm(hv2, 'port 53'), /^1 error firewall: .* guests have no DNS.*\n.*\n$/);
    await input('udp dport != { 53, 67 } drop');
    assert.deepEqual(await cron(hv2), SILENT);
    await hv2.run('nft delete table inet own');
  });

  it("the check reports libvirt's own DHCP range, and IP forwarding that is off under a NAT network", async () => {
    const range = (verb: string) =>
      `virsh net-update ippool ${verb} ip-dhcp-range '<range start="10.20.0.200" end="10.20.0.210"/>' --config`;
    await hv1.run(`${range('add')}; echo 0 > /proc/sys/net/ipv4/ip_forward`);
    const output = await alarm(hv1, 'IP forwarding is off');
    assert.match(output, /error libvirt_network: .* hands out 10\.20\.0\.200/);
    await hv1.run(`${range('delete')}; echo 1 > /proc/sys/net/ipv4/ip_forward`);
    assert.deepEqual(await cron(hv1), SILENT);
  });

  for (const [fault, cause] of [
    ['systemctl stop ippool-backup.timer', 'ippool-backup.timer is stopped'],
    ['systemctl disable --now ippool-backup.timer', 'ippool-backup.timer is disabled'],
    ['systemctl mask --now ippool-agent', 'ippool-agent.service is masked'],
    ['ip address flush dev ippool0', 'ippool0 of the libvirt network ippool has lost its address'],
  ]) {
    it(`the check says that ${cause}, and its command ends the alarm`, async () => {
      await hv1.run(fault);
      const report = await alarm(hv1, cause);
      const [, command] = /^1 .*\n +→ (.*)/.exec(report) ?? assert.fail(report);
      await hv1.run(command);
      await hv1.until('ippool status --check');
    });
  }

  it('show, vm show, and vm list work on the joined host, and say what they leave out', async () => {
    for (const words of ['show vm1', 'show 10.1.0.101', 'vm show vm1', 'vm list']) {
      const { code, stdout, stderr } = await hv2.attempt(`ippool ${words}`);
      assert.deepEqual([code, stdout.includes('10.1.0.101'), stdout.includes('printer')], [0, true, false], stderr);
      assert.match(stderr, /only the VMs of hv2; for all, run ippool login https:/);
    }
    for (const words of ['export', 'backup copy.gz']) {
      assert.match(await failure(hv2, `ippool ${words}`), /ippool login/);
    }
  });

  it('doctor does not take a name that the router knows by itself as proof that it forwards the others', async () => {
    await lan.stopDhcp();
    await lan.startDhcp('--no-resolv', '--no-hosts', '--host-record=printer,printer.vm.example.com,10.1.0.100');
    await hv2.run(`echo nameserver ${lan.routerIp} > /etc/resolv.conf`);
    assert.match(await nameFindings(hv2), /^unknown: br0: this host does not resolve vm1\.vm\.example\.com /);
  });

  it("doctor names a host's retired resolver, although the other host's dnsmasq answers", async () => {
    await hv2.run('echo nameserver 10.1.0.53 > /etc/resolv.conf');
    assert.match(await complaints(hv2), /^Resolver: .* forwards to 10\.1\.0\.53.*resolv\.conf/m);
    await hv2.run(': > /etc/resolv.conf');
  });

  it('the joined host reports a VM whose address another device uses', async () => {
    await hv2.run(`ip netns add rival; ip link add rival up master br0 type veth peer name eth0 address ${mac(77)} netns rival
      ip -n rival link set eth0 up; ip -n rival address add 10.1.0.101/24 dev eth0`);
    await hv2.until(`ping -c 1 10.1.0.101; ${FAILS}`);
    assert.match(await alarm(hv2, '10.1.0.101'), /^1 error address_conflict: .*\n +→ .*\n$/);
    await hv2.run('ip link delete rival; ip neighbor flush dev br0; virsh destroy vm1; virsh undefine vm1');
    await hv2.until('ippool status --check');
  });

  it('the joined host reports its stopped dnsmasq, its stopped agent, and its full disk', async () => {
    await hv2.run('systemctl stop ippool-dnsmasq@br0');
    await hv1.until(FAILS);
    assert.match(await alarm(hv2, 'systemctl start ippool-dnsmasq@br0'), /^1 error hosts_not_in_step: .*\n +→ .*\n$/);
    assert.match(await alarm(hv1, 'hv2: dnsmasq is not running'), /^1 error hosts_not_in_step: /);
    await hv2.run('systemctl start ippool-dnsmasq@br0');
    await hv2.until('ippool status --check');

    await hv2.run(`systemctl stop ippool-agent; mount -t tmpfs -o size=1m none /var/lib/ippool-agent`);
    assert.match(await alarm(hv2, 'systemctl start ippool-agent'), /^1 error agent: .*\n.*\n$/);
    await hv2.run('head -c 1M /dev/zero > /var/lib/ippool-agent/filler');
    assert.match(await failure(hv2, 'ippool status --check --ignore agent'), /^error disk_space: .*ippool-agent/);
    await hv2.run('umount /var/lib/ippool-agent; systemctl start ippool-agent');
    await hv2.until('ippool status --check');
  });

  it("if the agent's token is revoked, the check advises a new one for the agent instead of a login", async () => {
    await hv1.run('ippool token revoke hv2');
    assert.match(
      await alarm(hv2, 'refuses the token in'),
      /^1 error agent: .*\n.*admin token.*ippool setup libvirt\n$/,
    );
    const token = (await hv1.run('ippool token create repair --role admin --quiet')).trim();
    await hv2.run(`IPPOOL_TOKEN=${token} ippool setup libvirt`);
    await hv2.until('ippool status --check');
  });

  it('a failed backup is reported at the next check, until a backup succeeds', async () => {
    await hv1.run(`mv /etc/ippool/backup.env .; ! systemctl start ippool-backup; mv backup.env /etc/ippool`);
    await hv1.run('journalctl --sync');
    assert.match(
      await alarm(hv1, 'warning backup: Backups: the last backup has failed'),
      /It has logged: ippool: .*\n.*systemctl start ippool-backup/,
    );
    await hv1.run('systemctl start ippool-backup');
    assert.doesNotMatch((await cron(hv1)).stdout, /backup/);
  });

  it("doctor notices that the router has another address, and the guide's commands mend that", async () => {
    await hv1.run('ip route replace default via 10.1.0.254');
    assert.equal(await complaints(hv1), '');
    await lan.run('router', 'ip address flush dev eth0; ip address add 10.1.0.254/24 dev eth0');
    assert.match(
      await complaints(hv1),
      /^Gateway: br0: .* 10\.1\.0\.1, which does not answer.* --gateway 10\.1\.0\.254$/,
    );
    await lan.run('router', 'ip address add 10.1.0.53/24 dev eth0');
    await hv1.run(scriptBelow('The gateway or a DNS server', CHANGES));
    assert.equal(await complaints(hv1), '');
    await hv2.until(
      'grep -r router,10.1.0.254 /var/lib/ippool-dnsmasq && grep -r dns-server,10.1.0.53 /var/lib/ippool-dnsmasq',
    );
  });

  it("the joined host reports that the service is gone, and the guide's command follows it to a new address", async () => {
    await hv1.run('ip address delete 10.1.0.11/24 dev br0; ip address add 10.1.0.21/24 dev br0');
    await hv2.run('ip neighbor flush dev br0');
    assert.match(await alarm(hv2, 'ippool setup server --restore'), /^3 ippool: Cannot reach https:/);
    await hv2.until(scriptBelow("The address of the service's host", CHANGES));
    await hv2.until('ippool status --check');
  });

  it("the check's advice gives a file that belongs to root back to the service", async () => {
    await hv1.run('systemctl stop ippool; chown root /var/lib/ippool/journal-*; ! systemctl start ippool');
    const [chown] = /chown -R .*/.exec(await alarm(hv1, 'belongs to root')) ?? assert.fail();
    await hv1.run(`${chown}; systemctl restart ippool`);
  });
});
