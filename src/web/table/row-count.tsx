import { amount, counted } from '../parts.tsx';

interface RowCountProps {
  /** The number of rows on the earlier pages. */
  readonly skipped: number;
  readonly shown: number;
  readonly hasMore: boolean;
}

/** Says how many rows a list shows, and whether more follow. */
export function RowCount({ skipped, shown, hasMore }: RowCountProps) {
  if (shown === 0) return null;
  const last = amount(skipped + shown);
  const part = `Rows ${amount(skipped + 1)} to ${last}${hasMore ? '; more follow' : ` of ${last}`}`;
  return <p class="hint row-count">{skipped === 0 && !hasMore ? counted(shown, 'row') : part}</p>;
}
