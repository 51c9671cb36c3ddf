import { closeSync, openSync, readSync } from 'node:fs';
import { endianness, networkInterfaces } from 'node:os';
import { type Address, formatAddress, parseAddress } from '../net/address.ts';
import { type Cidr, contains } from '../net/cidr.ts';

// Reads /proc/net, because os.networkInterfaces() omits a bridge that has no running guest.

/** The maximum size of a file that we read, about 4,000 routes. The kernel needs quadratic time to list routes. */
const MAX_BYTES = 512 * 1024;

/** An address of this machine. */
export interface OwnAddress extends Address {
  readonly ip: string;
  /** The interfaces that are attached to its subnet. There are none for an IPv4 address whose interface is switched off. */
  readonly devices: readonly string[];
  /** The prefix length of the largest subnet on those interfaces that contains the address. */
  readonly prefixLength: number;
  /** Set for an IPv6 address that is still being checked for a duplicate, or has one. Another machine may be using it. */
  readonly isTentative?: true;
}

/** The addresses of all interfaces, in ascending order, except loopback addresses and link-local IPv6 addresses. */
export function readOwnAddresses(): OwnAddress[] {
  const trie = readUnlessLong('/proc/net/fib_trie');
  const ipv4 = trie === undefined ? activeIpv4Addresses() : ipv4Addresses(trie, readUnlessLong('/proc/net/route'));
  const all = [
    ...ipv4.filter(({ ip }) => !ip.startsWith('127.')),
    ...ipv6Addresses(readUnlessLong('/proc/net/if_inet6')),
  ];
  return all.sort((a, b) => a.family - b.family || Number(a.value - b.value));
}

/** The interfaces on which this machine has an address in a subnet. */
export function devicesIn(cidr: Cidr, addresses: readonly OwnAddress[]): string[] {
  return [...new Set(addresses.filter((address) => contains(cidr, address)).flatMap(({ devices }) => devices))].sort();
}

/** Whether this machine has an address in a subnet, and each interface that has one reaches all of it directly. `lo` is ignored. */
export function spansSubnet(cidr: Cidr, addresses: readonly OwnAddress[]): boolean {
  const devices = devicesIn(cidr, addresses).filter((device) => device !== 'lo');
  const wide = devicesIn(
    cidr,
    addresses.filter(({ prefixLength }) => prefixLength <= cidr.prefixLength),
  );
  return devices.length > 0 && devices.every((device) => wide.includes(device));
}

/** Parses the IPv4 addresses. The routing trie has a local route for each address, but only the routing table names interfaces. */
function ipv4Addresses(trie: string, table = ''): OwnAddress[] {
  // INTERFACE DESTINATION GATEWAY FLAGS REFERENCES USES METRIC MASK, with hexadecimal numbers.
  const rows = [...table.matchAll(/^(\S+)\t(\w{8})\t0{8}(?:\t\w+){4}\t(\w{8})/gm)];
  const routes = rows.map(([, device = '', base = '', mask = '']) => ({
    device,
    base: fromHostOrder(base),
    mask: fromHostOrder(mask),
  }));
  const local = [...trie.matchAll(/\|-- ([\d.]+)\n(?: +\/.*\n)*? +\/32 host LOCAL/g)].map(([, ip = '']) => ip);
  return [...new Set(local)].map((ip) => {
    const value = parseAddress(ip)?.value ?? 0n;
    const matching = routes.filter(({ base, mask }) => mask > 0n && (value & mask) === base);
    const longest = matching.filter(({ mask }) => matching.every((other) => other.mask <= mask));
    const devices = longest.map(({ device }) => device);
    const lengths = matching
      .filter(({ device }) => devices.includes(device))
      .map(({ mask }) => Math.clz32(~Number(mask)));
    return { family: 4, value, ip, devices, prefixLength: Math.min(32, ...lengths) };
  });
}

/** The fallback for a router, whose routing trie is too long to read. A name such as `br0:1` labels an address on `br0`. */
function activeIpv4Addresses(): OwnAddress[] {
  try {
    return Object.entries(networkInterfaces()).flatMap(([name, all = []]) =>
      all.flatMap(({ address: ip, cidr }) => {
        const address = parseAddress(ip);
        const prefixLength = Number(cidr?.split('/')[1] ?? 32);
        return address?.family === 4 ? [{ ...address, ip, devices: name.split(':', 1), prefixLength }] : [];
      }),
    );
  } catch {
    return []; // a sandbox may forbid netlink sockets
  }
}

function ipv6Addresses(table = ''): OwnAddress[] {
  const HOST = '10';
  const LINK = '20';
  const TENTATIVE = 0x40;
  // ADDRESS INDEX PREFIX-LENGTH SCOPE FLAGS INTERFACE, with hexadecimal numbers.
  return [...table.matchAll(/^(\w{32}) \w+ (\w+) (\w+) (\w+) +(\S+)/gm)].flatMap(
    ([, hex = '', length = '', scope, flags = '', device = '']) => {
      const value = BigInt(`0x${hex}`);
      return scope === HOST || scope === LINK
        ? []
        : [
            {
              family: 6,
              value,
              ip: formatAddress(6, value),
              devices: [device],
              prefixLength: Number.parseInt(length, 16),
              ...((Number.parseInt(flags, 16) & TENTATIVE) !== 0 && { isTentative: true }),
            },
          ];
    },
  );
}

/** Parses an IPv4 address as /proc/net/route shows it. */
export function fromHostOrder(hex: string): bigint {
  const bytes = Buffer.from(hex, 'hex');
  return BigInt(endianness() === 'LE' ? bytes.readUInt32LE() : bytes.readUInt32BE());
}

/** Reads a file, or returns undefined if it is too long or missing, as `if_inet6` is in a kernel without IPv6. */
export function readUnlessLong(path: string): string | undefined {
  const page = Buffer.allocUnsafe(4096);
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    for (let text = ''; text.length < MAX_BYTES;) {
      const length = readSync(file, page);
      if (length === 0) return text;
      text += page.toString('latin1', 0, length);
    }
    return undefined;
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
