import { randomInt } from 'node:crypto';
import packet from 'dns-packet';
import { formatAddress, parseAddress } from '../../../base/net/address.ts';

// DNS messages (RFC 1035) for transfers and updates. dns-packet encodes names and data, but the records are framed here: the library
// supports neither the class NONE nor records without data, which updates need, and a zone may have types that it cannot decode.

const TYPES = { A: 1, NS: 2, CNAME: 5, SOA: 6, PTR: 12, TXT: 16, AAAA: 28, DNAME: 39, TSIG: 250 } as const;
const TYPE_NAMES: ReadonlyMap<number, RecordType> = new Map(
  (Object.keys(TYPES) as RecordType[]).map((type) => [TYPES[type], type]),
);
const CLASSES = { IN: 1, NONE: 254, ANY: 255 } as const;
const CODES = 'NOERROR FORMERR SERVFAIL NXDOMAIN NOTIMP REFUSED YXDOMAIN YXRRSET NXRRSET NOTAUTH NOTZONE';
const OPCODE_UPDATE = 5 << 11;
const HEADER_BYTES = 12;

export type RecordType = keyof typeof TYPES;

export interface DnsRecord {
  /** In lower case, without a final dot. */
  readonly name: string;
  readonly type: RecordType;
  /** Default: IN. */
  readonly class?: keyof typeof CLASSES;
  readonly ttl: number;
  /** The address of A and AAAA, or the name of PTR. For other types, the bytes as Latin-1. */
  readonly data: string;
}

/** The two sections of an update (RFC 2136). */
export interface Update {
  readonly prerequisites: readonly DnsRecord[];
  readonly changes: readonly DnsRecord[];
}

export interface Response {
  /** Such as NOERROR or REFUSED. */
  readonly code: string;
  /** The records of the answer section whose type is in `TYPES`. */
  readonly records: readonly DnsRecord[];
  /** The data of the TSIG record, and where that record begins. */
  readonly signature?: { readonly data: Buffer; readonly offset: number };
}

export function transferMessage(zone: string): Buffer {
  return packet.encode({ id: randomInt(2 ** 16), flags: 0, questions: [{ name: zone, type: 'AXFR' }] });
}

/** Builds one update message, which the server applies completely or not at all. */
export function updateMessage(zone: string, updates: readonly Update[]): Buffer {
  const prerequisites = updates.flatMap((update) => update.prerequisites);
  const changes = updates.flatMap((update) => update.changes);
  const head = packet.encode({
    id: randomInt(2 ** 16),
    flags: OPCODE_UPDATE,
    questions: [{ name: zone, type: 'SOA' }],
  });
  head.writeUInt16BE(prerequisites.length, 6);
  head.writeUInt16BE(changes.length, 8);
  return Buffer.concat([head, ...[...prerequisites, ...changes].map(encodeDnsRecord)]);
}

export function encodeDnsRecord({ name, type, class: kind = 'IN', ttl, data }: DnsRecord): Buffer {
  const body = isText(type) && data !== '' ? packet.record(type).encode(data) : sized(Buffer.from(data, 'latin1'));
  const owner = packet.name.encode(name, Buffer.allocUnsafe(packet.name.encodingLength(name)));
  return Buffer.concat([owner, uint(TYPES[type], 2), uint(CLASSES[kind], 2), uint(ttl, 4), body]);
}

/** @throws Error for a malformed message */
export function decodeResponse(message: Buffer): Response {
  const [questions = 0, answers = 0, ...others] = [4, 6, 8, 10].map((at) => message.readUInt16BE(at));
  const count = others.reduce((sum, each) => sum + each, answers);
  const number = message.readUInt16BE(2) & 0xf;
  const code = CODES.split(' ')[number] ?? `code ${number}`;

  const records: DnsRecord[] = [];
  let at = HEADER_BYTES;
  const readName = () => {
    const name = packet.name.decode(message, at);
    at += packet.name.decode.bytes;
    return name.toLowerCase();
  };
  for (let index = 0; index < questions; index++) {
    readName();
    at += 4; // the question's type and class
  }

  for (let index = 0; index < count; index++) {
    const offset = at;
    const name = readName();
    // The name is followed by the type (2 bytes), the class (2), the TTL (4), the length of the data (2), and the data.
    const type = TYPE_NAMES.get(message.readUInt16BE(at));
    const bytes = message.subarray(at + 10, at + 10 + message.readUInt16BE(at + 8));
    if (type === 'TSIG' && index === count - 1) return { code, records, signature: { data: bytes, offset } };
    if (type !== undefined && index < answers) {
      const data = isText(type) ? canonical(packet.record(type).decode(message, at + 8)) : bytes.toString('latin1');
      records.push({ name, type, ttl: message.readUInt32BE(at + 4), data });
    }
    at += 10 + bytes.length;
  }
  return { code, records };
}

/** The data of a TXT record with some ASCII strings of at most 255 characters. */
export function txtData(...strings: readonly string[]): string {
  return strings.map((text) => String.fromCharCode(text.length) + text).join('');
}

export function uint(value: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  bytes.writeUIntBE(value, 0, length);
  return bytes;
}

/** Prefixes some bytes with their length. */
export function sized(bytes: Buffer): Buffer {
  return Buffer.concat([uint(bytes.length, 2), bytes]);
}

/** Whether the data of a type is an address or a name. These are the types that ippool publishes. */
export function isText(type: RecordType): type is 'A' | 'AAAA' | 'PTR' {
  return type === 'A' || type === 'AAAA' || type === 'PTR';
}

function canonical(text: string): string {
  const address = parseAddress(text);
  return address ? formatAddress(address.family, address.value) : text.toLowerCase();
}
