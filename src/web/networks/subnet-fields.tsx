import { useState } from 'preact/hooks';
import type { Client } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import { Field, Problem, Select } from '../parts.tsx';

/** Where the subnet of a network is to be. What is absent follows from the plan. */
export type Placement = Readonly<
  Partial<Record<'provider' | 'account' | 'region' | 'provider_network' | 'zone', string>>
>;

/** As a part of a request. Undefined: the network is only in the plan. */
export type Subnet = (Placement & { readonly realize: true }) | undefined;

const FIELDS = [
  ['account', 'Account'],
  ['region', 'Region'],
  ['provider_network', 'VPC or network there'],
  ['zone', 'Zone'],
] as const;

interface FieldsProps {
  readonly client: Client;
  readonly value: NonNullable<Subnet>;
  readonly onChange: (value: NonNullable<Subnet>) => void;
}

/** The fields of a {@link Placement}. */
export function SubnetFields({ client, value, onChange }: FieldsProps) {
  const { value: providers = [], error } = useLoaded(undefined, () => client.providers.list(), [client]);
  const names = providers.filter(({ type }) => type !== 'push').map(({ name }) => [name, name] as const);
  const bind = (name: keyof Placement) => (text: string) => onChange({ ...value, [name]: text.trim() || undefined });
  return (
    <>
      <Problem error={error} />
      <Select<string>
        label="Provider"
        value={value.provider ?? ''}
        options={{ '': 'choose one', ...Object.fromEntries(names) }}
        onChange={bind('provider')}
      />
      <div class="pairs">
        {FIELDS.map(([name, label]) => (
          <Field
            key={name}
            label={label}
            value={value[name] ?? ''}
            onInput={bind(name)}
            placeholder="the only one that fits"
          />
        ))}
      </div>
    </>
  );
}

/** The choice between a network that is only in the plan, and one with a subnet. @returns that part of the request, and its fields */
export function useSubnet(client: Client, label = 'Also create its subnet at a provider') {
  const [subnet, setSubnet] = useState<Subnet>();
  const fields = (
    <>
      <label class="check">
        <input
          type="checkbox"
          checked={subnet !== undefined}
          onChange={({ currentTarget }) => setSubnet(currentTarget.checked ? { realize: true } : undefined)}
        />
        {label}
      </label>
      {subnet && <SubnetFields client={client} value={subnet} onChange={setSubnet} />}
    </>
  );
  return [subnet, fields] as const;
}
