/*
 * The health checks. Each rule looks at the pool and returns `CheckFinding`s, which describe a problem and a command that helps.
 * networks.ts, containers.ts, fill.ts, overlaps.ts, and former-addresses.ts check networks and
 * containers; allocations.ts, names.ts, and unknown-hosts.ts check allocations. Reading every allocation is slow, so survey.ts caches
 * counts and name hashes, and rereads only the parts of a network that have changed.
 */

import type { Network } from '../../core/pool/network/network.ts';
import type { Block } from '../../core/pool/tree/tree.ts';
import type { WithRemedy } from '../../base/remedy.ts';

/** The most severe first. */
export const CHECK_SEVERITIES = ['error', 'warning', 'info'] as const;
export type CheckSeverity = (typeof CHECK_SEVERITIES)[number];

/** All rules; docs/reference/health-checks.md says what each of them finds. */
export const RULE_SEVERITIES = {
  disputed_address: 'error',
  duplicate_mac: 'error',
  duplicate_name: 'warning',
  special_use: 'warning',
  undersized: 'warning',
  long_drain: 'warning',
  former_address: 'warning',
  unknown_host: 'info',
  guest_settings: 'info',
  overlap: 'info',
  fragmentation: 'info',
  address_space: 'info',
  oversized: 'info',
  empty_container: 'info',
  naming: 'info',
  no_owner: 'info',
  no_lease: 'info',
  old_reservation: 'info',
} as const satisfies Readonly<Record<string, CheckSeverity>>;
export type RuleName = keyof typeof RULE_SEVERITIES;
export const RULE_NAMES = Object.keys(RULE_SEVERITIES) as readonly RuleName[];

/** What a finding is about. */
export interface FindingSubject {
  readonly kind: 'network' | 'container' | 'allocation' | 'reservation';
  readonly id: string;
  readonly vrf: string;
  /** The object's CIDR, address, or range. */
  readonly at: string;
}

/** Something that an operator should look at. */
export interface CheckFinding extends WithRemedy {
  /** Stays the same for as long as the problem lasts. */
  readonly id: string;
  readonly rule: RuleName;
  readonly severity: CheckSeverity;
  /** The objects involved, at most {@link MAX_SUBJECTS}. The first is the object that has the problem. */
  readonly objects: readonly FindingSubject[];
  readonly problem: string;
  readonly remedy: string;
  readonly command: string;
  /** The facts that the finding is based on, without numbers that change constantly. */
  readonly facts: string;
  /** The CIDR that a network of the wrong size should have. */
  readonly block?: string | undefined;
}

/** The maximum number of objects in one finding. A few are enough to show the problem. */
export const MAX_SUBJECTS = 10;

/** What to do: in words, and as a command. */
export type CheckRemedy = readonly [remedy: string, command: string];

/** Builds a finding. The option `key` identifies it and defaults to the ID of the first object; `facts` defaults to the command. */
export function findingOf(
  rule: RuleName,
  objects: readonly [FindingSubject, ...FindingSubject[]],
  problem: string,
  [remedy, command]: CheckRemedy,
  {
    key = objects[0].id,
    facts = command,
    block,
  }: { readonly key?: string } & Partial<Pick<CheckFinding, 'facts' | 'block'>> = {},
): CheckFinding {
  const severity = RULE_SEVERITIES[rule];
  const some = objects.slice(0, MAX_SUBJECTS);
  return { id: `${rule}:${key}`, rule, severity, objects: some, problem, remedy, command, facts, block };
}

export function subjectOf({ kind, id, vrf, cidrText: at }: Block): FindingSubject {
  return { kind, id, vrf, at };
}

/** Returns the `--subnet-length` flag for a command that adds a similar network, or an empty string if VMs get no subnets of their own. */
export function subnetFlagOf({ subnets }: Network): string {
  return subnets ? ` --subnet-length ${subnets.length}` : '';
}

/** Returns the maximum number of addresses that can be allocated in a network at the same time. */
export function capacityOf({ allocated, available, released }: Network): bigint {
  return allocated + available + (released?.cooling ?? 0n);
}
