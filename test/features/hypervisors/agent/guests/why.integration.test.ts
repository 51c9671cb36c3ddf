// Breaks the chain of a VM in many ways, with real agents, dnsmasq, and DHCP clients. The tests build on each other.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Host, missingHost } from '../../dnsmasq/host.ts';
import { compiled } from '../../../../support/bundle.ts';
import { quoted } from '../../../../support/programs/machine.ts';

const API = 'http://127.0.0.1:8080/api/v1';
const DNSMASQ = 'dnsmasq --conf-file=/var/lib/hv1/ippool.conf --interface=br0 --bind-dynamic --log-facility=/run/log';
const PRINTER = '02:00:00:00:00:0a';
// VM number N is called webN, and has the addresses 10.88.0.N and fd88::N.
const HEALTHY = 11;
const SILENT = 12;
const DECLINING = 13;
const STATIC = 14;
const REINSTALLED = 15;
const ORPHAN = 16;
const OTHER = 17;
const macOf = (n: number) => `52:54:00:00:00:${n}`;
const idOf = (n: number) => `00000000-0000-4000-8000-0000000000${n}`;

let host: Host;

const api = (method: string, path: string, body: object) =>
  host.run(`curl -sS --fail-with-body -X ${method} --json ${quoted(JSON.stringify(body))} ${API}/${path}`);
const until = (id: string, text: string) =>
  host.machine.until(`curl -s ${API}/vms/${id}/why | tee chain.log | grep '${text}'`);
const inGuest = (n: number, command: string) => `nsenter --net=/run/netns/g${n} ${command}`;
const lease = (n: number) => host.run(inGuest(n, 'busybox udhcpc -i eth0 -f -q -n -t 30 -s /bin/true'));

const declare = (n: number, more = {}, id = idOf(n)) => {
  const nics = [{ name: 'eth0', networks: ['lan', 'six'], mac: macOf(n), ips: [`10.88.0.${n}`, `fd88::${n}`] }];
  return api('PUT', `vms/${id}`, { hostname: `web${n}`, host: 'hv1', nics, ...more });
};
const hook = (call: string, n = 0, link = 'up') => {
  const nic = `<interface type="bridge"><mac address="${macOf(n)}"/><source bridge="br0"/><link state="${link}"/></interface>`;
  const xml = `<domain><name>web${n}</name><uuid>${idOf(n)}</uuid><devices>${nic}</devices></domain>`;
  return host.run(`curl -sS --unix-socket /run/hv1.sock -d '${xml}' http://localhost/${call}`);
};
const configure = (n: number, address: string) => host.run(`ip -n g${n} address add ${address} dev eth0`);

async function makeHost(): Promise<void> {
  host = await Host.make();
  await host.run(`ip link add br0 address 02:00:00:00:00:01 up type bridge
    ip address add 10.88.0.1/24 dev br0; ip address add fd88::1/64 dev br0 nodad`);
}

function plug(n: number, mac = macOf(n)) {
  return host.run(`ip netns add g${n}; ip link add to-g${n} master br0 up type veth peer name eth0 address ${mac} netns g${n}
    ip -n g${n} link set eth0 up`);
}

async function stopDnsmasq(): Promise<void> {
  await host.run('cp /var/lib/hv1/pid old.pid; kill $(cat old.pid)');
  await host.machine.until('! kill -0 $(cat old.pid)');
}

/** Runs the command, and compares its first broken link and its exit code. */
async function assertWhy(operand: string, link: string | undefined, pattern: RegExp): Promise<void> {
  const { code, stdout, stderr } = await host.machine.run(`ippool why ${operand}`);
  assert.match(stdout + stderr, pattern);
  assert.deepEqual([/^ {2}broken {3}(\S+(?: seen| name)?)/m.exec(stdout)?.[1], code], [link, link ? 1 : 0], stdout);
}

