/*
 * This folder has the page of a single VM, with its diagnosis (`why.tsx`), NICs, guest configuration, and the dialogs that move, delete,
 * restore, and edit it. In `edit/`, the dialog changes a `VmDraft` (`draft.ts`), `request.ts` turns the draft into one API request, and `checks.ts`
 * refuses a save that would do something other than what the dialog shows.
 */

import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import type { Vm } from '../../client/client.ts';
import { Timeline } from '../allocations/timeline.tsx';
import { FactList } from '../facts.tsx';
import { useLoaded } from '../live.ts';
import { Menu } from '../menu.tsx';
import type { PageProps } from '../page.ts';
import { ErrorMessage, Pending } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { StoreContext } from '../store.ts';
import { HostLink } from '../vms/vm-link.tsx';
import { DeleteVm } from './delete.tsx';
import { VmDialog } from './edit/dialog.tsx';
import { GuestConfigView } from './guest-config.tsx';
import { loadVm } from './load.ts';
import { MoveVm } from './move.tsx';
import { DnsNames, Nics } from './nics.tsx';
import { RestoreVm } from './restore.tsx';
import { hasFindings, Why, useChain } from './why.tsx';

/** The maximum number of addresses whose labels are loaded. */
const MAX_LABELED = 200;

/** One VM: its NICs, its DNS names, the configuration of its guest, and which addresses it had. */
export function VmPage({ client, live, route, can, id }: PageProps & { readonly id: string }) {
  const vrf = route.query.get('vrf') ?? undefined;
  const { value: vm, error } = useLoaded(
    live,
    () => loadVm(client, id, vrf),
    [id, vrf],
    ({ type }) => /^(?:ip_|network|renumbering)/.test(type),
  );
  const { value: allocations, error: labelError } = useLoaded(
    live,
    () => client.allocations.page({ vm_id: id, vrf }, { limit: MAX_LABELED }),
    [id, vrf],
    ({ type }) => type.startsWith('ip_'),
  );
  const chain = useChain({ client, live, id, vrf });
  const listQuery = useContext(StoreContext)?.listQuery;

  const [form, setForm] = useState<'edit' | 'move' | 'delete' | 'restore'>();
  const dialog = { client, vrf, onClose: () => setForm(undefined) };

  // A deletion or a restore replaces the buttons, including the one that had the focus.
  const primary = useRef<HTMLButtonElement>(null);
  const existed = useRef<boolean>(undefined);
  const exists = vm === undefined ? undefined : vm !== null;
  useEffect(() => {
    if (existed.current !== undefined && document.activeElement === document.body) primary.current?.focus();
    existed.current = exists;
  }, [exists]);

  if (vm === undefined) return <Pending error={error} />;

  const why = <Why {...chain} />;
  const isBroken = typeof chain.value?.broken === 'string';
  const history = can('audit') && <Timeline client={client} live={live} of={{ vm_id: id }} title="History" />;
  return (
    <div class="inventory">
      <a class="parent" href={linkTo('vms', undefined, listQuery)}>
        VMs
      </a>
      <div class="tools">
        <h1 class="text">{vm?.hostname ?? id}</h1>
        {vm && can('allocate') && (
          <>
            <Menu
              actions={[
                ['Move', () => setForm('move')],
                ['Delete', () => setForm('delete'), 'danger'],
              ]}
            />
            <button class="primary" ref={primary} onClick={() => setForm('edit')}>
              Edit
            </button>
          </>
        )}
        {!vm && can('allocate') && (
          <button class="primary" ref={primary} onClick={() => setForm('restore')}>
            Restore
          </button>
        )}
      </div>
      <ErrorMessage error={error ?? labelError} />
      <VrfChoice id={id} vm={vm} vrf={vrf} />
      {vm ? (
        <>
          <div class="vm">
            <div>
              {isBroken && why}
              <Nics vm={vm} allocations={allocations?.rows ?? []} />
              <DnsNames vm={vm} />
              {!isBroken && why}
              {history}
            </div>
            <div>
              <FactList
                look="panel vm-facts"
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
              <GuestConfigView route={route} vm={vm} vrf={vrf} />
            </div>
          </div>
          {form === 'edit' && <VmDialog {...dialog} vm={vm} />}
          {form === 'move' && <MoveVm {...dialog} vm={vm} />}
          {form === 'delete' && <DeleteVm {...dialog} vm={vm} />}
        </>
      ) : (
        <>
          <p class="empty">No VM with this ID has an address.</p>
          {hasFindings(chain) && why}
          {form === 'restore' && <RestoreVm {...dialog} id={id} />}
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

/**
 * Lets the user limit the page to one VRF. Two tenants may each have a VM with this ID, so the service may refuse a change that would
 * affect several VRFs.
 */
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
