// What the port filter must never stop, with real nft, a real agent, and a real service.
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { machine } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { hookSettings } from '../../../../../src/features/hypervisors/agent/hooks/hook-settings.ts';
import { cached } from '../../../../support/programs/cache.ts';
import { macOf, uuidOf } from '../libvirt/xml.ts';
import {
  advertisement,
  arp,
  duplicateCheck,
  fragment6,
  inVlan,
  ipv4,
  ipv6,
  rarp,
  routerAdvertisement,
} from './frames.ts';
import { eventuallyInLab, guestXml, missingLab, nicXml, startLab } from './lab.ts';

const HOOK = fileURLToPath(new URL('../../../../../config/libvirt/hook.sh', import.meta.url));
/** Nobody has this address, so only a port that is not filtered can use it. */
const FREE = arp('10.9.0.6');

type Lab = Awaited<ReturnType<typeof startLab>>;

/** Runs the hooks of a second host up to the moment at which the guest may arrive. */
async function migrate({ addHost }: Lab, number: number) {
  const target = await addHost('hv2');
  const xml = await target.host.hook('migrate', guestXml(number));
  target.host.stopLibvirtd();
  await target.boot(number, xml);
  return target.wire;
}

/** Runs the real hook, which finds no agent. */
function runHook({ host, wire }: Lab, words: string, xml = ''): Promise<string> {
  const { folder } = wire.machine;
  writeFileSync(
    join(folder, 'hook.conf'),
    hookSettings({ ...host.hv.settings, socket: join(folder, 'none') }, 'IPPOOL_HOOK_WAIT=0'),
  );
  writeFileSync(join(folder, 'input'), xml);
  return wire.run(`IPPOOL_HOOK_SETTINGS=$PWD/hook.conf sh ${HOOK} ${words} < input`);
}

/** It sends nothing, because a dropped packet would make the agent ask the service by itself. */
const untilListed = ({ wire }: Lab, text: string) => wire.machine.until(`nft list ruleset | grep -F '${text}'`);

