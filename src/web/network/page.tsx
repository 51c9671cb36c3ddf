import { useState } from 'preact/hooks';
import { useLoaded } from '../live.ts';
import { Changes } from './changes.tsx';
import { MapSection } from './map-section.tsx';
import { RangeDialog, type RangeForm } from './range-forms.tsx';
import { Pools, Reservations, Settings } from './settings.tsx';
import { UseOverTime } from './use-over-time.tsx';
import type { PageProps } from '../page.ts';
import { amount, Command, percent, Problem, UseBar } from '../parts.tsx';
import { DeleteNetwork, EditNetwork } from '../networks/forms.tsx';

/** One network or container: the map of its addresses, how full it is, its settings, and what one can do with it. */
export function NetworkPage(props: PageProps & { readonly id: string }) {
  const { client, live, id } = props;
  const load = async () => {
    const network = await client.networks.get(id);
    if (network.kind === 'container') return { network };
    const [stats, reservations] = await Promise.all([client.networks.stats(id), client.networks.reservations(id)]);
    return { network, stats, reservations };
  };
  const { value, error } = useLoaded(live, load, [client, id], ({ network_id }) => network_id === id);
  const [form, setForm] = useState<'edit' | 'delete'>();
  const [ranged, setRanged] = useState<{ readonly form: RangeForm; readonly range: string }>();
  const [problem, setProblem] = useState<unknown>();
  if (!value) return <Problem error={error} />;
  const { network, stats, reservations = [] } = value;
  const { cidr, name, kind, vrf, gateway, description, drain } = network;
  const close = () => setForm(undefined);
  const drainOrNot = () => {
    setProblem(undefined);
    client.networks.update(id, { drain: !drain }).catch(setProblem);
  };
  return (
    <>
      <div class="tools network-title">
        <h1>
          <span class="address">{cidr}</span> <span class="text">{name}</span>
        </h1>
        {stats && <button onClick={drainOrNot}>{drain ? 'End draining' : 'Drain'}</button>}
        <button onClick={() => setForm('edit')}>Edit</button>
        <button onClick={() => setForm('delete')}>Delete</button>
      </div>
      <Problem error={problem ?? error} />
      <p class="text">
        {kind} in VRF {vrf}
        {gateway !== null && `, gateway ${gateway}`}
        {drain && ', draining: it gives no new addresses'}
        {description !== '' && `. ${description}`}
      </p>
      {stats && (
        <div class="network">
          <div>
            <MapSection {...props} network={network} onOpen={(next, range) => setRanged({ form: next, range })} />
            {live && <Changes client={client} live={live} network={network} />}
          </div>
          <div>
            <section>
              <h2>{percent(stats.utilization_percent)} in use</h2>
              <UseBar stats={stats} />
              <p>
                {amount(stats.allocated_ips)} used, {amount(stats.cooling_ips)} cooling, {amount(stats.reserved_ips)}{' '}
                reserved, {amount(stats.available_ips)} free
              </p>
            </section>
            <UseOverTime client={client} network={network} />
            <Pools network={network} stats={stats} />
            <Reservations client={client} network={network} reservations={reservations} />
            <Settings network={network} />
          </div>
        </div>
      )}
      {!stats && <Command path={`/api/v1/networks/${id}`} />}
      {form === 'edit' && <EditNetwork client={client} network={network} onClose={close} />}
      {form === 'delete' && <DeleteNetwork client={client} network={network} onClose={close} />}
      {ranged && <RangeDialog {...ranged} client={client} network={network} onClose={() => setRanged(undefined)} />}
    </>
  );
}
