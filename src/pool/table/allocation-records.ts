import { Allocation, ownerKey } from '../allocation.ts';
import type { BytePattern } from '../../collections/byte-pattern.ts';
import { ByteReader, ByteWriter } from '../../collections/bytes.ts';
import type { Attributes } from '../events.ts';
import { HashIndex } from '../../collections/hash-index.ts';
import type { Bounds } from '../../collections/intervals.ts';
import { byteAt, SlabAllocator } from '../../collections/slab-allocator.ts';
import { RecordCursor } from './record-cursor.ts';
import {
  type Fact,
  FACTS,
  HAS_ID,
  HAS_OWNER_FACTS,
  IS_RANGE,
  NUMBER_OF,
  OFFSET_LENGTH,
  WIDE,
} from './record-format.ts';
import { Tally } from './tally.ts';
import type { VmIndex } from './vm-index.ts';

const NUMBERS: readonly string[] = ['expires_at', 'ttl', 'prefix_length', 'missing_since', 'epoch'] satisfies Fact[];
const JSONS: readonly string[] = ['tags', 'floating', 'meta'] satisfies Fact[];

/**
 * Allocations as bytes, each in a slot of a {@link SlabAllocator} and identified by the number of the slot: 48 bytes with a
 * VM id of 17 characters, a host name of 14, and an address of a /8; 56 bytes in an IPv6 network.
 *
 *     0              8      9
 *     | allocated_at | head | offset | vm_id | fact, text | fact, text | … | 0 |
 *
 * The head contains the length of the offset and flags. Facts that are not set take no space. The others follow in any order,
 * as text or JSON, and end with a 0 or with the slot.
 *
 * Records are better than columns here: one or two cache lines contain a whole allocation, only one slot has to be freed, and
 * no rare fact needs a Map entry.
 */
