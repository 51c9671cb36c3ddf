import { useState } from 'preact/hooks';
import type { ListedNetwork } from '../../client/client.ts';
import { useLoaded } from '../live.ts';
import type { PageProps } from '../page.ts';
import { CurlCommand, ErrorMessage } from '../parts.tsx';
import { RowCount } from '../table/row-count.tsx';
import { Carve } from './carve.tsx';
import { networksPathOf, toQuery } from './filters.ts';
import { AddNetwork } from './forms.tsx';
import { type ContainerGap, suggestedCidrIn } from './gaps.ts';
import type { NetworkSelection } from './selection.ts';
import { NetworkTree } from './tree.tsx';

const PAGE = 100;

interface PagedTreeProps extends PageProps {
  readonly filters: Readonly<Record<string, string>>;
  readonly selection: NetworkSelection;
  /** Whether to list the free space between the children of containers. */
  readonly hasGaps: boolean;
}

/** The tree of containers and networks, one page at a time. */
export function PagedTree({ client, live, filters, selection, hasGaps }: PagedTreeProps) {
  const key = JSON.stringify(filters);
  const [closed, setClosed] = useState<readonly string[]>([]);
  const [place, setPlace] = useState<{ key: string; cursors: readonly string[] }>({ key, cursors: [] });
  const [container, setContainer] = useState<ListedNetwork>();
  const [gap, setGap] = useState<ContainerGap>();
  const cursors = place.key === key ? place.cursors : [];
  const cursor = cursors.at(-1);

  // `vrf` and `within` keep whole subtrees. Other filters pick rows from anywhere in the tree, so their result is shown as a flat list.
  const isFlat = Object.keys(filters).some((name) => name !== 'vrf' && name !== 'within');
  const load = async () => {
    const collapsed = isFlat || closed.length === 0 ? undefined : closed.join(',');
    const query = { ...toQuery(filters), free_ranges: true, limit: PAGE };
    const page = await client.networks.page({ ...query, collapsed, cursor });
    // A later page may begin inside containers, whose free space it needs too.
    const first = isFlat || cursor === undefined ? undefined : page.rows[0];
    const around =
      first && (await client.networks.page({ ...query, kind: 'container', vrf: first.vrf, containing: first.cidr }));
    return { ...page, around: around?.rows ?? [], skipped: cursors.length * PAGE };
  };
  const { value, error } = useLoaded(live, load, [client, key, cursor, closed], ({ type }) =>
    /^(?:ip|network|container|reservation)/.test(type),
  );

  const toggle = (id: string) =>
    setClosed(closed.includes(id) ? closed.filter((each) => each !== id) : [...closed, id]);
  const turn = (to: readonly string[]) => {
    setPlace({ key, cursors: to });
    scrollTo(0, 0);
  };

  const next = value?.next;
  return (
    <>
      <ErrorMessage error={error} />
      {value && <RowCount skipped={value.skipped} shown={value.rows.length} hasMore={next !== undefined} />}
      {cursor !== undefined && (
        <button type="button" class="more" onClick={() => turn(cursors.slice(0, -1))}>
          Back
        </button>
      )}
      {value && value.rows.length > 0 && (
        <NetworkTree
          networks={value.rows}
          around={value.around}
          closed={isFlat ? undefined : closed}
          selection={selection}
          onToggle={toggle}
          onCarve={setContainer}
          onAdd={setGap}
          hasGaps={hasGaps}
          isLastPage={next === undefined}
        />
      )}
      {value?.rows.length === 0 && (
        <p class="empty">{key === '{}' ? 'There is no network yet. Add one to begin.' : 'No network matches.'}</p>
      )}
      {next !== undefined && (
        <button type="button" class="more" onClick={() => turn([...cursors, next])}>
          More
        </button>
      )}
      <CurlCommand path={networksPathOf(filters)} />
      {container && <Carve client={client} network={container} onClose={() => setContainer(undefined)} />}
      {gap && (
        <AddNetwork
          client={client}
          suggested={{ cidr: suggestedCidrIn(gap), vrf: gap.container.vrf }}
          onClose={() => setGap(undefined)}
        />
      )}
    </>
  );
}
