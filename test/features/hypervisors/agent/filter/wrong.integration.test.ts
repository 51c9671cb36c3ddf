// What the port filter stops, with real nft, a real agent, and a real service.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkLeftoverFilter } from '../../../../../src/cli/doctor/filter.ts';
import { Programs } from '../../../../../src/cli/setup/programs.ts';
import { hostMetrics } from '../../../../../src/server/wiring/host-metrics.ts';
import { macOf, uuidOf } from '../libvirt/xml.ts';
import { advertisement, arp, inVlan, ipv4, ipv6, routerAdvertisement } from './frames.ts';
import { eventuallyInLab, guestXml, missingLab, nicXml, startLab } from './lab.ts';

describe('the port filter and a guest that is wrong', { skip: missingLab(), concurrency: 3 }, () => {
  for (const mode of ['report', 'enforce'] as const) {
    const [outcome, blocked] = mode === 'enforce' ? (['drops', true] as const) : (['passes', false] as const);

    it(`in ${mode} mode, the port filter ${outcome} and reports packets that use another VM's address, the gateway, or a free address`, async (t) => {
      const { wire, findings, admin, app, clientWith, token } = await startLab(t, mode);
      const frames = [
        ...['10.9.0.1', '10.9.0.2', '10.9.0.5'].flatMap((ip) => [arp(ip), ipv4(ip)]),
        ...['fd00:9::1', 'fd00:9::2'].flatMap((ip) => [ipv6(ip), advertisement(ip)]),
        ipv6('fd00:9::5'),
        advertisement('fd00:9::6'),
      ];
      await wire[outcome](2, ...frames, ...frames.map((frame) => inVlan(0, frame)));
      await eventuallyInLab(async () => {
        await wire[outcome](2, ...frames);
        assert.equal((await findings()).length, 7);
      });
      const texts = (await findings()).map(({ text }) => text).join('\n');
      assert.match(texts, /10\.9\.0\.1, which is the gateway/);
      assert.match(texts, /fd00:9::6, which is not allocated/);

      const { text } = (await findings()).find(({ ip }) => ip === '10.9.0.2')!;
      assert.match(text, /^VM vm2 on hv1 used 10\.9\.0\.2, which belongs to VM vm1 on hv1\. /);
      const statusIn = async (number: number) =>
        (await admin.vms.why(uuidOf(number))).links.find((link) => link.text === text)?.status;
      assert.deepEqual([await statusIn(1), await statusIn(2)], [blocked ? 'ok' : 'broken', 'broken']);

      const samples = await hostMetrics(app.hosts)
        .find(({ name }) => name === 'ippool_filter_finding')!
        .read();
      const { labels } = samples.find((each) => each.labels.used === '10.9.0.2');
      assert.deepEqual([labels.vm_id, labels.owner, labels.blocked], [uuidOf(2), uuidOf(1), String(blocked)]);
      let events = 0;
      for await (const entry of admin.audit()) if (JSON.stringify(entry).includes(text)) events++;
      assert.equal(events, 1);
      assert.equal((await clientWith(token).hosts.get('hv1')).filter_findings, undefined);
    });

    it(`in ${mode} mode, the port filter ${outcome} and reports a guest's DHCP replies, router advertisements, and use of another VM's MAC`, async (t) => {
      const { host, wire, findings } = await startLab(t, mode);

      host.domain(2).xml = guestXml(2, [nicXml(2), nicXml(3, 1)]);
      host.event(2, 'device-added');
      await eventuallyInLab(async () => {
        await wire[outcome](2, ipv4('10.9.0.3', 67, 68), ipv6('fe80::2', 547, 546), routerAdvertisement());
        await wire[outcome](['vnet3', macOf(1)], ipv4('0.0.0.0', 68, 67));
        const found = (await findings()).map((each) => [each.kind, each.owner, each.blocked]).sort();
        assert.deepEqual(found, [
          ['mac', uuidOf(1), blocked],
          ['server', undefined, blocked],
        ]);
      });
      await wire.passes(1, arp('10.9.0.2'));
      await wire.passes(2, arp('10.9.0.3'));
      await host.destroy(2);
      await eventuallyInLab(async () => assert.deepEqual(await findings(), []));
    });
  }

  it('in report mode, the port filter sends the service a sighting when a guest uses an address that is not its own', async (t) => {
    const { host, wire, app } = await startLab(t, 'report');
    host.hv.settings.bindings[0]!.observe = true;
    await wire.passes(2, arp('10.9.0.5'));
    await eventuallyInLab(() =>
      assert.deepEqual(
        app.sightings.contradictions().map(({ observation }) => observation.resource.id),
        [`10.9.0.5/${macOf(2)}`],
      ),
    );
  });

  it('the port filter keeps a resumed guest from claiming by ARP an address that now belongs to another VM', async (t) => {
    const { host, wire, boot, admin } = await startLab(t);
    await host.destroy(1);
    await admin.vms.replaceAddresses(uuidOf(1), { ips: ['10.9.0.5'] });
    await eventuallyInLab(async () => assert.equal((await admin.hosts.get('hv1')).held_addresses, 0));
    await boot(3);
    await boot(1);
    await host.reconciled();
    await host.destroy(1);
    await host.hook('restore', guestXml(1));
    await boot(1);
    await wire.isolate(1, '10.9.0.2');
    await wire.isolate(3, '10.9.0.2');
    const neighbor = await wire.run(`ip address add 10.9.0.1/29 dev br0; busybox ping -c 1 10.9.0.2
      ip netns exec vm1 busybox arping -U -c 2 -I eth0 10.9.0.2; ip neighbor show 10.9.0.2`);
    assert.match(neighbor, new RegExp(`lladdr ${macOf(3)}`));
  });

  it('the port filter still drops packets when the nftables set that records violations is full', async (t) => {
    const { host, wire } = await startLab(t);
    await host.stopAgent();
    await wire.run(
      `printf 'add element bridge ippool seen4 { "x" . ${macOf(9)} . %s }\\n' 10.0.{1..64}.{1..64} | nft -f -`,
    );
    await wire.drops(2, arp('10.9.0.2'), ipv4('10.9.0.2'));
    assert.doesNotMatch(await wire.run('nft list set bridge ippool seen4'), /vnet2/);
  });

  it('the port filter keeps dropping spoofed packets while the agent, the service, or libvirtd is down', async (t) => {
    const { host, wire } = await startLab(t);
    host.stopLibvirtd();
    for (const step of [() => host.stopAgent(), () => host.startAgent('unreachable'), () => host.startAgent()]) {
      await step();
      await wire.drops(2, arp('10.9.0.2'));
      await wire.passes(2, arp('10.9.0.3'));
    }
  });

  it('doctor finds port filter rules that are loaded although the filter is off', async (t) => {
    const { host, wire } = await startLab(t);
    await host.stopAgent();
    const check = (filter: 'off' | 'enforce') =>
      checkLeftoverFilter([{ ...host.hv.settings.bindings[0]!, filter }], new Programs({ PATH: wire.PATH }));
    assert.deepEqual(await check('enforce'), []);
    await wire.run((await check('off'))[0]!.remedy!.replace(/.*run: /, ''));
    assert.deepEqual(await check('off'), []);
  });

  it('the port filter restores its nftables table after a flush or replacement, and removes only that table when the filter is turned off', async (t) => {
    const { host, wire, boot } = await startLab(t);
    await wire.run('nft list ruleset > saved');
    await boot(3);
    for (const damage of [
      'nft flush ruleset',
      '{ echo flush ruleset; cat saved; } | nft -f -',
      'nft flush table bridge ippool',
    ]) {
      await wire.run(damage);
      await eventuallyInLab(() => wire.drops(3, arp('10.9.0.2')));
    }
    await wire.run('nft add table bridge other');
    await host.stopAgent();
    host.hv.settings.bindings[0]!.filter = 'off';
    await host.startAgent();
    assert.equal(await wire.run('nft list tables'), 'table bridge other\n');
  });
});