describe('ippool why, with agents', { skip: missingHost() }, () => {
  const solicit = async (n: number, duid: 'LL' | 'LLT') => {
    await host.machine.until(`ip -n g${n} -6 address show dev eth0 -tentative | grep fe80`);
    const files = `-cf /dev/null -lf /run/${n}${duid} -pf /run/${n}.pid -sf /bin/true`;
    await host.machine.start(inGuest(n, `dhclient -6 -d -D ${duid} ${files} eth0`), 'dhclient.log');
  };

  before(async () => {
    await makeHost();
    await host.serve('ippool serve --db data');
    for (const [name, cidr] of Object.entries({ lan: '10.88.0.0/24', six: 'fd88::/64', dmz: '10.89.0.0/24' })) {
      await api('POST', 'networks', { name, cidr, unique_mac: true, domain: 'vm.test' });
    }
    // An agent counts as offline after 90 s, so this one stops first and is tested last.
    const hv2 = 'ippool agent --server http://127.0.0.1:8080 --dnsmasq /var/lib/hv2 --host hv2';
    await host.machine.start(`sh -c 'echo $$ > hv2.pid; exec ${hv2}'`, 'hv2.log');
    await host.machine.until(`curl -sf ${API}/hosts/hv2 && kill -9 $(cat hv2.pid)`);
    await declare(ORPHAN, { host: 'hv2' });
    const program = await compiled(join(import.meta.dirname, 'hypervisor.ts'));
    await host.machine.start([process.execPath, ...program].join(' '), 'hv1.log');
    const guests = [HEALTHY, SILENT, DECLINING, STATIC, REINSTALLED];
    for (const n of guests) await Promise.all([plug(n), declare(n, {}, n === HEALTHY ? 'linked' : idOf(n))]);
    await host.machine.until('test -S /run/hv1.sock && grep fd88 /var/lib/hv1/ippool.conf');
    await host.run(DNSMASQ);
    for (const n of guests) assert.equal(await hook('prepare', n), '');
  });
  after(() => host.machine.stop());

  it('ippool why finds nothing wrong with a VM that is matched to a libvirt domain and has its DHCP leases', async () => {
    await configure(HEALTHY, 'fd88::11/64 nodad');
    await Promise.all([lease(HEALTHY), solicit(HEALTHY, 'LL')]);
    await until(idOf(HEALTHY), 'has leased 10.88.0.11.*has leased fd88::11');
    await assertWhy('web11', undefined, /^VM linked:.*ok +DNS name +web11\.vm\.test/s);
  });

  it('ippool why reports that a guest probably declined its DHCP lease, and shows the MAC of the device that uses the address', async () => {
    await plug(99, PRINTER);
    await configure(99, '10.88.0.13/24');
    await host.machine.start(inGuest(DECLINING, 'busybox udhcpc -i eth0 -f -a -s /bin/true'), 'udhcpc.log');
    await host.machine.until('grep DHCPDECLINE /run/log');
    await Promise.all([configure(STATIC, '10.88.0.14/24'), configure(STATIC, 'fd88::14/64 nodad')]);
    await hook('skip-boot');
    await until(idOf(DECLINING), 'probably declined');
    await assertWhy('10.88.0.13', 'Lease', new RegExp(`${PRINTER}.*declined`));
  });

  it('ippool why points to the missing DHCP lease if a guest runs no DHCP client', async () => {
    await until(idOf(SILENT), 'no lease of 10.88.0.12');
    await assertWhy(macOf(SILENT), 'Lease', /runs a DHCP client/);
  });

  it('ippool why finds nothing wrong with a statically configured guest, or a stopped VM', async () => {
    await hook('release', SILENT);
    await until(idOf(STATIC), 'answers at 10.88.0.14.*answers at fd88::14');
    await assertWhy('web14', undefined, /static configuration/);
    await until(idOf(SILENT), 'is stopped');
    await assertWhy('web12', undefined, /needs no lease/);
  });

  it('ippool why explains that a guest gets no DHCPv6 lease because its DUID has changed', async () => {
    await configure(REINSTALLED, 'fd88::15/64 nodad');
    await solicit(REINSTALLED, 'LL');
    await until(idOf(REINSTALLED), 'has leased fd88::15');
    // The host would forget this neighbor during the boot that the test skips.
    await host.run(
      'kill -9 $(cat /run/15.pid); ip -n g15 address del fd88::15/64 dev eth0; ip -6 neighbor flush to fd88::15',
    );
    await hook('prepare', REINSTALLED);
    await Promise.all([lease(REINSTALLED), solicit(REINSTALLED, 'LLT')]);
    await host.machine.until('grep "no addresses available" /run/log');
    await hook('skip-boot');
    await until(idOf(REINSTALLED), 'has leased 10.88.0.15.*fd88::15 is still leased');
    await assertWhy('fd88::15', 'Lease', /new DUID/);
  });

  it("ippool why reports that a VM's NIC has no MAC, and suggests the command that sets one", async () => {
    await declare(OTHER, { nics: [{ name: 'eth0', networks: ['lan'], ips: ['10.88.0.17'] }] });
    await assertWhy('web17', 'MAC', /allocation edit 10.88.0.17 --mac/);
  });

  it('ippool why reports that a deleted VM has no allocation, and suggests vm restore', async () => {
    await host.run(`curl -sf -X DELETE ${API}/vms/${idOf(OTHER)}`);
    await assertWhy(idOf(OTHER), 'Allocation', /vm restore/);
  });

  it('ippool vm set warns about a misspelled hypervisor name, and ippool why suggests the correction', async () => {
    const output = await host.run('ippool vm set typo --network lan --ip 10.88.0.20 --mac auto --host hvv1 2>&1');
    assert.match(output, /Warning: DHCP will not serve this VM.*Did you mean hv1\?/);
    await assertWhy('typo', 'Host', /vm move typo --to hv1/);
  });

  it("ippool why reports that no agent on the VM's host serves the VM's network", async () => {
    await api('PUT', 'vms/apart', { host: 'hv1', nics: [{ name: 'eth0', networks: ['dmz'], mac: 'auto' }] });
    await assertWhy('apart', 'Host', /No agent on hv1 serves 10.89.0.0\/24/);
  });

  it("ippool why reports a VM's host name that is not a valid DNS name", async () => {
    await declare(21, { hostname: 'my_vm' });
    await assertWhy(idOf(21), 'DNS name', /"my_vm"/);
  });

  it("ippool why reports that a VM's host name or alias conflicts with another VM's, until the other VM is renamed", async () => {
    await declare(22, { aliases: ['www', 'web23'] });
    await declare(23);
    await until(idOf(22), 'is taken');
    await assertWhy('web22', 'DNS name', /web23\.vm\.test is taken.*--aliases/s);
    await declare(23, { hostname: 'web22' });
    await until(idOf(22), 'web22.vm.test also resolves');
    await declare(23, { hostname: 'apart' });
    await until(idOf(22), '"broken":null.*web22.vm.test, www.vm.test, web23.vm.test');
  });

  it("ippool why reports that dnsmasq is not running on the VM's host, and says how to start it", async () => {
    await stopDnsmasq();
    await until('linked', '"broken":"dnsmasq"');
    await assertWhy('linked', 'dnsmasq', /not running.*\n.*Start it with/);
  });

  it("ippool why reports a VM's refused start as the problem until the VM starts successfully", async () => {
    const NEW = 18;
    assert.match(await hook('prepare', NEW), /not running/);
    await hook('release', NEW);
    await host.run(`grep 'Refused the start of VM ${idOf(NEW)}' hv1.log; ${DNSMASQ}`);
    await until(idOf(NEW), '"broken":"start"');
    await assertWhy('web18', 'Start', /refused on hv1.*\n.*dnsmasq is not running/);
    await hook('prepare', NEW);
    await assertWhy('web18', undefined, /Latest refused start/);
  });

  it("if a static dhcp-host entry in dnsmasq takes a VM's address, ippool why reports the conflict for that VM and no other", async () => {
    await stopDnsmasq();
    await host.run(`${DNSMASQ} --dhcp-host=${PRINTER},10.88.0.14`);
    await until(idOf(STATIC), 'static host');
    await assertWhy('web14', 'dnsmasq', /Remove that host/);
    await until('linked', '"broken":null');
  });

  it("ippool why reports that the agent of a VM's host is offline, and that the VM's start on another host was refused", async () => {
    assert.match(await hook('prepare', ORPHAN), /belong to host hv2/);
    await host.machine.until(`grep 'refused the start of a VM' ippool.log`);
    await until(idOf(ORPHAN), 'is offline.*belong to host hv2');
    await assertWhy('web16', 'Agent', /ippool doctor on hv2.*refused on hv1/s);
  });

  it("ippool why reports that the VM's host was declared dead", async () => {
    await host.run(`curl -sf -X POST ${API}/hosts/hv2/declare-dead`);
    await assertWhy('web16', 'Host', /hv2 was declared dead/);
  });
});

