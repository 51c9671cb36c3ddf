// A subnet grows in both directions while real dnsmasq processes serve it. The tests of each suite build on each other.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { quoted } from '../../../support/programs/machine.ts';
import { Host, missingHost } from './host.ts';

const SMALL = '10.88.1.0/24';
const LARGE = '10.88.0.0/22';
const ROUTER = '10.88.1.254';
const OLD_MASK = '255.255.255.0';
const NEW_MASK = '255.255.252.0';
const SERVER = 'http://10.88.1.1:8080';
const HOSTS = {
  hv1: { enter: '', device: 'br0', ip: '10.88.1.1' },
  hv2: { enter: 'nsenter --net=/run/netns/hv2', device: 'eth0', ip: '10.88.1.2' },
};
const NAMES = ['hv1', 'hv2'] as const;
type Name = keyof typeof HOSTS;

const macOf = (number: number) => `52:54:00:00:00:0${number}`;
const inGuest = (number: number) => `nsenter --net=/run/netns/guest${number}`;

/** Two hosts and three guests on one segment, with the service on the first host. */
function site(flags: string) {
  let host: Host;
  const api = (method: string, path: string, body?: object) =>
    `curl -sS --fail-with-body -X ${method} -H "Authorization: Bearer $(cat token)" ${body ? `--json ${quoted(JSON.stringify(body))}` : ''} ${SERVER}/api/v1/${path}`;
  const run = (lines: string) => host.run(lines);
  const until = (command: string) => host.machine.until(command);
  const start = (name: string, enter: string, command: string) =>
    host.machine.start(`${enter} sh -c ${quoted(`echo $$ > ${name}.pid; exec ${command}`)}`, `${name}.log`);
  const stop = async (pidFile: string) =>
    until(`! kill -0 ${await run(`pid=$(cat ${pidFile}); kill $pid; printf $pid`)}`);
  const startDnsmasq = (name: Name) =>
    run(`${HOSTS[name].enter} dnsmasq --conf-file=/var/lib/${name}/ippool.conf --interface=${HOSTS[name].device} \
      --except-interface=lo --bind-dynamic --log-facility=$PWD/dnsmasq-${name}.log`);
  const nextLease = async (number: number) => {
    await until(`test -s lease${number}`);
    return (await run(`cat lease${number}; rm lease${number}`)).trim();
  };

  before(async () => {
    host = await Host.make();
    await run(`ip link add br0 address 02:00:00:00:00:01 up type bridge; ip address add 10.88.1.1/24 dev br0
      for name in hv2 guest1 guest2 guest3; do
        ip netns add $name; ip link add to-$name master br0 up type veth peer name eth0 netns $name
        for device in lo eth0; do nsenter --net=/run/netns/$name ip link set $device up; done
      done
      ${HOSTS.hv2.enter} ip address add 10.88.1.2/24 dev eth0`);
    const { secret } = JSON.parse(await run('ippool token create root --role admin --db data --json'));
    await run(`echo ${secret} > token`);
    await host.serve(`ippool serve --host 0.0.0.0 --data data --network ${SMALL} --gateway ${ROUTER} ${flags}`);
    await run(api('PATCH', 'networks/default', { unique_mac: true }));
  });
  after(() => host.machine.stop());

  return {
    api,
    run,
    until,
    stop,
    startDnsmasq,
    resize: (more = '') => run(`IPPOOL_TOKEN=$(cat token) ippool network resize default --cidr ${LARGE} ${more} 2>&1`),
    isReserved: async () => (await run(api('GET', 'networks/default/reservations'))).includes('10.88.2.0-10.88.3.254'),
    opened: () => until(`${api('GET', 'networks/default/reservations')} | grep -v 'Added by'`),
    async startAgent(name: Name) {
      const bindings = [{ networks: [SMALL], dnsmasq: `/var/lib/${name}` }];
      const token_file = `${host.machine.folder}/token`;
      const settings = { host: name, server: SERVER, token_file, state_dir: `/var/lib/state-${name}`, bindings };
      await run(`rm -f ${name}.log; echo ${quoted(JSON.stringify(settings))} > ${name}.json`);
      await start(name, HOSTS[name].enter, `ippool agent --config ${name}.json`);
      await until(`grep 'is ready' ${name}.log`);
    },
    async restartDnsmasq(name: Name) {
      await stop(`/var/lib/${name}/pid`);
      await startDnsmasq(name);
    },
    widenBridge(name: Name) {
      const { enter, device, ip } = HOSTS[name];
      return run(`${enter} ip address add ${ip}/22 dev ${device}; ${enter} ip address del ${ip}/24 dev ${device}`);
    },
    /** Starts a DHCP client that keeps running. Resolves with its event, address, netmask, and router. */
    async boot(number: number, name: Name, ip: string) {
      const nics = [{ name: 'eth0', networks: ['default'], mac: macOf(number), ips: [ip] }];
      await run(api('PUT', `vms/vm${number}`, { host: name, nics }));
      await until(`grep -r ${macOf(number)} /var/lib/${name}/dhcp`);
      const script = `[ -n "$ip" ] || exit 0; ip address replace $ip/$mask dev eth0; echo $1 $ip $subnet $router > ${host.machine.folder}/lease${number}`;
      host.install(`bound${number}`, `sh -c ${quoted(script)} sh`);
      await run(`${inGuest(number)} ip link set eth0 address ${macOf(number)}`);
      await start(`guest${number}`, inGuest(number), `busybox udhcpc -i eth0 -f -t 60 -T 2 -s $PWD/bin/bound${number}`);
      return nextLease(number);
    },
    /** Resolves as `boot` does. */
    async renew(number: number) {
      await run(`kill -USR1 $(cat guest${number}.pid)`);
      return nextLease(number);
    },
  };
}

