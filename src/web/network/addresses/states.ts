import type { ListedAddress } from '../../../client/client.ts';

/** The title and the meaning of each state of an address. The list, the map, and a network's facts take their words from here. */
export const SHOWN_STATES = {
  free: ['Free'],
  allocated: ['In use'],
  withheld: ['Withheld', 'not allocated, but no new VM gets it'],
  cooling: ['Cooling', 'released, and not reused yet'],
  reserved: ['Reserved', 'kept for a purpose or a VM'],
  excluded: ['Excluded', 'never given out by ippool'],
} as const;
export type ShownState = keyof typeof SHOWN_STATES;

/** A withheld address counts as free, but its row has to say that no new VM gets it. */
export const shownStateOf = ({ state, withheld }: ListedAddress): ShownState => (withheld ? 'withheld' : state);

/** Returns a text such as `Cooling: released, and not reused yet`. */
export const explainStates = (...states: readonly ShownState[]): string =>
  states.map((state) => SHOWN_STATES[state].join(': ')).join('. ');
