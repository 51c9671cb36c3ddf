// A site grows to the size at which its leases get labels, beside a running dnsmasq. The tests build on each other.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { MIN_LABELED_SIZE } from '../../../../src/features/hypervisors/dnsmasq/lease-labels.ts';
import { macOf } from '../agent/libvirt/xml.ts';
import { compiled } from '../../../support/bundle.ts';
import { cached, isCached } from '../../../support/programs/cache.ts';
import { quoted } from '../../../support/programs/machine.ts';
import { Host, missingHost, withLibrariesOf } from './host.ts';
import type { Guest } from './observer.ts';

const DIR = '/var/lib/dnsmasq';
const SERVE = `serve --network 10.88.0.0/16 --data data --dnsmasq ${DIR}`;
const OBSERVER = fileURLToPath(new URL('observer.ts', import.meta.url));
const IN_GUEST = 'nsenter --net=/run/netns/guest';
/** The first network has a DNS domain, and the second has none. */
const VMS = [
  { ips: ['10.88.0.10', 'fd88::10'], hostname: 'web', aliases: ['www'] },
  { ips: ['10.88.0.11'], hostname: 'web' },
  { ips: ['10.88.0.12'], aliases: ['shop'] },
  { ips: ['10.88.0.13'] },
  { ips: ['10.89.0.14', 'fd88::14'], hostname: 'db' },
  { ips: ['10.89.0.15'], hostname: '4711' },
];
const NETWORKS = { '10.88': 'default', '10.89': '10.89.0.0/24', 'fd88:': 'fd88::/64' };
const GUESTS = VMS.map(({ ips: [ip = ''], hostname = [], aliases = [] }, index): Guest => {
  const names = [hostname, aliases].flat().flatMap((name) => [name, `${name}.vm.test`]);
  return { mac: macOf(index), ip, server: ip.replace(/\d+$/, '1'), names };
});
const skip = missingHost();

