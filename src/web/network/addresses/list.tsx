import { useState } from 'preact/hooks';
import type { ListedAddress, Network, NetworkSummary, Reservation } from '../../../client/client.ts';
import { useSelectionActions } from '../../allocations/forms.tsx';
import type { PageProps } from '../../page.ts';
import { ErrorMessage } from '../../parts.tsx';
import type { TableColumn } from '../../table/column.ts';
import { ADDRESS_SEARCH, filtersIn, searchQuery, type TableFilter } from '../../table/filter.ts';
import { changeQuery } from '../../table/filter-bar.tsx';
import { Table } from '../../table/table.tsx';
import { type RangeForm, RemoveReservation } from '../range-forms.tsx';
import { columnsOf, formatListedRange } from './columns.tsx';
import { explainStates, SHOWN_STATES, type ShownState, shownStateOf } from './states.ts';

const FILTERS: readonly TableFilter[] = [ADDRESS_SEARCH, { name: 'state', title: 'State', hasOwnControl: true }];

interface ListProps extends PageProps, NonNullable<NetworkSummary['addresses']> {
  readonly network: Network;
  readonly onOpen: (form: RangeForm, addresses: string) => void;
}

/** All addresses of a network: who has which, and the free ranges between them. The service searches, sorts, and pages them. */
export function AddressTable({ client, live, route, can, network, stats, reservation_count, onOpen }: ListProps) {
  const [buttonsFor, dialog] = useSelectionActions({ client, can });
  const [removed, setRemoved] = useState<Reservation>();
  const { id, status } = network;

  const actions: TableColumn<ListedAddress> = {
    name: 'actions',
    title: '',
    look: 'actions',
    value: () => '',
    cell: (row) => (
      <>
        {status === 'active' &&
          mayAllocate(row, can) &&
          (row.device ? (
            <RecordDevice client={client} network={id} row={row} />
          ) : (
            <button type="button" aria-label={`Allocate ${row.ip}`} onClick={() => onOpen('allocate', row.ip)}>
              Allocate
            </button>
          ))}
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
            class="danger"
            aria-label={`Remove reservation ${row.reservation.range}`}
            onClick={() => setRemoved(row.reservation)}
          >
            Remove <span class="medium">reservation</span>
          </button>
        )}
      </>
    ),
  };

  const search = new URLSearchParams(queryOf(filtersIn(route.query, FILTERS))).toString();
  const counts: Partial<Record<ShownState, unknown>> = {
    withheld: stats.fits === 0 || stats.withheld_ips !== undefined || network.max_addresses ? 1 : 0,
    cooling: stats.cooling_ips,
    reserved: reservation_count,
  };
  const current = route.query.get('state') ?? '';
  const states = (Object.keys(SHOWN_STATES) as ShownState[]).filter(
    (state) => state === current || counts[state] !== 0,
  );
  const explained = states.filter((state) => SHOWN_STATES[state].length > 1 && (current === '' || state === current));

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
        load={({ filters, ...place }) => client.networks.addresses(id, { ...queryOf(filters), ...place })}
        // The key includes the VM, so that a selection or an open edit field is dropped when the address moves to another VM.
        keyOf={({ ip, allocation }) => (allocation ? `${allocation.id} ${allocation.vm_id ?? ''}` : ip)}
        lookOf={(row) =>
          row.last_seen?.conflict_with === undefined || row.last_seen.conflict_accepted
            ? shownStateOf(row)
            : 'in-conflict'
        }
        concerns={({ network_id, type }) =>
          network_id === id || type === 'networks_reshaped' || type === 'provider_synced'
        }
        path={`/api/v1/networks/${id}/addresses?${search}`}
        empty="The network has no addresses."
        noMatch="No address of this network matches."
        actions={buttonsFor && ((rows) => buttonsFor(rows.flatMap((row) => row.allocation ?? [])))}
        canSelect={({ allocation }) => allocation !== undefined}
        tools={
          <span class="segments" role="group" aria-label="State">
            {(['', ...states] as const).map((state) => (
              <button
                type="button"
                key={state}
                aria-pressed={state === current}
                onClick={() => changeQuery(route.query, { state })}
              >
                {state === '' ? 'All' : SHOWN_STATES[state][0]}
              </button>
            ))}
          </span>
        }
        note={explained.length > 0 && <p class="hint">{explainStates(...explained)}.</p>}
      />
      {dialog}
      {removed && (
        <RemoveReservation
          client={client}
          reservation={removed}
          network={network}
          onClose={() => setRemoved(undefined)}
        />
      )}
    </div>
  );
}

/** Whether the user can record the first address of a row. An operator can also record one that is reserved for nobody in particular. */
function mayAllocate(
  { state, withheld, reservation, exclusion, device }: ListedAddress,
  can: PageProps['can'],
): boolean {
  if (state === 'reserved') return reservation?.kind === 'user' && reservation.vm_id === null && can('operate');
  if (device && exclusion === 'outside_the_ranges') return can('operate');
  if (withheld && !(withheld === 'device' && device)) return false;
  return state === 'free' && can('allocate');
}

/** Converts the filters to the parameters of the API, for which a withheld address is free. */
function queryOf(filters: Readonly<Record<string, string>>): Record<string, string> {
  const { state } = filters;
  return {
    ...searchQuery(filters),
    ...(state === 'withheld' && { state: 'free', withheld: 'true' }),
    devices: 'true',
  };
}

/** The button that allocates an address to the device that uses it. */
function RecordDevice({
  client,
  network,
  row,
}: Pick<PageProps, 'client'> & { readonly network: string; readonly row: ListedAddress }) {
  const [error, setError] = useState<unknown>();
  const { ip, device, reservation, exclusion } = row;
  const request = {
    network,
    ip,
    hostname: device?.name ?? null,
    ...(device?.mac && { mac: device.mac }),
    in_reservation: !!reservation,
    outside_ranges: !!exclusion,
  };
  const record = () => {
    setError(undefined);
    client.allocations.create(request).catch(setError);
  };

  return (
    <>
      <ErrorMessage error={error} />
      <button type="button" aria-label={`Record ${ip}`} onClick={record}>
        Record
      </button>
    </>
  );
}
