// The findings about two guests at one address.
import { conflictRemedyOf } from '../../../api/wording/drift-words.ts';
import { conflictRenewalMs } from '../../observed/agents.ts';
import type { AgentSighting } from '../../observed/observed.ts';
import { hostProblemsOf } from '../../../api/values/host-problems.ts';
import { standsForHost } from '../../../core/pool/decide/host.ts';
import { guestIdOf } from '../../../core/pool/owner/link.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { foldVm } from '../../../base/uuid.ts';
import { HOUR_MS } from '../../../base/time-units.ts';
import { command } from '../../../core/engine/wording/remedy.ts';
import { isLimited, seesHosts } from '../../../core/engine/scope/scope.ts';
import { describeVm, vmWithMac } from '../../../core/engine/wording/vm-words.ts';
import { isLeftToRouter } from '../holds/idle-addresses.ts';
import { findWrongLease } from '../hosts/other-leases.ts';
import {
  ago,
  ASK_OPERATOR,
  brokenLink,
  ifUnrepaired,
  type LinkFinding,
  okLink,
  skippedLink,
  unknownLink,
} from './finding.ts';
import type { Sources, WhySubject } from './subject.ts';

/** A sighting counts as recent for this many milliseconds. Sightings are renewed about once an hour. */
const RECENT_MS = 2 * HOUR_MS;
/** The time allowed for the next report of a conflict, in milliseconds. While a conflict lasts, an agent reports it at least every 90 s. */
const REPORT_MS = 95_000;
/** The target of a migration may report the arrival before the source reports the stop. The source has this many milliseconds for that. */
const STOP_REPORT_MS = 10_000;

/** What agents have seen on their segments. */
export interface SeenDevices {
  last(network: Network, offset: bigint): AgentSighting | undefined;
  /** The last sighting of another device at an allocated address. */
  rivalAt(network: Network, offset: bigint): AgentSighting | undefined;
  /** The sightings of a MAC at addresses that are not its own, the latest first. */
  straysOf(network: Network, mac: string): AgentSighting[];
  /** Whether a MAC uses an address that ippool could allocate, and no operator has accepted that. */
  isStranger(network: Network, ip: string, mac: string): boolean;
  /** Defined if an operator has accepted conflicts at an address. */
  acceptanceAt(network: Network, offset: bigint): object | undefined;
  /** Whether a sighting is implausible, as those of a router with proxy ARP are. */
  isDoubted(network: Network, sighting: AgentSighting): boolean;
}

/** Names the device with a MAC, as the subject of a sentence. For a limited token, it reveals neither the VM nor the MAC. */
export function describeDevice({ scope, network }: WhySubject, mac: string): string {
  return isLimited(scope) ? 'Another device' : `${vmWithMac(network, mac) ?? 'Another device'} (${mac})`;
}

type SeenSources = Pick<Sources, 'hosts' | 'statuses'> & { readonly sightings: SeenDevices };

export function seenLink(sources: SeenSources, subject: WhySubject): LinkFinding {
  const { network, allocation, ip, now } = subject;
  const conflicts = [
    hostAddressLink(sources, subject),
    rivalLink(sources, subject),
    ...trespassLinks(sources, subject),
  ].flatMap((each) => each ?? []);
  const conflict = conflicts.find(({ kind }) => kind === 'conflict') ?? conflicts[0];
  if (conflict) return conflict;
  const last = sources.sightings.last(network, allocation.offset);
  if (!last) return { ...unknownLink(`No agent has reported a device at ${ip}`), isUnseen: true };
  const text = `${ip} was in use ${ago(last.seen_at, now)}`;
  return now - last.seen_at < RECENT_MS ? okLink(text) : unknownLink(text);
}

/** Finds a hypervisor that has the VM's address itself. */
function hostAddressLink(
  { hosts }: SeenSources,
  { scope, network, allocation, ip }: WhySubject,
): LinkFinding | undefined {
  const hasAddress = (name: string) =>
    hosts.all.get(name)?.report.addresses?.includes(ip) &&
    !standsForHost(name, allocation.vm_id, allocation.attributes);
  const name = hosts.awaitsAnyIn([network]) ? undefined : hosts.namesServing(network.id).find(hasAddress);
  if (name === undefined) return undefined;
  const remedy = 'Give the VM another address and restart it, or remove the address from the host';
  return brokenLink('address_of_host', `${seesHosts(scope) ? `The host ${name}` : 'A host'} has ${ip} too`, remedy);
}

/** Finds another device at the VM's address. */
function rivalLink(sources: SeenSources, subject: WhySubject): LinkFinding | undefined {
  const { hosts, sightings } = sources;
  const { scope, network, allocation, ip, now } = subject;
  const sighting = sightings.rivalAt(network, allocation.offset);
  if (!sighting) return undefined;
  const { mac } = sighting.resource;
  const text = `${describeDevice(subject, mac)} was seen at ${ip}`;
  if (isLeftToRouter(hosts, network, allocation)) {
    return skippedLink(
      `${text} ${ago(sighting.seen_at, now)}. The other DHCP server may give it away while the VM is stopped`,
    );
  }
  const isGuest = !isLimited(scope) && vmWithMac(network, mac) !== undefined;
  const remedy = isGuest
    ? (findWrongLease(hosts, network, mac, ip)?.remedy ?? conflictRemedyOf(ip, 'guest'))
    : conflictRemedyOf(ip, 'device');
  const finding = conflictLink(sources, subject, sighting, text, remedy);
  const device = describeDevice(subject, mac).replace('Another', 'another');
  const headline = `Address conflict: ${ip} is used by ${device}, but is allocated to ${describeVm(allocation)}`;
  return { ...finding, ip, ...(finding.kind === 'conflict' && { headline }) };
}

