import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { fixture } from '../../importer/formats/samples.ts';
import { startSite } from './site.ts';

const A = '10.0.1.50';
const B = '10.0.1.51';
const C = '10.0.1.52';
const M1 = '52:54:00:00:01:50';
const M2 = '52:54:00:00:01:51';
const M3 = '52:54:00:00:01:52';
const U1 = 'abcdef00-0000-4000-8000-000000000001';
const U2 = 'abcdef00-0000-4000-8000-000000000002';
const VMS = [`${A} alder alder`, `${B} birch birch`];
const NAMED = [`${A} alder`, `${B} birch`];
const FREE = ['10.0.1.2 maple'];

/** Each file or text, its allocations with their VM, NIC, host name, and hypervisor, and what the import must say. */
const IMPORTED: [input: string, held: string[], output?: RegExp][] = [
  ['02-address-under-host.csv', VMS],
  ['04-host-is-the-guest.csv', [`${A} 101 alder`, `${B} 102 birch`, `${C} 103 cedar`], /--map 'Host=hostname'/],
  ['05-vm-yes-or-no.csv', [...NAMED, `${C} cedar`], /"VM" is not imported/],
  ['06-no-vm.csv', [`${A} alder alder`, B, C], /line 3: without the VM "N\/A"/],
  ['07-list-of-hypervisors.csv', [`${A} pve1`, `${B} pve2`]],
  ['08-name-of-the-port.csv', [...NAMED, '10.0.1.60 alder']],
  ['10-second-address-of-a-host.csv', NAMED, /"Storage IP" contains addresses/],
  ['11-long-role.csv', VMS, /line 2: without role: .*64 characters/],
  ['12-markdown.md', VMS, /^Imported 0 networks and 2 allocations\n$/],
  ['13-hostname-is-the-hypervisor.csv', [...VMS, `${C} cedar cedar`], /"Hostname" is not imported/],
  ['14-localhost.csv', [`${A} alder`, B], /line 3: without the host name "localhost"/],
  ['15-former-address.csv', FREE, /"old_ip" contains addresses/],
  ['16-servers-in-options.conf', ['10.0.2.50 alder'], /Reserved line 3: 10.0.2.2 .*\nReserved line 4: 10.0.2.3 /],
  ['17-name-without-dhcp.conf', [`${A} alder`], /Reserved line 2: 10.0.1.2 /],
  [`dhcp-host=alder,${A} # ${B}\ndhcp-option=6,${A},10.0.1.1,9.9.9.9`, [`${A} alder`], /^(?![^]*Left out)/],
  ['18-page-with-two-tables.md', VMS, /^(?![^]*(?:#1|Left out))[^]*table at line 10: it has no column of addresses/],
  [
    `|VM|Day|\n|-|-|\n|fir|1|\n\n|VM|IP|\n|-|-|\n|alder|${A}|\n\nRun "a | b.\n\nIP|Port|VM\n-|-|-\n${B}|80|birch\n\nAsk ${C}.`,
    VMS,
    /Reserved line 15: 10.0.1.52 is only mentioned/,
  ],
  [`${'Text\n'.repeat(60)}|VM|IP|\n|-|-|\n|alder|${A}|\n\n|birch|${B}|\n\nThe end`, VMS],
  [
    `|VM|IP|\n|-|-|\n|alder|${A}|\n\nThe printer has ${C}.\n\n|IP (10.0.1.0/24)|VM|\n|-|-|\n|${B}|birch|`,
    VMS,
    /Reserved line 5: 10.0.1.52 is only mentioned/,
  ],
  ['19-second-header.csv', [`${A} alder alder pve1`, `${B} birch`, `${C} cedar`], /line 4 for the header/],
  [`VM,IP\nalder,${A}\nService,Port,IP\nweb,80,${B}`, [VMS[0]!, B]],
  [`VM,IP,Node\nalder,${A},pve1\n\nService,Mgmt IP,Port\nweb,${B},80`, [`${A} alder alder pve1`, B]],
  [`Service,IP,Port\nweb,${A},80\n\nVM,IP\nbirch,${B}`, [A, VMS[1]!]],
  [`VM,IP Address,Family\nfir,,IPv4\nalder,${A},IPv4\n\noak,no IP,\nbirch,${B},IPv4`, VMS],
  [
    `VM,Host,IP,MAC\nalder,kvm1,${A},${M1}\nalder,kvm1,${B},${M2}`,
    [`${A} alder alder kvm1`, `${B} alder eth1 alder kvm1`],
  ],
  [`VM,FQDN,IP,MAC\nalder,www,${A},${M1}\nalder,mail,${B},${M2}`, [`${A} alder www`, `${B} alder eth1 mail`]],
  [`VMID,Host,IP\n101,zeus,${A}\n102,hera,${B}`, [`${A} 101 zeus`, `${B} 102 hera`], /--map 'Host=hostname'/],
  [`VM,Host,Node,IP\n101,alder,pve1,${A}\n102,birch,pve1,${B}`, [`${A} 101 alder pve1`, `${B} 102 birch pve1`]],
  [`VM,Hostname,IP\nalder,www,${A}\nbirch,www,${B}`, [`${A} alder www`, `${B} birch www`], /Hostname=ignore/],
  [`Name;Virtual Machine;IP\nalder;Y;${A}\nbirch;N;${B}`, NAMED],
  [`Host,IP,VM\nalder,${A},1\nbirch,${B},1`, NAMED],
  [`vm_id,ip,hostname\n?,${A},unknown\nnone,${B},(none)`, [A, B]],
  [`Machine,Host,IP\nTower,pve1,${A}\nMini PC,pve2,${B}`, [`${A} pve1`, `${B} pve2`]],
  [`Name,Server Name,IP\nLAN,alder,${A}\nBackup,alder,${B}`, [`${A} alder`, `${B} alder`]],
  [`Hostname,IP,VM\nalder,${A},Yes (Proxmox)\nbirch,${B},Yes (Proxmox)`, NAMED],
  [`VM,IP,MAC,Roles,Tag\nalder,${A},TBD,web,prod\nbirch,${B},unknown,db,prod`, VMS],
  [`Host,Guest VM,Guest IP,Host IP\none,alder,${A},10.0.1.2\ntwo,birch,${B},10.0.1.3`, NAMED],
  [`Domain,Host,IP\nalder,kvm1,${A}\nbirch,kvm1,${B}`, [`${A} kvm1`, `${B} kvm1`], /--map 'Host=ignore'/],
  [`VMID,Name,IP\n100,debian,${A}\n101,debian,${B}`, [`${A} 100 debian`, `${B} 101 debian`]],
  [`VM,Name,IP\n101.0,alder,${A}\n#DIV/0!,todo,${B}`, [`${A} 101 alder`, `${B} todo`]],
  [`Host,Host IP,Hypervisor,Storage IP\nalder,${A},KVM,10.6.0.5\nbirch,${B},KVM,10.6.0.6`, NAMED],
  [`Hostname,Host,Host IP,LAN IP\nalder,one,10.0.1.2,${A}\nbirch,one,10.0.1.2,${B}`, NAMED],
  [`VM,Public IP\nalder,${A}\nbirch,${B}`, VMS],
  ['vm_id,network,backup_server\nmaple,lan,192.168.1.5', FREE, /"backup_server" contains addresses/],
  ['vm_id,network,mgmt_ip\nmaple,lan,192.168.1.5', FREE, /"mgmt_ip" contains addresses/],
  ['vm_id,network,ns1,default_route\nmaple,lan,10.0.1.53,10.0.1.254', FREE],
  [`VM,Web Server,DHCP Host,IP\nalder,nginx,www,${A}\nalder,apache,mail,10.6.0.9`, [VMS[0]!, '10.6.0.9 alder alder']],
  [
    `Hostname,IP,VM\nalder,${A},yes\nbirch,${B},no`,
    NAMED,
    /^Warning: [^\n]*no VM.*\nWarning: [^\n]*virtual[^\n]*\nImported/,
  ],
  ['vm_id,network,via,DNS\nmaple,lan,10.0.1.1,10.0.1.53', FREE],
  [`# VMs\n\nName | **IP** | Notes\n:-- | --- | -\n[alder](http://a) | **${A}** | a \\| b\n_birch_ | ${B} |`, NAMED],
];

const REFUSED: [input: string, message: RegExp][] = [
  ['01-same-name.csv', /line 3: "debian" is on kvm2 here, but on kvm1 in line 2/],
  [`VM,Host,IP Address\ndebian,esx1,${A}\ndebian,esx2,10.6.0.9`, /line 3: "debian" is on esx2/],
  [`VM,Node,IP,MAC\na,kvm1.one.test,${A},${M1}\na,kvm1.two.test,${B},${M2}`, /line 3: "a" is on/],
  [`VM,UUID,IP,MAC\ndebian,${U1},${A},${M1}\ndebian,${U2},${B},${M2}`, /line 3: "debian" has another UUID in line 2/],
  [`VM,Server,IP,MAC\ndebian,one,${A},${M1}\ndebian,two,${B},${M2}`, /line 3: "debian" is on two/],
  [`VM,Cluster,Server,IP,MAC\ndebian,prod,one,${A},${M1}\ndebian,prod,two,${B},${M2}`, /line 3: "debian" is on two/],
  [`VM,Host,IP,MAC\nweb,web-hv1,${A},${M1}\nweb,web-hv2,${B},${M2}`, /line 3: "web" is on web-hv2/],
  [`VM,Host IP,IP,MAC\na,192.168.0.1,${A},${M1}\na,192.168.0.2,${B},${M2}`, /line 3: "a" is on 192.168.0.2/],
  [`VM,Node,IP,MAC\na,hv,${A},${M1}\na,hv.one.test,${B},${M2}\na,hv.two.test,${C},${M3}`, /line 4: .* in line 3/],
  [`VM,Machine UUID,IP,MAC\na,${U1},${A},${M1}\na,${U2},${B},${M2}`, /line 3: "a" has another UUID/],
  [`VM,Network,Hostname\nalder,lan,${A}`, /alder would get a new address, .* --map 'Hostname=ip'/],
  [`VM,Network,Node\nalder,lan,${A}\nbirch,lan,${B}`, /Node=ip/],
  [`vm_id,network,old_ip\nmaple,lan,${A}`, /old_ip=ip/],
  [`VM,Network,IP,ansible_host\nalder,lan,${A},${A}\nbirch,lan,,${B}`, /line 3: birch .* has one under "ansible_host"/],
];

const contentOf = (input: string) => (/^\d\d-/.test(input) ? fixture(`machines/${input}`) : input);

/** Gives the tests of a suite one service, in which the network `lan` is new for each test. */
function useSite() {
  let site: Awaited<ReturnType<typeof startSite>>;
  let stop: () => unknown;
  before(async () => void (site = await startSite({ after: (hook) => (stop = hook) })));
  after(() => stop());
  beforeEach(async () => {
    await site.clear();
    await site.client.networks.add({ cidr: '10.0.1.0/24', name: 'lan', gateway: '10.0.1.1' });
  });
  return () => ({ ...site, all: () => site.held('vm_id', 'nic', 'hostname', 'host') });
}

describe('ippool import of a list of machines', () => {
  const site = useSite();

  for (const [input, held, output = /Imported/] of IMPORTED) {
    it(`import works out what each column means in a list of machines (file or header: ${input.split('\n')[0]})`, async () => {
      const printed = await site().import(contentOf(input));
      assert.deepEqual(await site().all(), held, printed);
      assert.match(printed, output);
    });
  }

  for (const [input, message] of REFUSED) {
    it(`import refuses a list of machines in which a VM's identity or address is ambiguous (file or header: ${input.split('\n')[0]})`, async () => {
      const { code, stderr } = await site().tryImport(contentOf(input));
      assert.match(stderr, message);
      assert.deepEqual([code, await site().all()], [1, []]);
    });
  }

  it('when import refuses a file in which two different VMs have the same name, it prints no misleading note about adding a second NIC', async () => {
    assert.equal((await site().tryImport(contentOf('01-same-name.csv'))).stdout, '');
  });

  it('import keeps treating a "Host" column as the hypervisor, not the guest\'s host name, when the "VM" column contains only numbers', async () => {
    await site().import(`VM,Host,IP\n101,zeus,${A}\n102,hera,${B}\n103,ares,${C}`);
    assert.deepEqual(await site().held('host'), [`${A} zeus`, `${B} hera`, `${C} ares`]);
  });

  it('import reads a spreadsheet of subnets as networks, not as allocations, even if one column contains host addresses', async () => {
    assert.match(await site().import(contentOf('09-plan-with-an-address.csv')), /"Primary DC IP" contains addresses/);
    const added = ['10.0.1.0/24 lan', '10.0.10.0/24 office 10', '10.0.20.0/24 lab 20'];
    assert.deepEqual([await site().added('name', 'vlan'), await site().all()], [added, []]);
  });

  it('import takes VM IDs literally, even "none" or a repeated ID, from an ippool export or from a column assigned with --map', async () => {
    await site().import(`VM,IP\nnone,${C}`, '--map', 'VM=vm_id');
    await site().import(contentOf('01-same-name.csv'), '--map', 'VM=vm_id');
    const held = [`${A} debian debian kvm1`, `${B} debian eth1 debian kvm2`, `${C} none none`];
    assert.deepEqual(await site().all(), held);
    const exported = (await site().run('export', '--format', 'csv')).stdout;
    await site().run('release', A, B, C);
    await site().import(exported);
    assert.deepEqual(await site().all(), held);
  });

  it('import does not merge VMs with the same name from the sheets of different hypervisors', async () => {
    await site().import(`VM,Host,IP,MAC\ndebian,kvm1,${A},${M1}`);
    const { code, stderr } = await site().tryImport(`VM,Host,IP,MAC\ndebian,kvm2,10.6.0.9,${M2}`);
    assert.match(stderr, /line 2: "debian" is on kvm2 here, but ippool has it on kvm1/);
    assert.equal(code, 1);
    await site().import(`VM,Host,IP,MAC\ndebian,kvm2,${A},${M1}`);
    assert.deepEqual(await site().all(), [`${A} debian debian kvm2`]);
  });

  it('import accepts a VM whose namesake on another hypervisor is in another VRF than the network of its row', async (t) => {
    const own = await startSite(t);
    await own.client.networks.add({ cidr: '10.7.0.0/24', name: 'lab', vrf: 'blue' });
    await own.import('VM,Host,IP\ndebian,kvm1,10.6.0.9');
    await own.import('vm_id,host,network,ip\ndebian,kvm2,lab,10.7.0.9');
    assert.deepEqual((await own.held('host')).sort(), ['10.6.0.9 kvm1', '10.7.0.9 kvm2']);
  });

  it('import --skip-unnamed imports a row whose host name is "reserved", but skips a row whose host name is "free"', async () => {
    await site().import(`IP,Hostname\n${A},reserved\n${B},free`, '--skip-unnamed');
    assert.deepEqual(await site().all(), [A]);
  });

  it('import warns if a row gives a MAC a new address while the MAC still has an address from an earlier import', async () => {
    for (const [heading, mac, old] of [
      ['Name', M1, A],
      ['VM', M3, C],
    ]) {
      const sheet = (ip?: string) => `${heading},IP Address,MAC\nold-${heading},${ip},${mac?.replaceAll(':', '-')}`;
      assert.doesNotMatch(await site().import(sheet(old)), /also keeps/);
      assert.doesNotMatch(await site().import(sheet(old)), /also keeps/);
      assert.match(
        await site().import(sheet(`${old}`.replace('.5', '.6'))),
        new RegExp(`line 2: its MAC ${mac} .* ippool release ${old}\n`),
      );
    }
  });
});

describe('the hypervisors of a sheet', () => {
  it("import matches a spreadsheet's hypervisor names to registered agents, such as KVM1 to kvm1, and lists the names without a match", async (t) => {
    const site = await startSite(t);
    await site.client.networks.add({ cidr: '10.0.1.0/24' });
    await site.client.networks.update('default', { unique_mac: true });
    for (const name of ['kvm1', 'kvm2.one.test', 'kvm3.one.test', 'kvm3.two.test']) {
      await site.client.hosts.report(name, { bindings: [{ networks: ['default'] }] });
    }
    assert.match(await site.import(contentOf('03-hypervisor-spelling.csv')), /line 2: the hypervisor KVM1 is kvm1/);
    const rows = ['kvm1.one.test', 'KVM2', 'kvm2.two.test', 'kvm3'].map((host, at) => `vm${at},${host},10.6.0.1${at}`);
    const output = await site.import(['VM,Node,IP', ...rows].join('\n'));
    assert.match(output, /No agent has registered as kvm2.two.test, kvm3\. /);
    const hosts = (await site.held('host')).map((each) => each.split(' ')[1]);
    assert.deepEqual(hosts, ['kvm1', 'kvm1', 'kvm1', 'kvm2.one.test', 'kvm2.two.test', 'kvm3']);

    await site.import(`vm_id,host,ip,mac\nother,rack;9,${C},52:54:00:00:00:09`);
    await site.client.hosts.report('KVM3', { bindings: [] });
    const { code, stderr } = await site.run('check');
    assert.deepEqual(stderr.match(/ippool vm .*/g)?.sort(), [
      "ippool vm list --host 'rack;9'",
      'ippool vm list --host kvm2.two.test',
      'ippool vm move --from kvm3 --to KVM3 --force',
    ]);
    // Hosts that use the hook have no agent, so the check must not fail.
    assert.equal(code, 0);
    assert.deepEqual((await site.client.check({ severity: 'warning' })).findings, []);
  });
});
