// Reserves the addresses that a file shows as used, but that are not imported, so that no VM gets them.

import { formatCidr } from '../../base/net/cidr.ts';
import { formatRange, type Range } from '../../base/net/range.ts';
import { networkWordsOf } from '../../base/remedy.ts';
import { isForVms, isHostRange } from '../columns/bands.ts';
import { isRange } from '../formats/mentions.ts';
import { saysInUse } from '../columns/cells.ts';
import type { ReadChoices } from '../columns/choices.ts';
import { onOneLine } from '../formats/spelling.ts';
import { partOfBatch, reservationBatchesOf } from '../requests/batches.ts';
import { type ImportClient, send } from '../requests/import-run.ts';
import type { RowNote, Totals } from '../requests/totals.ts';
import { describePlace, type FileRows, type NetworkOfImport } from '../rows/file-rows.ts';
import type { UnusedAddress } from './unused-addresses.ts';

const SAYS_FREE = /\b(?:free|available|unused|unassigned|usable|spare|frei|libre)\b/i;

export interface ReservingOptions {
  readonly client: ImportClient;
  readonly file: string;
  readonly reserve?: ReadChoices['reserve'];
}

type InNetwork = UnusedAddress & { readonly network: NetworkOfImport };

/** Adds the reservations to `rows`, tries them in a dry run, and notes each address that is not reserved. */
export async function planReservations(
  rows: FileRows,
  checked: Totals,
  unused: readonly UnusedAddress[],
  options: ReservingOptions,
): Promise<void> {
  if (unused.length === 0) return;
  const notes = new UnusedNotes(rows, checked);

  const wanted: InNetwork[] = [];
  // Beside a band for VMs, a `Host Range` is that of their hosts.
  const divided = new Set(unused.filter(({ mention }) => isForVms(mention)).map(({ network }) => network));
  for (const each of unused) {
    const { mention, network, text } = each;
    if (!network) {
      notes.leaveOut(each, `if you need this network, run ippool network add ${text}`);
    } else if (isRange(mention) && (divided.has(network) ? isForVms(mention) : isHostRange(mention, network.cidr))) {
      notes.leaveOut(each, `it is left free for VMs; ${reserveAdviceOf(text, network)}`);
    } else if (isToReserve(rows, each, options.reserve)) {
      wanted.push({ ...each, network });
    } else if (!rows.dynamicRanges.has(mention)) {
      notes.leaveOut(each, gatewayAdviceOf(each, network) ?? reserveAdviceOf(text, network));
    }
  }

  const planned = new Map<number, InNetwork>();
  for (const each of withoutCovered(wanted)) {
    planned.set(rows.reservations.add(each.mention.line, requestOf(rows, each, options)), each);
  }

  for (const batch of reservationBatchesOf(rows)) {
    const part = partOfBatch(rows, batch);
    const result = await send(options.client, part.request, true);
    const plannedAt = (index: number) => planned.get(batch.reservations?.[index] ?? -1);

    for (const { index, reason } of result.left_out.filter(({ list }) => list === 'reservations')) {
      const needless = plannedAt(index);
      if (needless && !notes.isExplained(needless)) notes.leaveOut(needless, reason);
      rows.reservations.remove(batch.reservations?.[index] ?? -1);
    }

    const refused = result.refused.map((row) => {
      const filling = row.code === 'pool_exhausted' ? plannedAt(row.index) : undefined;
      return filling ? { ...row, error: `${notes.describe(filling)}, and ${decisionOf(filling)}` } : row;
    });
    checked.add(part, { ...result, refused, left_out: result.left_out.filter(({ list }) => list !== 'reservations') });
  }

  if (checked.refused.length === 0) {
    for (const [index, each] of planned) if (rows.reservations.has(index)) notes.reserve(each);
  }
  notes.dropDynamic(wanted);
}

function isToReserve(rows: FileRows, { mention, text }: UnusedAddress, choice: ReadChoices['reserve']): boolean {
  if (choice === 'none') return false;
  if (!isRange(mention)) return true;

  // A title's prefix inside a larger network is a heading, and says nothing about its addresses.
  const isFree = rows.titledNetworks.has(text) || SAYS_FREE.test(mention.text);
  return choice !== 'addresses' && (!isFree || saysInUse([mention.text]));
}

