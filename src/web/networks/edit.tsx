import { useRef, useState } from 'preact/hooks';
import {
  ApiError,
  type Client,
  type Network,
  type NetworkAllocation,
  type NetworkChange,
} from '../../client/client.ts';
import { fullTitleOf } from '../../api/wording/network-title.ts';
import { allocationNameOf } from '../allocations/name.tsx';
import { withSameOwner } from '../allocations/same-owner.ts';
import { Check } from '../parts.tsx';
import { ProposingForm } from '../proposals/proposing-form.tsx';
import { useNetworkFields } from '../settings/network-fields.tsx';
import { NETWORK_FORM_SETTINGS } from '../settings/network-settings.ts';
import { textsOf } from '../settings/setting.ts';
import type { FormProps } from './forms.tsx';

/** The allocation at the address that the user has entered as the gateway. */
interface Obstacle {
  /** The request that was refused. The user's confirmation holds only for that request. */
  readonly entry: string;
  readonly allocation: NetworkAllocation;
  readonly isRouter: boolean;
}

/** Changes the settings of a network or a container. */
export function EditNetwork({ client, network, onClose }: FormProps) {
  const [settings, fields] = useNetworkFields(client, network);
  const known = useRef(network);
  const [obstacle, setObstacle] = useState<Obstacle>();
  const entry = JSON.stringify(settings);
  const offer = obstacle?.entry === entry ? obstacle : undefined;
  const body = { ...settings, ...(offer?.isRouter && { router: offer.allocation.id }) };

  /** If the new gateway is allocated, offers to turn that allocation into a reservation. */
  const explain = async (error: unknown): Promise<never> => {
    const id = error instanceof ApiError && error.code === 'network_in_use' ? error.details.router : undefined;
    if (typeof id !== 'string') throw error;
    const allocation = await client.allocations.get(id);
    setObstacle({ entry, allocation, isRouter: false });
    throw new Error(
      `${allocation.ip} is allocated, so it cannot be the gateway. Confirm that it is the router and save again, or choose another gateway`,
    );
  };

  const isChanged = Object.keys(body).length > 0;
  const dryRun = async ({ networks }: Client) => {
    if (!isChanged) return;
    const current = await networks.get(network.id);
    const rivals = changesBetween(known.current, current, Object.keys(body));
    known.current = current;
    if (rivals.length > 0) {
      throw new Error(`Somebody else has changed ${rivals.join(', and ')}. Save again to replace that with your entry`);
    }

    if (offer?.isRouter) await withSameOwner(client, offer.allocation);
    await networks.update(network.id, { ...body, dry_run: true }).catch(explain);
  };

  const send = async (change: NetworkChange) =>
    isChanged ? [await client.networks.update(network.id, change).catch(explain)] : [];

  return (
    <ProposingForm
      title={`Edit ${fullTitleOf(network)}`}
      action="Save"
      method="PATCH"
      path={`/api/v1/networks/${network.id}`}
      body={body}
      dryRun={dryRun}
      send={send}
      note={
        offer && (
          <Check
            label={`${allocationNameOf(offer.allocation) || offer.allocation.ip} is the router`}
            hint="Its allocation is released, and a reservation keeps its name and description."
            isChecked={offer.isRouter}
            onChange={(isRouter) => setObstacle({ ...offer, isRouter })}
          />
        )
      }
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
  const old = textsOf(settings, before);
  const texts = textsOf(settings, after);
  const changes = settings.flatMap(({ name, label }) => {
    const text = texts[name] ?? '';
    return text === old[name] ? [] : `"${label}" to ${text === '' ? 'nothing' : text}`;
  });
  const hasOtherPools = names.includes('pools') && JSON.stringify(before.pools) !== JSON.stringify(after.pools);
  return hasOtherPools ? [...changes, 'the pools'] : changes;
}
