import { useState } from 'preact/hooks';
import type { Client, ListedNetwork, Reshaped } from '../../client/client.ts';
import { fullTitleOf } from '../../api/wording/network-title.ts';
import { Check, counted, CurlCommand, Dialog, Dropdown, ErrorMessage, Field } from '../parts.tsx';
import { useLoaded } from '../live.ts';
import { ProposingForm } from '../proposals/proposing-form.tsx';
import { Blocks } from './blocks.tsx';
import { useSubnet } from './subnet-fields.tsx';

interface FormProps {
  readonly client: Client;
  readonly network: ListedNetwork;
  readonly onClose: () => void;
}

const GATEWAYS = { first: 'First address', last: 'Last address', none: 'No gateway' } as const;
type Gateway = keyof typeof GATEWAYS;

/** The prefix length of a CIDR. */
const lengthOf = (cidr: string) => Number(cidr.split('/')[1]);

interface LengthProps {
  readonly label: string;
  readonly cidr: string;
  /** The maximum number of bits by which the prefix length may exceed that of `cidr`. */
  readonly most: number;
  readonly value: number;
  readonly onChange: (length: number) => void;
}

function PrefixLength({ label, cidr, most, value, onChange }: LengthProps) {
  const first = lengthOf(cidr) + 1;
  const last = Math.min(cidr.includes(':') ? 128 : 32, lengthOf(cidr) + most);
  return (
    <label class="field">
      <span>{label}</span>
      <select value={value} onChange={({ currentTarget }) => onChange(Number(currentTarget.value))}>
        {Array.from({ length: last - first + 1 }, (_, index) => first + index).map((length) => (
          <option key={length} value={length}>
            /{length}
          </option>
        ))}
      </select>
    </label>
  );
}

/** Makes a network from free space of a container. */
export function Carve({ client, network: container, onClose }: FormProps) {
  const isSix = container.cidr.includes(':');
  const own = lengthOf(container.cidr);
  const [length, setLength] = useState(Math.max(own + 1, Math.min(isSix ? 64 : 24, own + 8)));
  const [name, setName] = useState('');
  const [cidr, setCidr] = useState('');
  const [isContainer, setContainer] = useState(false);
  const [chosenGateway, setGateway] = useState<Gateway>();
  // A network of one or two addresses gets no gateway by default, because it has no address to spare.
  const gateway = chosenGateway ?? (length < (isSix ? 127 : 31) ? 'first' : 'none');
  const [subnet, subnetFields] = useSubnet(client);

  const body = {
    ...(cidr === '' ? { prefix_length: length } : { cidr }),
    ...(name.trim() === '' ? {} : { name: name.trim() }),
    ...(isContainer ? { kind: 'container' as const } : { gateway, ...subnet }),
  };
  const choose = (next: number) => {
    setLength(next);
    setCidr('');
  };

  return (
    <ProposingForm
      title={`Carve from ${fullTitleOf(container)}`}
      action="Carve"
      onClose={onClose}
      method="POST"
      path={`/api/v1/networks/${container.id}/children`}
      body={body}
      send={(request) => client.networks.carve(container.id, request)}
    >
      <PrefixLength label="Size" cidr={container.cidr} most={isSix ? 64 : 16} value={length} onChange={choose} />
      <Blocks client={client} container={container.id} prefixLength={length} chosen={cidr} onChoose={setCidr} />
      <Field label="Name" value={name} onInput={setName} placeholder="web" />
      {!isContainer && (
        <Dropdown<Gateway> name="gateway" label="Gateway" value={gateway} options={GATEWAYS} onChange={setGateway} />
      )}
      <Check
        label="Container"
        hint="Holds other networks, and provides no addresses itself."
        isChecked={isContainer}
        onChange={setContainer}
      />
      {!isContainer && subnetFields}
    </ProposingForm>
  );
}

/** The dialog that splits a network into smaller ones, with a preview of the result. */
export function Split({ client, network, onClose, onDone }: FormProps & { readonly onDone: () => void }) {
  const [length, setLength] = useState(lengthOf(network.cidr) + 1);
  // The empty choice sends no gateway, so that all parts share the network's on-link gateway.
  const [choice, choose] = useState<Gateway | ''>(network.gateway ? (network.gateway_on_link ? '' : 'first') : 'none');
  const body = { prefix_length: length, ...(choice !== '' && { gateway: choice }) };
  const dryRun = ({ networks }: Client) => networks.split(network.id, { ...body, dry_run: true });
  const preview = useLoaded<Reshaped>(undefined, () => dryRun(client), [client, network.id, length, choice]);

  return (
    <Dialog
      title={`Split ${fullTitleOf(network)}`}
      action="Split"
      input={JSON.stringify(body)}
      dryRun={dryRun}
      onClose={onClose}
      onSubmit={() => client.networks.split(network.id, body).then(onDone)}
    >
      <PrefixLength label="Size of each part" cidr={network.cidr} most={8} value={length} onChange={setLength} />
      {network.subnet_length === undefined && (
        <Dropdown<string>
          name="gateway"
          label="Gateway of each part that has none"
          value={choice}
          options={{ ...(network.gateway && network.gateway_on_link && { '': network.gateway }), ...GATEWAYS }}
          onChange={(next) => choose(next as typeof choice)}
        />
      )}
      <ErrorMessage error={preview.error} />
      {preview.error === undefined && (
        <ul class="changes preview">
          {preview.value?.after.map(({ cidr, gateway, allocations }) => (
            <li key={cidr}>
              <span class="address">{cidr}</span>{' '}
              <small>
                {gateway === null ? 'no gateway' : `gateway ${gateway}`}, {counted(allocations, 'allocation')}
              </small>
            </li>
          ))}
        </ul>
      )}
      <CurlCommand method="POST" path={`/api/v1/networks/${network.id}/split`} body={body} />
    </Dialog>
  );
}
