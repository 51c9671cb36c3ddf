import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { LeaseFileEntry } from '../../../src/cli/observe/lease.ts';
import { fileClues, lastLeaseNotes } from '../../../src/cli/setup/adoption/evidence.ts';
import { fixture } from '../../importer/formats/samples.ts';
import { workbookOf } from '../../importer/formats/workbook.ts';
import { ippool } from '../in-process.ts';
import { startSite } from './site.ts';

const A = '10.0.1.50';
const B = '10.0.1.51';
const C = '10.0.1.52';
const M1 = '52:54:00:00:00:01';
const M2 = '52:54:00:00:00:02';
const M3 = '52:54:00:00:00:03';
const UUID = 'abcdef00-0000-4000-8000-000000000001';
const BOTH = [`${A} alder alder`, `${B} birch birch`];
const TWO_NICS = [`${A} alder alder ${M1}`, `${B} alder eth1 alder ${M2}`];
const NAMED = [`${A} alder`, `${B} birch`];

/** @param input the name of a fixture, or a text */
function contentOf(input: string) {
  return /^\d\d-/.test(input) ? fixture(`site/${input}`) : input;
}

async function start(t: TestContext) {
  const site = await startSite(t);
  const { networks, hosts } = site.client;
  await networks.add({ cidr: '10.0.1.0/24', name: 'lan', gateway: '10.0.1.1', unique_mac: true });
  /** Starts a domain whose NICs are in these networks, by their MACs. Returns what DHCP serves. */
  const boot = async (wanted: Record<string, string>) => {
    await networks.update('default', { unique_mac: true });
    await hosts.report('kvm1', { bindings: [{ networks: ['lan'] }, { networks: ['default'] }] });
    const nics = Object.entries(wanted).map(([mac, network]) => ({ mac, networks: [network] }));
    return (await hosts.declareVm('kvm1', UUID, { reason: 'start', nics })).dhcp
      .map(({ mac, ip }) => `${mac} ${ip}`)
      .sort();
  };
  return { ...site, boot, all: () => site.held('vm_id', 'nic', 'hostname', 'mac', 'host') };
}

