// `ippool agent` on two hosts that share a segment, each with a real dnsmasq. The tests build on each other.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { quoted } from '../../../support/programs/machine.ts';
import { Host, missingHost } from './host.ts';

const SERVER = 'http://10.88.0.1:8080';
const IN = { hv1: '', hv2: 'nsenter --net=/run/netns/hv2', guest: 'nsenter --net=/run/netns/guest' };
const DEVICES = { hv1: 'br0', hv2: 'eth0' };
const macOf = (number: number) => `52:54:00:00:00:0${number}`;
type Name = keyof typeof DEVICES;

describe('ippool agent', { skip: missingHost() }, () => {
  let host: Host;
  let authorization: string;

  const api = (method: string, path: string, body: object = {}) =>
    `curl -sS --fail-with-body -X ${method} -H ${authorization} ${method === 'PUT' ? `--json ${quoted(JSON.stringify(body))}` : ''} ${SERVER}/api/v1/${path}`;
  const inStep = (name: Name) => host.machine.until(`${api('GET', `hosts/${name}`)} | grep '"in_step":true'`);
  const dnsmasq = (name: Name, flags = '') =>
    host.run(`${IN[name]} dnsmasq --conf-file=/var/lib/${name}/ippool.conf --interface=${DEVICES[name]} \
      --except-interface=lo --bind-dynamic --log-facility=$PWD/dnsmasq-${name}.log ${flags}`);

  async function startAgent(name: Name): Promise<void> {
    const command = `ippool agent --server ${SERVER} --dnsmasq /var/lib/${name} --host ${name} --token-file ${name}.token`;
    await host.run(`rm -f ${name}.log`);
    await host.machine.start(`${IN[name]} sh -c ${quoted(`echo $$ > ${name}.pid; exec ${command}`)}`, `${name}.log`);
    await host.machine.until(`grep 'is ready' ${name}.log`);
  }

  async function kill(pidFile: string, signal: string): Promise<void> {
    await host.run(`kill -${signal} $(cat ${pidFile})`);
    await host.machine.until(`! kill -0 $(cat ${pidFile})`);
  }

  /** Declares a VM, and waits until its name resolves on its host. */
  async function declare(number: number, name: Name, networks = ['default']): Promise<void> {
    const nics = [{ name: 'eth0', networks, mac: macOf(number) }];
    await host.run(api('PUT', `vms/vm${number}`, { hostname: `web${number}`, host: name, nics }));
    await host.machine.until(`grep -r ${macOf(number)} /var/lib/${name}/dhcp`);
    await host.machine.until(`busybox nslookup -type=A web${number}.vm.test 10.88.0.${name.slice(2)}`);
  }

  /** The address, the DHCP server, and the router that a client gets; nothing without a lease. */
  async function lease(number: number, tries = 30): Promise<string> {
    const { stdout } = await host.machine.run(`${IN.guest} ip link set eth0 address ${macOf(number)}
      ${IN.guest} busybox udhcpc -i eth0 -f -q -n -t ${tries} -T 2 -s $PWD/bin/bound`);
    return /^bound (.*)/m.exec(stdout)?.[1] ?? '';
  }

  before(async () => {
    host = await Host.make();
    host.install('bound', `sh -c 'echo $1 $ip $serverid $router' sh`);
    await host.run(`ip link add br0 address 02:00:00:00:00:01 up type bridge; ip address add 10.88.0.1/24 dev br0
      ip address add fd88::1/64 dev br0 nodad
      for name in hv2 guest; do
        ip netns add $name; ip link add to-$name master br0 up type veth peer name eth0 netns $name
        for device in lo eth0; do nsenter --net=/run/netns/$name ip link set $device up; done
      done
      ${IN.hv2} ip address add 10.88.0.2/24 dev eth0; ${IN.hv2} ip address add fd88::2/64 dev eth0 nodad`);
    const create = 'ippool token create --db data --json';
    const secret = async (flags: string) =>
      (JSON.parse(await host.run(`${create} ${flags}`)) as { secret: string }).secret;
    authorization = quoted(`Authorization: Bearer ${await secret('root --role admin')}`);
    for (const name of ['hv1', 'hv2']) {
      await host.run(`echo ${await secret(`${name} --role allocator --own`)} > ${name}.token`);
    }
    const network =
      '--network 10.88.0.0/24 --gateway 10.88.0.254 --exclude 10.88.0.1-10.88.0.9 --strategy lowest --sticky 0';
    await host.serve(`ippool serve --host 0.0.0.0 --data data ${network}`);
    await host.run(`${api('PATCH', 'networks/default')} --json '{"unique_mac":true,"domain":"vm.test"}'`);
    const ipv6 = {
      name: 'v6',
      cidr: 'fd88::/64',
      excluded: ['fd88::1-fd88::9'],
      strategy: 'lowest',
      sticky_seconds: 0,
    };
    const settings = { ...ipv6, unique_mac: true, domain: 'vm.test', dns_servers: ['fd88::53'] };
    await host.run(`${api('POST', 'networks')} --json ${quoted(JSON.stringify(settings))}`);
    await Promise.all([startAgent('hv1'), startAgent('hv2')]);
    // An agent says that it is ready without its networks if the service is slow, and dnsmasq reads them only when it starts.
    for (const name of ['hv1', 'hv2']) await host.machine.until(`grep dhcp-range.*fd88: /var/lib/${name}/ippool.conf`);
  });
  after(() => host.machine.stop());

  it('the agent reports a problem if dnsmasq has a dynamic DHCP range of its own inside an ippool network', async () => {
    await dnsmasq('hv1', '--dhcp-range=10.88.0.100,10.88.0.200');
    await host.machine.until(`${api('GET', 'hosts/hv1')} | grep 'dynamic range in 10.88.0.0/24'`);
    await kill('/var/lib/hv1/pid', 'TERM');
    await Promise.all([dnsmasq('hv1'), dnsmasq('hv2')]);
    await Promise.all([inStep('hv1'), inStep('hv2')]);
  });

  it('if two hypervisors share a LAN, each answers DHCP only for its own guests, but resolves the DNS names of all guests', async () => {
    await declare(1, 'hv1');
    await declare(2, 'hv2');
    assert.equal(await lease(1), '10.88.0.10 10.88.0.1 10.88.0.254');
    assert.equal(await lease(2), '10.88.0.11 10.88.0.2 10.88.0.254');
    assert.equal(await lease(9, 1), '');
    assert.doesNotMatch(await host.run('cat dnsmasq-hv*.log'), /DHCPNAK/);
    await host.machine.until('busybox nslookup -type=A web2.vm.test 10.88.0.1');
    assert.deepEqual(await host.resolve('PTR', '10.88.0.11'), ['web2.vm.test']);
  });

  it("on a LAN with two hypervisors, DHCP offers both as DNS servers, unless the operator has set dnsmasq's dns-server option", async () => {
    const offers = (resolvers: string) =>
      host.machine.until(
        `${IN.guest} busybox udhcpc -i eth0 -f -q -n -s $PWD/bin/resolvers | grep -x 'bound ${resolvers}'`,
      );
    host.install('resolvers', `sh -c 'echo $1 $dns' sh`);
    await lease(1);
    await kill('/var/lib/hv1/pid', 'TERM');
    await dnsmasq('hv1', '--dhcp-option=option:dns-server,192.0.2.53');
    // The agent finds the other host when it reports.
    await kill('hv1.pid', 'TERM');
    await startAgent('hv1');
    await offers('192.0.2.53');
    await kill('/var/lib/hv1/pid', 'TERM');
    await dnsmasq('hv1');
    await offers('10.88.0.1 10.88.0.2');
  });

  it("a VM's DNS alias resolves on both hypervisors, unless another VM has that name as its host name", async () => {
    const everywhere = async (name: string, ip: string) => {
      for (const server of ['10.88.0.1', '10.88.0.2']) {
        await host.machine.until(
          `test "$(busybox nslookup -type=A ${name} ${server} | grep '^Address: ')" = 'Address: ${ip}'`,
        );
      }
    };
    const update = (vm_id: string, names: object) =>
      host.run(
        `${api('POST', 'allocations')} --json ${quoted(JSON.stringify({ network: 'default', vm_id, nic: 'eth0', ...names }))}`,
      );
    await update('vm1', { aliases: ['shop'] });
    await update('vm2', { aliases: ['www', 'web1', 'web4'], ptr: 'mail.example.org' });
    await everywhere('www.vm.test', '10.88.0.11');
    for (const name of ['shop.vm.test', 'web1.vm.test']) await everywhere(name, '10.88.0.10');
    assert.deepEqual(await host.resolve('PTR', '10.88.0.11'), ['web2.vm.test']);
    await update('vm2', { aliases: ['www', 'web4'] });
  });

  it("a deleted VM's address is not reused while the host's agent is down, and becomes free once the agent is back", async () => {
    await kill('hv1.pid', 'KILL');
    await host.run(api('DELETE', 'vms/vm1'));
    await declare(3, 'hv2');
    assert.match(await lease(3), /^10.88.0.12 /);
    assert.match(await lease(1), /^10.88.0.10 /);
    await startAgent('hv1');
    await host.machine.until(`${api('GET', 'hosts/hv1')} | grep '"held_addresses":0'`);
    assert.deepEqual(await host.resolve('A', 'web1.vm.test'), []);
    assert.deepEqual(await host.resolve('A', 'shop.vm.test'), []);
    await declare(4, 'hv1');
    assert.match(await lease(4), /^10.88.0.10 10.88.0.1 /);
  });

  it('the agent serves an IPv6 address by DHCPv6, even if an earlier guest left a lease on it', async () => {
    for (const number of [5, 6]) {
      await declare(number, 'hv1', ['default', 'v6']);
      await host.machine.until(`busybox nslookup -type=AAAA web${number}.vm.test 10.88.0.1 | grep fd88::a`);
      const { new_ip6_address, new_dhcp6_name_servers } = await host.solicit(macOf(number));
      assert.deepEqual([new_ip6_address, new_dhcp6_name_servers], ['fd88::a', 'fd88::53']);
      await host.run(api('DELETE', `vms/vm${number}`));
      await host.machine.until(`${api('GET', 'hosts/hv1')} | grep '"held_addresses":0'`);
    }
  });

  it('an agent that restarts after kill -9 restores deleted dnsmasq files from its cache while the server is down', async () => {
    await host.crash();
    await kill('hv1.pid', 'KILL');
    await host.run('rm /var/lib/hv1/dhcp/* /var/lib/hv1/hosts/*; kill -HUP $(cat /var/lib/hv1/pid)');
    await startAgent('hv1');
    assert.match(await lease(4), /^10.88.0.10 10.88.0.1 /);
    assert.deepEqual(await host.resolve('A', 'web2.vm.test'), ['10.88.0.11']);
    assert.deepEqual(await host.resolve('A', 'www.vm.test'), ['10.88.0.11']);
    assert.deepEqual(await host.resolve('A', 'web4.vm.test'), ['10.88.0.10']);
    await kill('hv1.pid', 'TERM');
  });
});
