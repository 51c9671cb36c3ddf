import type { Config } from '../../../src/config/config.ts';
import { PoolError } from '../../../src/base/errors.ts';
import { within } from '../../../src/base/timing/retry.ts';
import { TimeSlicer } from '../../../src/base/timing/time-slicer.ts';
import { Random } from '../random.ts';
import { checkAnswers, checkGate, checkVerify } from './checks/answers.ts';
import { checkGrowth } from './checks/growth.ts';
import { Holds } from './checks/holds.ts';
import { checkPromises } from './checks/promises.ts';
import { checkNotes } from './checks/notes.ts';
import { checkRanges } from './checks/ranges.ts';
import { checkRetired } from './checks/retired.ts';
import { checkRouted } from './checks/routed.ts';
import { checkStatic } from './checks/static.ts';
import { checkClaims, checkContinues, checkReplay, readStored, type Stored } from './checks/stored.ts';
import { checkSubnets } from './checks/subnets.ts';
import { Client } from './client.ts';
import type { World } from './draw.ts';
import type { Failure } from './failure.ts';
import { type Exchange, History } from './history.ts';
import { type Json, type Node, startNode } from './node.ts';
import { Mix } from './operations/mix.ts';
import { START_RENUMBERING } from './operations/planning.ts';
import { Patches } from './patches.ts';
import { type Profile, profileOf } from './profile.ts';
import { registerHosts, setUp } from './setup.ts';
import type { Site } from './site.ts';
import { REAL_TIME, type Time, VirtualTime } from './time.ts';
import { type Users, usersOf } from './users.ts';

const CLIENTS = 12;
/** A run that takes longer has a request that is never answered. On the journal, these milliseconds are virtual. */
const LIMIT_MS = 600_000;

export interface Outcome {
  readonly seed: number;
  readonly failures: readonly Failure[];
  readonly exchanges: readonly Exchange[];
  /** Every stored event. */
  readonly log: readonly Json[];
}

/**
 * Runs the workload of one seed on an empty service, restarts the service, and checks the result. It replaces globals while it
 * runs, so run one seed at a time.
 *
 * @param settings of every node, such as the log level
 */
export async function runSeed(site: Site, seed: number, settings: Partial<Config> = {}): Promise<Outcome> {
  const profile = profileOf(seed);
  const random = new Random(~seed);
  const fork = () => new Random(random.below(2 ** 32));
  const patches = new Patches();
  const users = profile.hasUsers ? usersOf(await site.identityProvider(), patches) : undefined;
  const chance = fork();
  const pauses = fork();
  patches.add(Math, 'random', () => () => chance.next());
  if (profile.pauses > 0) patches.add(TimeSlicer.prototype, 'isDue', () => () => pauses.next() < profile.pauses);
  const time = site.store === 'journal' ? new VirtualTime(patches, profile, fork()) : REAL_TIME;
  try {
    const { thresholds, compactBytes } = profile;
    const common = { thresholds, compactBytes, oidc: users?.settings, ...settings };
    const nodes = site.newNodes().map((own) => ({ ...own, ...common }));
    return { seed, ...(await new Run({ site, profile, users, time, random, nodes }).complete()) };
  } finally {
    time.stop();
    patches.restore();
  }
}

interface RunOptions {
  readonly site: Site;
  readonly profile: Profile;
  readonly users: Users | undefined;
  readonly time: Time;
  readonly random: Random;
  /** The settings of each node. */
  readonly nodes: readonly Partial<Config>[];
}

class Run {
  readonly #options: RunOptions;
  readonly #history = new History();
  readonly #failures: Failure[] = [];
  readonly #nodes: Node[] = [];
  #stored: Stored | undefined;

  constructor(options: RunOptions) {
    this.#options = options;
  }

  async complete(): Promise<Omit<Outcome, 'seed'>> {
    const { exchanges } = this.#history;
    try {
      const hang = () => Promise.reject(new Error('A request was never answered'));
      await within(LIMIT_MS, () => this.#steps(), hang);
    } catch (error) {
      const isRefused = error instanceof PoolError && error.code === 'data_corrupt';
      if (isRefused) this.#failures.push({ kind: 'unreadable log', problem: `the restart failed: ${error.message}` });
      else this.#crashed(error as Error);
    }
    await this.#stop().catch(this.#crashed);
    return { failures: [...checkAnswers(exchanges), ...this.#failures], exchanges, log: this.#stored?.log ?? [] };
  }

  async #steps(): Promise<void> {
    await this.#start();
    await this.#work();
    await this.#check('before the restart');
    const stored = this.#stored!;
    this.#failures.push(...checkPromises(this.#history.exchanges, stored));
    this.#failures.push(...new Holds(stored.log).failures, ...checkClaims(stored), ...checkRouted(stored));
    this.#failures.push(...checkNotes(this.#history.exchanges, stored));
    this.#failures.push(...checkGrowth(stored.log), ...checkSubnets(stored.log));
    if (this.#nodes.length === 1) {
      const { exchanges } = this.#history;
      this.#failures.push(...checkRetired(stored), ...checkStatic(exchanges, stored.log));
      this.#failures.push(...checkRanges(exchanges, stored));
    }
    await this.#stop();
    await this.#start();
    await this.#check('after the restart');
  }

  async #work(): Promise<void> {
    const { site, profile, users, random } = this.#options;
    const nodes = this.#nodes;
    const world: World = { profile, receiver: site.receiver, signIn: users?.signIn, networks: [], allocations: [] };
    const clients = Array.from(
      { length: CLIENTS },
      (_, index) => new Client(random.below(2 ** 32), nodes[index % nodes.length]!, world, this.#history),
    );
    await setUp(nodes[0]!, this.#history, random, profile);
    if (profile.hasAgents) await registerHosts(nodes[0]!, this.#history);
    await clients[0]!.learnNetworks();
    const mix = new Mix(random, site.store, profile.favorites);
    const run = (count: number) => Promise.all(clients.map((client) => client.run(mix, count).catch(this.#crashed)));
    await run(1); // gives a renumbering something to move
    if (profile.isRenumbering) await clients[0]!.perform(START_RENUMBERING);
    await run(profile.operations - 1);
  }

  async #check(when: string): Promise<void> {
    for (const [index, node] of this.#nodes.entries()) {
      const whose = `node ${index + 1} ${when}`;
      const stored = await readStored(node);
      if (this.#stored) this.#failures.push(...checkContinues(this.#stored, stored, whose));
      this.#stored = stored;
      this.#failures.push(...checkReplay(stored, whose), ...(await checkVerify(node)), ...(await checkGate(node)));
    }
  }

  #start(): Promise<void> {
    const { time, nodes, users } = this.#options;
    return time.standStill(async () => {
      for (const settings of nodes) this.#nodes.push(await startNode(settings, this.#crashed));
      for (const node of this.#nodes) await users?.greet(node);
    });
  }

  async #stop(): Promise<void> {
    await Promise.all(this.#nodes.splice(0).map((node) => node.stop()));
  }

  readonly #crashed = (error: Error): void => {
    this.#failures.push({ kind: 'crash', problem: error.stack ?? error.message });
  };
}
