import { ApiError } from '../../../client/client.ts';
import { nicName } from '../addresses.ts';
import { limitRanges, recordAddress } from '../outside-ranges.ts';
import type { SetupStep } from '../steps.ts';
import { adoptedVmIdOf } from './conflicts.ts';
import type { Clue } from './evidence.ts';
import type { NicFinding } from './findings.ts';
import { isFromImport, setupRequestFor } from '../../../core/pool/reservation/reservation-kind.ts';
import type { AdoptionSite, AdoptionSubnet } from './subnet.ts';

/** Applies `--range` to a network that has no ranges yet. */
export function rangeSteps(
  { cidr, vrf, forNewVms, needsLimit }: AdoptionSubnet,
  { client }: AdoptionSite,
): SetupStep[] {
  const text = `Give new VMs only ${forNewVms.join(', ')}, and keep the rest of ${cidr} for existing addresses`;
  return needsLimit ? [{ text, run: () => limitRanges(client, { network: cidr, vrf }, forNewVms) }] : [];
}

/**
 * Returns the step that records a NIC's address with its MAC, by which the service recognizes the VM.
 *
 * @param all all findings that are adopted, none of which has a conflict
 */
export function allocationSteps(
  finding: NicFinding,
  all: readonly NicFinding[],
  { client, host }: AdoptionSite,
): SetupStep[] {
  const { vm, mac, ip, subnet, sources } = finding;
  if (ip === undefined) return [];

  const { cidr: network, vrf } = subnet;
  const holder = subnet.allocationAt(ip);
  const hostname = holder?.hostname || vm.name;
  if (holder?.vm_id) {
    const run = () => client.allocations.update(holder.id, { mac, hostname });
    return holder.mac === mac ? [] : [{ text: `Add the MAC of ${vm.name} to ${ip}`, run }];
  }

  const vm_id = adoptedVmIdOf(finding, all);
  const reservation = holder ? undefined : subnet.reservationAt(ip);
  // If a stopped VM answers at its address, it is running on another host. Leave the host unset, so that the other host can claim it.
  const isHere = vm.isRunning || !sources.includes('neighbor');
  const run = async () => {
    const nic = reservation?.vm_id ? reservation.nic : await nicName(client, vm_id, mac);
    // An import's range still protects the leases of other clients.
    const isInRange = reservation !== undefined && isFromImport(reservation.id) && reservation.range !== ip;
    if (reservation?.vm_id === null && !isInRange) await client.networks.unreserve(network, reservation.id, { vrf });

    const request = { network, vrf, ip, vm_id, mac, hostname, ...(nic !== '' && { nic }), ...(isHere && { host }) };
    await recordAddress(client, {
      ...request,
      ...(holder && { claim: true }),
      ...(isInRange && { in_reservation: true }),
    });
  };
  return [{ text: `Allocate ${ip} to ${vm.name}, which has it`, run }];
}

/** Reserves the addresses of other clients, such as the VMs of other hosts, so that new VMs do not get them. */
export function reservationSteps(
  subnet: AdoptionSubnet,
  others: readonly Clue[],
  { client }: AdoptionSite,
): SetupStep[] {
  return others
    .filter(({ ip }) => subnet.isOffered(ip))
    .filter(({ ip }, index, all) => all.findIndex((each) => each.ip === ip) === index)
    .map(({ ip, mac, source }) => {
      const request = setupRequestFor(ip, source, mac);
      const run = () => client.networks.reserve(subnet.cidr, request, { vrf: subnet.vrf });
      return { text: `Reserve ${ip}: ${request.reason}`, run };
    });
}

/**
 * Adds advice to a step's 403 and 409 errors, which may mean that setup has only this host's token. That token cannot change a network
 * (403). It also cannot see imported VMs, so the plan may conflict with their allocations (409).
 */
export function withTokenAdvice(step: SetupStep): SetupStep {
  const run = async () => {
    try {
      await step.run?.();
    } catch (cause) {
      if (!(cause instanceof ApiError) || ![403, 409].includes(cause.status)) throw cause;
      if (cause.code === 'forbidden' && cause.details.network !== undefined) throw cause;
      if (cause.code === 'forbidden' && cause.details.host !== undefined) {
        throw new Error(`${cause.message}. If the VM belongs to another host, leave it out with --skip`, { cause });
      }
      throw new Error(`${cause.message}. If setup has only this host's token, set IPPOOL_TOKEN to an admin token`, {
        cause,
      });
    }
  };
  return { ...step, run };
}
