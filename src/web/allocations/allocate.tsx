import { useState } from 'preact/hooks';
import { ApiError, type BulkItem, type Client, type Network } from '../../client/client.ts';
import { formatAddress } from '../../net/address.ts';
import { parseRange } from '../../net/range.ts';
import { plural } from '../../base/plural.ts';
import { useLoaded } from '../live.ts';
import { CurlCommand, Dialog, ErrorMessage, Field } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { normalizeRange } from './addresses.ts';
import { useSettled } from './dry-run.tsx';

/** The maximum number of networks that the network field suggests. */
const SUGGESTIONS = 10;

interface AllocateProps {
  readonly client: Client;
  /** Without it, the user chooses a network. */
  readonly network?: Network;
  /** The address, range, or CIDR that the user has selected. */
  readonly range?: string;
  readonly onClose: () => void;
}

/** The dialog that allocates addresses for a device, a VM, or several VMs, with a preview of the result. */
export function Allocate({ client, network, range: selected = '', onClose }: AllocateProps) {
  const [typedNetwork, setNetwork] = useState('');
  const [addresses, setAddresses] = useState(selected);
  const [name, setName] = useState('');
  const [description, setDescription] = useState('');
  const [vms, setVms] = useState('');
  const [mac, setMac] = useState('');
  const [hours, setHours] = useState('');
  const ids = vms.split(/[\s,]+/).filter((id) => id !== '');
  const range = normalizeRange(addresses);
  const shared = {
    network: network?.id ?? typedNetwork.trim(),
    ...(range !== '' && addressesOf(range)),
    ...(name.trim() !== '' && { hostname: name.trim() }),
    ...(description.trim() !== '' && { description: description.trim() }),
    ...(mac.trim() !== '' && { mac: mac.trim() }),
    ...(hours.trim() !== '' && { ttl_hours: Number(hours) }),
  };
  const requests: BulkItem[] = ids.length === 0 ? [shared] : ids.map((vm_id) => ({ ...shared, vm_id }));
  const only = requests.length === 1 ? requests[0] : undefined;
  const isAmbiguous = !only && (range !== '' || name.trim() !== '' || !/^(?:auto)?$/.test(mac.trim()));
  const allocate = async () => {
    if (!only) return client.allocations.bulk({ requests, atomic: true });
    const { ip } = await client.allocations.create(only);
    // Filter the network's list by the address that ippool has chosen, because it may be far down the list.
    if (network && range === '') location.hash = linkTo('networks', network.id, { text: ip });
    return undefined;
  };
  return (
    <Dialog title="Allocate addresses" action="Allocate" isReady={!isAmbiguous} onClose={onClose} onSubmit={allocate}>
      {!network && <NetworkField client={client} value={typedNetwork} onInput={setNetwork} />}
      <Field name="ip" label="Addresses" value={addresses} onInput={setAddresses} placeholder="the next free address" />
      <Field name="hostname" label="Name" value={name} onInput={setName} placeholder="printer or web-1" />
      <Field name="description" label="Description" value={description} onInput={setDescription} />
      <label class="field">
        <span>VM (optional)</span>
        <textarea
          name="vm_id"
          rows={2}
          spellcheck={false}
          placeholder="its ID, or several IDs, one on each line"
          value={vms}
          onInput={({ currentTarget }) => setVms(currentTarget.value)}
        />
      </label>
      <Field name="mac" label="MAC" value={mac} onInput={setMac} placeholder="52:54:00:12:34:56, or auto" />
      <Field name="ttl_hours" label="Lease in hours" value={hours} onInput={setHours} placeholder="no end" />
      {isAmbiguous ? (
        <p class="problem" role="alert">
          Several VMs cannot share an address, a name, or a MAC. Clear those fields, or enter one VM.
        </p>
      ) : (
        shared.network !== '' && <Outcome client={client} requests={requests} />
      )}
      <CurlCommand
        method="POST"
        path={only ? '/api/v1/allocations' : '/api/v1/allocations/bulk'}
        body={only ?? { requests, atomic: true }}
      />
    </Dialog>
  );
}

/** Converts a range to the fields of a request. An invalid text is sent unchanged, so that the service reports the mistake. */
function addressesOf(text: string): { readonly ip: string; readonly end_ip?: string } {
  const range = parseRange(text);
  if (!range || range.first === range.last) return { ip: text.trim() };
  const [ip, end_ip] = [range.first, range.last].map((address) => formatAddress(range.family, address));
  return { ip: ip ?? text, ...(end_ip !== undefined && { end_ip }) };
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

/** Shows the result of a dry run, which is sent when the user pauses typing. It is the dry run of an import, which not every role may make. */
function Outcome({ client, requests }: { readonly client: Client; readonly requests: readonly BulkItem[] }) {
  const asked = useSettled(JSON.stringify(requests), '[]');
  const allocations = JSON.parse(asked) as readonly BulkItem[];
  const load = async () => (allocations.length === 0 ? undefined : client.import({ allocations }, { dryRun: true }));
  const { value, error } = useLoaded(undefined, load, [client, asked]);
  if (error instanceof ApiError && error.code === 'forbidden') return null;
  if (error !== undefined) return <ErrorMessage error={error} />;
  if (!value) return null;
  const { allocations: added, changed, unchanged, refused } = value;
  const existing = changed + unchanged;
  if (refused.length > 0) {
    return (
      <ul class="problem">
        {refused.map((row) => (
          <li key={row.index}>
            {allocations.length > 1 && `${allocations[row.index]?.vm_id ?? ''}: `}
            {row.error}
          </li>
        ))}
      </ul>
    );
  }
  if (existing > 0 && allocations[0]?.ip !== undefined)
    return <p class="problem">This address is already allocated.</p>;
  return (
    <p class="outcome" role="status">
      {plural(added, 'new address', 'new addresses')}
      {existing > 0 && `; ${plural(existing, 'VM has', 'VMs have')} one already`}
    </p>
  );
}
