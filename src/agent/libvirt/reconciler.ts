import type { Agent, LocalNic } from '../agent.ts';
import { hasNic } from '../hooks/nics.ts';
import type { Definitions, Domains, ListedDomain, Survival } from './domains.ts';
import type { HookCalls } from './hook-calls.ts';
import { isStillDefined, localVmOf } from './nics.ts';

/** What libvirt has said about a UUID. */
interface Observed {
  /** Undefined: it is neither defined nor running. */
  readonly listed: ListedDomain | undefined;
  /** Undefined: they have not been read. */
  readonly definitions: Definitions | undefined;
  readonly survival: Survival | undefined;
  readonly hasArrived: boolean;
}

interface Outcome {
  /** Some domains were skipped because their hooks ran meanwhile, and need another pass. Their names; undefined for a deleted one. */
  readonly skipped: readonly (string | undefined)[];
  readonly problems: readonly string[];
}

/**
 * Tells the agent what no hook reports: deletions, renames, the end of a migration, NICs that were unplugged or plugged into a plain
 * bridge, and whatever happened while the agent was down. It compares states and never interprets an event, because `Undefined` also
 * announces a rename, a migration, and a domain that keeps running.
 */
export class Reconciler {
  readonly #agent: Agent;
  readonly #hooks: HookCalls;
  readonly #domains: Domains;
  #listed: ReadonlyMap<string, ListedDomain> = new Map();

  constructor(agent: Agent, hooks: HookCalls, domains: Domains) {
    this.#agent = agent;
    this.#hooks = hooks;
    this.#domains = domains;
  }

  /**
   * Passes must not overlap.
   *
   * @param hasChanged by name, the domains whose NICs and name are compared too
   * @throws Error if libvirt cannot be asked; nothing has been changed then
   */
  pass(hasChanged: (name: string) => boolean): Promise<Outcome> {
    return this.#hooks.activity.watch((touched) => this.#pass(hasChanged, touched));
  }

  /** The UUID that had a name in the last pass. */
  uuidOf(name: string): string | undefined {
    return [...this.#listed].find(([, domain]) => domain.name === name)?.[0];
  }

  async #pass(hasChanged: (name: string) => boolean, touched: ReadonlySet<string>): Promise<Outcome> {
    const listed = (this.#listed = await this.#domains.list());
    const select = (test: (uuid: string, domain: ListedDomain) => boolean) =>
      [...listed].flatMap(([uuid, domain]) => (test(uuid, domain) ? [uuid] : []));
    const definitions = await this.#domains.definitions(
      select((uuid, { name, isActive }) => hasChanged(name) && (isActive || this.#agent.get(uuid) !== undefined)),
    );
    const survivors = await this.#domains.survivors(select((uuid, { isActive }) => !isActive && definitions.has(uuid)));
    const arrived = await this.#domains.arrived(
      select((uuid, { isActive }) => isActive && this.#agent.get(uuid)?.state === 'incoming'),
    );

    const skipped: (string | undefined)[] = [];
    const problems: string[] = [];
    for (const uuid of new Set([...this.#agent.list().map(({ id }) => id), ...definitions.keys()])) {
      const observed = {
        listed: listed.get(uuid),
        definitions: definitions.get(uuid),
        survival: survivors.get(uuid),
        hasArrived: arrived.has(uuid),
      };
      try {
        for (const step of this.#steps(uuid, observed)) {
          // Nothing is awaited between this test and the call, and the agent keeps the calls for a VM in order.
          if (touched.has(uuid)) break;
          await step();
        }
      } catch (error) {
        problems.push(`${observed.listed?.name ?? uuid}: ${(error as Error).message}`);
      }
      if (touched.has(uuid)) skipped.push(observed.listed?.name);
    }
    return { skipped, problems };
  }

  /** Each step is decided after the previous one has finished. */
  *#steps(id: string, observed: Observed): Generator<() => Promise<unknown>> {
    const agent = this.#agent;
    const { listed, definitions } = observed;
    const state = agent.get(id)?.state;
    if (observed.hasArrived) this.#hooks.arrived(id);
    else if (this.#hooks.isExpected(id) || (state === 'incoming' && listed?.isActive)) return;

    if (!listed) {
      // A VM that libvirt has never had may be waiting for its definition, or belong to another hypervisor program.
      if (state === undefined || state === 'unknown' || state === 'deleted') return;
      if (state === 'incoming') yield () => agent.stopped(id);
      yield () => agent.release(id);
      return;
    }

    if (state !== undefined) {
      if (listed.isActive && state !== 'running') yield () => agent.running(id);
      if (!listed.isActive && state !== 'stopped') yield () => agent.stopped(id);
      if (observed.survival === 'migrated') yield () => agent.departed(id);
      if (definitions) yield () => agent.rename(id, listed.name);
    }
    // A saved guest may have NICs that no definition shows, and it resumes with their addresses.
    if (definitions && observed.survival !== 'saved') yield* this.#nicSteps(id, listed, definitions);
  }

  /** A NIC keeps its addresses while either definition has it: one that is unplugged with `--live` alone returns at the next start. */
  *#nicSteps(id: string, listed: ListedDomain, { live, persistent }: Definitions): Generator<() => Promise<unknown>> {
    const agent = this.#agent;
    const { bindings } = agent.settings;
    const served = () => agent.get(id)?.nics ?? [];
    const vm = localVmOf(live, bindings);
    const nics = listed.isActive ? vm.nics.filter((nic) => !hasNic(served(), nic)) : [];
    if (nics.length > 0) yield () => agent.addNic({ ...vm, nics });
    for (const { mac } of vm.nics) this.#hooks.plugged(id, mac);
    const isNeeded = (nic: LocalNic) =>
      [live, persistent].some((definition) => isStillDefined(nic, definition, bindings)) ||
      this.#hooks.isPlugging(id, nic.mac);
    // The agent removes all addresses of a MAC together, and a NIC that has moved is served in two networks.
    for (const mac of new Set(served().map((nic) => nic.mac)))
      if (!served().some((nic) => nic.mac === mac && isNeeded(nic))) yield () => agent.removeNic(id, mac);
  }
}
