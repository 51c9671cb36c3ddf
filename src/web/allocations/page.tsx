/*
 * This folder has the list of allocations. `search.ts` loads its rows, and `allocate.tsx` and `forms.tsx` have the dialogs that allocate,
 * release, renew, tag, and label, each with a dry run. `timeline.tsx` shows the history of an address or a VM, and other pages reuse it. The page
 * of a single allocation is in `../allocation/`.
 */

import { useState } from 'preact/hooks';
import type { NetworkAllocation } from '../../client/client.ts';
import { parseAddress } from '../../base/net/address.ts';
import { Age } from '../age.tsx';
import { NetworkLink } from '../networks/names.tsx';
import type { PageProps } from '../page.ts';
import { LocalTime } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { TableColumn } from '../table/column.ts';
import { HYPERVISOR_FILTER, NETWORK_FILTERS, type TableFilter } from '../table/filter.ts';
import { changeQuery } from '../table/filter-bar.tsx';
import type { RowsRequest } from '../table/rows.ts';
import { Table } from '../table/table.tsx';
import { HostLink } from '../vms/vm-link.tsx';
import { Allocate } from './allocate.tsx';
import { ConflictPill } from './conflict-pill.tsx';
import { useSelectionActions } from './forms.tsx';
import { labelColumn } from './label-column.tsx';
import { formatAllocation } from './addresses.ts';
import { AllocationDescription, AllocationName } from './name.tsx';
import { findAllocations, MATCHES } from './search.ts';
import { Timeline } from './timeline.tsx';

const FILTERS: readonly TableFilter[] = [
  { name: 'text', title: 'Search', example: 'Address, VM, MAC, name, or tag' },
  { name: 'missing', title: 'Leak suspects', on: 'true' },
  { name: 'expires_within', title: 'Expires within 24 hours', on: '86400' },
  HYPERVISOR_FILTER,
  { name: 'tag', title: 'Tag', example: 'rack-7' },
  { name: 'vrf', title: 'VRF', example: 'default' },
  ...NETWORK_FILTERS,
  { name: 'every', title: `Show more than ${MATCHES} matches`, on: 'true' },
];

const NO_SUSPECTS =
  'No VM has been reported missing. Agents report missing VMs by themselves. For other hosts, pass the list of their VMs to ippool reconcile --host HOST.';

const COLUMNS: readonly TableColumn<NetworkAllocation>[] = [
  {
    name: 'ip',
    title: 'Address',
    value: formatAllocation,
    cell: (allocation) => (
      <>
        <a class="address" href={linkTo('allocations', allocation.id)}>
          {formatAllocation(allocation)}
        </a>{' '}
        <ConflictPill seen={allocation.last_seen} />
        {allocation.vrf !== 'default' && (
          <small class="tag" title="VRF">
            {allocation.vrf}
          </small>
        )}
      </>
    ),
  },
  {
    name: 'vm_id',
    title: 'Name',
    value: ({ vm_id }) => vm_id,
    cell: (allocation) => (
      <>
        <AllocationName allocation={allocation} />
        <AllocationDescription allocation={allocation} />
      </>
    ),
    look: 'text vm-name',
  },
  { name: 'nic', value: ({ nic }) => nic },
  { name: 'hostname', value: ({ hostname }) => hostname },
  { name: 'mac', title: 'MAC', value: ({ mac }) => mac, look: 'wide address whole' },
  {
    name: 'network',
    title: 'Network',
    value: ({ network }) => network,
    cell: ({ network, network_id }) => <NetworkLink id={network_id} cidr={network} />,
    look: 'medium',
  },
  { name: 'vrf', value: ({ vrf }) => vrf },
  {
    name: 'tags',
    title: 'Tags',
    isNeededFor: ({ tags }) => tags.length > 0,
    value: ({ tags }) => tags.join(' '),
    look: 'wide text',
  },
  { name: 'description', value: ({ description }) => description },
  {
    name: 'allocated_at',
    title: 'Age',
    value: ({ allocated_at }) => allocated_at,
    cell: ({ allocated_at }) => <Age since={allocated_at} />,
    look: 'medium whole',
  },
  {
    name: 'expires_at',
    title: 'Lease ends',
    isNeededFor: ({ expires_at }) => expires_at !== null,
    value: ({ expires_at }) => expires_at,
    cell: ({ expires_at }) => expires_at !== null && <LocalTime at={expires_at} />,
    look: 'wide',
  },
  { name: 'id', value: ({ id }) => id },
  {
    name: 'last_seen',
    title: 'Last seen',
    isNeededFor: ({ last_seen }) => last_seen?.expected === true,
    value: ({ last_seen }) => (last_seen?.expected ? last_seen.at : undefined),
    cell: ({ last_seen }) => last_seen?.expected && <Age since={last_seen.at} suffix=" ago" />,
    look: 'wide whole',
  },
  labelColumn((allocation) => allocation),
  {
    name: 'host',
    title: 'Hypervisor',
    isNeededFor: ({ host }) => host !== undefined,
    value: ({ host }) => host,
    cell: ({ host, migrating_to }) => <HostLink host={host} target={migrating_to} />,
    look: 'wide',
  },
];

/** The page that lists and searches allocations, with their VMs. */
export function AllocationsPage({ client, live, route, can }: PageProps) {
  const [buttonsFor, dialog] = useSelectionActions({ client, can });
  const allocate = () => changeQuery(route.query, { add: '1' });
  const text = route.query.get('text')?.trim() ?? '';
  const vrf = route.query.get('vrf');
  const canAllocate = can('allocate');

  const [cutQuery, setCutQuery] = useState<string>();
  const query = route.query.toString();
  const isCut = cutQuery === query;
  const load = async (request: RowsRequest) => {
    const page = await findAllocations(client, request);
    if (page.isCut !== undefined) setCutQuery(page.isCut ? query : undefined);
    return page;
  };

  return (
    <>
      <Table
        title="Allocations"
        {...(parseAddress(text) && { heading: `${text}, now and before` })}
        route={route}
        live={live}
        columns={COLUMNS}
        filters={FILTERS}
        load={load}
        note={
          isCut && (
            <p class="hint">
              The search has stopped at {MATCHES} matches.{' '}
              <button type="button" onClick={() => changeQuery(route.query, { every: 'true' })}>
                Show all matches
              </button>
            </p>
          )
        }
        keyOf={({ id }) => id}
        concerns={({ type }) => type.startsWith('ip_')}
        path={text.length < 2 ? '/api/v1/allocations' : `/api/v1/search?${new URLSearchParams({ q: text }).toString()}`}
        {...(parseAddress(text) && route.query.size === 1 && { noMatch: `Nobody has ${text} now.` })}
        {...(route.query.has('missing') && route.query.size === 1 && { noMatch: NO_SUSPECTS })}
        empty={
          <>
            No address is allocated yet.{' '}
            {canAllocate && (
              <button type="button" onClick={allocate}>
                Allocate the first one
              </button>
            )}
          </>
        }
        actions={buttonsFor}
      >
        {canAllocate && (
          <button type="button" class="primary" onClick={allocate}>
            Allocate
          </button>
        )}
      </Table>
      {can('audit') && text.length >= 2 && (
        <Timeline
          client={client}
          live={live}
          of={parseAddress(text) ? { ip: text, ...(vrf !== null && { vrf }) } : { vm_id: text }}
        />
      )}
      {canAllocate && route.query.has('add') && (
        <Allocate client={client} onClose={() => changeQuery(route.query, { add: '' })} />
      )}
      {dialog}
    </>
  );
}
