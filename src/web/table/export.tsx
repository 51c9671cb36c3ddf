import { useState } from 'preact/hooks';
import type { Page } from '../../client/client.ts';
import { Menu, type MenuAction } from '../menu.tsx';
import { ErrorMessage } from '../parts.tsx';
import { csvHead, csvOf } from './csv.ts';
import type { RowsRequest, Valued } from './rows.ts';
import { save } from './save.ts';

/** The number of rows that each request loads. */
const PAGE = 10_000;

interface ExportProps<Row> {
  readonly title: string;
  readonly columns: readonly Valued<Row>[];
  readonly load: (place: Pick<RowsRequest, 'cursor' | 'limit'>) => Promise<Page<Row>>;
  /** The page's rare actions, which share the menu. */
  readonly more?: readonly MenuAction[] | undefined;
}

/** The menu that exports all rows that match the filters, not only the visible ones, as CSV or as the API's JSON objects. */
export function ExportMenu<Row>({ title, columns, load, more = [] }: ExportProps<Row>) {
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
    if (isBusy) return;
    setBusy(true);
    setError(undefined);
    run(...what)
      .catch(setError)
      .finally(() => setBusy(false));
  };

  const linesOf = (rows: readonly Row[]) => rows.map((row) => `${JSON.stringify(row)}\n`).join('');
  return (
    <>
      <Menu
        title={isBusy ? 'Exporting …' : more.some(Boolean) ? 'More' : 'Export'}
        actions={[
          ...more,
          ['Export as CSV', () => start('csv', 'text/csv', csvHead(columns), (rows) => csvOf(rows, columns))],
          ['Export as JSON lines', () => start('ndjson', 'application/x-ndjson', '', linesOf)],
        ]}
      />
      <ErrorMessage error={error} />
    </>
  );
}
