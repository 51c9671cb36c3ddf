import type { ComponentChildren } from 'preact';
import { WITHHELD_TITLES } from '../../../api/values/withheld.ts';
import { capitalize } from '../../../base/capitalize.ts';
import type { Client, ListedAddress, NetworkAllocation } from '../../../client/client.ts';
import { Age } from '../../age.tsx';
import { ConflictPill } from '../../allocations/conflict-pill.tsx';
import { labelColumn } from '../../allocations/label-column.tsx';
import { AllocationDescription, AllocationName } from '../../allocations/name.tsx';
import { withSameOwner } from '../../allocations/same-owner.ts';
import { counted, isPlenty, LocalTime } from '../../parts.tsx';
import { linkTo } from '../../route.ts';
import type { TableColumn } from '../../table/column.ts';
import { Editable } from '../../table/editable.tsx';
import { HostLink } from '../../vms/vm-link.tsx';
import { SHOWN_STATES, shownStateOf } from './states.ts';

const EXCLUSIONS = {
  network_address: 'Network address',
  broadcast_address: 'Broadcast address',
  gateway: 'Gateway',
  outside_the_ranges: 'Outside the ranges of the network',
  excluded: 'Not managed by ippool',
  announced: 'Router or DNS server',
  retired: 'Former gateway, server, or broadcast address',
} as const satisfies Record<NonNullable<ListedAddress['exclusion']>, string>;

/** Formats a row as `10.1.0.7` or `10.1.0.8-10.1.0.11`. */
export function formatListedRange({ ip, end_ip }: ListedAddress): string {
  return end_ip === undefined ? ip : `${ip}-${end_ip}`;
}

/**
 * Returns the columns of a network's address list.
 *
 * @param editor the client that saves edits, or undefined if the user may not edit
 */
export function columnsOf(editor: Client | undefined): TableColumn<ListedAddress>[] {
  /** Makes a cell editable in place. `shown` is the content of the cell, if that is more than the value. */
  const editable = (
    allocation: NetworkAllocation,
    name: 'hostname' | 'mac',
    noun: string,
    shown?: ComponentChildren,
  ) =>
    editor ? (
      <Editable
        name={`${noun} of ${allocation.ip}`}
        value={allocation[name] ?? ''}
        dryRun={({ allocations }, value) => allocations.previewUpdate(allocation.id, { [name]: value })}
        save={async (value) => {
          await withSameOwner(editor, allocation);
          await editor.allocations.update(allocation.id, { [name]: value });
        }}
      >
        {shown}
      </Editable>
    ) : (
      (shown ?? allocation[name])
    );
  return [
    { name: 'ip', title: 'Address', canSort: true, value: formatListedRange, cell: (row) => <Addresses row={row} /> },
    {
      name: 'vm',
      title: 'Name',
      look: 'text',
      canSort: true,
      sortKey: 'name',
      value: ({ allocation, reservation }) => (allocation ?? reservation)?.vm_id,
      cell: (row) => (
        <>
          {row.allocation ? (
            <>
              {editable(row.allocation, 'hostname', 'name', <Owner allocation={row.allocation} />)}
              <Details allocation={row.allocation} />
            </>
          ) : row.device?.name ? (
            <>
              {row.device.name}
              <small class="below">
                <Unallocated row={row} />
              </small>
            </>
          ) : (
            <Unallocated row={row} />
          )}
          <Stranger row={row} />
        </>
      ),
    },
    { name: 'hostname', value: ({ allocation, device }) => allocation?.hostname ?? device?.name },
    {
      name: 'mac',
      title: 'MAC',
      look: 'wide address whole',
      canSort: true,
      isNeededFor: ({ allocation, device }) => !!(allocation ?? device),
      value: ({ allocation, device }) => (allocation ?? device)?.mac,
      cell: ({ allocation, device }) => (allocation ? editable(allocation, 'mac', 'MAC') : device?.mac),
    },
    {
      name: 'host',
      title: 'Hypervisor',
      look: 'wide',
      canSort: true,
      isNeededFor: ({ allocation }) => !!allocation?.host,
      value: ({ allocation }) => allocation?.host,
      cell: ({ allocation }) => <HostLink host={allocation?.host} target={allocation?.migrating_to} />,
    },
    {
      name: 'state',
      title: 'State',
      look: 'medium',
      canSort: true,
      value: ({ state }) => state,
      cell: (row) => <State row={row} />,
    },
    {
      name: 'age',
      title: 'Age',
      look: 'wide',
      canSort: true,
      isNeededFor: (row) => !!sinceOf(row),
      value: sinceOf,
      cell: (row) => {
        const since = sinceOf(row);
        return since !== undefined && <Age since={since} />;
      },
    },
    { name: 'description', value: ({ allocation, reservation }) => allocation?.description ?? reservation?.reason },
    { name: 'last_seen', value: ({ last_seen }) => last_seen?.at },
    { name: 'seen_mac', value: ({ last_seen }) => last_seen?.mac },
    { name: 'conflict_with', value: ({ last_seen }) => last_seen?.conflict_with },
    labelColumn(({ allocation }) => allocation),
    { name: 'nic', value: ({ allocation, reservation }) => (allocation ?? reservation)?.nic },
    { name: 'tags', value: ({ allocation }) => allocation?.tags.join(' ') },
    { name: 'expires_at', value: ({ allocation, reservation }) => (allocation ?? reservation)?.expires_at },
  ];
}

