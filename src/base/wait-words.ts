// The texts of the wait after a loss. Refusals, `status`, `why`, `restore`, `resume`, and the console share them.
import { inflect } from './plural.ts';
import { shellWord } from './shell-quote.ts';

/** A program on a host that has yet to report. */
export interface AwaitedProgram {
  readonly name: string;
  readonly program: keyof typeof PROGRAM_NAMES;
  /** Set if the data has no record of the program itself. */
  readonly is_inferred?: true | undefined;
}

/** What a wait, or a network, is waiting for. */
export interface WaitReasons {
  readonly awaited: readonly AwaitedProgram[];
  /** The CIDRs of the networks that wait for `resume`. */
  readonly networks?: readonly string[];
  /** Set if nothing is known to be lost, and only `--wait-for` holds up new VMs. */
  readonly isOnlyByFlag?: boolean;
  /** The command that gives the awaited agents a new URL of the service. */
  readonly reconnect?: string | undefined;
}

const MAX_NAMED = 3;
const PROGRAM_NAMES = { agent: 'agent', hook: 'hook', 'vm-run': 'vm-run.sh', cni: 'CNI' } as const;
/** How each script reports without starting a VM. */
const OFFERS = [
  ['hook', 'run vm-hook.sh offer with the user and the variables of its starts'],
  ['vm-run', 'run vm-run.sh reap'],
  ['cni', 'call the CNI plugin with CNI_COMMAND=STATUS'],
] as const;
const RESTORE_TOKEN = 'create it again with ippool token create HOST --role allocator --own --from-file FILE';
const RECORD = 'ippool allocate --vm VM --ip ADDRESS';

/** The most hosts that an error lists in its details. */
export const MAX_LISTED_HOSTS = 20;

export const LOSS = 'ippool has lost data, or was restored';
export const ANONYMOUS_WAIT =
  'ippool may have lost data, and gives out no new address until its hosts have reported. Try again later, or ask an operator';

/** For the moment between a node's report of a loss and the commit that records it. */
export const UNRECORDED_LOSS = {
  problem:
    "The cluster's database has lost changes. ippool gives out no new address until it has recorded which hosts to wait for",
  remedy: 'Try again in a minute',
} as const;

/** Returns the names of the hosts, sorted. */
export function awaitedHostsOf(awaited: readonly AwaitedProgram[]): string[] {
  return [...new Set(awaited.map(({ name }) => name))].sort();
}

export function waitProblemOf({ awaited, networks = [], isOnlyByFlag }: WaitReasons): string {
  const sentences = [isOnlyByFlag ? 'The data is new, or --wait-for is new' : LOSS];
  if (awaited.length > 0) {
    sentences.push(`It gives out no new address until it has heard from ${describeAwaited(awaited)}`);
  }
  if (networks.length > 0) {
    const [have, wait] = networks.length === 1 ? ['has', 'it gives'] : ['have', 'they give'];
    sentences.push(
      `${firstFew(networks)} ${have} addresses that no host reports, so others like them may be missing, and ${wait} out no new address`,
    );
  }
  return sentences.join('. ');
}

/** Names both ways on: let the hosts report, or resume. */
export function waitRemedyOf({ awaited, networks = [], reconnect }: WaitReasons): string {
  const agents = awaitedHostsOf(awaited.filter(({ program }) => program === 'agent'));
  const scripted = awaitedHostsOf(awaited.filter(({ program }) => program !== 'agent'));
  const [only, other] = awaitedHostsOf(awaited);
  const resume = `ippool resume ${only === undefined || other !== undefined ? 'HOST' : shellWord(only)}`;
  // In a longer list, this host may not be among the few that a message names.
  const isShort = awaitedHostsOf(awaited).length <= MAX_NAMED;
  const onlyOf = (hosts: readonly string[]) => (isShort && hosts.length === 1 ? hosts[0] : undefined);

  const sentences = [];
  if (agents.length > 0 && reconnect !== undefined) {
    const where = onlyOf(agents) ?? 'each host with an agent';
    sentences.push(
      'An agent reports by itself',
      `If the service has moved, run this on ${where}: ${reconnect}`,
      'Otherwise, run ippool doctor there',
    );
  }
  if (awaited.some(({ program, is_inferred }) => program === 'agent' && is_inferred)) {
    sentences.push(`If an agent's token was lost with the data, ${RESTORE_TOKEN}`);
  }
  if (scripted.length > 0) {
    const where = onlyOf(scripted) ?? (agents.length > 0 ? 'each other host' : 'each of these hosts');
    const ways = OFFERS.filter(([program]) => awaited.some((each) => each.program === program));
    sentences.push(
      `On ${where}, start a VM, or ${ways.map(([, way]) => way).join(', and ')}`,
      `If a host cannot report, record its guests' addresses with ${RECORD}, and run ${resume}`,
      'If it is gone for good, run ippool host retire HOST',
    );
  } else if (agents.length > 0) {
    sentences.push(`If a host and its guests are off, run ${resume}`);
  }

  sentences.push(
    networks.length > 0
      ? `Record any missing addresses with ${RECORD}, and then run ippool resume`
      : 'If you have emptied the pool on purpose, run ippool resume',
  );
  return sentences.join('. ');
}

/** Says what an operator risks by ending the wait for these hosts, or for all if there is none. */
export function resumeRisk(hosts: readonly string[]): string {
  const risk = 'has an address that ippool has lost, a new VM can get that address too.';
  if (hosts.length === 0) return `If a running guest ${risk}`;
  const those = inflect(hosts.length, 'that host', 'those hosts');
  return `If a guest on ${those} ${risk} A host that reports later still brings back its addresses, and ippool status lists any conflict.`;
}

/** Names a few hosts, each with its programs unless that is only the hook, as in `hv1, hv2 (agent and CNI)`. */
export function describeAwaited(awaited: readonly AwaitedProgram[]): string {
  const programs = new Map(awaitedHostsOf(awaited).map((host) => [host, new Set<string>()]));
  for (const { name, program } of awaited) programs.get(name)?.add(PROGRAM_NAMES[program]);

  return firstFew(
    Array.from(programs, ([host, own]) =>
      own.size === 1 && own.has('hook') ? host : `${host} (${[...own].join(' and ')})`,
    ),
  );
}

/** Shortens a list, as in `hv1, hv2, hv3 and 4 more`. */
export function firstFew(names: readonly string[]): string {
  const more = names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : '';
  return `${names.slice(0, MAX_NAMED).join(', ')}${more}`;
}
