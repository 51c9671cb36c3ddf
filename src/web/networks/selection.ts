import { useState } from 'preact/hooks';
import type { ListedNetwork } from '../../client/client.ts';
import type { PageProps } from '../page.ts';

/** The networks and containers that the user has selected, by ID, as they were at the time of selection. */
export interface NetworkSelection {
  /** Whether the role of the caller permits changes, which are the only reason to select anything. */
  readonly canChange: boolean;
  readonly networks: ReadonlyMap<string, ListedNetwork>;
  readonly toggle: (network: ListedNetwork) => void;
  readonly clear: () => void;
}

export function useSelection({ can }: Pick<PageProps, 'can'>): NetworkSelection {
  const [networks, setNetworks] = useState<ReadonlyMap<string, ListedNetwork>>(new Map());
  const toggle = (network: ListedNetwork) => {
    const next = new Map(networks);
    if (!next.delete(network.id)) next.set(network.id, network);
    setNetworks(next);
  };
  return { canChange: can('operate'), networks, toggle, clear: () => setNetworks(new Map()) };
}
