import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { dhcp4SettingsOf } from '../../../../src/features/hypervisors/guest/dhcp.ts';
import type { GuestVm } from '../../../../src/features/hypervisors/guest/guest.ts';
import { renderConfig } from '../../../../src/features/hypervisors/guest/render.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { address, FULL_VM, MACS, simpleVm } from './vms.ts';

const textOf = (...args: Parameters<typeof renderConfig>) => renderConfig(...args).text;
/** cloud-init reads YAML 1.1. */
const yamlOf = (...args: Parameters<typeof renderConfig>) =>
  parse(textOf(...args), { version: '1.1' }) as Record<string, Record<string, unknown>>;
const refuses = (field: string, ...args: Parameters<typeof renderConfig>) =>
  assert.throws(() => renderConfig(...args), { code: 'invalid_request', details: { field } });
const withAddresses = (...addresses: GuestVm['nics'][number]['addresses']): GuestVm => ({
  ...simpleVm(null),
  nics: [{ name: 'eth0', mac: MACS[0], addresses }],
});

describe('a guest configuration', () => {
  it("a generated cloud-init configuration has each NIC's addresses, DNS settings, MTU, and routes, and one gateway for each IP family", () => {
    assert.deepEqual(yamlOf(FULL_VM, 'cloud-init'), {
      version: 2,
      ethernets: {
        eth0: {
          match: { macaddress: MACS[0] },
          'set-name': 'eth0',
          addresses: ['10.1.0.2/24', 'fd00:1::2/64'],
          gateway4: '10.1.0.1',
          gateway6: 'fd00:1::1',
          nameservers: { addresses: ['10.9.0.53', 'fd00:9::53'], search: ['no'] },
          mtu: 1400,
        },
        no: {
          match: { macaddress: MACS[1] },
          'set-name': 'no',
          addresses: ['10.2.0.2/25'],
          routes: [{ to: '10.8.0.0/16', via: '10.2.0.1' }],
        },
      },
    });
  });

  it('generating a networkd configuration for a VM with several NICs requires choosing one NIC, and describes only that NIC', () => {
    refuses('nic', FULL_VM, 'networkd');
    refuses('nic', FULL_VM, 'networkd', { nic: 'eth7' });
    const expected = `[Match]\nMACAddress=${MACS[1]}\nType=ether\n\n[Network]\nAddress=10.2.0.2/25\n\n[Route]\nDestination=10.8.0.0/16\nGateway=10.2.0.1\n`;
    assert.equal(textOf(FULL_VM, 'networkd', { nic: 'no' }), expected);
  });

  it('ippool refuses to generate a kernel ip= parameter for several addresses, and warns about settings that the parameter cannot express', () => {
    refuses('family', FULL_VM, 'kernel-ip', { nic: 'eth0' });
    refuses('format', withAddresses(address('10.1.0.2', 24), address('10.2.0.2', 24)), 'kernel-ip');
    assert.deepEqual(renderConfig(FULL_VM, 'kernel-ip', { nic: 'eth0', family: 4 }), {
      text: 'ip=10.1.0.2::10.1.0.1:255.255.255.0:web1:eth0:off:10.9.0.53\n',
      warnings: ['The format kernel-ip leaves out the MTU, the search domain'],
    });
  });

  it('a generated Proxmox configuration numbers its ipconfig lines by NIC position, or by a NIC name such as net3', () => {
    const lines = ['ipconfig0: ip=10.1.0.2/24,gw=10.1.0.1,ip6=fd00:1::2/64,gw6=fd00:1::1', 'ipconfig1: ip=10.2.0.2/25'];
    assert.equal(
      textOf(FULL_VM, 'proxmox'),
      `${lines.join('\n')}\nnameserver: 10.9.0.53 fd00:9::53\nsearchdomain: no\n`,
    );
    assert.match(textOf(simpleVm(null, 'net3'), 'proxmox'), /^ipconfig3: /);
  });

  it("a generated Proxmox configuration lists extra search domains only if the VM's host name has a dot, and otherwise warns", () => {
    const vm = withAddresses({ ...address('10.1.0.2', 24), domain: 'a.test', search_domains: ['b.test'] });
    const short = renderConfig({ ...vm, hostname: 'db1' }, 'proxmox');
    assert.match(short.text, /^searchdomain: a\.test$/m);
    assert.match(String(short.warnings), /search domains b\.test/);
    assert.match(textOf({ ...vm, hostname: 'db1.a.test' }, 'proxmox'), /^searchdomain: a\.test b\.test$/m);
  });

  it('a Firecracker guest configuration lists NICs by MAC', () => {
    refuses('format', simpleVm(null, 'eth0', null), 'firecracker');
    const nic = { 'device-number': '0', 'local-ipv4s': '10.1.0.2', addresses: '10.1.0.2/24', gateway: '10.1.0.1' };
    const macs = { [MACS[0]]: { ...nic, 'dns-servers': '10.9.0.53\n10.9.0.54' } };
    assert.deepEqual(JSON.parse(textOf(simpleVm('no'), 'firecracker')), {
      latest: { 'meta-data': { 'instance-id': '4711', 'local-hostname': 'no', network: { interfaces: { macs } } } },
    });
  });

  it('a generated guest configuration omits floating addresses, allocated ranges, and the old address of a NIC that is being renumbered', () => {
    const moving = [
      address('10.1.0.2', 24, { replaced_by: '10.2.0.2', gateway: '10.1.0.1' }),
      address('10.1.0.9', 24, { floating: true }),
      address('fd00:7::', 64, { end_ip: 'fd00:7::ffff:ffff:ffff:ffff' }),
    ];
    refuses('vm_id', withAddresses(...moving), 'cloud-init');
    const leased = address('10.2.0.2', 24, { gateway: '10.2.0.1', expires_at: '2030-01-01T00:00:00.000Z' });
    const { text, warnings } = renderConfig(withAddresses(...moving, leased), 'proxmox');
    assert.equal(text, 'ipconfig0: ip=10.2.0.2/24,gw=10.2.0.1\n');
    assert.match(warnings.join(), /10\.2\.0\.2 expires at 2030/);
  });

  it("if a network has both a gateway and a static default route, the generated cloud-init configuration uses the route's next hop as the gateway", () => {
    const vm = withAddresses(
      address('fd00:1::2', 64, { gateway: 'fd00:1::1', routes: [{ to: '::/0', via: 'fe80::1' }] }),
    );
    assert.match(textOf(vm, 'cloud-init'), /gateway6: "fe80::1"\n$/);
  });

  it("a generated guest configuration marks a next hop outside the guest's subnet as on-link, or warns if the format cannot", () => {
    const vm = withAddresses(address('203.0.113.7', 32, { routes: [{ to: '0.0.0.0/0', via: '198.51.100.254' }] }));
    assert.match(textOf(vm, 'networkd'), /Destination=0.0.0.0\/0\nGateway=198.51.100.254\nGatewayOnLink=yes/);
    assert.match(textOf(vm, 'netplan'), /via: "198.51.100.254", on-link: true/);
    assert.match(textOf(vm, 'cloud-init'), /to: "198.51.100.254\/32", via: "0.0.0.0", scope: link/);
    assert.match(textOf(vm, 'cloud-init-routes'), /scope: link }\n.*to: "0.0.0.0\/0", via: "198.51.100.254", on-link/);
    assert.match(textOf(vm, 'firecracker'), /"on-link": "198.51.100.254"/);
    assert.match(textOf(vm, 'env'), /VM_NIC0_ON_LINK='198.51.100.254'/);
    for (const format of ['proxmox', 'kernel-ip'] as const) {
      assert.match(renderConfig(vm, format).warnings.join(), /on the link/);
    }
  });

  it("a generated guest configuration in any format either includes the network's NTP servers or comes with a warning that they are missing", () => {
    const vm = withAddresses(address('10.1.0.2', 24, { ntp_servers: ['10.9.0.123'] }));
    for (const format of ['cloud-init', 'netplan', 'networkd', 'kernel-ip', 'proxmox', 'firecracker', 'env'] as const) {
      const { text, warnings } = renderConfig(vm, format);
      assert.notEqual(text.includes('10.9.0.123'), warnings.join().includes('NTP'), format);
    }
    assert.equal(textOf(vm, 'kernel-ip').split(':')[9], '10.9.0.123\n');
  });

  it("a guest's primary NIC gets the default route of each IP family in which it has a gateway", () => {
    const [first, second] = FULL_VM.nics;
    const nics = [first!, { ...second!, addresses: [{ ...second!.addresses[0]!, primary: true }] }];
    assert.deepEqual(textOf({ ...FULL_VM, nics }, 'proxmox').split('\n', 2), [
      'ipconfig0: ip=10.1.0.2/24,ip6=fd00:1::2/64,gw6=fd00:1::1',
      'ipconfig1: ip=10.2.0.2/25,gw=10.2.0.1',
    ]);
  });

  it("a VM's second NIC keeps index 1 in the generated guest configuration even if the first NIC has no address to configure", () => {
    const declared = { name: 'lan', mac: MACS[1], addresses: [address('10.2.0.2', 24, { declared: true })] };
    const floating = { name: 'wan', mac: MACS[0], addresses: [address('10.1.0.2', 24, { floating: true })] };
    for (const nics of [[{ ...declared, position: 1 }], [floating, declared]]) {
      const vm = { ...FULL_VM, nics };
      assert.match(textOf(vm, 'proxmox'), /^ipconfig1: /);
      assert.match(textOf(vm, 'firecracker'), /"device-number": "1"/);
      assert.equal(textOf(vm, 'kernel-ip').split(':')[5], nics.at(-1)!.name);
    }
    const nics = [
      { ...declared, name: 'eth1' },
      { ...declared, mac: MACS[0] },
    ];
    assert.match(renderConfig({ ...FULL_VM, nics }, 'proxmox').warnings.join(), /"eth1" has the number 0/);
  });

  for (const names of [
    ['eth0', 'eth2'],
    ['net0', 'net2'],
    ['ens18', 'ens20'],
    ['', 'eth2'],
  ]) {
    it(`the declared NIC ${names[1]} stays device 2 when the NIC between it and "${names[0]}" is removed`, () => {
      const nics = names.map((name, index) => ({
        name,
        mac: MACS[index],
        addresses: [address(`10.${index + 1}.0.2`, 24, { declared: true })],
      }));
      assert.match(textOf({ ...FULL_VM, nics }, 'proxmox'), /^ipconfig0: ip=10\.1.*\nipconfig2: ip=10\.2/);
      assert.match(textOf({ ...FULL_VM, nics }, 'firecracker'), /"device-number": "2"/);
    });
  }

  it('the generated kernel ip= parameter leaves the device field empty if the VM has one NIC and no index is recorded for that NIC', () => {
    for (const name of ['net1', 'eth1']) {
      const { text, warnings } = renderConfig(simpleVm(null, name), 'kernel-ip');
      assert.equal(text.split(':')[5], '');
      assert.match(warnings.join(), /only NIC/);
    }
  });

  it("a generated guest configuration warns if it has to guess a NIC's position in the VM", () => {
    for (const format of ['proxmox', 'firecracker'] as const) {
      const guessesFor = (...names: string[]) => {
        const nics = names.flatMap((name, index) => simpleVm(null, name, MACS[index]).nics);
        return renderConfig({ ...FULL_VM, nics }, format).warnings.map((text) => text.split(':')[0]);
      };
      assert.deepEqual(guessesFor('ens4'), ['NIC "ens4" has the number 0']);
      assert.deepEqual(guessesFor('eth1'), ['NIC "eth1" has the number 1']);
      assert.deepEqual([...guessesFor('eth0', 'eth1'), ...guessesFor('', 'eth1')], []);
    }
  });

  it('neither a guest configuration nor DHCP ever uses the zero address as the gateway', () => {
    const routes = [{ to: '0.0.0.0/0', via: '0.0.0.0' }];
    const cidr = parseCidr('10.1.0.0/24')!;
    const gateway = '10.1.0.254';
    const { text, warnings } = renderConfig(withAddresses(address('10.1.0.2', 24, { gateway, routes })), 'proxmox');
    assert.equal(text, `ipconfig0: ip=10.1.0.2/24,gw=${gateway}\n`);
    assert.match(warnings.join(), /uses the gateway instead/);
    assert.equal(dhcp4SettingsOf({ cidr, gateway, routes }).router, gateway);
    const direct = dhcp4SettingsOf({ cidr, routes });
    assert.deepEqual([direct.router, direct.routes], [undefined, routes]);
  });

  it('a guest configuration warns of an MTU that disables IPv6, and of routes that it omits', () => {
    const four = address('10.1.0.2', 24, { mtu: 1200, routes: [{ to: 'fd08::/16', via: 'fd01::1' }] });
    assert.match(renderConfig(withAddresses(four), 'netplan').warnings.join(), /^The route to fd08::\/16 is left out/);
    assert.match(renderConfig(withAddresses(four, address('fd01::2', 64)), 'netplan').warnings.join(), /^The MTU 1200/);
  });

  it('generating a guest configuration is refused if two NICs have the same MAC or name, or are in different VRFs', () => {
    const [nic] = simpleVm(null).nics;
    refuses('nic', { ...FULL_VM, nics: [nic!, { ...nic!, name: '' }] }, 'netplan');
    refuses('nic', { ...FULL_VM, nics: [nic!, { ...nic!, mac: MACS[1] }] }, 'netplan');
    const addresses = [address('10.7.0.2', 24, { vrf: 'blue' })];
    refuses('vrf', { ...FULL_VM, nics: [nic!, { ...nic!, mac: MACS[1], addresses }] }, 'netplan');
  });
});

