import type { Network } from '../../pool/network.ts';
import type { Block } from '../../pool/tree/tree.ts';

/** The most severe first. */
export const SEVERITIES = ['error', 'warning', 'info'] as const;
export type Severity = (typeof SEVERITIES)[number];

/** All rules; docs/reference/health-checks.md says what each of them finds. */
export const RULE_SEVERITIES = {
  disputed_address: 'error',
  duplicate_mac: 'error',
  duplicate_name: 'warning',
  special_use: 'warning',
  undersized: 'warning',
  long_drain: 'warning',
  former_address: 'warning',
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
} as const satisfies Readonly<Record<string, Severity>>;
export type RuleName = keyof typeof RULE_SEVERITIES;
export const RULE_NAMES = Object.keys(RULE_SEVERITIES) as readonly RuleName[];

/** What a finding is about. */
export interface FindingSubject {
  readonly kind: 'network' | 'container' | 'allocation' | 'reservation';
  readonly id: string;
  readonly vrf: string;
  /** A CIDR, an address, or a range. */
  readonly at: string;
}

/** Something that an operator should look at. */
export interface Finding {
  /** The same as long as the problem lasts. */
  readonly id: string;
  readonly rule: RuleName;
  readonly severity: Severity;
  /** The first one has the problem. At most {@link MAX_SUBJECTS}. */
  readonly objects: readonly FindingSubject[];
  readonly problem: string;
  readonly remedy: string;
  /** The command that helps, with words in capitals for what only a person knows. */
  readonly command: string;
  /** What it depends on, without numbers that change all the time. */
  readonly facts: string;
  /** The CIDR that a network of the wrong size should have. */
  readonly block?: string | undefined;
}

/** Of one finding: the first ones show what is wrong. */
export const MAX_SUBJECTS = 10;

export const DAY_MS = 24 * 60 * 60 * 1000;

/** What to do: in words, and as a command. */
export type Remedy = readonly [remedy: string, command: string];

/** @param options `key`: what the finding is about, if that is not its first object; `facts`: if they are not the command */
export function findingOf(
  rule: RuleName,
  objects: readonly [FindingSubject, ...FindingSubject[]],
  problem: string,
  [remedy, command]: Remedy,
  {
    key = objects[0].id,
    facts = command,
    block,
  }: { readonly key?: string } & Partial<Pick<Finding, 'facts' | 'block'>> = {},
): Finding {
  const severity = RULE_SEVERITIES[rule];
  const some = objects.slice(0, MAX_SUBJECTS);
  return { id: `${rule}:${key}`, rule, severity, objects: some, problem, remedy, command, facts, block };
}

export function subjectOf({ kind, id, vrf, cidrText: at }: Block): FindingSubject {
  return { kind, id, vrf, at };
}

/** How many addresses a network can have allocated at once. */
export function capacityOf({ allocated, available, released }: Network): bigint {
  return allocated + available + (released?.cooling ?? 0n);
}

/** `1 VM`, `2 VMs`. */
export function amount(count: number | bigint, noun: string): string {
  return `${count} ${noun}${Number(count) === 1 ? '' : 's'}`;
}
