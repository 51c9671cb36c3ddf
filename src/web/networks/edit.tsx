import { useRef } from 'preact/hooks';
import type { Network, NetworkChange } from '../../client/client.ts';
import { ProposingForm } from '../proposals/proposing-form.tsx';
import { useNetworkFields } from '../settings/network-fields.tsx';
import { NETWORK_FORM_SETTINGS } from '../settings/network-settings.ts';
import { textsOf } from '../settings/setting.ts';
import type { FormProps } from './forms.tsx';

/** Changes the settings of a network or a container. */
export function EditNetwork({ client, network, onClose }: FormProps) {
  const [body, fields] = useNetworkFields(client, network);
  const known = useRef(network);
  const send = async (change: NetworkChange) => {
    if (Object.keys(change).length === 0) return [];
    const current = await client.networks.get(network.id);
    const rivals = changesBetween(known.current, current, Object.keys(change));
    known.current = current;
    if (rivals.length > 0)
      throw new Error(`Somebody else has changed ${rivals.join(', and ')}. Save again to replace that with your entry`);
    return [await client.networks.update(network.id, change)];
  };
  return (
    <ProposingForm
      title={`Edit ${network.cidr}`}
      action="Save"
      method="PATCH"
      path={`/api/v1/networks/${network.id}`}
      body={body}
      send={send}
      onClose={onClose}
    >
      {fields}
    </ProposingForm>
  );
}

/**
 * Describes which of the named settings differ between two versions of a network. This matters because a list is saved as a whole, so
 * saving would undo what others have added to it.
 */
function changesBetween(before: Network, after: Network, names: readonly string[]): string[] {
  const settings = NETWORK_FORM_SETTINGS.filter(({ name }) => names.includes(name));
  const [old, texts] = [textsOf(settings, before), textsOf(settings, after)];
  const changes = settings.flatMap(({ name, label }) => {
    const text = texts[name] ?? '';
    return text === old[name] ? [] : `"${label}" to ${text === '' ? 'nothing' : text}`;
  });
  const hasOtherPools = names.includes('pools') && JSON.stringify(before.pools) !== JSON.stringify(after.pools);
  return hasOtherPools ? [...changes, 'the pools'] : changes;
}
