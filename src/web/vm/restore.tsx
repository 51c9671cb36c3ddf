import { useState } from 'preact/hooks';
import type { RestoredVm } from '../../api/schemas/vms.ts';
import { ApiError, type Client } from '../../client/client.ts';
import { useSettled } from '../allocations/dry-run.tsx';
import { FactList } from '../facts.tsx';
import { useLoaded } from '../live.ts';
import { CurlCommand, Dialog, Field, LocalTime, Pending, STAY_OPEN } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { vmAddressesOf } from './edit/draft.ts';
import { vmPath } from './path.ts';

/** The maximum number of released allocations that are loaded to find a VM by its host name. */
const SEARCHED = 100;
const REASONS = {
  floating: 'a floating address',
  expired: 'its lease has ended',
  separate: 'released separately',
} as const;

interface RestoreProps {
  readonly client: Client;
  /** The VM to restore. If it is absent, the user enters an ID or a host name. */
  readonly id?: string;
  readonly vrf?: string | undefined;
  readonly onClose: () => void;
}

/** The dialog that restores a deleted VM, with a preview of the result. */
export function RestoreVm({ client, id, vrf, onClose }: RestoreProps) {
  const [text, setText] = useState(id ?? '');
  const settled = useSettled(text);
  const load = async () => ({ text: settled, vm: settled === '' ? undefined : await previewOf(client, settled, vrf) });
  const { value, error } = useLoaded(undefined, load, [settled]);
  const vm = error === undefined && value?.text === text ? value.vm : undefined;
  const vmId = vm?.vm_id ?? text;

  const restore = async () => {
    await client.vms.restore(vmId, { vrf });
    onClose(); // must come first, because closing changes the list's URL
    location.hash = linkTo('vms', vmId, { vrf: vrf ?? '' });
    return STAY_OPEN;
  };

  return (
    <Dialog
      title="Restore a deleted VM"
      action="Restore"
      isReady={vm?.restored === true}
      input={vmId}
      dryRun={({ vms }) => vms.restore(vmId, { vrf, dry_run: true })}
      onClose={onClose}
      onSubmit={restore}
    >
      <p>The VM gets back its addresses, MACs, names, and tags, unless another VM has one of the addresses by now.</p>
      {id === undefined && (
        <Field label="ID or host name" value={text} onInput={(next) => setText(next.trim())} isRequired />
      )}
      {vm ? <Preview vm={vm} /> : text !== '' && <Pending error={settled === text ? error : undefined} />}
      <CurlCommand method="POST" path={vmPath(vmId || 'ID', vrf, '/restore')} />
    </Dialog>
  );
}

/** Runs a dry run of the restore for the VM with this ID, or else for the only VM that had this host name. */
async function previewOf(client: Client, text: string, vrf: string | undefined): Promise<RestoredVm> {
  const tryId = (id: string) => client.vms.restore(id, { vrf, dry_run: true });
  try {
    return await tryId(text);
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 'allocation_not_found') throw error;
    const { rows } = await client.allocations.page({ status: 'released', hostname: text, vrf }, { limit: SEARCHED });
    const ids = [...new Set(rows.flatMap(({ vm_id }) => vm_id ?? []))];
    if (ids[0] === undefined) throw error;
    if (ids.length === 1) return tryId(ids[0]);
    throw new Error(`Several VMs had the host name ${text}. Enter the ID of one: ${ids.join(', ')}`, { cause: error });
  }
}

function Preview({ vm }: { readonly vm: RestoredVm }) {
  if (!vm.restored) return <p class="outcome">This VM already has its addresses.</p>;
  return (
    <div class="outcome" role="status">
      <FactList
        facts={[
          ['ID', vm.vm_id],
          ['Host name', vm.hostname],
          ['Description', vm.description],
          ['Hypervisor', vm.host],
          ['Addresses', vmAddressesOf(vm).map(({ ip }) => <div class="address">{ip}</div>)],
          ['Deleted', <LocalTime at={vm.deleted_at} hasDay />],
          ['Not restored', vm.skipped.map(({ ip, reason }) => `${ip} (${REASONS[reason]})`).join(', ')],
        ]}
      />
    </div>
  );
}
