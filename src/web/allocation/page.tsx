import { useState } from 'preact/hooks';
import type { NetworkAllocation } from '../../client/client.ts';
import { userLabelsOf } from '../../core/own-labels.ts';
import { Age } from '../age.tsx';
import { type Fact, FactList } from '../facts.tsx';
import { Menu } from '../menu.tsx';
import { NetworkLink } from '../networks/names.tsx';
import type { PageProps } from '../page.ts';
import { useLoaded } from '../live.ts';
import { CurlCommand, ErrorMessage, formatLabels, LocalTime } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { HostLink, readableId, VmLink } from '../vms/vm-link.tsx';
import { ChangeAddress } from './address.tsx';
import { EditAllocation, GiveTo } from './edit.tsx';
import { Release, Renew } from '../allocations/forms.tsx';
import { formatAllocation } from '../allocations/addresses.ts';
import { allocationNameOf } from '../allocations/name.tsx';
import { Timeline } from '../allocations/timeline.tsx';

/** The page of an allocation: its details, the earlier owners of its address, and the address history of its VM. */
export function AllocationPage({ client, live, id, can }: PageProps & { readonly id: string }) {
  const { value: allocation, error } = useLoaded(
    live,
    () => client.allocations.get(id),
    [client, id],
    ({ type }) => type.startsWith('ip_') || type === 'networks_reshaped',
  );
  const [form, setForm] = useState<'edit' | 'address' | 'give' | 'release' | 'renew'>();
  if (!allocation) return <ErrorMessage error={error} />;

  const { ip, vrf, vm_id, status, expires_at } = allocation;
  const isLive = status === 'allocated';
  const canEdit = isLive && can('operate');
  const isDevice = vm_id === null && allocation.end_ip === undefined;
  const canRelease = isLive && can('allocate');
  const props = { client, onClose: () => setForm(undefined) };

  return (
    <>
      <a class="parent" href={linkTo('allocations')}>
        All allocations
      </a>
      <div class="tools">
        <h1>
          <span class="address">{formatAllocation(allocation)}</span>{' '}
          <span class="text">
            {vm_id === null ? allocationNameOf(allocation) : readableId(vm_id, allocation.hostname)}
          </span>{' '}
          {!isLive && <small class="tag">{status}</small>}
        </h1>
        <Menu
          actions={[
            canEdit && isDevice && ['Change address', () => setForm('address')],
            canEdit && ['Give to a VM', () => setForm('give')],
            canRelease && expires_at !== null && ['Renew', () => setForm('renew')],
            canRelease && ['Release', () => setForm('release'), 'danger'],
          ]}
        />
        {canEdit && (
          <button class="primary" onClick={() => setForm('edit')}>
            Edit
          </button>
        )}
      </div>
      <ErrorMessage error={error} />
      <Facts allocation={allocation} />
      <CurlCommand path={`/api/v1/allocations/${id}`} />
      {can('audit') && (
        <div class="timelines">
          <Timeline client={client} live={live} of={{ ip, vrf }} />
          {vm_id !== null && <Timeline client={client} live={live} of={{ vm_id }} />}
        </div>
      )}
      {form === 'edit' && <EditAllocation {...props} allocation={allocation} />}
      {form === 'address' && <ChangeAddress {...props} allocation={allocation} />}
      {form === 'give' && <GiveTo {...props} allocation={allocation} />}
      {form === 'renew' && <Renew {...props} allocations={[allocation]} />}
      {form === 'release' && <Release {...props} allocations={[allocation]} />}
    </>
  );
}

function State({ missingSince }: { readonly missingSince: string | undefined }) {
  if (missingSince === undefined) return <small class="pill allocated">In use</small>;
  return (
    <>
      <small class="pill warn">Possibly leaked</small> Its VM or NIC was not found{' '}
      <Age since={missingSince} suffix=" ago" />
    </>
  );
}

function Facts({ allocation }: { readonly allocation: NetworkAllocation }) {
  const { network, network_id, vrf, pool, vm_id, nic, hostname, mac, description, tags } = allocation;
  const { role, purpose, environment, host, migrating_to, allocated_at, expires_at, released_at, gateway } = allocation;
  const { last_seen: seen } = allocation;

  const facts: readonly Fact[] = [
    ['State', allocation.status === 'allocated' && <State missingSince={allocation.missing_since} />],
    ['VM', vm_id !== null && <VmLink id={vm_id} hostname={hostname} />],
    ['NIC', nic],
    ['Name', hostname],
    ['MAC', mac !== null && <span class="address">{mac}</span>],
    ['Network', <NetworkLink id={network_id} cidr={network} />],
    ['VRF', vrf !== 'default' && vrf],
    ['Pool', pool],
    ['Subnet', allocation.subnet !== undefined && <span class="address">{allocation.subnet}</span>],
    ['Gateway', gateway !== null && <span class="address">{gateway}</span>],
    ['Description', description],
    ['Tags', tags.join(', ')],
    ['Labels', formatLabels(userLabelsOf(allocation))],
    ['Role', role],
    ['Purpose', purpose],
    ['Environment', environment],
    ['Hypervisor', host !== undefined && <HostLink host={host} />],
    ['Migrates to', migrating_to],
    ['Lifetime', allocation.lifetime && (allocation.lifetime === 'run' ? 'Until the VM ends' : 'Kept for a later run')],
    ['Allocated', <LocalTime at={allocated_at} />],
    [
      'Last seen',
      seen !== undefined && (
        <>
          <Age since={seen.at} suffix=" ago" /> by <HostLink host={seen.host} />
        </>
      ),
    ],
    ['Seen with', seen && <span class="address">{seen.mac}</span>],
    seen?.conflict_accepted
      ? ['Accepted conflict with', <span class="address">{seen.conflict_with}</span>]
      : ['Conflict with', seen?.conflict_with && <span class="address conflict">{seen.conflict_with}</span>],
    ['Lease ends', expires_at !== null && <LocalTime at={expires_at} />],
    ['Released', released_at !== null && <LocalTime at={released_at} />],
  ];
  return <FactList facts={facts} look="across panel" />;
}
