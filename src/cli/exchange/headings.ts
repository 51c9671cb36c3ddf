import { suggestionFor } from '../../api/suggestion.ts';
import type { Output } from '../output/output.ts';
import { COLUMNS } from './columns.ts';
import type { CsvRow } from './csv.ts';

/** What a row may have: the columns of our exports, and more ways to name a network, a size, or an end. */
const KNOWN: readonly string[] = [...COLUMNS, 'network_id', 'cidr', 'prefix_length', 'ttl'];
/** Columns without blanks and hyphens, as people write them: `VM ID`, `vmid`, `IP address`. */
const BARE: ReadonlyMap<string, string> = new Map([
  ...KNOWN.map((name) => [bare(name), name] as const),
  ...(['ipaddress', 'address'] as const).map((name) => [name, 'ip'] as const),
  ['macaddress', 'mac'],
]);

/** Our name of a column, such as `vm_id` of `VMID`; undefined: it is not known. */
export function ownNameOf(column: string): string | undefined {
  return BARE.get(bare(column));
}

/** What the columns of a table mean. */
export interface Headings {
  /** The cells of a row by the names of our columns. */
  readonly cellsOf: (row: CsvRow) => Readonly<Record<string, string>>;
  /** Columns that are not known, and have no effect. */
  readonly ignored: readonly string[];
  /** A column that is probably misspelled, and the one that it may stand for. Without it, a VM would lose its address, for example. */
  readonly misspelled: { readonly column: string; readonly suggestion: string } | undefined;
}

/** @param columns in lower case, with _ for blanks */
export function headingsOf(columns: readonly string[]): Headings {
  const names = new Map<string, string>();
  const ignored: string[] = [];
  let misspelled: Headings['misspelled'];
  for (const column of columns) {
    const known = ownNameOf(column);
    if (known !== undefined && (known === column || !columns.includes(known))) {
      names.set(column, known);
      continue;
    }
    const suggestion = suggestionFor(column, KNOWN, (name) => columns.some((one) => ownNameOf(one) === name));
    if (suggestion !== undefined) misspelled ??= { column, suggestion };
    else if (column !== '') ignored.push(column);
  }
  const cellsOf = ({ cells }: CsvRow) =>
    Object.fromEntries(
      Object.entries(cells).flatMap(([column, cell]) => {
        const name = names.get(column);
        return name === undefined ? [] : [[name, cell] as const];
      }),
    );
  return { cellsOf, ignored, misspelled };
}

/** The same for columns that have exactly their names. */
export function plainHeadings(columns: readonly string[], known: readonly string[]): Headings {
  const others = columns.filter((column) => column !== '' && !known.includes(column));
  const [misspelled] = others.flatMap((column) => {
    const suggestion = suggestionFor(column, known, (name) => columns.includes(name));
    return suggestion === undefined ? [] : [{ column, suggestion }];
  });
  return { cellsOf: ({ cells }) => cells, ignored: others, misspelled };
}

/** Names the columns of a file that have no effect. */
export function warnOfColumns(out: Output, ignored: readonly string[]): void {
  if (ignored.length > 0) out.warn(`Ignored unknown columns: ${ignored.join(', ')}`);
}

function bare(name: string): string {
  return name.replaceAll(/[\W_]/g, '');
}
