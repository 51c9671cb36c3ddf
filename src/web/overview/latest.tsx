import { Age } from '../age.tsx';
import { linkTo } from '../route.ts';
import { isKnownUser } from '../session.ts';
import type { ChangeSummary } from './changes.ts';
import { Panel } from './panels.tsx';

/** The panel that lists the latest changes. */
export function ChangesPanel({ changes }: { readonly changes: readonly ChangeSummary[] }) {
  return (
    <Panel title="Latest changes" note={<a href={linkTo('audit')}>All changes</a>} look="latest">
      <ol class="changes">
        {changes.map(({ id, at, text, user }) => (
          <li key={id}>
            <span class="text" title={isKnownUser(user) ? `${text}, by ${user}` : text}>
              {text}
            </span>{' '}
            <Age since={at} suffix=" ago" />
          </li>
        ))}
      </ol>
      {changes.length === 0 && <p class="empty">Nothing has changed recently.</p>}
    </Panel>
  );
}
