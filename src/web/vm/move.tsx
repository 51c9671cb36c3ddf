import { useState } from 'preact/hooks';
import type { Client, Vm } from '../../client/client.ts';
import { shellQuoted } from '../../base/shell-quote.ts';
import { useHosts } from '../hypervisors/use-hosts.ts';
import { withProgress } from '../in-turn.ts';
import { CommandLine, counted, CurlCommand, Dialog } from '../parts.tsx';
import { consoleUrlOf } from '../root.ts';
import { ConfirmRisks, HostField } from './host-fields.tsx';
import { needsForce, refuseUnconfirmed, risksOf } from './move-risks.ts';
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

  const risks = risksOf(place.hosts, { host: from, migrating_to: vm.migrating_to }, host);
  const force = needsForce(risks);
  const body = { host, ...(from !== null && { from }), ...(force && { force }) };
  const move = async () => {
    if (force) await refuseUnconfirmed(client, [await client.vms.get(vm.vm_id, { vrf })], host, risks);
    await client.vms.move(vm.vm_id, body, { vrf });
  };

  return (
    <Dialog
      title={`Move ${vm.hostname ?? vm.vm_id}`}
      action="Move"
      isReady={host !== ''}
      input={host}
      dryRun={({ vms }) => vms.move(vm.vm_id, body, { vrf, dry_run: true })}
      onClose={onClose}
      onSubmit={move}
    >
      <p>
        The VM keeps its addresses. ippool does not move the guest itself: start it on the new hypervisor afterwards.
      </p>
      <HostField {...place} label="New hypervisor" value={host} onInput={setHost} />
      <ConfirmRisks {...risks} />
      <CurlCommand method="POST" path={vmPath(vm.vm_id, vrf, '/move')} body={body} />
    </Dialog>
  );
}

/** Assigns all VMs of a dead hypervisor to another one. */
export function MoveAllVms({ client, name: from, onClose }: MoveProps & { readonly name: string }) {
  const [host, setHost] = useState('');
  const hosts = useHosts(client);
  // Moving a VM that may still be running must be confirmed on that VM's own page, not here.
  const risks = { ...risksOf(hosts, { host: from, migrating_to: null }, host), rivals: [] };
  const force = needsForce(risks);
  const body = { from, host, ...(force && { force }) };

  const checkRisks = async () => {
    if (force) await refuseUnconfirmed(client, client.vms.list({ host: from }), host, risks);
  };
  const move = async () => {
    await checkRisks();

    let moved = 0;
    const reasons: string[] = [];
    try {
      for await (const outcome of client.vms.moveEach(body)) {
        if ('error' in outcome) reasons.push(`${outcome.vm_id}: ${outcome.error.message}.`);
        else moved++;
      }
    } catch (error) {
      throw moved === 0 ? error : withProgress(error, `Moved so far: ${counted(moved, 'VM')}`);
    }

    if (reasons.length === 0) return;
    throw new Error(
      `${counted(moved, 'VM')} moved, ${reasons.length} refused. ${reasons.slice(0, MAX_NAMED).join(' ')}`,
    );
  };

  return (
    <Dialog
      title={`Move all VMs of ${from}`}
      action="Move"
      input={host}
      dryRun={({ vms }) => checkRisks().then(() => vms.moveAll(body, { dry_run: true }))}
      onClose={onClose}
      onSubmit={move}
    >
      <p>
        The VMs keep their addresses. ippool does not move the guests themselves: start them on the new hypervisor
        afterwards.
      </p>
      <HostField hosts={hosts} from={from} label="New hypervisor" value={host} onInput={setHost} />
      <ConfirmRisks {...risks} />
      <CommandLine
        text={`ippool vm move --from ${shellQuoted(from)} --to ${shellQuoted(host)}${force ? ' --force' : ''} --server ${shellQuoted(consoleUrlOf(''))}`}
      />
    </Dialog>
  );
}
