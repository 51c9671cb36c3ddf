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

/** One VM: its NICs, its DNS names, the configuration of its guest, and which addresses it had. */
export function VmPage({ client, live, route, can, id }: PageProps & { readonly id: string }) {
  const { value: vm, error } = useLoaded(
    live,
    () => client.vms.get(id).catch(nullIfGone),
    [id],
    ({ type }) => /^(?:ip_|network|renumbering)/.test(type),
  );
  const [isReleasing, setReleasing] = useState(false);
  if (vm === undefined) return <Pending error={error} />;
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
                ['ID', <span class="address">{vm.vm_id}</span>],
              ]}
            />
          </div>
          <div class="vm">
            <div>
              <Nics vm={vm} />
              <DnsNames vm={vm} />
              {history}
            </div>
            <GuestConfig route={route} vm={vm} />
          </div>
          {isReleasing && <ReleaseVm client={client} vm={vm} onClose={() => setReleasing(false)} />}
        </>
      ) : (
        <>
          <p class="empty">No VM with this ID has an address.</p>
          {history}
        </>
      )}
    </div>
  );
}

/** A VM exists only while it has an address; its history stays. */
function nullIfGone(error: unknown): null {
  if (error instanceof ApiError && error.code === 'allocation_not_found') return null;
  throw error;
}

interface ReleaseProps extends Pick<PageProps, 'client'> {
  readonly vm: Vm;
  readonly onClose: () => void;
}

function ReleaseVm({ client, vm: { vm_id, hostname, nics }, onClose }: ReleaseProps) {
  const addresses = nics.flatMap((nic) => nic.addresses);
  return (
    <Dialog
      title={`Release all addresses of ${hostname ?? vm_id}?`}
      action="Release"
      isDangerous
      onClose={onClose}
      onSubmit={() => client.vms.delete(vm_id)}
    >
      <p class="address">{addresses.map(({ ip }) => ip).join(', ')}</p>
      <p>Other VMs can get these addresses afterwards, so make sure that this VM has stopped using them.</p>
      <Command method="DELETE" path={`/api/v1/vms/${encodeURIComponent(vm_id)}`} />
    </Dialog>
  );
}
