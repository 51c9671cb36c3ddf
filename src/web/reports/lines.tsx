import { useState } from 'preact/hooks';
import type { UseOfGroup } from '../../client/client.ts';
import { Plot } from '../chart/plot.tsx';
import { colorsOf } from '../colors.ts';
import { Panel } from '../overview/panels.tsx';
import { formatDay } from '../dates.ts';
import { amount } from '../parts.tsx';

/** The networks that one line stands for. */
export interface LineGroup {
  readonly name: string;
  /** The link to the page that lists these networks. */
  readonly href: string | undefined;
  /** The counts over time. If several steps have the same time, the chart adds them up. */
  readonly steps: UseOfGroup['steps'];
}

/** Dash patterns, which tell the lines apart without relying on color. */
const DASHES = [[], [8, 3], [2, 3], [10, 3, 2, 3], [4, 4], [1, 5]] as const;

interface LinesProps {
  readonly title: string;
  readonly groups: readonly LineGroup[];
  readonly count: 'allocated' | 'added' | 'created';
}

/**
 * Charts one count over time, with a line for each group. The legend shows the values of the day under the pointer, or else of the last
 * day.
 */
export function LineChart({ title, groups, count }: LinesProps) {
  const [point, setPoint] = useState<number>();

  const days = [...new Set(groups.flatMap(({ steps }) => steps.map(({ time }) => time)))].sort();
  const lines = groups.map(({ name, href, steps }, index) => {
    const sums = new Map<string, number>();
    for (const step of steps) sums.set(step.time, (sums.get(step.time) ?? 0) + step[count]);
    return {
      name,
      href,
      values: days.map((day) => sums.get(day) ?? 0),
      look: `part-${index + 1}`,
      dash: DASHES[index] ?? [],
    };
  });

  const day = days.at(point ?? -1);
  return (
    <Panel title={title} note={day && formatDay(day)}>
      <Plot
        label={title}
        data={groups}
        draw={({ drawLines }, parent) => {
          const colored = lines.map((line) => ({ ...line, color: colorsOf(parent, [line.look])[line.look] ?? '' }));
          return drawLines(
            parent,
            days.map((each) => Date.parse(each) / 1000),
            colored,
            colorsOf(parent, ['quiet', 'line']),
            setPoint,
          );
        }}
      />
      <ul class="keys" aria-label={`Legend: ${title}`}>
        {lines.map(({ name, href, values, look, dash }) => (
          <li key={look} class="text">
            <svg class={look} viewBox="0 0 24 4" aria-hidden="true">
              <path d="M0 2h24" stroke-dasharray={dash.join(' ')} />
            </svg>
            {href === undefined ? name : <a href={href}>{name}</a>} <b>{amount(values.at(point ?? -1) ?? 0)}</b>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
