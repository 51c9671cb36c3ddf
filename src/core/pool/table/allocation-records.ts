import { Allocation, ownerKey } from '../allocation/allocation.ts';
import type { BytePattern } from '../../../base/collections/byte-pattern.ts';
import { ByteReader, ByteWriter } from '../../../base/collections/bytes.ts';
import type { Attributes } from '../events/events.ts';
import { HashIndex } from '../../../base/collections/hash-index.ts';
import type { Bounds } from '../../../base/collections/intervals.ts';
import { byteAt, SlabAllocator } from '../../../base/collections/slab-allocator.ts';
import { RecordCursor } from './record-cursor.ts';
import {
  FACTS,
  HAS_ID,
  HAS_OWNER_FACTS,
  IS_RANGE,
  NUMBER_OF,
  OFFSET_LENGTH,
  type RecordFact,
  WIDE,
} from './record-format.ts';
import type { HostIndex } from './host-index.ts';
import { DnsNameIndex } from './dns-name-index.ts';
import { storedNamesOf } from '../allocation/stored-names.ts';
import type { AllocationMetadata } from '../network/metadata.ts';
import { AllocationTally } from './tally.ts';
import type { VmIndex } from './vm-index.ts';

/** Parses the facts that are not texts. */
const PARSERS: Partial<Record<RecordFact, (text: string) => unknown>> = {
  expires_at: Number,
  ttl: Number,
  prefix_length: Number,
  missing_since: Number,
  epoch: Number,
  running_since: Number,
  tags: JSON.parse,
  floating: JSON.parse,
  meta: JSON.parse,
};

type Facts = Attributes & Partial<Record<'more' | 'nic' | 'key' | 'id', string>>;

/**
 * Stores each allocation as bytes in a slot of a {@link SlabAllocator}; the slot's number is its record number. With a VM ID of 17
 * characters and a host name of 14, a record takes 48 bytes in an IPv4 /8, and 56 bytes in an IPv6 network.
 *
 *     0              8      9
 *     | allocated_at | head | offset | vm_id | fact, text | fact, text | … | 0 |
 *
 * The head byte contains the length of the offset, and flags. A "fact" is an optional field; see {@link ./record-format.ts}. Facts that
 * are not set take no space. The others follow in any order, as text or JSON, and end with a 0 or at the end of the slot.
 *
 * Rows are better than columns here: one or two cache lines contain a whole allocation, only one slot has to be freed, and a rare fact
 * needs no Map entry.
 */
