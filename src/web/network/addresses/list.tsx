import { useState } from 'preact/hooks';
import { ADDRESS_STATES } from '../../../api/values/list-orders.ts';
import type { ListedAddress, Network, Reservation } from '../../../client/client.ts';
import { useSelectionActions } from '../../allocations/forms.tsx';
import type { PageProps } from '../../page.ts';
import { CurlCommand, Dialog } from '../../parts.tsx';
import type { TableColumn } from '../../table/column.ts';
import { filtersIn, searchQuery, type TableFilter } from '../../table/filter.ts';
import { changeQuery } from '../../table/filter-bar.tsx';
import { Table } from '../../table/table.tsx';
import type { RangeForm } from '../range-forms.tsx';
import { columnsOf, formatListedRange, STATE_TITLES } from './columns.tsx';

const FILTERS: readonly TableFilter[] = [
  { name: 'text', title: 'Search', example: 'Address, name, VM, or MAC' },
  { name: 'state', title: 'State', hasOwnControl: true },
];

interface ListProps extends PageProps {
  readonly network: Network;
  readonly onOpen: (form: RangeForm, addresses: string) => void;
}

/** All addresses of a network: who has which, and the free ranges between them. The service searches, sorts, and pages them. */
export function AddressTable({ client, live, route, can, network, onOpen }: ListProps) {
  const [buttonsFor, dialog] = useSelectionActions({ client, can });
  const [ended, setEnded] = useState<Reservation>();
  const { id, status } = network;
  const actions: TableColumn<ListedAddress> = {
    name: 'actions',
    title: '',
    look: 'actions',
    value: () => '',
    cell: (row) => (
      <>
        {status === 'active' && mayAllocate(row, can) && (
          <button type="button" aria-label={`Allocate ${row.ip}`} onClick={() => onOpen('allocate', row.ip)}>
            Allocate
          </button>
        )}
        {row.state === 'free' && can('operate') && (
          <button
            type="button"
            class="wide"
            aria-label={`Reserve ${formatListedRange(row)}`}
            onClick={() => onOpen('reserve', formatListedRange(row))}
          >
            Reserve
          </button>
        )}
        {row.reservation && can('operate') && (
          <button
            type="button"
            aria-label={`End the reservation of ${row.reservation.range}`}
            onClick={() => setEnded(row.reservation)}
          >
            End
          </button>
        )}
      </>
    ),
  };
  const search = new URLSearchParams(searchQuery(filtersIn(route.query, FILTERS))).toString();
  return (
    <div class="addresses">
      <Table
        title="Addresses"
        isPart
        isSlow
        route={route}
        live={live}
        columns={[...columnsOf(can('operate') ? client : undefined), actions]}
        filters={FILTERS}
        load={({ filters, ...place }) => client.networks.addresses(id, { ...searchQuery(filters), ...place })}
        // The key includes the VM, so that a selection or an open edit field is dropped when the address moves to another VM.
        keyOf={({ ip, allocation }) => (allocation ? `${allocation.id} ${allocation.vm_id ?? ''}` : ip)}
        lookOf={({ state, last_seen }) =>
          last_seen?.conflict_with === undefined || last_seen.conflict_accepted ? state : 'in-conflict'
        }
        concerns={({ network_id, type }) => network_id === id || type === 'networks_reshaped'}
        path={`/api/v1/networks/${id}/addresses${search === '' ? '' : `?${search}`}`}
        empty="The network has no addresses."
        noMatch="No address of this network matches."
        actions={buttonsFor && ((rows) => buttonsFor(rows.flatMap((row) => row.allocation ?? [])))}
        canSelect={({ allocation }) => allocation !== undefined}
        tools={<StateChoice query={route.query} />}
      />
      {dialog}
      {ended && (
        <EndReservation
          client={client}
          reservation={ended}
          isGateway={ended.range === network.gateway}
          onClose={() => setEnded(undefined)}
        />
      )}
    </div>
  );
}

/** Whether the user can record the first address of a row. An operator can also record one that is reserved for nobody in particular. */
function mayAllocate({ state, withheld = 'device', reservation }: ListedAddress, can: PageProps['can']): boolean {
  if (state === 'reserved') return reservation?.kind === 'user' && reservation.vm_id === null && can('operate');
  return state === 'free' && withheld === 'device' && can('allocate');
}

function StateChoice({ query }: { readonly query: URLSearchParams }) {
  const current = query.get('state') ?? '';
  return (
    <span class="segments" role="group" aria-label="State">
      {(['', ...ADDRESS_STATES] as const).map((state) => (
        <button
          type="button"
          key={state}
          aria-pressed={state === current}
          onClick={() => changeQuery(query, { state })}
        >
          {state === '' ? 'All' : STATE_TITLES[state]}
        </button>
      ))}
    </span>
  );
}

interface EndProps extends Pick<PageProps, 'client'> {
  readonly reservation: Reservation;
  readonly isGateway: boolean;
  readonly onClose: () => void;
}

function EndReservation({ client, reservation: { id, network_id, range, reason }, isGateway, onClose }: EndProps) {
  return (
    <Dialog
      title={`End the reservation of ${range}?`}
      action="End"
      isDangerous
      onClose={onClose}
      onSubmit={() => client.networks.unreserve(network_id, id)}
    >
      <p class="text">Reason: {reason}</p>
      <p>{isGateway ? 'The address stays the gateway.' : 'Afterwards, any VM can get these addresses.'}</p>
      <CurlCommand method="DELETE" path={`/api/v1/networks/${network_id}/reservations/${id}`} />
    </Dialog>
  );
}
