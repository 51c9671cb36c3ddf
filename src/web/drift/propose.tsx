import { useState } from 'preact/hooks';
import type { Drift } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { amount, CurlCommand, Dialog, Pending } from '../parts.tsx';
import { Confirmations } from '../proposals/confirmation.tsx';
import { ReasonField, reasonFieldOf } from '../proposals/proposing-form.tsx';
import { type DriftsProps, driftsTitleOf } from './ignore.tsx';

export type DriftActionName = NonNullable<Drift['action']>;

/** The button labels of the changes that make a provider match the plan. */
export const CHANGES: Readonly<Record<DriftActionName, string>> = {
  create_subnet: 'Create there',
  delete_subnet: 'Delete there',
  tag_subnet: 'Tag there',
};

/** The dialog that proposes a change after showing its dry run. It stays open if the proposal for any drift is refused. */
export function Propose({ client, drifts, action, onClose }: DriftsProps & { readonly action: DriftActionName }) {
  const [reason, setReason] = useState('');
  const ids = drifts.map(({ id }) => id);
  const { value, error } = useLoaded(undefined, () => client.drift.propose({ action, ids, dry_run: true }), [client]);
  const having = (outcome: string) => value?.results.filter((result) => result.outcome === outcome) ?? [];
  const shown = having('proposed');

  const body = { action, ids: shown.map(({ id }) => id), ...reasonFieldOf(reason), dry_run: false };
  const propose = async () => {
    const { proposed, failed, results } = await client.drift.propose(body);
    const first = results.find(({ outcome }) => outcome === 'failed');
    if (first) throw new Error(`${amount(proposed)} proposed, ${amount(failed)} refused. ${first.description}`);
  };

  return (
    <Dialog
      title={`${CHANGES[action]}: ${driftsTitleOf(drifts)}`}
      action="Propose"
      isDangerous={action === 'delete_subnet'}
      isReady={shown.length > 0}
      onClose={onClose}
      onSubmit={propose}
    >
      {value ? (
        <Confirmations of={shown.flatMap(({ confirmation }) => confirmation ?? [])} />
      ) : (
        <Pending error={error} />
      )}
      {having('failed').map(({ id, subject, description }) => (
        <p key={id} class="problem">
          {subject}: {description}
        </p>
      ))}
      <ReasonField value={reason} onInput={setReason} />
      <CurlCommand method="POST" path="/api/v1/drift/proposals" body={body} />
    </Dialog>
  );
}
