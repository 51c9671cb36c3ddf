// Decides what each guest may send. Everything here is pure: nftables.ts puts the result into the kernel.
import type { FilterFinding } from '../../../../api/schemas/filter.ts';
import { isInRanges } from '../../../../base/net/range.ts';
import { needlessHolds } from '../memory.ts';
import { includes, isLive, type ServedEntry, type VmRecord } from '../record.ts';
import type { Segment } from '../segment.ts';

/** The host's end of a guest's NIC. */
export interface FilteredPort {
  /** The name of the interface, such as `vnet2`. */
  readonly name: string;
  readonly vmId: string;
  /** The number by which users know a Proxmox guest. */
  readonly vmid?: string;
  readonly mac: string;
  /** The {@link FilterZone.id} of its binding. */
  readonly zone: string;
  /** The addresses that the hypervisor configures on the NIC. */
  readonly staticIps?: readonly string[];
  /** The static addresses that are allowed for now, because the service cannot be asked about them. */
  readonly undecidedIps?: readonly string[];
}

/** The addresses and MACs that the filter guards on the segment of one binding. A filtered port may use them only if they are its own. */
export interface FilterZone {
  readonly id: string;
  readonly vrf: string;
  readonly isEnforced: boolean;
  readonly ranges: readonly string[];
  /** The guarded IPv4 addresses that belong to another DHCP server. They are not in `ranges`. */
  readonly routerIps: ReadonlySet<string>;
  /** The MACs of the NICs that get their IPv4 addresses from that server. */
  readonly routerMacs: ReadonlySet<string>;
  readonly macs: ReadonlySet<string>;
  /** The subset of `macs` whose VMs are running on this host, or migrating to it. */
  readonly liveMacs: ReadonlySet<string>;
  /** The addresses whose owners are known to run on this host. */
  readonly runningIps: ReadonlySet<string>;
}

/** A filtered port, with those guarded addresses and MACs that it may use. */
export interface PortRules extends FilteredPort {
  readonly ips: readonly string[];
  readonly macs: readonly string[];
  /** Whether it may use any of {@link FilterZone.routerIps}, because the other DHCP server may have leased it any of them. */
  readonly isLeftToRouter?: true;
}

export interface Rules {
  /** The zones, by ID. */
  readonly zones: ReadonlyMap<string, FilterZone>;
  /** The filtered ports, by name. Any other port may send anything. */
  readonly ports: ReadonlyMap<string, PortRules>;
}

/** A port's use of an address or a MAC, or its sending of a packet that only a server or router should send. */
export interface PortUse extends Pick<FilterFinding, 'kind' | 'mac' | 'ip'> {
  readonly port: string;
}

export function zoneOf(id: string, segment: Segment, records: readonly VmRecord[]): FilterZone {
  const { vrf, binding } = segment;
  // Leave out VMs that the hypervisor has never reported, because such a VM may be about to be linked to the domain that has its MAC.
  const owners = records.filter(({ state, view }) => state !== 'unknown' && view.filter && !view.awaited);
  const running = owners.filter((record) => doubtOf(record) === undefined);
  const entriesOf = (record: VmRecord) => fixedEntriesOf(record).filter((entry) => segment.includes(entry));
  return {
    id,
    vrf,
    isEnforced: binding.filter === 'enforce',
    ...guardedIn(segment, owners),
    macs: new Set(owners.flatMap(entriesOf).map(({ mac }) => mac)),
    liveMacs: new Set(
      owners
        .filter(isLive)
        .flatMap(entriesOf)
        .map(({ mac }) => mac),
    ),
    runningIps: new Set(running.flatMap(entriesOf).map(({ ip }) => ip)),
  };
}

/**
 * Returns the addresses that the filter guards. Another DHCP server may give the address of a stopped guest to any device, so such an
 * address is guarded only while the guest runs. The service says which guests run, but this host knows about its own guests sooner, and
 * also while the service is unreachable.
 */
