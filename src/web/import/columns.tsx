import { useMemo } from 'preact/hooks';
import { labelFieldFor } from '../../importer/columns/label-columns.ts';
import { MAPPABLE_FIELDS } from '../../importer/columns/layout.ts';
import { type ColumnChoice, columnNameOf, columnTitleOf, IGNORE, isChoiceOf } from '../../importer/formats/columns.ts';
import type { InputRow } from '../../importer/formats/table.ts';
import { amount } from '../parts.tsx';
import type { Understood } from './preview.ts';
import { fieldTitleOf } from './wording.ts';

/** How many rows supply example values for each column. */
const EXAMPLES = 3;
const MAX_COLUMNS = 200;

interface ColumnsProps {
  readonly understood: Understood;
  readonly choices: readonly ColumnChoice[];
  readonly onChange: (choices: readonly ColumnChoice[]) => void;
}

/** Shows which field each column of a table is imported as, and lets the user change it. */
export function ImportColumns({ understood, choices, onChange }: ColumnsProps) {
  const { table, header, layout } = understood;
  const examples = useMemo(() => firstRowsOf(understood), [table, header]);
  const fields = MAPPABLE_FIELDS.toSorted((a, b) => fieldTitleOf(a).localeCompare(fieldTitleOf(b)));

  const choose = (heading: string, index: number, field: string) => {
    const others = choices.filter((choice) => !isChoiceOf(choice, heading, index));
    onChange(field === '' ? others : [...others, { column: columnNameOf(header, index), field }]);
  };

  return (
    <table class="meanings">
      <caption class="text">
        {table.sheet === undefined ? 'The header' : `Sheet "${table.sheet}": the header`} is line {header.line}
        {layout && `, and each row is ${layout.list === 'networks' ? 'a network' : 'an address'}`}.
        {header.cells.length > MAX_COLUMNS &&
          ` The first ${MAX_COLUMNS} of ${amount(header.cells.length)} columns are shown.`}
      </caption>
      <thead>
        <tr>
          <th>Column</th>
          <th class="wide">First values</th>
          <th>Understood as</th>
        </tr>
      </thead>
      <tbody>
        {header.cells.slice(0, MAX_COLUMNS).map((heading, index) => {
          const values = examples.flatMap(({ cells }) => cells[index]?.slice(0, 60) || []);
          if (heading === '' && values.length === 0) return null;

          const chosen = choices.find((choice) => isChoiceOf(choice, heading, index))?.field;
          const field = layout ? (layout.columns[index]?.field ?? IGNORE) : (chosen ?? '');
          const name = columnTitleOf({ heading, index });
          return (
            <tr key={index} class={field === IGNORE ? 'ignored' : ''}>
              <td class="text">{name}</td>
              <td class="wide text hint">{[...new Set(values)].join(', ')}</td>
              <td>
                <select
                  aria-label={`Meaning of ${name}`}
                  value={chosen ?? field}
                  onChange={({ currentTarget }) => choose(heading, index, currentTarget.value)}
                >
                  {[...new Set(['', IGNORE, labelFieldFor(heading, index), ...fields, field])].map((option) => (
                    <option key={option} value={option}>
                      {option === '' ? 'Automatic' : fieldTitleOf(option)}
                    </option>
                  ))}
                </select>
                {chosen !== undefined && chosen !== field && <small>Ignored: these rows have no such field.</small>}
              </td>
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}

function firstRowsOf({ table, header }: Understood): InputRow[] {
  const rows: InputRow[] = [];
  try {
    for (const row of table.rows) if (row.line > header.line && rows.push(row) === EXAMPLES) break;
  } catch {
    // The preview reports the row that cannot be read.
  }
  return rows;
}
