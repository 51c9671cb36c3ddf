import { useState } from 'preact/hooks';
import type { Realization } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import type { FormProps } from '../networks/forms.tsx';
import { SubnetFields, type SubnetRequest } from '../networks/subnet-fields.tsx';
import { CurlCommand, Dialog, Pending } from '../parts.tsx';
import { Confirmations } from '../proposals/confirmation.tsx';
import { ProposingForm, ReasonField, reasonFieldOf } from '../proposals/proposing-form.tsx';
import { linkTo } from '../route.ts';

/** The CSS class of each state, and the words that describe the subnet in that state. */
const STATES: Readonly<Record<Realization['state'], readonly [look: string, text: string]>> = {
  creating: ['warning', 'is to be created'],
  creation_failed: ['error', 'has not been created'],
  realized: ['applied', 'exists'],
  deleting: ['warning', 'is to be deleted'],
  deletion_failed: ['error', 'has not been deleted'],
};

/** For each state, the label of the button that retries the subnet's creation or cancels its deletion. */
const REMEDIES: Readonly<Partial<Record<Realization['state'], string>>> = {
  creation_failed: 'Try again',
  deleting: 'Keep it',
  deletion_failed: 'Keep it',
};

interface StateProps {
  readonly realization: Realization;
  /** Opens a dialog. It is undefined if the user's role permits no changes. */
  readonly onOpen: ((form: 'realize' | 'letGo') => void) | undefined;
}

/** Shows the state of a network's subnet at its provider, and the problem if there is one. */
export function RealizationBadge({ realization, onOpen }: StateProps) {
  const { state, provider, account, region, subnet, range_of, proposal, problem } = realization;
  const [look, text] = STATES[state];
  const remedy = REMEDIES[state];
  return (
    <>
      <p class="realization">
        <small class={`tag status ${look}`}>{state.replace('_', ' ')}</small>
        <span class="text">
          Its {range_of === null ? 'subnet' : 'range of the subnet'} {subnet !== null && <code>{subnet}</code>} {text}{' '}
          at {provider}, in {[account, region].filter((part) => part !== '').join(', ')}.
        </span>
        {proposal !== null && <a href={linkTo('proposals', proposal)}>Show the proposal</a>}
        {onOpen && remedy !== undefined && <button onClick={() => onOpen('realize')}>{remedy}</button>}
        {onOpen && (
          <button class="danger" onClick={() => onOpen('letGo')}>
            Detach the subnet
          </button>
        )}
      </p>
      {problem !== null && <p class="problem">{problem}</p>}
    </>
  );
}

/** The dialog that proposes a subnet for an existing network, retries a failed creation, or cancels a deletion. */
export function Realize({ client, network: { id, cidr, account, region, realization }, onClose }: FormProps) {
  const [body, setBody] = useState<NonNullable<SubnetRequest>>({
    realize: true,
    ...(realization && { provider: realization.provider }),
    ...(account !== undefined && { account }),
    ...(region !== undefined && { region }),
  });
  return (
    <ProposingForm
      title={`The subnet of ${cidr}`}
      action="Save"
      method="PATCH"
      path={`/api/v1/networks/${id}`}
      body={body}
      send={async (request) => [await client.networks.update(id, request)]}
      onClose={onClose}
    >
      <SubnetFields client={client} value={body} onChange={setBody} />
    </ProposingForm>
  );
}

export function LetGo({ client, network: { id, cidr }, onClose }: FormProps) {
  const body = { realize: false };
  return (
    <Dialog
      title={`Detach the subnet of ${cidr}?`}
      action="Detach"
      isDangerous
      onClose={onClose}
      onSubmit={() => client.networks.update(id, body)}
    >
      <p>Nothing changes at the provider, and the network stays. A proposal for it that has not begun is withdrawn.</p>
      <CurlCommand method="PATCH" path={`/api/v1/networks/${id}`} body={body} />
    </Dialog>
  );
}

/** The dialog that deletes a network with a subnet at a provider. It shows a dry run, and proposes deleting the subnet first. */
export function Decommission({ client, network: { id, cidr }, onClose }: FormProps) {
  const { value, error } = useLoaded(undefined, () => client.networks.decommission(id), [client, id]);
  const [reason, setReason] = useState('');
  const confirmation = value?.realization?.confirmation;

  const body = { dry_run: false, ...reasonFieldOf(reason) };
  const send = async () => {
    const proposal = (await client.networks.decommission(id, body)).realization?.proposal;
    location.hash = proposal ? linkTo('proposals', proposal) : linkTo('networks');
  };

  return (
    <Dialog
      title={`Delete ${cidr} with its subnet?`}
      action={value && !confirmation ? 'Delete' : 'Propose'}
      isDangerous
      isReady={value !== undefined}
      onClose={onClose}
      onSubmit={send}
    >
      <p>The network gives no more addresses, and is deleted as soon as it has no subnet.</p>
      {value ? <Confirmations of={confirmation ? [confirmation] : []} /> : <Pending error={error} />}
      {confirmation && <ReasonField value={reason} onInput={setReason} />}
      <CurlCommand method="POST" path={`/api/v1/networks/${id}/decommission`} body={body} />
    </Dialog>
  );
}
