import { reportedProblem } from '../../../api/values/released-sentences.ts';
import type { WithRemedy } from '../../../base/remedy.ts';
import { DAY_SECONDS, HOUR_SECONDS } from '../../../base/time-units.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import type { FindingKind } from './ratings.ts';

/** The links of the chain, in their order. */
export const LINKS = ['allocation', 'mac', 'host', 'agent', 'dnsmasq', 'start', 'lease', 'dns', 'seen'] as const;
export type LinkName = (typeof LINKS)[number];

/** The state of one link. */
export interface LinkFinding extends WithRemedy {
  /** `skipped` means that the VM does not need this link now. */
  readonly status: 'ok' | 'broken' | 'unknown' | 'skipped';
  readonly text: string;
  /** Decides how `ippool status` lists the finding. Every broken link has one. */
  readonly kind?: FindingKind;
  /** The text for a list of problems, if it differs from the VM's name followed by `text`. */
  readonly headline?: string;
  /** Findings with the same cause are one problem, even for different VMs. Defaults to the headline. */
  readonly cause?: string;
  /** Set if another finding with this cause describes it better. */
  readonly isEffect?: boolean;
  /** Set if no agent has reported a device at the address. */
  readonly isUnseen?: boolean;
  /** The address that two devices use. */
  readonly ip?: string;
}

export type LinkFindings = Partial<Record<LinkName, LinkFinding>>;

export const okLink = (text: string): LinkFinding => ({ status: 'ok', text });
export const skippedLink = (text: string): LinkFinding => ({ status: 'skipped', text });
export const unknownLink = (text: string, remedy?: string): LinkFinding => ({ status: 'unknown', text, remedy });

export function brokenLink(kind: FindingKind, text: string, remedy: string): LinkFinding {
  return { status: 'broken', kind, text, remedy };
}

export const ASK_OPERATOR = 'Ask the operator of ippool: a token without limits shows the cause';

/**
 * Turns a reported problem into the finding for a broken link. The message may name paths and other VMs, so a limited
 * token gets only the summary.
 */
export function brokenBy(kind: FindingKind, scope: Scope, message: string, summary: string): LinkFinding {
  if (isLimited(scope)) return brokenLink(kind, summary, ASK_OPERATOR);
  const { cause, remedy } = reportedProblem(message);
  const finding = remedy === undefined ? brokenLink(kind, summary, message) : brokenLink(kind, cause, remedy);
  return { ...finding, headline: finding.text, cause: message };
}

/** Words the remedy for a fault that was last seen a while ago, and may already be repaired. */
export function ifUnrepaired(remedy: string): string {
  return `Unless you have already repaired this: ${remedy}`;
}

/** Formats the time since `time`, such as `12 s ago`. Both times are in milliseconds. */
export function ago(time: number, now: number): string {
  const seconds = Math.max(0, Math.round((now - time) / 1000));
  if (seconds < 120) return `${seconds} s ago`;
  if (seconds < 2 * HOUR_SECONDS) return `${Math.round(seconds / 60)} min ago`;
  return seconds < 2 * DAY_SECONDS
    ? `${Math.round(seconds / HOUR_SECONDS)} hours ago`
    : `${Math.round(seconds / DAY_SECONDS)} days ago`;
}
