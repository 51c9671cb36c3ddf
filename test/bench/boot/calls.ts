import { fileURLToPath } from 'node:url';
import { domainXml, interfaceXml, macOf, portXml, uuidOf } from '../../features/hypervisors/agent/libvirt/xml.ts';

export const HOOK = fileURLToPath(new URL('../../../config/libvirt/hook.sh', import.meta.url));

/** Brings a domain to 6 KB, the size of one that virt-install has made. */
const OTHER_DEVICES = Array.from(
  { length: 26 },
  (_, index) => `    <controller type='pci' index='${index + 1}' model='pcie-root-port'>
      <model name='pcie-root-port'/>
      <address type='pci' domain='0x0000' bus='0x00' slot='0x02' function='0x${index % 8}'/>
      <alias name='pci.${index + 1}'/>
    </controller>`,
);

/** What libvirt passes to the hooks when a VM starts in the network `lan`. */
export function inputOf(number: number): { domain: string; port: string } {
  const uuid = uuidOf(number);
  const name = `vm${number}`;
  const mac = macOf(number);
  return {
    domain: domainXml(uuid, name, interfaceXml(mac, "network='lan'"), ...OTHER_DEVICES),
    port: portXml(uuid, name, mac, 'lan', 'br0'),
  };
}
