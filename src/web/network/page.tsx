/*
 * This folder has the page of a single network or container. The page loads the network's summary and shows its key facts. For a container,
 * it then shows the tree of its children; for a network, the tabs in `tabs.tsx`: addresses, map, usage, settings, and changes.
 * `range-forms.tsx` has the dialogs that act on addresses, and `realization.tsx` those for the network's subnet at a provider.
 */

import { useMemo, useState } from 'preact/hooks';
import { FillTag } from '../fill.tsx';
import { useLoaded } from '../live.ts';
import { Menu } from '../menu.tsx';
import { Drain } from '../networks/bulk.tsx';
import { EditNetwork } from '../networks/edit.tsx';
import { DeleteNetwork, type FormProps } from '../networks/forms.tsx';
import { NetworkName } from '../networks/names.tsx';
import { PagedTree } from '../networks/paged-tree.tsx';
import { SelectionBar } from '../networks/selection-bar.tsx';
import { useSelection } from '../networks/selection.ts';
import type { PageProps } from '../page.ts';
import { ErrorMessage } from '../parts.tsx';
import { linkTo } from '../route.ts';
import { useSession } from '../store.ts';
import { KeyFacts } from './key-facts.tsx';
import { viewIn } from './map-section.tsx';
import { describeAddressCount, RangeDialog, type RangeForm } from './range-forms.tsx';
import { Decommission, LetGo, RealizationBadge, Realize } from './realization.tsx';
import { NetworkTabs } from './tabs.tsx';

const FORMS = {
  edit: EditNetwork,
  drain: ({ network, ...props }: FormProps) => <Drain {...props} networks={[network]} />,
  delete: DeleteNetwork,
  decommission: Decommission,
  realize: Realize,
  letGo: LetGo,
} as const;

/** The page of a network or a container: its addresses or child networks, its utilization, and its actions. */
export function NetworkPage(props: PageProps & { readonly id: string }) {
  const { client, live } = props;
  // The URL may have the network's name. Once the ID is known, use that: events have only the ID, and the name may change.
  const target = useMemo(() => ({ id: props.id }), [props.id]);
  const view = viewIn(props.route.query);
  const { value, error } = useLoaded(
    live,
    async () => {
      const summary = await client.networks.summary(target.id, view);
      target.id = summary.network.id;
      return summary;
    },
    [target, view.prefix, view.by],
    ({ type, network_id }) => network_id === target.id || /^(?:realization_|proposal_ended|provider_synced)/.test(type),
  );

  const [form, setForm] = useState<keyof typeof FORMS>();
  const [ranged, setRanged] = useState<{ readonly form: RangeForm; readonly range: string }>();
  const [dragged, setDragged] = useState('');
  const [problem, setProblem] = useState<unknown>();
  const selection = useSelection(props);
  const { has_polled_providers } = useSession();
  if (!value) return <ErrorMessage error={error} />;

  const { network, addresses } = value;
  const stats = addresses?.stats;
  const { cidr, kind, vrf, description, status, realization } = network;
  const reserved = addresses?.reservations.find((each) => each.id === props.route.query.get('reserved'));
  const Form = form && FORMS[form];
  const isActive = status === 'active';
  const activate = () => {
    setProblem(undefined);
    client.networks.update(network.id, { status: 'active' }).catch(setProblem);
  };

  return (
    <>
      <a class="parent" href={linkTo('networks')}>
        All networks
      </a>
      <div class="tools network-title">
        <h1>
          <NetworkName network={network} /> {kind === 'container' && <small class="pill">Container</small>}
          <FillTag shortage={stats?.shortage} />
        </h1>
        {selection.canChange && (
          <>
            <Menu
              actions={[
                stats && ['Reserve a range', () => setRanged({ form: 'reserve', range: dragged })],
                stats && has_polled_providers && !realization && ['Create at a provider', () => setForm('realize')],
                stats &&
                  (realization?.state ?? 'realized') === 'realized' &&
                  (isActive ? ['Drain', () => setForm('drain')] : ['Make active', activate]),
                ['Delete', () => setForm(realization ? 'decommission' : 'delete'), 'danger'],
              ]}
            />
            <button class={stats && isActive ? '' : 'primary'} onClick={() => setForm('edit')}>
              Edit
            </button>
          </>
        )}
        {stats && isActive && props.can('allocate') && (
          <button class="primary" onClick={() => setRanged({ form: 'allocate', range: '' })}>
            Allocate an address
          </button>
        )}
      </div>
      <ErrorMessage error={problem ?? error} />
      {description !== '' && <p class="text network-about">{description}</p>}
      <KeyFacts network={network} stats={stats} />
      {!isActive && (
        <p class="outcome">
          This {kind} is {status === 'deprecated' ? 'draining' : status}: it gives no new{' '}
          {stats ? 'addresses' : 'networks'}.
          {network.expires_at !== undefined && ` It is deleted after ${new Date(network.expires_at).toLocaleString()}.`}
        </p>
      )}
      {reserved && (
        <p class="outcome text" role="status">
          You have reserved {describeAddressCount(reserved.range).toLowerCase()}: {reserved.range}.
        </p>
      )}
      {realization && <RealizationBadge realization={realization} onOpen={selection.canChange ? setForm : undefined} />}
      {addresses && (
        <NetworkTabs
          {...props}
          {...addresses}
          network={network}
          onRange={setDragged}
          onOpen={(next, range) => setRanged({ form: next, range })}
        />
      )}
      {!stats && (
        <>
          <SelectionBar client={client} selection={selection} />
          <PagedTree {...props} filters={{ vrf, within: cidr }} selection={selection} hasGaps />
        </>
      )}
      {Form && <Form client={client} network={network} onClose={() => setForm(undefined)} />}
      {ranged && <RangeDialog {...ranged} client={client} network={network} onClose={() => setRanged(undefined)} />}
    </>
  );
}
