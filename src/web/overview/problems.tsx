import type { Summary } from '../../client/client.ts';
import type { PageProps } from '../page.ts';
import { CommandText, counted, ErrorMessage } from '../parts.tsx';
import type { FacetSelection } from './facets.tsx';
import { type ProblemRow, problemRowsOf } from './remedies.ts';
import { useAttention } from './use-attention.ts';

/** Further problems are folded, so that they do not push the rest of the page out of sight. */
const SHOWN = 5;

interface ProblemsProps extends Pick<PageProps, 'client' | 'live'> {
  readonly summary: Summary;
  readonly selection: FacetSelection;
  /** Whether to show nothing if there is no problem. */
  readonly isQuiet: boolean;
}

/** Says "All is well", or lists each problem with its remedy. */
export function Problems({ client, live, summary, selection, isQuiet }: ProblemsProps) {
  const { value = [], error, isPending } = useAttention({ client, live }, summary);
  const rows = problemRowsOf(value, summary, selection);
  if (rows.length === 0 && isQuiet) return null;
  const verdict = rows.every(({ canWait }) => canWait) ? 'Worth a look' : 'Needs attention';
  return (
    <section class={`panel attention ${rows.length === 0 && !isPending ? 'well' : ''}`}>
      <h2 aria-live="polite">{rows.length > 0 ? verdict : isPending ? 'Checking …' : 'All is well'}</h2>
      <ErrorMessage error={error} />
      {rows.length > 0 && <Rows rows={rows.slice(0, SHOWN)} />}
      {rows.length > SHOWN && (
        <details>
          <summary>{counted(rows.length - SHOWN, 'more problem')}</summary>
          <Rows rows={rows.slice(SHOWN)} />
        </details>
      )}
    </section>
  );
}

function Rows({ rows }: { readonly rows: readonly ProblemRow[] }) {
  return (
    <ul>
      {rows.map(({ problem, advice, command, link, canWait }) => (
        <li key={problem} class={canWait ? '' : 'urgent'}>
          <div class="text">
            <p>
              <b>{problem}</b>
            </p>
            <p class="hint">
              {advice ?? 'Run'} {command !== undefined && <CommandText text={command} />}
            </p>
          </div>
          {link && (
            <a class="button" href={link[1]}>
              {link[0]}
            </a>
          )}
        </li>
      ))}
    </ul>
  );
}
