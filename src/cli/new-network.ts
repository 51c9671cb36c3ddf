import type { Flag } from './parse/flag.ts';
import { defined, type Input } from './parse/input.ts';

/** Of networks that are added or carved, whatever their CIDR. */
export const NEW_NETWORK_FLAGS: readonly Flag[] = [
  { name: 'template', kind: 'text', help: 'Template of the service, for what is not said here' },
  { name: 'reserve-first', kind: 'text', help: 'How many of the first host addresses are never allocated' },
  { name: 'reserve-last', kind: 'text', help: 'How many of the last host addresses are never allocated' },
];

export function newNetworkIn(input: Input) {
  return defined({
    template: input.text('template'),
    reserve_first: input.whole('reserve-first', 0, 65_536),
    reserve_last: input.whole('reserve-last', 0, 65_536),
  });
}
