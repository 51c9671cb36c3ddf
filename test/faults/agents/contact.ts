import type { Machine } from './host/machine.ts';
import { TIMEOUT_MS } from './service/link.ts';
import type { Site } from './site.ts';

/** Lost requests keep an agent waiting for at most this long: first a report, and then a start; milliseconds. */
const LOST_MS = TIMEOUT_MS + 55_000;
/** Enough for an agent to connect to the service and to libvirt, compare all VMs, and report; milliseconds. */
export const CATCH_UP_MS = 12_000;

/** Knows from the faults, without asking an agent, which machines can talk to the service. All times are virtual milliseconds. */
export class Contact {
  readonly #site: Site;
  /** When the network last failed, for each machine that may still be waiting for a lost request. */
  readonly #cutOffAt = new Map<Machine, number>();
  /** When each machine was last unable to report. */
  readonly #silentAt = new Map<Machine, number>();
  readonly #caughtUpAt = new Map<Machine, number>();
  /** When the disk of each machine was last full. */
  readonly #fullAt = new Map<Machine, number>();
  /** When each machine was last a stranger. */
  readonly #strangeAt = new Map<Machine, number>();
  /** The hardware that an operator has accepted on each machine, until the service accepts it too. */
  readonly #vouched = new Map<Machine, readonly string[]>();
  /** The hardware of which the agent on each machine knows that the service has accepted it. */
  readonly #accepted = new Map<Machine, readonly string[]>();

  constructor(site: Site) {
    this.#site = site;
  }

  isCutOff(machine: Machine): boolean {
    return this.#cutOffAt.has(machine);
  }

  /** Whether the service has other hardware on record for the machine's host. */
  isStranger({ host, marks }: Machine): boolean {
    return this.#site.service.ledger.marksOf(host)?.some((mark) => !marks.includes(mark)) ?? false;
  }

  /** Whether an agent cannot ask the service, and may not have heard yet that its machine is no longer a stranger. */
  mayHaveMissedAcceptance(machine: Machine): boolean {
    const strangeAt = this.#strangeAt.get(machine);
    return strangeAt !== undefined && this.isOnItsOwn(machine) && !this.hasCaughtUp(machine, strangeAt);
  }

  /** Call it after `ippool force --new-hardware`. */
  vouchFor(machine: Machine): void {
    this.#vouched.set(machine, machine.marks);
  }

  /** Whether the agent may trust its cache although it is a stranger: an operator has said so, or only a restore has made it one. */
  isVouchedFor(machine: Machine): boolean {
    return [this.#vouched, this.#accepted].some((marks) => marks.get(machine) === machine.marks);
  }

  /** Whether the agent may have to decide a start without the service. */
  isOnItsOwn(machine: Machine): boolean {
    if (this.isCutOff(machine) || this.isServiceSlow) return true;
    return this.isStranger(machine) && (this.isVouchedFor(machine) || this.#isAwaited(machine));
  }

  /** Whether the agent and the service have had time to tell each other everything that happened up to a moment. */
  hasCaughtUp(machine: Machine, moment: number): boolean {
    return (this.#caughtUpAt.get(machine) ?? -Infinity) >= moment + CATCH_UP_MS;
  }

  /** Whether the agent has also had the time and the space to write all that, which it needs to confirm a hold. */
  hasWritten(machine: Machine, moment: number): boolean {
    return this.hasCaughtUp(machine, Math.max(moment, this.#fullAt.get(machine) ?? moment));
  }

  hadFullDisk(machine: Machine): boolean {
    return this.#fullAt.has(machine);
  }

  update(): void {
    const { now } = this.#site.stage.time;
    for (const machine of this.#site.machines) {
      const { link, libvirt, run } = machine;
      if (machine.cache.isFull) this.#fullAt.set(machine, now);
      if (this.isStranger(machine)) this.#strangeAt.set(machine, now);
      if (!this.isStranger(machine)) this.#vouched.delete(machine);
      else if (!this.#isAwaited(machine)) this.#accepted.delete(machine);
      if (!link.isWorking) this.#cutOffAt.set(machine, now);
      else if (!link.isBusy || now > (this.#cutOffAt.get(machine) ?? 0) + LOST_MS) this.#cutOffAt.delete(machine);
      if (!run?.routes || !libvirt.daemon || this.isCutOff(machine) || this.isStranger(machine) || this.isServiceSlow) {
        this.#silentAt.set(machine, now);
      } else if (now >= (this.#silentAt.get(machine) ?? 0) + CATCH_UP_MS) {
        this.#caughtUpAt.set(machine, now);
        if (!this.hadFullDisk(machine)) this.#accepted.set(machine, machine.marks);
      }
    }
  }

  /** An agent does not wait long for a slow service, whose queue outlasts the slow writes. */
  get isServiceSlow(): boolean {
    const { stage, service } = this.#site;
    return stage.time.now < service.slowness.until + 2 * service.slowness.writeMs;
  }

  #isAwaited({ name }: Machine): boolean {
    return this.#site.service.ledger.awaited.includes(name);
  }
}
