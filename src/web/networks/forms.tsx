import { useState } from 'preact/hooks';
import type { Client, Network } from '../../client/client.ts';
import { Command, Dialog, Field } from '../parts.tsx';
import { ProposingForm } from '../proposals/proposing-form.tsx';
import { linkTo } from '../route.ts';
import { useSubnet } from './subnet-fields.tsx';

export function AddNetwork({ client, onClose }: { readonly client: Client; readonly onClose: () => void }) {
  const [cidr, setCidr] = useState('');
  const [name, setName] = useState('');
  const [vrf, setVrf] = useState('');
  const [isContainer, setContainer] = useState(false);
  const [subnet, subnetFields] = useSubnet(client);
  const body = {
    cidr: cidr.trim(),
    ...(name === '' ? {} : { name }),
    ...(vrf === '' ? {} : { vrf }),
    ...(isContainer ? { kind: 'container' as const } : subnet),
  };
  return (
    <ProposingForm
      title="Add a network"
      action="Add"
      method="POST"
      path="/api/v1/networks"
      body={body}
      send={async (request) => [await client.networks.add(request)]}
      onClose={onClose}
    >
      <Field label="CIDR" value={cidr} onInput={setCidr} placeholder="10.1.0.0/16 or fd00:1::/64" isRequired />
      <div class="pairs">
        <Field label="Name" value={name} onInput={setName} placeholder="web" />
        <Field label="VRF" value={vrf} onInput={setVrf} placeholder="default" />
      </div>
      <label class="check">
        <input
          type="checkbox"
          checked={isContainer}
          onChange={({ currentTarget }) => setContainer(currentTarget.checked)}
        />
        A container, which gives networks and no addresses
      </label>
      {!isContainer && subnetFields}
    </ProposingForm>
  );
}

export interface FormProps {
  readonly client: Client;
  readonly network: Network;
  readonly onClose: () => void;
}

export function DeleteNetwork({ client, network, onClose }: FormProps) {
  const remove = async () => {
    await client.networks.remove(network.id);
    location.hash = linkTo('networks');
  };
  return (
    <Dialog title={`Delete ${network.cidr}?`} action="Delete" isDangerous onClose={onClose} onSubmit={remove}>
      <p>
        {network.kind === 'container'
          ? 'What is in the container stays.'
          : 'A network with allocations is not deleted: drain it first.'}
      </p>
      <Command method="DELETE" path={`/api/v1/networks/${network.id}`} />
    </Dialog>
  );
}
