// The names that `serve --dnsmasq` gives a real dnsmasq, whose upstream server is a second one. The tests build on each other.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { cached, isCached } from '../../../support/programs/cache.ts';
import { quoted } from '../../../support/programs/machine.ts';
import { eventually } from '../../../support/until.ts';
import { Host, missingHost, withLibrariesOf } from './host.ts';

const DIR = '/var/lib/dnsmasq';
const SERVE = `ippool serve --network 10.88.0.0/24 --data data --dnsmasq ${DIR}`;
const OUR_SERVERS = `--servers-file=${DIR}/local-names`;
const IN_GUEST = 'nsenter --net=/run/netns/guest';
const UPSTREAM_NAMES = ['printer.vm.test', 'app.web1.vm.test'];
const macOf = (number: number) => `52:54:00:00:0a:${number}`;

const SLOW = /^Warning.*has not confirmed.*/im;

describe('the names in a network with a domain', { skip: missingHost() }, () => {
  let host: Host;

  const send = (method: string, path: string, body: object) =>
    host.run(
      `curl -isS --fail-with-body -X ${method} --json ${quoted(JSON.stringify(body))} 127.0.0.1:8080/api/v1/${path}`,
    );

  /** Resolves with the headers and the body of the response, when dnsmasq has the change. A warning that dnsmasq was slow is left out. */
  async function api(method: string, path: string, body: object): Promise<string> {
    const response = await send(method, path, body);
    if (!SLOW.test(response)) return response;
    const probe = { network: 'default', vm_id: 'probe', ip: '10.88.0.99' };
    await eventually(async () => assert.doesNotMatch(await send('POST', 'allocations', probe), SLOW));
    return response.replace(SLOW, '');
  }

  /** Declares the VM at 10.88.0.NUMBER. */
  function declare(number: number, names: object): Promise<string> {
    const nics = [{ name: 'eth0', networks: ['default'], mac: macOf(number), ips: [`10.88.0.${number}`] }];
    return api('PUT', `vms/vm${number}`, { ...names, nics });
  }

  /** The host name in the lease of a guest that proposes another one. */
  async function leasedName(number: number): Promise<string | undefined> {
    const output = await host.run(`${IN_GUEST} ip link set eth0 address ${macOf(number)}
      ${IN_GUEST} busybox udhcpc -i eth0 -f -q -n -t 30 -T 2 -x hostname:own -s $PWD/bin/bound`);
    return /^bound:(.*)/m.exec(output)?.[1];
  }

  async function restartDnsmasq(flags = ''): Promise<void> {
    await host.machine.until(`! kill $(cat ${DIR}/pid)`);
    await host.run(`dnsmasq --conf-file=${DIR}/ippool.conf --interface=br0 --except-interface=lo --bind-dynamic \
      --server=127.0.0.1#5353 --cache-size=0 ${flags}`);
  }

  /** A command that succeeds if the AAAA query of web1 reaches the upstream server, which alone has an answer. */
  const IS_FORWARDED = 'busybox nslookup -type=AAAA web1.vm.test 10.88.0.1 | grep fd99::1';

  before(async () => {
    host = await Host.make();
    host.install('bound', `sh -c 'echo $1:$hostname' sh`);
    await host.run(`ip link add br0 address 02:00:00:00:00:01 up type bridge; ip address add 10.88.0.1/24 dev br0
      ip netns add guest; ip link add to-guest master br0 up type veth peer name eth0 netns guest; ${IN_GUEST} ip link set eth0 up
      dnsmasq --conf-file=/dev/null --port=5353 --listen-address=127.0.0.1 --bind-interfaces --local=/#/ \
        --host-record=${UPSTREAM_NAMES.join()},10.99.0.1 --host-record=web1.vm.test,fd99::1`);
    await host.serve(SERVE);
    await restartDnsmasq();
    await api('PATCH', 'networks/default', { domain: 'vm.test' });
  });
  after(() => host.machine.stop());

  it('a guest gets its host name by DHCP, even if the name is a number or a dnsmasq keyword such as "ignore"', async () => {
    const names = ['web1', 'ignore', '4711', '12h', '1.2.3.4', 'mx.example.org'];
    for (const [index, hostname] of names.entries()) await declare(10 + index, { hostname });
    for (const [index, hostname] of names.entries()) assert.equal(await leasedName(10 + index), hostname);
    for (const name of ['web1', 'own', 'mx.example.org']) assert.deepEqual(await host.resolve('A', name), []);
    assert.deepEqual(await host.resolve('A', 'mx.example.org.vm.test'), ['10.88.0.15']);
  });

  it('a changed host name reaches the guest in its next lease', async () => {
    await declare(11, { hostname: 'db.vm.test.' });
    assert.equal(await leasedName(11), 'db');
    await declare(11, { hostname: 'shop,www' });
    assert.equal(await leasedName(11), '');
  });

  it("dnsmasq resolves a VM whose host name equals the network's DNS domain, both with and without the domain appended", async () => {
    await declare(16, { hostname: 'vm.test' });
    for (const name of ['vm.test', 'vm.test.vm.test']) assert.deepEqual(await host.resolve('A', name), ['10.88.0.16']);
  });

  it("DHCP never sends a VM's DNS alias as the guest's host name, whether or not the network has a DNS domain", async () => {
    await declare(17, { aliases: ['www'] });
    await declare(18, { hostname: 'my_vm', aliases: ['www'] });
    await declare(19, { hostname: 'shop', aliases: ['www'] });
    for (const domain of [null, 'vm.test']) {
      await api('PATCH', 'networks/default', { domain });
      assert.deepEqual([await leasedName(17), await leasedName(18), await leasedName(19)], ['', '', 'shop']);
    }
  });

  it("dnsmasq answers queries for the VMs' DNS names itself, and still forwards all other names upstream", async () => {
    await host.machine.until(`! ${IS_FORWARDED}`);
    const { stdout } = await host.machine.run('busybox nslookup -type=AAAA web1.vm.test 10.88.0.1');
    assert.doesNotMatch(stdout, /NXDOMAIN|REFUSED|SERVFAIL|timed out/);
    assert.deepEqual(await host.resolve('A', 'web1.vm.test'), ['10.88.0.10']);
    for (const name of UPSTREAM_NAMES) assert.deepEqual(await host.resolve('A', name), ['10.99.0.1']);
    await declare(10, { hostname: 'other' });
    await host.machine.until(IS_FORWARDED);
    await declare(10, { hostname: 'web1' });
    await host.machine.until(`! ${IS_FORWARDED}`);
  });

  it("dnsmasq forwards queries for the VMs' DNS domain if the operator has given it a --server rule for that domain", async () => {
    await restartDnsmasq('--server=/vm.test/127.0.0.1#5353');
    await host.machine.until(IS_FORWARDED);
  });

  it('creating a VM with a host name causes no warning if dnsmasq still runs with the configuration of an earlier ippool release', async () => {
    await host.crash();
    await host.run(`sed -i '/tags.conf/d; /local-names/d' ${DIR}/ippool.conf; rm ${DIR}/tags.conf ${DIR}/local-names`);
    await restartDnsmasq();
    await host.serve(SERVE);
    assert.doesNotMatch(await declare(20, { hostname: 'new' }), /^Warning/im);
    assert.equal(await leasedName(20), '');
    await host.run(`echo conf-file=${DIR}/tags.conf >> ${DIR}/ippool.conf`);
    await host.crash();
    await host.serve(SERVE);
    await restartDnsmasq(OUR_SERVERS);
    assert.equal(await leasedName(20), 'new');
    await host.machine.until(`! ${IS_FORWARDED}`);
  });

  if (isCached('dnsmasq-2.85')) {
    it('dnsmasq 2.85 sends a guest its host name in the DHCP lease, but forwards an AAAA query for an IPv4-only VM upstream', async () => {
      host.install('dnsmasq', `${withLibrariesOf(cached('dnsmasq'))} ${cached('dnsmasq-2.85')}/usr/sbin/dnsmasq`);
      await restartDnsmasq(OUR_SERVERS);
      assert.equal(await leasedName(12), '4711');
      await host.machine.until(IS_FORWARDED);
    });
  }
});
