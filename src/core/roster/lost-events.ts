// Reads whom to await from lost events: the remains of a damaged journal, or the newer state of a cluster's node.
import type { DomainEvent } from '../store/reducers.ts';
import {
  type LossNoticed,
  PROGRAMS,
  type HostReporter,
  type ReporterFacts,
  type RosterEvent,
  SITE_REALM,
} from './events.ts';
import { decideLoss } from './loss.ts';
import { tenantRealm } from './realm.ts';
import type { RosterSite } from './survey.ts';

/** An event from damaged text may lack any field. */
type LostEvent = DomainEvent & Partial<HostReporter> & { readonly host?: string; readonly lifetime?: string };

/** Returns the events that begin the wait for the whole site, including the hosts and the networks that only lost events name. */
export function decideSiteLoss(site: RosterSite, at: number, lost: readonly DomainEvent[]): RosterEvent[] {
  const { generation = 1, networks = [] } = lossIn(lost) ?? {};
  const loss = { realm: SITE_REALM, generation: generation - 1, noted: reportersIn(site, lost) };
  const unoffered = networks.filter((id) => site.pool.find(id));

  return decideLoss(site, loss, { at, actor: 'ippool', request_id: 'restore' }).map((event) =>
    event.type === 'loss_noticed' ? { ...event, networks: [...new Set([...event.networks, ...unoffered])] } : event,
  );
}

export function lossIn(lost: readonly DomainEvent[]): LossNoticed | undefined {
  return lost.find((event): event is LossNoticed => event.type === 'loss_noticed' && 'generation' in event);
}

export function reportersIn(site: RosterSite, lost: readonly LostEvent[]): ReporterFacts[] {
  return lost.flatMap((event) => {
    const { name, program, realm = SITE_REALM, networks, has_started, status } = event;
    // An agent that is no longer awaited has its own state, or was deleted.
    const mayHaveGuests = program === 'agent' ? status === 'awaited' : PROGRAMS.some((each) => each === program);
    const isReporter = name !== undefined && program !== undefined && mayHaveGuests;
    return isReporter ? { name, program, realm, networks, has_started } : reportersOfAddress(site, event);
  });
}

function reportersOfAddress(site: RosterSite, event: LostEvent): readonly ReporterFacts[] {
  const { roster, pool, tenants, agents } = site;
  const { host, ip, lifetime, network: id = '' } = event;
  if (host === undefined || ip === undefined) return [];

  const known = roster.ofHost(host);
  if (known.length > 0) return known;

  // An agent is awaited anyway, and registers its VMs again.
  if (agents.all.has(host) || (agents.isServed(id) && lifetime === undefined)) return [];

  const network = pool.find(id);
  const program = lifetime === undefined ? 'hook' : 'vm-run';
  const realm = network ? tenantRealm(tenants.nameOf(network)) : SITE_REALM;
  return [{ name: host, program, realm, networks: network && [network.id] }];
}
