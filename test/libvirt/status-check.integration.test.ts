// `ippool status --check` on a host whose LAN changes. Each test follows the printed remedy, and continues from the one before.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { scriptBelow } from '../real-host/libvirt.ts';
import { Hypervisor, missingHypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { Lan } from '../support/programs/lan.ts';
import { brokenLinks, mac } from './checks.ts';

/** The test does not control the disk of its machine. */
const CHECK = 'ippool status --check --ignore disk_space';
const RESOLVER = 'dnsmasq --conf-file=/dev/null --user=root --no-resolv --pid-file=/run/resolver.pid';

describe('ippool status --check on a hypervisor', { skip: missingHypervisor() }, () => {
  let host: Hypervisor;
  let lan: Lan;
  before(async () => {
    host = await Hypervisor.make();
    await host.run(`ip link add br0 up address 02:00:00:00:01:00 type bridge; ip address add 10.1.0.11/24 dev br0
      ip route add default via 10.1.0.1`);
    lan = await Lan.attach(host, { prefix: '10.1.0' });
    await host.run('ippool setup libvirt --bridge br0 --range 10.1.0.100-10.1.0.199 --keep-dhcp --no-sweep');
    for (const number of [1, 2]) {
      await host.define({ name: `vm${number}`, nics: nicXml('bridge', 'br0', mac(number)) });
      await host.run(`virsh start --paused vm${number}`);
    }
    await host.run('virsh destroy vm2');
  });
  after(() => host.stop());

  const assertSilent = async () =>
    assert.deepEqual({ ...(await host.machine.run(CHECK)) }, { code: 0, stdout: '', stderr: '' });
  /** Asserts that the check fails with a single row, and returns its remedy. */
  async function remedyFor(row: RegExp): Promise<string> {
    const { code, stdout, stderr } = await host.machine.run(`${CHECK} --json`);
    assert.equal(code, 1, stdout + stderr);
    const [{ severity, kind, problem, remedy }, ...others] = JSON.parse(stdout);
    assert.match(`${severity} ${kind}: ${problem}`, row);
    assert.deepEqual(others, []);
    return remedy;
  }
  const commandIn = (remedy: string) => /ippool [^:]*$/.exec(remedy)?.[0] ?? assert.fail(remedy);

  it('is silent at a site without the internet, and about edits that change nothing', async () => {
    await host.run(`echo nameserver 192.0.2.53 > /etc/resolv.conf
      echo '# edited' | tee -a /etc/ippool/hook.conf >> /etc/libvirt/hooks/qemu.d/ippool`);
    await assertSilent();
    await host.run('ippool setup libvirt');
  });

  it('reports a router that has moved, but not a host that only uses another one', async () => {
    await host.run('ip route replace default via 10.1.0.254');
    await assertSilent();
    await lan.run('router', 'ip address flush dev eth0; ip address add 10.1.0.254/24 dev eth0');
    await host.run(commandIn(await remedyFor(/^warning gateway: .* 10\.1\.0\.1, which does not answer/)));
    await assertSilent();
  });

  it('names a retired resolver, as doctor does, until another one answers, if only with a refusal', async () => {
    await host.run('echo nameserver 10.1.0.53 >> /etc/resolv.conf');
    assert.match(await remedyFor(/^warning dns_fault: .* or 10\.1\.0\.53, which does not/), /resolv\.conf/);
    assert.match((await brokenLinks(host)).join('\n'), /^Resolver: br0: .*10\.1\.0\.53[^\n]*$/);
    await lan.run('laptop', `${RESOLVER} --no-hosts`);
    await host.run(`echo nameserver ${lan.laptopIp} > /etc/resolv.conf`);
    await assertSilent();
  });

  it('reports a bridge that has lost its uplink, and a dead resolver on the loopback address', async () => {
    const setUplinks = (master: string) => `ip link set lan-router ${master}; ip link set lan-laptop ${master}`;
    await host.run(`${setUplinks('nomaster')}; echo nameserver 127.0.0.1 > /etc/resolv.conf`);
    const { stdout } = await host.machine.run(CHECK);
    assert.match(stdout, /^warning gateway: .* 10\.1\.0\.254, which does not answer, and the bridge has no uplink/m);
    assert.match(stdout, /^warning dns_fault: .* forwards to 127\.0\.0\.1, which does not answer/m);

    await host.run(
      `${setUplinks('master br0')}; ${RESOLVER.replace('resolver', 'local')} --listen-address=127.0.0.1 --bind-interfaces`,
    );
    await assertSilent();
    await host.run(`kill $(cat /run/local.pid); echo nameserver ${lan.laptopIp} > /etc/resolv.conf`);
  });

  it("gives up on a service whose packets are dropped, without waiting for a request's usual time limit", async () => {
    await host.run(`nft 'table inet own { chain in { type filter hook input priority 0; tcp dport 8080 drop; }; }'`);
    const { code, stderr } = await host.machine.run(CHECK);
    await host.run('nft delete table inet own');
    assert.match(`${code} ${stderr}`, /^3 ippool: Cannot reach .*: no answer within 15 s/);
    await host.machine.until(CHECK);
  });

  it('is silent about a resolver that is rebooting', async () => {
    await lan.run('laptop', 'ip link set eth0 down');
    await Promise.all([assertSilent(), lan.run('laptop', 'sleep 20; ip link set eth0 up')]);
  });

  it('is silent about the resolver of an isolated network, but names one that DHCP gives to the guests', async () => {
    await host.run('echo nameserver 10.1.0.53 > /etc/resolv.conf; ippool network update br0 --gateway none');
    await host.machine.until(CHECK);
    await host.run('ippool network update br0 --gateway 10.1.0.254 --dns-servers 10.1.0.54');
    await host.machine.until('grep -r dns-server,10.1.0.54 /var/lib/ippool-dnsmasq');
    const remedy = await remedyFor(/^warning dns_fault: .* get the DNS server 10\.1\.0\.54,/);
    assert.match(remedy, /macvlan.* --ignore resolver/);
    await host.run(`${CHECK},resolver`);
    await host.run(commandIn(remedy).replace('ADDRESS', lan.laptopIp));
    await host.machine.until(CHECK);
  });

  it('names the program that has taken port 53', async () => {
    await host.run(`systemctl stop ippool-dnsmasq@br0; ${RESOLVER.replace('resolver', 'rival')}`);
    const pid = (await host.run('cat /run/rival.pid')).trim();
    const remedy = await remedyFor(
      new RegExp(`^error hosts_not_in_step: .*dnsmasq \\(PID ${pid}\\b.* port 53 .* from the router$`),
    );
    await host.run(`kill ${pid}; while ss -Hltn sport = 53 | grep -q .; do sleep 0.1; done; ${commandIn(remedy)}`);
    await host.machine.until(CHECK);
  });

  it('warns of an agent that would not start at the next boot', async () => {
    await host.run('systemctl disable ippool-agent');
    await host.run(await remedyFor(/^warning agent: .* does not start at boot/));
    await assertSilent();
  });

  it('says that a renamed bridge is gone, and so does its agent', async () => {
    await host.run('ip link set br0 down; ip link set br0 name br1; ip link set br1 up');
    assert.match(await remedyFor(/^error hosts_not_in_step: .*br0 does not exist, and br1 has/), /--bridge br1$/);
    await host.machine.until('ippool host show hv1 | grep "bridge br0 does not exist"');
  });

  it("the guide's steps for a renamed bridge keep every address and setting", async () => {
    const state = () =>
      host.run(`ippool list --json | jq -c 'map([.id, .ip, .vm_id])'
        jq -c '.bindings | map(del(.bridge, .dnsmasq))' /etc/ippool/agent.json`);
    const former = await state();
    const [stop, setUp] = scriptBelow('The name of a bridge', 'docs/guides/changed-addresses.md').split('\n');
    await host.run(`${stop}
      for vm in vm1 vm2; do virsh dumpxml --inactive $vm | sed s/br0/br1/ > vm.xml; virsh define vm.xml; done
      ${setUp}`);
    await host.machine.until(CHECK);
    assert.equal(await host.lease('br1', mac(1)), '10.1.0.100');
    await host.run('virsh destroy vm1; virsh start --paused vm1; virsh start --paused vm2');
    assert.equal(await host.lease('br1', mac(2)), '10.1.0.101');
    assert.equal(await state(), former);
    assert.match(former, /"keep_dhcp":true/);
    assert.equal(await host.run('find /etc/systemd /etc/ippool /var/lib/ippool-dnsmasq -name "*br0*"'), '');
  });
});
