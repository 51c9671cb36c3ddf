import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import {
  isDynamicIn,
  isStaticFor,
  needsUntaggedOptions,
  parseConfiguration,
  resolverFamiliesOf,
  upstreamsOf,
} from '../../../../src/features/hypervisors/dnsmasq/configuration.ts';
import { configText } from '../../../../src/features/hypervisors/dnsmasq/format.ts';
import { parseLeases } from '../../../../src/features/hypervisors/dnsmasq/leases.ts';
import { parseCidr } from '../../../../src/base/net/cidr.ts';

describe('the configuration of a dnsmasq', () => {
  it("ippool considers a subnet served by dnsmasq only if dnsmasq has a static DHCP range with that subnet's prefix", () => {
    for (const [cidr, range, expected] of [
      ['10.0.0.0/23', '10.0.1.1,static', true],
      ['10.0.0.0/23', 'set:a,10.0.0.0,static,255.255.254.0,1h', true],
      ['10.0.0.0/23', '10.0.0.0,static,255.255.255.0', false],
      ['10.0.0.0/23', '10.0.2.1,static', false],
      ['10.0.0.0/23', '10.0.0.2,10.0.0.9', false],
      ['fd00::/64', 'fd00::,static,3600', true],
      ['fd00::/64', 'fd00::,static,120,1h', false],
    ] as const) {
      assert.equal(isStaticFor(parseCidr(cidr)!, range), expected, range);
    }
  });

  it("ippool finds dnsmasq's DHCP ranges on dnsmasq's command line, in a conf-file, and in a conf-dir", (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'ippool-conf-'));
    t.after(() => rmSync(dir, { recursive: true }));
    const main = join(dir, 'main');
    writeFileSync(main, `#dhcp-range=no\n dhcp-range = c # why\nconf-dir=${dir},*.conf\nconf-file="${main}"\n`);
    writeFileSync(join(dir, 'more.conf'), 'dhcp-range=d\n');
    writeFileSync(join(dir, 'more.old'), 'dhcp-range=no\n');
    assert.deepEqual(parseConfiguration(['--dhcp-range=a', '-F', 'b', `-C${main}`]).ranges, ['a', 'b', 'c', 'd']);
  });

  it('ippool finds the servers to which dnsmasq forwards any name, and none for an isolated libvirt network', (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'ippool-conf-'));
    t.after(() => rmSync(dir, { recursive: true }));
    writeFileSync(join(dir, 'resolv'), '# nameserver 10.0.0.9\nnameserver 10.0.0.1\n');
    const upstreams = (text: string) => {
      writeFileSync(join(dir, 'main'), `${text}\nresolv-file=${dir}/resolv\n`);
      return upstreamsOf(parseConfiguration([`-C${dir}/main`]));
    };
    assert.deepEqual(upstreams('server=/corp/10.0.0.2\nlocal=/vm/\nserver=10.0.0.3#5353@eth0'), [
      '10.0.0.3#5353',
      '10.0.0.1',
    ]);
    assert.deepEqual(upstreams('strict-order\nno-resolv'), []);
  });

  it('ippool detects a dynamic dnsmasq address range that overlaps a subnet, and ignores static, proxy, and non-overlapping ranges', () => {
    const cidr = parseCidr('10.0.1.0/24') ?? assert.fail();
    const dynamic = ['10.0.1.2,10.0.1.9', 'tag:a,set:b,10.0.0.9,10.0.1.0,255.255.0.0,1h'];
    const others = ['10.0.1.0,static,255.255.255.0', '10.0.1.0,proxy,255.255.255.0', '10.0.2.0,10.0.2.9', '::1,::9'];
    assert.deepEqual(
      [...dynamic, ...others].filter((range) => isDynamicIn(cidr, range)),
      dynamic,
    );
  });

  it('the generated dnsmasq configuration can keep queries for the local DNS domain and the reverse zones from being forwarded upstream', () => {
    const subnets = ['10.1.2.0/23', '10.2.0.4/31', 'fd00:1::/64'].map((text) => ({ cidr: parseCidr(text)! }));
    const rules = (own: object) => configText('/a', subnets, own).match(/(?<=^(?:local|server)=\/).*(?=\/$)/gm);
    assert.deepEqual([rules({}), rules({ localDomain: 'vm.test' })], [null, ['vm.test']]);
    assert.deepEqual(rules({ hasLocalReverse: true }), [
      '0.0.0.0.0.0.0.0.1.0.0.0.0.0.d.f.ip6.arpa',
      ...['2.1.10', '3.1.10', '4.0.2.10', '5.0.2.10'].map((zone) => `${zone}.in-addr.arpa`),
    ]);
  });

  it("for a dnsmasq that libvirt runs, ippool configures no pid or lease file, and reads the leases from libvirt's JSON", () => {
    assert.doesNotMatch(configText('/a', [], { pidFile: '/b', leasesFile: '/c' }), /pid-file|leasefile/);
    const ipv6 = { 'ip-address': 'fd00::2', iaid: '7', 'client-id': '00:03', 'server-duid': '00:01' };
    const json = JSON.stringify([{ 'ip-address': '10.0.0.2', 'mac-address': '52:54:00:00:00:01' }, ipv6], null, 2);
    assert.deepEqual(parseLeases(json), [
      { ip: '10.0.0.2', mac: '52:54:00:00:00:01' },
      { ip: 'fd00::2', iaid: 7, client: '00:03', server: '00:01' },
    ]);
    assert.deepEqual(parseLeases(json.slice(0, 40)), []);
  });
});

describe('the families for which a configuration names resolvers', () => {
  for (const [argument, expected] of [
    ['--dhcp-option=6,192.0.2.53', [4]],
    ['-Otag:lan, option:dns-server, 192.0.2.53', [4]],
    ['--dhcp-option=lan,6', [4]],
    ['--dhcp-option-force=option6:dns-server,[fd00::53]', [6]],
    ['--dhcp-option=option6:23,[::]', [6]],
    ['--dhcp-option=23,6', []],
    ['--dhcp-option=vendor:PXEClient,6,2b', []],
  ] as const) {
    it(`ippool detects that the dnsmasq argument ${argument} sets the DNS servers for the IP families [${expected.join()}]`, () => {
      assert.deepEqual(resolverFamiliesOf(parseConfiguration(['-C/dev/null', argument])), expected);
    });
  }
});

describe('needsUntaggedOptions', () => {
  const ours = 'set:a,10.0.0.0,static,255.255.255.0,1h';
  const libvirts = '10.0.0.1,static';
  const needs = (cidr: string, ...ranges: string[]) => needsUntaggedOptions(parseCidr(cidr)!, ranges);

  it('ippool writes untagged DHCP options for a subnet only if libvirt also has a DHCP range there and dnsmasq serves no other subnet of that IP family', () => {
    const dualStack = [libvirts, ours, 'set:b,fd00::,static,64,1h'];
    assert.deepEqual([needs('10.0.0.0/24', ...dualStack), needs('fd00::/64', ...dualStack)], [true, false]);
    assert.equal(needs('10.0.0.0/24', ours), false);
    assert.equal(needs('10.0.0.0/24', libvirts, ours, '10.1.0.10,10.1.0.20'), false);
  });
});
