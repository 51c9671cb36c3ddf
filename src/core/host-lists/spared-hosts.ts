/*
 * A listing can lack most VMs without failing, as on a rebuilt host whose VMs come back one by one. A list with `sparesMost` then only
 * marks. Once that has lasted for the grace period, the host stays spared until those VMs are back or released: otherwise the rest would
 * go as soon as half were back. Like the facts of lists, this is not stored, and each node knows only the lists that it has received.
 */
import { HOUR_MS } from '../../base/time-units.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import { foldVm } from '../../base/uuid.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import type { ListComparison } from './compare.ts';
import type { FactSource } from './facts.ts';
import type { ReceivedList } from './list.ts';
import type { MissingAllocation } from './release.ts';

/** A host whose leaks wait for an operator, under the names of the API. */
export interface SparedHost {
  readonly host: string;
  readonly problem: string;
  readonly remedy: string;
}

interface Sparing {
  readonly source: FactSource;
  /** The folded IDs of the VMs that the list would have released. */
  readonly vms: ReadonlySet<string>;
  readonly report: SparedHost;
}

export class SparedHosts {
  /** By the sender of the list. */
  readonly #sparings = new Map<string, Sparing>();
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** It names hosts, so it is only for a caller who may see the whole site. */
  get report(): SparedHost[] {
    return [...this.#current().values()].filter(({ source }) => source.speaksForHost).map(({ report }) => report);
  }

  /** Whether a list must release nothing. */
  async spares({ request, source }: ReceivedList, { checked, missing }: ListComparison): Promise<boolean> {
    if (!request.sparesMost) return false;
    return isMost(missing.length, checked) || (await this.#lacksSparedVm(source, missing));
  }

  /** Takes the outcome of an accepted list. Returns a warning if its host waits for an operator. */
  async note(list: ReceivedList, checked: number, missing: readonly MissingAllocation[]): Promise<string | undefined> {
    const { request, source } = list;
    if (source.kind !== 'list') return undefined;

    const slicer = new TimeSlicer();
    const kept = request.sparesMost ? await slicer.filter(missing, ({ due, released }) => due && !released) : [];
    if (!isMost(kept.length, checked) && !(await this.#lacksSparedVm(source, kept))) {
      this.#sparings.delete(senderOf(source));
      return undefined;
    }

    const vms = new Set<string>();
    await slicer.each(kept, ({ allocation }) => vms.add(foldVm(allocation.vm_id)));
    const report = reportOn(source.host, kept.length, checked);
    this.#sparings.set(senderOf(source), { source, vms, report });
    return `${report.problem}. ${report.remedy}`;
  }

  async #lacksSparedVm(source: FactSource, missing: readonly LocatedAllocation[]): Promise<boolean> {
    const { vms } = this.#current().get(senderOf(source)) ?? {};
    if (!vms) return false;

    const spared = await new TimeSlicer().filter(missing, ({ allocation }) => vms.has(foldVm(allocation.vm_id)));
    return spared.length > 0;
  }

  /** Forgets a host an hour after its last list. */
  #current(): ReadonlyMap<string, Sparing> {
    for (const [sender, { source }] of this.#sparings) {
      if (this.#now() - source.at >= HOUR_MS) this.#sparings.delete(sender);
    }
    return this.#sparings;
  }
}

function isMost(count: number, checked: number): boolean {
  return count * 2 > checked;
}

function senderOf({ host, limits, filters }: FactSource): string {
  return JSON.stringify([host, limits, filters]);
}

function reportOn(host: string, kept: number, checked: number): SparedHost {
  return {
    host,
    problem: `Most VMs of ${host} went missing, so its clean-up releases nothing (still missing: ${kept} of ${checked} addresses)`,
    remedy: `Bring those VMs back. If they are gone for good, run config/hook-host.sh end-leaks --most on ${host}`,
  };
}
