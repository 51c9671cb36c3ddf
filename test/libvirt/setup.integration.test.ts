// The domains of these tests run no system. A DHCP client with the same MAC stands in for each guest.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { Hypervisor, missingHypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { assertRefused, brokenLinks, mac, stateOf } from './checks.ts';
import { following } from './site.ts';

const skip = missingHypervisor();

describe('ippool setup libvirt with a new network', { skip }, () => {
  const SETUP = 'ippool setup libvirt --name lab --cidr 10.30.0.0/24,fd00:30::/64 --domain lab.test';
  let host: Hypervisor;
  let untouched: string;
  before(async () => {
    host = await Hypervisor.make();
    await host.run('ip link add br0 up type bridge; ip address add 10.50.0.11/24 dev br0; ip link add br1 type bridge');
    untouched = await stateOf(host);
  });
  after(() => host.stop());

  const REFUSALS: readonly (readonly [flags: string, code: number, message: RegExp])[] = [
    ['--cidr 10.30.0.1/24', 2, /--cidr must be a network/],
    ['--cidr 10.50.0.0/16', 2, /overlaps 10\.50\.0\.0\/24, which this host uses/],
    [`--name 'a</name>'`, 2, /--name must be/],
    [`--domain 'a,b'`, 2, /--domain must be/],
    ['--adopt nope', 2, /nope is not a libvirt network/],
    ['--adopt a --bridge b', 2, /cannot be combined/],
    ['--bridge lo', 2, /lo is not a bridge of this host, which has br0, br1/],
    ['--bridge br1', 1, /br1 has no address/],
    ['--bridge br0', 2, /--range is missing/],
    ['--bridge br0 --range 10.51.0.1-10.51.0.9', 2, /--range must be within 10\.50\.0\.0\/24/],
    ['--bridge br0 --range 10.50.0.100-10.50.0.109', 2, /--gateway is missing/],
    ['--server 127.0.0.1:1', 3, /Cannot reach/],
    ['--server 127.0.0.1:8080,127.0.0.1:1', 3, /Cannot reach/],
    ['--server 127.0.0.1:1 --server 127.0.0.1:1', 2, /--server lists .* twice/],
    ['--undo --name lab', 1, /setup has not bound it/],
  ];
  it('setup libvirt refuses bad input before it changes anything', async () => {
    for (const [flags, code, message] of REFUSALS) await assertRefused(host, flags, code, message);
  });

  it('setup libvirt refuses a remote service of 1.2.0 before it changes anything', async () => {
    const health = "JSON.stringify({ status: 'healthy', version: '1.2.0' })";
    const serve = `http.createServer((_, response) => response.end(${health})).listen(8120, '10.50.0.11')`;
    await host.machine.start(`node -e "${serve}"`, 'old.log');
    await host.machine.until('curl --silent --fail 10.50.0.11:8120/api/v1/health');
    await assertRefused(host, '--server 10.50.0.11:8120', 2, /runs ippool 1\.2\.0: upgrade it first/);
  });

  it('setup libvirt performs the steps that a dry run shows, and nothing when it is repeated', async () => {
    const planned = JSON.parse(await host.run(`${SETUP} --dry-run --json`));
    assert.equal(await stateOf(host), untouched);
    assert.deepEqual(JSON.parse(await host.run(`${SETUP} --json`)).steps, planned.steps);
    assert.match(await host.run(SETUP), /^Nothing to do\./);
    assert.match(await host.run('ippool setup libvirt'), /^Nothing to do\./);
    await assertRefused(host, '--name lab --cidr 10.31.0.0/24', 2, /--cidr differs/);
  });

  it('setup libvirt makes the agent report the devices that it sees on a new network, but on a network set up earlier only with --observe', async () => {
    const isObserving = async () => JSON.parse(await host.run('cat /etc/ippool/agent.json')).bindings[0].observe;
    assert.equal(await isObserving(), true);
    await host.run(
      `jq 'del(.bindings[].observe)' /etc/ippool/agent.json > old.json; cat old.json > /etc/ippool/agent.json; ${SETUP}`,
    );
    assert.equal(await isObserving(), undefined);
    await host.run('ippool setup libvirt --observe');
    assert.equal(await isObserving(), true);
  });

  it('setup libvirt sets dhcp-fqdn, so that dnsmasq does not scan all names for each lease', async () => {
    await host.run('grep -x dhcp-fqdn /var/lib/libvirt/dnsmasq/lab.conf');
  });

  it('after setup libvirt with an IPv4 and an IPv6 subnet, a VM gets a DHCP lease and an AAAA record', async () => {
    await host.define({ name: 'web1', nics: nicXml('network', 'lab', mac(1)) });
    await host.run('virsh start web1; virsh autostart web1');
    assert.equal(await host.lease('ippool0', mac(1)), '10.30.0.2');
    assert.deepEqual(await host.resolve('10.30.0.1', 'web1.lab.test', 'AAAA'), ['fd00:30::2']);
    assert.deepEqual(await brokenLinks(host), []);
    assert.match((await host.machine.run('ippool doctor')).stdout, / Data folder +\/var\/lib\/(?:private\/)?ippool\b/);
  });

  it('after setup libvirt, a VM autostarts when its host reboots, even if the ippool service is down', async () => {
    await host.run(`systemctl stop ippool; systemctl stop ippool-agent
      pids=$(awk 1 /run/libvirtd.pid /run/libvirt/qemu/web1.pid /run/libvirt/network/lab.pid); kill -9 $pids
      for pid in $pids; do while [ -e /proc/$pid ]; do sleep 0.1; done; done
      ip link delete ippool0; rm -r /run/libvirt* /run/ippool-agent /var/lib/libvirt/dnsmasq/*.status
      systemctl is-enabled ippool; systemctl is-enabled ippool-agent; systemctl start ippool-agent`);
    await host.startLibvirtd();
    await host.machine.until('virsh domstate web1 | grep running');
    assert.equal(await host.lease('ippool0', mac(1)), '10.30.0.2');
    await following(host);
    assert.match((await brokenLinks(host)).join('\n'), /^Agent to service: Cannot reach [^\n]*$/);
    await host.run('systemctl start ippool; virsh destroy web1');
    await host.machine.until('ippool doctor | grep -E "^ok +Agent +running"');
  });

  const FAULTS: readonly (readonly [command: string, link: RegExp])[] = [
    ['chmod -x /etc/libvirt/hooks/qemu.d/ippool', /^Hooks: .*qemu\.d\/ippool is missing, empty, or not executable/],
    [
      `sed -i 's/Version: 2/Version: 1/' /etc/libvirt/hooks/network.d/ippool`,
      /^Hooks: .*network\.d\/ippool .*outdated/,
    ],
    ['rm /etc/ippool/hook.conf', /^Hooks: .*hook\.conf does not match/],
    ['systemctl stop ippool-agent', /^Agent: nothing answers/],
    ['virsh net-destroy lab', /^libvirt: the network lab is not active$/],
    [`virsh net-dumpxml lab | sed /conf-file/d > lab.xml; virsh net-define lab.xml`, /^libvirt: after its next start/],
    ['kill -9 $(cat /run/libvirt/network/lab.pid)', /^dnsmasq: lab: .*not running/],
  ];
  for (const [command, link] of FAULTS) {
    it(`"ippool doctor" reports the fault that this command causes, and setup libvirt repairs the fault: ${command}`, async () => {
      await host.run(command);
      const broken = await brokenLinks(host);
      assert.ok(
        broken.some((text) => link.test(text)),
        broken.join('\n'),
      );
      await host.run('ippool setup libvirt');
      assert.deepEqual(await brokenLinks(host), []);
    });
  }

  it("ippool doctor reports that a host's DMI product UUID has changed, and suggests ippool host replace", async () => {
    const boot = (uuid: string) =>
      host.run(
        `echo ${uuid} | install -D -m 400 /dev/stdin /sys/class/dmi/id/product_uuid; systemctl restart ippool-agent`,
      );
    // Nothing can be added to sysfs, so a folder of links takes the place of /sys/class.
    await host.run(`mkdir /run/sys; mount -t sysfs none /run/sys; mount -t tmpfs none /sys/class
      ln -s /run/sys/class/* /sys/class; rm -f /sys/class/dmi`);
    await boot(randomUUID());
    assert.deepEqual(await brokenLinks(host), []);
    await boot(randomUUID());
    assert.match((await brokenLinks(host)).join('\n'), /^Agent: .*ippool host replace hv1/m);
    await host.run('ippool host replace hv1 --force');
    await host.machine.until('ippool doctor | grep -E "^ok +Agent +running"');
  });

  it('doctor on a libvirt host reports that a network is full, and that new VMs cannot start', async () => {
    await host.run('ippool network update lab --range 10.30.0.2');
    assert.deepEqual(await brokenLinks(host), ['Addresses: 10.30.0.0/24 is full: new VMs cannot start']);
  });

  it('setup libvirt can be undone once its VMs are stopped, and can be run again', async () => {
    await host.run('virsh start web1');
    await assertRefused(host, '--undo', 1, /Stop them first: web1/);
    // The hook notes a stop that the agent misses in the agent's folder.
    await host.run('systemctl stop ippool-agent; virsh destroy web1; systemctl start ippool-agent');
    await host.run('ippool setup libvirt --undo; test ! -e /var/lib/ippool-agent');
    assert.equal(await stateOf(host), untouched);
    assert.equal(await host.run('ippool setup libvirt --undo'), 'Nothing to do.\n');
    await host.run(`${SETUP}; virsh start web1`);
    assert.equal(await host.lease('ippool0', mac(1)), '10.30.0.2');
  });
});

