import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { adoptedSegment, usedAddresses } from '../../../src/cli/setup/libvirt/adoption.ts';
import { parseNetworkXml } from '../../../src/base/linux/libvirt/definition.ts';

const mac = (number: number) => `52:54:00:00:00:0${number}`;
const xmlOf = (outer: string, dhcp = '') => `<network><name>lab</name><bridge name="virbr1"/>${outer}
  <ip address="10.0.0.1" prefix="24"><dhcp><range start="10.0.0.100" end="10.0.0.199"/>${dhcp}</dhcp></ip></network>`;
const adopt = (stored: string, more = {}) => adoptedSegment({ name: 'lab', stored, isPersistent: true, ...more }, {});

describe('adoptedSegment', () => {
  it("when setup converts a routed libvirt network to ippool, the DHCP range becomes the allocation range and the host's IP the gateway", () => {
    const { is_local, networks } = adopt(xmlOf('<forward mode="route"/><domain name="lab.test"/>'));
    const ranges = ['10.0.0.100-10.0.0.199'];
    const network = { cidr: '10.0.0.0/24', name: 'libvirt-lab', gateway: '10.0.0.1', ranges, domain: 'lab.test' };
    assert.deepEqual([is_local, networks], [false, [network]]);
  });

  it("when setup converts an isolated libvirt network to ippool, it sets no gateway and excludes the host's own IP from allocation", () => {
    const { is_local, networks } = adopt(xmlOf(''));
    assert.deepEqual([is_local, networks[0]?.gateway, networks[0]?.excluded], [true, 'none', ['10.0.0.1']]);
  });

  const refusals = [
    [xmlOf('<forward mode="bridge"/>'), {}, /--bridge/],
    [xmlOf('<dns enable="no"/>'), {}, /DNS is off/],
    [xmlOf('', '<bootp file="pxe"/>'), {}, /<bootp>/],
    [xmlOf(''), { isPersistent: false }, /transient/],
    [xmlOf(''), { live: xmlOf('').replace('"24"', '"16"') }, /edited/],
  ] as const;
  for (const [xml, more, message] of refusals) {
    it(`setup refuses to convert an unsupported libvirt network to ippool, with an error that matches ${message.source}`, () =>
      assert.throws(() => adopt(xml, more), { message }));
  }
});

describe('usedAddresses', () => {
  it('when setup converts a libvirt network to ippool, each VM keeps its address, and the addresses of other DHCP clients are reserved', () => {
    const xml = xmlOf('', [1, 2, 9].map((number) => `<host mac="${mac(number)}" ip="10.0.0.1${number}"/>`).join(''));
    const leases = [1, 2, 3, 4, 8].map((number) => {
      return {
        'ip-address': `10.0.0.10${number}`,
        'mac-address': mac(number),
        'expiry-time': number === 4 ? 900 : 1060,
      };
    });
    const domains = [true, false, true, true].map((isRunning, index) => {
      const interfaces = [{ mac: mac(index + 1), network: 'lab' }];
      return { uuid: String(index), name: `vm${index + 1}`, isRunning, interfaces };
    });
    const neighbors = [{ ip: '10.0.0.33', mac: mac(3) }];
    const { used, notes } = usedAddresses(adopt(xml), {
      hosts: parseNetworkXml(xml).hosts,
      leases: JSON.stringify(leases),
      neighbors,
      domains,
      now: 1000,
    });

    assert.deepEqual(Object.fromEntries(used.map(({ ip, vm, seconds }) => [ip, vm?.name ?? seconds ?? 'forever'])), {
      '10.0.0.101': 'vm1',
      '10.0.0.12': 'vm2',
      '10.0.0.33': 'vm3',
      '10.0.0.11': 'forever',
      '10.0.0.19': 'forever',
      '10.0.0.102': 60,
      '10.0.0.103': 60,
      '10.0.0.108': 60,
    });
    assert.equal(notes[1], 'vm3 keeps 10.0.0.33 (neighbor), although setup has also found 10.0.0.103 (lease).');
    assert.match(notes[2] ?? '', /^vm4 has no known address/);
  });
});