export class AllocationRecords implements Bounds<number> {
  /** Of the records in a table, which maintains it. */
  readonly tally = new Tally();
  /** Undefined while there are few networks; from then on, the tables maintain it. */
  vms: VmIndex | undefined;
  /** Whether an allocation has been linked since the start. The tables set it. */
  hasLinks = false;
  /** The same for aliases and PTR names. */
  hasFurtherNames = false;
  readonly #slabs = new SlabAllocator();
  /** Shared by all lists, because a test of a record is synchronous. */
  readonly cursor = new RecordCursor(this.#slabs, this);
  readonly #writer = new ByteWriter();
  /** The facts of the record that is being written, as bits. */
  #written = 0;
  readonly #reader = new ByteReader();
  /** Only the allocations with a stored id. */
  readonly #byId: HashIndex;

  /** @param seed of the hash over ids; random where ids come from clients */
  constructor(seed = 0) {
    this.#byId = new HashIndex((record, id) => this.#fact(record, 'id') === id, seed);
  }

  /** Size in bytes, including free slots. */
  get size(): number {
    return this.#slabs.size;
  }

  /** How many allocations have a stored id. */
  get storedIds(): number {
    return this.#byId.size;
  }

  /** @param network id of its network; needed only for an allocation with a stored id */
  add(allocation: Allocation, network = ''): number {
    const { offset, last, vm_id, nic, key, attributes, allocated_at, storedId } = allocation;
    const writer = this.#writer;
    const { wideTexts } = writer;
    this.#written = 0;
    writer.at = 9;
    const length = writer.whole(offset);
    writer.text(vm_id);
    let head = length;
    if (last !== offset) {
      head |= IS_RANGE;
      this.#write('more', String(last - offset));
    }
    if (nic !== '' || key !== undefined) {
      head |= HAS_OWNER_FACTS;
      if (nic !== '') this.#write('nic', nic);
      if (key !== undefined) this.#write('key', key);
    }
    if (storedId !== undefined) {
      head |= HAS_ID;
      this.#write('id', storedId);
      this.#write('network', network);
    }
    for (const name in attributes) {
      const value = attributes[name as keyof Attributes]; // an allocation has only these
      this.#write(name as keyof Attributes, typeof value === 'object' ? JSON.stringify(value) : String(value));
    }
    writer.bytes[8] = head;
    const record = this.#slabs.put(writer.bytes, writer.at);
    this.#slabs.setDouble(record, allocated_at);
    this.#slabs.mark(record, writer.wideTexts === wideTexts ? this.#written : this.#written | WIDE);
    if (storedId !== undefined) this.#byId.add(storedId, record);
    return record;
  }

  /** Frees a record; its number may be reused. */
  delete(record: number): void {
    if (this.#open(record).byte() & HAS_ID) this.#byId.delete(this.#fact(record, 'id') ?? '', record);
    this.#slabs.free(record);
  }

  /** The records with a stored id, each with the id of its network. There are two while a network is being replaced. */
  withId(id: string): { readonly network: string; readonly record: number }[] {
    return this.#byId.all(id).map((record) => ({ network: this.#fact(record, 'network') ?? '', record }));
  }

  /** Records that may contain a text, in parts of at most a few thousand: it may also be in what nobody searches. */
  containing(pattern: BytePattern): Iterable<number[]> {
    return this.#slabs.containing(pattern);
  }

  /** Whether a number may be that of a record, so that it can be read. */
  has(record: number): boolean {
    return this.#slabs.has(record);
  }

  read(record: number): Allocation {
    const reader = this.#open(record);
    const offset = reader.whole(reader.byte() & OFFSET_LENGTH);
    const vm_id = reader.text();
    const facts: (string | undefined)[] = [];
    const end = this.#slabs.endOf(record);
    for (let fact = nextFact(reader, end); fact > 0; fact = nextFact(reader, end)) facts[fact - 1] = reader.text();
    const allocated_at = this.#slabs.doubleOf(record);
    const [hostname] = facts;
    if (facts.length <= 1) {
      const attributes = hostname === undefined ? {} : { hostname }; // the common case
      return new Allocation({ vm_id, nic: '' }, offset, offset, allocated_at, attributes);
    }
    const attributes = named(facts); // an allocation picks those that are attributes
    const { more = 0, nic = '', key, id } = attributes;
    return new Allocation({ vm_id, nic, key }, offset, offset + BigInt(more), allocated_at, attributes, id);
  }

  offset(record: number): bigint {
    const reader = this.#open(record);
    return reader.whole(reader.byte() & OFFSET_LENGTH);
  }

  last(record: number): bigint {
    const reader = this.#open(record);
    const head = reader.byte();
    const offset = reader.whole(head & OFFSET_LENGTH);
    return head & IS_RANGE ? offset + BigInt(this.#fact(record, 'more') ?? 0) : offset;
  }

  /** When the lease expires; milliseconds since 1970. Undefined: never. */
  expiresAt(record: number): number | undefined {
    const text = this.#fact(record, 'expires_at');
    return text === undefined ? undefined : Number(text);
  }

  /** Whether its owner has this {@link ownerKey}. */
  isOwnedBy(record: number, key: string): boolean {
    const reader = this.#open(record);
    const head = reader.byte();
    if (head & HAS_OWNER_FACTS) return ownerKey(this.read(record)) === key;
    reader.skip(head & OFFSET_LENGTH);
    return key !== '' && reader.isText(key);
  }

  vmId(record: number): string {
    const reader = this.#open(record);
    reader.skip(reader.byte() & OFFSET_LENGTH);
    return reader.text();
  }

  isOfVm(record: number, vmId: string): boolean {
    return this.vmId(record) === vmId;
  }

  linkedUuid(record: number): string | undefined {
    return this.#fact(record, 'linked_uuid');
  }

  mac(record: number): string | undefined {
    return this.#fact(record, 'mac');
  }

  hasMac(record: number, mac: string): boolean {
    return this.mac(record) === mac;
  }

  isRange(record: number): boolean {
    return (this.#open(record).byte() & IS_RANGE) !== 0;
  }

  isPrefix(record: number): boolean {
    return this.#fact(record, 'prefix_length') !== undefined;
  }

  #write(fact: Fact, text: string): void {
    const number = NUMBER_OF[fact];
    this.#written |= 1 << number;
    this.#writer.byte(number);
    this.#writer.text(text);
  }

  #open(record: number): ByteReader {
    return this.#reader.open(this.#slabs.bytesOf(record), byteAt(record) + 8);
  }

  #fact(record: number, wanted: Fact): string | undefined {
    const reader = this.#open(record);
    reader.skip(reader.byte() & OFFSET_LENGTH);
    reader.skipText();
    const end = this.#slabs.endOf(record);
    for (let fact = nextFact(reader, end); fact > 0; fact = nextFact(reader, end)) {
      if (fact === NUMBER_OF[wanted]) return reader.text();
      reader.skipText();
    }
    return undefined;
  }
}

/** Reads the number of the next fact; 0 at the end. */
function nextFact(reader: ByteReader, end: number): number {
  return reader.at < end ? reader.byte() : 0;
}

/** The facts by name, with their types. */
function named(
  facts: readonly (string | undefined)[],
): Attributes & Partial<Record<'more' | 'nic' | 'key' | 'id', string>> {
  const values: Record<string, unknown> = {};
  for (let index = 0; index < facts.length; index++) {
    const text = facts[index];
    const fact = FACTS[index];
    if (text === undefined || fact === undefined) continue;
    values[fact] = JSONS.includes(fact) ? JSON.parse(text) : NUMBERS.includes(fact) ? Number(text) : text;
  }
  return values;
}
