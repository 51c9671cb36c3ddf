import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { networkFactsOf, unboundXml } from '../../../src/cli/setup/libvirt/network-xml.ts';
import type { SetupSegment } from '../../../src/cli/setup/record.ts';
import { parseNetworkXml } from '../../../src/base/linux/libvirt/definition.ts';

const host = (mac: number, ip: number) => `<host mac="52:54:00:00:00:0${mac}" ip="10.0.0.${ip}"/>`;
const range = (start: number, end: number) => `<range start="10.0.0.${start}" end="10.0.0.${end}"/>`;
const ip = (address: string, prefix: number, dhcp = '') =>
  `<ip address="${address}" prefix="${prefix}">${dhcp && `<dhcp>${dhcp}</dhcp>`}</ip>`;
const SEGMENT: SetupSegment = {
  libvirt_network: 'lab',
  bridge: 'virbr0',
  is_local: true,
  vrf: 'default',
  created: [],
  networks: [{ cidr: '10.0.0.0/24' }],
  former_dhcp: { '10.0.0.1': `<dhcp>${range(100, 199)}${host(1, 11)}</dhcp>` },
};

describe('the DHCP that an adopted network gets back', () => {
  const CASES = [
    ['added a static host', ip('10.0.0.1', 24, host(2, 12)), '10.0.0.100-10.0.0.199', '10.0.0.12,10.0.0.11'],
    ["changed a static host's address", ip('10.0.0.1', 24, host(1, 12)), '10.0.0.100-10.0.0.199', '10.0.0.12'],
    ['added a DHCP range', ip('10.0.0.1', 24, range(20, 29)), '10.0.0.20-10.0.0.29', '10.0.0.11'],
    ['changed the gateway', ip('10.9.0.1', 24) + ip('10.0.0.254', 24), '10.0.0.100-10.0.0.199', '10.0.0.11'],
    ['shrunk the subnet', ip('10.0.0.1', 25), '10.0.0.100-10.0.0.126', '10.0.0.11'],
    ['replaced the subnet with a /12', ip('172.16.0.1', 12), '172.16.0.100-172.16.0.199', ''],
    ['removed the IPv4 subnet', ip('fd00::1', 64), '', ''],
  ] as const;
  for (const [edit, ips, ranges, hosts] of CASES) {
    it(`undoing setup restores a valid DHCP configuration to a libvirt network after the user has ${edit}`, () => {
      const xml = unboundXml(`<network><name>lab</name><uuid>a</uuid>${ips}</network>`, SEGMENT);
      assert.equal(networkFactsOf(xml).ranges.join(), ranges);
      assert.equal(
        parseNetworkXml(xml)
          .hosts.map((each) => each.ip)
          .join(),
        hosts,
      );
      assert.equal(unboundXml(xml, SEGMENT), xml);
    });
  }
});
