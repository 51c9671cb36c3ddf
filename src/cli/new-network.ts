import type { Flag } from './parse/flag.ts';
import { defined, type Input } from './parse/input.ts';

/** Of networks that are added or carved, whatever their CIDR. */
export const NEW_NETWORK_FLAGS: readonly Flag[] = [
  { name: 'template', kind: 'text', help: 'Template on the server that supplies defaults for the other flags' },
  { name: 'reserve-first', kind: 'text', help: 'Never allocate this many addresses at the start of the network' },
  { name: 'reserve-last', kind: 'text', help: 'Never allocate this many addresses at the end of the network' },
];

export function newNetworkIn(input: Input) {
  return defined({
    template: input.text('template'),
    reserve_first: input.whole('reserve-first', 0, 65_536),
    reserve_last: input.whole('reserve-last', 0, 65_536),
  });
}
