import type { Context } from 'koa';
import type { AllocationOutcome } from '../../core/allocations/allocations.ts';
import type { LocatedAllocation } from '../../core/pool/allocation/located-allocation.ts';
import { findSameMac } from '../../core/pool/decide/mac.ts';
import { scopeOf } from './access.ts';
import type { HttpLog } from './error-handler.ts';
import { addWarnings } from './warning.ts';

/** Maximum number of duplicate MACs that one response reports. */
const MAX_LISTED = 10;

/**
 * The VMs in a response that share a MAC with another VM of their network, which is nearly always a mistake: their traffic gets lost.
 * The client gets a `Warning` header, and the operator a line in the log.
 */
export class SameMacs {
  readonly #log: HttpLog;
  readonly #found: { readonly text: string; readonly facts: object }[] = [];

  constructor(log: HttpLog) {
    this.#log = log;
  }

  /** @param changed the allocations in the response */
  add(changed: readonly (LocatedAllocation | AllocationOutcome)[]): this {
    for (const located of changed) {
      if (this.#found.length < MAX_LISTED && 'allocation' in located) this.#check(located);
    }
    return this;
  }

  /** Adds the header and the log lines, if there is something to report. A dry run is not logged. */
  report(ctx: Context): void {
    if (this.#found.length === 0) return;

    if (!ctx.state.isDryRun) {
      for (const { facts } of this.#found) this.#log.warn(facts, 'two VMs in a network have the same MAC');
    }
    // A join secret must not learn the IDs of other hosts' VMs.
    if (!scopeOf(ctx).join) addWarnings(ctx, this.#found.map(({ text }) => text).join('; '));
  }

  #check({ network, allocation }: LocatedAllocation): void {
    const { vm_id, offset, attributes } = allocation;
    const other = findSameMac(network, { vm_id, mac: attributes.mac });
    if (!other) return;
    const { mac = '' } = attributes;
    const other_ip = network.ipAt(other.offset);
    const facts = { network: network.id, mac, vm_id, ip: network.ipAt(offset), other_vm_id: other.vm_id, other_ip };
    this.#found.push({ facts, text: `MAC ${mac} of ${vm_id} is also used by ${other.vm_id} (${other_ip})` });
  }
}
