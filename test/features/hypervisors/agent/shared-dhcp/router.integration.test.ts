// An agent with keep_dhcp beside a router's DHCP server. The tests build on each other.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { missingHost } from '../../dnsmasq/host.ts';
import { pageText } from '../../../../support/page.ts';
import { missingHypervisor } from '../../../../support/programs/hypervisor.ts';
import { eventually } from '../../../../support/until.ts';
import { arp, dhcpReply, inVlan, ipv4 } from '../filter/frames.ts';
import { macOf, uuidOf } from '../libvirt/xml.ts';
import { Site } from './site.ts';

const ROUTER = ['router', '74:83:c2:00:00:01'] as const;
const OFFER = '350102';
const ACK = '350105';
const NAK = '350106';
const SERVER_ID = '36040a010001';
const PXE = 'send vendor-class-identifier "PXEClient"; option arch code 93 = unsigned integer 16; send arch 0;';
/** The guests that the router knew before ippool. The first is adopted with its address; the second gets a new one. */
const ADOPTED = 7;
const SKIPPED = 8;

describe('an agent beside the DHCP server of a router', { skip: missingHypervisor() || missingHost() }, () => {
  let site: Site;
  const offerTo = (number: number) => dhcpReply(macOf(number), '10.1.0.90', OFFER);
  const untilOffers = (outcome: 'pass' | 'are dropped', number: number) =>
    eventually(
      async () => {
        assert.equal(await site.send(ROUTER, `vm${number}`, offerTo(number)), outcome === 'pass' ? '1' : '0');
      },
      { everyMs: 1000 },
    );

  before(async () => {
    site = await Site.make({ [macOf(ADOPTED)]: '10.1.0.37', [macOf(SKIPPED)]: '10.1.0.38' });
  });
  after(() => site.host.stop());

  it("a new guest gets ippool's address, although the router's DHCP server answers first", async () => {
    await site.start(1);
    assert.equal(await site.lease(1), '10.1.0.100');
    assert.equal((await site.lan.leases())[macOf(1)], undefined);
    assert.equal(await site.lan.lease('laptop'), site.lan.laptopIp);
  });

  it("the agent drops the router's DHCPNAK when a guest requests the address that it already got from ippool", async () => {
    await site.dhclient(1, 'bound to');
    const log = await site.whileSlow('DHCPNAK', () => site.dhclient(1, 'bound to'));
    assert.match(log, /DHCPACK of 10\.1\.0\.100 from 10\.1\.0\.11/);
    assert.doesNotMatch(log, /DHCPNAK|DHCPDISCOVER/);
  });

  it("the agent drops the router's DHCP replies that would give a guest an address, but passes VLAN-tagged replies and replies to other devices", async () => {
    const reply = (offered: string, options: string, more = {}) => dhcpReply(macOf(1), offered, options, more);
    const dropped = [
      offerTo(1),
      inVlan(0, offerTo(1)),
      reply('10.1.0.90', ACK),
      reply('10.1.0.100', ACK),
      reply('0.0.0.0', NAK + SERVER_ID),
      reply('0.0.0.0', SERVER_ID + NAK),
    ];
    const passed = [
      offerTo(99),
      inVlan(30, offerTo(1)),
      reply('0.0.0.0', OFFER),
      reply('0.0.0.0', SERVER_ID + OFFER),
      reply('10.1.0.100', ACK, { port: 4011 }),
      reply('10.1.0.90', OFFER, { fragmentOffset: 185 }),
    ];
    assert.equal(await site.send(ROUTER, 'vm1', ...dropped, ...passed), '000000111111');
  });

  it("an agent that blocks the router's DHCP offers to a guest still lets the offer of a PXE proxy DHCP server through", async () => {
    await site.lan.plugIn('pxe', '02:00:00:00:00:05');
    await site.lan.run(
      'pxe',
      `ip address add 10.1.0.5/24 dev eth0; dnsmasq --conf-file=/dev/null --port=0 --user=root --pid-file= --leasefile-ro \
        --log-facility=/var/log/pxe.log --dhcp-range=10.1.0.0,proxy --pxe-service=x86PC,Install,pxelinux`,
    );
    await site.start(2);
    const log = await site.whileSlow('DHCPOFFER', () => site.dhclient(2, 'DHCPOFFER of 0.0.0.0 from 10.1.0.5', PXE));
    assert.doesNotMatch(log, /from 10\.1\.0\.1$/m);
  });

  it("on a LAN with a router's DHCP server, a guest behind an intermediate bridge (as with Proxmox's firewall) gets its IP from ippool", async () => {
    await site.start(3);
    await site.host.run(`ip link add fwbr up type bridge; ip link set lan-vm3 master fwbr
      ip link add fwpr up master br0 type veth peer name fwln; ip link set fwln up master fwbr`);
    assert.equal(await site.lease(3), '10.1.0.102');
  });

  it("a VM that is exempt from the anti-spoofing port filter receives the router's DHCP offers, even on a host where that filter is off", async () => {
    await site.api('PUT', `filter-exemptions/${uuidOf(2)}`);
    await untilOffers('pass', 2);
    await site.api('DELETE', `filter-exemptions/${uuidOf(2)}`);
    await untilOffers('are dropped', 2);
  });

  it("a guest that already runs with an address from the router's DHCP may renew it, and gets ippool's address at its next start", async () => {
    await site.lan.plugIn(`vm${SKIPPED}`, macOf(SKIPPED));
    await site.startClient(SKIPPED);
    await site.hook(SKIPPED, 'prepare', 'start');
    await untilOffers('are dropped', SKIPPED);
    assert.equal(await site.renew(SKIPPED), 'renew 10.1.0.38 10.1.0.1');
    await site.stopClient(SKIPPED);
    assert.equal(await site.lease(SKIPPED), '10.1.0.103');
  });

  it("for a guest with an address from the router's DHCP pool, the agent serves the DNS name but leaves DHCP to the router", async () => {
    await site.record(ADOPTED, '10.1.0.37');
    await site.start(ADOPTED);
    assert.deepEqual(await site.host.resolve('10.1.0.11', `vm${ADOPTED}.vm.test`), ['10.1.0.37']);
    await site.startClient(ADOPTED);
    assert.equal(await site.renew(ADOPTED), 'renew 10.1.0.37 10.1.0.1');
    assert.doesNotMatch(
      await site.host.run('cat /var/log/dnsmasq.log'),
      new RegExp(`DHCP(OFFER|ACK|NAK).* ${macOf(ADOPTED)}`),
    );
  });

  it("if a VM has an address from the router's DHCP pool, the port filter stops other guests from spoofing it only while the VM runs", async () => {
    await site.stopAgent('TERM');
    await site.startAgent({ keep_dhcp: true, filter: 'enforce' });
    for (const number of [1, ADOPTED]) await site.hook(number, 'start');
    assert.equal(await site.renew(ADOPTED), 'renew 10.1.0.37 10.1.0.1');
    const frames = ['10.1.0.37', '10.1.0.1', '10.1.0.56'].flatMap((ip) => [arp(ip), ipv4(ip)]);
    await eventually(async () => assert.equal(await site.send(['vm1', macOf(1)], 'laptop', ...frames), '000011'), {
      everyMs: 1000,
    });
    assert.equal(await site.send([`vm${ADOPTED}`, macOf(ADOPTED)], 'laptop', ...frames), '110011');

    await site.stopClient(ADOPTED);
    await site.hook(ADOPTED, 'release');
    await eventually(async () => assert.equal(await site.send(['vm1', macOf(1)], 'laptop', ...frames), '110011'), {
      everyMs: 1000,
    });
  });

  it("a guest that uses the router's DHCP gets a new address if the router leased its previous address to another device while the guest was off", async () => {
    await site.dhclient(ADOPTED, 'bound to 10.1.0.37');
    await site.lan.stopDhcp();
    await site.host.run(`sed -i /${macOf(ADOPTED)}/d /run/lan/leases`);
    await site.lan.startDhcp('--dhcp-host=3c:22:fb:00:00:37,10.1.0.37');
    await site.lan.plugIn('visitor', '3c:22:fb:00:00:37');
    assert.equal(await site.lan.lease('visitor'), '10.1.0.37');

    await site.lan.run(`vm${ADOPTED}`, 'ip -4 address flush dev eth0');
    await site.hook(ADOPTED, 'prepare', 'start');
    const log = await site.dhclient(ADOPTED, 'bound to');
    const { [macOf(ADOPTED)]: ip = '' } = await site.lan.leases();
    assert.notEqual(ip, '10.1.0.37');
    assert.match(log, new RegExp(`DHCPNAK from 10\\.1\\.0\\.1$[^]*bound to ${ip} `, 'm'));
    assert.doesNotMatch(log, /10\.1\.0\.11/);
    await site.lan.run(`vm${ADOPTED}`, `ip address add ${ip}/24 dev eth0; ping -c 1 -W 30 10.1.0.37`);
    await site.lan.run('visitor', 'ping -c 1 -W 30 10.1.0.11');
  });

  it("the anti-spoofing port filter lets guests that use the router's DHCP send from each other's addresses, since the router may reassign them", async () => {
    await site.record(9, '10.1.0.39', 'fd00:1::39');
    await site.start(9);
    const frames = [arp('10.1.0.39'), ipv4('10.1.0.39'), ipv4('10.1.0.100')];
    await eventually(async () => assert.equal(await site.send(['vm1', macOf(1)], 'laptop', ...frames), '001'), {
      everyMs: 1000,
    });
    assert.equal(await site.send([`vm${ADOPTED}`, macOf(ADOPTED)], 'laptop', ...frames), '110');
  });

  it("the arping command in the port filter guide corrects the router's ARP entry for a guest's address", async () => {
    const announce = /^arping .* eth0/m.exec(pageText('docs/guides/port-filter.md'))![0];
    await site.lan.run('router', `ip neighbor replace 10.1.0.100 lladdr ${macOf(2)} dev eth0 nud stale`);
    await site.lan.run('vm1', `busybox ${announce} 10.1.0.100`);
    assert.match(await site.lan.run('router', 'ip neighbor show 10.1.0.100'), new RegExp(macOf(1)));
  });

  it("a router that forwards the VMs' DNS domain to the agent's dnsmasq, as in the shared LAN guide, resolves the VMs' names", async () => {
    const guide = pageText('docs/guides/shared-lan.md').replaceAll('vm.example.com', 'vm.test');
    const forwarding = /title="dnsmasq.conf"\n([^`]*)/.exec(guide)![1]!;
    site.host.write('resolver.conf', forwarding.replace(/.*10\.1\.0\.12\n/, ''));
    await site.lan.run('router', 'dnsmasq -C resolver.conf --user=root --pid-file= --no-resolv --stop-dns-rebind');
    await site.stopAgent('TERM');
    await site.stopDnsmasq();
    await site.startAgent({ keep_dhcp: true, filter: 'enforce', dedicated_domain: 'vm.test' });
    await site.host.machine.until('grep ^local= /var/lib/br0/ippool.conf');
    await site.startDnsmasq('--server=10.1.0.1');
    const lookUp = (name: string) => site.lan.run('laptop', `nslookup -type=A ${name}.vm.test 10.1.0.1 || true`);
    assert.match(await lookUp('vm1'), /Address: 10\.1\.0\.100/);
    assert.match(await lookUp('typo'), /NXDOMAIN/);
  });

  it("the agent's nftables rules that block the router's DHCP offers work when loaded from a saved ruleset, and are restored after a flush", async () => {
    await untilOffers('are dropped', 1);
    await site.host.run('(echo flush ruleset; nft list ruleset) > saved.nft; nft -f saved.nft');
    assert.equal(await site.send(ROUTER, 'vm1', offerTo(1), offerTo(99)), '01');
    await site.host.run('nft flush ruleset');
    await untilOffers('are dropped', 1);
  });

  it("while dnsmasq is down, the agent stops blocking the router's DHCP offers, and guests that the router serves still start", async () => {
    await site.stopDnsmasq();
    await untilOffers('pass', 1);
    await site.hook(9, 'release', 'prepare');
    await site.startDnsmasq();
    await untilOffers('are dropped', 1);
  });

  it("after the agent is killed, the firewall stops blocking the router's DHCP offers, so a guest gets an address from the router", async () => {
    await site.stopAgent('KILL');
    await untilOffers('pass', 1);
    assert.match(await site.lease(1), /^10\.1\.0\.\d\d$/);
  });

  it("when the setting for coexisting with a router's DHCP (keep_dhcp) is turned off, the agent stops blocking the router's DHCP replies", async () => {
    await site.startAgent({});
    assert.equal(await site.host.run('nft list tables'), '');
    await site.host.machine.until(`grep -r ${macOf(9)},id:.,10.1.0.39 /var/lib/br0/dhcp`);
  });
});
