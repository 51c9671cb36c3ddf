const NONE: ReadonlyMap<number, string> = new Map();

/** Maps each host to the records of the allocations that are on it or migrate to it, and each of those records to the ID of its network. */
export class HostIndex {
  /** Whether the allocations that are older than the index have been added. */
  isComplete = false;
  readonly #hosts = new Map<string, Map<number, string>>();

  /** While a network is being replaced, the result also has the records of its copy. */
  recordsOf(host: string): ReadonlyMap<number, string> {
    return this.#hosts.get(host) ?? NONE;
  }

  /** Adding a record again changes nothing. */
  add(host: string, record: number, network: string): void {
    let records = this.#hosts.get(host);
    if (!records) this.#hosts.set(host, (records = new Map<number, string>()));
    records.set(record, network);
  }

  delete(host: string, record: number): void {
    const records = this.#hosts.get(host);
    records?.delete(record);
    if (records?.size === 0) this.#hosts.delete(host);
  }
}
