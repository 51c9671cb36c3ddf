// Singles out the VMs that may have a problem, from reports, sightings, and indexes. Whether they have one is decided by their chains.
import { hostProblemsOf, isStarting } from '../../../api/values/host-problems.ts';
import { dnsNameOf } from '../../checks/name-hashes.ts';
import { parseAddress } from '../../../base/net/address.ts';
import { isInDomain } from '../../../base/net/host-name.ts';
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import { isOnHost } from '../../../core/pool/decide/host.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import type { Doubt, GuestPlace } from '../host-state/guests.ts';
import type { Host } from '../host-state/table.ts';
import { isLimited, type Scope, seesHosts } from '../../../core/engine/scope/scope.ts';
import { boundNetworksOf } from '../hosts/bindings.ts';
import { troubledGuestsOf } from '../hosts/guest-problems.ts';
import { senderOf } from '../hosts/filter/findings.ts';
import type { VmReference } from '../vms/vm.ts';
import type { ChainsOptions } from './options.ts';
import { REFUSAL_MS } from './refusals.ts';
import type { Silences } from './silences.ts';
import { findSplitNic } from './split-nics.ts';

/** This many VMs stand for a larger group, such as the VMs of a network whose dnsmasq has failed. */
const FEW = 20;
/** How many allocations of a network are read to find those VMs. */
const MAX_READ = 5000;

/** Undefined stands for a step of the search that has found nothing, so that the caller can pause. */
type Found = Generator<VmReference | undefined, void, void>;

/** The suspects that one scope may see. A VM may occur several times. */
export class Suspects {
  readonly #options: ChainsOptions;
  readonly #scope: Scope;

  constructor(options: ChainsOptions, scope: Scope) {
    this.#options = options;
    this.#scope = scope;
  }

