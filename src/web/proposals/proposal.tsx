import { useState } from 'preact/hooks';
import type { Permission } from '../../core/access/permissions.ts';
import type { Proposal } from '../../client/client.ts';
import { type Fact, FactList } from '../facts.tsx';
import { useLoaded } from '../live.ts';
import { Menu } from '../menu.tsx';
import { NetworkLink } from '../networks/names.tsx';
import type { PageProps } from '../page.ts';
import { CurlCommand, ErrorMessage, LocalTime, Pending } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { ProviderCallList } from './confirmation.tsx';
import { ApprovalList, Comments, SentCalls } from './record.tsx';
import { Approve, Comment, proposalPathOf, Reject, Retry, Withdraw } from './review.tsx';
import { concernsProposals, ProposalStatusBadge } from './status.tsx';

const FORMS = { Comment, Withdraw, Reject, Retry, Approve } as const;
type Action = keyof typeof FORMS;

/** Each action with its required permission, and the states in which it is possible (all states if none are listed). */
const ACTIONS: readonly (readonly [Action, Permission, (readonly Proposal['status'][])?])[] = [
  ['Comment', 'review'],
  ['Withdraw', 'operate', ['pending', 'approved']],
  ['Reject', 'approve', ['pending', 'approved']],
  ['Retry', 'operate', ['failed', 'half_done']],
  ['Approve', 'approve', ['pending']],
];

/** One proposal: what it does, who has approved it, and what has been sent. */
export function ProposalPage({ client, live, can, id }: PageProps & { readonly id: string }) {
  const { value: proposal, error } = useLoaded(live, () => client.proposals.get(id), [client, id], concernsProposals);
  const [action, setAction] = useState<Action>();
  if (!proposal) return <Pending error={error} />;

  const { status, description, calls, cannot_approve, waiting, ended } = proposal;
  const isPossible = (wanted: Action) =>
    ACTIONS.some(
      ([name, permission, states]) => name === wanted && can(permission) && (states?.includes(status) ?? true),
    );
  const Form = action && FORMS[action];

  return (
    <>
      <div class="tools">
        <h1 class="text">
          {id} <ProposalStatusBadge status={status} />
        </h1>
        <Menu
          actions={(['Withdraw', 'Reject'] as const).map(
            (name) => isPossible(name) && [name, () => setAction(name), 'danger'],
          )}
        />
        {(['Comment', 'Retry', 'Approve'] as const).filter(isPossible).map((name) => (
          <button
            key={name}
            class={name === 'Comment' ? '' : 'primary'}
            disabled={name === 'Approve' && cannot_approve !== null}
            onClick={() => setAction(name)}
          >
            {name}
          </button>
        ))}
      </div>
      <ErrorMessage error={error} />
      <p class="description text">{description}</p>
      {waiting !== null && <p class="outcome text">It waits. {waiting}</p>}
      {ended && ended.reason !== null && (
        <p class={status === 'failed' || status === 'half_done' ? 'problem' : 'outcome text'}>{ended.reason}</p>
      )}
      <div class="proposal">
        <div>
          <section>
            <h2>Calls that it takes</h2>
            <ProviderCallList calls={calls} />
            {!('provider' in proposal.action) && (
              <p class="empty">None. Once it is approved, repeat the request that has made it.</p>
            )}
          </section>
          <SentCalls {...proposal} />
          <Comments {...proposal} />
        </div>
        <div>
          <ApprovalList {...proposal} />
          <Facts {...proposal} />
        </div>
      </div>
      <CurlCommand path={proposalPathOf(id)} />
      {Form && <Form client={client} proposal={proposal} onClose={() => setAction(undefined)} />}
    </>
  );
}

function Facts(proposal: Proposal) {
  const { action, status, reason, severity, plan, policy, proposed_by, proposed_at, expires_at, ended } = proposal;
  const [provider, account, region, cidr, block] = ['provider', 'account', 'region', 'cidr', 'block'].map((name) =>
    typeof action[name] === 'string' ? action[name] : undefined,
  );

  const facts: readonly Fact[] = [
    ['Reason', reason],
    ['Provider', provider],
    ['Account', account],
    ['Region', region],
    ['Network', block && <NetworkLink id={block} cidr={cidr ?? block} />],
    ['Subnet', ended?.subnet],
    ['From drift', severity && <a href={linkTo('drift', undefined, { containing: cidr ?? '' })}>{severity}</a>],
    ['From the plan', plan],
    ['Policy', policy],
    [
      'Proposed',
      <>
        <LocalTime at={proposed_at} /> by {proposed_by}
      </>,
    ],
    ['Expires', (status === 'pending' || status === 'approved') && <LocalTime at={expires_at} hasDay />],
    [
      'Ended',
      ended && (
        <>
          <LocalTime at={ended.at} /> by {ended.by}
        </>
      ),
    ],
  ];

  return (
    <section>
      <h2>Details</h2>
      <FactList facts={facts} />
    </section>
  );
}
