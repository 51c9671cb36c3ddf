import type { Summary } from '../../client/client.ts';
import { counted } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { Donut, type Slice } from './charts.tsx';
import { Panel } from '../overview/panels.tsx';

const SLICES = 5;
/** The groupings of the chart, in order of preference. */
const GROUPINGS = [
  ['account', 'account'],
  ['tenant', 'tenant'],
  ['vrf', 'VRF'],
] as const;

interface SharesProps {
  readonly summary: Summary;
  readonly onSelect: (by: (typeof GROUPINGS)[number][0], name: string) => void;
}

/**
 * Charts the allocated addresses by the first grouping in which at least two groups have allocations, or else by network. Renders
 * nothing if fewer than two of the fullest networks have allocations either.
 */
export function Shares({ summary: { groups, fullest, addresses }, onSelect }: SharesProps) {
  for (const [by, noun] of GROUPINGS) {
    const slices = groups[by]
      .filter(({ allocated }) => allocated > 0)
      .map(({ name, allocated }) => ({
        name: name ?? `no ${noun}`,
        value: allocated,
        ...(name !== null && { onClick: () => onSelect(by, name) }),
      }));
    if (slices.length < 2) continue;
    const rest = slices.slice(SLICES);
    return <Chart noun={noun} slices={slices} rest={{ name: counted(rest.length, 'other'), value: sumOf(rest) }} />;
  }

  const slices = fullest
    .map(({ id, name, stats }) => ({
      name: name || stats.cidr,
      value: Number(stats.allocated_ips),
      onClick: () => (location.hash = linkTo('networks', id)),
    }))
    .filter(({ value }) => value > 0)
    .sort((a, b) => b.value - a.value);
  if (slices.length < 2) return null;

  const total = addresses.reduce((sum, { allocated }) => sum + allocated, 0);
  return (
    <Chart
      noun="network"
      slices={slices}
      rest={{ name: 'other networks', value: total - sumOf(slices.slice(0, SLICES)) }}
    />
  );
}

const sumOf = (slices: readonly Slice[]) => slices.reduce((sum, { value }) => sum + value, 0);

function Chart({
  noun,
  slices,
  rest,
}: {
  readonly noun: string;
  readonly slices: readonly Slice[];
  readonly rest: Slice;
}) {
  return (
    <Panel title={`By ${noun}`} look="shares">
      <Donut
        slices={[...slices.slice(0, SLICES), ...(rest.value > 0 ? [rest] : [])]}
        label={`Allocated addresses by ${noun}`}
      />
    </Panel>
  );
}
