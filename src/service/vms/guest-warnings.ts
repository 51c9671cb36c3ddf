import type { Steps } from '../../collections/steps.ts';
import { dhcp4SettingsOf, dhcp6SettingsOf, type GuestNetwork, nicIn } from '../../guest/dhcp.ts';
import { conflictsOf, gatewayOf, isPrimary, settingsOf } from '../../guest/settings.ts';
import type { Network } from '../../pool/network.ts';
import type { HostTable } from '../../system/hosts/table.ts';
import { TimeSlicer } from '../../time-slicer.ts';
import type { Decision } from '../core/decision.ts';
import type { NameWarnings } from './name-warnings.ts';
import { networkIdsOf } from '../core/network-events.ts';
import { isLimited, type Scope } from '../core/scope.ts';
import type { Visibility } from '../core/visibility.ts';
import { guestNetworkOf, guestNicOf } from './guest-settings.ts';
import { primaryIndexOf } from './primary.ts';
import type { Vm, VmFinder, VmNic } from './vm.ts';

/** The size of a header is limited. */
const MAX_WARNINGS = 5;
/** The cost of checking a network or a VM; see {@link Steps}. */
const CHECK = 100;

const DHCP_ONLY = ['dhcp_lease_seconds', 'boot_server', 'boot_file', 'boot_file_uefi'] as const;
/** The agents that ignore these settings are those that report no version. */
const NEWER_SETTINGS = ['gateway_on_link', 'point_to_point', 'search_domains', 'ntp_servers', ...DHCP_ONLY] as const;

interface GuestWarningsOptions {
  readonly visibility: Visibility;
  readonly finder: VmFinder;
  readonly hosts: HostTable;
  readonly names: NameWarnings;
}

/** The IDs of what a request has changed. */
interface Changed {
  readonly networks: Set<string>;
  readonly vms: Set<string>;
}

/** Tells a caller which parts of its input will not reach the guests. It sees every decision, so it covers every route. */
export class GuestWarnings {
  readonly #options: GuestWarningsOptions;
  readonly #changed = new WeakMap<Scope, Changed>();

  constructor(options: GuestWarningsOptions) {
    this.#options = options;
  }

  note(scope: Scope, { events, isDryRun }: Decision<unknown>): void {
    this.#options.names.note(scope, events);
    // Settings are read from the state, which a dry run does not change.
    if (isDryRun) return;
    for (const event of events) {
      if (event.type === 'ip_allocated' || event.type === 'ip_updated') {
        // Every declared address has metadata. A plain allocation has none, and must stay cheap.
        if (event.meta && event.vm_id !== '') this.#changedBy(scope).vms.add(event.vm_id);
      } else if (event.type !== 'ip_released') {
        for (const id of networkIdsOf(event)) this.#changedBy(scope).networks.add(id);
      }
    }
  }

  /** The warnings of a request that has succeeded. It is undefined for most requests, which then need not wait. */
  of(scope: Scope): Promise<string[]> | undefined {
    const [ofNames, changed] = [this.#options.names.of(scope), this.#changed.get(scope)];
    if (!changed) return ofNames;
    this.#changed.delete(scope);
    const ofSettings = new TimeSlicer().run(this.#check(scope, changed));
    return Promise.all([ofSettings, ofNames]).then(([settings, names = []]) => [...settings, ...names]);
  }

  #changedBy(scope: Scope): Changed {
    const changed = this.#changed.get(scope) ?? { networks: new Set(), vms: new Set() };
    this.#changed.set(scope, changed);
    return changed;
  }

  *#check(scope: Scope, { networks, vms }: Changed): Steps<string[]> {
    const { visibility, finder } = this.#options;
    const texts: string[] = [];
    for (const id of networks) {
      const network = visibility.find(scope, id);
      if (network) texts.push(...this.#ofNetwork(scope, network).map((text) => `${network.cidrText}: ${text}`));
      yield CHECK;
    }
    for (const vmId of vms) {
      const all = finder.visible(scope, { vmId });
      // A single address has only the problems of its network.
      if (all.length > 1) texts.push(...this.#ofVm(finder.assemble(vmId, all)));
      yield CHECK * all.length;
    }
    const rest = texts.length - MAX_WARNINGS;
    return [...texts.slice(0, MAX_WARNINGS), ...(rest > 0 ? [`Further warnings about settings: ${rest}`] : [])];
  }

  #ofNetwork(scope: Scope, network: Network): string[] {
    const { unique_mac, meta } = network.settings;
    if (!unique_mac && !meta) return [];
    const settings = guestNetworkOf(network);
    const texts = conflictsOf(nicIn(settings));
    if (!unique_mac) {
      const unserved = DHCP_ONLY.filter((field) => settings[field]).join(', ');
      return unserved
        ? [...texts, `Only DHCP sends ${unserved}, and it does not serve this network: set unique_mac`]
        : texts;
    }
    (network.cidr.family === 4 ? dhcp4SettingsOf : dhcp6SettingsOf)(settings, (text) => texts.push(text));
    const newer = newerSettingsIn(settings).join(', ');
    const old = newer ? [...this.#options.hosts.all.keys()].filter((name) => this.#hasOldAgent(name, network)) : [];
    if (old.length === 0) return texts;
    const which = isLimited(scope) ? 'a host' : `${old.slice(0, 3).join(', ')}${old.length > 3 ? ', and others' : ''}`;
    return [...texts, `The agent on ${which} is too old to send ${newer}: upgrade it`];
  }

  #ofVm({ id, nics, host = '' }: Vm): string[] {
    const texts = nics.flatMap((nic) =>
      problemsOf(nic).map((text) => `${id}${nic.name && `, NIC ${nic.name}`}: ${text}`),
    );
    const isServedByOld = nics.some(({ addresses }) =>
      addresses.some(({ network }) => this.#hasOldAgent(host, network)),
    );
    if (isServedByOld && primaryIndexOf(nics) !== -1)
      texts.push(`${id}: The agent on ${host} is too old to give only the primary NIC a default route: upgrade it`);
    return texts;
  }

  #hasOldAgent(host: string, { id }: Network): boolean {
    const { hosts } = this.#options;
    return hosts.serves(host, id) && hosts.all.get(host)?.report.version === undefined;
  }
}

function problemsOf({ addresses, mac }: VmNic): string[] {
  const fixed = addresses.filter(
    ({ allocation, replacedBy }) => allocation.size === 1n && !allocation.attributes.floating && !replacedBy,
  );
  const nic = guestNicOf({ addresses: fixed });
  const texts = conflictsOf(nic);
  for (const family of mac === undefined ? [] : [4, 6]) {
    if (fixed.filter(({ network }) => network.settings.unique_mac && network.cidr.family === family).length > 1)
      texts.push(`DHCP gives it only one of its IPv${family} addresses: configure the others in the guest`);
  }
  if (isPrimary(nic) && (gatewayOf(nic, 4) ?? gatewayOf(nic, 6)) === undefined)
    texts.push('It is primary, but gets no default route: give its network a gateway');
  return texts;
}

/** What an old agent does not send. */
function newerSettingsIn(network: GuestNetwork): string[] {
  const fields = NEWER_SETTINGS.filter((field) => network[field]);
  if (network.cidr.family === 6) return fields;
  return [
    ...fields,
    ...(network.cidr.prefixLength === 31 ? ['the broadcast address of a /31'] : []),
    ...(network.routes && settingsOf(nicIn(network)).onLink.length > 0 ? ['next hops outside the network'] : []),
  ];
}
