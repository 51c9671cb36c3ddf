import { useState } from 'preact/hooks';
import type { Summary } from '../../client/client.ts';
import { Resume } from '../hypervisors/forms.tsx';
import type { PageProps } from '../page.ts';
import { CommandText, counted, ErrorMessage } from '../parts.tsx';
import { useStore } from '../store.ts';
import type { FacetSelection } from './facets.tsx';
import { type ProblemRow, problemRowsOf } from './remedies.ts';
import { useAttention } from './use-attention.ts';

/** Further problems are folded, so that they do not push the rest of the page out of sight. */
const SHOWN = 5;

interface ProblemsProps extends Pick<PageProps, 'client' | 'live' | 'can'> {
  readonly summary: Summary;
  /** Why the summary could not be reloaded. */
  readonly error: unknown;
  readonly selection: FacetSelection;
  /** Whether to show nothing if there is no problem. */
  readonly isQuiet: boolean;
}

/** Says "All is well", or lists each problem with its remedy. During an outage, it says so, and keeps the last known problems. */
export function Problems({ client, live, can, summary, error, selection, isQuiet }: ProblemsProps) {
  const attention = useAttention({ client, live }, summary);
  const [isResuming, setResuming] = useState(false);
  const outage = useStore().error ?? error ?? attention.error;
  const rows = problemRowsOf(attention.value ?? [], summary, selection);
  if (rows.length === 0 && outage === undefined && isQuiet) return null;

  const isWell = rows.length === 0 && outage === undefined && !attention.isPending;
  const verdict = () => {
    if (outage !== undefined) return 'Status unknown';
    if (rows.length === 0) return isWell ? 'All is well' : 'Checking …';
    return rows.every(({ canWait }) => canWait) ? 'Worth a look' : 'Needs attention';
  };

  const onResume = can('operate') ? () => setResuming(true) : undefined;

  return (
    <section class={`panel attention ${isWell ? 'well' : ''}`}>
      <h2 aria-live="polite">{verdict()}</h2>
      <ErrorMessage error={outage} />
      {rows.length > 0 && <Rows rows={rows.slice(0, SHOWN)} onResume={onResume} />}
      {rows.length > SHOWN && (
        <details>
          <summary>{counted(rows.length - SHOWN, 'more problem')}</summary>
          <Rows rows={rows.slice(SHOWN)} onResume={onResume} />
        </details>
      )}
      {isResuming && <Resume client={client} onClose={() => setResuming(false)} />}
    </section>
  );
}

interface RowsProps {
  readonly rows: readonly ProblemRow[];
  /** Undefined if the user may not end the wait for hosts. */
  readonly onResume: (() => void) | undefined;
}

function Rows({ rows, onResume }: RowsProps) {
  return (
    <ul>
      {rows.map(({ problem, advice, command, link, canWait, isWait }) => (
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
          {isWait && onResume && (
            <button type="button" onClick={onResume}>
              Resume
            </button>
          )}
        </li>
      ))}
    </ul>
  );
}