const sinceOf = ({ allocation, reservation }: ListedAddress) => allocation?.allocated_at ?? reservation?.created_at;

function State({ row }: { readonly row: ListedAddress }) {
  const { exclusion, last_seen } = row;
  const state = shownStateOf(row);
  return (
    <>
      {last_seen?.conflict_with === undefined ? (
        <small class={`pill ${state}`}>{exclusion === 'retired' ? 'Retired' : SHOWN_STATES[state][0]}</small>
      ) : (
        <ConflictPill seen={last_seen} />
      )}
      {last_seen && (
        <small class="below whole">
          seen <Age since={last_seen.at} suffix=" ago" />
        </small>
      )}
    </>
  );
}

function Addresses({ row: { ip, end_ip, allocation } }: { readonly row: ListedAddress }) {
  const prefix = allocation?.prefix;
  const isRange = end_ip !== undefined && prefix === undefined;
  const text = (
    <>
      <span>{prefix ?? (isRange ? `${ip}-` : ip)}</span>
      {isRange && <span>{end_ip}</span>}
    </>
  );
  if (!allocation) return <span class="address range">{text}</span>;
  return (
    <a class="address range" href={linkTo('allocations', allocation.id)}>
      {text}
    </a>
  );
}

/** Shows why a row's addresses have no owner. */
function Unallocated({ row }: { readonly row: ListedAddress }) {
  const { count, reservation, cooling, exclusion, withheld, obstacle, pool, device } = row;
  if (exclusion) {
    return (
      <>
        {EXCLUSIONS[exclusion]}
        {reservation && <small class="below">{reservation.reason}</small>}
      </>
    );
  }
  if (reservation) {
    return <>{`${reservation.reason}${reservation.vm_id === null ? '' : ` (for ${reservation.vm_id})`}`}</>;
  }
  if (withheld) return <>{obstacle === undefined ? WITHHELD_TITLES[withheld] : capitalize(obstacle)}</>;
  if (!cooling && device) return <>A device may still use it</>;

  const where = pool === undefined ? '' : ` in the pool ${pool}`;
  if (!cooling && isPlenty(count)) return <>{`Free addresses${where}`}</>;
  if (!cooling) return <>{`${counted(Number(count), 'free address', 'free addresses')}${where}`}</>;
  return (
    <>
      Released{cooling.vm_id !== null && ` by ${cooling.vm_id}`}
      <small class="below">
        free again at <LocalTime at={cooling.until} />
      </small>
    </>
  );
}

/** Shows the MAC of a device that uses an address which ippool has not given to it, unless the column of MACs shows it. */
function Stranger({ row: { device, last_seen } }: { readonly row: ListedAddress }) {
  const mac = last_seen?.conflict_with;
  if (mac === undefined) return device && <small class="below address device-mac">{device.mac}</small>;
  return (
    <small class={last_seen?.conflict_accepted ? 'below' : 'below conflict'}>
      conflict with <span class="address">{mac}</span>
    </small>
  );
}

function Owner({ allocation }: { readonly allocation: NetworkAllocation }) {
  const { nic, floating } = allocation;
  return (
    <>
      <AllocationName allocation={allocation} /> <small>{nic}</small> {floating && <small class="tag">floating</small>}
    </>
  );
}

function Details({ allocation }: { readonly allocation: NetworkAllocation }) {
  const { expires_at } = allocation;
  return (
    <>
      <AllocationDescription allocation={allocation} />
      {expires_at !== null && (
        <small class="below">
          lease ends <LocalTime at={expires_at} />
        </small>
      )}
    </>
  );
}
