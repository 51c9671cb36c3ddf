// The input of hooks, in the form in which libvirt 9.0 writes it.

export const uuidOf = (number: number) => `00000000-0000-4000-8000-${String(number).padStart(12, '0')}`;

export const macOf = (number: number) =>
  `52:54:00:00:${[number >> 8, number & 255].map((byte) => byte.toString(16).padStart(2, '0')).join(':')}`;

/** @param source the attributes of its source, such as `network='lan'` */
export function interfaceXml(mac: string, source: string): string {
  return `    <interface type='${source.startsWith('network') ? 'network' : 'bridge'}'>
      <mac address='${mac}'/>
      <source ${source}/>
      <model type='virtio'/>
    </interface>`;
}

export function domainXml(uuid: string, name: string, ...devices: string[]): string {
  return `<domain type='kvm' id='1'>
  <name>${name}</name>
  <uuid>${uuid}</uuid>
  <devices>
${devices.join('\n')}
  </devices>
</domain>
`;
}

export function portXml(uuid: string, name: string, mac: string, network: string, bridge: string): string {
  return `<hookData>
  <network connections='1'>
    <name>${network}</name>
    <uuid>${uuidOf(1000)}</uuid>
    <bridge name='${bridge}'/>
  </network>
  <networkport>
    <uuid>${uuidOf(1001)}</uuid>
    <owner>
      <name>${name}</name>
      <uuid>${uuid}</uuid>
    </owner>
    <mac address='${mac}'/>
    <plug type='network' bridge='${bridge}'/>
  </networkport>
</hookData>`;
}
