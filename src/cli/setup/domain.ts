// `--domain` on a repeated setup, and `--dedicated-domain`. A dedicated domain contains only VMs, so dnsmasq answers for all of it, and
// other resolvers can forward it without a loop: the host's for a libvirt network (libvirt/resolved.ts), and the router's for a bridge.
import { join } from 'node:path';
import type { Binding } from '../../features/hypervisors/agent/settings.ts';
import { localDomainIn } from '../../features/hypervisors/dnsmasq/format.ts';
import type { Client, Network } from '../../client/client.ts';
import { changeLabels, markOf } from '../../core/own-labels.ts';
import { dnsName } from '../../base/net/host-name.ts';
import { isInRanges } from '../../base/net/range.ts';
import { flagError, type Input } from '../parse/input.ts';
import { guestSettings } from './bridge.ts';
import { readTextIfExists } from './files.ts';
import { readHostInterfaces } from '../../base/linux/links.ts';
import { findNetwork, withCurrentCidrs } from './networks.ts';
import type { Programs } from './programs.ts';
import { bindingLabelOf, recordedDomainOf, selectorOf, type SetupSegment } from './record.ts';
import { ifPermitted } from './service.ts';
import type { SetupStep, StepPlan } from './steps.ts';

const FLAG = 'dedicated-domain';

interface DomainSetup {
  readonly input: Input;
  /** The segment that the flags apply to. It may be undefined if the host has only one. */
  readonly selected: Pick<Binding, 'libvirt_network' | 'bridge'> | undefined;
  /** The segments before this setup. */
  readonly recorded: readonly SetupSegment[];
  /** The networks that exist in the service. */
  readonly networks: readonly Network[];
  readonly client: Client;
}

interface DomainPlan extends StepPlan {
  readonly segment: SetupSegment;
}

/**
 * Applies the flags to a segment. The steps change the domain in the service, and must run before the segment is recorded.
 *
 * @throws PoolError `usage`
 */
export function planDomain(segment: SetupSegment, setup: DomainSetup): DomainPlan {
  const { input, selected, recorded, client } = setup;
  const label = bindingLabelOf(segment);
  const unchanged = { segment, steps: [], notes: [] };
  if (selected && bindingLabelOf(selected) !== label) return unchanged;

  const given = guestSettings(input).domain ?? undefined;
  const isWanted = input.switch(FLAG);
  const isNew = !recorded.some((each) => bindingLabelOf(each) === label);
  // Without a selection, --domain may repeat the domain of the first segment.
  const reference = selected ? segment : (recorded[0] ?? segment);
  const isRenamed = given !== undefined && dnsName(given) !== recordedDomainOf(reference);
  if (!selected && recorded.length > 1 && (isRenamed || isWanted)) {
    throw flagError(
      isRenamed ? 'domain' : FLAG,
      `needs ${recorded.map(selectorOf).join(' or ')}, because this host has several networks`,
    );
  }

  const existing = networksOf(segment, setup.networks);
  if (isNew && isWanted === undefined && segment.libvirt_network === undefined) return inheritDomain(segment, existing);

  const { dedicated_domain: former, ...rest } = isRenamed ? withDomain(segment, given) : segment;
  const domain = recordedDomainOf(rest);
  if (isWanted) requireDomain(domain, given === undefined ? existing : []);
  const differing = existing.filter((network) => dnsName(network.domain ?? '') !== domain);
  if (isNew && isWanted) refuseRenaming(differing, domain ?? '');
  // Without the flag, a first setup leaves an existing network's domain alone, so the host would dedicate a domain that no VM has.
  if (isNew && !isWanted && differing.length > 0) return { ...unchanged, segment: rest };

  // A new domain may have other machines, so it is dedicated only on request.
  const isDedicated = isWanted ?? former === domain;
  // Repeating the same --domain must not undo a later `ippool network update`.
  const steps =
    isRenamed || isWanted ? differing.map((network) => renameStep(network, given ?? domain ?? '', client)) : [];
  const note = `If ${domain ?? ''} contains only VMs, as ${former ?? ''} did, repeat this command with --${FLAG}.`;
  return {
    segment: isDedicated && domain !== undefined ? { ...rest, dedicated_domain: domain } : rest,
    steps,
    notes: former !== undefined && isWanted === undefined && !isDedicated ? [note] : [],
  };
}

/** Gives a new bridge the dedicated domain of its network's other hosts. A libvirt network inherits none: it changes the host's resolver. */
function inheritDomain(segment: SetupSegment, existing: readonly Network[]): DomainPlan {
  const marked = existing.find((network) => markOf(network, 'dedicatedDomain') === dnsName(network.domain ?? ''));
  const domain = dnsName(marked?.domain ?? '');
  if (domain === undefined || (recordedDomainOf(segment) ?? domain) !== domain) {
    return { segment, steps: [], notes: [] };
  }
  return {
    segment: { ...withDomain(segment, domain), dedicated_domain: domain },
    steps: [],
    notes: [`Like the other hosts of its network, this host uses --domain ${domain} --${FLAG}.`],
  };
}

