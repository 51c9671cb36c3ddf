import { useState } from 'preact/hooks';
import type { BulkItem, Client } from '../../client/client.ts';
import { plural } from '../../base/plural.ts';
import { useLoaded } from '../live.ts';
import { CurlCommand, Dialog, ErrorMessage, Field } from '../parts.tsx';
import { useSettled } from './dry-run.tsx';

/** The maximum number of networks that the network field suggests. */
const SUGGESTIONS = 10;

/** The dialog that allocates addresses for one or more VMs, with a preview of the result. */
export function Allocate({ client, onClose }: { readonly client: Client; readonly onClose: () => void }) {
  const [network, setNetwork] = useState('');
  const [vms, setVms] = useState('');
  const [ip, setIp] = useState('');
  const [hours, setHours] = useState('');
  const names = vms.split(/[\s,]+/).filter((name) => name !== '');
  const requests = names.map((vm_id): BulkItem => {
    return {
      network: network.trim(),
      vm_id,
      ...(ip.trim() !== '' && { ip: ip.trim() }),
      ...(hours.trim() !== '' && { ttl_hours: Number(hours) }),
    };
  });
  const [only] = requests;
  const body = requests.length === 1 && only ? only : { requests, atomic: true };
  const path = `/api/v1/allocations${requests.length === 1 ? '' : '/bulk'}`;
  const allocate = () =>
    requests.length === 1 && only
      ? client.allocations.create(only)
      : client.allocations.bulk({ requests, atomic: true });
  return (
    <Dialog title="Allocate addresses" action="Allocate" onClose={onClose} onSubmit={allocate}>
      <NetworkField client={client} value={network} onInput={setNetwork} />
      <label class="field">
        <span>VMs, one per line</span>
        <textarea
          rows={3}
          required
          spellcheck={false}
          placeholder="vm-4711"
          value={vms}
          onInput={({ currentTarget }) => setVms(currentTarget.value)}
        />
      </label>
      {requests.length <= 1 && <Field label="Address" value={ip} onInput={setIp} placeholder="any free one" />}
      <Field label="Lease in hours" value={hours} onInput={setHours} placeholder="no end" />
      {network !== '' && requests.length > 0 && <Outcome client={client} requests={requests} />}
      <CurlCommand method="POST" path={path} body={body} />
    </Dialog>
  );
}

/** A text field for a network's ID, name, or CIDR, with suggestions. */
function NetworkField(props: {
  readonly client: Client;
  readonly value: string;
  readonly onInput: (text: string) => void;
}) {
  const { client, value, onInput } = props;
  const load = async () =>
    value.trim().length < 2 ? [] : (await client.search(value, { limit: SUGGESTIONS })).networks;
  const { value: found = [] } = useLoaded(undefined, load, [client, value]);
  return (
    <label class="field">
      <span>Network</span>
      <input
        type="text"
        list="networks"
        required
        autocomplete="off"
        spellcheck={false}
        placeholder="web or 10.1.0.0/24"
        value={value}
        onInput={({ currentTarget }) => onInput(currentTarget.value)}
      />
      <datalist id="networks">
        {found
          .filter(({ kind }) => kind === 'network')
          .map(({ id, cidr, name }) => (
            <option key={id} value={cidr}>
              {name}
            </option>
          ))}
      </datalist>
    </label>
  );
}

/** Shows the result of a dry run, which is sent when the user pauses typing. */
function Outcome({ client, requests }: { readonly client: Client; readonly requests: readonly BulkItem[] }) {
  const asked = useSettled(JSON.stringify(requests), '[]');
  const allocations = JSON.parse(asked) as readonly BulkItem[];
  const load = async () => (allocations.length === 0 ? undefined : client.import({ allocations }, { dryRun: true }));
  const { value, error } = useLoaded(undefined, load, [client, asked]);
  if (error !== undefined) return <ErrorMessage error={error} />;
  if (!value) return null;
  const { allocations: added, unchanged, refused } = value;
  if (refused.length > 0) {
    return (
      <ul class="problem">
        {refused.map((row) => (
          <li key={row.index}>
            {allocations[row.index]?.vm_id}: {row.error}
          </li>
        ))}
      </ul>
    );
  }
  return (
    <p class="outcome" role="status">
      {plural(added, 'new address', 'new addresses')}
      {unchanged > 0 && `; ${plural(unchanged, 'VM has', 'VMs have')} one already`}
    </p>
  );
}
