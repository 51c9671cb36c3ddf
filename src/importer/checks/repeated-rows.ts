import { isObject } from '../../base/input/json.ts';
import { addressIn } from '../formats/spelling.ts';
import { describePlace, type FileRows } from '../rows/file-rows.ts';

type Row = Readonly<Record<string, unknown>>;

/** Two rows that differ in one of these fields mean different things. */
const IDENTIFYING = ['vm_id', 'nic', 'mac', 'host', 'vrf', 'network', 'cidr', 'end_ip', 'count', 'prefix'] as const;
/** The fields that an earlier row takes from its repetition, if it lacks them. */
const COMPLETING = ['vm_id', 'nic', 'mac', 'host', 'hostname', 'description'] as const;

/** Merges the rows that list one machine twice, as a page does with a table of hosts and a table of DNS records. */
export class RepeatedRows {
  readonly #rows: FileRows;
  /** The indexes of the allocations by address. Few files have a conflict, so it is built on first use. */
  #byAddress: Map<string, number[]> | undefined;

  constructor(rows: FileRows) {
    this.#rows = rows;
  }

  /** Removes a refused row if it only repeats the name and address of an earlier row, and returns whether it does. */
  merge(index: number): boolean {
    const { allocations } = this.#rows;
    const row = this.#at(index);
    const rivals = this.#index().get(addressOf(row)) ?? [];
    const first = rivals.find((each) => each < index && allocations.has(each) && repeats(row, this.#at(each)));
    if (first === undefined) return false;

    const earlier = this.#at(first);
    const added = COMPLETING.filter((field) => earlier[field] === undefined && row[field] !== undefined);
    allocations.replace(first, { ...earlier, ...Object.fromEntries(added.map((field) => [field, row[field]])) });

    const place = describePlace(this.#rows.placeOf(allocations.lineOf(first)));
    const reason = `it repeats ${place}${added.length === 0 ? '' : `, which gets its ${added.join(', ')}`}`;
    this.#rows.leaveOut('allocations', index, reason);
    return true;
  }

  #at(index: number): Row {
    const row = this.#rows.allocations.at(index);
    return isObject(row) ? row : {};
  }

  #index(): Map<string, number[]> {
    if (this.#byAddress) return this.#byAddress;

    const first = new Map<string, number>();
    this.#byAddress = new Map();
    for (const { index, row } of this.#rows.allocations.objects()) {
      const address = addressOf(row);
      const earliest = first.get(address);
      if (earliest === undefined) first.set(address, index);
      else if (this.#byAddress.has(address)) this.#byAddress.get(address)?.push(index);
      else if (address !== '') this.#byAddress.set(address, [earliest, index]);
    }
    return this.#byAddress;
  }
}

function addressOf({ ip }: Row): string {
  return (typeof ip === 'string' ? addressIn(ip) : undefined) ?? '';
}

function repeats(row: Row, earlier: Row): boolean {
  const agree = (a: unknown, b: unknown) =>
    a === undefined || b === undefined || JSON.stringify(a).toLowerCase() === JSON.stringify(b).toLowerCase();
  const isSameSize = row.end_ip === earlier.end_ip && row.count === earlier.count;
  if (!isSameSize || !IDENTIFYING.every((field) => agree(row[field], earlier[field]))) return false;

  // The earlier row's lease would free an address that this row may use for longer.
  const isLeased = (earlier.expires_at ?? earlier.ttl) !== undefined;
  if (isLeased && (row.expires_at !== earlier.expires_at || row.ttl !== earlier.ttl)) return false;

  // A table of DNS records may have the domain too.
  const isSameName = (a: string, b: string) => a === b || a.startsWith(`${b}.`) || b.startsWith(`${a}.`);
  return namesOf(row).some((name) => namesOf(earlier).some((other) => isSameName(name, other)));
}

function namesOf({ vm_id, hostname }: Row): string[] {
  return [vm_id, hostname].flatMap((name) => (typeof name === 'string' && name !== '' ? name.toLowerCase() : []));
}
