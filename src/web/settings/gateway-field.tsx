import { formatAddress } from '../../base/net/address.ts';
import { type Cidr, firstHost, lastHost } from '../../base/net/cidr.ts';
import { Dropdown, Field } from '../parts.tsx';

const CHOICES = { first: 'First address', last: 'Last address', other: 'This address', none: 'No gateway' } as const;

interface GatewayProps {
  /** The network's CIDR, or undefined while the typed CIDR is incomplete. */
  readonly cidr: Cidr | undefined;
  /** `first`, `last`, `none`, or an address. If it is undefined, the template determines the gateway. */
  readonly text: string | undefined;
  readonly onInput: (text: string) => void;
}

/** Lets the user choose the gateway, and shows the resulting address. */
export function GatewayField({ cidr, text, onInput }: GatewayProps) {
  const choice = text === undefined ? '' : Object.hasOwn(CHOICES, text) ? text : 'other';
  const end = cidr && (choice === 'first' ? firstHost(cidr) : choice === 'last' ? lastHost(cidr) : undefined);
  const address = cidr && end !== undefined ? formatAddress(cidr.family, end) : '';
  return (
    <>
      <Dropdown<string>
        label="Gateway"
        value={choice}
        options={{ ...(choice === '' && { '': 'From the template' }), ...CHOICES }}
        onChange={(next) => onInput(next === 'other' ? address : next)}
      />
      <Field
        name="gateway"
        label="Gateway address"
        value={choice === 'other' ? (text ?? '') : address}
        onInput={onInput}
        isRequired={choice === 'other'}
      />
    </>
  );
}
