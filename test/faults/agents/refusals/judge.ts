import { describe } from '../checks.ts';
import { entryAt } from '../guest.ts';
import { Refused } from '../libvirt/libvirt.ts';
import { UNBOUND } from '../profile.ts';
import type { Site } from '../site.ts';
import { CAUSES, type Start, YIELDING_TO_FORCE } from './causes.ts';
import { Past } from './past.ts';

/** What has been true at some moment of a start. */
interface Evidence {
  readonly causes: Set<string>;
  /** Whether the service was unreachable, or was waiting for hosts after a restore. */
  lackedService: boolean;
  /** Whether the host's dnsmasq had an address for each NIC. */
  wasServed: boolean;
}

/** Fails the seed if a start is refused without a cause, or if a forced start fails. */
export class Judge {
  readonly #site: Site;
  readonly #past: Past;
  readonly #starts = new Map<Start, Evidence>();

  constructor(site: Site) {
    this.#site = site;
    this.#past = new Past(site);
  }

  /** @param work the job of libvirt, whose outcome or error is passed on */
  async watch(whole: Start, work: () => string | Promise<string>): Promise<string> {
    const start = { ...whole, nics: whole.nics.filter(({ network }) => network !== UNBOUND) };
    const evidence: Evidence = { causes: new Set(), lackedService: false, wasServed: false };
    this.#starts.set(start, evidence);
    this.#site.observe();
    try {
      const outcome = await work();
      this.#count('allowed');
      this.update();
      const obstacles = [...evidence.causes].filter((cause) => !YIELDING_TO_FORCE.includes(cause));
      if (evidence.lackedService || (start.isForced && obstacles.length > 0)) return outcome;
      if (start.isForced && !evidence.wasServed) {
        this.#fail(
          'force fails',
          start,
          'it has started without DHCP, although the service could have given it addresses',
        );
      }
      this.#past.admitted(start, start.nics);
      return outcome;
    } catch (error) {
      if (error instanceof Refused) this.#judge(start, evidence, error.message);
      throw error;
    } finally {
      this.#starts.delete(start);
    }
  }

  update(): void {
    const site = this.#site;
    this.#past.update();
    for (const [start, evidence] of this.#starts) {
      evidence.lackedService ||= site.contact.isOnItsOwn(start.machine) || site.service.ledger.awaited.length > 0;
      evidence.wasServed ||= start.nics.every((nic) => entryAt(start.machine, nic));
      for (const [cause, holds] of Object.entries(CAUSES)) {
        if (holds(start, site, this.#past)) evidence.causes.add(cause);
      }
    }
  }

  #judge(start: Start, { causes }: Evidence, message: string): void {
    const { stage } = this.#site;
    const cause = Object.keys(CAUSES).find((each) => causes.has(each));
    if (start.isForced) return this.#fail('force fails', start, message);
    if (cause === undefined) return this.#fail('needless refusal', start, message);
    stage.note('detail', `the refusal of ${describe(start)} has a cause: ${[...causes].join('; ')}`);
    this.#count(cause);
  }

  #fail(kind: string, start: Start, problem: string): void {
    this.#site.stage.fail(kind, `${describe(start)}: ${problem}`, start.domain.vm.name);
  }

  /** The starts of the healing are left out, because they would dilute the share. */
  #count(verdict: string): void {
    const { stage } = this.#site;
    if (!stage.repairs.isKilled) stage.count(`verdict: ${verdict}`);
  }
}