const IMPORTED: [input: string, held: string[], output?: RegExp][] = [
  ['02-network-and-unknown-heading.csv', [`${A} alder alder`]],
  ['03-host-ip.csv', [`${A} alder alder hv1`, `${B} birch birch hv2`], /"Host IP" is not imported/],
  ['04-name-and-host.csv', NAMED],
  ['05-computer-name.csv', [`${A} alder alder ${M1}`, `${B} birch birch ${M2}`]],
  ['06-rvtools.xlsx', [`${A} alder alder.example.net ${M1}`], /birch has no address\n.*1 left out/],
  ['07-several-addresses.csv', BOTH],
  ['08-vm-without-address.csv', [`${A} alder alder ${M1}`], /Left out line 3: birch.*\nLeft out line 4: cedar/],
  ['09-bridge-as-network.csv', [`${A} alder alder`], /no network "br0"/],
  ['10-two-nics.csv', [`${A} alder alder ${M1}`, `${B} alder eth1 alder ${M2}`]],
  ['11-name-with-spaces.csv', [`${A} Mail-Server Mail-Server ${M1}`], /"Mail Server" gets the ID/],
  ['12-vmid-and-name.csv', [`${A} 100 alder pve1`]],
  ['13-ntp-column.csv', [], /ntp_server.*Imported 1 network/s],
  ['14-windows-dhcp.csv', [`${A} alder.example.net ${M1}`], /"ScopeId" is not imported/],
  ['19-incus-list.txt', [`${A} alder`]],
  ['20-proxmox-ipam.json', [`${A} 100 alder ${M1}`]],
  [`{"data":[{"ip":"10.0.1.1","gateway":1,"vnet":"v"},{"ip":"${A}","vmid":100,"vnet":"v"}]}`, [`${A} 100`]],
  ['cidr,name,NTP Servers\n10.20.1.0/24,office,ntp.example.net', [], /without ntp_servers.*Imported 1 network/s],
  [`Host Address;Reachable at;VM\n10.0.1.2;${A};alder\n10.0.1.2;${B};birch`, BOTH],
  [`VM,Parent,LAN,NICs\nalder,10.0.1.2,${A},1\nbirch,10.0.1.2,${B},1`, BOTH],
  [`VM,Address,Guest IP\nalder,10.0.1.2,${A}\nbirch,10.0.1.2,${B}`, BOTH],
  [`Name,Guest.IPAddress,VMHost\nalder,${A},one\nbirch,${B},one`, NAMED],
  [`Name,Host Name,IP\nalder,rack1,${A}\nbirch,rack1,${B}`, NAMED],
  [`VMName,ComputerName,IPAddresses\nalder,ONE,"{fe80::1, ${A}}"\nbirch,TWO,{${B}}\ncedar,SIX,{}`, BOTH],
  [`VM,Host,IP\nalder,esx1,${A}\nbirch,esx2,${B}\ncedar,esx2,169.254.3.4`, BOTH],
  [`vm_id,ip,hostname,VM IP\na,${A},www,${C}\nb,${B},www,`, [`${A} a www`, `${B} b www`]],
  [`VM,IP Address\nalder,"172.17.0.1\n${A}\n${B}"`, [`${A} alder alder`, `${B} alder #2 alder`], /without.*172.17.0.1/],
  [`VM,IPs,MACs\nalder,${A} ${B},${M1} ${M2}`, [`${A} alder alder ${M1}`, `${B} alder eth1 alder ${M2}`]],
  [`VM,IP,MAC\nalder,${A},${M1} ${M2}`, [`${A} alder alder`], /without a MAC/],
  ['VM,IP\nalder,0.0.0.0\nbirch,DHCP (reserved)\ncedar,n/a', [], /3 left out/],
  ['VM,Network,IP\nalder,lan,\nbirch,VM Network,\ncedar,lan,DHCP', ['10.0.1.2 alder alder'], /2 left out/],
  [`alder,RUNNING,${A} (eth0),,CONTAINER,0\nbirch,STOPPED,,,CONTAINER,0`, [`${A} alder`], /line 2: birch/],
  [`+--+--+\n| NAME | IPV4 |\n+--+--+\n| alder | 172.17.0.1 (docker0) |\n| | ${A} (eth0) |\n+--+--+`, [`${A} alder`]],
  [`Parent,Name,IP\nalder,Network adapter 1,${A}\nbirch,Network adapter 1,${B}`, BOTH],
  [`VMName,VMId,ComputerName,IPAddresses\nalder,${UUID},SRV1,${A}`, [`${A} ${UUID} alder`]],
  [`Name,ComputerName,State,IPAddress\nalder,SRV1,Running,${A}\nbirch,SRV2,Off,${B}`, NAMED],
  [`Name,Host,IP Address\nMail Server,10.0.1.5,${A}`, [`${A} Mail Server`], /"Host" is not imported/],
  [`Guest,Host,Guest Address\nalder,one,${A}`, [`${A} alder`]],
  [`Device Name,Name,IP Address\nsw1,eth0,${A}\nsw1,eth1,${B}`, [`${A} sw1`, `${B} sw1`]],
  [`VM Name,Host,IP Addresses,Hypervisor\nalder,one,${A},AHV\nbirch,two,${B},AHV`, BOTH],
  [`Name,Host IP,CVM IP,IP Addresses\nalder,10.0.1.5,10.0.1.7,${A}`, [`${A} alder`]],
  ['vm_id,network,proxy\na,lan,10.0.1.5\nb,lan,10.0.1.5', ['10.0.1.2 a', '10.0.1.3 b']],
  [`vm_id,network,syslog,ip\na,lan,10.0.1.5,\nb,lan,10.0.1.5,${B}`, ['10.0.1.2 a', `${B} b`]],
  [`Name,Host IP,iLO IP\nalder,${A},${B}`, [`${A} alder`]],
  [`Hostname,Host IP,Management IP\nalder,${A},${B}`, [`${A} alder`]],
  [`Name,Host IP,Management IP\nalder,${A},${B}`, [`${A} alder`], /Management IP=second_ip/],
  [`Host Name,Name,IP\nesx1,Production,${A}`, [`${A} esx1`], /--map 'Name=hostname'/],
  [`VM,Network,IP/Subnet\nalder,lan,${A}/24`, [`${A} alder alder`]],
  [`Hostname,IP,Switch MAC\nalder,${A},${M1}`, [`${A} alder`]],
  [`Name,Network,Addr\nalder,10.0.1.0/24,${A}\nbirch,10.0.1.0/24,${B}`, NAMED],
  [`VM,IP 1,MAC 1,IP 2,MAC 2\nalder,${A},${M1},${B},${M2}`, TWO_NICS],
  [`VM,NIC1 IP,NIC1 MAC,NIC2 IP,NIC2 MAC\nalder,${A},${M1},${B},${M2}`, TWO_NICS],
  [`VM,NIC,IP,MAC\nalder,Network adapter 1,${A},${M1}\nalder,Network adapter 2,${B},${M2}`, TWO_NICS],
  [`VM,IP Addresses\n${'cedar,Not running\n'.repeat(100)}alder,${A}\nbirch,${B}`, BOTH],
];

