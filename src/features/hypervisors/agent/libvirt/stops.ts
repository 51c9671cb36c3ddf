import { waitWhile } from '../../../../base/timing/retry.ts';
import type { Agent } from '../agent.ts';
import { isLive } from '../record.ts';
import type { DomainDeletions } from './deletions.ts';
import type { LibvirtEvent } from './events.ts';
import type { LastBoot } from './last-boot.ts';
import type { MissedStops } from './missed-stops.ts';

/** How long a start waits for the event that explains the previous stop. */
const MAX_WAIT_MS = 1000;
const POLL_MS = 20;

/**
 * Finds out why a guest has stopped: it may have migrated away, so that the VM must not start from the cache, or it may have been saved,
 * so that a transient domain is not deleted. The hook `release` names the reason only since libvirt 10.5, so this reads it from the
 * event that follows the hook.
 */
export class Stops {
  readonly #agent: Agent;
  readonly #deletions: DomainDeletions;
  readonly #missed: MissedStops;
  /**
   * The domains that have reached `restore` or `prepare`, and for which no event has shown a guest since. If one of them stops, its guest
   * has never run.
   */
  readonly #starting = new Set<string>();
  #isWatching = false;
  #booted: Promise<void> | undefined;

  constructor(agent: Agent, deletions: DomainDeletions, missed: MissedStops) {
    this.#agent = agent;
    this.#deletions = deletions;
    this.#missed = missed;
  }

  /** Call it when the stream of libvirt's events begins or ends. */
  setWatching(isWatching: boolean): void {
    this.#isWatching = isWatching;
    this.#starting.clear();
    this.#deletions.reset();
  }

  /**
   * Call it once, before the first hook is answered. No guest outlives a reboot, so the agent need not wait for libvirt to say so. If
   * libvirt stayed down, a fenced group would otherwise refuse to start the VMs on another host.
   */
  noteBoot(bootId: string, last: LastBoot): void {
    const previous = last.read();
    if (previous === bootId) return;
    // Skip VMs with an unreported forced start, because that start may have happened in this boot, before the agent was running.
    const ended = this.#agent.records.all.filter((record) => previous && isLive(record) && !record.forcedStarts);
    const end = async () => {
      // Handle the missed stops first, because a guest that stopped before the reboot may have migrated away.
      await this.#takeMissed();
      for (const { id } of ended) await this.#agent.vms.stopped(id);
      last.write(bootId);
    };
    this.#booted = end().catch(() => undefined);
  }

  /** Tells the agent of the stops that the hook could not report. */
  async catchUp(): Promise<void> {
    await this.#booted;
    await this.#takeMissed();
  }

  /** Call it before a domain is served for a start. */
  async beforeStart(uuid: string): Promise<void> {
    await this.catchUp();
    const isPending = () => this.#isWatching && this.#agent.vms.get(uuid)?.isStopUnexplained === true;
    await waitWhile(isPending, MAX_WAIT_MS, POLL_MS);
    if (this.#isWatching) this.#starting.add(uuid);
  }

  /**
   * Call it for the hook `release`.
   *
   * @param hookSaysSo whether the hook has seen the start fail. Without libvirt's events, as during autostart, nothing else can tell that
   * from a guest that has run and migrated away
   * @returns whether it ends a failed start, for which libvirt sends no event
   */
  endsFailedStart(uuid: string, hookSaysSo: boolean): boolean {
    if (!this.#starting.delete(uuid) && !hookSaysSo) return false;
    this.#deletions.stopped(uuid);
    return true;
  }

  /** Handles an event of a domain. Errors are ignored, because the same event also triggers a pass of the reconciler. */
  follow(uuid: string, { kind, detail }: LibvirtEvent): void {
    if (kind === 'Undefined') this.#deletions.undefined(uuid);
    if (kind === 'Started' || kind === 'Resumed' || kind === 'Suspended') this.#starting.delete(uuid);
    if (kind !== 'Stopped') return;
    const ending = detail === 'Migrated' ? 'migrated' : detail === 'Saved' ? 'saved' : 'ended';
    if (ending === 'saved') this.#deletions.saved(uuid);
    // A revert to a snapshot starts the domain again.
    else if (detail !== 'Snapshot') this.#deletions.stopped(uuid);
    this.#agent.vms.explain(uuid, ending).catch(() => undefined);
  }

  async #takeMissed(): Promise<void> {
    for (const uuid of this.#missed.list()) {
      await this.#agent.vms.stopped(uuid, { mayHaveLeft: true });
      this.#missed.remove(uuid);
    }
  }
}
