// Running guests keep their addresses, and get none of the host's, with a real dnsmasq and real clients. The tests build on each other.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { hostFixture } from '../../../compatibility/hosts/fixtures.ts';
import { quoted } from '../../../support/programs/machine.ts';
import { Host, missingHost } from './host.ts';

const DIR = '/var/lib/dhcp';
const SERVE = 'serve --data data --network 10.91.0.0/24 --strategy lowest --sticky 0';
/**
 * The addresses that the guests of the fixture have leased. Each NIC is in the networks default (10.91.0.0/24), b (10.92.0.0/24), a6, and b6
 * on br0, and 0.1.0 has written a line for each of its addresses. The networks c and c6 are on br1.
 */
const LEASED = [
  [1, '10.91.0.2'],
  [2, '10.92.0.3'],
  [3, '10.91.0.4'],
  [4, '10.92.0.5'],
] as const;
const macOf = (number: number) => `52:54:00:00:00:${String(number).padStart(2, '0')}`;

for (const writer of ['agent', 'serve --dnsmasq']) {
  describe(`the guests of ippool ${writer}`, { skip: missingHost() }, () => {
    const isAgent = writer === 'agent';
    let host: Host;
    /** The address that each guest has. */
    const addresses = new Map<number, string>(LEASED);

    const curl = (method: string, path: string, body?: object) =>
      `curl -sSi --fail-with-body -X ${method} ${body ? `--json ${quoted(JSON.stringify(body))}` : ''} http://127.0.0.1:8080/api/v1/${path}`;
    const api = (method: string, path: string, body?: object) => host.run(curl(method, path, body));
    const declare = (number: number, networks: string[], mac = macOf(number)) =>
      api('PUT', `vms/vm${number}`, { host: 'hv1', nics: [{ name: 'eth0', networks, mac }] });
    const hasLines = (number: number, count: number) =>
      host.machine.until(`[ $(grep -r ${macOf(number)} ${DIR}/dhcp | wc -l) = ${count} ]`);
    const startDnsmasq = () =>
      host.run(`dnsmasq --conf-file=${DIR}/ippool.conf --interface=br0,br1 --except-interface=lo --bind-dynamic \
        --log-facility=$PWD/dnsmasq.log`);
    /** Waits until a problem shows where an operator looks for it. */
    const reported = async (text: string) => {
      const request = isAgent
        ? curl('GET', 'hosts/hv1')
        : curl('POST', 'allocations', { network: 'default', vm_id: 'probe' });
      await host.machine.until(`${request} | grep -E ${quoted(`(^Warning: |"in_step":false,).*${text}`)}`);
    };

    async function stop(pidFile: string): Promise<void> {
      await host.run(`pid=$(cat ${pidFile}); kill $pid; echo $pid > stopped`);
      await host.machine.until('! kill -0 $(cat stopped)');
    }

    async function startWriter(): Promise<void> {
      if (!isAgent) return host.serve(`ippool ${SERVE} --dnsmasq ${DIR}`);
      await host.run('rm -f agent.log');
      const command = `echo $$ > agent.pid; exec ippool agent --dnsmasq ${DIR} --host hv1`;
      await host.machine.start(`sh -c ${quoted(command)}`, 'agent.log');
      await host.machine.until(`grep 'is ready' agent.log`);
    }

    async function restartWriter(): Promise<void> {
      await stop(isAgent ? 'agent.pid' : 'ippool.pid');
      await startWriter();
    }

    /** Runs dhclient, which first asks for the address that it had. Killing it leaves the lease with dnsmasq. */
    async function lease(number: number, namespace = 'guest'): Promise<string> {
      const inGuest = `nsenter --net=/run/netns/${namespace}`;
      const files = `-cf /dev/null -lf $PWD/${namespace}${number}.leases -pf $PWD/client.pid -sf $PWD/bin/bound`;
      await host.run(`${inGuest} ip link set eth0 address ${macOf(number)}; rm -f bound
        ${inGuest} dhclient -1 ${files} eth0 > client.log 2>&1`);
      await host.machine.until('kill -9 $(cat client.pid) && rm client.pid');
      return (await host.run('cat bound')).trim();
    }

    const lease6 = async (number: number) => {
      await host.run(`rm -f ${macOf(number)}.leases`); // a new request shows which line dnsmasq picks
      return (await host.solicit(macOf(number))).new_ip6_address;
    };

    async function assertUnchanged(): Promise<void> {
      for (const [number, ip] of addresses) assert.equal(await lease(number), ip);
      assert.doesNotMatch(await host.run('cat dnsmasq.log'), /DHCPNAK/);
    }

    before(async () => {
      host = await Host.make();
      host.install('bound', `sh -c '[ -z "$new_ip_address" ] || echo $new_ip_address > ${host.machine.folder}/bound'`);
      await host.run(`for pair in br0:guest br1:other; do
          bridge=\${pair%:*} name=\${pair#*:}
          ip link add $bridge up type bridge; ip netns add $name
          ip link add to-$name master $bridge up type veth peer name eth0 netns $name
          nsenter --net=/run/netns/$name sh -c 'echo 0 > /proc/sys/net/ipv6/conf/eth0/accept_dad; ip link set eth0 up'
        done
        for ip in 10.91.0.1/24 10.92.0.1/24 'fd91::1/64 nodad' 'fd92::1/64 nodad'; do ip address add $ip dev br0; done
        for ip in 10.93.0.1/24 'fd93::1/64 nodad'; do ip address add $ip dev br1; done`);
      // The recorded leases have expired by now, so they are extended.
      const fixture = hostFixture('0.1.0', `dnsmasq-${isAgent ? 'agent' : 'serve'}.tar.gz`);
      await host.run(`tar -xf ${quoted(fixture)}; mv dhcp ${DIR}
        sed -Ei "s/^[0-9]+/$(($(date +%s) + 3600))/" ${DIR}/leases
        sed -Ei 's/^( *(renew|rebind|expire)) .*/\\1 never;/' guest*.leases`);
      await startDnsmasq();
    });
    after(() => host.machine.stop());

    it('a guest whose NIC is in two networks keeps the address that it has leased under 0.1.0', async () => {
      if (isAgent) await host.serve(`ippool ${SERVE}`);
      await startWriter();
      for (const [number] of LEASED) await hasLines(number, 2);
      await assertUnchanged();
      assert.equal(await lease6(1), 'fd91::2');
    });

    it('a guest keeps its leased address after its NIC gets a second address, even across restarts of ippool and dnsmasq', async () => {
      await declare(5, ['b', 'b6']);
      await hasLines(5, 2);
      addresses.set(5, await lease(5));
      const ipv6 = await lease6(5);
      await declare(5, ['default', 'a6', 'b', 'b6']);
      await declare(6, ['default', 'b']);
      await hasLines(6, 1);
      assert.match(await lease(6), /^10\.91\./);
      await api('DELETE', 'vms/vm6');
      await hasLines(6, 0);
      await assertUnchanged();
      await stop(`${DIR}/pid`);
      await restartWriter();
      await startDnsmasq();
      await assertUnchanged();
      assert.equal(await lease6(5), ipv6);
    });

    it('if a NIC has two addresses, DHCP switches the guest to the unused address only when the address in use is released', async () => {
      await declare(5, ['b']);
      await hasLines(5, 1);
      await assertUnchanged();
      await declare(5, ['default', 'b']);
      await declare(5, ['default']);
      await host.machine.until(`grep -r ${macOf(5)}.*,10.91 ${DIR}/dhcp`);
      assert.match(await lease(5), /^10\.91\./);
    });

    it('two guests with the same MAC on different bridges of one dnsmasq each get their own IPv4 address, and ippool reports a conflict', async () => {
      await declare(7, ['default', 'a6']);
      await declare(17, ['c', 'c6'], macOf(7));
      await reported(`${macOf(7)} is on several bridges of one dnsmasq: 10.91.* on br0, 10.93.* on br1`);
      await host.machine.until(`grep 'several bridges' ${isAgent ? 'agent' : 'ippool'}.log`);
      await hasLines(7, 4);
      assert.match(await lease(7), /^10\.91\./);
      assert.match(await lease(7, 'other'), /^10\.93\./);
      await declare(17, ['c6'], macOf(7));
      if (isAgent) await host.machine.until(`${curl('GET', 'hosts/hv1')} | grep '"in_step":true'`);
      else assert.doesNotMatch(await declare(7, ['default', 'a6']), /^Warning/m);
    });

    it('a guest keeps its address if another VM on its bridge gets the same MAC in another network, and the conflict is reported', async () => {
      const ip = await lease(7);
      await declare(18, ['b'], macOf(7));
      await reported(`VMs on one bridge share the MAC ${macOf(7)}: 10.91.* of vm7 on br0, 10.92.* of vm18 on br0`);
      assert.equal(await lease(7), ip);
      await api('DELETE', 'vms/vm18');
    });

    it('a VM is never allocated an address of the hypervisor itself, even if the interface is down or the service has restarted', async () => {
      await api('DELETE', 'vms/vm17');
      await host.machine.until(`${curl('GET', 'networks/c6/reservations')} | grep -x '\\[\\]'`);
      await host.run(`ip link add idle type bridge
        ip address add 10.93.0.2/24 dev br1; ip address add 10.93.0.3/32 dev idle; ip address add fd93::2/128 dev idle`);
      for (const [network, ip] of [
        ['c', '10.93.0.3'],
        ['c6', 'fd93::2'],
      ]) {
        await host.machine.until(`${curl('GET', `networks/${network}/reservations`)} | grep '"${ip}".*host itself'`);
      }
      if (isAgent) await stop('agent.pid');
      await host.crash();
      await (isAgent ? host.serve(`ippool ${SERVE}`) : startWriter());
      assert.match(await declare(8, ['c', 'c6']), /"ip":"10\.93\.0\.4".*"ip":"fd93::3"/);
      if (isAgent) await startWriter();
    });

    it("if the hypervisor configures a VM's address on one of its own interfaces, the VM keeps the address, and ippool reports the conflict", async () => {
      const ip = /"ip":"(.*?)"/.exec(await declare(9, ['default']))?.[1];
      await host.run(`ip address add ${ip}/32 dev idle`);
      await reported(`This host and a VM have the same address: ${ip} .vm9`);
      assert.match(await api('GET', 'vms/vm9'), new RegExp(`"ip":"${ip}"`));
    });
  });
}
