// A guest on a plain bridge, behind a real firewall with its defaults. Each test continues from the one before.
// At quick size, test/cli/doctor/firewall checks the advice instead.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { mac } from '../libvirt/checks.ts';
import { sharedPackage } from '../package/shared.ts';
import { cached } from '../support/programs/cache.ts';
import { quoted } from '../support/programs/machine.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { IS_FULL_SIZE } from '../support/size.ts';
import { missingRealHost, RealHost } from './host.ts';
import { complaints, define, failure, lease } from './libvirt.ts';

/** Lines of shell that turn each firewall on, also for later boots. The packages are only unpacked, so this includes their scripts' work. */
const FIREWALLS = {
  firewalld: `cd /usr/share/polkit-1/actions; cp org.fedoraproject.FirewallD1.{server.policy.choice,policy}
    systemctl reload dbus; systemctl enable --now firewalld`,
  ufw: `cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw; sed -i /^IPT_SYSCTL/d /etc/default/ufw
    ufw logging off; ufw --force enable; systemctl enable ufw`,
};

/** The bridge also holds a public address, 192.0.2.1. */
const BRIDGE = `[Unit]\nBefore=ippool-agent.service network-online.target\n[Install]\nWantedBy=multi-user.target
  [Service]\nType=oneshot\nRemainAfterExit=yes
  ExecStart=sh -c '! test -e /proc/sys/net/bridge || echo 0 > /proc/sys/net/bridge/bridge-nf-call-iptables'
  ExecStart=ip link add br0 up address 02:00:00:00:00:01 type bridge
  ExecStart=ip address add 10.1.0.1/24 dev br0
  ExecStart=ip address add 192.0.2.1/24 dev br0
  ExecStart=ip address add fd00:1::1/64 dev br0 nodad`;
const SETUP = `ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199,fd00:1::100-fd00:1::199 \\
  --gateway 10.1.0.1 --domain vm.example.com --no-sweep`;

const skip = () => missingRealHost() || missingProgram(() => cached('real-host-firewalls'));
for (const name of IS_FULL_SIZE ? Object.keys(FIREWALLS) : []) {
  describe(`a host behind ${name}`, { skip: skip() }, () => testBehind(name));
}

