import { abbreviateNames } from '../../base/abbreviate.ts';
import { BITS } from '../../base/net/address.ts';
import { formatCidr } from '../../base/net/cidr.ts';
import { plural } from '../../base/plural.ts';
import type { Allocation } from '../../core/pool/allocation/allocation.ts';
import { AllocationIds } from '../../core/pool/allocation/allocation-id.ts';
import { innerGateway } from '../../core/pool/network/network-shape.ts';
import type { Network } from '../../core/pool/network/network.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { capacityOf, type CheckFinding, findingOf, MAX_SUBJECTS, type FindingSubject, subjectOf } from './finding.ts';
import { ownSpanOf } from './name-hashes.ts';
import { type Lack, LACKS, type SurveyPart } from './survey.ts';

/** A network is reported as oversized only after this many days, when its usage shows how much it needs. */
const GROWN_DAYS = 90;
/** A smaller size is suggested only if it has room for this many times the network's allocations. */
const ROOM = 4n;

/** Finds what is wrong with the allocations of a network. */
export class AllocationCheck {
  readonly #network: Network;
  readonly #ids = new AllocationIds();

  constructor(network: Network) {
    this.#network = network;
  }

  /** Finds MAC addresses that several VMs share. Yields undefined for each step without a finding. */
  *macs(): Generator<CheckFinding | undefined, void, void> {
    for (const mac of [...this.#network.sharedMacs].sort()) yield this.ofMac(mac);
  }

  /**
   * Returns the findings about the network's allocations as a whole.
   *
   * @param parts the survey of the network
   * @param now milliseconds since 1970
   */
  findings(parts: readonly SurveyPart[], now: number): CheckFinding[] {
    const network = this.#network;
    const { id, cidrText } = network;
    const found = [this.#checkSize(now)];
    const sumOf = (field: Lack | 'count') => parts.reduce((sum, part) => sum + part[field], 0);
    const withoutOwner = sumOf('withoutOwner');
    const withoutLease = sumOf('withoutLease');
    const leases = sumOf('count') - withoutLease;

    const [nobody, ...unowned] = this.#firstWith('withoutOwner', parts);
    if (nobody) {
      const problem = `${cidrText} has ${plural(withoutOwner, 'allocation')} without a VM, a host name, or a description`;
      const remedy = [
        'Find out who uses them',
        `ippool allocation edit ${nobody.at} -n ${id} --description WHO`,
      ] as const;
      found.push(findingOf('no_owner', [nobody, ...unowned], problem, remedy, { key: id }));
    }

    const [endless, ...unleased] = leases > withoutLease ? this.#firstWith('withoutLease', parts) : [];
    if (endless) {
      const problem = `${cidrText} has ${plural(withoutLease, 'allocation')} without a lease, and ${leases} with one`;
      const remedy = [
        'Give them a lease if they should end',
        `ippool allocation renew ${endless.at} -n ${id} --ttl 24h`,
      ] as const;
      found.push(findingOf('no_lease', [endless, ...unleased], problem, remedy, { key: id }));
    }

    return found.flatMap((finding) => finding ?? []);
  }

  subjectOf(allocation: Allocation): FindingSubject {
    const network = this.#network;
    const id = this.#ids.of({ network, allocation });
    return { kind: 'allocation', id, vrf: network.vrf, at: network.ipAt(allocation.offset) };
  }

  #firstWith(lack: Lack, parts: readonly SurveyPart[]): FindingSubject[] {
    const network = this.#network;
    const subjects: FindingSubject[] = [];
    for (const part of parts) {
      if (part[lack] === 0) continue;
      for (const step of network.scan(({ facts, hasVm }) => LACKS[lack](facts, hasVm), ownSpanOf(network, part))) {
        if (typeof step !== 'number' && subjects.push(this.subjectOf(step)) === MAX_SUBJECTS) return subjects;
      }
    }
    return subjects;
  }

  /** Floating addresses may share a MAC, such as that of a VRRP group. */
  ofMac(mac: string): CheckFinding | undefined {
    const all = this.#network.byMac(mac).filter(({ vm_id }) => vm_id !== '');
    const vms = [...new Set(all.map(({ vm_id }) => vm_id))];
    const [first, ...others] = all.map((allocation) => this.subjectOf(allocation));
    if (!first || vms.length < 2 || all.every(({ attributes }) => attributes.floating)) return undefined;
    const { id } = this.#network;
    const problem = `${vms.length} VMs have the MAC ${mac}, so that their traffic gets lost: ${abbreviateNames(vms)}`;
    const remedy = [
      'Give all but one another MAC',
      `ippool allocation edit ${others[0]?.at ?? ''} -n ${id} --mac MAC`,
    ] as const;
    return findingOf('duplicate_mac', [first, ...others], problem, remedy, { key: `${id}:${mac}` });
  }

  /** Reports a network that could shrink to half its size or less and still contain all its allocations and reservations. */
  #checkSize(now: number): CheckFinding | undefined {
    const network = this.#network;
    const { cidr, created_at, allocated, origin, reservations, cidrText, settings, subnets } = network;
    if (settings.meta?.point_to_point) return undefined; // its CIDR only covers the addresses that a provider has assigned
    const gateway = innerGateway(network);
    if (cidr.family === 6 || now - created_at < GROWN_DAYS * DAY_MS) return undefined;
    const lowest = network.within(network.assignable.space);
    if (!lowest) return undefined;

    const inUse = [lowest.offset, ...[...reservations.values()].flatMap(({ first, last }) => [first, last])];
    const addresses = [...inUse.map((offset) => origin + offset), ...(gateway === undefined ? [] : [gateway])];
    const needed = subnets ? allocated * ROOM * subnets.size : allocated * ROOM + 2n;
    let { prefixLength } = cidr;
    const isEnough = (length: number) => {
      const host = BigInt(BITS[cidr.family] - length);
      const [first = 0n, ...others] = addresses.map((address) => address >> host);
      const behind = { first: ((first + 1n) << host) - origin, last: network.assignable.space.last };
      return 1n << host >= needed && others.every((other) => other === first) && !network.within(behind);
    };
    while (prefixLength < 29 && isEnough(prefixLength + 1)) prefixLength++;
    if (prefixLength === cidr.prefixLength) return undefined;

    const host = BigInt(BITS[cidr.family] - prefixLength);
    const smaller = formatCidr({ ...cidr, prefixLength, base: ((addresses[0] ?? cidr.base) >> host) << host });
    const problem = `${cidrText} has ${allocated} of ${capacityOf(network)} addresses allocated, all of them in ${smaller}`;
    const remedy = ['Let it shrink', `ippool network resize ${network.id} --cidr ${smaller} --dry-run`] as const;
    return findingOf('oversized', [subjectOf(network)], problem, remedy, { block: smaller });
  }
}
