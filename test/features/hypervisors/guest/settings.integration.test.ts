// Takes each setting from the API through the programs that configure real guests, and compares what they have configured.
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Case, CASES, DHCP, STATIC, USUAL } from './cases.ts';
import { DIR, FAR, IN_GUEST, missingSite, Site } from './site.ts';

const macOf = (vm: number, nic = 0) => `52:54:00:ab:${String(vm).padStart(2, '0')}:0${nic}`;
const familyOf = ({ bridge }: Case) => (bridge[0]!.includes(':') ? 6 : 4);
const nicsOf = ({ networks, nics = [{ networks: Object.keys(networks) }] }: Case, vm: number) =>
  nics.map((nic, index) => ({ ...nic, name: `eth${index}`, mac: macOf(vm, index) }));

for (const writer of ['serve --dnsmasq', 'agent']) {
  describe(`a guest of ippool ${writer}`, { skip: missingSite() }, () => {
    const isAgent = writer === 'agent';
    let site: Site;
    /** The warnings of the responses that accepted each case. */
    const accepted = new Map<Case, string>();

    /** Waits until the files pass a test, and dnsmasq has read them. `serve --dnsmasq` has done so before it responds. */
    async function served(test: string): Promise<void> {
      if (!isAgent) return;
      await site.host.machine.until(`cd ${DIR}; ${test}`);
      await site.host.run(`kill -HUP $(cat ${DIR}/pid)`);
    }

    async function declare(vm: number, nics: readonly object[]): Promise<string> {
      const named = nics.map((nic, index) => ({ name: `eth${index}`, mac: macOf(vm, index), ...nic }));
      return site.api('PUT', `vms/vm${vm}`, { host: 'hv1', hostname: `vm${vm}`, nics: named });
    }

    before(async () => {
      site = await Site.make();
      const { host } = site;
      await host.run('ip address add 10.88.0.1/24 dev br0; ip address add fd88::1/64 dev br0');
      await host.serve(`ippool serve --data data --network 10.88.0.0/24 ${isAgent ? '' : `--dnsmasq ${DIR}`}`);
      await site.api('PATCH', 'networks/default', { unique_mac: true });
      await site.api('POST', 'networks', { name: 'v6', cidr: 'fd88::/64', gateway: 'fd88::1', unique_mac: true });
      for (const [vm, each] of CASES.entries()) {
        const warnings = [];
        for (const address of each.bridge) await host.run(`ip address add ${address} dev br0`);
        for (const [name, network] of Object.entries(each.networks)) {
          await host.run(`ip route replace ${network.cidr} dev br0`);
          const usual = {
            strategy: 'lowest',
            sticky_seconds: 0,
            unique_mac: familyOf(each) === 4,
            dns_servers: USUAL.dns,
          };
          warnings.push(await site.api('POST', 'networks', { name, ...usual, ...network }));
        }
        accepted.set(each, [...warnings, await declare(vm, nicsOf(each, vm))].join('\n'));
      }
      if (isAgent) await host.machine.start(`ippool agent --dnsmasq ${DIR} --host hv1`, 'agent.log');
      await host.machine.until(`grep -r ${macOf(CASES.length - 1)} ${DIR}/dhcp`);
      await host.run(`dnsmasq --conf-file=${DIR}/ippool.conf --interface=br0 --except-interface=lo --bind-dynamic \
        --log-facility=$PWD/dnsmasq.log`);
    });
    after(() => site.host.machine.stop());

    for (const [vm, each] of CASES.entries()) {
      // DHCPv6 has no gateways or prefixes, and static files do not depend on the writer.
      for (const consumer of [...(familyOf(each) === 4 ? DHCP : []), ...(isAgent ? [] : STATIC)]) {
        it(`a guest that is configured by ${consumer} ends up with the expected addresses and routes for ${each.title}`, async () => {
          const { outcome, warnings } = await site.boot(consumer, `vm${vm}`, nicsOf(each, vm));
          const [, differences, warning] = each.except?.find(([consumers]) => consumers.includes(consumer)) ?? [];
          assert.deepEqual(outcome, { ...USUAL, ...each.expected, ...differences });
          assert.match(warning && DHCP.includes(consumer) ? accepted.get(each)! : warnings, warning ?? /^$/);
          if (outcome.routes.length > 0) await site.host.run(`${IN_GUEST} ping -c 1 -W 60 ${FAR[familyOf(each)]}`);
        });
      }
    }

    if (!isAgent) {
      it('a guest that gets a /32 through CNI 1.1.0 can ping its gateway and a destination behind a static route', async () => {
        const vm = CASES.findIndex(({ networks }) => 'rented' in networks);
        await site.plug([]);
        await site.attach(`vm${vm}`, nicsOf(CASES[vm]!, vm), '1.1.0', [{ dst: `${FAR[4]}/32`, gw: '10.88.0.1' }]);
        for (const ip of ['198.51.100.1', FAR[4]]) await site.host.run(`${IN_GUEST} ping -c 1 -W 60 ${ip}`);
      });
    }

    it("DHCP gives a default route only to a guest's primary NIC, or to every NIC if none is primary", async () => {
      const routers = async () => [(await site.lease(macOf(20))).router, (await site.lease(macOf(20, 1))).router];
      const choose = (first?: boolean, second?: boolean) =>
        declare(20, [
          { networks: ['private'], primary: first },
          { networks: ['public'], primary: second },
        ]);
      await choose();
      await served(`grep -r ${macOf(20, 1)} dhcp`);
      assert.deepEqual(await routers(), ['10.5.0.1', '10.6.0.1']);
      await choose(true);
      await served('grep router options/ippool-10.6.0.3');
      assert.deepEqual(await routers(), ['10.5.0.1', undefined]);
      await choose(undefined, true);
      await served('grep router options/ippool-10.5.0.3 && ! grep router options/ippool-10.6.0.3');
      assert.deepEqual(await routers(), [undefined, '10.6.0.1']);
      await choose(false, false);
      await served('! grep router options/ippool-10.5.0.3');
      assert.deepEqual(await routers(), ['10.5.0.1', '10.6.0.1']);
    });

    it("DHCP gives a new guest the address of a deleted VM even if that VM's DHCP lease has not expired", async () => {
      for (const vm of [21, 22]) {
        assert.equal(await declare(vm, [{ networks: ['rented'], ips: ['203.0.113.11'] }]), '');
        await served(`grep -r ${macOf(vm)} dhcp`);
        assert.equal((await site.lease(macOf(vm))).ip, '203.0.113.11');
        await site.api('DELETE', `vms/vm${vm}`);
        await served(`curl -s http://127.0.0.1:8080/api/v1/hosts/hv1 | grep '"held_addresses":0'`);
      }
    });

    it("DHCP gives a guest the network's lease time and its BIOS or UEFI boot file name, with special characters intact", async () => {
      const boot_file = 'bios, "a" \\n #1.0';
      const boot_file_uefi = '12s';
      await declare(23, [{ networks: ['default'] }]);
      const settings = { dhcp_lease_seconds: 600, boot_server: '10.9.0.69', boot_file, boot_file_uefi };
      assert.equal(await site.api('PATCH', 'networks/default', settings), '');
      await served(`grep -r '${macOf(23)}.*,600' dhcp`);
      for (const [architecture, file] of [
        ['0000', boot_file],
        ['0007', boot_file_uefi],
        ['000b', boot_file_uefi],
      ]) {
        const { lease, siaddr, tftp, bootfile } = await site.lease(
          macOf(23),
          `-x 93:${architecture} -O tftp -O bootfile`,
        );
        assert.deepEqual([lease, siaddr, tftp, bootfile], ['600', '10.9.0.69', '10.9.0.69', file]);
      }
    });

    it('a guest that boots by HTTP gets a URL with the vendor class HTTPClient', async () => {
      const url = 'http://10.9.0.69/boot.efi';
      const offerTo = async (architecture: string) => {
        // The firmware asks for option 60 too.
        const { bootfile, vendor, opt60 = '' } = await site.lease(macOf(26), `-x 93:${architecture} -O bootfile -O 60`);
        return [bootfile, vendor ?? Buffer.from(opt60, 'hex').toString()];
      };
      await declare(26, [{ networks: ['default'] }]);
      await site.api('PATCH', 'networks/default', { boot_file: 'bios.0', boot_file_uefi: url });
      await served(`grep -r ${macOf(26)} dhcp && grep -r HTTPClient options`);
      assert.deepEqual(await offerTo('0010'), [url, 'HTTPClient']);
      assert.deepEqual(await offerTo('0013'), [url, 'HTTPClient']);
      assert.deepEqual(await offerTo('0007'), [url, '']);
      assert.deepEqual(await offerTo('0000'), ['bios.0', '']);

      // An upgrade rewrites the tags, which dnsmasq reads only when it starts.
      await site.host.run(`touch ${DIR}/tags.conf`);
      await site.host.machine.until("grep 'cannot boot by HTTP.*Restart dnsmasq' *.log");

      await site.api('PATCH', 'networks/default', { boot_file_uefi: 'ipxe.efi' });
      await served('grep -r ipxe.efi options');
      assert.deepEqual(await offerTo('0010'), ['ipxe.efi', '']);
    });

    if (isAgent) {
      it('DHCP gives a guest its own hypervisor and another hypervisor as DNS resolvers, for IPv4 and IPv6', async () => {
        await site.api('PUT', 'hosts/hv2', {
          bindings: [{ networks: ['default', 'v6'] }],
          addresses: ['10.88.0.250', 'fd88::250'],
        });
        await declare(27, [{ networks: ['default', 'v6'] }]);
        // A change of the network makes the agent report at once.
        await site.api('PATCH', 'networks/default', { mtu: 1500 });
        await served(`grep -r ${macOf(27)} dhcp && grep -r 10.88.0.250 options && grep -r fd88::250 options`);
        assert.equal((await site.lease(macOf(27))).dns, '10.88.0.1 10.88.0.250');
        assert.equal((await site.host.solicit(macOf(27))).new_dhcp6_name_servers, 'fd88::1 fd88::250');
      });
    }

    it("a guest gets all 33 static routes of its network by DHCP, although as text they would exceed dnsmasq's maximum line length", async () => {
      const routes = Array.from({ length: 33 }, (_, index) => ({
        to: `100.${100 + index}.0.0/16`,
        via: '192.168.100.254',
      }));
      await declare(24, [{ networks: ['front'] }]);
      await site.api('PATCH', 'networks/front', { routes });
      await served(`grep -r ${macOf(24)} dhcp && grep classless options/ippool-10.4.0.0_24`);
      const { staticroutes } = await site.lease(macOf(24), '-o -O staticroutes');
      const listed = routes.map(({ to, via }) => `${to} ${via}`).join(' ');
      assert.equal(staticroutes, `192.168.100.254/32 0.0.0.0 ${listed} 0.0.0.0/0 10.4.0.1`);
    });

    it('a guest gets search domains, NTP servers, the lease time, and the boot file by DHCPv6', async () => {
      await declare(25, [{ networks: ['v6'] }]);
      const settings = {
        domain: 'vm.test',
        search_domains: ['corp.test'],
        ntp_servers: ['fd09::123'],
        dhcp_lease_seconds: 900,
      };
      await site.api('PATCH', 'networks/v6', { ...settings, boot_server: 'fd09::69', boot_file_uefi: 'efi/a b.efi' });
      await served(`grep -r '${macOf(25)}.*,900' dhcp`);
      await site.plug([{ name: 'eth0', mac: macOf(25) }]);
      const lease = await site.host.solicit(macOf(25));
      assert.deepEqual(
        [lease.new_dhcp6_domain_search, lease.new_dhcp6_sntp_servers, lease.new_max_life, lease.new_dhcp6_bootfile_url],
        ['vm.test. corp.test.', 'fd09::123', '900', 'tftp://[fd09::69]/efi/a%20b.efi'],
      );
    });
  });
}
