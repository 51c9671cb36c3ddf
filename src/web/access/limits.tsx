import { Field } from '../parts.tsx';

/** The quotas of a token or a tenant, as typed into a form. */
export interface Limits {
  readonly addresses: string;
  readonly prefixes: string;
  readonly requests: string;
}

const LIMITS = [
  ['addresses', 'Addresses at most'],
  ['prefixes', 'Prefixes at most'],
  ['requests', 'Requests per minute'],
] as const;

export const NO_LIMITS: Limits = { addresses: '', prefixes: '', requests: '' };

/** Returns the quotas that are filled in. A text that is not a number is sent unchanged, so that the service reports the mistake. */
export function quotasOf(limits: Limits): Partial<Record<keyof Limits, number>> {
  const set = Object.entries(limits).filter(([, text]) => (text as string).trim() !== '');
  return Object.fromEntries(set.map(([name, text]) => [name, Number.isFinite(Number(text)) ? Number(text) : text]));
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
      {LIMITS.map(([name, label]) => (
        <Field
          key={name}
          name={name}
          label={label}
          value={value[name]}
          onInput={(text) => onChange({ ...value, [name]: text })}
          placeholder="any number"
        />
      ))}
    </div>
  );
}

/** Splits a comma-separated list, and drops blank entries. */
export function listOf(text: string): string[] {
  return text
    .split(',')
    .map((each) => each.trim())
    .filter((each) => each !== '');
}
