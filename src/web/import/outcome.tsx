import { describePlace, type FileRows, type RowListName } from '../../importer/rows/file-rows.ts';
import { withoutRepeats } from '../../importer/checks/missing-networks.ts';
import { condenseNotes, type ImportOutcome } from '../../importer/requests/outcome.ts';
import type { RowNote } from '../../importer/requests/totals.ts';
import { isObject } from '../../base/input/json.ts';
import { amount } from '../parts.tsx';
import { fieldTitleOf, reworded } from './wording.ts';

const MAX_NOTES = 50;
const MAX_ROWS = 5;

const SHOWN_FIELDS = {
  networks: ['cidr', 'name', 'gateway', 'vlan', 'vrf'],
  allocations: ['ip', 'prefix', 'vm_id', 'hostname', 'mac', 'vrf'],
} as const;

/** Lists the rows that the import refuses, skips, or changes, each with its line and the reason. */
export function Notes({ outcome, rows }: { readonly outcome: ImportOutcome; readonly rows: FileRows | undefined }) {
  const kinds: readonly (readonly [string, readonly RowNote[]])[] = [
    ['Refused', outcome.refused],
    ['Left out', outcome.leftOut],
    ['Reserved', outcome.reserved],
    ['Changed', outcome.changed],
  ];
  return (
    <>
      {kinds
        .filter(([, notes]) => notes.length > 0)
        .map(([title, all]) => ({ title, count: all.length, notes: withoutRepeats(all, rows) }))
        // Each refused row must be corrected, so each is listed.
        .map((kind) => (kind.title === 'Refused' ? kind : { ...kind, notes: condenseNotes(kind.notes) }))
        .map(({ title, count, notes }) => (
          <div key={title} class={title === 'Refused' ? 'notes refused' : 'notes'}>
            <h3>
              {title} <small>{amount(count)}</small>
            </h3>
            <ul class="changes">
              {notes.slice(0, MAX_NOTES).map((note, index) => (
                <li key={index} class="text">
                  <span class="hint">{describePlace({ ...note, ...rows?.placeOf(note.line) })}:</span>{' '}
                  {reworded(note.reason)}
                </li>
              ))}
            </ul>
            {notes.length > MAX_NOTES && (
              <p class="hint">The first {MAX_NOTES} are shown. The command below lists all.</p>
            )}
          </div>
        ))}
    </>
  );
}

/** Shows the first networks or addresses of a file, as they will be sent to the service. */
export function FirstRows({ rows, list }: { readonly rows: FileRows; readonly list: RowListName }) {
  const indexes = rows[list].indexes();
  const first = indexes
    .slice(0, MAX_ROWS)
    .map((index) => rows[list].at(index))
    .filter(isObject);
  const fields = SHOWN_FIELDS[list].filter((field) => first.some((row) => row[field] !== undefined));
  if (fields.length === 0) return null;

  const title = list === 'networks' ? 'Networks' : 'Addresses';
  return (
    <>
      <h3>
        {title} in the file{' '}
        <small>
          {indexes.length > MAX_ROWS ? `the first ${MAX_ROWS} of ${amount(indexes.length)}` : indexes.length}
        </small>
      </h3>
      <div class="first-rows" tabIndex={0} role="group" aria-label={`${title} in the file`}>
        <table>
          <thead>
            <tr>
              {fields.map((field) => (
                <th key={field}>{fieldTitleOf(field)}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {first.map((row, index) => (
              <tr key={index}>
                {fields.map((field) => (
                  <td key={field}>{scalarText(row[field])}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </>
  );
}

function scalarText(value: unknown): string {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : '';
}
