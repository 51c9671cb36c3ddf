import { ACTION_KINDS, PROPOSAL_STATUSES } from '../../api/proposal-words.ts';
import type { Proposal } from '../../client/client.ts';
import { PROVIDER_FILTER } from '../discovery/filters.ts';
import type { PageProps } from '../page.ts';
import { Time } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { Column } from '../table/column.ts';
import { type Filter, NETWORK_FILTERS } from '../table/filter.ts';
import { Table } from '../table/table.tsx';
import { labelOf } from '../../api/field-labels.ts';
import { ProposalPage } from './proposal.tsx';
import { concernsProposals, Status } from './status.tsx';

const FILTERS: readonly Filter[] = [
  { name: 'status', title: 'Status', options: PROPOSAL_STATUSES, titleOf: labelOf },
  { name: 'kind', title: 'Kind', options: ACTION_KINDS, titleOf: labelOf },
  PROVIDER_FILTER,
  ...NETWORK_FILTERS,
  { name: 'plan', title: 'Plan', example: 'new-region' },
];

const COLUMNS: readonly Column<Proposal>[] = [
  { name: 'id', value: ({ id }) => id },
  {
    name: 'status',
    title: 'Status',
    look: 'fit',
    value: ({ status }) => status,
    cell: ({ status }) => <Status status={status} />,
  },
  {
    name: 'description',
    title: 'Proposal',
    look: 'text',
    value: ({ description }) => description,
    cell: ({ id, description }) => <a href={linkTo('proposals', id)}>{description}</a>,
  },
  { name: 'kind', value: ({ kind }) => kind },
  ...['provider', 'account', 'region', 'cidr'].map((name) => ({
    name,
    value: ({ action }: Proposal) => (typeof action[name] === 'string' ? action[name] : null),
  })),
  {
    name: 'approvals',
    title: 'Approvals',
    look: 'medium fit',
    value: ({ approvals }) => approvals.map(({ by }) => by).join(' '),
    cell: ({ approvals, required }) => (required === 0 ? 'not needed' : `${approvals.length} of ${required}`),
  },
  { name: 'required', value: ({ required }) => required },
  { name: 'proposed_by', title: 'By', look: 'wide text proposer', value: ({ proposed_by }) => proposed_by },
  {
    name: 'proposed_at',
    title: 'Proposed',
    look: 'medium fit',
    value: ({ proposed_at }) => proposed_at,
    cell: ({ proposed_at }) => <Time at={proposed_at} />,
  },
  { name: 'expires_at', value: ({ expires_at }) => expires_at },
  { name: 'reason', value: ({ reason }) => reason },
];

/** The page of proposals: the list, newest first, or a single proposal if the URL has an ID. */
export function ProposalsPage(props: PageProps) {
  const { client, live, route } = props;
  if (route.id !== undefined) return <ProposalPage {...props} id={route.id} />;
  return (
    <Table
      title="Proposals"
      route={route}
      live={live}
      columns={COLUMNS}
      filters={FILTERS}
      load={({ filters, cursor, limit }) => client.proposals.page({ ...filters, cursor, limit })}
      keyOf={({ id }) => id}
      concerns={concernsProposals}
      path="/api/v1/proposals"
      empty={
        <>
          There is no proposal yet. Propose a change of a provider from its <a href={linkTo('drift')}>drift</a>, or add
          a <a href={linkTo('networks', undefined, { add: '1' })}>network</a> with its subnet.
        </>
      }
    />
  );
}