for (const version of isCached('dnsmasq-2.85') ? ['dnsmasq', 'dnsmasq-2.85'] : ['dnsmasq']) {
  describe(`lease labels with ${version}`, { skip }, () => {
    let host: Host;
    let observer: string;
    let unlabeled: Record<string, string>;

    async function api(method: string, path: string, body: object): Promise<void> {
      writeFileSync(join(host.machine.folder, 'body.json'), JSON.stringify(body));
      await host.run(`curl -sS --fail-with-body -X ${method} --json @body.json 127.0.0.1:8080/api/v1/${path}`);
    }

    async function restartDnsmasq(flags = ''): Promise<void> {
      await host.machine.until(`! kill $(cat ${DIR}/pid)`);
      await host.run(`dnsmasq --conf-file=${DIR}/ippool.conf --interface=br0 --except-interface=lo --bind-dynamic \
        --log-facility=$PWD/dnsmasq.out ${flags}`);
    }

    /** Adds a name to a file that has labels, and waits until dnsmasq has read it. */
    async function addNeighbor(ip: string): Promise<void> {
      const name = `neighbor-${ip.replaceAll('.', '-')}`;
      await api('POST', 'allocations', { network: NETWORKS[ip.slice(0, 5)], vm_id: name, hostname: name, ip });
      await host.machine.until(`busybox nslookup ${ip} 10.88.0.1 | grep ${name}`);
    }

    const observe = async () => JSON.parse(await host.run(observer)) as Record<string, string>;
    const labels = async () => (await host.run(`cat ${DIR}/leases`)).match(/ippool_\w+/g)?.sort() ?? [];

    before(async () => {
      const command = [process.execPath, ...(await compiled(OBSERVER)), JSON.stringify(GUESTS)];
      observer = `${IN_GUEST} ${command.map(quoted).join(' ')}`;
      host = await Host.make();
      host.install('dnsmasq', `${withLibrariesOf(cached('dnsmasq'))} ${cached(version)}/usr/sbin/dnsmasq`);
      await host.run(`ip link add br0 address 02:00:00:00:00:01 up type bridge; ip netns add guest
        ip link add to-guest master br0 up type veth peer name eth0 netns guest; ${IN_GUEST} ip link set eth0 up
        ip address add 10.88.0.1/16 dev br0; ip address add 10.89.0.1/24 dev br0; ip address add fd88::1/64 dev br0 nodad
        for ip in ${GUESTS.map(({ ip }) => ip).join(' ')}; do ${IN_GUEST} ip address add $ip/24 dev eth0; done
        ${IN_GUEST} ip route add default dev eth0`);
      await host.serve(`ippool ${SERVE}`);
      await api('PATCH', 'networks/default', { domain: 'vm.test' });
      await api('POST', 'networks', { cidr: '10.89.0.0/24', unique_mac: true });
      await api('POST', 'networks', { cidr: 'fd88::/64', unique_mac: true, domain: 'vm.test' });
      for (const [index, { ips, ...names }] of VMS.entries()) {
        const nics = [{ name: 'eth0', networks: ips.map((ip) => NETWORKS[ip.slice(0, 5)]), mac: macOf(index), ips }];
        await api('PUT', `vms/vm${index}`, { ...names, nics });
      }
      await host.machine.until(`grep -r ${macOf(VMS.length - 1)} ${DIR}/dhcp`);
      await restartDnsmasq();
      // The first round gives every guest a lease.
      await observe();
      unlabeled = await observe();
      assert.equal(unlabeled['PTR 10.88.0.10'], 'web.vm.test');
      assert.match(unlabeled['REQUEST 10.89.0.14 with option 81 as text'] ?? '', /^10\.89\.0\.14 .*Q.{4}db/s);
    });
    after(() => host.machine.stop());

    it('a site that grows keeps its existing DHCP leases, and gives them placeholder host names that speed up dnsmasq', async () => {
      const leases = `cut -d ' ' -f 1-3 ${DIR}/leases | sort`;
      await host.run(`${leases} > leases.before`);
      assert.deepEqual(await labels(), []);
      const requests = Array.from({ length: MIN_LABELED_SIZE }, (_, index) => {
        const name = `other${index}`;
        return { network: 'default', vm_id: name, hostname: name, ip: `10.88.${1 + (index >> 8)}.${index & 255}` };
      });
      await api('POST', 'allocations/bulk', { atomic: true, requests });
      await host.machine.until(`grep -r other${MIN_LABELED_SIZE - 1} ${DIR}/hosts`);
      await host.machine.until(`grep ippool_10_88_0_10 ${DIR}/leases`);
      await addNeighbor('10.88.0.2');
      const named = ['88_0_10', '88_0_11', '88_0_12', '89_0_14', '89_0_15'].map((end) => `ippool_10_${end}`);
      assert.deepEqual(await labels(), named);
      await host.run(`${leases} | cmp - leases.before`);
    });

    it('the placeholder host names that ippool gives DHCP leases to speed up dnsmasq do not affect DHCP replies or DNS answers', async () => {
      await addNeighbor('10.89.0.2');
      assert.deepEqual(await observe(), unlabeled);
      await restartDnsmasq();
      assert.deepEqual(await observe(), unlabeled);
    });

    it('DHCPv6 leases do not get the placeholder host names that ippool gives IPv4 leases to speed up dnsmasq', async () => {
      const bound = await host.solicit(macOf(0));
      assert.equal(bound.new_ip6_address, 'fd88::10');
      await addNeighbor('10.88.0.3');
      assert.deepEqual(await host.resolve('PTR', 'fd88::10'), ['web.vm.test']);
      assert.doesNotMatch(await host.run(`grep fd88::10 ${DIR}/leases`), /ippool_/);
    });

    it("the placeholder host names that ippool gives DHCP leases to speed up dnsmasq cause no warnings in dnsmasq's log", async () => {
      assert.doesNotMatch(await host.run('cat dnsmasq.out'), /duplicate|more than one|not giving|bad |error/i);
    });

    it('a reverse DNS lookup never returns the placeholder host name that ippool gives a DHCP lease to speed up dnsmasq', async () => {
      await host.run('ippool allocation edit 10.88.0.11 --hostname not_valid');
      await host.machine.until(`! busybox nslookup 10.88.0.11 10.88.0.1 | grep 'name ='`);
      await host.run('ippool allocation edit 10.88.0.13 --hostname late');
      await host.machine.until(`grep ippool_10_88_0_13 ${DIR}/leases`);
      assert.deepEqual(await host.resolve('PTR', '10.88.0.13'), ['late.vm.test']);
    });

    it('the placeholder host names that ippool gives DHCP leases to speed up dnsmasq are removed when dnsmasq restarts with --dhcp-script', async () => {
      await restartDnsmasq('--dhcp-script=/bin/true');
      await host.machine.until(`! grep -r ippool_ ${DIR}/dhcp ${DIR}/hosts ${DIR}/leases`);
      assert.deepEqual(await host.resolve('PTR', '10.88.0.10'), ['web.vm.test']);
    });
  });
}
