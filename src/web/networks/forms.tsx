import type { Client, Network } from '../../client/client.ts';
import { fullTitleOf } from '../../api/wording/network-title.ts';
import { CurlCommand, Dialog } from '../parts.tsx';
import { ProposingForm } from '../proposals/proposing-form.tsx';
import { linkTo } from '../route.ts';
import { useNetworkFields } from '../settings/network-fields.tsx';
import type { Texts } from '../settings/setting.ts';

export function AddNetwork({
  client,
  suggested,
  onClose,
}: Omit<FormProps, 'network'> & { readonly suggested?: Texts }) {
  const [request, fields] = useNetworkFields(client, undefined, suggested);
  const body = { cidr: '', ...request };
  return (
    <ProposingForm
      title="Add a network"
      action="Add"
      method="POST"
      path="/api/v1/networks"
      body={body}
      dryRun={({ networks }) => networks.add({ ...body, dry_run: true })}
      send={async (network) => [await client.networks.add(network)]}
      onClose={onClose}
    >
      {fields}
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
    <Dialog title={`Delete ${fullTitleOf(network)}?`} action="Delete" isDangerous onClose={onClose} onSubmit={remove}>
      <p>
        {network.kind === 'container'
          ? 'What is in the container stays.'
          : 'A network with allocations is not deleted: drain it first.'}
      </p>
      <CurlCommand method="DELETE" path={`/api/v1/networks/${network.id}`} />
    </Dialog>
  );
}
