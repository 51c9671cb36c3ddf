import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseDomain, parseNetworkXml } from '../../../../../src/base/linux/libvirt/definition.ts';
import { translateLibvirtAddresses } from '../../../../../src/features/clouds/provider/libvirt/resources.ts';

describe('the resources of libvirt', () => {
  it('libvirt discovery includes the IP addresses that are set in the XML definition of an LXC container', () => {
    const network = parseNetworkXml(
      `<network><name>lab</name><uuid>n</uuid><ip address='10.1.0.1' prefix='24'/></network>`,
    );
    const domain = parseDomain(`<domain type='lxc'><name>box</name><uuid>d</uuid><devices>
      <interface type='network'><source network='lab'/><ip address='10.1.0.9' prefix='24'/></interface>
      <interface type='ethernet'><source><ip address='10.2.0.1'/></source><ip address='10.2.0.2'/></interface>
    </devices></domain>`);
    const own = { kind: 'address', source: 'interface', vm: 'd' };
    assert.deepEqual(translateLibvirtAddresses([network], new Map(), [domain]), [
      { ...own, id: 'd/10.1.0.9', ip: '10.1.0.9', network: 'n', subnet: 'n/ipv4-1' },
      { ...own, id: 'd/10.2.0.2', ip: '10.2.0.2' },
    ]);
  });

  it("libvirt discovery fails with a transient error if a domain's XML definition is truncated", () => {
    assert.throws(() => parseDomain('<domain><name>box</name>'), { failure: 'transient' });
  });
});
