import { readFileSync } from 'node:fs';

/** A file in the folder fixtures. */
export function fixture(name: string): Buffer {
  return readFileSync(new URL(`fixtures/${name}`, import.meta.url));
}

/** Configurations that all say the same: 10.7.0.0/24 with a gateway, a dynamic range, the hosts fir and oak, and one without an address. */
export const CONFIGURATIONS = {
  libvirt: `<network connections='2'>
  <name>lab</name>
  <forward mode='nat'><nat><port start='1024' end='65535'/></nat></forward>
  <ip address='10.7.0.1' netmask='255.255.255.0'>
    <dhcp>
      <range start='10.7.0.100' end='10.7.0.200'/>
      <host mac='52:54:00:00:07:0a' name='fir' ip='10.7.0.10'/>
      <!-- <host name='retired' ip='10.7.0.12'/> -->
      <host mac='52:54:00:00:07:0B' name='oak' ip='10.7.0.11'><lease expiry='1' unit='hours'/></host>
      <host mac='52:54:00:00:07:0c' name='ash'/>
    </dhcp>
  </ip>
</network>
`,
  dnsmasq: `# Lab
bind-interfaces
dhcp-range=set:lab,10.7.0.100,10.7.0.200,255.255.255.0,12h
dhcp-option=tag:lab,option:router,10.7.0.1
dhcp-host=52:54:00:00:07:0a,fir,10.7.0.10,infinite
#dhcp-host=retired,10.7.0.12
dhcp-host = 10.7.0.11, set:known, 52:54:0:0:7:B, id:*, oak, 45m  # in the rack
dhcp-host=52:54:00:00:07:0c,ash
`,
  dhcpd: `option domain-name "lab; {example}";
shared-network lab {
  subnet 10.7.0.0 netmask 255.255.255.0 {
    option routers 10.7.0.1, 10.7.0.2;
    pool { range 10.7.0.100 10.7.0.200; }
    host fir { hardware ethernet 52:54:00:00:07:0a; fixed-address 10.7.0.10; }
  }
}
# host retired { fixed-address 10.7.0.12; }
group {
  host "oak"
  {
    Hardware Ethernet 52:54:0:0:7:b;
    fixed-address 10.7.0.11;# in the rack
  }
  host ash { hardware ethernet 52:54:00:00:07:0c; }
}
`,
  kea: `// Lab
{ "Dhcp4": {
  "control-socket": { "socket-name": "/run//kea#4" },
  "shared-networks": [{ "name": "lab", "subnet4": [{
    "subnet": "10.7.0.0/24", # the rack
    "pools": [{ "pool": "10.7.0.100 - 10.7.0.200" }],
    "option-data": [{ "name": "routers", "data": "10.7.0.1, 10.7.0.2" }],
    "reservations": [
      { "hw-address": "52:54:00:00:07:0a", "ip-address": "10.7.0.10", "hostname": "fir" },
      /* { "ip-address": "10.7.0.12" }, */
      { "hw-address": "52:54:00:00:07:0B", "ip-address": "10.7.0.11", "hostname": "oak" },
      { "hw-address": "52:54:00:00:07:0c", "hostname": "ash" },
    ] }] }]
} }
`,
} as const;

/** The ways in which programs save a text. */
export const SAVED: Readonly<Record<string, (text: string) => Buffer>> = {
  'UTF-8': (text) => Buffer.from(text),
  'UTF-8 with a mark and CRLF': (text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`),
  'UTF-16 with a mark': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'UTF-16, big-endian': (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
  'UTF-8 with CR': (text) => Buffer.from(text.replaceAll('\n', '\r')),
};
