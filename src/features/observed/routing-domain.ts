import { compareVrfs, DEFAULT_VRF } from '../../base/net/vrf.ts';
import type { DesiredBlock } from './desired.ts';
import { observationKey } from './key.ts';
import { toName } from './names.ts';
import type { DriftRecords } from './records/records.ts';
import { findEffect } from './records/rules.ts';
import type {
  Location,
  Observation,
  ObservedAddress,
  ObservedNetwork,
  ObservedState,
  ObservedSubnet,
} from './resource.ts';

/** A routing domain: an observed network with its subnets and addresses. */
export interface RoutingDomain extends Location {
  readonly provider: string;
  /** The provider's id of the network; empty for addresses that name none. */
  readonly id: string;
  /** Undefined if the network itself has not been observed. */
  network: Observation<ObservedNetwork> | undefined;
  /** This list and `addresses` include stale observations. */
  readonly subnets: Observation<ObservedSubnet>[];
  readonly addresses: Observation<ObservedAddress>[];
}

export interface MappedDomain extends RoutingDomain {
  readonly vrf: string;
  readonly mappedBy: 'link' | 'hand' | 'rule' | 'default';
  /** The VRFs of the linked blocks. There are several only if a user has moved some of the blocks to another VRF. */
  readonly linkedVrfs: readonly string[];
}

/** The template of the VRF name for a provider's default network, which often has the same CIDR in every region. */
const OWN_VRF = '{account}-{region}-{id}';

/**
 * Chooses the VRF of a domain. Links take precedence, then a manual mapping. Without either, a provider's default network gets a VRF of
 * its own, and the rules decide for any other network.
 *
 * @param vrfs the VRFs of the blocks that the domain's network and subnets are linked to
 */
export function mapDomain(
  { records }: { readonly records: DriftRecords },
  domain: RoutingDomain,
  vrfs: Iterable<string>,
): MappedDomain {
  const { network, provider, account, region, id } = domain;
  const linkedVrfs = [...vrfs];
  const mapped = (vrf: string, mappedBy: MappedDomain['mappedBy']) =>
    Object.assign(domain, { vrf, mappedBy, linkedVrfs });
  const [linked] = linkedVrfs.sort(compareVrfs);
  if (linked !== undefined) return mapped(linked, 'link');
  const byHand = network && records.mappings.get(network.key);
  if (byHand) return mapped(byHand.to_vrf, 'hand');
  if (network?.resource.is_default) return mapped(expandVrf(OWN_VRF, { provider, account, region, id }), 'default');
  const template = findEffect(records.rules, 'to_vrf', { provider, account, region, resource: network?.resource });
  return template === undefined ? mapped(DEFAULT_VRF, 'default') : mapped(expandVrf(template, domain), 'rule');
}

/**
 * Whether a reported address belongs to `block`, rather than to a network with the same addresses in another VRF. This needs only a few
 * lookups instead of a full diff.
 */
export function isObservedIn(
  { observed, records }: { readonly observed: ObservedState; readonly records: DriftRecords },
  { provider, region, resource, account: own }: Observation<ObservedAddress>,
  block: DesiredBlock,
): boolean {
  const { network: id = '', network_account: account = own } = resource;
  const linked = (records.links.get(block.id) ?? []).flatMap(
    (link) => (link.provider === provider && observed.find(link.observation)) || [],
  );
  if (id !== '' && linked.length > 0) {
    return linked.some(
      (each) => each.account === account && each.resource.kind === 'subnet' && each.resource.network === id,
    );
  }
  const find = (kind: 'network' | 'subnet', name = '') =>
    name === ''
      ? undefined
      : (observed.find(observationKey(provider, { account, region }, kind, name)) ??
        observed.find(observationKey(provider, { account, region: '' }, kind, name)));
  // The address's subnet is linked to a different network of ippool.
  if (records.linksOf(find('subnet', resource.subnet)?.key ?? '').length > 0 && linked.length === 0) return false;
  const network = find('network', id) as Observation<ObservedNetwork> | undefined;
  const domain = { provider, account, region: network?.region ?? region, id, network, subnets: [], addresses: [] };
  return mapDomain({ records }, domain, []).vrf === block.vrf;
}

function expandVrf(template: string, values: Pick<RoutingDomain, 'provider' | 'account' | 'region' | 'id'>): string {
  const text = template.replace(/\{(provider|account|region|id)\}/g, (_, name: keyof typeof values) => values[name]);
  return toName(text.replace(/-+/g, '-')) ?? DEFAULT_VRF;
}
