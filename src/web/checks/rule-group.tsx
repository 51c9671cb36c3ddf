import { useState } from 'preact/hooks';
import type { Finding } from '../../client/client.ts';
import { amount, CommandText, counted } from '../parts.tsx';
import { titleOfRule } from './rules.ts';
import { Subjects } from './subjects.tsx';

/** How many findings a group shows at first, and how many each click on "More" adds. */
const STEP = 25;
/** The label and the CSS class of each severity. */
export const SEVERITY_STYLES = { error: ['Error', 'alarm'], warning: ['Warning', 'warn'], info: ['Note', ''] } as const;

interface GroupProps {
  /** The findings, which all come from the same rule. */
  readonly findings: readonly [Finding, ...Finding[]];
  readonly isOpen: boolean;
}

/** A collapsible section with the findings of one rule. */
export function RuleGroup({ findings, isOpen }: GroupProps) {
  const [count, setCount] = useState(STEP);
  const [{ rule, severity }] = findings;
  const [name, look] = SEVERITY_STYLES[severity];

  return (
    <details class="rule" open={isOpen}>
      <summary>
        <small class={`pill ${look}`}>{name}</small> <strong>{titleOfRule(rule)}</strong>{' '}
        <span class="hint">{counted(findings.length, 'finding')}</span>
      </summary>
      <table>
        <tbody>
          {findings.slice(0, count).map(({ id, objects, problem, remedy, command }) => (
            <tr key={id}>
              <td class="text">
                <Subjects objects={objects} />
                {problem}
              </td>
              <td class="text">
                <div class="hint">{remedy}</div>
                <CommandText look="remedy" text={command} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
      {findings.length > count && (
        <button type="button" class="more" onClick={() => setCount(count + STEP)}>
          More ({amount(findings.length - count)})
        </button>
      )}
    </details>
  );
}
