import { useState } from 'preact/hooks';
import type { PlanFormat } from '../../api/wording/plan-text.ts';
import type { Plan } from '../../client/client.ts';
import { PlaceBar } from '../networks/place-bar.tsx';
import { spaceOf } from '../networks/space.ts';
import { counted, ErrorMessage } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { save } from '../table/save.ts';

const MAX_ROWS = 200;
const MAX_PROBLEMS = 20;
const REASONS = {
  no_room: 'has no room',
  not_free: 'is not free',
  no_parent: 'lies in a container that has no room',
} as const;
const FILES = [
  ['csv', 'csv', 'CSV'],
  ['tfvars', 'tfvars', 'Terraform variables'],
  ['text', 'txt', 'Text'],
] as const;

/** Shows where a plan puts each block, and which requirements do not fit. */
export function PlanLayoutView({ plan, isApplied = false }: { readonly plan: Plan; readonly isApplied?: boolean }) {
  const { blocks, container } = plan;
  const [error, setError] = useState<unknown>();
  const download = async (format: PlanFormat, ending: string) => {
    const { formatPlan } = await import('../../api/wording/plan-text.ts');
    const { type, text } = formatPlan(plan, format);
    save(`${plan.name || 'plan'}.${ending}`, type, [text]);
  };

  const depths = new Map<string | null, number>();
  for (const { ref, parent_ref } of blocks) depths.set(ref, (depths.get(parent_ref) ?? -1) + 1);

  return (
    <section class="layout">
      <Outcome plan={plan} />
      <table class="tree">
        <thead>
          <tr>
            <th>Block</th>
            <th>Name</th>
            <th class="medium">Kind</th>
            {container !== null && <th class="medium space">Place in {container}</th>}
          </tr>
        </thead>
        <tbody>
          {blocks.slice(0, MAX_ROWS).map(({ id, ref, kind, cidr, name, purpose }) => (
            <tr key={ref} class={kind === 'container' ? 'container' : ''}>
              <td>
                <span class="place">
                  <span class="indent" style={{ width: `${(depths.get(ref) ?? 0) * 1.25}rem` }} />
                  {isApplied ? (
                    <a class="address" href={linkTo('networks', id)}>
                      {cidr}
                    </a>
                  ) : (
                    <span class="address">{cidr}</span>
                  )}
                </span>
              </td>
              <td class="text">
                {name || <small>no name{ref !== cidr && ` (${ref})`}</small>}{' '}
                {!(name || ref).includes(purpose) && <small>{purpose}</small>}
              </td>
              <td class="medium">{kind}</td>
              {container !== null && (
                <td class="medium space">
                  <PlaceBar space={spaceOf(container, [cidr])} />
                </td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
      {blocks.length > MAX_ROWS && (
        <p class="hint">
          The first {MAX_ROWS} of {counted(blocks.length, 'block')}. The files have all of them.
        </p>
      )}
      <ErrorMessage error={error} />
      <p class="tools">
        <span class="hint">Export</span>
        {FILES.map(([format, ending, title]) => (
          <button type="button" key={format} onClick={() => void download(format, ending).catch(setError)}>
            {title}
          </button>
        ))}
      </p>
    </section>
  );
}

function Outcome({ plan: { complete, blocks, unsatisfied, missing, container } }: { readonly plan: Plan }) {
  if (complete) {
    return (
      <p class="outcome" role="status">
        Everything fits: {counted(blocks.filter(({ kind }) => kind === 'network').length, 'network')}.
      </p>
    );
  }
  return (
    <div class="problem" role="status">
      <strong>{counted(unsatisfied.length, 'requirement')} cannot be met</strong>
      <ul>
        {unsatisfied.slice(0, MAX_PROBLEMS).map(({ ref, prefix_length, reason, fits }) => (
          <li key={ref}>
            {ref} (/{prefix_length}) {REASONS[reason]}
            {reason === 'no_room' && fits !== null && `; a /${fits} still fits`}.
          </li>
        ))}
        {missing.slice(0, MAX_PROBLEMS).map(({ parent_ref, prefix_length }) => (
          <li>
            One more free /{prefix_length} in {parent_ref ?? container} would make room.
          </li>
        ))}
      </ul>
      {unsatisfied.length > MAX_PROBLEMS && <p>The first {MAX_PROBLEMS} are shown.</p>}
    </div>
  );
}
