import { useState } from 'preact/hooks';
import type { Client, Proposal } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { CurlCommand, Dialog, Field, Pending } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { Confirmations, ProviderCallList } from './confirmation.tsx';

interface ReviewProps {
  readonly client: Client;
  /** Only the ID is required, because a drift knows nothing else about its proposal. */
  readonly proposal: Pick<Proposal, 'id'>;
  readonly onClose: () => void;
}

/** Returns the API path of a proposal. */
export const proposalPathOf = (id: string) => `/api/v1/proposals/${encodeURIComponent(id)}`;

/** Shows a proposal as it is now, and only then lets somebody approve it. */
export function Approve({ client, proposal: { id }, onClose }: ReviewProps) {
  const { value, error } = useLoaded(undefined, () => client.proposals.get(id), [client, id]);
  return (
    <Dialog
      title={`Approve ${id}?`}
      action="Approve"
      isReady={value?.cannot_approve === null}
      onClose={onClose}
      onSubmit={() => client.proposals.approve(id)}
    >
      {value ? <Consequence {...value} /> : <Pending error={error} />}
      <CurlCommand method="POST" path={`${proposalPathOf(id)}/approve`} />
    </Dialog>
  );
}

function Consequence(proposal: Proposal) {
  const { action, description, calls, proposed_by, reason, required, approvals, cannot_approve } = proposal;
  const effect = 'provider' in action ? 'it is carried out' : 'it happens when its request is repeated';
  const next =
    approvals.length + 1 < required ? 'One more person must approve it after you.' : `With your approval, ${effect}.`;
  return (
    <>
      <p class="text">{description}</p>
      <ProviderCallList calls={calls} />
      <p class="hint text">
        Proposed by {proposed_by}
        {reason !== null && `: ${reason}`}
      </p>
      <p class={cannot_approve === null ? 'outcome' : 'problem'}>{cannot_approve ?? next}</p>
    </>
  );
}

export function Reject(props: ReviewProps) {
  return <End {...props} verb="reject" action="Reject" />;
}

export function Withdraw(props: ReviewProps) {
  return <End {...props} verb="withdraw" action="Withdraw" />;
}

interface EndProps extends ReviewProps {
  readonly verb: 'reject' | 'withdraw';
  readonly action: string;
}

function End({ client, proposal: { id }, verb, action, onClose }: EndProps) {
  const [text, setText] = useState('');
  const reason = text.trim() || undefined;
  return (
    <Dialog
      title={`${action} ${id}?`}
      action={action}
      isDangerous
      onClose={onClose}
      onSubmit={() => client.proposals[verb](id, reason)}
    >
      <p>It ends, and nothing is changed.</p>
      <Field label="Reason" value={text} onInput={setText} placeholder="still in use" />
      <CurlCommand method="POST" path={`${proposalPathOf(id)}/${verb}`} body={{ reason }} />
    </Dialog>
  );
}

export function Comment({ client, proposal: { id }, onClose }: ReviewProps) {
  const [text, setText] = useState('');
  return (
    <Dialog
      title={`Comment on ${id}`}
      action="Comment"
      onClose={onClose}
      onSubmit={() => client.proposals.comment(id, text)}
    >
      <Field label="Text" value={text} onInput={setText} placeholder="after the release" isRequired />
      <CurlCommand method="POST" path={`${proposalPathOf(id)}/comments`} body={{ text }} />
    </Dialog>
  );
}

/** The dialog that repeats a failed proposal after a dry run, and then opens the new proposal. */
export function Retry({ client, proposal: { id }, onClose }: ReviewProps) {
  const { value, error } = useLoaded(undefined, () => client.proposals.retry(id), [client, id]);
  const body = { dry_run: false };
  const retry = async () => {
    const { proposal } = await client.proposals.retry(id, body);
    location.hash = linkTo('proposals', proposal.id);
  };
  return (
    <Dialog title={`Retry ${id}?`} action="Propose" isReady={value !== undefined} onClose={onClose} onSubmit={retry}>
      {value ? <Confirmations of={[value.proposal]} /> : <Pending error={error} />}
      <CurlCommand method="POST" path={`${proposalPathOf(id)}/retry`} body={body} />
    </Dialog>
  );
}
