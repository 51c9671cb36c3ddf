// The one wording of a lost quorum, for the service, the agent, the command line, and the console.

/** The view of a node that reaches no majority. The API sends it as `lost_quorum`. */
export interface LostQuorum {
  /** The number of voting nodes that this node reaches, including itself. */
  reached: number;
  total: number;
  /** The names of this node and of the nodes that it does not reach. Only verified callers get them. */
  node?: string;
  missing?: string[];
}

/** Returns the problem and its remedy, each without a final period. */
export function explainLostQuorum({ reached, total, node, missing }: LostQuorum): { problem: string; advice: string } {
  const lacking = Math.floor(total / 2) + 1 - reached;
  const names = missing?.map((name) => nameOf(name, 'node'));
  const toStart = names ? someOf(names, lacking) : lacking === 1 ? 'another node' : `${lacking} more nodes`;
  const lost = names
    ? (['it is', 'both are'][names.length - 1] ?? 'all of them are')
    : `the missing ${total - reached === 1 ? 'node is' : 'nodes are'}`;
  return {
    problem: `${node === undefined ? 'This node' : nameOf(node, 'Node')} reaches only ${reached} of ${total} nodes`,
    advice: `Start ${toStart}, or repair the network. Recover only if ${lost} off for good`,
  };
}

export function describeLostQuorum(lost: LostQuorum): string {
  const { problem, advice } = explainLostQuorum(lost);
  return `${problem}. ${advice}`;
}

/** Returns the lost quorum that has caused an error of the service, if any. */
export function lostQuorumIn(error: unknown): LostQuorum | undefined {
  return (error as { readonly details?: { readonly lost_quorum?: LostQuorum } } | undefined)?.details?.lost_quorum;
}

/** Returns the part that a caller without a verified token may see. */
export function withoutNodeNames({ reached, total }: LostQuorum): LostQuorum {
  return { reached, total };
}

/** A number alone would read as a count. */
function nameOf(node: string, noun: string): string {
  return /^\d+$/.test(node) ? `${noun} ${node}` : node;
}

function someOf(names: readonly string[], count: number): string {
  return count === 1
    ? new Intl.ListFormat('en', { type: 'disjunction' }).format(names)
    : `${count} of ${new Intl.ListFormat('en').format(names)}`;
}
