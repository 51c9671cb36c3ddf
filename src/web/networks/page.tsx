import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { ListedNetwork } from '../../client/client.ts';
import type { PageProps } from '../page.ts';
import { useLoaded } from '../live.ts';
import { Carve } from './carve.tsx';
import { NetworkList } from './list.tsx';
import { SelectionBar } from './selection-bar.tsx';
import { type Selection, useSelection } from './selection.ts';
import { Tree } from './tree.tsx';
import { Command, Problem } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { changeQuery } from '../table/filter-bar.tsx';
import { AddNetwork } from './forms.tsx';

/** Containers and networks, as a tree or as a table, and what one can do with them. */
export function NetworksPage(props: PageProps) {
  const { client, route } = props;
  const selection = useSelection();
  const isTable = route.query.get('view') === 'table';
  const text = route.query.get('text') ?? '';
  const views = [
    ['Tree', linkTo('networks', undefined, { text }), !isTable],
    ['Table', linkTo('networks', undefined, { view: 'table', text }), isTable],
  ] as const;
  const tools = (
    <>
      <span class="views">
        {views.map(([title, href, isCurrent]) => (
          <a key={title} class="button" href={href} aria-current={isCurrent ? 'true' : undefined}>
            {title}
          </a>
        ))}
      </span>
      <button type="button" class="primary" onClick={() => changeQuery(route.query, { add: '1' })}>
        Add a network
      </button>
    </>
  );
  return (
    <>
      <SelectionBar client={client} selection={selection} />
      {isTable ? (
        <NetworkList {...props} selection={selection}>
          {tools}
        </NetworkList>
      ) : (
        <NetworkTree {...props} selection={selection} text={text} tools={tools} />
      )}
      {route.query.has('add') && <AddNetwork client={client} onClose={() => changeQuery(route.query, { add: '' })} />}
    </>
  );
}

interface TreeProps extends PageProps {
  readonly selection: Selection;
  /** The search. */
  readonly text: string;
  readonly tools: JSX.Element;
}

function NetworkTree({ client, live, route, selection, text, tools }: TreeProps) {
  const { value, error } = useLoaded(live, () => client.networks.tree({ stats: true }), [client], isAboutUse);
  const [container, setContainer] = useState<ListedNetwork>();
  const shown = text === '' ? value : value?.filter((network) => matches(network, text)).map(withoutDepth);
  return (
    <>
      <div class="tools">
        <h1>Networks</h1>
        <input
          type="search"
          aria-label="Search"
          placeholder="Address, name, VRF, or tag"
          value={text}
          onInput={({ currentTarget }) => changeQuery(route.query, { text: currentTarget.value })}
        />
        {tools}
      </div>
      <Problem error={error} />
      {shown && shown.length > 0 && <Tree networks={shown} selection={selection} onCarve={setContainer} />}
      {shown?.length === 0 && <p class="empty">{text === '' ? 'There is no network yet.' : 'No network matches.'}</p>}
      <Command path="/api/v1/networks?tree=true&stats=true" />
      {container && <Carve client={client} network={container} onClose={() => setContainer(undefined)} />}
    </>
  );
}

function isAboutUse({ type }: { readonly type: string }): boolean {
  return !/^(?:token|tenant|webhook|signed)/.test(type);
}

const withoutDepth = (network: ListedNetwork): ListedNetwork => ({ ...network, depth: 0 });

function matches({ cidr, name, vrf, tags, description }: ListedNetwork, text: string): boolean {
  const all = [cidr, name, vrf, description, ...tags].join('\n').toLowerCase();
  return text
    .toLowerCase()
    .split(/\s+/)
    .every((word) => all.includes(word));
}
