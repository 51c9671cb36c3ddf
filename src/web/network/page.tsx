import { useState } from 'preact/hooks';
import { useLoaded } from '../live.ts';
import { Changes } from './changes.tsx';
import { MapSection, viewIn } from './map-section.tsx';
import { countOf, RangeDialog, type RangeForm } from './range-forms.tsx';
import { Decommission, LetGo, RealizationState, Realize } from './realization.tsx';
import { Pools, Reservations, Settings } from './settings.tsx';
import { useChanges } from './use-changes.ts';
import { UseOverTime } from './use-over-time.tsx';
import { PagedTree } from '../networks/paged-tree.tsx';
import { SelectionBar } from '../networks/selection-bar.tsx';
import { useSelection } from '../networks/selection.ts';
import type { PageProps } from '../page.ts';
import { amount, percent, Problem, UseBar } from '../parts.tsx';
import { useDrawn } from '../use-drawn.ts';
import { EditNetwork } from '../networks/edit.tsx';
import { DeleteNetwork } from '../networks/forms.tsx';

const FORMS = {
  edit: EditNetwork,
  delete: DeleteNetwork,
  decommission: Decommission,
  realize: Realize,
  letGo: LetGo,
} as const;

/** One network or container: the map of its addresses, how full it is, its settings, and what one can do with it. */
export function NetworkPage(props: PageProps & { readonly id: string }) {
  const { client, live, id } = props;
  const view = viewIn(props.route.query);
  const { value, error } = useLoaded(
    live,
    () => client.networks.summary(id, view),
    [id, view.prefix, view.by],
    ({ type, network_id }) => network_id === id || /^(?:realization_|proposal_ended)/.test(type),
  );
  const hasChanges = value?.addresses !== undefined && props.can('audit');
  const changes = useChanges(props, hasChanges ? value.network.id : undefined);
  const [form, setForm] = useState<keyof typeof FORMS>();
  const [ranged, setRanged] = useState<{ readonly form: RangeForm; readonly range: string }>();
  const [dragged, setDragged] = useState('');
  const [problem, setProblem] = useState<unknown>();
  const selection = useSelection(props);
  // The map comes first, and the panels around it a frame later: on a slow machine, they take as long.
  const hasPanels = useDrawn(value);
  if (!value) return <Problem error={error} />;
  const { network, addresses } = value;
  const stats = addresses?.stats;
  const { cidr, name, kind, vrf, gateway, description, status, realization } = network;
  const reserved = addresses?.reservations.find((each) => each.id === props.route.query.get('reserved'));
  const Form = form && FORMS[form];
  const isActive = status === 'active';
  const drainOrNot = () => {
    setProblem(undefined);
    client.networks.update(id, { status: isActive ? 'deprecated' : 'active' }).catch(setProblem);
  };
  return (
    <>
      <div class="tools network-title">
        <h1>
          <span class="address">{cidr}</span> <span class="text">{name}</span>
        </h1>
        {selection.canChange && (
          <>
            {stats && (
              <button class="primary" onClick={() => setRanged({ form: 'reserve', range: dragged })}>
                Reserve a range
              </button>
            )}
            {stats && (realization?.state ?? 'realized') === 'realized' && (
              <button onClick={drainOrNot}>{isActive ? 'Drain' : 'Make active'}</button>
            )}
            {stats && !realization && <button onClick={() => setForm('realize')}>Create a subnet</button>}
            <button onClick={() => setForm('edit')}>Edit</button>
            <button onClick={() => setForm(realization ? 'decommission' : 'delete')}>Delete</button>
          </>
        )}
      </div>
      <Problem error={problem ?? error} />
      <p class="text">
        {kind} in VRF {vrf}
        {gateway !== null && `, gateway ${gateway}`}
        {!isActive &&
          `, ${status === 'deprecated' ? 'draining' : status}: it gives no new ${stats ? 'addresses' : 'networks'}`}
        {description !== '' && `. ${description}`}
      </p>
      {reserved && (
        <p class="outcome text" role="status">
          You have reserved {countOf(reserved.range).toLowerCase()}: {reserved.range}.
        </p>
      )}
      {realization && <RealizationState realization={realization} onOpen={selection.canChange ? setForm : undefined} />}
      {addresses && stats && (
        <div class="network">
          <div>
            <MapSection
              {...props}
              {...addresses}
              network={network}
              changes={changes.value}
              onRange={setDragged}
              onOpen={(next, range) => setRanged({ form: next, range })}
            />
            {hasPanels && hasChanges && <Changes {...props} network={network} changes={changes} />}
          </div>
          <div>
            <section>
              <h2>
                {percent(stats.utilization_percent)} in use <small>of what is not reserved</small>
              </h2>
              <UseBar stats={stats} />
              <p>
                {amount(stats.allocated_ips)} used, {amount(stats.cooling_ips)} cooling, {amount(stats.reserved_ips)}{' '}
                reserved, {amount(stats.available_ips)} free
              </p>
              <p class="hint">Reserved is also what no VM can have, such as a gateway.</p>
            </section>
            {hasPanels && (
              <>
                <UseOverTime client={client} network={network} reserved={stats.reserved_ips} />
                <Reservations {...props} {...addresses} network={network} />
                <Pools network={network} stats={stats} />
                <Settings network={network} />
              </>
            )}
          </div>
        </div>
      )}
      {!stats && (
        <>
          <SelectionBar client={client} selection={selection} />
          <PagedTree {...props} filters={{ vrf, within: cidr }} selection={selection} />
        </>
      )}
      {Form && <Form client={client} network={network} onClose={() => setForm(undefined)} />}
      {ranged && <RangeDialog {...ranged} client={client} network={network} onClose={() => setRanged(undefined)} />}
    </>
  );
}
