import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { configText, dhcpLine } from '../../../../src/features/hypervisors/dnsmasq/format.ts';
import { parseLeases } from '../../../../src/features/hypervisors/dnsmasq/leases.ts';
import { optionLines } from '../../../../src/features/hypervisors/dnsmasq/options.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { DnsDomains } from '../../../../src/base/net/host-name.ts';

const subnetOf = (cidr: string) => ({ cidr: parseCidr(cidr) ?? assert.fail(cidr) });
const SUBNET = subnetOf('10.0.0.0/24');
const MAC = '52:54:00:00:00:01';

describe('the files of dnsmasq', () => {
  const NAMES: readonly [name: string, domain: string | undefined, written: string | undefined][] = [
    ['Web1', 'VM.test', 'web1.vm.test'],
    ['web1.vm.test.', 'vm.test', 'web1.vm.test'],
    ['www.example.com', 'vm.test', 'www.example.com.vm.test'],
    ['VM.test.', 'vm.test', 'vm.test'],
    ['lab', 'lab', 'lab.lab'],
    ['mx.example.org.', 'vm.test', 'mx.example.org.vm.test'],
    ['ignore', undefined, 'ignore'],
    ['4711', undefined, '4711'],
    ['12h', 'vm.test', '12h.vm.test'],
    ['deb.debian.org', undefined, undefined],
    ['localhost', undefined, undefined],
    ['a,b', 'vm.test', undefined],
    ['a b', 'vm.test', undefined],
    ['a\n10.0.0.9 b', undefined, undefined],
    ['a'.repeat(64), undefined, undefined],
    ['', 'vm.test', undefined],
  ];
  for (const [name, domain, written] of NAMES) {
    it(`a VM named ${JSON.stringify(name)} gets its address from dnsmasq, and its DNS name is ${written ?? 'left out'}`, () => {
      const entry = { ip: '10.0.0.2', subnet: { ...SUBNET, domain }, mac: MAC, name };
      assert.equal(dhcpLine(entry), `${MAC},id:*,10.0.0.2\n`);
      assert.equal(new DnsDomains([entry.subnet]).qualify(name, entry.subnet), written);
    });
  }

  it("dnsmasq's files omit options that are invalid or belong to the other IP family", () => {
    const routes = [{ to: 'fd00::/8', via: 'fd00::1' }];
    const lines = optionLines({ ...SUBNET, dns_servers: ['fd00::53', '10.0.0.53'], domain: 'a,b', routes });
    assert.equal(lines, 'tag:ippool-10.0.0.0_24,option:router\ntag:ippool-10.0.0.0_24,option:dns-server,10.0.0.53\n');
  });

  it("dnsmasq's files offer the vendor class HTTPClient only if the UEFI boot file is a URL", () => {
    const url = 'https://10.0.0.69/boot.efi';
    const lines = optionLines({ ...SUBNET, boot_file: url });
    assert.ok(lines.includes(`"${url}"`), lines);
    assert.match(lines, /tag:ippool-http-boot,60,"HTTPClient"/);
    assert.doesNotMatch(optionLines({ ...SUBNET, boot_file: url, boot_file_uefi: 'ipxe.efi' }), /HTTPClient/);
    assert.doesNotMatch(optionLines({ ...SUBNET, boot_file: 'bios.0' }), /HTTPClient/);
  });

  it("dnsmasq's options do not add the gateway as a second default route if the network's routes already include one", () => {
    const lines = optionLines({ ...SUBNET, gateway: '10.0.0.1', routes: [{ to: '0.0.0.0/0', via: '10.0.0.9' }] });
    assert.match(lines, /classless-static-route,0\.0\.0\.0\/0,10\.0\.0\.9\n/);
  });

  it('the generated dnsmasq configuration has only static DHCP ranges, and omits an IPv6 /48, which would keep dnsmasq from starting', () => {
    const text = configText('/a "b"', ['10.0.0.0/23', 'fd00::/64', 'fd01::/48'].map(subnetOf));
    assert.deepEqual(text.match(/^(?:dhcp-range|dhcp-ignore|pid-file)=.*/gm), [
      'pid-file="/a \\"b\\"/pid"',
      'dhcp-ignore=tag:!known',
      'dhcp-range=set:ippool-10.0.0.0_23,10.0.0.0,static,255.255.254.0,1h',
      'dhcp-range=set:ippool-fd00___64,fd00::,static,64,1h',
    ]);
  });

  it('the lease parser reads leases of both IP families, and skips a truncated line', () => {
    const text = `1 ${MAC} 10.0.0.2 * *\nduid 00:01\n1 7 fd00::2 * 00:03\n1 8 fd00::3 * 00:0`;
    assert.deepEqual(parseLeases(text), [
      { ip: '10.0.0.2', mac: MAC },
      { ip: 'fd00::2', iaid: 7, client: '00:03', server: '00:01' },
    ]);
  });
});
