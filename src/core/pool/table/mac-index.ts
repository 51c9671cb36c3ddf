import { HashIndex } from '../../../base/collections/hash-index.ts';
import type { Allocation } from '../allocation/allocation.ts';
import type { AllocationRecords } from './allocation-records.ts';

/** Indexes the allocation records of one network by MAC. */
export class MacIndex {
  readonly #records: AllocationRecords;
  readonly #index: HashIndex;
  #shared: Set<string> | undefined;

  /** @param seed the hash seed */
  constructor(records: AllocationRecords, seed: number) {
    this.#records = records;
    this.#index = new HashIndex((record, mac) => records.hasMac(record, mac), seed);
  }

  /** Every MAC that several VMs share. It may also include MACs that are no longer shared. */
  get shared(): Iterable<string> {
    return this.#shared ?? [];
  }

  all(mac: string): Allocation[] {
    return this.#index.all(mac).map((record) => this.#records.read(record));
  }

  /** Returns the number of allocations with this MAC, without decoding them. */
  count(mac: string): number {
    return this.#index.all(mac).length;
  }

  add(mac: string, vmId: string, record: number): void {
    // Comparing with one record is enough: until a MAC is marked as shared, all its records belong to the same VM.
    const other = this.#index.get(mac);
    if (other !== undefined && !this.#records.isOfVm(other, vmId)) (this.#shared ??= new Set()).add(mac);
    this.#index.add(mac, record);
  }

  delete(mac: string, record: number): void {
    this.#index.delete(mac, record);
    if (this.#shared?.has(mac) && this.#index.get(mac) === undefined) this.#shared.delete(mac);
  }
}