/** Makes the user name the domain, unless the record has it. Anyone who can edit a network could otherwise redirect the host's queries. */
function requireDomain(domain: string | undefined, existing: readonly Network[]): void {
  const other = existing.find((network) => network.domain && dnsName(network.domain) !== domain);
  if (other) {
    throw flagError(FLAG, `needs --domain. If it contains only VMs, pass that of ${other.cidr}: ${other.domain ?? ''}`);
  }
  if (domain === undefined) throw flagError(FLAG, 'needs --domain, such as --domain vm.example.com');
}

/** Keeps the first setup of a host from renaming the VMs that a network has on other hosts. */
function refuseRenaming(differing: readonly Network[], domain: string): void {
  const named = differing.find((network) => network.domain);
  if (!named) return;
  throw flagError(
    'domain',
    `differs from ${named.domain ?? ''}, the DNS domain of ${named.cidr}. Pass that one if it contains only VMs, or first rename all the network's VMs with: ippool network update ${named.id} --domain ${domain}`,
  );
}

function withDomain(segment: SetupSegment, domain: string): SetupSegment {
  return { ...segment, networks: segment.networks.map((network) => ({ ...network, domain })) };
}

function networksOf(segment: SetupSegment, all: readonly Network[]): Network[] {
  return withCurrentCidrs(segment, all).networks.flatMap(({ cidr }) => findNetwork(all, cidr, segment.vrf) ?? []);
}

function renameStep({ id, cidr, domain: former }: Network, domain: string, client: Client): SetupStep {
  const run = async () => {
    if (await ifPermitted(client.networks.update(id, { domain }))) return;
    throw new Error(
      `This token cannot change ${cidr}. Set IPPOOL_TOKEN to an admin token, or let an admin run: ippool network update ${id} --domain ${domain}`,
    );
  };
  return {
    text: `Give the ippool network ${cidr} the DNS domain ${domain}${former ? ` instead of ${former}` : ''}`,
    run,
  };
}

/**
 * Returns the steps that mark a bridge's networks as `--dedicated-domain` or its negation says, for the hosts that join later. They run
 * after the networks are created. With a host's own token, the flag applies to that host alone.
 */
export async function domainMarkSteps(
  segment: SetupSegment,
  { input, selected = segment, networks, client }: DomainSetup,
): Promise<SetupStep[]> {
  const { libvirt_network, vrf, dedicated_domain: dedicatedDomain = '' } = segment;
  const isMeant = input.switch(FLAG) !== undefined && bindingLabelOf(selected) === bindingLabelOf(segment);
  if (!isMeant || libvirt_network !== undefined) return [];
  const outdated = withCurrentCidrs(segment, networks).networks.filter(
    ({ cidr }) => (markOf(findNetwork(networks, cidr, vrf), 'dedicatedDomain') ?? '') !== dedicatedDomain,
  );
  if (outdated.length === 0 || (await ifPermitted(client.tokens.list())) === undefined) return [];
  return outdated.map(({ cidr }) => ({
    text: `Let hosts that join ${cidr} inherit --${dedicatedDomain === '' ? 'no-' : ''}${FLAG}`,
    run: async () => {
      const network = await client.networks.get(cidr, { vrf });
      await client.networks.update(network.id, { labels: changeLabels(network, { marks: { dedicatedDomain } }) });
    },
  }));
}

/** Returns the lines with which a router's dnsmasq forwards a bridge's dedicated domain to this host, and makes its clients search it. */
export async function routerLinesOf(segment: SetupSegment, programs: Programs): Promise<string[]> {
  const { libvirt_network, bridge, networks, dedicated_domain: domain } = segment;
  if (libvirt_network !== undefined || domain === undefined) return [];
  const { addresses = [] } = (await readHostInterfaces(programs)).find(({ name }) => name === bridge) ?? {};
  const cidrs = networks.map(({ cidr }) => cidr);
  const own = addresses.find(({ ip }) => isInRanges(cidrs, ip)) ?? addresses[0];
  if (!own) return [];
  return [`server=/${domain}/${own.ip}`, `rebind-domain-ok=/${domain}/`, `dhcp-option=option:domain-search,${domain}`];
}

/** Whether ippool.conf has the binding's dedicated domain, or has none if the binding has none. */
export function hasDedicatedDomain({ dnsmasq: folder, dedicated_domain }: Binding): boolean {
  return localDomainIn(readTextIfExists(join(folder, 'ippool.conf'))) === dedicated_domain;
}