describe('ippool setup libvirt with IPv6 alone', { skip }, () => {
  it('a VM starts in a new IPv6-only libvirt network, although the bridge has no usable address before a VM is attached', async (t) => {
    const host = await Hypervisor.make();
    t.after(() => host.stop());
    await host.run('ippool setup libvirt --cidr fd00:30::/64');
    await host.define({ name: 'web1', nics: nicXml('network', 'ippool', mac(1)) });
    await host.run('virsh start web1');
    await host.machine.until('nslookup -type=AAAA web1.vm.internal fd00:30::1 | grep fd00:30::2');
  });
});

describe('ippool setup libvirt with several nodes', { skip }, () => {
  it("setup libvirt succeeds if the first node in --server is unreachable, and keeps that node in the agent's settings", async (t) => {
    const host = await Hypervisor.make();
    t.after(() => host.stop());
    await host.run('ippool setup libvirt');
    const output = await host.run('ippool setup libvirt --server 127.0.0.1:1,127.0.0.1:8080 2>&1');
    assert.match(output, /127\.0\.0\.1:1 is unreachable/);
    assert.match(await host.run('ippool setup libvirt'), /^Nothing to do\./);
    const { server } = JSON.parse(await host.run('cat /etc/ippool/agent.json'));
    assert.deepEqual(server, ['http://127.0.0.1:1', 'http://127.0.0.1:8080']);
    await host.define({ name: 'web1', nics: nicXml('network', 'ippool', mac(1)) });
    await host.run('virsh start web1');
    const { stdout } = await host.machine.run('ippool doctor');
    assert.match(stdout, /^warning +Agent to service +Cannot reach http:\/\/127\.0\.0\.1:1:/m);
    assert.match(stdout, /^ok +Agent to service +http:\/\/127\.0\.0\.1:8080 /m);
  });
});

