// The domains of these tests run no system. A DHCP client with the same MAC stands in for each guest.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Hypervisor, missingHypervisor, nicXml } from '../support/programs/hypervisor.ts';
import { eventually } from '../support/until.ts';
import { brokenLinks, mac } from './checks.ts';
import { refusal } from './site.ts';

const ip = (number: number) => `10.77.0.${number}`;
const pin = (number: number, address: number, verb = 'add-last', flags = '--live --config') =>
  `virsh net-update ippool ${verb} ip-dhcp-host "<host mac='${mac(number)}' name='vm${number}' ip='${ip(address)}'/>" ${flags}`;
const start = (number: number) => `virsh start --paused vm${number}`;
const advisedIn = (text: string) => /virsh net-update .*? --config/.exec(text)![0].replace('NETWORK', 'ippool');

describe('an address that libvirt has pinned', { skip: missingHypervisor() }, () => {
  let host: Hypervisor;
  let bridge: string;
  const leaseOf = (number: number) => host.lease(bridge, mac(number));
  const serve = async () => {
    await host.machine.start(`sh -c 'echo $$ > service.pid; exec ippool serve'`, 'ippool.log');
    await host.machine.until('curl --silent --fail http://127.0.0.1:8080/readyz');
  };
  before(async () => {
    host = await Hypervisor.make();
    await serve();
    await host.run(`ippool setup libvirt --cidr ${ip(0)}/29 --domain vm.test`);
    bridge = /Bridge: +(\S+)/.exec(await host.run('virsh net-info ippool'))![1]!;
    for (const number of [1, 2, 3, 4]) {
      await host.define({ name: `vm${number}`, nics: nicXml('network', 'ippool', mac(number)) });
    }
  });
  after(() => host.stop());

  it("an address in a static DHCP entry of a libvirt network goes to the VM with that entry's MAC, and to no other", async () => {
    await host.run(`${pin(1, 3)}; ${start(1)}; ${pin(9, 2)}; ${start(2)}`);
    assert.deepEqual([await leaseOf(1), await leaseOf(2)], [ip(3), ip(4)]);
    assert.deepEqual(await host.resolve(ip(1), 'vm1.vm.test'), [ip(3)]);
  });

  it('a static DHCP entry in libvirt does not change the DHCP options that the guest with that address gets', async () => {
    await host.run(`ippool network update ${ip(0)}/29 --dns-servers 192.0.2.53`);
    for (const number of [1, 2]) {
      await eventually(async () => assert.equal(await host.lease(bridge, mac(number), 20, '$dns'), '192.0.2.53'));
    }
  });

  it('the allocate API skips an address as soon as virsh has added a static DHCP entry for it', async () => {
    const allocate = `curl --silent --json '{"vm_id":"script","network":"${ip(0)}/29"}' http://127.0.0.1:8080/api/v1/ip/allocate`;
    assert.equal(JSON.parse(await host.run(`${pin(8, 5)} >&2; ${allocate}`)).ip, ip(6));
  });

  it('if an IP has a static DHCP entry in libvirt, "ippool address" says so, and explicitly allocating the IP succeeds with a warning', async () => {
    assert.match((await host.machine.run(`ippool address ${ip(5)}`)).stdout, /pinned to a client .* on hv1/);
    const demand = `ippool allocate -n ${ip(0)}/29 --vm other --ip ${ip(5)} 2>&1; ippool release ${ip(5)}`;
    assert.match(await host.run(demand), /Warning: .* is pinned to/);
  });

  it('"ippool doctor" reports only that libvirt\'s static DHCP entries fill the network, and running setup libvirt again keeps them', async () => {
    assert.match(
      (await brokenLinks(host)).join('\n'),
      /^Addresses: .* is full: .* is pinned to a client by a static host of dnsmasq on hv1$/,
    );
    assert.match(await host.run('ippool setup libvirt'), /^Nothing to do\./);
    await host.run(`virsh net-update ippool add ip-dhcp-range "<range start='${ip(2)}' end='${ip(6)}'/>" --config`);
    assert.doesNotMatch(await host.run('ippool setup libvirt'), /Reserve|Release/);
    assert.deepEqual((await host.run('virsh net-dumpxml ippool')).match(/<(host|range) /g), Array(3).fill('<host '));
  });

  it("if libvirt's static DHCP entries use up a network, the error says so, and the command that doctor suggests frees an address", async () => {
    const refused = await refusal(host, start(3));
    assert.match(refused, /is full .* pinned .* virsh net-update NETWORK delete ip-dhcp-host/);
    await host.run(pin(7, 6, 'add-last', '--config'));
    const { stdout } = await host.machine.run('ippool doctor');
    assert.match(stdout, /no domain has: 10\.77\.0\.2 \(\S+09\), 10\.77\.0\.5 \(\S+08\)/);
    assert.match(stdout, /until the network ippool restarts: 10\.77\.0\.6/);
    await host.run(`${pin(7, 6, 'delete', '--config')}; ${advisedIn(stdout)}; ${start(3)}`);
    assert.equal(await leaseOf(3), ip(2));
  });

  it('if a static DHCP entry in libvirt gives VM A the address of VM B, A cannot start until B is deleted, and then gets that address', async () => {
    await host.run(`${pin(8, 5, 'delete')}; ${pin(1, 3, 'delete')}; ${pin(4, 3)}`);
    assert.match(await refusal(host, start(4)), /static host \S+04,10\.77\.0\.3, but/);
    // dnsmasq ignores ippool's line for the same address.
    assert.equal(await host.lease(bridge, mac(1), 1), undefined);
    await host.machine.until(
      "ippool host show hv1 --json | grep '10.77.0.3 to .*01, which therefore gets no DHCP lease'",
    );
    assert.match((await host.machine.run('ippool status --check 2>&1')).stdout, /^error .*10\.77\.0\.3/m);
    await host.run('virsh destroy vm1; virsh undefine vm1');
    await host.run(start(4));
    assert.equal(await leaseOf(4), ip(3));
  });

  it('a VM cannot start while its static DHCP entry in libvirt differs from its address in ippool', async () => {
    await host.run(`virsh destroy vm2; ${pin(2, 5)}`);
    assert.match(await refusal(host, start(2)), /static host .* but ippool gives 10\.77\.0\.4/);
    assert.match((await brokenLinks(host)).join(), /static host/);
    await host.run(`${pin(2, 5, 'delete')}; ${start(2)}`);
    assert.equal(await leaseOf(2), ip(4));
  });

  it('a refusal and doctor name the command that gives a VM its pinned address, and "vm set" warns when it leaves a pin', async () => {
    await host.run(`virsh destroy vm2; ${pin(2, 5)}`);
    const command = /ippool vm set \S+ --ip \S+ --replace/.exec(await refusal(host, start(2)))![0];
    const { findings } = JSON.parse((await host.machine.run('ippool doctor --json')).stdout);
    assert.ok(findings.find(({ about, level }) => about === 'dnsmasq' && level === 'problem').remedy.endsWith(command));
    await host.run(`${command}; ${start(2)}`);
    assert.equal(await leaseOf(2), ip(5));
    await host.run('virsh destroy vm2');
    const warning = await host.run(`ippool vm set vm2 --ip ${ip(4)} --replace 2>&1`);
    assert.match(warning, /Warning: The VM cannot start while dnsmasq has the static host \S+02,10\.77\.0\.5/);
    await host.run(pin(2, 5, 'delete'));
    // A guest that starts before the agent has checked the hold keeps it until its next stop, and the next test needs that address.
    await host.machine.until(`ippool reservation list -n ${ip(0)}/29 --json | jq --exit-status 'length == 0'`);
    await host.run(start(2));
    assert.equal(await leaseOf(2), ip(4));
  });

  it('doctor warns of a static DHCP entry without a MAC, and its command adds the MAC', async () => {
    const entry = `"<host name='birch' ip='${ip(5)}'/>" --live --config`;
    await host.define({ name: 'birch', nics: nicXml('network', 'ippool', mac(5)) });
    await host.run(`virsh net-update ippool add-last ip-dhcp-host ${entry}`);
    const { findings } = JSON.parse((await host.machine.run('ippool doctor --json')).stdout);
    const { what, remedy } = findings.find(({ about, level }) => about === 'Pins' && level === 'warning');
    assert.match(what, /birch.*no MAC/);
    await host.run(advisedIn(remedy));
    await eventually(() => host.run('virsh start --paused birch'));
    assert.equal(await leaseOf(5), ip(5));
    await host.run(`virsh destroy birch; virsh undefine birch; ${pin(5, 5, 'delete').replace("name='vm5' ", '')}`);
  });

  it('an address in a static DHCP entry of libvirt stays unavailable after the service restarts while the agent is down', async () => {
    await host.run(`${pin(8, 5)}; systemctl stop ippool-agent; kill $(cat service.pid)`);
    await host.machine.until('! kill -0 $(cat service.pid)');
    await serve();
    assert.match((await host.machine.run(`ippool allocate -n ${ip(0)}/29 --vm late`)).stderr, /is pinned/);
  });
});
