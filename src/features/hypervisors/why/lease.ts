// Interprets what an agent knows about a guest.
import type { GuestAddressState } from '../host-state/guests.ts';
import { conflictCauseOf, describeDevice } from './conflicts.ts';
import { brokenLink, type LinkFinding, okLink, skippedLink, unknownLink } from './finding.ts';
import type { WhySubject } from './subject.ts';

const DECLINE = 'After a guest declines an address, dnsmasq withholds it for 10 minutes, or until it is restarted';
const DUID =
  'If the guest has a new DUID, as after a reinstallation, dnsmasq keeps the address for the old one until the lease ends. ' +
  'Wait for that, or restore the DUID. Otherwise, check that the guest is not paused and runs a DHCPv6 client';

export function startLink({ guest }: GuestAddressState): LinkFinding {
  if (guest === 'stopped') return skippedLink('The VM is stopped');
  if (guest === 'unknown') return unknownLink('No hypervisor has reported this VM to the agent');
  return okLink('The VM is running');
}

export function leaseLink(subject: WhySubject, state: Omit<GuestAddressState, 'vrf' | 'ip' | 'mac'>): LinkFinding {
  const { vm, ip, allocation } = subject;
  const { guest, lease, answer, other_lease, external } = state;
  const { mac = '' } = allocation.attributes;
  if (guest === 'stopped') return skippedLink('A stopped VM needs no lease');
  if (guest === 'booting') return unknownLink(`The guest has just started or migrated, and has not leased ${ip} yet`);

  // An answer from another NIC of the same VM is no conflict, because Linux answers for all of its addresses on each of its NICs.
  if (typeof answer === 'string' && answer !== mac && !vm.nics.some((nic) => nic.mac === answer)) {
    const device = describeDevice(subject, answer);
    const effect = lease === 'current' ? '' : ', and the guest has no lease: it has probably declined the address';
    const finding = external
      ? brokenLink(
          'conflict',
          `${device} answers at ${ip}`,
          `Reserve ${ip} for ${mac} in the other DHCP server, or give the VM another address`,
        )
      : brokenLink(
          'conflict',
          `${device} answers at ${ip}${effect}`,
          `Give that device or the VM another address. ${DECLINE}`,
        );
    return { ...finding, cause: conflictCauseOf(subject.network, ip), isEffect: true, ip };
  }

  if (other_lease?.ip === ip) return okLink(`The DHCP server ${other_lease.server} has leased ${ip} to the guest`);
  if (external) return externalLink(ip, answer);
  if (lease === 'current' && answer !== null) return okLink(`dnsmasq has leased ${ip} to the guest`);
  if (typeof answer === 'string') {
    return okLink(`The guest answers at ${ip}, with a static configuration or an earlier lease`);
  }
  if (guest === 'unknown') {
    return unknownLink(`${ip} is not leased, and the VM may be stopped`, `If it runs, check ${clientCheckOf(subject)}`);
  }

  const remedy = silenceRemedyOf(subject, state);
  if (lease === 'current' || lease === 'earlier') {
    return answer === null
      ? brokenLink('silent_guest', `${ip} is still leased, but the guest does not answer there`, remedy)
      : unknownLink(`The guest has not renewed the lease of ${ip} since it started`, remedy);
  }
  if (answer === null) {
    return brokenLink('silent_guest', `The guest has no lease of ${ip}, and does not answer there`, remedy);
  }

  const unprobed = `${remedy}. With "observe" on its binding, the agent also recognizes a static configuration`;
  return lease === 'never'
    ? brokenLink('silent_guest', `The guest has not leased ${ip} since it started`, unprobed)
    : unknownLink(`${ip} is not leased, but the guest may still use it, as after a migration or a rename`, unprobed);
}

/** Says what to do about a running guest that does not use its address. */
export function silenceRemedyOf(subject: WhySubject, { lease }: Pick<GuestAddressState, 'lease'>): string {
  const { ip, host = 'its host' } = subject;
  const isIpv6 = ip.includes(':');
  const isLeased = lease === 'current' || lease === 'earlier';
  if (isIpv6 && isLeased) return DUID;
  const sweep = isIpv6 ? [] : [`If the guest uses another address, run ippool sweep on ${host} to find it`];
  return [`Check ${clientCheckOf(subject)}`, ...sweep, ...(isLeased ? [] : [DECLINE])].join('. ');
}

function clientCheckOf({ ip, allocation: { attributes } }: WhySubject): string {
  const client = ip.includes(':') ? 'DHCPv6' : 'DHCP';
  return `that the guest runs a ${client} client on the NIC with the MAC ${attributes.mac ?? ''}, and that this NIC is on the right bridge`;
}

/** The lease finding for an address that is left to another DHCP server. ippool does not lease it, so a missing lease is no fault. */
function externalLink(ip: string, answer: GuestAddressState['answer']): LinkFinding {
  if (typeof answer === 'string') return okLink(`The guest answers at ${ip}`);
  if (answer === undefined) return skippedLink(`${ip} needs no lease from ippool`);
  return unknownLink(`The guest does not answer at ${ip}`, 'See which address the other DHCP server has given it');
}