describe('the port filter and a guest that is right', { skip: missingLab(), concurrency: 3 }, () => {
  it("the port filter passes a guest's ordinary traffic, and traffic from other subnets, without reporting a violation", async (t) => {
    const { wire, findings } = await startLab(t);
    const own = [arp('10.9.0.3'), ipv4('10.9.0.3'), ipv6('fd00:9::3'), advertisement('fd00:9::3')];
    const dhcp = [
      ipv4('0.0.0.0', 68, 67),
      ipv4('10.9.0.5', 68, 67),
      ipv6('fe80::2', 546, 547),
      ipv4('10.9.0.3', 67, 67),
    ];
    const probes = [arp('0.0.0.0'), duplicateCheck('fd00:9::2'), rarp()];
    const chosen = ['fe80::2', 'fd00:9::5054:ff:fe00:2', 'fd00:9::9c1e:44d0:7a31:b2f5'].flatMap((ip) => [
      ipv6(ip),
      advertisement(ip),
    ]);
    const fragments = [ipv4('10.9.0.3', 67, 68, 100), fragment6('fd00:9::3')];
    const foreign = [arp('169.254.1.1'), ipv4('192.168.5.5'), ipv6('fd00:77::2')];
    const tagged = [arp('10.9.0.2'), ipv4('10.9.0.2', 67, 68)].map((frame) => inVlan(20, frame));
    await wire.passes(2, ...own, ...dhcp, ...probes, ...chosen, ...fragments, ...foreign, ...tagged);
    await wire.drops(1, FREE);
    await eventuallyInLab(async () =>
      assert.deepEqual(
        (await findings()).map(({ ip }) => ip),
        ['10.9.0.6'],
      ),
    );
  });

  it('the port filter lets keepalived move a floating address and virtual MAC while the service is down', async (t) => {
    const lab = await startLab(t);
    const { host, wire, admin } = lab;
    await admin.allocations.create({ network: 'lan', vm_id: uuidOf(1), nic: 'vip', ip: '10.9.0.5', floating: true });
    await untilListed(lab, '10.9.0.0-10.9.0.4');
    await host.startAgent('unreachable');
    await wire.drops(2, FREE);
    await wire.run('ip address add 10.9.0.1/29 dev br0');
    const root = cached('chroot-keepalived');
    const libraries = ['usr/lib', 'lib'].map((folder) => `${root}/${folder}/${machine()}-linux-gnu`).join(':');
    const answers = (number: number) =>
      wire.machine.until(`ip -n vm${number} address | grep 10.9.0.5 && busybox ping -c 1 -W 1 10.9.0.5 &&
        bridge fdb | grep '00:00:5e:00:01:07 dev vnet${number}'`);
    for (const number of [1, 2]) {
      await wire.isolate(number, `10.9.0.${number + 1}`);
      const lines = [
        'vrrp_instance vip {',
        'interface eth0',
        'virtual_router_id 7',
        `priority ${200 - number}`,
        'use_vmac',
        'virtual_ipaddress {',
        '10.9.0.5/32',
        '}',
        '}',
        '',
      ];
      const file = join(wire.machine.folder, `vm${number}`);
      writeFileSync(`${file}.conf`, lines.join('\n'));
      const flags = `--dont-fork --log-console --no-syslog --vrrp -f ${file}.conf -p ${file}.pid -r ${file}-vrrp.pid`;
      await wire.machine.start(
        `ip netns exec vm${number} ${root}/lib/*/ld-linux* --library-path ${libraries} ${root}/usr/sbin/keepalived ${flags}`,
        `${file}.log`,
      );
    }
    await answers(1);
    await wire.run('ip link set vnet1 down');
    await answers(2);
    assert.deepEqual(host.hv.agent.status().bindings[0]!.filter!.findings, [
      'VM vm2 used 10.9.0.6, which is not its own (blocked)',
    ]);
  });

  it('the port filter passes the virtual MAC with which a floating address was allocated', async (t) => {
    const lab = await startLab(t);
    const { host, wire, admin } = lab;
    const ip = '10.9.0.5';
    const mac = '00:00:5e:00:01:07';
    await admin.allocations.create({ network: 'lan', vm_id: uuidOf(1), nic: 'vip', ip, mac, floating: true });
    await eventuallyInLab(() => assert.ok(host.hv.lines('dhcp').join().includes(mac)));
    await untilListed(lab, '10.9.0.0-10.9.0.4');
    await host.hv.agent.filter!.refresh();
    await wire.passes(['vnet2', mac], arp(ip));
    await wire.drops(['vnet2', macOf(1)], arp(ip));
  });

  it('the port filter passes all traffic of an exempted VM, also after a migration', async (t) => {
    const lab = await startLab(t);
    const { wire, admin, clientWith, token } = lab;
    const frames = [arp('10.9.0.1'), ipv4('10.9.0.2'), ipv4('10.9.0.3', 67, 68), routerAdvertisement()];
    await assert.rejects(clientWith(token).filterExemptions.add(uuidOf(2)), { code: 'forbidden' });
    await assert.rejects(admin.filterExemptions.add('typo'), { code: 'allocation_not_found' });
    await admin.filterExemptions.add(uuidOf(2));
    assert.deepEqual(await admin.filterExemptions.list(), [{ vm_id: uuidOf(2), hostname: 'vm2' }]);
    await wire.machine.until('! nft list map bridge ippool ports | grep vnet2');
    await wire.passes(2, ...frames);
    const target = await migrate(lab, 2);
    await target.passes(2, ...frames);
    await admin.filterExemptions.remove(uuidOf(2));
    await eventuallyInLab(() => target.drops(2, ...frames));
  });

  it("the port filter lets a guest send from its VM's additional, range, and reserved addresses, and from addresses that ippool does not manage", async (t) => {
    const lab = await startLab(t);
    const { wire, admin } = lab;
    const vm_id = uuidOf(2);
    await admin.allocations.create({ network: 'lan', vm_id, ip: '10.9.0.4' });
    await admin.allocations.create({ network: 'six', vm_id, count: 4 });
    await admin.networks.reserve('lan', { range: '10.9.0.5', vm_id, reason: 'spare' });
    await admin.networks.update('six', { excluded: ['fd00:9::100-fd00:9::1ff'] });
    for (const text of ['fd00:9::200', '"vnet2" . 10.9.0.5']) await untilListed(lab, text);
    const frames = [
      ...['10.9.0.3', '10.9.0.4', '10.9.0.5'].map((ip) => arp(ip)),
      ipv6('fd00:9::6'),
      ipv6('fd00:9::123'),
    ];
    await wire.passes(2, ...frames);
    for await (const { id, mac } of admin.allocations.list({ vm_id })) if (mac) await admin.allocations.release(id);
    await eventuallyInLab(() => assert.equal(lab.host.hv.agent.records.find(vm_id)!.view.held.length, 2));
    await wire.passes(2, ...frames);
    await wire.drops(2, FREE);
  });

  it('the port filter lets a guest use its addresses and MACs on either of its NICs, and both the old and the new address during a renumbering', async (t) => {
    const lab = await startLab(t);
    const { host, wire, admin, boot, addNetwork } = lab;
    await host.destroy(2);
    await boot(2, guestXml(2, [nicXml(2), nicXml(3)]));
    for (const sender of [2, 3, ['vnet3', macOf(2)] as const]) {
      await wire.passes(sender, arp('10.9.0.3'), arp('10.9.0.4'));
    }
    await addNetwork('new', '10.10.0.0/29', '10.10.0.1');
    await admin.renumberings.start('lan', { to: 'new' });
    await lab.app.renumberingJob.run();
    const { ip } = (await admin.allocations.page({ vm_id: uuidOf(1), network: 'new' })).rows[0]!;
    for (const text of ['10.10.0.0/29', `"vnet1" . ${ip}`]) await untilListed(lab, text);
    await wire.passes(1, arp('10.9.0.2'), arp(ip));
    await wire.drops(1, arp('10.10.0.6'));
  });

  it('after a VM gets a new address, the port filter allows the old address until the guest stops, even across a migration', async (t) => {
    const lab = await startLab(t);
    const { host, wire, admin, boot } = lab;
    await admin.vms.replaceAddresses(uuidOf(1), { ips: ['10.9.0.4'] });
    await admin.vms.replaceAddresses(uuidOf(2), { ips: ['10.9.0.5'] });
    await eventuallyInLab(() => assert.match(host.hv.lines('dhcp').join(), /10\.9\.0\.5/));
    for (const each of [wire, await migrate(lab, 2)]) {
      await each.passes(2, arp('10.9.0.3'), arp('10.9.0.5'));
      await each.drops(2, FREE);
    }
    await host.destroy(1);
    await eventuallyInLab(async () => assert.equal((await admin.hosts.get('hv1')).held_addresses, 1));
    await boot(1);
    await wire.drops(1, arp('10.9.0.2'));
  });

  it('the port filter drops no packets if the agent has lost its cache, the service names no ranges to guard, or a backup has just been restored', async (t) => {
    const { host, wire, app } = await startLab(t);
    await host.stopAgent();
    rmSync(host.hv.settings.state_dir, { recursive: true });
    await host.startAgent('unreachable');
    await wire.passes(2, arp('10.9.0.3'), FREE);
    await host.startAgent();
    await eventuallyInLab(() => wire.drops(2, FREE));
    await wire.passes(2, arp('10.9.0.3'));

    const report = app.hosts.report.bind(app.hosts);
    const unguarded = t.mock.method(app.hosts, 'report', (scope, agent, body) =>
      report(scope, agent, { ...body, filter: undefined }),
    );
    await host.startAgent();
    await eventuallyInLab(() => wire.passes(2, arp('10.9.0.3'), FREE, routerAdvertisement()));
    unguarded.mock.restore();

    const origin = { at: app.clock.now, actor: 'test', request_id: 'restore' };
    app.reducers.apply({
      type: 'host_reported',
      name: 'hv2',
      networks: ['default'],
      problems: [],
      restored_at: origin.at,
      ...origin,
    });
    await host.startAgent();
    await eventuallyInLab(() =>
      assert.match(host.hv.agent.status().bindings[0]!.filter!.unfiltered[0]!.reason, /has lost data/),
    );
    await wire.passes(2, arp('10.9.0.3'), FREE);
  });

  it("the port filter stops applying a guest's rules when its NIC moves to an unmanaged bridge, or another guest reuses its port name", async (t) => {
    const { host, wire, boot, addNetwork } = await startLab(t);
    const { bindings, state_dir } = host.hv.settings;
    await addNetwork('twin', '10.9.0.0/29', '10.9.0.1', { vrf: 'blue', excluded: ['10.9.0.6'] });
    await host.stopAgent();
    bindings.unshift({
      bridge: 'br1',
      vrf: 'blue',
      networks: ['twin'],
      dnsmasq: `${state_dir}-blue`,
      filter: 'enforce',
    });
    await host.startAgent();
    await boot(3, guestXml(3, [nicXml(3, 3, 'br1')]));
    await wire.passes(3, arp('10.9.0.2'), FREE);
    await wire.drops(3, arp('10.9.0.3'));

    await host.reconciled();
    host.domain(2).xml = guestXml(2, [nicXml(2, 2, 'unbound')]);
    await eventuallyInLab(() => wire.passes(2, FREE));

    await host.reconciled();
    host.stopLibvirtd();
    await wire.drops(1, FREE);
    await boot(4, guestXml(4, [nicXml(1, 4, 'unbound')]));
    await wire.passes(['vnet1', macOf(4)], FREE);
  });

  it('a guest that is force-started while the agent is down bypasses the port filter until the agent reconnects to the service', async (t) => {
    const lab = await startLab(t);
    const { host, wire } = lab;
    await host.stopAgent();
    await runHook(lab, `force ${uuidOf(2)}`);
    for (const operation of ['prepare', 'start']) await runHook(lab, `vm2 ${operation} begin -`, guestXml(2));
    await wire.passes(2, FREE);
    await wire.drops(1, FREE);
    await (await host.startAgent('unreachable')).reconciled();
    await wire.passes(2, FREE);
    await host.startAgent();
    await eventuallyInLab(() => wire.drops(2, FREE));

    await host.stopAgent();
    await runHook(lab, 'vm4 start begin -', guestXml(4, [nicXml(1, 4, 'unbound')]));
    await runHook(lab, 'vm2 release end -', guestXml(2, []));
    for (const number of [1, 2]) await wire.passes(number, FREE);
  });

  it("if nft refuses the port filter's rules, guests still start, all traffic passes, and the agent's status shows the problem", async (t) => {
    const { host, wire, boot } = await startLab(t);
    await wire.run(
      `sed -i '1a case "$*" in *own4*) echo Error: No buffer space available >\\&2; exit 1 ;; esac' outside/nft`,
    );
    await boot(3);
    await eventuallyInLab(() =>
      assert.match(host.hv.agent.status().bindings[0]!.filter!.problem!, /No buffer space.*All traffic passes/),
    );
    for (const number of [1, 3]) await wire.passes(number, FREE);
    await wire.run('sed -i 2d outside/nft');
    await eventuallyInLab(() => wire.drops(3, FREE));
  });
});