describe('status --check, with guests that do not answer', { skip: missingHost() }, () => {
  const BROKEN = 31;
  const PAUSED = 32;
  const REBOOTING = 33;
  const FIREWALLED = 34;
  const EMPTY = 35;
  const UNPLUGGED = 36;
  const GUESTS = [BROKEN, PAUSED, UNPLUGGED, REBOOTING, FIREWALLED, EMPTY];
  const check = () => host.machine.run('ippool status --check');
  const vanish = (n: number) => host.run(`ip -n g${n} address flush dev eth0; ip neighbor flush to 10.88.0.${n}`);
  before(async () => {
    await makeHost();
    const clock = join(import.meta.dirname, 'skip-time.mjs');
    await host.run(`cat > skip-time.mjs <<'END'\n${readFileSync(clock, 'utf8')}END`);
    await host.serve('env NODE_OPTIONS=--import=./skip-time.mjs ippool serve --db data');
    for (const [name, cidr] of Object.entries({ lan: '10.88.0.0/24', six: 'fd88::/64' })) {
      await api('POST', 'networks', { name, cidr, unique_mac: true });
    }
    const program = await compiled(join(import.meta.dirname, 'hypervisor.ts'));
    await host.machine.start([process.execPath, ...program].join(' '), 'hv1.log');
    for (const n of GUESTS) await Promise.all([plug(n), declare(n)]);
    await host.machine.until('test -S /run/hv1.sock && grep fd88 /var/lib/hv1/ippool.conf');
    await host.run(DNSMASQ);
  });
  after(() => host.machine.stop());

  it('status --check warns of a guest that restarts without its address, but not of one that is paused, has its link set down, reboots, drops pings, or never answered', async () => {
    for (const n of GUESTS) await hook('prepare', n);
    for (const n of GUESTS.filter((each) => each !== EMPTY)) {
      await lease(n);
      await configure(n, `10.88.0.${n}/24`);
      await until(idOf(n), `has leased 10.88.0.${n}`);
    }
    await host.run(inGuest(FIREWALLED, "sh -c 'echo 1 > /proc/sys/net/ipv4/icmp_echo_ignore_all'"));
    await host.run(`! ping -c 1 -W 1 10.88.0.${FIREWALLED}`);
    // After a start without a new lease, the agent probes each address.
    for (const n of GUESTS) await hook('prepare', n);
    for (const n of [BROKEN, PAUSED, UNPLUGGED, REBOOTING]) await vanish(n);
    await hook('skip-boot');
    for (const n of [BROKEN, PAUSED, UNPLUGGED, REBOOTING]) await until(idOf(n), `10.88.0.${n} is still leased`);
    await until(idOf(EMPTY), `no lease of 10.88.0.${EMPTY}`);
    await until(idOf(FIREWALLED), `answers at 10.88.0.${FIREWALLED}`);
    assert.equal((await check()).code, 0);

    await hook('pause', PAUSED);
    await hook('inspect', UNPLUGGED, 'down');
    await lease(REBOOTING);
    for (const n of [PAUSED, UNPLUGGED]) await until(idOf(n), `has not renewed the lease of 10.88.0.${n}`);
    await until(idOf(REBOOTING), `has leased 10.88.0.${REBOOTING}`);
    await host.run('kill -USR2 $(cat ippool.pid)');
    await host.machine.until('test -s skips');
    await hook('report');
    const { code, stdout } = await check();
    assert.deepEqual([code, stdout.match(/^\w+ \w+: VM \w+/gm)], [1, ['warning guest_silent: VM web31']], stdout);

    await lease(BROKEN);
    await host.machine.until('ippool status --check');
  });

  it('the silence of a guest that hangs begins to count when its lease ends', async () => {
    // This guest has just taken a lease, but does not answer.
    const ip = `10.88.0.${BROKEN}`;
    await hook('skip-boot');
    await until(idOf(BROKEN), `has leased ${ip}`);

    await stopDnsmasq();
    await host.run(`sed -i '/ ${ip} /s/^[0-9]*/1/' /var/lib/hv1/leases; ${DNSMASQ}`);
    await until(idOf(BROKEN), `no lease of ${ip}, and does not answer`);
    assert.doesNotMatch((await check()).stdout, /guest_silent/);

    await host.run('rm skips; kill -USR2 $(cat ippool.pid)');
    await host.machine.until('test -s skips');
    await hook('report');
    assert.match((await check()).stdout, /^warning guest_silent: VM web31/m);
  });
});