function guardedIn(
  segment: Segment,
  owners: readonly VmRecord[],
): Pick<FilterZone, 'ranges' | 'routerIps' | 'routerMacs'> {
  const { vrf, binding, networks } = segment;
  const all = networks.flatMap(({ guarded = [] }) => guarded);
  if (!binding.keep_dhcp) return { ranges: all, routerIps: new Set(), routerMacs: new Set() };
  const idle = new Set(networks.flatMap((network) => network.idle ?? []));
  const routerMacs = new Set<string>();
  for (const record of owners) {
    for (const entry of record.dhcp.filter((each) => segment.isLeftToRouter(record.dhcp, each))) {
      if (!entry.ip.includes(':')) routerMacs.add(entry.mac);
      if (isLive(record)) idle.delete(entry.ip);
      else if (segment.isInRanges(entry) === false) idle.add(entry.ip);
    }
  }
  const guarded = all.filter((text) => !idle.has(text));
  const isRouters = (ip: string) =>
    !ip.includes(':') && segment.isInRanges({ vrf, ip }) === false && !networks.some(({ gateway }) => gateway === ip);
  const routerIps = new Set(guarded.filter(isRouters));
  return { ranges: guarded.filter((text) => !routerIps.has(text)), routerIps, routerMacs };
}

/** Returns a VM's entries, except addresses that the pool has taken away, and floating addresses, whose virtual MACs move between VMs. */
function fixedEntriesOf({ dhcp, view }: VmRecord): ServedEntry[] {
  const floating = view.vm.nics.flatMap(({ addresses }) => addresses.filter((address) => address.floating));
  return dhcp.filter((entry) => !entry.isTaken && !includes(floating, entry));
}

/** Returns why the agent cannot be sure which addresses a guest may use, or undefined if it is sure. */
export function doubtOf(record: VmRecord): string | undefined {
  if (record.forcedStarts ?? record.isBorrowed) return 'the service has not confirmed the start yet';
  if (record.view.awaited) return 'the service has lost data, and not all hosts have registered their VMs again';
  return record.view.filter && isLive(record) ? undefined : 'the service has not said which addresses are allowed';
}

function macsOf({ view, dhcp, retired }: VmRecord): string[] {
  return [...view.vm.nics, ...dhcp, ...retired].flatMap(({ mac }) => mac ?? []);
}

/** Whether a port has a guarded MAC that is not its VM's. */
export function hasForeignMac({ mac }: FilteredPort, zone: FilterZone | undefined, record: VmRecord): boolean {
  return zone?.macs.has(mac) === true && !macsOf(record).includes(mac);
}

/** @returns undefined if the port is not filtered */
export function rulesOf(port: FilteredPort, zone: FilterZone, record: VmRecord): PortRules | undefined {
  const { view, dhcp } = record;
  if (view.filter?.exempt === true || record.forcedStarts || view.awaited) return undefined;

  // The agent is about to confirm the holds that it no longer needs, so the port must stop using their addresses now.
  const needless = needlessHolds(record);
  const held = view.held.filter(({ id }) => !needless.includes(id));

  const macs = macsOf(record);
  if (hasForeignMac(port, zone, record)) {
    // The port has another VM's MAC, so none of the guarded addresses or MACs is allowed on it. After a forced start it is not filtered
    // while that other VM is stopped, because the user has accepted the shared MAC, and it harms nobody.
    return record.isForced && !zone.liveMacs.has(port.mac) ? undefined : { ...port, ips: [], macs: [] };
  }

  // A clone with the static address of its original gets no allocation, so the service sends no filter data for it. Recognize it here, and
  // allow it none of the guarded addresses.
  const isClone = !view.filter && macs.length === 0 && port.staticIps?.some((ip) => zone.runningIps.has(ip));
  if (isClone) return { ...port, ips: [], macs: [] };

  if (doubtOf(record) !== undefined) return undefined;
  const ips = [...(view.filter?.addresses ?? []), ...dhcp, ...held].flatMap(({ vrf, ip }) =>
    vrf === zone.vrf ? ip : [],
  );
  return {
    ...port,
    ips: [...new Set([...ips, ...(port.undecidedIps ?? [])])],
    macs: [...new Set(macs)],
    ...(zone.routerMacs.has(port.mac) && { isLeftToRouter: true }),
  };
}

/** Whether a use violates the rules. The nft rules in ruleset.ts make the same decision for each packet. */
export function isWrong({ zones, ports }: Rules, { port: name, kind, mac, ip = '' }: PortUse): boolean {
  const port = ports.get(name);
  const zone = port && zones.get(port.zone);
  if (!zone) return false;
  if (kind === 'mac') return zone.macs.has(mac) && !port.macs.includes(mac);
  const isGuarded = zone.routerIps.has(ip) ? !port.isLeftToRouter : isInRanges(zone.ranges, ip);
  return kind === 'server' || (isGuarded && !port.ips.includes(ip));
}
