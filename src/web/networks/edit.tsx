import { ProposingForm } from '../proposals/proposing-form.tsx';
import { useNetworkFields } from '../settings/network-fields.tsx';
import type { FormProps } from './forms.tsx';

/** Changes the settings of a network or a container. */
export function EditNetwork({ client, network, onClose }: FormProps) {
  const [body, fields] = useNetworkFields(client, network);
  return (
    <ProposingForm
      title={`Edit ${network.cidr}`}
      action="Save"
      method="PATCH"
      path={`/api/v1/networks/${network.id}`}
      body={body}
      send={async (change) =>
        Object.keys(change).length === 0 ? [] : [await client.networks.update(network.id, change)]
      }
      onClose={onClose}
    >
      {fields}
    </ProposingForm>
  );
}
