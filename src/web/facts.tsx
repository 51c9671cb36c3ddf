import type { ComponentChildren } from 'preact';

export type Fact = readonly [name: string, value: ComponentChildren];

/**
 * A list of names and values that omits empty values.
 *
 * @param props.look additional CSS classes
 */
export function FactList({ facts, look = '' }: { readonly facts: readonly Fact[]; readonly look?: string }) {
  const known = facts.filter(([, value]) => value !== null && value !== undefined && value !== '' && value !== false);
  return (
    <dl class={`facts ${look}`}>
      {known.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}
