import { isDeepStrictEqual } from 'node:util';
import { unescapeFormula } from '../../api/values/csv-cell.ts';
import { METADATA_FIELDS } from '../../api/metadata/metadata-fields.ts';
import { parseMetadata } from '../../api/metadata/metadata-text.ts';
import { AccountRequest } from '../../api/schemas/accounts.ts';
import { LABELS } from '../../api/schemas/metadata.ts';
import { checker } from '../../api/validation/validate.ts';
import { PoolError } from '../../base/errors.ts';
import {
  type ColumnChoice,
  ColumnReader,
  headingCounter,
  matchColumns,
  type Vocabulary,
} from '../../importer/formats/columns.ts';
import { fileError, lineError, reading, type Warn } from '../../base/input/file-error.ts';
import { checkChoices, headingsOf, tableNameOf, tablesOf, warnOfUnused } from '../../importer/rows/tables.ts';
import { readContent } from './content.ts';

const FIELDS: Vocabulary = {
  ...Object.fromEntries(Object.keys(AccountRequest.properties).map((name) => [name, []])),
  key: ['account key'],
  name: ['account name'],
  regions: ['region'],
};

const checkAccount = checker(AccountRequest);
const checkLabels = checker(LABELS);

/** Reads a table of accounts. @throws PoolError `invalid_request` that names the first invalid line, `import_refused`, `usage` */
export function readAccounts(file: string, choices: readonly ColumnChoice[], warn: Warn): Promise<AccountRequest[]> {
  return reading(file, () => accountsIn(file, choices, warn));
}

async function accountsIn(file: string, choices: readonly ColumnChoice[], warn: Warn): Promise<AccountRequest[]> {
  const count = headingCounter(FIELDS, ['key'], choices);
  const tables = await tablesOf(readContent(file), file, count);
  checkChoices(choices, tables, Object.keys(FIELDS));
  if (tables.every(({ header }) => count(header.cells) === 0)) {
    throw fileError(file, `has no "key" column (${headingsOf(tables[0])}): name it with --map 'HEADING=key'`);
  }

  const accounts = new Map<string, AccountRequest>();
  for (const table of tables) {
    const name = tableNameOf(table, file);
    if (count(table.header.cells) === 0) {
      warn(`Ignored ${name}: it has no "key" column`);
      continue;
    }

    const reader = new ColumnReader(matchColumns(table.header, FIELDS, choices, name));
    for (const row of table.rows) {
      const { regions, labels: labelText, ...texts } = reader.read(row);
      const labels = labelText === undefined ? undefined : labelsOf(labelText);
      if (labelText !== undefined && !labels) {
        warn(`Ignored the labels in line ${row.line} of ${name}: write them as team=web,cost=7`);
      }

      const checked = checkAccount({
        ...Object.fromEntries(Object.entries(texts).map(([field, cell = '']) => [field, unescapeFormula(cell)])),
        // CloudPAM separates regions with `|`.
        ...(regions !== undefined && { regions: regions.split(/[|;,]/).map((region) => region.trim()) }),
        ...(labels && { labels }),
      });
      if ('problem' in checked) {
        const text = `${name}: line ${row.line} is refused, so nothing was changed: ${checked.problem.message}`;
        throw new PoolError('invalid_request', text, { field: 'FILE', line: row.line });
      }

      const { key } = checked.value;
      if (accounts.has(key) && !isDeepStrictEqual(accounts.get(key), checked.value)) {
        throw lineError(name, row.line, `repeats the key ${key} with other values: remove one of the rows`);
      }
      accounts.set(key, checked.value);
    }
    warnOfUnused(table, reader.ignored, warn);
  }
  return [...accounts.values()];
}

/** Parses a cell of labels. Returns undefined for other text, because other products use the heading "labels" for plain words. */
function labelsOf(cell: string): AccountRequest['labels'] {
  const checked = checkLabels(parseMetadata(METADATA_FIELDS.labels, cell));
  return 'problem' in checked ? undefined : checked.value;
}
