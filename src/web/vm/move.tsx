import { useState } from 'preact/hooks';
import type { Client, Vm } from '../../client/client.ts';
import { shellQuoted } from '../../shell-quote.ts';
import { useHosts } from '../hypervisors/use-hosts.ts';
import { Command, CommandLine, counted, Dialog } from '../parts.tsx';
import { urlOf } from '../root.ts';
import { ConfirmStopped, HostField, needsForce } from './host-fields.tsx';
import { vmPath } from './path.ts';

/** How many refused VMs an error names. */
const MAX_NAMED = 3;

interface MoveProps {
  readonly client: Client;
  readonly onClose: () => void;
}

/** Assigns a VM to another hypervisor. */
export function MoveVm({
  client,
  vm,
  vrf,
  onClose,
}: MoveProps & { readonly vm: Vm; readonly vrf: string | undefined }) {
  const [from] = useState(vm.host); // the service refuses the move if the VM has left meanwhile
  const [host, setHost] = useState('');
  const place = { hosts: useHosts(client), from };
  const force = host !== '' && needsForce(place, host);
  const body = { host, ...(from !== null && { from }), ...(force && { force }) };
  return (
    <Dialog
      title={`Move ${vm.hostname ?? vm.vm_id}`}
      action="Move"
      isReady={host !== ''}
      onClose={onClose}
      onSubmit={() => client.vms.move(vm.vm_id, body, { vrf })}
    >
      <p>
        The VM keeps its addresses. ippool does not move the guest itself: start it on the new hypervisor afterwards.
      </p>
      <HostField {...place} label="New hypervisor" value={host} onInput={setHost} />
      {force && <ConfirmStopped from={from} />}
      <Command method="POST" path={vmPath(vm.vm_id, vrf, '/move')} body={body} />
    </Dialog>
  );
}

/** Assigns all VMs of a dead hypervisor to another one. */
export function MoveAllVms({ client, name: from, onClose }: MoveProps & { readonly name: string }) {
  const [host, setHost] = useState('');
  const hosts = useHosts(client);
  const move = async () => {
    const { moved, refused } = await client.vms.moveAll({ from, host });
    if (refused.length === 0) return;
    const reasons = refused.slice(0, MAX_NAMED).map(({ vm_id, error }) => `${vm_id}: ${error.message}.`);
    throw new Error(`${counted(moved.length, 'VM')} moved, ${refused.length} refused. ${reasons.join(' ')}`);
  };
  return (
    <Dialog title={`Move all VMs of ${from}`} action="Move" onClose={onClose} onSubmit={move}>
      <p>
        The VMs keep their addresses. ippool does not move the guests themselves: start them on the new hypervisor
        afterwards.
      </p>
      <HostField hosts={hosts} from={from} label="New hypervisor" value={host} onInput={setHost} />
      <CommandLine
        text={`ippool vm move --from ${shellQuoted(from)} --to ${shellQuoted(host)} --server ${shellQuoted(urlOf(''))}`}
      />
    </Dialog>
  );
}