export class AllocationRecords implements Bounds<number> {
  /** The totals across all networks. The allocation tables maintain them. */
  readonly tally = new AllocationTally();
  /** The index of VMs across networks. It is undefined while there are few networks; once it exists, the tables maintain it. */
  vms: VmIndex | undefined;
  /** The index by host. It is undefined until it is first needed; once it exists, the tables maintain it. */
  hosts: HostIndex | undefined;
  /** Whether any allocation has had a `linked_uuid` since the process started. The tables set this flag. */
  hasLinks = false;
  /** Whether any allocation has had aliases or a PTR name since the process started. */
  hasFurtherNames = false;
  /** The tables call these with the ID of each VM that changes. */
  vmWatchers: readonly ((vmId: string) => void)[] = [];
  readonly #slabs = new SlabAllocator();
  /** One cursor is shared by all scans, which is safe because testing a record is synchronous. */
  readonly cursor = new RecordCursor(this.#slabs, this);
  readonly #writer = new ByteWriter();
  /** A bit mask of the facts that the record being written has so far. */
  #written = 0;
  readonly #reader = new ByteReader();
  /** Indexes the allocations that have a stored ID. */
  readonly #byId: HashIndex;
  #names: DnsNameIndex | undefined;
  readonly #seed: number;

  /** @param seed the seed for hashing IDs; it should be random if clients choose them */
  constructor(seed = 0) {
    this.#seed = seed;
    this.#byId = new HashIndex((record, id) => this.#fact(record, NUMBER_OF.id) === id, seed);
  }

  /** The index by name. It is created on first use, so that a site that never asks for a name does not pay for it. */
  get names(): DnsNameIndex {
    return (this.#names ??= new DnsNameIndex(this.#slabs, (record) => this.#namesOf(record), this.#seed));
  }

  /** Size in bytes, including free slots. */
  get size(): number {
    return this.#slabs.size;
  }

  /** How many allocations have a stored id. */
  get storedIds(): number {
    return this.#byId.size;
  }

  /**
   * Stores an allocation and returns its record number.
   *
   * @param network the network's ID, which is needed only if the allocation has a stored ID
   */
  add(allocation: Allocation, network = ''): number {
    const { offset, last, vm_id, nic, key, attributes, allocated_at, storedId } = allocation;
    const writer = this.#writer;
    const { wideTexts } = writer;

    this.#written = 0;
    writer.at = 9; // bytes 0 to 7 are for the time and byte 8 is for the head, which are written last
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
      const value = attributes[name as keyof Attributes]; // `attributesOf` has dropped all other fields
      this.#write(name as keyof Attributes, typeof value === 'object' ? JSON.stringify(value) : String(value));
    }

    writer.bytes[8] = head;
    const record = this.#slabs.put(writer.bytes, writer.at);
    this.#slabs.setDouble(record, allocated_at);
    this.#slabs.mark(record, writer.wideTexts === wideTexts ? this.#written : this.#written | WIDE);
    if (storedId !== undefined) this.#byId.add(storedId, record);
    this.#names?.add(record);
    return record;
  }

  /** Frees a record; its number may be reused. */
  delete(record: number): void {
    if (this.#open(record).byte() & HAS_ID) this.#byId.delete(this.#fact(record, NUMBER_OF.id) ?? '', record);
    this.#names?.delete(record);
    this.#slabs.free(record);
  }

  /** Returns the records with this stored ID, each with its network's ID. There are two while a network is being replaced. */
  withId(id: string): { readonly network: string; readonly record: number }[] {
    return this.#byId.all(id).map((record) => ({ network: this.#fact(record, NUMBER_OF.network) ?? '', record }));
  }

  /**
   * Yields the records that may contain a pattern, in batches of at most a few thousand. There may be false positives, because the pattern
   * can also match bytes that are not text.
   */
  containing(pattern: BytePattern): Iterable<number[]> {
    return this.#slabs.containing(pattern);
  }

  /** Whether a record number is safe to read. The record may have been freed or reused. */
  has(record: number): boolean {
    return this.#slabs.has(record);
  }

  read(record: number): Allocation {
    const reader = this.#open(record);
    const offset = reader.whole(reader.byte() & OFFSET_LENGTH);
    const vm_id = reader.text();

    const facts: Record<string, unknown> = {};
    const end = this.#slabs.endOf(record);
    for (let number = nextFact(reader, end); number > 0; number = nextFact(reader, end)) {
      const name = FACTS[number - 1] as RecordFact;
      const parse = PARSERS[name];
      facts[name] = parse ? parse(reader.text()) : reader.text();
    }

    const { more, nic = '', key, id } = facts as Facts;
    const last = more === undefined ? offset : offset + BigInt(more);
    // The constructor picks out the attributes.
    return new Allocation({ vm_id, nic, key }, offset, last, this.#slabs.doubleOf(record), facts, id);
  }

  offset(record: number): bigint {
    const reader = this.#open(record);
    return reader.whole(reader.byte() & OFFSET_LENGTH);
  }

  last(record: number): bigint {
    const reader = this.#open(record);
    const head = reader.byte();
    const offset = reader.whole(head & OFFSET_LENGTH);
    return head & IS_RANGE ? offset + BigInt(this.#fact(record, NUMBER_OF.more) ?? 0) : offset;
  }

  /** When the lease expires; milliseconds since 1970. Undefined: never. */
  expiresAt(record: number): number | undefined {
    const text = this.#fact(record, NUMBER_OF.expires_at);
    return text === undefined ? undefined : Number(text);
  }

  /** Whether the record's owner has this {@link ownerKey}. */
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
    return this.#fact(record, NUMBER_OF.linked_uuid);
  }

  /** The host of a record, and the target of its migration. */
  hostsOf(record: number): string[] {
    return [this.#fact(record, NUMBER_OF.host), this.#fact(record, NUMBER_OF.migrating_to)].filter(
      (name) => name !== undefined,
    );
  }

  mac(record: number): string | undefined {
    return this.#fact(record, NUMBER_OF.mac);
  }

  hasMac(record: number, mac: string): boolean {
    return this.mac(record) === mac;
  }

  isRange(record: number): boolean {
    return (this.#open(record).byte() & IS_RANGE) !== 0;
  }

  isPrefix(record: number): boolean {
    return this.#fact(record, NUMBER_OF.prefix_length) !== undefined;
  }

  #namesOf(record: number): string[] {
    const json = this.#fact(record, NUMBER_OF.meta);
    const meta =
      json !== undefined && /"(?:aliases|ptr)"/.test(json) ? (JSON.parse(json) as AllocationMetadata) : undefined;
    return storedNamesOf({ hostname: this.#fact(record, NUMBER_OF.hostname), meta });
  }

  #write(fact: RecordFact, text: string): void {
    const number = NUMBER_OF[fact];
    this.#written |= 1 << number;
    this.#writer.byte(number);
    this.#writer.text(text);
  }

  #open(record: number): ByteReader {
    return this.#reader.open(this.#slabs.bytesOf(record), byteAt(record) + 8);
  }

  /** @param wanted the fact's number */
  #fact(record: number, wanted: number): string | undefined {
    if ((this.#slabs.marksOf(record) & (1 << wanted)) === 0) return undefined; // no record in this block has the fact

    const reader = this.#open(record);
    reader.skip(reader.byte() & OFFSET_LENGTH);
    reader.skipText();
    const end = this.#slabs.endOf(record);
    for (let fact = nextFact(reader, end); fact > 0; fact = nextFact(reader, end)) {
      if (fact === wanted) return reader.text();
      reader.skipText();
    }
    return undefined;
  }
}

/** Reads the number of the next fact; 0 at the end. */
function nextFact(reader: ByteReader, end: number): number {
  return reader.at < end ? reader.byte() : 0;
}