const REFUSED: [input: string, message: RegExp][] = [
  ['15-netsh.txt', /has no header/],
  ['21-firewall.xml', /root <pfsense>.*CSV file/],
  ['22-router.txt', /has no table.*CSV file/],
  [`VM,VM IP\nalder,${A}\nbirch,${A}`, /address_taken/],
  [`VM,IP\nalder,${A} ${B}\nbirch,${B}`, /address_taken/],
  [`VM,Network,Node IP\nalder,lan,${A}`, /Node IP=ip/],
  [`VM,Address,LAN\nalder,${C},${A}\nbirch,${C},${B}`, /LAN=ip/],
  [`VM,IPv4,iLO\nalder,${A},${B}\nbirch,${A},${C}`, /address_taken/],
  [`VM,IP\nalder,${A}\nbirch,"${B}, 10.0.1.256"`, /not an IP address/],
  [`VM,IP,MAC\nalder,${A},${M1}\nalder,${B},${M1}`, /earlier row/],
  [`vm_id,network,ip\nalder,lna,${A}`, /network_not_found/],
  [`VM,Network,IP,Was\nalder,lan,,${A}`, /has one under "Was"/],
  [`VM,Network,LAN IP\nalder,lan,${A}\nbirch,lan,${A}`, /address_taken/],
  [`Host,IP,VM,VM IP\none,10.0.1.5,alder,${A}`, /VM IP=ip/],
  ['VMName,IPAddresses\nalder,System.String[]', /-join/],
  [`VM;Powerstate;Primary IP Address;Network #1\na;poweredOn;${A};x\nb;poweredOn;${A};x`, /address_taken/],
  ['VM,Host,Host IP\nalder,hv1,10.0.1.2', /2 ways/],
  [`Name,Host,IP\nalder,one,${A}\nbirch,two,${B}`, /Name=hostname.*\n.*Host=hostname/],
];

describe('ippool import of an inventory', () => {
  for (const [input, held, output = /Imported/] of IMPORTED) {
    it(`importing a VM inventory creates its allocations, and changes nothing the second time (file or first line: ${input.split('\n')[0]})`, async (t) => {
      const site = await start(t);
      assert.match(await site.import(contentOf(input)), output);
      assert.deepEqual(await site.all(), held);
      assert.match(await site.import(contentOf(input)), /Imported 0 networks and 0 allocations/);
    });
  }

  it('import exits with 1 and imports nothing if a VM inventory file is invalid or of an unknown kind', async (t) => {
    const site = await start(t);
    for (const [input, message] of REFUSED) {
      const { code, stderr } = await site.tryImport(contentOf(input));
      assert.match(stderr, message, `${input}\n${stderr}`);
      assert.deepEqual([code, await site.all()], [1, []]);
    }
  });

  it("if a file's columns are ambiguous, import --strict shows sample values and prints a command for each plausible interpretation", async (t) => {
    const site = await start(t);
    const { code, stderr } = await site.tryImport(`VM,Front,Back\nalder,${A},${B}`, '--strict');
    assert.deepEqual([code, await site.all()], [1, []]);
    assert.ok(stderr.includes(`\n  VM: "alder"\n  Front: "${A}"\n  Back: "${B}"\n`), stderr);
    const [, second = ''] = stderr.match(/(?<=ippool )import .*--strict.*/g) ?? [];
    assert.match((await ippool(second.split(' '), { columns: 80 })).stderr, /Reading "VM" as vm_id, "Back" as ip\n/);
    assert.deepEqual(await site.held(), [B]);
  });

  it('import never gives two different VM names the same ID, in any order and across files', async (t) => {
    const site = await start(t);
    const rows = ['a b', 'a-b', 'a/b', '邮件', '网站', 'c d'].map((name, at) => `${name},10.0.1.${10 + at}`);
    await site.import(['VM,IP', ...rows].join('\n'));
    assert.match(await site.import(['VM,IP', ...rows.toReversed()].join('\n')), /6 already there/);
    await site.import('VM,IP\nc/d,10.6.0.9');
    assert.equal(new Set((await site.held('vm_id')).map((each) => each.split(' ')[1])).size, 7);
  });

  it('import skips the sheets of a workbook that have no addresses', async (t) => {
    const site = await start(t);
    const book = sheetsOf({ Disks: 'VM;NICs\nalder;1', VMs: `VM;IP\nalder;${A}\nbirch;${B}` });
    assert.match(await site.import(book), /Ignored .*"Disks"/);
    assert.deepEqual(await site.all(), BOTH);
  });

  it('import combines the vInfo and vNetwork sheets of a VMware RVTools export, and keeps VMs with the same name separate', async (t) => {
    const site = await start(t);
    const vInfo = `VM;Primary IP Address;DNS Name;VM ID\nweb;${A};localhost;vm-1\nweb;${B};;vm-2\ndb;${C};;vm-3`;
    const nics = [
      `copy;poweredOff;${M3};${A};vm-4`,
      `web;poweredOn;${M1};${A};vm-1`,
      `web;poweredOn;${M2};unknown;vm-2`,
    ];
    const book = sheetsOf({ vInfo, vNetwork: ['VM;Powerstate;Mac Address;IP Address;VM ID', ...nics].join('\n') });
    assert.equal((await site.tryImport(book, '--strict')).code, 1);
    assert.match(await site.import(book), /Left out line 2 of sheet "vNetwork": .*taken/);
    assert.deepEqual(await site.held('hostname', 'mac'), [`${A} web-vm-1 ${M1}`, `${B} web-vm-2 ${M2}`, `${C} db`]);
  });

  it("the import API accepts rows from Proxmox VE's IPAM", async (t) => {
    const site = await start(t);
    await site.client.import({ allocations: JSON.parse(String(contentOf('20-proxmox-ipam.json'))) });
    assert.deepEqual(await site.all(), [`${A} 100 alder ${M1}`]);
  });
});