describe('ippool why, with serve --dnsmasq', { skip: missingHost() }, () => {
  before(makeHost);
  after(() => host.machine.stop());

  it("if the server manages dnsmasq itself (serve --dnsmasq), ippool why checks a VM's DHCP lease without an agent", async () => {
    await plug(HEALTHY);
    await host.serve('ippool serve --db data --dnsmasq /var/lib/hv1');
    await api('POST', 'networks', { name: 'lan', cidr: '10.88.0.0/24', unique_mac: true });
    await api('PUT', 'vms/web', { nics: [{ name: 'eth0', networks: ['lan'], mac: macOf(HEALTHY) }] });
    await assertWhy('web', 'dnsmasq', /not running/);
    assert.match((await host.machine.run('ippool status --check')).stdout, /^error dhcp_fault: .*not running/m);
    await host.run(DNSMASQ);
    await until('web', '"lease","status":"unknown"');
    await lease(HEALTHY);
    await assertWhy('web', undefined, /ok +Lease/);
  });

  it('if the server manages dnsmasq itself (serve --dnsmasq), ippool why reports that two VMs have the same host name', async () => {
    for (const id of ['a', 'b']) {
      await api('PUT', `vms/${id}`, { hostname: 'twin', nics: [{ name: 'eth0', networks: ['lan'], mac: 'auto' }] });
    }
    await assertWhy('a', 'DNS name', /twin also resolves/);
  });
});
