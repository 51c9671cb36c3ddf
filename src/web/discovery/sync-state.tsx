import type { Sync } from '../../client/client.ts';
import { amount, counted, LocalTime } from '../parts.tsx';

const LOOKS = {
  running: '',
  succeeded: 'applied',
  partial: 'warning',
  failed: 'error',
  cancelled: '',
} as const satisfies Record<Sync['status'], string>;

/** Describes the changes of a sync, such as `2 new, 1 stale`. */
export function syncChangesText({ counts: { created, updated, stale, reclaimed } }: Sync): string {
  const parts = Object.entries({ new: created, changed: updated, stale, reclaimed }).filter(([, count]) => count > 0);
  return parts.map(([name, count]) => `${amount(count)} ${name}`).join(', ') || 'no changes';
}

/** Shows the result and problems of a finished sync, or the progress of a running one. */
export function SyncState({ sync }: { readonly sync: Sync }) {
  const {
    provider,
    status,
    ended_at,
    counts: { listed, listings },
    problems,
  } = sync;
  const [first] = problems;
  return (
    <div class="sync">
      <span class={`tag ${LOOKS[status]}`}>{status}</span>
      {ended_at === null ? (
        <>
          <progress aria-label={`Sync of ${provider}`} {...(listings > 0 && { max: listings, value: listed })} />
          <small>
            {listings > 0 ? `${amount(listed)} of ${counted(listings, 'listing')}` : 'listing the accounts'}
          </small>
        </>
      ) : (
        <LocalTime at={ended_at} />
      )}
      {first && (
        <details>
          <summary class="text">
            {first.message}
            {problems.length > 1 && ` (and ${problems.length - 1} more)`}
          </summary>
          {problems.map(({ failure, message, account, region, kind }) => (
            <div class="text">
              {message} <small>{[failure, account, region, kind].filter(Boolean).join(', ')}</small>
            </div>
          ))}
        </details>
      )}
    </div>
  );
}