describe("a user's text", () => {
  const HOSTILE = [
    'a,b',
    'a b init=/bin/sh',
    'a:b',
    `it's "$(exit 1)" \`x\` \\`,
    'a\n[Network]\nDHCP=yes',
    'é'.repeat(9),
    'a'.repeat(65),
  ];

  it('host names that YAML could misread, such as "no" or "1.5", stay strings in a generated guest configuration', () => {
    for (const name of ['ignore', '4711', '12h', 'no', '1.5', 'web.example']) {
      assert.deepEqual(yamlOf(simpleVm(name), 'meta-data'), { 'instance-id': '4711', 'local-hostname': name });
      assert.equal(textOf(simpleVm(name), 'kernel-ip').split(':')[4], name);
    }
  });

  it('a guest configuration omits an invalid host name, with a warning', () => {
    for (const name of HOSTILE) {
      for (const format of ['meta-data', 'kernel-ip'] as const) {
        const { text, warnings } = renderConfig(simpleVm(name), format);
        assert.deepEqual([text, warnings.length], [textOf(simpleVm(null), format), 1], name);
      }
    }
  });

  it('a generated guest configuration uses a name such as eth0 for a NIC whose own name is not usable as a Linux interface name', () => {
    for (const name of [...HOSTILE, '', '4711', 'lo']) {
      for (const format of ['cloud-init', 'netplan', 'networkd'] as const) {
        assert.equal(textOf(simpleVm(null, name), format), textOf(simpleVm(null, 'eth0'), format), name);
        refuses('nic', simpleVm(null, name, null), format);
      }
    }
    const [first, second] = FULL_VM.nics;
    const vm = {
      ...FULL_VM,
      nics: [
        { ...first!, name: 'a:b' },
        { ...second!, name: 'eth0' },
      ],
    };
    assert.deepEqual(Object.keys(yamlOf(vm, 'cloud-init').ethernets!), ['eth2', 'eth0']);
    refuses('nic', vm, 'kernel-ip', { nic: 'a:b', family: 4 });
  });

  it('host names and NIC names with shell metacharacters stay plain text in the generated shell variables', () => {
    const print = String.raw`printf '%s|%s|%s\0' "$VM_HOSTNAME" "$VM_NIC0_NAME" "$VM_NIC0_NETMASK"`;
    const script = HOSTILE.map((name) => `${textOf(simpleVm(name, name), 'env')}${print}\n`).join('');
    const printed = execFileSync('/bin/sh', ['-euc', script], { encoding: 'utf8' });
    assert.deepEqual(printed.split('\0'), [...HOSTILE.map((name) => `${name}|${name}|255.255.255.0`), '']);
  });
});
