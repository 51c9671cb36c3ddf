import { useState } from 'preact/hooks';
import type { Page } from '../../client/client.ts';
import { ErrorMessage } from '../parts.tsx';
import { csvHead, csvOf } from './csv.ts';
import { closeOnEscape } from './filter-bar.tsx';
import type { RowsRequest, Valued } from './rows.ts';
import { save } from './save.ts';

/** The number of rows that each request loads. */
const PAGE = 10_000;

interface ExportProps<Row> {
  readonly title: string;
  readonly columns: readonly Valued<Row>[];
  readonly load: (place: Pick<RowsRequest, 'cursor' | 'limit'>) => Promise<Page<Row>>;
}

/** The menu that exports all rows that match the filters, not only the visible ones, as CSV or as the API's JSON objects. */
export function ExportMenu<Row>({ title, columns, load }: ExportProps<Row>) {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<unknown>();
  const run = async (ending: string, type: string, head: string, textOf: (rows: readonly Row[]) => string) => {
    const parts: BlobPart[] = [head];
    let cursor: string | undefined;
    do {
      const { rows, next } = await load({ cursor, limit: PAGE });
      parts.push(new Blob([textOf(rows)])); // the browser can move large blobs out of memory
      cursor = next;
    } while (cursor !== undefined);
    save(`${title.toLowerCase()}.${ending}`, type, parts);
  };
  const start = (...what: Parameters<typeof run>) => {
    setBusy(true);
    setError(undefined);
    run(...what)
      .catch(setError)
      .finally(() => setBusy(false));
  };
  const linesOf = (rows: readonly Row[]) => rows.map((row) => `${JSON.stringify(row)}\n`).join('');
  return (
    <>
      <details class="menu" onKeyDown={closeOnEscape}>
        <summary class="button">{isBusy ? 'Exporting …' : 'Export'}</summary>
        <div>
          <button
            type="button"
            disabled={isBusy}
            onClick={() => start('csv', 'text/csv', csvHead(columns), (rows) => csvOf(rows, columns))}
          >
            CSV
          </button>
          <button type="button" disabled={isBusy} onClick={() => start('ndjson', 'application/x-ndjson', '', linesOf)}>
            JSON lines
          </button>
        </div>
      </details>
      <ErrorMessage error={error} />
    </>
  );
}
