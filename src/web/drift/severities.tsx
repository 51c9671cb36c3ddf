import { DRIFT_SEVERITIES } from '../../api/wording/drift-words.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { amount } from '../parts.tsx';
import { changeQuery } from '../table/filter-bar.tsx';

const NOTES = {
  critical: 'addresses can collide',
  warning: 'records are out of date',
  info: 'names, tags, and links',
  ignored: 'until a date',
} as const;

/** Shows the number of drifts of each severity that match the other filters. Clicking a number filters the list by that severity. */
export function Severities({
  client,
  live,
  route: { query },
  filter,
}: PageProps & { readonly filter: Readonly<Record<string, string>> }) {
  const { severity: chosen, ...others } = filter;
  // An error is ignored here, because the list below shows it.
  const { value } = useLoaded(live, () => client.drift.summary(others), [client, JSON.stringify(others)]);
  const current = query.has('status') ? 'ignored' : chosen;
  const counts = value && { ...value.by_severity, ignored: value.ignored };

  return (
    <div class="severities" role="group" aria-label="Drift by severity">
      {[...DRIFT_SEVERITIES, 'ignored' as const].map((name) => {
        const selects = name === 'ignored' ? { status: name } : { severity: name };
        const choose = () => changeQuery(query, { severity: '', status: '', ...(name !== current && selects) });
        return (
          <button
            type="button"
            key={name}
            class={counts?.[name] ? name : ''}
            aria-pressed={name === current}
            onClick={choose}
          >
            <span class="sentence">{name}</span> <b>{counts ? amount(counts[name]) : '…'}</b>{' '}
            <small>{NOTES[name]}</small>
          </button>
        );
      })}
    </div>
  );
}