describe('ippool setup libvirt without systemd', { skip }, () => {
  it('without systemd, setup libvirt prints each program to start by hand, and completes when it is run again afterwards', async (t) => {
    const host = await Hypervisor.make();
    t.after(() => host.stop());
    await host.run(
      'rm -r /run/systemd bin/systemctl; ip link add br0 up type bridge; ip address add 10.50.0.2/24 dev br0',
    );
    const flags = '--bridge br0 --range 10.50.0.2-10.50.0.9 --gateway 10.50.0.1';
    await assertRefused(host, flags, 3, /start it with ippool serve/);
    await host.machine.start('ippool serve', 'ippool.log');
    await host.machine.until('ippool status');

    for (const ready of ['/run/ippool-agent/agent.sock', '/var/lib/ippool-dnsmasq/bridge-br0/pid']) {
      const { code, stdout } = await host.machine.run(`ippool setup libvirt ${flags}`);
      assert.equal(code, 75, stdout);
      await host.run('test ! -e /etc/libvirt/hooks');
      await host.machine.start(/before VMs start: (.*)/.exec(stdout)?.[1] ?? '', 'manual.log');
      await host.machine.until(`test -e ${ready}`);
    }
    await host.run(`ippool setup libvirt ${flags}; test ! -e /etc/systemd/system/ippool-agent.service`);
    await host.define({ name: 'web1', nics: nicXml('bridge', 'br0', mac(1)) });
    await host.run('virsh start web1');
    assert.equal(await host.lease('br0', mac(1)), '10.50.0.3', "the first address of the range is the host's own");
  });
});

describe('ippool setup libvirt on a rented server', { skip }, () => {
  it("setup libvirt serves routed public IPs by DHCP when their gateway is the bridge's own IP in another subnet", async (t) => {
    const host = await Hypervisor.make();
    t.after(() => host.stop());
    await host.run(
      'ip link add br0 up type bridge; ip address add 10.255.0.1/30 dev br0; ip route add 203.0.113.7 dev br0',
    );
    await host.machine.start('ippool serve --data data', 'service.log');
    await host.machine.until('curl --silent --fail http://127.0.0.1:8080/readyz');
    await host.run(
      'ippool network add 203.0.113.0/24 --range 203.0.113.7,203.0.113.80-203.0.113.87 --point-to-point --gateway 10.255.0.1 --gateway-on-link',
    );
    await host.run('ippool setup libvirt --bridge br0');
    assert.match(await host.run('ippool setup libvirt --bridge br0'), /^Nothing to do\./);
    await host.define({ name: 'web1', nics: nicXml('bridge', 'br0', mac(1)) });
    await host.run('virsh start web1');
    assert.equal(await host.lease('br0', mac(1)), '203.0.113.7');
    assert.deepEqual(await brokenLinks(host), []);
  });
});