function testBehind(firewall: string): void {
  let host: RealHost;
  let command: string;
  before(async () => {
    host = await RealHost.make({ 'ippool.deb': await sharedPackage(), firewalls: cached('real-host-firewalls') });
    await host.write('/etc/systemd/system/br0.service', BRIDGE);
    // The user starts the service, but does not enable it.
    await host.run(`cp -a /srv/firewalls/etc /srv/firewalls/usr /; dpkg --no-triggers --install /srv/ippool.deb
      systemctl enable --now br0; systemctl start ippool
      ${FIREWALLS[firewall]}`);
  });
  after(() => host?.stop());

  /** Runs lines of shell on a device that is plugged into the bridge and has the MAC of vm1. */
  const onBridge = (lines: string) =>
    host.attempt(
      `unshare --net sh -ec ${quoted(`ip link add client address ${mac(1)} type veth peer name port netns 1
      trap 'ip link delete client' EXIT; echo 0 > /proc/sys/net/ipv6/conf/client/accept_dad; ip link set client up
      nsenter --target 1 --net ip link set port master br0 up
      ${lines}`)}`,
    );
  const resolveFrom = (address: string, server: string) =>
    onBridge(`ip address add ${address} dev client; dig +short +time=2 +tries=3 @${server} vm1.vm.example.com`);
  const requestLease = (client: string, attempts: number) =>
    onBridge(`timeout 60 busybox ${client} -q -n -f -t ${attempts} -T 1 -i client -s /bin/true 2>&1`);

  async function assertServed(): Promise<void> {
    assert.equal(await lease(host, 1, 'br0'), '10.1.0.100');
    assert.match((await requestLease('udhcpc6', 30)).stdout, /obtained/);
    assert.equal((await resolveFrom('10.1.0.100/24', '10.1.0.1')).stdout, '10.1.0.100\n');
    assert.equal((await resolveFrom('fd00:1::100/64', 'fd00:1::1')).stdout, '10.1.0.100\n');
    assert.equal(await complaints(host), '');
  }

  it(`setup says nothing about ${firewall} for a NAT network, which libvirt opens`, async () => {
    assert.doesNotMatch(await host.run('ippool setup libvirt --dry-run 2>&1'), /firewall/i);
  });

  it(`a first dry run does not complain that ${firewall} blocks DNS if the guests will use another DNS server`, async () => {
    const dryRun = (flags = '') => host.run(`${SETUP} --dry-run ${flags} 2>&1`);
    assert.match(await dryRun('--dns-servers 10.1.0.53'), /guests get no lease, because/);
    assert.match(await dryRun('--dns-servers 10.1.0.53,10.1.0.1'), /guests get no lease and no DNS/);
    assert.match(await dryRun('--dns-servers fd00:1::53'), /guests get no lease and no DNS/);

    // Another host has created the network.
    await host.run('ippool network add 10.1.0.0/24 --gateway 10.1.0.1 --dns-servers 10.1.0.53');
    const output = await dryRun();
    await host.run('ippool network delete 10.1.0.0/24');
    assert.match(output, /guests get no lease, because/);
  });

  it(`setup succeeds, and says before any VM exists that ${firewall} blocks DHCP and DNS`, async () => {
    const dryRun = await host.attempt(`${SETUP} --dry-run`);
    const { code, stdout, stderr } = await host.attempt(SETUP);
    assert.equal(code, 0, stdout + stderr);
    const warning = new RegExp(`^Warning: .*no lease and no DNS, because ${firewall} blocks .* Remedy: (.*)$`, 'm');
    [, command] = warning.exec(stderr) ?? assert.fail(stderr);
    assert.ok(dryRun.stderr.includes(command), dryRun.stderr);

    assert.equal((await complaints(host)).replace(/^DHCP: .* → /, ''), command);
  });

  it(`a guest gets no lease behind ${firewall}, and doctor, why, and status --check each print setup's command once`, async () => {
    await define(host, 1, 'bridge', 'br0');
    await host.run('virsh start --paused vm1');
    assert.match((await requestLease('udhcpc', 4)).stdout, /no lease/);

    await host.until('! ippool why vm1');
    for (const line of ['ippool doctor', 'ippool why vm1', 'ippool status --check --ignore disk_space']) {
      const output = await failure(host, line);
      assert.equal(output.split(`→ ${command}\n`).length, 2, output);
    }
  });

  it(`after the printed command for ${firewall}, the guest gets its leases and its name, and setup is silent`, async () => {
    await host.run(command);
    await assertServed();
    assert.equal((await host.attempt('ippool setup libvirt')).stderr, '');
  });

  it(`${firewall} still keeps DNS from a machine outside the guests' subnet`, async () => {
    assert.equal(await host.run('dig +short @192.0.2.1 vm1.vm.example.com'), '10.1.0.100\n');
    assert.match((await resolveFrom('192.0.2.2/24', '192.0.2.1')).stdout, /no servers could be reached/);
  });

  it(`the command that setup server prints for ${firewall} lets another host reach the service`, async () => {
    const [, open] = /^Note: Open TCP port 8080 .*?: (.*)$/m.exec(await host.run('ippool setup server')) ?? [];
    assert.notEqual((await connect()).code, 0);
    await host.run(open ?? assert.fail('no command'));
    assert.equal((await connect()).code, 0);
  });

  it(`${firewall} lets the guest and the other hosts in after a reboot too`, async () => {
    // udhcpc6 has a new identity each time, which would not get the address that is leased.
    await host.run('systemctl stop ippool-dnsmasq@br0; rm /var/lib/ippool-dnsmasq/bridge-br0/leases');
    await host.reboot();
    await host.run('virsh start --paused vm1');
    await assertServed();
    assert.equal((await connect()).code, 0);
    assert.notEqual((await resolveFrom('192.0.2.2/24', '192.0.2.1')).code, 0);
  });

  it(`once ${firewall} is turned off, setup says nothing about a firewall, even for a bridge that it cannot test`, async () => {
    await host.run(`${firewall === 'ufw' ? 'ufw disable' : 'systemctl stop firewalld'}
      ip link add br1 up type bridge; ip address add fd00:2::1/64 dev br1 nodad`);
    const output = await host.run('ippool setup libvirt --bridge br1 --range fd00:2::100-fd00:2::199 --dry-run 2>&1');
    assert.doesNotMatch(output, /firewall/i);
  });

  function connect() {
    return onBridge('ip address add 10.1.0.2/24 dev client; busybox nc -w 3 10.1.0.1 8080 -e true');
  }
}
