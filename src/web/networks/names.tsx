import { type ComponentChildren, createContext } from 'preact';
import { useContext, useLayoutEffect, useState } from 'preact/hooks';
import { networkTitleOf, type NetworkNaming } from '../../api/wording/network-title.ts';
import type { ListedNetwork } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { linkTo } from '../route.ts';

/** The maximum number of networks that are looked up, which keeps the URL short enough for proxies. Others show only what their row has. */
const MAX_IDS = 200;

interface Directory {
  readonly networks: readonly ListedNetwork[];
  /** Adds a network to those that are looked up. @returns a function that takes it out again */
  readonly ask: (id: string) => () => void;
}

const DirectoryContext = createContext<Directory | undefined>(undefined);

/** Most responses lack the name or the VLAN of their networks. This loads both for all {@link NetworkLink}s of a page, in one request. */
export function NetworkDirectory({
  client,
  live,
  children,
}: Pick<PageProps, 'client' | 'live'> & { readonly children: ComponentChildren }) {
  const [asked, setAsked] = useState<readonly string[]>([]);
  const ids = [...new Set(asked)].slice(0, MAX_IDS).sort().join();
  const { value: networks = [] } = useLoaded(
    live,
    async () => (ids === '' ? [] : (await client.networks.page({ ids, limit: MAX_IDS })).rows),
    [ids],
    ({ type }) => /^(?:network|container)_updated/.test(type),
  );
  const ask = (id: string) => {
    setAsked((all) => [...all, id]);
    return () => setAsked((all) => all.toSpliced(all.indexOf(id), 1));
  };
  return <DirectoryContext.Provider value={{ networks, ask }}>{children}</DirectoryContext.Provider>;
}

/** Looks up networks. Returns a function that gives the name or the CIDR for an ID, as soon as that is known. */
export function useNetworkTitles(ids: readonly string[]): (id: string) => string | undefined {
  const directory = useContext(DirectoryContext);
  useLayoutEffect(() => {
    const ends = ids.map((id) => directory?.ask(id));
    return () => ends.forEach((end) => end?.());
  }, [ids.join()]);

  return (id) => {
    const network = directory?.networks.find((each) => each.id === id);
    return network && (network.name || network.cidr);
  };
}

/** Shows a network's name and VLAN, with its CIDR beside them. */
export function NetworkName({ network }: { readonly network: NetworkNaming }) {
  return (
    <>
      <span class="text">{networkTitleOf(network)}</span>{' '}
      {network.name && <small class="address">{network.cidr}</small>}
    </>
  );
}

/** A link to a network, or to one of its tabs. It shows the given CIDR and name until the network has been looked up. */
export function NetworkLink({
  id,
  tab = '',
  ...known
}: NetworkNaming & { readonly id: string; readonly tab?: string }) {
  const directory = useContext(DirectoryContext);
  useLayoutEffect(() => directory?.ask(id), [id]);
  return (
    <a class="network-link" href={linkTo('networks', id, { tab })}>
      <NetworkName network={directory?.networks.find((each) => each.id === id) ?? known} />
    </a>
  );
}
