import type { ListedNetwork } from '../../client/client.ts';
import { formatCidr } from '../../base/net/cidr.ts';
import { formatRange } from '../../base/net/range.ts';
import { networkTitleOf } from '../../api/wording/network-title.ts';
import { fillLook, FillTag, FreeCount } from '../fill.tsx';
import { fullness, percent, UseBar } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { siteUses } from '../session.ts';
import { useSession } from '../store.ts';
import { type ContainerGap, gapFinder } from './gaps.ts';
import { PlaceBar } from './place-bar.tsx';
import { Pick } from './selection-bar.tsx';
import type { NetworkSelection } from './selection.ts';
import { takenIn } from './space.ts';

interface TreeProps {
  /** The rows in tree order: each container comes before its children. */
  readonly networks: readonly ListedNetwork[];
  /** The containers around the first row, which are on earlier pages. */
  readonly around: readonly ListedNetwork[];
  /** The IDs of the collapsed containers, or undefined if the rows are shown as a flat list. */
  readonly closed: readonly string[] | undefined;
  readonly selection: NetworkSelection;
  readonly hasGaps: boolean;
  readonly isLastPage: boolean;
  readonly onToggle: (id: string) => void;
  readonly onCarve: (container: ListedNetwork) => void;
  readonly onAdd: (gap: ContainerGap) => void;
}

const DETAILS = [
  ['vrf', 'VRF'],
  ['site', 'Site'],
  ['description', 'Description'],
] as const;
/** The row of a gap names this many of its largest blocks, in address order. */
const NAMED_BLOCKS = 3;
const BLANK: readonly unknown[] = [undefined, ''];

/** Containers and networks as rows that open and close, with the free space of each container between its children. */
export function NetworkTree({ networks, around, hasGaps, isLastPage, onAdd, ...props }: TreeProps) {
  const { closed, selection } = props;
  const gapsAfter = gapFinder(closed && hasGaps ? [...around, ...networks] : [], isLastPage);
  const session = useSession();
  // A column in which no row has a value would only take room.
  const details = DETAILS.filter(
    ([name]) => siteUses(session, name) && networks.some((network) => !BLANK.includes(network[name])),
  );

  return (
    <table class="tree">
      <thead>
        <tr>
          <th class="pick">
            <span class="hidden">Select</span>
          </th>
          <th>Network</th>
          <th class="medium">CIDR</th>
          {details.map(([name, title]) => (
            <th key={name} class="wide">
              {title}
            </th>
          ))}
          <th class="medium space">Space</th>
          <th class="number medium">Free</th>
          <th class="number">Full</th>
        </tr>
      </thead>
      <tbody>
        {networks.flatMap((network, index) => [
          <Row key={network.id} network={network} details={details} {...props} />,
          ...gapsAfter(network, closed?.includes(network.id) !== true, networks[index + 1]).map((gap) => (
            <GapRow
              key={`${gap.container.id} ${gap.range.first}`}
              gap={gap}
              details={details}
              onAdd={selection.canChange ? onAdd : undefined}
            />
          )),
        ])}
      </tbody>
    </table>
  );
}

type RowProps = Omit<TreeProps, 'networks' | 'around' | 'hasGaps' | 'isLastPage' | 'onAdd'> & {
  readonly network: ListedNetwork;
  readonly details: readonly (typeof DETAILS)[number][];
};

function Row({ network, details, closed, selection, onToggle, onCarve }: RowProps) {
  const { id, kind, cidr, name, status, stats } = network;
  const depth = closed ? (network.depth ?? 0) : 0;
  const isContainer = kind === 'container';
  const isOpen = closed?.includes(id) !== true;
  const space = takenIn(network);

  return (
    <tr
      class={`${isContainer ? 'container' : ''} ${selection.networks.has(id) ? 'selected' : ''} ${fillLook(stats?.shortage)}`}
    >
      <td class="pick">
        <Pick network={network} selection={selection} />
      </td>
      <td>
        <span class="place">
          <Indent depth={depth} />
          {isContainer && closed ? (
            <button
              type="button"
              class="fold"
              aria-expanded={isOpen}
              aria-label={`In ${cidr}`}
              onClick={() => onToggle(id)}
            >
              {isOpen ? '▾' : '▸'}
            </button>
          ) : (
            <span class="leaf" />
          )}
          <span class="text" data-name={name && cidr}>
            <a href={linkTo('networks', id)}>{networkTitleOf(network)}</a>{' '}
            {status !== 'active' && <small class="tag">{status}</small>} <FillTag shortage={stats?.shortage} />
          </span>
          {isContainer && selection.canChange && (
            <button type="button" class="small" aria-label={`Carve from ${cidr}`} onClick={() => onCarve(network)}>
              Carve
            </button>
          )}
        </span>
      </td>
      <td class="address medium">{cidr}</td>
      {details.map(([field]) => (
        <td key={field} class={`wide text of-${field}`}>
          {network[field]}
        </td>
      ))}
      <td class="medium space">{space ? <PlaceBar space={space} /> : stats && <UseBar stats={stats} />}</td>
      <td class="number medium">{stats && <FreeCount stats={stats} />}</td>
      <td class="number share" title={space && 'Includes subnets that only a provider has'}>
        {space && percent(space.share)}
        {stats && fullness(stats)}
      </td>
    </tr>
  );
}

function Indent({ depth }: { readonly depth: number }) {
  return <span class="indent" style={{ width: `${Math.min(depth, 8) * 1.25}rem` }} />;
}

function GapRow({
  gap,
  details,
  onAdd,
}: Pick<RowProps, 'details'> & { readonly gap: ContainerGap; readonly onAdd: TreeProps['onAdd'] | undefined }) {
  const { container, range, blocks } = gap;
  const cidrs = blocks.map(formatCidr);
  const largest = blocks.toSorted((a, b) => a.prefixLength - b.prefixLength).slice(0, NAMED_BLOCKS);
  const text = cidrs.length === 1 ? cidrs.join() : formatRange(range);

  return (
    <tr class="gap">
      <td />
      <td>
        <span class="place">
          <Indent depth={(container.depth ?? 0) + 1} />
          <span class="leaf" />
          <span data-name={text}>Free</span>
        </span>
      </td>
      <td class="medium" colSpan={3 + details.length} title={cidrs.join('\n')}>
        <span class="address">
          {blocks
            .filter((block) => largest.includes(block))
            .map(formatCidr)
            .join(', ')}
        </span>
        {cidrs.length > NAMED_BLOCKS && `, and ${cidrs.length - NAMED_BLOCKS} more`}
      </td>
      <td class="number">
        {onAdd && container.status === 'active' && (
          <button type="button" class="small" aria-label={`Add a network in ${text}`} onClick={() => onAdd(gap)}>
            Add
          </button>
        )}
      </td>
    </tr>
  );
}
