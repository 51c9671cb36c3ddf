import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { hookSettings } from '../../../../../src/features/hypervisors/agent/hooks/hook-settings.ts';
import { HOOKSCRIPT } from '../../../../../src/features/hypervisors/agent/proxmox/config.ts';
import { ProxmoxHookCalls } from '../../../../../src/features/hypervisors/agent/proxmox/hook-calls.ts';
import { ProxmoxReconciler } from '../../../../../src/features/hypervisors/agent/proxmox/reconciler.ts';
import { uuidOf } from '../libvirt/xml.ts';
import { Root } from '../proxmox/root.ts';
import { startLan } from '../service.ts';
import { Hypervisor, macOf, withoutProcess } from '../site.ts';
import { arp } from './frames.ts';
import { eventuallyInLab, missingLab, Wire } from './lab.ts';

const HOOK = fileURLToPath(new URL('../../../../../config/proxmox/hookscript.sh', import.meta.url));
const VM = `hookscript: ${HOOKSCRIPT}\nnet0: virtio=${macOf(1)},bridge=br0,firewall=1\nsmbios1: uuid=${uuidOf(1)}\n`;
const CONTAINER = `net1: name=eth1,bridge=br0,hwaddr=${macOf(2)},ip=10.9.0.5/29,type=veth\n`;

it(
  'the port filter drops packets with a wrong address from Proxmox VMs and containers, unless the guest is ignored or was force-started',
  { skip: missingLab() },
  async (t) => {
    const { url, admin, app, tokenOf } = await startLan(t);
    const host = new Hypervisor(t, 'pve1', url, {
      token: await tokenOf('pve1'),
      hasHypervisor: true,
      dnsmasqOf: withoutProcess,
    });
    Object.assign(host.settings, { hypervisor: 'proxmox', all_guests: true });
    const wire = await Wire.attach(t, host, 'enforce', 'tap100i0 veth101i1 veth102i1 veth99i1');
    const { agent } = await host.start();
    const root = new Root(t);
    const hooks = new ProxmoxHookCalls(agent, root.files);
    const reconciler = new ProxmoxReconciler(agent, hooks, root.files);
    const vm = ['tap100i0', macOf(1)] as const;
    const container = ['veth101i1', macOf(2)] as const;

    root.define(100, VM);
    const cluster = await hooks.guests.read();
    await hooks.preStart(hooks.guests.of(cluster.vms[0]!, cluster)!, cluster);
    await reconciler.pass();
    await wire.passes(vm, arp('10.9.0.2'));
    await wire.drops(vm, arp('10.9.0.5'));
    root.run(100, `uuid=${uuidOf(1)}`);

    root.defineContainer(101, CONTAINER);
    root.setContainerRunning(101, true);
    await eventuallyInLab(() => reconciler.pass().then(() => wire.drops(container, arp('10.9.0.2'))));
    await wire.passes(container, arp('10.9.0.5'));

    // A clone keeps the static address, so it gets no allocation, and no hook keeps it from starting.
    const clone = ['veth102i1', macOf(3)] as const;
    root.defineContainer(102, CONTAINER.replace(macOf(2), macOf(3)));
    root.setContainerRunning(102, true);
    await agent.filter!.refresh();
    await reconciler.pass();
    await wire.drops(clone, arp('10.9.0.5'));
    await wire.passes(container, arp('10.9.0.5'));
    const isNamed = (vmid: number, sender: readonly [port: string, mac: string]) =>
      eventuallyInLab(async () => {
        // The agent misses a packet that arrives between its reading and its flushing of earlier violations.
        await wire.drops(sender, arp('10.9.0.5'));
        await agent.reporter.report();
        const { links } = await admin.vms.why((await admin.vms.getByVmid('101')).vm_id);
        assert.match(links.map(({ text }) => text).join('\n'), new RegExp(`^Container ${vmid} .* blocked it`, 'm'));
        assert.match(JSON.stringify(agent.status()), new RegExp(`VM ${vmid} used`));
      });
    await isNamed(102, clone);
    root.defineContainer(102, CONTAINER.replace(macOf(2), macOf(3)).replace('10.9.0.5', '10.9.0.6'));
    await reconciler.pass();
    await wire.passes(clone, arp('10.9.0.6'));

    // A restore beside the original has its MAC too, and with that its ID.
    const copy = ['veth99i1', macOf(2)] as const;
    root.defineContainer(99, CONTAINER);
    root.setContainerRunning(99, true);
    for (const lock of ['', 'lock: backup\n', '']) {
      root.defineContainer(101, CONTAINER + lock);
      await reconciler.pass();
      await wire.drops(copy, arp('10.9.0.5'));
      await wire.passes(container, arp('10.9.0.5'));
    }
    await isNamed(99, copy);
    assert.match(host.lines('dhcp').join(), /10\.9\.0\.5/);
    root.setContainerRunning(101, false);
    await reconciler.pass();
    await wire.passes(copy, arp('10.9.0.5'));
    root.setContainerRunning(99, false);
    root.destroy(99);
    root.setContainerRunning(101, true);

    // During an outage, a new static address passes, unless the agent knows that the guest cannot have it.
    const changeTo = (ip: string) => {
      root.defineContainer(101, CONTAINER.replace('10.9.0.5', ip));
      return reconciler.pass();
    };
    await admin.networks.reserve('lan', { range: '10.9.0.3', reason: 'printer' });
    await changeTo('10.9.0.3');
    t.mock.method(app, 'handler', (request) => request.socket.destroy());
    app.feed.close();
    await eventuallyInLab(async () => assert.equal(agent.isConnected, false));
    for (const ip of ['10.9.0.3', '10.9.0.2']) {
      await changeTo(ip);
      await wire.drops(container, arp(ip));
    }
    await changeTo('10.9.0.4');
    await wire.passes(container, arp('10.9.0.4'));
    await wire.drops(container, arp('10.9.0.2'));

    root.defineContainer(101, `${CONTAINER}tags: ippool-ignore\n`);
    await reconciler.pass();
    await wire.passes(container, arp('10.9.0.2'));

    await host.stop();
    await wire.drops(vm, arp('10.9.0.5'));
    const settings = join(wire.machine.folder, 'hook.conf');
    writeFileSync(settings, hookSettings({ ...host.settings, socket: `${settings}.none` }, 'IPPOOL_HOOK_WAIT=0'));
    root.write('etc/pve/qemu-server/100.conf', VM);
    await wire.run(`mount -t overlay none -o lowerdir=${root.pathOf('etc')}:/etc /etc
    for action in force pre-start; do IPPOOL_HOOK_SETTINGS=${settings} sh ${HOOK} 100 $action; done`);
    await wire.passes(vm, arp('10.9.0.5'));
  },
);
