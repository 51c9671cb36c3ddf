import { useState } from 'preact/hooks';
import { ApiError, type Vm } from '../../client/client.ts';
import { Timeline } from '../allocations/timeline.tsx';
import { FactList } from '../facts.tsx';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { Command, Dialog, Pending, Problem } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { HostLink } from '../vms/vm-link.tsx';
import { GuestConfig } from './guest-config.tsx';
import { DnsNames, Nics } from './nics.tsx';
import { Why } from './why.tsx';

/** One VM: its NICs, its DNS names, the configuration of its guest, and which addresses it had. */
export function VmPage({ client, live, route, can, id }: PageProps & { readonly id: string }) {
  const vrf = route.query.get('vrf') ?? undefined;
  const { value: vm, error } = useLoaded(
    live,
    () => client.vms.get(id, { vrf }).catch(nullIfGone),
    [id, vrf],
    ({ type }) => /^(?:ip_|network|renumbering)/.test(type),
  );
  const [isReleasing, setReleasing] = useState(false);
  if (vm === undefined) return <Pending error={error} />;
  const why = <Why client={client} live={live} id={id} vrf={vrf} />;
  const history = can('audit') && <Timeline client={client} live={live} of={{ vm_id: id }} title="History" />;
  return (
    <div class="inventory">
      <a class="parent" href={linkTo('vms')}>
        VMs
      </a>
      <div class="tools">
        <h1 class="text">{vm?.hostname ?? id}</h1>
        {vm && can('allocate') && <button onClick={() => setReleasing(true)}>Release all addresses</button>}
      </div>
      <Problem error={error} />
      <VrfChoice id={id} vm={vm} vrf={vrf} />
      {vm ? (
        <>
          <div class="key-facts">
            <FactList
              look="across"
              facts={[
                [
                  'Hypervisor',
                  vm.host === null ? 'not reported' : <HostLink host={vm.host} target={vm.migrating_to} />,
                ],
                ['Description', vm.description],
                ['ID', <span class="address">{vm.vm_id}</span>],
                ['Linked to', vm.linked_uuid && <span class="address">{vm.linked_uuid}</span>],
              ]}
            />
          </div>
          <div class="vm">
            <div>
              {why}
              <Nics vm={vm} />
              <DnsNames vm={vm} />
              {history}
            </div>
            <GuestConfig route={route} vm={vm} vrf={vrf} />
          </div>
          {isReleasing && <ReleaseVm client={client} vm={vm} vrf={vrf} onClose={() => setReleasing(false)} />}
        </>
      ) : (
        <>
          <p class="empty">No VM with this ID has an address.</p>
          {why}
          {history}
        </>
      )}
    </div>
  );
}

interface VrfProps {
  readonly id: string;
  readonly vm: Vm | null;
  /** The only VRF that the page shows. */
  readonly vrf: string | undefined;
}

/** Two tenants may each have a VM with this ID, so the service changes it only in one VRF at a time. */
function VrfChoice({ id, vm, vrf }: VrfProps) {
  if (vrf !== undefined) {
    return (
      <p class="outcome text">
        Only the addresses in the VRF {vrf} are shown. <a href={linkTo('vms', id)}>Show all VRFs</a>
      </p>
    );
  }
  const vrfs = [...new Set(vm?.nics.flatMap(({ addresses }) => addresses.map((address) => address.vrf)))];
  if (vrfs.length < 2) return null;
  return (
    <p class="outcome text">
      This ID has addresses in several VRFs, and may be a different VM in each. Show only:{' '}
      {vrfs.map((each, index) => (
        <span key={each}>
          {index > 0 && ', '}
          <a href={linkTo('vms', id, { vrf: each })}>{each}</a>
        </span>
      ))}
    </p>
  );
}

/** A VM exists only while it has an address; its history stays. */
function nullIfGone(error: unknown): null {
  if (error instanceof ApiError && error.code === 'allocation_not_found') return null;
  throw error;
}

interface ReleaseProps extends Pick<PageProps, 'client'> {
  readonly vm: Vm;
  /** Undefined: in all VRFs. */
  readonly vrf: string | undefined;
  readonly onClose: () => void;
}

function ReleaseVm({ client, vm: { vm_id, hostname, nics }, vrf, onClose }: ReleaseProps) {
  const addresses = nics.flatMap((nic) => nic.addresses);
  const search = vrf === undefined ? '' : `?vrf=${encodeURIComponent(vrf)}`;
  return (
    <Dialog
      title={`Release all addresses of ${hostname ?? vm_id}?`}
      action="Release"
      isDangerous
      onClose={onClose}
      onSubmit={() => client.vms.delete(vm_id, { vrf })}
    >
      <p class="address">{addresses.map(({ ip }) => ip).join(', ')}</p>
      <p>Other VMs can get these addresses afterwards, so make sure that this VM has stopped using them.</p>
      <Command method="DELETE" path={`/api/v1/vms/${encodeURIComponent(vm_id)}${search}`} />
    </Dialog>
  );
}
