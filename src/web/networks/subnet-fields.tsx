import { useState } from 'preact/hooks';
import type { Client } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { Check, Dropdown, ErrorMessage, Field } from '../parts.tsx';
import { useSession } from '../store.ts';

/** Where a network's subnet is to be created at a provider. The service derives absent fields from the plan. */
export type SubnetLocation = Readonly<
  Partial<Record<'provider' | 'account' | 'region' | 'provider_network' | 'zone' | 'range_of', string>>
>;

/** The request fields that ask for a subnet at a provider. Undefined means that the network exists only in the plan. */
export type SubnetRequest = (SubnetLocation & { readonly realize: true }) | undefined;

const ONLY_ONE = 'the only one that fits';
const FIELDS = [
  ['account', 'Account', ONLY_ONE],
  ['region', 'Region', ONLY_ONE],
  ['provider_network', 'VPC or network there', ONLY_ONE],
  ['zone', 'Zone', ONLY_ONE],
  ['range_of', 'Additional range of', 'a network that has a subnet'],
] as const;

interface FieldsProps {
  readonly client: Client;
  readonly value: NonNullable<SubnetRequest>;
  readonly onChange: (value: NonNullable<SubnetRequest>) => void;
}

/** The fields of a {@link SubnetLocation}. */
export function SubnetFields({ client, value, onChange }: FieldsProps) {
  const { value: providers = [], error } = useLoaded(undefined, () => client.providers.list(), [client]);
  const names = providers.filter(({ type }) => type !== 'push').map(({ name }) => [name, name] as const);
  const bind = (name: keyof SubnetLocation) => (text: string) =>
    onChange({ ...value, [name]: text.trim() || undefined });

  return (
    <>
      <ErrorMessage error={error} />
      <Dropdown<string>
        name="provider"
        label="Provider"
        value={value.provider ?? ''}
        options={{ '': 'choose one', ...Object.fromEntries(names) }}
        onChange={bind('provider')}
      />
      <div class="pairs">
        {FIELDS.map(([name, label, placeholder]) => (
          <Field
            key={name}
            name={name}
            label={label}
            value={value[name] ?? ''}
            onInput={bind(name)}
            placeholder={placeholder}
          />
        ))}
      </div>
    </>
  );
}

/** The account and the region, if the surrounding form also edits them as settings of the network. */
interface SharedPlace {
  readonly texts: Pick<SubnetLocation, 'account' | 'region'>;
  readonly onInput: (texts: Pick<SubnetLocation, 'account' | 'region'>) => void;
}

/**
 * Lets the user choose whether a network also gets a subnet at a provider.
 *
 * @returns the subnet's part of the request, and the form fields to render if the site has a provider for subnets
 */
export function useSubnet(client: Client, label = 'Also create its subnet at a provider', shared?: SharedPlace) {
  const [subnet, setSubnet] = useState<SubnetRequest>();
  const place = { account: shared?.texts.account ?? '', region: shared?.texts.region ?? '' };
  const changeShared = ({ account = '', region = '', ...rest }: NonNullable<SubnetRequest>) => {
    setSubnet(rest);
    shared?.onInput({ ...(account !== place.account && { account }), ...(region !== place.region && { region }) });
  };

  const fields = useSession().has_polled_providers && (
    <>
      <Check
        name="realize"
        label={label}
        isChecked={subnet !== undefined}
        onChange={(isOn) => setSubnet(isOn ? { realize: true } : undefined)}
      />
      {subnet && (
        <SubnetFields
          client={client}
          value={shared ? { ...subnet, ...place } : subnet}
          onChange={shared ? changeShared : setSubnet}
        />
      )}
    </>
  );
  return [subnet, fields] as const;
}
