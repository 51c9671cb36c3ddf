// The hook and the agent with real libvirtd, QEMU, and dnsmasq. Each test has domains of its own.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Hypervisor, missingHypervisor, nicXml } from '../../../../support/programs/hypervisor.ts';
import { quoted } from '../../../../support/programs/machine.ts';
import { until } from '../../../../support/until.ts';
import { closeDnsSocket } from '../../dnsmasq/host.ts';
import { crash, definitionOf, eject, HOOK, libvirtStatus, reconciled, Site, startAgent, startDnsmasq } from './site.ts';
import { macOf, uuidOf } from './xml.ts';

const GONE = 'allocation_not_found';
const TARGET = 'qemu+tcp://hv2/system';
const onBridge = (number: number) => nicXml('bridge', 'br0', macOf(number));
const inNetwork = (name: string, number: number) => nicXml('network', name, macOf(number));
const inSlot = (slot: number, nic: string) => nic.replace('</', `<address type="pci" bus="0" slot="${slot}"/></`);

describe('libvirt with the hook', { skip: missingHypervisor() }, () => {
  let site: Site;
  let hv1: Hypervisor;
  let hv2: Hypervisor;

  async function define(host: Hypervisor, number: number, nics = onBridge(number), name = `vm${number}`) {
    host.write(`vm${number}.xml`, definitionOf(number, name, nics));
    await host.run(`virsh define vm${number}.xml`);
  }

  /** Starts a paused domain on hv1, which costs no CPU. @returns its addresses */
  async function boot(number: number, nics?: string, name?: string): Promise<string[]> {
    await define(hv1, number, nics, name);
    await hv1.run(`virsh start --paused ${uuidOf(number)}`);
    return (await site.vm(number))?.ips ?? [];
  }

  async function remove(host: Hypervisor, number: number): Promise<void> {
    await host.run(`virsh 'destroy ${uuidOf(number)}; undefine ${uuidOf(number)}'`);
    await site.until(number, GONE);
  }

  /** @returns what virsh shows */
  async function refused(host: Hypervisor, command: string): Promise<string> {
    const { code, stderr } = await host.machine.run(command);
    assert.equal(code, 1, command);
    return stderr;
  }

  async function assertKept(number: number, ips: string[], host = 'hv1'): Promise<void> {
    await Promise.all([reconciled(hv1), reconciled(hv2)]);
    assert.ok(ips.length > 0);
    assert.deepEqual(await site.vm(number), { ips, host });
  }

  before(async () => {
    site = await Site.make();
    ({ hv1, hv2 } = site);
    await site.setUp();
  });
  after(() => site.stop());

  it("a libvirt VM's NICs get their addresses before the VM starts, keep them while it is stopped, and lose them when it is undefined", async () => {
    const ips = await boot(1, inNetwork('other', 101) + onBridge(1) + inNetwork('small', 102));
    assert.deepEqual(ips, ['10.88.0.2', '10.89.0.2']);
    assert.equal(await hv1.lease('br0', macOf(1)), '10.88.0.2');
    assert.deepEqual(await hv1.resolve('10.88.0.1', 'vm1.vm.test'), ['10.88.0.2']);
    const shown = await hv1.run(`eval "$(${HOOK} show vm1)"; echo $VM_NICS $VM_NIC0_MAC $VM_NIC0_NETMASK $VM_NIC0_MTU`);
    assert.equal(shown, `2 ${macOf(1)} 255.255.255.0 1400\n`);
    assert.match(await refused(hv1, `${HOOK} show vm0`), /no domain named "vm0"/);

    for (const command of ['managedsave vm1', 'start --paused vm1', 'destroy vm1']) {
      await hv1.run(`virsh ${command}`);
      await assertKept(1, ips);
    }
    await hv1.run('virsh undefine vm1');
    await site.until(1, GONE);
    assert.deepEqual(await boot(2), ['10.88.0.2']);
    assert.equal(await hv1.lease('br0', macOf(2)), '10.88.0.2');
    await remove(hv1, 2);
  });

  it('the libvirt hook tells the agent whether a resuming domain has a managed save', async () => {
    const traceRestore = () => hv1.run(`sh -x ${HOOK} vm39 restore begin - < vm39.xml 2>&1`);
    await boot(39);
    await hv1.run('virsh managedsave vm39');
    assert.match(await traceRestore(), /X-Managed-Save: yes/);
    await hv1.run('virsh managedsave-remove vm39');
    assert.doesNotMatch(await traceRestore(), /X-Managed-Save: yes/);
    await hv1.run('virsh start --paused vm39');
    await remove(hv1, 39);
  });

  it('a libvirt VM keeps its address when it is renamed, or when it is undefined but still running', async () => {
    const ips = await boot(3);
    await hv1.run("virsh 'destroy vm3; domrename vm3 renamed'");
    await site.until(3, '"hostname":"renamed"');
    await assertKept(3, ips);
    await hv1.run("virsh 'start --paused renamed; undefine renamed'");
    await assertKept(3, ips);
    await hv1.run('virsh destroy renamed');
    await site.until(3, GONE);
  });

  it('a NIC that is moved from a bridge to a libvirt network loses its address only if that network leads elsewhere', async () => {
    const ips = await boot(5);
    await hv1.run('virsh destroy vm5');
    for (const network of ['forward', 'undefined']) {
      await define(hv1, 5, inNetwork(network, 5));
      await assertKept(5, ips);
    }
    await define(hv1, 5, inNetwork('other', 5));
    await site.until(5, GONE);
    await hv1.run('virsh undefine vm5');
  });

  it('the agent allocates an address for a hot-plugged libvirt NIC, and releases it once neither the definition nor a saved guest has the NIC', async () => {
    const [first] = await boot(4);
    hv1.write('network.xml', inSlot(8, inNetwork('small', 104)));
    hv1.write('bridge.xml', inSlot(9, onBridge(105)));
    await hv1.run('virsh attach-device vm4 network.xml --persistent');
    const { ips } = (await site.vm(4))!;
    assert.equal(await hv1.lease('small0', macOf(104)), ips[1]);

    await hv1.run('virsh attach-device vm4 bridge.xml --live'); // calls no hook
    await site.until(4, macOf(105));
    await eject(hv1, 'vm4', 8);
    await eject(hv1, 'vm4', 9);
    await assertKept(4, ips); // the definition still has the second NIC
    await hv1.run('virsh attach-device vm4 network.xml --live; virsh define vm4.xml; virsh managedsave vm4');
    await assertKept(4, ips); // only the saved guest has it
    await hv1.run("virsh 'start --paused vm4; destroy vm4'");
    await assertKept(4, [first!]);

    await define(hv1, 4, inNetwork('small', 4));
    await site.until(4, GONE);
    await hv1.run('virsh undefine vm4');
  });

  it('libvirt VMs with unusual names get addresses until the network is full, and a refused VM starts once another VM is undefined', async () => {
    const names = ['ignore', '4711', '12h', `a,b 'c' $(d): é`, 'IGNORE'];
    for (const [index, name] of names.entries()) {
      const [ip] = await boot(10 + index, inNetwork('small', 10 + index), name);
      assert.equal(await hv1.lease('small0', macOf(10 + index)), ip ?? 'an address', name);
      assert.match(await hv1.run(`${HOOK} show ${quoted(name)}`), new RegExp(`VM_NIC0_IP='${ip}'`));
    }
    await define(hv1, 15, onBridge(15) + inNetwork('small', 115));
    assert.match(await refused(hv1, 'virsh start vm15'), /ippool: Network 10\.89\.0\.0\/29 is full/);
    assert.equal(await site.vm(15), undefined);

    const { ips } = (await site.vm(10))!;
    await hv1.run(`virsh 'destroy ignore; undefine ignore; start --paused vm15'`);
    assert.equal(await hv1.lease('small0', macOf(115)), ips[0]);
    for (const index of names.keys()) await remove(hv1, 11 + index);
  });

  it('the libvirt hook refuses a new VM while dnsmasq is not running, but the VM keeps the allocated address for the next attempt', async () => {
    await crash(hv2, '/var/lib/br0/pid');
    await define(hv2, 16);
    assert.match(await refused(hv2, 'virsh start vm16'), /ippool: dnsmasq is not running/);
    const { ips } = (await site.vm(16))!;
    await startDnsmasq(hv2, 'br0', '/var/lib/br0');
    await hv2.run('virsh start --paused vm16');
    assert.equal(await hv2.lease('br0', macOf(16)), ips[0]);
    await remove(hv2, 16);
  });

  it('a new VM starts although dnsmasq has closed its DNS socket, and its tap makes dnsmasq listen again', async () => {
    await boot(50, inNetwork('small', 50));
    await remove(hv1, 50);
    await hv1.run(closeDnsSocket('/var/lib/small/pid', 'small0', '10.89.0.1/29'));

    const ips = await boot(51, inNetwork('small', 51));
    await hv1.machine.until('ss -uln | grep -F 10.89.0.1:53');
    assert.equal(await hv1.lease('small0', macOf(51)), ips[0]);
    await remove(hv1, 51);
  });

  it('the libvirt hook refuses to start a domain that belongs to another host, unless the start is forced', async () => {
    const ips = await boot(20);
    await define(hv2, 20);
    assert.match(await refused(hv2, 'virsh start vm20'), new RegExp(`ippool: .*hv1.*ippool force ${uuidOf(20)}`));
    await hv2.run('virsh undefine vm20');
    await assertKept(20, ips);

    await define(hv2, 20);
    await hv1.run('virsh destroy vm20');
    await hv2.run(`${HOOK} force vm20; virsh start --paused vm20`);
    await refused(hv1, 'virsh start vm20');
    await assertKept(20, ips, 'hv2');

    await crash(hv2, 'agent.pid');
    await hv2.run('virsh destroy vm20');
    await refused(hv1, 'virsh start vm20');
    await hv1.run(`${HOOK} force vm20; virsh start --paused vm20`);
    await hv2.run('virsh undefine vm20');
    await startAgent(hv2);
    await assertKept(20, ips);
    await remove(hv1, 20);
  });

  for (const [number, kind, nic] of [
    [21, 'on a bridge', onBridge(21)],
    [22, 'in a network that forwards to a bridge', inNetwork('forward', 22)],
  ] as const) {
    it(`a libvirt domain ${kind} keeps its address through completed and aborted live migrations`, async () => {
      const ips = await boot(number, nic);
      await hv1.run(`virsh resume vm${number}`);
      const failing = '/etc/libvirt/hooks/qemu.d/zz';
      await hv2.run(`printf '#!/bin/sh\\n[ "$2" != started ]\\n' > ${failing}; chmod +x ${failing}`);
      assert.match(
        await refused(hv1, `virsh migrate --live --undefinesource --persistent vm${number} ${TARGET}`),
        /zz/,
      );
      await hv2.run(`rm ${failing}`);
      await assertKept(number, ips);
      assert.equal(await hv1.lease('br0', macOf(number)), ips[0]);

      await hv1.run(`virsh migrate --live --undefinesource --persistent vm${number} ${TARGET}`);
      await assertKept(number, ips, 'hv2');
      assert.equal(await hv2.lease('br0', macOf(number)), ips[0]);
      await hv2.run(`virsh suspend vm${number}; virsh migrate --live --persistent vm${number} qemu+tcp://hv1/system`);
      await assertKept(number, ips);
      await hv2.run(`virsh undefine vm${number}`);
      await hv1.run(`virsh destroy vm${number}`);
      await assertKept(number, ips);
      await hv1.run(`virsh undefine vm${number}`);
      await site.until(number, GONE);
    });
  }

  it('the libvirt hook refuses to start a domain that has migrated away, even if the agent was down during the migration', async () => {
    await define(hv2, 24);
    await hv2.run('virsh start --paused vm24');
    await crash(hv2, 'agent.pid');
    await hv2.run('virsh migrate --live --persistent vm24 qemu+tcp://hv1/system');
    await crash(hv1, 'service.pid');
    await startAgent(hv2);
    await reconciled(hv2);
    const { stderr } = await hv2.machine.run('virsh start --paused vm24');
    await site.startService();
    assert.match(stderr, /ippool: .*Without the service/);
    await site.until(24, '"host":"hv1"');
    await hv2.run('virsh undefine vm24');
    await remove(hv1, 24);
  });

  it('a domain whose start has failed for a missing disk starts without the service, although the agent was not following libvirt', async () => {
    const disk = `<disk type="file"><source file="${hv2.machine.folder}/late.img"/><target dev="vda"/></disk>`;
    await define(hv2, 25);
    await hv2.run("virsh 'start --paused vm25; destroy vm25'");
    await define(hv2, 25, onBridge(25) + disk);
    await reconciled(hv2);
    await crash(hv1, 'service.pid');
    await crash(hv2, 'agent.pid');
    // An agent without virsh answers the hook, but gets no events, as during autostart.
    await hv2.run('mkdir broken; ln -s /bin/false broken/virsh');
    await startAgent(hv2, 'env PATH=$PWD/broken:$PATH');
    const failure = await refused(hv2, 'virsh start --paused vm25');
    const second = await hv2.machine.run('truncate -s 1M late.img; virsh start --paused vm25');
    await site.startService();
    await crash(hv2, 'agent.pid');
    await startAgent(hv2);
    assert.match(failure, /late\.img/);
    assert.deepEqual([second.code, second.stderr], [0, '']);
    await reconciled(hv2);
    await remove(hv2, 25);
  });

  it('a libvirt VM keeps its address in an offline migration, and cannot start on the target while it still runs on the source', async () => {
    const ips = await boot(23);
    await hv1.run(`virsh migrate --offline --persistent vm23 ${TARGET}`);
    await reconciled(hv2);
    assert.match(await refused(hv2, 'virsh start vm23'), /ippool: .*hv1/);
    await hv2.run('virsh undefine vm23');
    await assertKept(23, ips);

    await hv1.run(`virsh destroy vm23; virsh migrate --offline --persistent --undefinesource vm23 ${TARGET}`);
    await Promise.all([reconciled(hv1), reconciled(hv2)]);
    assert.deepEqual((await site.vm(23))?.ips, ips);
    await hv2.run('virsh start --paused vm23');
    await assertKept(23, ips, 'hv2');
    await remove(hv2, 23);
  });

  it("while the agent is down, libvirt starts only VMs outside ippool's networks, and the restarted agent drops no VM's address by mistake", async () => {
    const ips = await boot(30);
    const missed = await boot(31);
    await crash(hv1, 'agent.pid');
    await define(hv1, 32);
    assert.match(await refused(hv1, 'virsh start vm32'), /ippool: The agent is not running/);
    assert.deepEqual(await boot(33, inNetwork('other', 33)), []);
    await hv1.run("virsh 'destroy vm31; undefine vm31'");

    // A hook that fails at `reconnect` would kill the guest.
    await crash(hv1, '/run/libvirtd.pid');
    await hv1.startLibvirtd();
    assert.equal((await hv1.run('virsh domstate vm30')).trim(), 'paused');

    await crash(hv1, '/run/libvirtd.pid');
    await startAgent(hv1);
    await until(async () => (await libvirtStatus(hv1)).error);
    assert.ok(await site.vm(31), 'nothing is released while libvirt cannot be asked');
    await hv1.startLibvirtd();
    await assertKept(31, missed); // nobody has seen its deletion
    await hv1.run(`${HOOK} forget ${uuidOf(31)}`);
    await site.until(31, GONE);
    await assertKept(30, ips);
    assert.equal(await site.vm(33), undefined);

    await crash(hv1, '/run/libvirtd.pid');
    await hv1.startLibvirtd();
    await reconciled(hv1); // the agent sees a deletion only after it has reconnected
    await remove(hv1, 30);
  });

  it("libvirt VMs in the agent's cache start while the service is unreachable, even by autostart after a reboot, but a new VM does not", async () => {
    const ips = await boot(40, onBridge(40) + inNetwork('small', 140));
    await boot(41);
    await crash(hv1, 'service.pid');
    await hv1.run("virsh 'destroy vm40; autostart vm40; destroy vm41; undefine vm41'");
    await reconciled(hv1);
    await define(hv1, 42);
    assert.match(await refused(hv1, 'virsh start vm42'), /ippool: .*10\.88\.0\.1:8080/);

    await crash(hv1, 'agent.pid');
    await crash(hv1, '/run/libvirtd.pid');
    await hv1.run('rm /run/libvirt/qemu/autostarted'); // libvirt starts domains once for each boot
    await startAgent(hv1);
    await hv1.startLibvirtd();
    await hv1.machine.until('virsh domstate vm40 | grep running');
    assert.equal(await hv1.lease('br0', macOf(40)), ips[0]);

    await site.startService();
    await site.until(41, GONE);
    await assertKept(40, ips);
  });
});
