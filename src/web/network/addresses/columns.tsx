import type { ComponentChildren } from 'preact';
import { WITHHELD_TITLES } from '../../../api/values/withheld.ts';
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

/** The title of each state. */
export const STATE_TITLES = {
  allocated: 'In use',
  free: 'Free',
  cooling: 'Cooling',
  reserved: 'Reserved',
  excluded: 'Excluded',
} as const satisfies Record<ListedAddress['state'], string>;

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
          ) : (
            <Unallocated row={row} />
          )}
          <Stranger row={row} />
        </>
      ),
    },
    { name: 'hostname', value: ({ allocation }) => allocation?.hostname },
    {
      name: 'mac',
      title: 'MAC',
      look: 'wide address whole',
      canSort: true,
      value: ({ allocation }) => allocation?.mac,
      cell: ({ allocation }) => allocation && editable(allocation, 'mac', 'MAC'),
    },
    {
      name: 'host',
      title: 'Hypervisor',
      look: 'wide',
      canSort: true,
      value: ({ allocation }) => allocation?.host,
      cell: ({ allocation }) => <HostLink host={allocation?.host} target={allocation?.migrating_to} />,
    },
    {
      name: 'state',
      title: 'State',
      look: 'medium',
      canSort: true,
      value: ({ state }) => state,
      cell: ({ state, exclusion, withheld, last_seen }) => (
        <>
          {withheld ? (
            <small class="pill">Withheld</small>
          ) : last_seen?.conflict_with === undefined ? (
            <small class={`pill ${state}`}>{exclusion === 'retired' ? 'Retired' : STATE_TITLES[state]}</small>
          ) : (
            <ConflictPill seen={last_seen} />
          )}
          {last_seen && (
            <small class="below whole">
              seen <Age since={last_seen.at} suffix=" ago" />
            </small>
          )}
        </>
      ),
    },
    {
      name: 'age',
      title: 'Age',
      look: 'wide',
      canSort: true,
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
  ];
}

const sinceOf = ({ allocation, reservation }: ListedAddress) => allocation?.allocated_at ?? reservation?.created_at;

function Addresses({ row: { ip, end_ip, allocation } }: { readonly row: ListedAddress }) {
  const text = allocation?.prefix ?? (
    <>
      {ip}
      {end_ip !== undefined && (
        <>
          -<span>{end_ip}</span>
        </>
      )}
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
  const { count, reservation, cooling, exclusion, withheld, pool, last_seen } = row;
  if (exclusion) {
    return (
      <>
        {EXCLUSIONS[exclusion]}
        {reservation && <small class="below">{reservation.reason}</small>}
      </>
    );
  }
  if (reservation)
    return <>{`${reservation.reason}${reservation.vm_id === null ? '' : ` (for ${reservation.vm_id})`}`}</>;
  if (withheld) return <>{WITHHELD_TITLES[withheld]}</>;
  if (!cooling && last_seen) return <>Unknown device</>;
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

/** Shows the MAC of a device that was seen using a managed address which ippool has not given to it. */
function Stranger({ row: { state, last_seen } }: { readonly row: ListedAddress }) {
  const stranger = last_seen?.expected === false ? last_seen.mac : undefined;
  const mac = state === 'allocated' ? last_seen?.conflict_with : stranger;
  if (mac === undefined || state === 'excluded' || state === 'reserved') return null;
  return (
    <small class={last_seen?.conflict_accepted ? 'below' : 'below conflict'}>
      {state === 'allocated' ? 'conflict with' : 'used by'} <span class="address">{mac}</span>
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
