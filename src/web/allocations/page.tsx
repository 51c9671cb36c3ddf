/*
 * This folder has the list of allocations. `allocate.tsx` and `forms.tsx` have the dialogs that allocate, release, renew, tag, and label,
 * each with a dry run. `timeline.tsx` shows the history of an address or a VM, and other pages reuse it. The page of a single allocation is
 * in `../allocation/`.
 */

import type { NetworkAllocation } from '../../client/client.ts';
import { parseAddress } from '../../base/net/address.ts';
import { Age } from '../age.tsx';
import { NetworkLink } from '../networks/names.tsx';
import type { PageProps } from '../page.ts';
import { LocalTime } from '../parts.tsx';
import { linkTo } from '../route.ts';
import type { TableColumn } from '../table/column.ts';
import {
  ADDRESS_SEARCH,
  filtersIn,
  HYPERVISOR_FILTER,
  NETWORK_FILTERS,
  searchQuery,
  type TableFilter,
} from '../table/filter.ts';
import { changeQuery } from '../table/filter-bar.tsx';
import { Table } from '../table/table.tsx';
import { HostLink } from '../vms/vm-link.tsx';
import { Allocate } from './allocate.tsx';
import { ConflictPill } from './conflict-pill.tsx';
import { useSelectionActions } from './forms.tsx';
import { labelColumn } from './label-column.tsx';
import { formatAllocation } from './addresses.ts';
import { AllocationDescription, AllocationName } from './name.tsx';
import { Timeline } from './timeline.tsx';

const FILTERS: readonly TableFilter[] = [
  ADDRESS_SEARCH,
  { name: 'missing', title: 'Possibly leaked', on: 'true' },
  { name: 'expires_within', title: 'Expires within 24 hours', on: '86400' },
  HYPERVISOR_FILTER,
  { name: 'tag', title: 'Tag', example: 'rack-7' },
  { name: 'vrf', title: 'VRF', example: 'default' },
  ...NETWORK_FILTERS,
];

const NO_SUSPECTS =
  'No address seems to have leaked. Agents report by themselves if a VM is gone. For other hosts, pass the list of their VMs to ippool reconcile --host HOST.';

const COLUMNS: readonly TableColumn<NetworkAllocation>[] = [
  {
    name: 'ip',
    title: 'Address',
    canSort: 'ascending',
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
    canSort: true,
    sortKey: 'name',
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
  { name: 'mac', title: 'MAC', canSort: true, value: ({ mac }) => mac, look: 'wide address whole' },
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
    canSort: true,
    sortKey: 'age',
    value: ({ allocated_at }) => allocated_at,
    cell: ({ allocated_at }) => <Age since={allocated_at} />,
    look: 'medium whole',
  },
  {
    name: 'expires_at',
    title: 'Lease ends',
    canSort: true,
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
    canSort: true,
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
  const order = route.query.get('sort') ?? 'ip';
  const sorting = order === 'ip' ? undefined : { sort: order }; // without `sort`, the API lists by address
  const search = new URLSearchParams({ ...searchQuery(filtersIn(route.query, FILTERS)), ...sorting }).toString();

  return (
    <>
      <Table
        title="Allocations"
        {...(parseAddress(text) && { heading: `${text}, now and before` })}
        route={route}
        live={live}
        columns={COLUMNS}
        filters={FILTERS}
        defaultSort="ip"
        isSlow={sorting !== undefined}
        load={({ filters, cursor, limit }) =>
          client.allocations.page(searchQuery(filters), { cursor, limit, ...sorting })
        }
        keyOf={({ id }) => id}
        concerns={({ type }) => type.startsWith('ip_')}
        path={`/api/v1/allocations${search && `?${search}`}`}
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