/** Finds sightings of the guest at an address that belongs to another owner. */
function trespassLinks(sources: SeenSources, subject: WhySubject): LinkFinding[] {
  const { hosts, sightings } = sources;
  const { scope, network, allocation, ip } = subject;
  const { mac } = allocation.attributes;
  if (mac === undefined) return [];

  const found: LinkFinding[] = [];
  for (const sighting of sightings.straysOf(network, mac)) {
    const { resource } = sighting;
    const offset = network.offsetOf(resource.ip);
    const taken = offset === undefined ? undefined : network.byOffset(offset);
    if (!taken || isLeftToRouter(hosts, network, taken)) continue;
    const address = isLimited(scope)
      ? 'an address of another owner'
      : `${resource.ip}, which belongs to ${describeVm(taken)}`;
    const remedy =
      findWrongLease(hosts, network, resource.mac, resource.ip)?.remedy ??
      `Configure the guest to use DHCP, or its own address ${ip}`;
    const finding = conflictLink(sources, subject, sighting, `The guest was seen at ${address}`, remedy);
    found.push({ ...finding, isEffect: true, ...(!isLimited(scope) && { ip: resource.ip }) });
  }
  return found;
}

/**
 * Returns the finding for a conflict: broken while the conflict lasts, and unknown afterwards. A past conflict is not reported as ok,
 * because the other device may merely be quiet. For the same reason, its sighting is kept long after a repair.
 */
function conflictLink(
  { hosts, statuses, sightings }: SeenSources,
  { scope, network, now }: WhySubject,
  sighting: AgentSighting,
  text: string,
  remedy: string,
): LinkFinding {
  const { seen_at, resource } = sighting;
  const cause = conflictCauseOf(network, resource.ip);
  const offset = network.offsetOf(resource.ip);
  if (offset !== undefined && sightings.acceptanceAt(network, offset)) return acceptedLink(text);

  const isStopped = network
    .byMac(resource.mac)
    .some(
      ({ offset, attributes: { host = '' } }) =>
        hosts.guests.get(host)?.at({ vrf: network.vrf, ip: network.ipAt(offset) })?.guest === 'stopped',
    );
  const witness = hosts.all.get(resource.tags.host);
  // Also ask the port filter. The host's neighbor table has only one MAC for the address, but the filter sees the other guest too.
  const isCaught = witness?.report.filter?.some(
    ({ ip, mac, past }) => ip === resource.ip && mac === resource.mac && !past,
  );
  // Only a later report of the same host can show that the conflict has ended.
  const { status, lastSeen } = witness ? statuses.statusOf(scope, witness, false) : { status: 'dead', lastSeen: now };

  if (!isStopped && (isCaught || lastSeen - seen_at < conflictRenewalMs(sighting) + REPORT_MS)) {
    return {
      ...brokenLink(
        sightings.isDoubted(network, sighting) ? 'doubted_conflict' : 'conflict',
        status === 'online' ? text : `${text} (${ago(seen_at, now)}, by a host that is ${status} now)`,
        remedy,
      ),
      cause,
    };
  }

  const since = isStopped ? 'That guest has stopped since' : 'It has not been seen there since';
  const past = unknownLink(`Past (${ago(seen_at, now)}): ${text}. ${since}`, ifUnrepaired(remedy));
  return { ...past, kind: 'past_conflict', cause };
}

/** All findings about two devices at one address have this cause. */
export function conflictCauseOf({ vrf }: Network, ip: string): string {
  return `${vrf} ${ip}`;
}

export function acceptedLink(text: string): LinkFinding {
  return { ...skippedLink(`Accepted with ippool drift ignore: ${text}`), kind: 'accepted_conflict' };
}

/** Marks a conflict at the VM's own address as accepted, if an operator has done that. */
export function withAcceptance({ sightings }: SeenSources, subject: WhySubject, finding: LinkFinding): LinkFinding {
  const isAccepted = finding.kind === 'conflict' && sightings.acceptanceAt(subject.network, subject.allocation.offset);
  return isAccepted ? acceptedLink(finding.text) : finding;
}

/** Finds a second guest of the VM that still runs on a former host, as can happen after a forced start. */
export function secondGuestLink({ hosts, statuses }: Sources, subject: WhySubject): LinkFinding | undefined {
  const { scope, vm, now, network, allocation, host } = subject;
  if (host === undefined || vm.migratingTo !== undefined) return undefined;

  const hold = network.reservationIndex.holdAt(allocation.offset);
  const isOverdue = hold !== undefined && now - hold.created_at >= STOP_REPORT_MS;
  const id = foldVm(guestIdOf(allocation));
  for (const [name, other] of hosts.all) {
    if (name === host || !hosts.serves(name, network.id)) continue;
    const { kept = [] } = other.report;
    // A host that was declared dead has lost its holds. Its agent reports a problem instead; see features/hypervisors/agent/reconciler.ts.
    const isRunning =
      (isOverdue && kept.some((each) => each.id === hold.id && each.by === 'running')) ||
      hostProblemsOf(other.report).some(({ kind, vm_id }) => kind === 'second_guest' && vm_id === id);
    if (!isRunning || statuses.statusOf(scope, other, false).status !== 'online') continue;
    const move = command('vm move', vm.id, '--to', name, '--force', '--from', host);
    if (isLimited(scope)) return brokenLink('second_guest', 'The VM also runs on another host', ASK_OPERATOR);
    const remedy = `If it runs on both hosts, stop one guest. To keep the one on ${name}, also run ${move}`;
    return brokenLink('second_guest', `The VM belongs to ${host}, but still runs on ${name}`, remedy);
  }
  return undefined;
}
