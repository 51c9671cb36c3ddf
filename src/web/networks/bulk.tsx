import { useState } from 'preact/hooks';
import type { Client, ListedNetwork, NetworkChange } from '../../client/client.ts';
import { TIERS } from '../../api/metadata/metadata-fields.ts';
import { changeInTurn } from '../in-turn.ts';
import { CurlCommand, Dialog, Field } from '../parts.tsx';
import { useLabelChange } from '../settings/label-change.tsx';
import { NetworkName } from './names.tsx';

interface BulkProps {
  readonly client: Client;
  readonly networks: readonly ListedNetwork[];
  readonly onClose: () => void;
}

const TEXTS = [
  ['account', 'Account', 'aws:123456789012'],
  ['environment', 'Environment', 'production'],
  ['region', 'Region', 'eu-west-1'],
  ['site', 'Site', 'ams1'],
  ['platform', 'Platform', 'kvm'],
  ['purpose', 'Purpose', 'customer'],
  ['role', 'Role', 'vms'],
  ['owner', 'Owner', 'team-web'],
] as const;
const STATUSES = ['planned', 'active', 'reserved', 'blocked', 'deprecated'] as const;

const countOf = (networks: readonly ListedNetwork[]) =>
  networks.length === 1 ? (networks[0]?.cidr ?? '') : `${networks.length} networks`;

/** Adds a network's CIDR to the error of its request. */
function naming<T>({ cidr }: ListedNetwork, request: Promise<T>): Promise<T> {
  return request.catch((error: unknown) => {
    if (error instanceof Error) error.message = `${cidr}: ${error.message}`;
    throw error;
  });
}

async function previewAll(client: Client, networks: readonly ListedNetwork[], change: NetworkChange) {
  for (const each of networks) await naming(each, client.networks.update(each.id, { ...change, dry_run: true }));
}

function updateAll(client: Client, networks: readonly ListedNetwork[], change: NetworkChange) {
  return changeInTurn(networks, (each) => naming(each, client.networks.update(each.id, change)));
}

/** Lists the selected networks, because a search or a collapsed container may hide some of their rows. */
function NetworkNames({ networks }: Pick<BulkProps, 'networks'>) {
  return (
    <ul class="changes preview">
      {networks.map(({ id, cidr, name, vlan }) => (
        <li key={id}>
          <NetworkName network={{ cidr, name, vlan }} />
        </li>
      ))}
    </ul>
  );
}

/** Changes the same fields of several networks; those that are left empty stay as they are. */
export function BulkEdit({ client, networks, onClose }: BulkProps) {
  const [change, setChange] = useState<Readonly<Record<string, string>>>({});
  const set = (field: string) => (value: string) => setChange({ ...change, [field]: value });
  const [labelChange, labelFields] = useLabelChange(networks);

  const filled = Object.fromEntries(Object.entries(change).filter(([, value]) => value.trim() !== '')) as NetworkChange;
  const body = { ...filled, ...(labelChange && { label_changes: labelChange }) };

  return (
    <Dialog
      title={`Edit ${countOf(networks)}`}
      action="Save"
      onClose={onClose}
      input={JSON.stringify(body)}
      dryRun={(previewer) => previewAll(previewer, networks, body)}
      onSubmit={() => updateAll(client, networks, body)}
    >
      <NetworkNames networks={networks} />
      <p class="hint">Fields that stay empty do not change.</p>
      <div class="pairs">
        <Choice label="Status" options={STATUSES} value={change.status} onChange={set('status')} />
        <Choice label="Tier" options={TIERS} value={change.tier} onChange={set('tier')} />
        {TEXTS.map(([field, label, example]) => (
          <Field key={field} label={label} value={change[field] ?? ''} onInput={set(field)} placeholder={example} />
        ))}
      </div>
      {labelFields}
      <CurlCommand method="PATCH" path={`/api/v1/networks/${networks[0]?.id ?? ''}`} body={body} />
    </Dialog>
  );
}

interface ChoiceProps {
  readonly label: string;
  readonly options: readonly string[];
  readonly value: string | undefined;
  readonly onChange: (value: string) => void;
}

function Choice({ label, options, value = '', onChange }: ChoiceProps) {
  return (
    <label class="field">
      <span>{label}</span>
      <select value={value} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
        <option value="">unchanged</option>
        {options.map((option) => (
          <option key={option}>{option}</option>
        ))}
      </select>
    </label>
  );
}

/** The dialog that drains networks, so that they provide no new addresses. */
export function Drain({ client, networks, onClose }: BulkProps) {
  const body = { status: 'deprecated' as const };
  return (
    <Dialog
      title={`Drain ${countOf(networks)}?`}
      action="Drain"
      onClose={onClose}
      dryRun={(previewer) => previewAll(previewer, networks, body)}
      onSubmit={() => updateAll(client, networks, body)}
    >
      <p>Existing allocations stay, and leases are still renewed. No new addresses are allocated.</p>
      <NetworkNames networks={networks} />
      <CurlCommand method="PATCH" path={`/api/v1/networks/${networks[0]?.id ?? ''}`} body={body} />
    </Dialog>
  );
}

export function Delete({ client, networks, onClose, onDone }: BulkProps & { readonly onDone: () => void }) {
  const [deleted] = useState(new Set<string>()); // lets a retry continue where the last attempt failed
  const remove = async (network: ListedNetwork) => {
    if (!deleted.has(network.id)) await naming(network, client.networks.remove(network.id));
    deleted.add(network.id);
  };
  return (
    <Dialog
      title={`Delete ${countOf(networks)}?`}
      action="Delete"
      isDangerous
      onClose={onClose}
      onSubmit={() => changeInTurn(networks, remove).then(onDone)}
    >
      <p>What is in a container stays. A network with allocations is not deleted: drain it first.</p>
      <NetworkNames networks={networks} />
      <CurlCommand method="DELETE" path={`/api/v1/networks/${networks[0]?.id ?? ''}`} />
    </Dialog>
  );
}
