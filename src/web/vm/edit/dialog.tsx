import { useState } from 'preact/hooks';
import type { Client, Vm } from '../../../client/client.ts';
import { dnsName } from '../../../base/net/host-name.ts';
import { useHosts } from '../../hypervisors/use-hosts.ts';
import { useLoaded } from '../../live.ts';
import { renamingHintOf } from '../../allocations/name.tsx';
import { CurlCommand, Dialog, ErrorMessage, Field, STAY_OPEN } from '../../parts.tsx';
import { linkTo } from '../../route.ts';
import { ConfirmRisks, HostField } from '../host-fields.tsx';
import { needsForce, NO_RISKS, refuseUnconfirmed, risksOf } from '../move-risks.ts';
import { refuseAmbiguous, refuseUnannounced } from './checks.ts';
import {
  currentIn,
  draftOf,
  isDeclarable,
  newNic,
  type NicDraft,
  removedIn,
  replacedIn,
  vmAddressesOf,
  type VmDraft,
  withPairedRows,
} from './draft.ts';
import { NicFields } from './nic-fields.tsx';
import { editRequestOf } from './request.ts';

/** The maximum number of networks in the drop-down list. If there are more, the user types the network instead. */
const MAX_CHOICES = 200;

interface VmDialogProps {
  readonly client: Client;
  /** The VM to edit. It is absent when a VM is being added. */
  readonly vm?: Vm;
  readonly vrf?: string | undefined;
  readonly onClose: () => void;
}

/** Adds or edits a VM. */
export function VmDialog({ client, vm: latest, vrf, onClose }: VmDialogProps) {
  const [vm] = useState(latest); // keeps the VM as it was when the dialog opened, while the page reloads it
  const [draft, setDraft] = useState(() => draftOf(vm));
  const change = (part: Partial<VmDraft>) => setDraft({ ...draft, ...part });

  const place = { hosts: useHosts(client), from: vm?.host ?? null };
  const { value: page, error } = useLoaded(undefined, () => client.networks.page({ vrf, limit: MAX_CHOICES }), [
    client,
  ]);
  const networks = page?.rows.filter(({ kind, status }) => kind === 'network' && status === 'active') ?? [];
  const risks = vm && draft.host !== vm.host ? risksOf(place.hosts, vm, draft.host) : NO_RISKS;
  const force = needsForce(risks);
  const request = editRequestOf({ vm, vrf, draft, force });
  const canDeclare = !vm || isDeclarable(vm);

  // The host name follows the ID until the user types another.
  const changeId = (id: string) =>
    change({ id, ...(draft.hostname === hostnameOf(draft.id) && { hostname: hostnameOf(id) }) });
  const changeNic = (old: NicDraft, next: NicDraft) => {
    const nics = draft.nics.map((nic) =>
      nic === old ? withPairedRows(next) : { ...nic, isPrimary: nic.isPrimary && !next.isPrimary },
    );
    change({ nics: nics.filter(({ addresses }) => addresses.length > 0) });
  };

  const check = async (previewer: Client) => {
    if (!request) return;
    refuseAmbiguous(vm, draft);
    const { released } = await request.send(previewer, { dry_run: true });
    refuseUnannounced(vm, draft, released);
    if (vm && force) await refuseUnconfirmed(client, [vm], draft.host, risks);
  };

  const save = async () => {
    await request?.send(client);
    if (vm) return undefined;
    onClose(); // must come first, because closing changes the list's URL
    location.hash = linkTo('vms', draft.id);
    return STAY_OPEN;
  };

  return (
    <Dialog
      title={vm ? `Edit ${vm.hostname ?? vm.vm_id}` : 'Add a VM'}
      action={vm ? 'Save' : 'Add'}
      input={JSON.stringify(request ?? null)}
      dryRun={check}
      onClose={onClose}
      onSubmit={save}
      note={vm && <Consequences vm={vm} draft={draft} />}
    >
      <div class="vm-fields">
        <div class="pairs">
          <Field
            name="vm_id"
            label="ID"
            value={draft.id}
            onInput={(text) => changeId(text.trim())}
            placeholder="web1"
            isRequired={!vm}
            isReadOnly={vm !== undefined}
          />
          <Field
            name="hostname"
            label="Host name"
            value={draft.hostname}
            onInput={(hostname) => change({ hostname })}
            hint={vm && renamingHintOf(vm.host, vm.hostname, draft.hostname)}
          />
          <HostField {...place} label="Hypervisor" value={draft.host} onInput={(host) => change({ host })} />
          <Field
            name="description"
            label="Description"
            value={draft.description}
            onInput={(description) => change({ description })}
          />
        </div>
        <ConfirmRisks {...risks} />
        <ErrorMessage error={error} />
        {draft.nics.map((nic, position) => (
          <NicFields
            key={position}
            nic={nic}
            position={position}
            networks={page?.next === undefined ? networks : undefined}
            canDeclare={canDeclare}
            isOnly={draft.nics.length === 1}
            onChange={(next) => changeNic(nic, next)}
          />
        ))}
        {canDeclare && (
          <button
            type="button"
            onClick={() => change({ nics: [...draft.nics, newNic([...draft.nics, ...(vm?.nics ?? [])])] })}
          >
            Add a NIC
          </button>
        )}
        <div class="folds">
          <details class="folded">
            <summary>
              More DNS names <small>aliases, PTR name</small>
            </summary>
            <div class="pairs">
              <Field
                name="aliases"
                label="Aliases"
                value={draft.aliases}
                onInput={(aliases) => change({ aliases })}
                placeholder="www, shop"
                hint="In the domain of the network."
              />
              <Field
                name="ptr"
                label="PTR name"
                value={draft.ptr}
                onInput={(ptr) => change({ ptr })}
                placeholder="mail.example.org"
                hint="For reverse lookups in the site's DNS."
              />
            </div>
          </details>
        </div>
        {vm && <OtherAddresses vm={vm} />}
      </div>
      {request && <CurlCommand {...request} />}
    </Dialog>
  );
}

const hostnameOf = (id: string) => (dnsName(id) === undefined ? '' : id);

function OtherAddresses({ vm }: { readonly vm: Vm }) {
  const shown = currentIn(draftOf(vm));
  const ips = vmAddressesOf(vm).flatMap((each) => (shown.includes(each) ? [] : each.ip));
  return ips.length === 0 ? null : (
    <p class="hint">The VM also keeps what was allocated separately: {ips.join(', ')}.</p>
  );
}

/** The addresses that the VM will lose. */
function Consequences({ vm, draft }: { readonly vm: Vm; readonly draft: VmDraft }) {
  const groups = [
    [
      'outcome',
      replacedIn(draft),
      'will be replaced. No other VM gets it until the agent confirms that the guest has given it up; without an agent, until you end its reservation.',
    ],
    ['caution', removedIn(draft, vm), 'will be released. Make sure that the guest has stopped using it.'],
  ] as const;
  return (
    <>
      {groups.flatMap(([look, addresses, text]) =>
        addresses.map(({ allocation_id, ip }) => (
          <p key={allocation_id} class={look}>
            {ip} {text}
          </p>
        )),
      )}
    </>
  );
}
