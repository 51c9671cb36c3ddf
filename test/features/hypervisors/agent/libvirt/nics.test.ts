import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isStillDefined, localVmOf } from '../../../../../src/features/hypervisors/agent/libvirt/nics.ts';
import { existingLibvirtVms } from '../../../../../src/cli/setup/libvirt/existing-vms.ts';
import { parseDomain, parsePort } from '../../../../../src/base/linux/libvirt/definition.ts';
import { domainXml, interfaceXml, macOf, portXml, uuidOf } from './xml.ts';

const VLAN = "<vlan><tag id='42'/></vlan>";
const binding = { bridge: 'br0' };
const nic = { mac: macOf(1), binding };
const agentWith = (nics = []) => ({ settings: { bindings: [binding] }, vms: { get: () => ({ nics }) } });
const domainWith = (vlan: string, source = "bridge='br0'") =>
  parseDomain(domainXml(uuidOf(1), 'vm1', interfaceXml(nic.mac, source).replace('<model', `${vlan}<model`)));
const portWith = (vlan: string) =>
  parsePort(portXml(uuidOf(1), 'vm1', nic.mac, 'trunk', 'br0').replace('<plug', `${vlan}<plug`));

describe('a libvirt NIC in a VLAN of a bound bridge', () => {
  it("a libvirt NIC in a tagged VLAN gets no address from the bridge's untagged network", () => {
    for (const definitionWith of [domainWith, portWith]) {
      for (const vlan of [VLAN, "<vlan trunk='yes'><tag id='42' nativeMode='untagged'/><tag id='0'/></vlan>"]) {
        assert.deepEqual(localVmOf(definitionWith(vlan), agentWith()).nics, []);
      }
      for (const vlan of ['', VLAN.replace('42', '1'), "<vlan trunk='yes'><tag id='42'/><tag id='0'/></vlan>"]) {
        assert.deepEqual(localVmOf(definitionWith(vlan), agentWith()).nics, [nic]);
      }
    }
  });

  it('a libvirt NIC with a VLAN tag keeps an address that it already has', () => {
    assert.deepEqual(localVmOf(domainWith(VLAN), agentWith([nic])).nics, [nic]);
    assert.ok(isStillDefined(nic, domainWith(VLAN), [binding]));
  });

  it('ippool setup skips NICs with a VLAN tag when it looks for existing libvirt VMs', async () => {
    const groups = `<portgroup name='a' default='yes'>${VLAN}</portgroup><portgroup name='b'/>`;
    const stored = `<network><name>trunk</name><bridge name='br0'/>${groups}</network>`;
    const count = async (domain) =>
      (await existingLibvirtVms({ networks: () => [{ stored }], domains: () => [domain] }, binding)).length;
    const inGroups = ['', "portgroup='a'", "portgroup='b'"].map((group) => domainWith('', `network='trunk' ${group}`));
    assert.deepEqual(await Promise.all([domainWith(VLAN), ...inGroups].map(count)), [0, 0, 0, 1]);
  });
});
