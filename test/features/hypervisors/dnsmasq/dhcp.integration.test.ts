// `ippool serve --dnsmasq` with a real dnsmasq and real DHCP clients. The tests build on each other's allocations.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { quoted } from '../../../support/programs/machine.ts';
import { closeDnsSocket, Host, missingHost, variablesIn } from './host.ts';

const DIR = '/var/lib/dnsmasq';
const SERVE = `ippool serve --network 10.88.0.0/24 --strategy lowest --sticky 0 --data data --dnsmasq ${DIR}`;
/** The warning about an invalid name, which a repeated allocation does not get. */
const OF_NAME = /^$|gets no DNS record/;
const DNSMASQ = `dnsmasq --conf-file=${DIR}/ippool.conf --interface=br0 --except-interface=lo --bind-dynamic --log-facility=$PWD/dnsmasq.log`;
const HOOK = fileURLToPath(new URL('../../../../config/vm-hook.sh', import.meta.url));
const IN_GUEST = 'nsenter --net=/run/netns/guest';
const macOf = (number: number) => `52:54:00:00:00:${String(number).padStart(2, '0')}`;

describe('ippool serve --dnsmasq', { skip: missingHost() }, () => {
  let host: Host;

  /** Sends a request that must succeed. On a busy machine, it follows the advice to repeat an allocation. */
  async function send(method: string, path: string, body?: object): Promise<{ ip: string; warning: string }> {
    const data = body ? `-H 'Content-Type: application/json' -d ${quoted(JSON.stringify(body))}` : '';
    const text = await host.run(`curl -sSi --fail-with-body -X ${method} ${data} http://127.0.0.1:8080/api/v1/${path}`);
    const warning = /^Warning: (.*)/m.exec(text)?.[1] ?? '';
    const ip = /"ip":"(.*?)"/.exec(text)?.[1] ?? '';
    if (!warning.includes('has not confirmed')) return { ip, warning };
    return path === 'allocations' ? send(method, path, body) : { ip, warning: await warningNow() };
  }

  /** The warning of a repeated allocation. */
  const warningNow = async () => (await send('POST', 'allocations', { network: 'default', vm_id: 'early' })).warning;

  async function allocate(vm_id: string, mac: number, more: object = {}, expected = /^$/): Promise<string> {
    const { ip, warning } = await send('POST', 'allocations', { network: 'default', vm_id, mac: macOf(mac), ...more });
    assert.match(warning, expected);
    return ip;
  }

  const release = (vm: string) => send('DELETE', `ip/release/${vm}?network=*`);
  const useMac = (mac: number) => `${IN_GUEST} ip link set eth0 address ${macOf(mac)}`;

  /** Sends a single DISCOVER, always with the same client ID. Resolves with what the client has learned; nothing without a lease. */
  async function discover(mac: number, seconds = 30): Promise<Record<string, string>> {
    const flags = `-f -q -n -t 1 -T ${seconds} -C -x 0x3d:ff01020304 -x hostname:chosen -O mtu -O staticroutes -O search`;
    const { stdout } = await host.machine.run(
      `${useMac(mac)}; ${IN_GUEST} busybox udhcpc -i eth0 ${flags} -s $PWD/bin/bound`,
    );
    return variablesIn(stdout);
  }

  async function stopDnsmasq(): Promise<void> {
    await host.run(`kill $(cat ${DIR}/pid)`);
    await host.machine.until(`! kill -0 $(cat ${DIR}/pid)`);
  }

  before(async () => {
    host = await Host.make();
    host.install('bound', `sh -c '[ "$1" != bound ] || env' sh`);
    await host.run(`ip netns add guest
      for enter in '' '${IN_GUEST}'; do $enter sh -c 'echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad'; done
      ip link add br0 address 02:00:00:00:00:01 up type bridge
      for address in 10.88.0.1/24 10.89.0.1/24 fd88::1/64; do ip address add $address dev br0; done
      ip link add port0 master br0 up type veth peer name eth0 netns guest
      ${IN_GUEST} ip link set eth0 up`);
    await host.serve(SERVE);
    const ipv6 = { name: 'v6', cidr: 'fd88::/64', gateway: 'first', strategy: 'lowest', sticky_seconds: 0 };
    await send('POST', 'networks', { ...ipv6, unique_mac: true, domain: 'vm.test', dns_servers: ['fd88::53'] });
  });
  after(() => host.machine.stop());

  it('ippool keeps an allocation made before dnsmasq runs, and says how to start dnsmasq', async () => {
    const { ip, warning } = await send('POST', 'allocations', { network: 'default', vm_id: 'early', mac: macOf(1) });
    assert.match(warning, /dnsmasq is not running.*--conf-file=\/var\/lib\/dnsmasq\/ippool.conf/);
    await host.run(DNSMASQ);
    assert.equal(await warningNow(), '');
    assert.equal((await discover(1)).ip, ip);
  });

  it("dnsmasq gives a guest the network's gateway, DNS servers, domain, MTU, and routes", async () => {
    const routes = [{ to: '10.7.0.0/16', via: '10.88.0.253' }];
    const dns_servers = ['10.88.0.53', '10.88.0.54'];
    await send('PATCH', 'networks/default', { gateway: '10.88.0.254', excluded: ['10.88.0.1'] });
    await send('PATCH', 'networks/default', { dns_servers, domain: 'vm.test', mtu: 1400, routes });
    const { subnet, router, dns, domain, search, mtu, staticroutes, lease } = await discover(1);
    assert.deepEqual(
      { subnet, router, dns, domain, search, mtu, staticroutes, lease },
      {
        subnet: '255.255.255.0',
        router: '10.88.0.254',
        dns: '10.88.0.53 10.88.0.54',
        domain: 'vm.test',
        search: 'vm.test',
        mtu: '1400',
        staticroutes: '10.7.0.0/16 10.88.0.253 0.0.0.0/0 10.88.0.254',
        lease: '3600',
      },
    );
  });

  it("dnsmasq resolves a VM's name before it boots, follows a rename, and drops a deleted VM's name", async () => {
    const ip = await allocate('web', 2, { hostname: 'web' });
    assert.deepEqual(await host.resolve('A', 'web.vm.test'), [ip]);
    assert.deepEqual(await host.resolve('PTR', ip), ['web.vm.test']);
    assert.equal((await discover(2)).ip, ip);
    assert.deepEqual(await host.resolve('A', 'chosen'), []);
    await send('POST', 'ip/allocate', { vm_id: 'web', hostname: 'www' });
    assert.deepEqual(await host.resolve('A', 'www.vm.test'), [ip]);
    assert.deepEqual(await host.resolve('A', 'web.vm.test'), []);
    await send('DELETE', 'ip/release/web');
    assert.deepEqual(await host.resolve('A', 'www.vm.test'), []);
    assert.deepEqual(await host.resolve('PTR', ip), []);
  });

  it("dnsmasq offers a deleted VM's address to its next owner at the first DHCPDISCOVER, and no longer answers the deleted VM", async () => {
    const ips = new Set<string | undefined>();
    for (const mac of [10, 11, 12, 13, 14]) {
      const printed = await host.run(`IPPOOL_RUN_DIR=hook IPPOOL_MAC=${macOf(mac)} sh ${quoted(HOOK)} start vm-${mac}`);
      const { ip } = await discover(mac);
      assert.match(printed, new RegExp(`^IP='${String(ip)}'`));
      ips.add(ip);
      await host.run(`IPPOOL_RUN_DIR=hook sh ${quoted(HOOK)} destroy vm-${mac}`);
    }
    assert.equal(ips.size, 1);
    assert.deepEqual(await discover(14, 1), {});
  });

  it('dnsmasq leases an address to a VM that is created with PUT /vms, and no longer resolves its name after DELETE', async () => {
    const nics = [{ name: 'eth0', networks: ['default'], mac: macOf(15) }];
    const { ip, warning } = await send('PUT', 'vms/declared', { hostname: 'declared', nics });
    assert.equal(warning, '');
    assert.equal((await discover(15)).ip, ip);
    await send('DELETE', 'vms/declared');
    assert.deepEqual(await host.resolve('A', 'declared.vm.test'), []);
  });

  it('dnsmasq offers a VM its address even if its host name is a dnsmasq keyword, a number, invalid, or a duplicate', async () => {
    const names = ['ignore', '4711', '12h', 'a,b,ignore', 'twin', 'twin'];
    const ips: string[] = [];
    for (const [index, hostname] of names.entries()) {
      ips.push(await allocate(`odd-${index}`, 20 + index, { hostname }, hostname.includes(',') ? OF_NAME : undefined));
    }
    for (const [index, ip] of ips.entries()) assert.equal((await discover(20 + index)).ip, ip, names[index]);
    assert.deepEqual(await host.resolve('A', '4711.vm.test'), [ips[1]]);
    assert.deepEqual(await host.resolve('A', 'twin.vm.test'), ips.slice(4).sort());
  });

  it('after a bulk request for 100 allocations, dnsmasq leases the last address and resolves its name', async () => {
    const requests = Array.from({ length: 100 }, (_, index) => {
      const mac = index === 99 ? macOf(29) : 'auto';
      return {
        network: 'default',
        vm_id: `batch-${index}`,
        hostname: `batch-${index}`,
        ip: `10.88.0.${101 + index}`,
        mac,
      };
    });
    assert.equal((await send('POST', 'allocations/bulk', { atomic: true, requests })).warning, '');
    assert.equal((await discover(29)).ip, '10.88.0.200');
    assert.deepEqual(await host.resolve('A', 'batch-99.vm.test'), ['10.88.0.200']);
  });

  it('dnsmasq leases a floating address for two minutes, and offers it to another VM once the address is moved there', async () => {
    const ip = await allocate('left', 30, { nic: 'vip', floating: true, ip: '10.88.0.100' });
    assert.equal((await discover(30)).lease, '120');
    await allocate('right', 31, { nic: 'vip', floating: true, ip });
    assert.equal((await discover(31)).ip, ip);
  });

  it("dnsmasq serves a VM's IPv6 address by DHCPv6 and DNS, and can lease it to another VM immediately after its release", async () => {
    const ip = await allocate('six', 40, { network: 'v6', hostname: 'six' });
    const ipv4 = await allocate('six', 40, { hostname: 'six' });
    assert.deepEqual(await host.resolve('AAAA', 'six.vm.test'), [ip]);
    assert.deepEqual(await host.resolve('PTR', ip), ['six.vm.test']);
    const { new_ip6_address, new_dhcp6_name_servers, new_dhcp6_domain_search } = await host.solicit(macOf(40));
    assert.deepEqual([new_ip6_address, new_dhcp6_name_servers, new_dhcp6_domain_search], [ip, 'fd88::53', 'vm.test.']);
    assert.equal((await discover(40)).ip, ipv4);
    await release('six');
    assert.equal(await allocate('next', 41, { network: 'v6' }), ip);
    await send('PATCH', 'networks/v6', { dns_servers: ['fd88::54'] });
    const next = await host.solicit(macOf(41));
    assert.deepEqual([next.new_ip6_address, next.new_dhcp6_name_servers], [ip, 'fd88::54']);
  });

  it('creating a network warns that dnsmasq must be restarted, and guests get no router by DHCP if the network has no gateway', async () => {
    const { warning } = await send('POST', 'networks', {
      name: 'bare',
      cidr: '10.89.0.0/24',
      excluded: ['10.89.0.1'],
      unique_mac: true,
    });
    assert.match(warning, /Restart dnsmasq/);
    await stopDnsmasq();
    await host.run(DNSMASQ);
    const ip = await allocate('bare', 50, { network: 'bare', hostname: 'bare' });
    const lease = await discover(50);
    assert.deepEqual([lease.ip, lease.router], [ip, undefined]);
  });

  it("an allocation returns a warning if dnsmasq's host has no address in the network, even if the host has a default route", async () => {
    await host.run('ip route add default via 10.88.0.254');
    await send('POST', 'networks', { name: 'far', cidr: '10.90.0.0/24', gateway: 'first', unique_mac: true });
    await stopDnsmasq();
    await host.run(DNSMASQ);
    const { warning } = await send('POST', 'allocations', { network: 'far', vm_id: 'far', mac: macOf(55) });
    assert.match(warning, /does not listen on an address in 10.90.0.0\/24/);
    assert.equal(await warningNow(), '');
    await host.run('ip route del default; ip address add 10.90.0.1/24 dev br0');
    await stopDnsmasq();
    await host.run(DNSMASQ);
    await allocate('far', 55, { network: 'far' });
  });

  it("a VM's former host name stops resolving even if dnsmasq has copied the name into the VM's lease", async () => {
    assert.match(await host.run(`cat ${DIR}/leases`), / bare /);
    await allocate('bare', 50, { network: 'bare', hostname: 'not valid' }, OF_NAME);
    assert.deepEqual(await host.resolve('A', 'bare'), []);
  });

  it('if an address changes owner while dnsmasq is down, ippool removes the old lease afterwards, so that the new VM gets the address', async () => {
    const ip = await allocate('before', 60);
    assert.equal((await discover(60)).ip, ip);
    await stopDnsmasq();
    await release('before');
    await send('POST', 'allocations', { network: 'default', vm_id: 'after', mac: macOf(61), ip });
    await host.crash();
    await host.run(DNSMASQ);
    await host.serve(SERVE);
    assert.equal(await warningNow(), '');
    assert.equal((await discover(61)).ip, ip);
  });

  it('dnsmasq serves guests while ippool is down, and ippool repairs the files at its next start', async () => {
    await host.crash();
    assert.equal((await discover(1)).ip, '10.88.0.2');
    await host.run(`rm ${DIR}/dhcp/ippool-10.88.0.2; kill -HUP $(cat ${DIR}/pid)`);
    await host.serve(SERVE);
    assert.equal(await warningNow(), '');
    assert.equal((await discover(1)).ip, '10.88.0.2');
  });

  it('an allocation succeeds with a warning while dnsmasq hangs, and the address is served once dnsmasq continues', async () => {
    await host.run(`kill -STOP $(cat ${DIR}/pid)`);
    const output = await host.run(`ippool allocate --vm patient --mac ${macOf(70)} --quiet 2>&1`);
    await host.run(`kill -CONT $(cat ${DIR}/pid)`);
    assert.match(output, /dnsmasq has not confirmed the change/);
    // A pass that was already waiting for dnsmasq delays the one that writes the file.
    await host.machine.until(`grep -r ${macOf(70)} ${DIR}/dhcp`);
    assert.equal((await discover(70)).ip, /10\.88\.0\.\d+/.exec(output)?.[0] ?? assert.fail(output));
  });

  it("ippool removes the former owner's lease although dnsmasq has closed its DNS socket, and leaves the new lease alone", async () => {
    const ip = await allocate('former', 80);
    assert.equal((await discover(80)).ip, ip);
    await host.run(closeDnsSocket(`${DIR}/pid`, 'br0', '10.88.0.1/24'));

    await release('former');
    await allocate('next', 81, { ip }, /stopped listening/);
    assert.equal((await discover(81)).ip, ip);
    assert.match(await warningNow(), /stopped listening/);
    assert.match(await host.run(`cat ${DIR}/leases`), new RegExp(macOf(81)));
  });
});