describe('an imported VM that starts with its old MACs', () => {
  it("if an import assigned a VM to the wrong hypervisor, the VM's start is refused, and the error gives the command that moves the VM", async (t) => {
    const site = await start(t);
    await site.import(`VM,Host,IP,MAC\nalder,srv1,${A},${M1}`);
    const remedy = 'vm move alder --to kvm1 --force';
    await assert.rejects(site.boot({ [M1]: 'lan' }), new RegExp(`on host srv1.*run ippool ${remedy}`));
    assert.equal((await site.run(...remedy.split(' '))).code, 0);
    assert.deepEqual(await site.boot({ [M1]: 'lan' }), [`${M1} ${A}`]);
  });

  it("an imported VM can start on any hypervisor if the file's Host column was ignored with --map", async (t) => {
    const site = await start(t);
    await site.import(`VM,Host,IP,MAC\nalder,srv1,${A},${M1}`, '--map', 'Host=ignore');
    assert.deepEqual(await site.boot({ [M1]: 'lan' }), [`${M1} ${A}`]);
  });

  for (const [input, nics, served] of [
    ['01-row-without-vm.csv', { [M1]: 'lan' }, [`${M1} ${A}`]],
    ['06-rvtools.xlsx', { [M1]: 'lan' }, [`${M1} ${A}`]],
    ['10-two-nics.csv', { [M2]: 'lan', [M1]: 'lan' }, [`${M1} ${A}`, `${M2} ${B}`]],
    [`VM,IP,MAC\nalder,${B} ${A},${M1}`, { [M1]: 'lan' }, [`${M1} ${B}`]],
    [
      `VM,IPv4,MAC\nalder,${A},${M1}\nalder,10.6.0.9,${M2}`,
      { [M1]: 'lan', [M2]: 'default' },
      [`${M1} ${A}`, `${M2} 10.6.0.9`],
    ],
  ] as const) {
    it(`an imported VM gets its imported addresses when it boots with the imported MACs (file or header: ${input.split('\n')[0]})`, async (t) => {
      const site = await start(t);
      await site.import(contentOf(input));
      const before = await site.held();
      assert.deepEqual(await site.boot(nics), served);
      assert.deepEqual(await site.held(), before);
      assert.match(await site.import(contentOf(input)), /Imported 0 networks and 0 allocations/);
    });
  }
});

describe('a lease file that yields nothing', () => {
  it('ippool observe explains why a DHCP lease file yields no addresses: empty, all expired, or an unsupported format', async (t) => {
    const site = await start(t);
    for (const [input, reason] of [
      ['16-expired.leases', /Warning: All leases .* have expired/],
      ['17-odhcpd.leases', /Warning: .*no leases that ippool can read.*odhcpd/],
      ['18-virsh-leases.txt', /virbr0\.status/],
      ['', /Warning: .*has no leases/],
    ] as const) {
      assert.match((await site.run('observe', '--name', 'old', site.write(contentOf(input)))).stderr, reason);
    }
  });

  it("ippool setup reports the address in a stopped VM's most recent DHCP lease, even if that lease has expired", async (t) => {
    const file = (await start(t)).write(contentOf('16-expired.leases'));
    const expired: LeaseFileEntry[] = [];
    const clues = await fileClues(
      [file],
      () => undefined,
      (lease) => expired.push(lease),
    );
    const vms = [{ id: UUID, name: 'alder', isRunning: false, macs: [M1], clues: async () => [] }];
    assert.match(lastLeaseNotes(vms, expired, clues).join(), /last lease of alder was 10.0.1.50/);
    assert.deepEqual(lastLeaseNotes(vms, expired, [{ ip: B, mac: M1, source: 'static host' }]), []);
  });
});

function sheetsOf(texts: Record<string, string>): Buffer {
  const rowsOf = (text: string) => text.split('\n').map((line) => line.split(';'));
  return workbookOf(Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, rowsOf(text)])));
}
