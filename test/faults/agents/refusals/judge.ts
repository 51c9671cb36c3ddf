import { Refused } from '../libvirt/libvirt.ts';
import type { Site } from '../site.ts';
import { CAUSES, type Start } from './causes.ts';
import { Past } from './past.ts';

/** What has been true at some moment of a start. */
interface Evidence {
  readonly causes: Set<string>;
  /** Whether the service was unreachable, or was waiting for hosts after a restore. */
  lackedService: boolean;
}

/** Finds the cause of each refused start. */
export class Judge {
  readonly #site: Site;
  readonly #past: Past;
  readonly #starts = new Map<Start, Evidence>();

  constructor(site: Site) {
    this.#site = site;
    this.#past = new Past(site);
  }

  /** @param work the job of libvirt, whose outcome or error is passed on */
  async watch(start: Start, work: () => string | Promise<string>): Promise<string> {
    const evidence: Evidence = { causes: new Set(), lackedService: false };
    this.#starts.set(start, evidence);
    this.#site.observe();
    try {
      const outcome = await work();
      this.#count('allowed');
      if (!evidence.lackedService) this.#past.admitted(start, start.nics);
      return outcome;
    } catch (error) {
      if (error instanceof Refused) this.#judge(evidence);
      throw error;
    } finally {
      this.#starts.delete(start);
    }
  }

  update(): void {
    const site = this.#site;
    this.#past.update();
    for (const [start, evidence] of this.#starts) {
      evidence.lackedService ||= site.contact.isCutOff(start.machine) || site.service.ledger.awaited.length > 0;
      for (const [cause, holds] of Object.entries(CAUSES))
        if (holds(start, site, this.#past)) evidence.causes.add(cause);
    }
  }

  #judge({ causes }: Evidence): void {
    this.#count(Object.keys(CAUSES).find((each) => causes.has(each)) ?? 'no cause');
  }

  /** The starts of the healing are left out, because they would dilute the share. */
  #count(verdict: string): void {
    const { stage } = this.#site;
    if (!stage.repairs.isKilled) stage.count(`verdict: ${verdict}`);
  }
}
