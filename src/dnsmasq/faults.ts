import type { Dnsmasq } from './dnsmasq.ts';
import { unreachedText } from './keeper.ts';

/** A reason why dnsmasq does not serve some addresses. */
export interface Fault {
  /** The CIDRs of subnets, and single addresses. */
  readonly subjects: readonly string[];
  /** The cause and the remedy. */
  readonly text: string;
}

/** @param problem that of the last sync, which concerns all subnets @param cidrs those subnets */
export function faultsOf(
  { unreached, conflicts }: Pick<Dnsmasq, 'unreached' | 'conflicts'>,
  problem: string | undefined,
  cidrs: readonly string[],
): Fault[] {
  return [
    ...(problem === undefined ? [] : [{ subjects: cidrs, text: problem }]),
    ...unreached.map((cidr) => ({ subjects: [cidr], text: unreachedText(cidr) })),
    ...conflicts.map(({ displaced, text }) => ({ subjects: displaced, text })),
  ];
}