describe('a subnet that two agents know by its CIDR', { skip: missingHost() }, () => {
  const lan = site('');
  const reports = (name: Name, text: string) => lan.until(`${lan.api('GET', `hosts/${name}`)} | grep ${quoted(text)}`);
  const assertRenewals = async (...masks: string[]) => {
    for (const [index, mask] of masks.entries()) {
      assert.equal(await lan.renew(index + 1), `renew 10.88.1.1${index + 1} ${mask} ${ROUTER}`);
    }
  };

  before(async () => {
    await Promise.all(NAMES.map(lan.startAgent));
    for (const [index, name] of NAMES.entries()) {
      await lan.until(`grep dhcp-range /var/lib/${name}/ippool.conf`);
      await lan.startDnsmasq(name);
      await lan.boot(index + 1, name, `10.88.1.1${index + 1}`);
    }
  });

  it('when a network that two hypervisors serve is enlarged, ippool reserves the added addresses and lists what the operator must reconfigure', async () => {
    const steps = /1\. On the router \(10.88.1.254\).*255.255.252.0.*\n.*hv1 and hv2.*bridge.*\n.*restart dnsmasq/;
    assert.match(await lan.resize('--dry-run'), steps);
    assert.equal(await lan.isReserved(), false);
    assert.match(await lan.resize(), steps);
    assert.equal(await lan.isReserved(), true);
  });

  it('after a network is enlarged, guests renew their DHCP leases with the old netmask as long as the hypervisors are not reconfigured', async () => {
    await lan.stop('hv2.pid');
    await lan.startAgent('hv2');
    for (const name of NAMES) await reports(name, 'but the bridge has not.*has changed since dnsmasq started');
    assert.doesNotMatch(await lan.run(lan.api('GET', 'hosts')), /not found|does not listen/);
    await assertRenewals(OLD_MASK, OLD_MASK);
  });

  it('the added range of an enlarged subnet stays reserved until every host has the new netmask and has restarted dnsmasq', async () => {
    await lan.widenBridge('hv1');
    await lan.restartDnsmasq('hv2');
    await reports('hv1', 'until dnsmasq is restarted');
    await assertRenewals(OLD_MASK, NEW_MASK);
    await lan.restartDnsmasq('hv1');
    await reports('hv1', '"in_step":true');
    await reports('hv2', 'and then restart dnsmasq"]');
    assert.equal(await lan.isReserved(), true);
    await lan.widenBridge('hv2');
    await lan.opened();
  });

  it('after a network is enlarged, a new guest gets one of the added addresses by DHCP, and can ping a guest that was already running', async () => {
    assert.equal(await lan.boot(3, 'hv2', '10.88.0.5'), `bound 10.88.0.5 ${NEW_MASK} ${ROUTER}`);
    await assertRenewals(NEW_MASK, NEW_MASK);
    await lan.run(`${inGuest(3)} ping -c 1 10.88.1.11`);
    assert.doesNotMatch(await lan.run('cat dnsmasq-hv*.log'), /DHCPNAK|DHCPRELEASE/);
  });
});

describe('a subnet of serve --dnsmasq', { skip: missingHost() }, () => {
  const lan = site('--dnsmasq /var/lib/hv1');

  it('with serve --dnsmasq, the added range of an enlarged subnet is used once the bridge has the new netmask and dnsmasq has restarted', async () => {
    await lan.startDnsmasq('hv1');
    await lan.boot(1, 'hv1', '10.88.1.11');
    assert.match(await lan.resize(), /On the server of ippool, change/);
    await lan.widenBridge('hv1');
    assert.doesNotMatch(await lan.resize(), /On the server of ippool, change/);
    assert.equal(await lan.renew(1), `renew 10.88.1.11 ${OLD_MASK} ${ROUTER}`);
    assert.equal(await lan.isReserved(), true);
    await lan.restartDnsmasq('hv1');
    await lan.opened();
    assert.equal(await lan.boot(2, 'hv1', '10.88.3.5'), `bound 10.88.3.5 ${NEW_MASK} ${ROUTER}`);
  });

  it('with serve --dnsmasq, enlarging an IPv6 network completes once dnsmasq has restarted and the bridge has the new prefix length', async () => {
    await lan.run('ip address add fd88::1/120 dev br0 nodad');
    await lan.run(lan.api('POST', 'networks', { name: 'v6', cidr: 'fd88::/120', unique_mac: true }));
    const resize = lan.api('POST', 'networks/v6/resize', { cidr: 'fd88::/64' });
    await lan.run(resize);
    await lan.restartDnsmasq('hv1');
    await lan.until(`${resize} | grep 'of the bridge' | grep -v 'restart dnsmasq'`);
    await lan.run('ip address del fd88::1/120 dev br0; ip address add fd88::1/64 dev br0 nodad');
    await lan.until(`${resize} | grep -v growth`);
  });
});
