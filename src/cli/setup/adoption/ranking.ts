import type { Clue, EvidenceSource } from './evidence.ts';

/** The sources in order of trust. For a running guest, the address in use counts most; for a stopped one, the configured address. */
const OF_RUNNING: readonly EvidenceSource[] = ['guest agent', 'neighbor', 'ipconfig', 'lease', 'static host'];
const OF_STOPPED: readonly EvidenceSource[] = ['ipconfig', 'static host', 'lease', 'neighbor'];

interface RankedEvidence {
  /** The address with the best evidence, or undefined if there is none. */
  readonly ip: string | undefined;
  /** Other addresses for which the evidence is just as good. */
  readonly others: readonly string[];
  /** The sources that name `ip`, the best first. */
  readonly sources: readonly EvidenceSource[];
  /** The clues that name another address. */
  readonly overruled: readonly Clue[];
}

/**
 * Decides which address a NIC has in one network. The best source with a clue names the candidates. Each later source narrows them to the
 * addresses that it names too, unless it names none of them.
 *
 * @param recorded the NIC's allocations, which count least
 */
export function rankEvidence(
  { isRunning }: { readonly isRunning: boolean },
  clues: readonly Clue[],
  recorded: readonly { readonly ip: string }[] = [],
): RankedEvidence {
  const order = isRunning ? OF_RUNNING : OF_STOPPED;
  let candidates: string[] = [];
  for (const list of [...order.map((source) => clues.filter((clue) => clue.source === source)), recorded]) {
    const shared = list.map(({ ip }) => ip).filter((ip) => candidates.length === 0 || candidates.includes(ip));
    if (shared.length > 0) candidates = [...new Set(shared)];
  }
  const [ip, ...others] = candidates;
  return {
    ip,
    others,
    sources: order.filter((source) => clues.some((clue) => clue.source === source && clue.ip === ip)),
    overruled: clues.filter((clue) => clue.ip !== ip && !recorded.some((each) => each.ip === clue.ip)),
  };
}

/** Returns a note if the evidence about a VM's address disagrees. */
export function overruledNotes(
  name: string,
  { ip, sources, overruled }: Pick<RankedEvidence, 'ip' | 'overruled'> & { readonly sources: readonly string[] },
): string[] {
  if (ip === undefined || overruled.length === 0) return [];
  const others = new Set(overruled.map((clue) => `${clue.ip} (${clue.source})`));
  return [`${name} keeps ${ip} (${sources.join(', ')}), although setup has also found ${[...others].join(', ')}.`];
}
