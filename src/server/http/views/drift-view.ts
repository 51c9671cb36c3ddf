import type {
  Drift as DriftBody,
  DriftProposalResult,
  Link,
  Mapping,
  ObservedSide,
} from '../../../api/schemas/drift.ts';
import {
  adviceOn,
  describeDrift,
  type Drift,
  type Drifts,
  type Observation,
} from '../../../features/clouds/service/drift/drifts.ts';
import type { LocatedLink, VrfMapping } from '../../../features/clouds/service/drift/links.ts';
import type { DriftProposalOutcome, Prospects } from '../../../features/clouds/service/realization/drift-proposals.ts';
import { confirmationOf } from '../realization.ts';

const time = (at: number) => new Date(at).toISOString();

/** Converts a drift to the body of a response, with both the observed and the desired state. */
export function viewDrift(drifts: Drifts, prospects: Prospects, drift: Drift): DriftBody {
  const { id, kind, severity, vrf, subject, observation, other, remedies } = drift;
  const { action = null, proposal = null } = prospects(drift);
  const ignored = drifts.findIgnored(drift);
  return {
    id,
    kind,
    severity,
    vrf,
    subject,
    problem: describeDrift(drift),
    observed: observation ? viewObserved(drifts, observation) : null,
    desired: viewDesired(drift),
    overlaps: other ? viewObserved(drifts, other.observation) : null,
    ...adviceOn(drift),
    remedies: [...remedies],
    action,
    proposal,
    ignored: ignored ? { reason: ignored.reason, until: time(ignored.until), by: ignored.actor } : null,
  };
}

function viewObserved(drifts: Drifts, observation: Observation): ObservedSide {
  const { key, provider, account, region, resource, stale_since } = observation;
  const { kind, id, name, tags = {} } = resource;
  const address = resource.kind === 'address' ? resource : undefined;
  return {
    key,
    provider,
    account,
    region,
    kind,
    id,
    name: name ?? address?.hostname ?? null,
    addresses: 'cidrs' in resource ? [...resource.cidrs] : address ? [address.ip] : [],
    tags,
    mac: address?.mac ?? null,
    vm_id: address?.vm ?? null,
    last_seen: time(drifts.lastSeen(observation)),
    stale: stale_since !== undefined,
  };
}

function viewDesired({ block, allocation }: Drift): DriftBody['desired'] {
  if (!block) return null;
  const { name = null, meta: { account = null, region = null, labels = {} } = {} } = block.settings;
  const { ip = '', vm_id = '', hostname = null, mac = null } = allocation ?? {};
  return {
    kind: block.kind,
    network_id: block.id,
    cidr: block.cidrText,
    name,
    account,
    region,
    labels,
    allocation: allocation ? { ip, vm_id: vm_id === '' ? null : vm_id, hostname, mac } : null,
  };
}

export function viewDriftProposal(result: DriftProposalOutcome, isDryRun: boolean): DriftProposalResult {
  const { id, subject = null, outcome, proposal, warning, error } = result;
  return {
    id,
    subject,
    outcome,
    description: error?.message ?? proposal?.made.description ?? 'Drift not found; it may have been resolved',
    code: error?.code ?? null,
    proposal: !proposal || (isDryRun && outcome === 'proposed') ? null : proposal.made.proposal,
    confirmation: proposal ? confirmationOf(proposal, warning) : null,
  };
}

export function viewLink({ block, link }: LocatedLink): Link {
  const { observation, provider, account, region, resource_id, at } = link;
  const facts = { observation, provider, account, region, resource_id };
  return { network_id: block.id, vrf: block.vrf, cidr: block.cidrText, ...facts, linked_at: time(at) };
}

export function viewMapping({ network, provider, account, region, id, vrf, mappedBy }: VrfMapping): Mapping {
  const { name = null } = network.resource;
  return { observation: network.key, provider, account, region, id, name, vrf, mapped_by: mappedBy };
}
