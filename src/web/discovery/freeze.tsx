import { useState } from 'preact/hooks';
import type { Client, Freeze } from '../../client/client.ts';
import { counted, CurlCommand, Dialog, Field, LocalTime } from '../parts.tsx';
import { linkTo } from '../route.ts';

interface FreezeProps {
  readonly client: Client;
  /** The provider to freeze or unfreeze, or undefined for all providers. */
  readonly provider?: { readonly name: string } | undefined;
  readonly onClose: () => void;
}

/** The dialog that freezes a provider: an emergency stop, after which ippool begins no further change there. */
export function FreezeProvider({ client, provider, onClose }: FreezeProps) {
  const [reason, setReason] = useState('');
  const body = { ...(provider && { provider: provider.name }), ...(reason.trim() !== '' && { reason: reason.trim() }) };
  return (
    <Dialog
      title={`Freeze ${provider?.name ?? 'all providers'}?`}
      action="Freeze"
      isDangerous
      onClose={onClose}
      onSubmit={() => client.providers.freeze(body)}
    >
      <p>No further change begins there, even if it is approved. Syncs go on.</p>
      <Field label="Reason" value={reason} onInput={setReason} placeholder="incident 4711" />
      <CurlCommand method="POST" path="/api/v1/freezes" body={body} />
    </Dialog>
  );
}

export function UnfreezeProvider({ client, provider, onClose }: FreezeProps) {
  return (
    <Dialog
      title={`Unfreeze ${provider?.name ?? 'all providers'}?`}
      action="Unfreeze"
      onClose={onClose}
      onSubmit={() => client.providers.unfreeze(provider?.name)}
    >
      <p>
        The{' '}
        <a href={linkTo('proposals', undefined, { status: 'approved', provider: provider?.name ?? '' })}>
          approved proposals
        </a>{' '}
        are carried out from then on.
      </p>
      <CurlCommand method="POST" path="/api/v1/freezes/lift" body={{ provider: provider?.name }} />
    </Dialog>
  );
}

/** What is frozen, by whom, and why. */
export function Freezes({ freezes }: { readonly freezes: readonly Freeze[] }) {
  return freezes.map(({ provider, by, at, reason, running }) => (
    <p key={provider} class="problem">
      <LocalTime at={at} /> {by} has frozen {provider ?? 'all providers'}
      {reason !== null && `: ${reason}`}
      {running.length > 0 && (
        <small>
          <a href={linkTo('proposals', undefined, { status: 'running', provider: provider ?? '' })}>
            {counted(running.length, 'proposal')}
          </a>{' '}
          stopped half way
        </small>
      )}
    </p>
  ));
}
