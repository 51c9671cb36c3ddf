import type { Dnsmasq } from './dnsmasq.ts';

/** A reason why dnsmasq does not serve some addresses. */
export interface Fault {
  /** The affected subnets, as CIDRs, and the affected single addresses. */
  readonly subjects: readonly string[];
  /** The cause and the remedy. */
  readonly text: string;
}

/**
 * Collects all faults of a dnsmasq.
 *
 * @param problem the problem of the last sync, which affects all subnets
 * @param cidrs the CIDRs of all subnets
 */
export function faultsOf(
  dnsmasq: Pick<Dnsmasq, 'listeners' | 'conflicts'>,
  problem: string | undefined,
  cidrs: readonly string[],
): Fault[] {
  return [
    ...(problem === undefined ? [] : [{ subjects: cidrs, text: problem }]),
    ...dnsmasq.listeners.unreached.map((cidr) => ({ subjects: [cidr], text: dnsmasq.listeners.whyUnreached(cidr) })),
    ...dnsmasq.conflicts.map(({ displaced, text }) => ({ subjects: displaced, text })),
  ];
}
