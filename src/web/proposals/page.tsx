import { ACTION_KINDS, PROPOSAL_STATUS_WORDS } from '../../api/wording/proposal-words.ts';
import type { Proposal } from '../../client/client.ts';
import { PROVIDER_FILTER } from '../discovery/filters.ts';
import type { PageProps } from '../page.ts';
import { LocalTime } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { TableColumn } from '../table/column.ts';
import { NETWORK_FILTERS, type TableFilter } from '../table/filter.ts';
import { Table } from '../table/table.tsx';
import { fieldLabelOf } from '../../api/wording/field-labels.ts';
import { ProposalPage } from './proposal.tsx';
import { concernsProposals, ProposalStatusBadge } from './status.tsx';

const FILTERS: readonly TableFilter[] = [
  { name: 'status', title: 'Status', options: PROPOSAL_STATUS_WORDS, titleOf: fieldLabelOf },
  { name: 'kind', title: 'Kind', options: ACTION_KINDS, titleOf: fieldLabelOf },
  PROVIDER_FILTER,
  ...NETWORK_FILTERS,
  { name: 'plan', title: 'Plan', example: 'new-region' },
];

const COLUMNS: readonly TableColumn<Proposal>[] = [
  { name: 'id', value: ({ id }) => id },
  {
    name: 'status',
    title: 'Status',
    look: 'fit',
    value: ({ status }) => status,
    cell: ({ status }) => <ProposalStatusBadge status={status} />,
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
    cell: ({ proposed_at }) => <LocalTime at={proposed_at} />,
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
