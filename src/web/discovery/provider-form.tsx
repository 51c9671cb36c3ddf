import { useState } from 'preact/hooks';
import type { Client, Provider } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { CurlCommand, Dialog, Dropdown, ErrorMessage, Field } from '../parts.tsx';
import { fieldLabelOf } from '../../api/wording/field-labels.ts';

/** The labels of the sync intervals, keyed by seconds. */
const INTERVALS = {
  0: 'on request only',
  60: 'every minute',
  900: 'every 15 minutes',
  3600: 'every hour',
  86_400: 'every day',
} as const;

interface FormProps {
  readonly client: Client;
  /** The provider to edit. It is absent when one is being added. */
  readonly provider?: Provider;
  /** The names of existing providers. A new provider must not reuse one, because the API would replace the existing provider. */
  readonly taken?: readonly string[];
  readonly onClose: () => void;
}

/** Adds or changes a provider. Its fields are the settings that the service knows for the type. */
export function ProviderForm({ client, provider, taken = [], onClose }: FormProps) {
  const { value: types = [], error } = useLoaded(undefined, () => client.providers.types(), [client]);
  const [name, setName] = useState(provider?.name ?? '');
  const [chosen, setType] = useState(provider?.type);
  const [settings, setSettings] = useState(provider?.settings ?? {});
  const [seconds, setSeconds] = useState(String(provider?.interval_seconds ?? 900));

  const type = types.find((each) => each.name === chosen) ?? types[0];
  const known = Object.entries(type?.settings ?? {});
  const values = known.map(([setting]) => [setting, settings[setting]?.trim() ?? ''] as const);
  const body = {
    name: name.trim(),
    type: type?.name ?? '',
    settings: Object.fromEntries(values.filter(([, value]) => value !== '')),
    interval_seconds: Number(seconds),
    ...(provider?.reclaim && { reclaim: provider.reclaim }),
  };

  const refuseTaken = () =>
    taken.includes(body.name)
      ? Promise.reject(new Error(`The provider ${body.name} already exists: edit it, or choose another name`))
      : Promise.resolve();

  return (
    <Dialog
      title={provider ? `Edit ${provider.name}` : 'Add a provider'}
      action={provider ? 'Save' : 'Add'}
      isReady={type !== undefined}
      input={JSON.stringify(body)}
      dryRun={refuseTaken}
      onClose={onClose}
      onSubmit={() => client.providers.set(body)}
    >
      <ErrorMessage error={error} />
      {!provider && (
        <div class="pairs">
          <Field label="Name" value={name} onInput={setName} placeholder="cloud" isRequired />
          <Dropdown
            label="Type"
            value={body.type}
            options={Object.fromEntries(types.map((each) => [each.name, fieldLabelOf(each.name)]))}
            onChange={setType}
          />
        </div>
      )}
      <p class="hint">
        Settings are stored and shown. Never enter a secret: name its file in the server's folder of secrets.
      </p>
      <div class="pairs provider-settings">
        {known.map(([setting, help]) => (
          <Field
            key={setting}
            label={fieldLabelOf(setting)}
            hint={help}
            value={settings[setting] ?? ''}
            onInput={(value) => setSettings({ ...settings, [setting]: value })}
          />
        ))}
        <Dropdown<string>
          label="Sync"
          value={seconds}
          options={{ [seconds]: `every ${seconds} seconds`, ...INTERVALS }}
          onChange={setSeconds}
        />
      </div>
      <CurlCommand method="POST" path="/api/v1/providers" body={body} />
    </Dialog>
  );
}
