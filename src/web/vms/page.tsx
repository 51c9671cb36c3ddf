import type { ListedVm } from '../../api/schemas/vms.ts';
import { vmConditionOf } from '../../api/wording/vm-condition.ts';
import type { Host, Vm } from '../../client/client.ts';
import { Age } from '../age.tsx';
import { useHosts } from '../hypervisors/use-hosts.ts';
import type { PageProps } from '../page.ts';
import { linkTo } from '../route.ts';
import type { TableColumn } from '../table/column.ts';
import { ADDRESS_SEARCH, filtersIn, HYPERVISOR_FILTER, searchQuery, type TableFilter } from '../table/filter.ts';
import { changeQuery } from '../table/filter-bar.tsx';
import { Table } from '../table/table.tsx';
import { VmDialog } from '../vm/edit/dialog.tsx';
import { vmAddressesOf } from '../vm/edit/draft.ts';
import { RestoreVm } from '../vm/restore.tsx';
import { vmStateOf } from './state.ts';
import { HostLink } from './vm-link.tsx';

const FILTERS: readonly TableFilter[] = [
  ADDRESS_SEARCH,
  HYPERVISOR_FILTER,
  { name: 'network', title: 'Network', example: 'web or 10.1.0.0/24' },
  { name: 'vrf', title: 'VRF', example: 'default' },
];

const macsOf = ({ nics }: Vm) => nics.flatMap(({ mac }) => mac ?? []);

const columnsOf = (hosts: readonly Host[]): readonly TableColumn<ListedVm>[] => [
  {
    name: 'name',
    title: 'Name',
    look: 'text',
    canSort: true,
    value: ({ hostname, vm_id }) => hostname ?? vm_id,
    cell: ({ hostname, vm_id }) => (
      <a class="lead" href={linkTo('vms', vm_id)} title={vm_id}>
        {hostname ?? vm_id}
      </a>
    ),
  },
  {
    name: 'state',
    title: 'State',
    isNeededFor: (vm) => vmConditionOf(vm, hosts) !== 'allocated',
    look: 'vm-state',
    value: (vm) => vmStateOf(vm, hosts)[0],
    cell: (vm) => {
      const [title, look] = vmStateOf(vm, hosts);
      return (
        <small class={`pill ${look}`}>
          {title} {look === 'good' && vm.seen_at && <Age since={vm.seen_at} suffix=" ago" />}
        </small>
      );
    },
  },
  {
    name: 'host',
    title: 'Hypervisor',
    isNeededFor: ({ host }) => host !== null,
    look: 'medium',
    canSort: true,
    value: ({ host }) => host,
    cell: ({ host, migrating_to }) => <HostLink host={host} target={migrating_to} />,
  },
  {
    name: 'addresses',
    title: 'Addresses',
    look: 'vm-addresses',
    canSort: 'ascending',
    value: (vm) =>
      vmAddressesOf(vm)
        .map(({ ip }) => ip)
        .join(' '),
    cell: (vm) =>
      vmAddressesOf(vm).map(({ allocation_id, ip, end_ip, vrf }) => (
        <div key={allocation_id}>
          <a class="address" href={linkTo('allocations', allocation_id)}>
            {end_ip === undefined ? ip : `${ip}-${end_ip}`}
          </a>{' '}
          {vrf !== 'default' && <small class="tag">VRF {vrf}</small>}
        </div>
      )),
  },
  {
    name: 'macs',
    title: 'MAC',
    isNeededFor: (vm) => macsOf(vm).length > 0,
    look: 'wide address whole',
    value: (vm) => macsOf(vm).join(' '),
    cell: (vm) => macsOf(vm).map((mac) => <div>{mac}</div>),
  },
  { name: 'description', title: 'Description', look: 'wide text', value: ({ description }) => description },
  { name: 'vm_id', value: ({ vm_id }) => vm_id },
  {
    name: 'allocated_at',
    title: 'Age',
    look: 'medium whole',
    value: ({ allocated_at }) => allocated_at,
    cell: ({ allocated_at }) => allocated_at !== undefined && <Age since={allocated_at} />,
  },
];

/** Returns the parameters of the API, which sorts by address if there is no `sort`. */
function queryOf(filters: Readonly<Record<string, string>>, sort = 'name'): Record<string, string> {
  return { ...searchQuery(filters), ...(sort !== 'addresses' && { sort }) };
}

/** The page that lists the VMs that have an address, sorted by name by default. */
export function VmsPage({ client, live, route, can }: PageProps) {
  const hosts = useHosts(client, live);
  const close = () => changeQuery(route.query, { add: '', restore: '' });
  const query = queryOf(filtersIn(route.query, FILTERS), route.query.get('sort') ?? 'name');

  return (
    <div class="inventory">
      <Table
        title="VMs"
        route={route}
        live={live}
        columns={columnsOf(hosts)}
        filters={FILTERS}
        defaultSort="name"
        isSlow
        load={({ filters, sort, ...place }) => client.vms.page(queryOf(filters, sort), place)}
        keyOf={({ vm_id }) => vm_id}
        concerns={({ type }) => type.startsWith('ip_') || type.startsWith('network')}
        path={`/api/v1/vms?${new URLSearchParams(query).toString()}`}
        noMatch="No VM matches."
        empty={
          <>
            No VM has an address yet. Start one on a <a href={linkTo('hypervisors')}>connected hypervisor</a>, or add
            one here.
          </>
        }
        menu={[can('allocate') && ['Restore a VM', () => changeQuery(route.query, { restore: '1' })]]}
      >
        {can('allocate') && (
          <button type="button" class="primary" onClick={() => changeQuery(route.query, { add: '1' })}>
            Add a VM
          </button>
        )}
      </Table>
      {route.query.has('add') && <VmDialog client={client} onClose={close} />}
      {route.query.has('restore') && (
        <RestoreVm client={client} vrf={route.query.get('vrf') ?? undefined} onClose={close} />
      )}
    </div>
  );
}
