// The findings about two guests at one address.
import type { AgentSighting } from '../../drift/observed/observed.ts';
import type { Allocation } from '../../pool/allocation.ts';
import { guestIdOf } from '../../pool/link.ts';
import type { Network } from '../../pool/network.ts';
import { foldVm } from '../../pool/uuid.ts';
import { command } from '../core/remedy.ts';
import { isLimited } from '../core/scope.ts';
import { describeVm, vmWithMac } from '../core/vm-words.ts';
import { heldAt } from '../holds/held-addresses.ts';
import { ago, broken, brokenBy, type Finding, ok, unknown } from './finding.ts';
import type { Sources, Subject } from './subject.ts';

/** A sighting is renewed about once an hour; milliseconds. */
const RECENT_MS = 2 * 3_600_000;

/** What agents have seen on their segments. */
export interface SeenDevices {
  last(network: Network, offset: bigint): AgentSighting | undefined;
  /** The MAC of another device that uses an address. */
  conflictAt(network: Network, offset: bigint): string | undefined;
  /** The allocations of others at which a MAC is seen. */
  takenBy(network: Network, mac: string): Allocation[];
}

/** Who has a MAC, as the subject of a sentence. A limited token learns nothing about other VMs. */
export function describeDevice({ scope, network }: Subject, mac: string): string {
  return isLimited(scope) ? 'Another device' : `${vmWithMac(network, mac) ?? 'Another device'} (${mac})`;
}

export function seenLink(sightings: SeenDevices, subject: Subject): Finding {
  const { scope, network, allocation, ip, now } = subject;
  const { mac } = allocation.attributes;
  const rival = sightings.conflictAt(network, allocation.offset);
  if (rival !== undefined) {
    const remedy =
      isLimited(scope) || vmWithMac(network, rival) === undefined
        ? 'Give that device or the VM another address, or correct the MAC of the VM: see ippool drift list'
        : `Remove ${ip} from the network configuration inside that guest`;
    return broken(`${describeDevice(subject, rival)} was seen at ${ip}`, remedy);
  }
  const [taken] = mac === undefined ? [] : sightings.takenBy(network, mac);
  if (taken) {
    const address = isLimited(scope)
      ? 'an address of another owner'
      : `${network.ipAt(taken.offset)}, which belongs to ${describeVm(taken)}`;
    return broken(`The guest was seen at ${address}`, `Configure the guest to use DHCP, or its own address ${ip}`);
  }
  const last = sightings.last(network, allocation.offset);
  if (!last) return unknown(`No agent has reported a device at ${ip}`);
  const text = `${ip} was in use ${ago(last.seen_at, now)}`;
  return now - last.seen_at < RECENT_MS ? ok(text) : unknown(text);
}

/** Finds a guest of the VM on a former host, as after a forced start. */
export function secondGuestLink({ hosts, statuses }: Sources, subject: Subject): Finding | undefined {
  const { scope, vm, network, allocation, host } = subject;
  if (host === undefined || vm.migratingTo !== undefined) return undefined;
  const hold = heldAt(network, allocation.offset);
  const id = foldVm(guestIdOf(allocation));
  for (const [name, other] of hosts.all) {
    if (name === host || !hosts.serves(name, network.id)) continue;
    const { kept = [], problems } = other.report;
    // A host that was declared dead has lost its holds. Its agent reports a problem instead; see agent/reconciler.ts.
    const isRunning =
      kept.some((each) => each.id === hold?.id && each.by === 'running') ||
      problems.some((text) => text.startsWith(`VM ${id} probably runs on both `));
    if (!isRunning || statuses.statusOf(scope, other).status !== 'online') continue;
    const move = command('vm move', vm.id, '--to', name, '--force');
    const message = `The VM belongs to ${host}, but still runs on ${name}. If it runs on both hosts, stop one guest. To keep the one on ${name}, also run ${move}`;
    return brokenBy(scope, message, 'The VM also runs on another host');
  }
  return undefined;
}