/** Drops the addresses and ranges inside a wider range. The widest ranges come first, so that no narrower one splits their reservations. */
function withoutCovered(all: readonly InNetwork[]): InNetwork[] {
  const sizeOf = ({ mention: { range } }: InNetwork) => range.last - range.first;
  const covers = (outer: Range, inner: Range) => outer.first <= inner.first && inner.last <= outer.last;
  const ranges: InNetwork[] = [];

  return all
    .toSorted((a, b) => Number(sizeOf(b) - sizeOf(a)))
    .filter((each) => {
      const { network, mention } = each;
      const isCovered = ranges.some((wide) => wide.network === network && covers(wide.mention.range, mention.range));
      if (!isCovered && sizeOf(each) > 0n) ranges.push(each);
      return !isCovered;
    });
}

function requestOf(rows: FileRows, { mention, network }: InNetwork, { file, reserve }: ReservingOptions) {
  const name = file.replace(/.*[\\/]/s, '').slice(0, 100);
  return {
    range: formatRange(mention.range),
    network: formatCidr(network.cidr),
    vrf: network.vrf,
    reason: onOneLine(`In use according to ${name}, ${describePlace(rows.placeOf(mention.line))}`).slice(0, 256),
    may_fill: reserve === 'all',
  };
}

function decisionOf({ network }: InNetwork): string {
  const ways =
    'If ippool is to allocate it, add --reserve addresses. If something else keeps using it, add --reserve all';
  return `reserving it would leave ${formatCidr(network.cidr)} too few addresses for VMs. ${ways}`;
}

function gatewayAdviceOf({ mention, text }: UnusedAddress, network: NetworkOfImport): string | undefined {
  if (!mention.gateway || network.gateway) return undefined;
  return `if it is the gateway, set it with ippool network update ${wordsOf(network)} --gateway ${text}`;
}

function reserveAdviceOf(text: string, network: NetworkOfImport): string {
  return `if VMs must not get it, run ippool reservation add ${text} --network ${wordsOf(network)}`;
}

function wordsOf({ cidr, vrf }: NetworkOfImport): string {
  return networkWordsOf(formatCidr(cidr), String(vrf));
}

/** Writes the notes on unused addresses into a file's rows. */
class UnusedNotes {
  readonly #rows: FileRows;
  /** The lines of the rows that are imported. */
  readonly #kept: Set<number>;
  /** The lines that have a note on why their row is left out. */
  readonly #explained: ReadonlySet<number>;

  constructor(rows: FileRows, checked: Totals) {
    this.#rows = rows;
    this.#kept = new Set(
      [rows.networks, rows.allocations].flatMap((list) => list.indexes().map((at) => list.lineOf(at))),
    );
    for (const { line } of checked.leftOut) this.#kept.delete(line);

    const lines = rows.leftOut.map(({ line }) => line);
    this.#explained = new Set(lines.filter((line) => !rows.skipped.has(line) && !this.#kept.has(line)));
  }

  describe({ mention, text }: UnusedAddress): string {
    if (this.#rows.dynamicRanges.has(mention)) return `${text} is a dynamic range`;
    return `${text} is only mentioned${this.#kept.has(mention.line) ? ' (the row itself is kept)' : ''}`;
  }

  /** Whether another note says why the address is not imported. */
  isExplained({ mention }: UnusedAddress): boolean {
    return this.#explained.has(mention.line) && !this.#rows.dynamicRanges.has(mention);
  }

  reserve(unused: InNetwork): void {
    const { mention, text, network } = unused;
    const what = this.isExplained(unused) ? `${text} is in a line that is left out` : this.describe(unused);
    const advice = gatewayAdviceOf(unused, network);
    this.#rows.reserved.push({
      list: 'reservations',
      line: mention.line,
      reason: advice ? `${what}: ${advice}` : what,
    });
  }

  leaveOut(unused: UnusedAddress, why: string): void {
    const { line } = unused.mention;
    const note: RowNote = { list: 'allocations', line, reason: `${this.describe(unused)}: ${why}` };
    this.#rows.unused.set(note, { isInKeptRow: this.#kept.has(line) });
  }

  /** Removes the readers' advice to reserve these dynamic ranges. */
  dropDynamic(reserved: readonly UnusedAddress[]): void {
    const { leftOut, dynamicRanges } = this.#rows;
    for (const { mention } of reserved) {
      const note = dynamicRanges.get(mention);
      if (note && leftOut.includes(note)) leftOut.splice(leftOut.indexOf(note), 1);
    }
  }
}
