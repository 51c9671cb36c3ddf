import { SUBNET_LENGTHS } from '../../base/net/subnets.ts';
import type { Flag } from '../parse/flag.ts';
import { defined, type Input } from '../parse/input.ts';

/** The flags that `network add` and `network carve` share, and that apply to a network of any CIDR. */
export const NEW_NETWORK_FLAGS: readonly Flag[] = [
  { name: 'template', kind: 'text', help: 'Template on the server that supplies defaults for the other flags' },
  { name: 'reserve-first', kind: 'text', help: 'Never allocate this many addresses at the start of the network' },
  { name: 'reserve-last', kind: 'text', help: 'Never allocate this many addresses at the end of the network' },
];

export const SUBNET_LENGTH_FLAG: Flag = {
  name: 'subnet-length',
  kind: 'text',
  help: 'Give each VM its own subnet of this prefix length, from 24 to 31, or none',
};

export function subnetLengthIn(input: Input): number | null | undefined {
  const { shortest, longest } = SUBNET_LENGTHS;
  return input.clearable('subnet-length') === null ? null : input.whole('subnet-length', shortest, longest);
}

export function newNetworkIn(input: Input) {
  return defined({
    template: input.text('template'),
    reserve_first: input.whole('reserve-first', 0, 65_536),
    reserve_last: input.whole('reserve-last', 0, 65_536),
  });
}
