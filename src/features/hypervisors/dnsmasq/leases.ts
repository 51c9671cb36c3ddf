import { parseStatusFile } from '../../../base/linux/libvirt/leases.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { parseMac } from '../../../base/net/mac.ts';
import { leaseLabelOf } from './lease-labels.ts';

/** A lease that dnsmasq has granted. While it lasts, no other client gets its address, whatever the files say. */
export type DnsmasqLease = Ipv4Lease | Ipv6Lease;

interface Ipv4Lease {
  readonly ip: string;
  readonly mac: string;
  /** Whether its name is the label of its address; see {@link ./lease-labels.ts}. */
  readonly isLabeled?: true;
}

interface Ipv6Lease {
  readonly ip: string;
  readonly iaid: number;
  /** The DUIDs of the client and the server, as hexadecimal octets with colons. */
  readonly client: string;
  readonly server: string;
}

const OCTETS = /^[0-9a-f]{2}(?::[0-9a-f]{2})*$/;

/**
 * Parses a lease file of dnsmasq or libvirt, and skips the lines that it does not understand.
 *
 *     EXPIRY MAC IP NAME CLIENT-ID
 *     duid SERVER-DUID
 *     EXPIRY IAID IP NAME CLIENT-DUID
 */
export function parseLeases(text: string): DnsmasqLease[] {
  if (text.trimStart().startsWith('[')) return parseLeases(fromLibvirt(text));
  const leases: DnsmasqLease[] = [];
  let server = '';
  for (const line of text.split('\n')) {
    const [first, second = '', ip = '', name, client = ''] = line.split(' ');
    if (first === 'duid') server = second;
    const family = parseAddress(ip)?.family;
    const mac = parseMac(second);
    if (family === 4 && mac !== undefined) {
      leases.push({ ip, mac, ...(name === leaseLabelOf(ip) && { isLabeled: true }) });
    }
    if (family === 6 && /^\d+$/.test(second) && OCTETS.test(client) && OCTETS.test(server)) {
      leases.push({ ip, iaid: Number(second) >>> 0, client, server });
    }
  }
  return leases;
}

/** Returns the expiry of each lease in a lease file, by address. */
export function parseExpiries(text: string): Map<string, string> {
  const lines = (text.trimStart().startsWith('[') ? fromLibvirt(text) : text).split('\n');
  const fields = lines.map((line) => line.split(' '));
  return new Map(fields.flatMap(([expiry = '', , ip = '', name]) => (name && parseAddress(ip) ? [[ip, expiry]] : [])));
}

/** Converts libvirt's JSON lease file to dnsmasq's format. A partly written file yields no leases. */
function fromLibvirt(json: string): string {
  try {
    const lines = parseStatusFile(json).map(
      ({ ip = '', mac = '', iaid = '', expiry = 0, clientId = '', serverDuid = '' }) =>
        `duid ${serverDuid}\n${expiry} ${ip.includes(':') ? iaid : mac} ${ip} * ${clientId}`,
    );
    return lines.join('\n');
  } catch {
    return '';
  }
}

/** The datagram with which a client gives up a lease, and its port. @param serverIp the address of dnsmasq in the lease's subnet */
export function releaseOf(lease: DnsmasqLease, serverIp: string): { readonly port: number; readonly message: Buffer } {
  return 'mac' in lease
    ? { port: 67, message: ipv4Release(lease, serverIp) }
    : { port: 547, message: ipv6Release(lease) };
}

/** Builds a DHCP message from a client; RFC 2131, section 2. @param options the encoded options other than the message type */
export function ipv4Message(type: number, mac: string, options: readonly number[] = []): Buffer {
  const message = Buffer.alloc(300);
  message.set([1, 1, 6]); // a request, from Ethernet, with an address of 6 bytes
  message.set(octets(mac), 28);
  const cookie = [99, 130, 83, 99];
  const typeOption = [53, 1, type];
  const end = 255;
  message.set([...cookie, ...typeOption, ...options, end], 236);
  return message;
}

function ipv4Release({ ip, mac }: Ipv4Lease, serverIp: string): Buffer {
  const release = 7;
  const serverId = [54, 4, ...addressBytes(serverIp)];
  const message = ipv4Message(release, mac, serverId);
  message.set(addressBytes(ip), 12);
  return message;
}

const RELEASE = 8;
const RELAY_FORWARD = 12;
const OPTION = { clientId: 1, serverId: 2, association: 3, address: 5, relayed: 9 } as const;

/** A Release inside a Relay-forward, because dnsmasq accepts unicast only from relays; RFC 8415, sections 8, 9, and 21. */
function ipv6Release({ ip, iaid, client, server }: Ipv6Lease): Buffer {
  const address = addressBytes(ip);
  const idAndTimers = Buffer.alloc(12);
  idAndTimers.writeUInt32BE(iaid);
  const lifetimes = Buffer.alloc(8);
  const release = [
    Buffer.from([RELEASE, 0, 0, 1]),
    option(OPTION.clientId, octets(client)),
    option(OPTION.serverId, octets(server)),
    option(OPTION.association, idAndTimers, option(OPTION.address, address, lifetimes)),
  ];
  // The leased address serves as both the relay's link address and its peer address.
  return Buffer.concat([Buffer.from([RELAY_FORWARD, 0]), address, address, option(OPTION.relayed, ...release)]);
}

function option(code: number, ...parts: readonly Buffer[]): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(4), ...parts]);
  bytes.writeUInt16BE(code, 0);
  bytes.writeUInt16BE(bytes.length - 4, 2);
  return bytes;
}

function octets(text: string): Buffer {
  return Buffer.from(text.replaceAll(':', ''), 'hex');
}

function addressBytes(ip: string): Buffer {
  const address = parseAddress(ip);
  if (!address) throw new Error(`"${ip}" is not a valid address`);
  return Buffer.from(address.value.toString(16).padStart(address.family === 4 ? 8 : 32, '0'), 'hex');
}
