import type { Summary } from '../../client/client.ts';
import { isMarkLabel } from '../../core/own-labels.ts';
import { amount } from '../parts.tsx';
import { setQuery } from '../route.ts';

const FACETS = [
  ['vrf', 'VRF'],
  ['tenant', 'Tenant'],
  ['account', 'Account'],
  ['label', 'Label'],
] as const;
type Facet = (typeof FACETS)[number][0];
/** How many values of each facet get a button. The other values are in a menu. */
const BUTTONS = 4;

/** The selected value of each facet. */
export type FacetSelection = Readonly<Record<string, string>>;

/** Reads the selected facet values from the URL. */
export function selectionIn(query: URLSearchParams): FacetSelection {
  return Object.fromEntries(FACETS.flatMap(([facet]) => (query.has(facet) ? [[facet, query.get(facet) ?? '']] : [])));
}

/** The groups of networks that share a label, except for ippool's own labels. */
export function userLabelGroupsOf({ label }: Summary['groups']): Summary['groups']['label'] {
  return label.filter(({ name }) => !isMarkLabel(name?.split('=')[0] ?? ''));
}

/** The buttons that filter the summary's networks by VRF, tenant, account, or label. */
export function Facets({
  groups: all,
  selection,
}: {
  readonly groups: Summary['groups'];
  readonly selection: FacetSelection;
}) {
  const groups = { ...all, label: userLabelGroupsOf(all) };
  const shown = FACETS.filter(([facet]) => groups[facet].filter(({ name }) => name !== null).length > isChoice(facet));
  if (shown.length === 0) return null;
  return (
    <div class="facets">
      {shown.map(([facet, title]) => (
        <Choice key={facet} facet={facet} title={title} groups={groups[facet]} selection={selection} />
      ))}
    </div>
  );
}

/** A facet is shown if it has more values than this. Every network has a VRF, so a single VRF would filter nothing. */
const isChoice = (facet: Facet) => (facet === 'vrf' ? 1 : 0);

interface ChoiceProps {
  readonly facet: Facet;
  readonly title: string;
  readonly groups: Summary['groups'][Facet];
  readonly selection: FacetSelection;
}

function Choice({ facet, title, groups, selection }: ChoiceProps) {
  const selected = selection[facet];
  const names = groups.flatMap(({ name }) => name ?? []);
  const first = names.slice(0, BUTTONS);
  // The selected value always gets a button.
  if (selected !== undefined && !first.includes(selected)) first.splice(-1, 1, selected);
  const rest = names.filter((name) => !first.includes(name));

  const select = (value: string) => setQuery({ ...selection, [facet]: value });
  const titleOf = (name: string) => {
    const group = groups.find((each) => each.name === name);
    return group && `${amount(group.networks)} networks, ${amount(group.allocated)} allocated addresses`;
  };

  return (
    <span class="facet" role="group" aria-label={title}>
      <span class="label">{title}</span>
      {first.map((name) => (
        <button
          type="button"
          key={name}
          aria-pressed={name === selected}
          title={titleOf(name)}
          onClick={() => select(name === selected ? '' : name)}
        >
          {name}
        </button>
      ))}
      {rest.length > 0 && (
        <select aria-label={`More: ${title}`} value="" onChange={({ currentTarget }) => select(currentTarget.value)}>
          <option value="">+{rest.length}</option>
          {rest.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      )}
    </span>
  );
}