  /** Yields them in the order of urgency, because the caller examines only so many. @param namesakes see `SharedNames.all` */
  *all(namesakes: readonly LocatedAllocation[][], silences: Silences): Found {
    const living = [...this.#options.hosts.all.values()].filter(({ death }) => !death);
    for (const host of living) yield* this.#reportedBy(host);
    yield* this.#sighted();
    yield* this.#ofOwnDnsmasq();
    yield* this.#ofSiteDns();
    // Any other caller gets the problems of hosts from the hosts themselves.
    if (!seesHosts(this.#scope)) for (const host of this.#options.hosts.all.values()) yield* this.#ofTroubledHost(host);
    for (const holders of namesakes.slice(0, FEW)) for (const each of holders.slice(0, FEW)) yield this.#vmOf(each);
    for (const host of living) yield* this.#leftBehindBy(host);
    for (const host of living) yield* this.#refusedOn(host);
    for (const host of living) yield* this.#guestsOf(host, 'misnamed');
    for (const host of living) for (const place of silences.on(host).slice(0, FEW)) yield this.#ownerOf(place);
    yield* this.#withSplitNic();
    let room = FEW;
    for (const host of living) {
      for (const suspect of this.#guestsOf(host, 'silent')) {
        yield suspect;
        if (suspect && --room === 0) return;
      }
    }
  }

  *#reportedBy(host: Host): Found {
    const { hosts, visibility } = this.#options;
    const { name, filter = [], kept = [] } = host.report;
    yield* this.#guestsOf(host, 'contradicted');
    for (const { vm_id } of hostProblemsOf(host.report)) yield this.#named(vm_id, name);
    for (const finding of filter) yield this.#named(senderOf(finding, host.report)?.vm_id ?? finding.vm_id, name);
    for (const { vrf, ip } of filter) if (ip !== undefined) yield this.#ownerOf({ vrf, ip });
    const isKeptByGuest = new Set(kept.flatMap(({ id, by }) => (by === 'running' ? id : [])));
    if (isKeptByGuest.size === 0 && !hosts.inventories.has(name)) return;
    const networks = boundNetworksOf(visibility, this.#scope, host);
    // A guest still runs here although its address has gone elsewhere, perhaps with a second guest.
    for (const network of networks) {
      for (const id of isKeptByGuest) {
        const offset = network.reservations.get(id)?.first;
        if (offset !== undefined) yield this.#at(network, offset);
      }
    }
    for (const { guest } of troubledGuestsOf(hosts, name, networks)) {
      yield this.#named(guest.vm_id, name);
      for (const place of guest.addresses ?? []) yield this.#ownerOf(place);
    }
  }

  *#guestsOf({ report }: Host, doubt: Doubt): Found {
    for (const place of this.#options.hosts.guests.get(report.name)?.inDoubt[doubt].values() ?? []) {
      yield this.#ownerOf(place);
    }
  }

  /** The owners or former owners of the addresses at which an unexpected device was seen, and the VMs whose MACs those devices have. */
  *#sighted(): Found {
    const { visibility, observed } = this.#options;
    for (const { region: vrf, resource } of [...observed.unexpected]) {
      yield this.#ownerOf({ vrf, ip: resource.ip });
      for (const network of visibility.containing(this.#scope, resource.ip, vrf)) {
        for (const allocation of network.byMac(resource.mac)) yield this.#vmOf({ network, allocation });
        yield this.#formerOwnerAt(network, network.offsetOf(resource.ip));
      }
    }
  }

  *#ofOwnDnsmasq(): Found {
    const { localDhcp, visibility } = this.#options;
    if (!localDhcp?.faults.length) return;
    const subjects = new Set(localDhcp.faults.flatMap((fault) => fault.subjects));
    for (const network of visibility.ordered(this.#scope).filter(({ id }) => localDhcp.serves(id))) {
      if (subjects.has(network.cidrText)) yield* this.#someIn(network, ({ allocation }) => allocation.attributes.mac);
      for (const ip of subjects) yield this.#at(network, network.offsetOf(ip));
    }
  }

  *#ofSiteDns(): Found {
    const { siteDns, visibility } = this.#options;
    for (const { zone, error, problem_details: problems } of siteDns?.()?.zones ?? []) {
      if (error === null && problems.length === 0) continue;
      const names = new Set(problems.map(({ name }) => name));
      const isAffected = ({ network, allocation }: LocatedAllocation) => {
        const name = dnsNameOf(network, allocation);
        return name !== undefined && (error !== null || names.has(name));
      };
      for (const network of visibility.ordered(this.#scope)) {
        if (!isInDomain(network.settings.meta?.domain ?? '', zone)) continue;
        for (const { ip } of problems) if (ip !== undefined) yield this.#at(network, network.offsetOf(ip));
        yield* this.#someIn(network, isAffected, error === null ? FEW : 1);
      }
    }
  }

  *#ofTroubledHost(host: Host): Found {
    const { visibility, statuses, hosts } = this.#options;
    const { name } = host.report;
    const networks = boundNetworksOf(visibility, this.#scope, host);
    if (networks.length === 0) return;
    const { isInStep, status, problems } = statuses.statusOf(this.#scope, host, false);
    if (isInStep || (status === 'online' && isStarting(problems))) return;
    for (const { vrf, subjects } of hosts.guests.get(name)?.faults ?? []) {
      for (const ip of subjects.filter((each) => parseAddress(each))) yield this.#ownerOf({ vrf, ip });
    }
    for (const network of networks) {
      for (const ip of host.report.addresses ?? []) yield this.#at(network, network.offsetOf(ip));
    }
    for (const network of networks) {
      yield* this.#someIn(network, ({ allocation: { attributes } }) => attributes.mac && isOnHost(attributes, name));
    }
  }

  /** The VMs that have run on a host in a network that it no longer serves. */
  *#leftBehindBy({ report: { name, former_networks = [] } }: Host): Found {
    const hasRunHere = (each: LocatedAllocation) => isOnHost(each.allocation.attributes, name) && hasStarted([each]);
    for (const id of former_networks) {
      const network = this.#options.visibility.find(this.#scope, id);
      if (network) yield* this.#someIn(network, hasRunHere);
    }
  }

  *#refusedOn(host: Host): Found {
    const { hosts, visibility, now } = this.#options;
    const { name } = host.report;
    const since = now() - REFUSAL_MS;
    const recent = [...(hosts.guests.get(name)?.refusals.values() ?? [])].filter(({ at }) => at > since);
    for (const { vm_id, macs } of recent.reverse()) {
      yield this.#named(vm_id, name);
      // A VM that a user has entered under another ID is known only by the MAC of the refused domain.
      for (const network of boundNetworksOf(visibility, this.#scope, host)) {
        for (const allocation of macs.flatMap((mac) => network.byMac(mac))) yield this.#vmOf({ network, allocation });
      }
    }
  }

  /** No index has these VMs, so a large site is searched only in part. Most NICs with several addresses have an IPv6 address. */
  *#withSplitNic(): Found {
    const { visibility, finder, realms } = this.#options;
    let unread = MAX_READ;
    let room = FEW;
    for (const network of visibility.ordered(this.#scope)) {
      yield undefined;
      if (network.cidr.family !== 6) continue;

      for (const { vm_id: vmId, attributes } of network.allocations()) {
        const all =
          vmId === '' || attributes.mac === undefined ? [] : finder.visible(this.#scope, { vmId, vrf: network.vrf });
        const isSplit = findSplitNic(realms, all) !== undefined;
        yield isSplit ? { vmId, vrf: network.vrf } : undefined;
        if (--unread === 0 || (isSplit && --room === 0)) return;
      }
    }
  }

  *#someIn(network: Network, matches: (located: LocatedAllocation) => unknown, wanted = FEW): Found {
    let unread = MAX_READ;
    let room = wanted;
    for (const allocation of network.allocations()) {
      const suspect = matches({ network, allocation }) ? this.#vmOf({ network, allocation }) : undefined;
      yield suspect;
      if (--unread === 0 || (suspect && --room === 0)) return;
    }
  }

  /** A VM that a host names need not have an address. Such a VM is in no network, so only that host and the operator see it. */
  #named(vmId: string | undefined, host: string): VmReference | undefined {
    const scope = this.#scope;
    if (vmId === undefined) return undefined;
    const isVisible =
      !isLimited(scope) || scope.host === host || this.#options.finder.visible(scope, { vmId }).length > 0;
    return isVisible ? { vmId } : undefined;
  }

  #ownerOf({ vrf, ip }: GuestPlace): VmReference | undefined {
    const [network] = this.#options.visibility.containing(this.#scope, ip, vrf);
    return network && this.#at(network, network.offsetOf(ip));
  }

  #at(network: Network, offset: bigint | undefined): VmReference | undefined {
    const allocation = offset === undefined ? undefined : network.byOffset(offset);
    return allocation && this.#vmOf({ network, allocation });
  }

  #formerOwnerAt({ vrf, released }: Network, offset: bigint | undefined): VmReference | undefined {
    if (offset === undefined || isLimited(this.#scope)) return undefined;
    const { vm_id: vmId = '' } = released?.sticky.at(offset) ?? released?.at(offset) ?? {};
    return vmId === '' ? undefined : { vmId, vrf };
  }

  #vmOf({ network, allocation: { vm_id, attributes } }: LocatedAllocation): VmReference | undefined {
    const isVisible = vm_id !== '' && this.#options.visibility.canSeeAllocation(this.#scope, attributes);
    return isVisible ? { vmId: vm_id, vrf: network.vrf } : undefined;
  }
}
