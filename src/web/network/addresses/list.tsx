import { useState } from 'preact/hooks';
import { ADDRESS_STATES } from '../../../api/values/list-orders.ts';
import type { ListedAddress, Network, NetworkAllocation, Reservation } from '../../../client/client.ts';
import { AddTag, Release } from '../../allocations/forms.tsx';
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
const FORMS = { Release, Tag: AddTag } as const;

interface ListProps extends PageProps {
  readonly network: Network;
  readonly onOpen: (form: RangeForm, addresses: string) => void;
}

/** All addresses of a network: who has which, and the free ranges between them. The service searches, sorts, and pages them. */
export function AddressTable({ client, live, route, can, network, onOpen }: ListProps) {
  const [form, setForm] = useState<{ name: keyof typeof FORMS; of: readonly NetworkAllocation[] }>();
  const [ended, setEnded] = useState<Reservation>();
  const { id, status } = network;
  const actions: TableColumn<ListedAddress> = {
    name: 'actions',
    title: '',
    look: 'actions',
    value: () => '',
    cell: (row) => (
      <>
        {row.state === 'free' && status === 'active' && (row.withheld ?? 'device') === 'device' && can('allocate') && (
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
  const forSelected = (rows: readonly ListedAddress[]) =>
    (can('operate') ? (['Release', 'Tag'] as const) : (['Release'] as const)).map((name) => (
      <button
        type="button"
        key={name}
        onClick={() => setForm({ name, of: rows.flatMap((row) => row.allocation ?? []) })}
      >
        {name}
      </button>
    ));
  const search = new URLSearchParams(searchQuery(filtersIn(route.query, FILTERS))).toString();
  const Form = form && FORMS[form.name];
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
        actions={can('allocate') ? forSelected : undefined}
        canSelect={({ allocation }) => allocation !== undefined}
        tools={<StateChoice query={route.query} />}
      />
      {Form && <Form client={client} allocations={form.of} onClose={() => setForm(undefined)} />}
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
