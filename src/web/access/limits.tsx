import { creationBodyOf } from '../settings/setting.ts';
import { SettingField } from '../settings/setting-field.tsx';

/** The quotas of a token or a tenant, as typed into a form. */
export interface Limits {
  readonly addresses: string;
  readonly prefixes: string;
  readonly requests: string;
}

const QUOTA = { kind: 'number', example: 'any number' } as const;
const LIMITS = [
  { ...QUOTA, name: 'addresses', label: 'Addresses at most' },
  { ...QUOTA, name: 'prefixes', label: 'Prefixes at most' },
  { ...QUOTA, name: 'requests', label: 'Requests per minute' },
] as const;

export const NO_LIMITS: Limits = { addresses: '', prefixes: '', requests: '' };

/** Returns the quotas that are filled in. */
export function quotasOf(limits: Limits): Partial<Record<keyof Limits, number>> {
  return creationBodyOf(LIMITS, { ...limits });
}

export function LimitFields({
  value,
  onChange,
}: {
  readonly value: Limits;
  readonly onChange: (value: Limits) => void;
}) {
  return (
    <div class="pairs">
      {LIMITS.map((setting) => (
        <SettingField
          key={setting.name}
          setting={setting}
          text={value[setting.name]}
          onInput={(text) => onChange({ ...value, [setting.name]: text })}
        />
      ))}
    </div>
  );
}
