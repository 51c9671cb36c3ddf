import type { Proposal } from '../../client/client.ts';
import { LocalTime } from '../parts.tsx';

/** Shows who has approved a proposal, how many approvals are missing, and why the user cannot approve it, if that is so. */
export function ApprovalList({ status, required, approvals, cannot_approve }: Proposal) {
  const missing = status === 'pending' ? Math.max(0, required - approvals.length) : 0;
  return (
    <section>
      <h2>Approvals{required > 0 && `: ${approvals.length} of ${required}`}</h2>
      {required === 0 && <p class="empty">It needs none.</p>}
      <ul class="approvals">
        {approvals.map(({ by, at }) => (
          <li class="given text">
            {by} <LocalTime at={at} />
          </li>
        ))}
        {Array.from({ length: missing }, () => (
          <li class="hint">not yet given</li>
        ))}
      </ul>
      {missing > 0 && cannot_approve !== null && <p class="hint text">{cannot_approve}</p>}
    </section>
  );
}

/** Lists the calls that were sent so far, each with the request ID under which the provider has logged it. */
export function SentCalls({ sent }: Proposal) {
  if (sent.length === 0) return null;
  return (
    <section>
      <h2>Calls that were sent</h2>
      <ol class="changes sent">
        {sent.map(({ call, operation, at, outcome, provider_request_id, reason }) => (
          <li key={call} class="text">
            <LocalTime at={at} /> <code>{operation}</code>{' '}
            <small class={`tag status ${outcome === 'ok' ? 'applied' : 'warning'}`}>
              {outcome ?? 'no outcome yet'}
            </small>
            {provider_request_id !== null && (
              <div class="hint">
                request <code>{provider_request_id}</code>
              </div>
            )}
            {reason !== null && <div>{reason}</div>}
          </li>
        ))}
      </ol>
    </section>
  );
}

export function Comments({ comments }: Proposal) {
  return (
    <section>
      <h2>Comments</h2>
      {comments.length === 0 && <p class="empty">There is none yet.</p>}
      <ol class="changes comments">
        {comments.map(({ by, at, text }) => (
          <li class="text">
            <strong>{by}</strong> <LocalTime at={at} />
            <div>{text}</div>
          </li>
        ))}
      </ol>
    </section>
  );
}
