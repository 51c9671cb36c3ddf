// Reads the options of a DHCP offer; RFC 2132. Any device on the LAN can send one, so only valid addresses and names are returned.
import { dnsName } from '../../../base/net/host-name.ts';

export interface OfferOptions {
  /** The sender of a reply may be a relay, so the server names itself in an option. */
  readonly serverId: string | undefined;
  readonly dnsServers: readonly string[];
  /** The domains in which the server's clients look up short names, in lower case. */
  readonly searchDomains: readonly string[];
}

export const OPTIONS_START = 240;
const PAD = 0;
const DNS_SERVERS = 6;
const DOMAIN_NAME = 15;
const SERVER_ID = 54;
const REQUEST_LIST = 55;
const DOMAIN_SEARCH = 119;
const END = 255;
/** The option with which a client asks for these settings. */
export const PARAMETER_REQUEST: readonly number[] = [REQUEST_LIST, 3, DNS_SERVERS, DOMAIN_NAME, DOMAIN_SEARCH];
const POINTER = 0xc0;

export function readOfferOptions(reply: Buffer): OfferOptions {
  const options = optionsIn(reply);
  const valueOf = (code: number) => options.get(code) ?? Buffer.alloc(0);
  // Clients prefer the search list. Some routers put several domains into the domain name, or end it with a NUL.
  const listed = validDomains(namesIn(valueOf(DOMAIN_SEARCH)));
  const named = validDomains(valueOf(DOMAIN_NAME).toString('latin1').replace(/\0+$/, '').split(' '));
  return {
    serverId: addressesIn(valueOf(SERVER_ID))[0],
    dnsServers: addressesIn(valueOf(DNS_SERVERS)),
    searchDomains: listed.length > 0 ? listed : named,
  };
}

/** The parts of an option that appears several times are joined; RFC 3396. */
function optionsIn(reply: Buffer): Map<number, Buffer> {
  const options = new Map<number, Buffer>();
  for (let at = OPTIONS_START; at < reply.length && reply[at] !== END;) {
    const [code = PAD, length = 0] = reply.subarray(at, at + 2);
    const value = reply.subarray(at + 2, at + 2 + length);
    if (code !== PAD && value.length === length) {
      options.set(code, Buffer.concat([options.get(code) ?? Buffer.alloc(0), value]));
    }
    at += code === PAD ? 1 : 2 + length;
  }
  return options;
}

function addressesIn(value: Buffer): string[] {
  if (value.length % 4 !== 0) return [];
  return Array.from({ length: value.length / 4 }, (_, index) => value.subarray(4 * index, 4 * index + 4).join('.'));
}

/** Decodes a search list; RFC 3397. A name may end with a pointer to a label of an earlier name. The list ends at its first error. */
function namesIn(value: Buffer): string[] {
  const names: string[] = [];
  /** The rest of a complete name, by the position of each of its labels. */
  const suffixes = new Map<number, string[]>();
  let labels: [position: number, text: string][] = [];
  for (let at = 0; at < value.length;) {
    const [length = 0, low = 0] = value.subarray(at, at + 2);
    if (length > 0 && length < POINTER) {
      labels.push([at, value.toString('latin1', at + 1, at + 1 + length)]);
      at += 1 + length;
      continue;
    }
    const rest = length === 0 ? [] : suffixes.get((length - POINTER) * 256 + low);
    if (!rest) break;
    const all = [...labels.map(([, text]) => text), ...rest];
    for (const [index, [position]] of labels.entries()) suffixes.set(position, all.slice(index));
    names.push(all.join('.'));
    labels = [];
    at += length === 0 ? 1 : 2;
  }
  return names;
}

/** A name that ends with a number is left out too, because it would be taken for an address. */
function validDomains(texts: readonly string[]): string[] {
  return [...new Set(texts.flatMap((text) => dnsName(text) ?? []))].filter((name) => !/(?:^|\.)\d+$/.test(name));
}
