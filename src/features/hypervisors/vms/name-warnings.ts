import { limitWarnings, WARNING_LIMITS } from '../../../api/values/warning-limits.ts';
import type { Steps } from '../../../base/collections/steps.ts';
import { isLabel } from '../../../base/net/host-name.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import { addressSpaceOf } from '../../../core/pool/snapshot/snapshot.ts';
import type { IpAdopted, IpAllocated, IpUpdated, PoolEvent } from '../../../core/pool/events/events.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Decision } from '../../../core/engine/commit/decision.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { hasDns, DnsNameCheck, type NameCheckOptions, type NameChanges } from './name-check.ts';

/** If a decision has more events than this, its VMs are not looked up during the decision, but later, in time slices. */
const FEW_EVENTS = 16;
/** A dry run with more events than this, such as that of an import, is not searched for host names that other VMs have. */
const MAX_PREVIEWED = 64;

/**
 * Tells a caller which names DNS will not serve as given. It sees every decision, and picks the few changes that need a
 * {@link DnsNameCheck}, so that an ordinary allocation stays cheap.
 */
export class NameWarnings {
  readonly #options: NameCheckOptions;
  /** The changes of each request that need a check, by VRF. */
  readonly #doubtful = new WeakMap<Scope, Map<string, NameChanges>>();

  constructor(options: NameCheckOptions) {
    this.#options = options;
  }

  note(scope: Scope, { events, isDryRun }: Decision<unknown>): void {
    // Some requests make a dry run before the real decision.
    for (const changes of this.#doubtful.get(scope)?.values() ?? []) changes.newNames.length = 0;
    if (isDryRun && events.length <= MAX_PREVIEWED) this.#noteNewNames(scope, events);

    const { pool } = this.#options;
    for (const event of events) {
      if (event.type === 'ip_allocated' || event.type === 'ip_updated' || event.type === 'ip_adopted') {
        this.#noteNames(scope, event);
        if (!pool.mayHaveFurtherNames || event.type === 'ip_updated' || event.vm_id === '' || event.floating) continue;
        if (events.length > FEW_EVENTS || this.#hasFurtherNames(scope, event.vm_id)) {
          this.#changesIn(scope, event).additions.push({ network: event.network, ip: event.ip, vmId: event.vm_id });
        }
      } else if (event.type === 'network_updated' && event.changed?.includes('domain')) {
        this.#changesIn(scope, event).domains.set(event.network, event.meta?.domain);
      } else if (event.type === 'network_added') {
        const domain = event.meta?.domain;
        const mayBeSubdomain = domain?.split('.').some((label, index) => index > 0 && pool.beginsDomain(label));
        if (!mayBeSubdomain) continue;
        const { domains, unsaved } = this.#changesIn(scope, event);
        domains.set(event.network, domain);
        if (isDryRun) unsaved.push(addressSpaceOf([event]).network(event.network));
      }
    }
  }

  /** Returns the warnings of a request that has succeeded. For most requests it returns undefined, so that they need not wait. */
  of(scope: Scope): Promise<string[]> | undefined {
    const byVrf = this.#doubtful.get(scope);
    if (!byVrf) return undefined;
    this.#doubtful.delete(scope);
    return new TimeSlicer().run(this.#check(scope, byVrf));
  }

  /** Other VMs with these names are found by a search of a whole DNS domain, which is too slow for every real allocation. */
  #noteNewNames(scope: Scope, events: readonly PoolEvent[]): void {
    for (const event of events) {
      if (event.type !== 'ip_allocated' && event.type !== 'ip_updated') continue;
      const { network, ip, vm_id: vmId, hostname: name, meta } = event;
      if (name === undefined || vmId === '') continue;
      if (event.type === 'ip_updated' && event.before?.hostname === undefined) continue;
      this.#changesIn(scope, event).newNames.push({ network, ip, vmId, name, aliases: meta?.aliases });
    }
  }

  #noteNames(scope: Scope, event: IpAllocated | IpUpdated | IpAdopted): void {
    // Skip the aliases and the PTR name when a floating address changes its owner. Checking an alias searches its whole domain, which would
    // delay a failover.
    const given = event.type === 'ip_adopted' && event.floating ? undefined : event.meta;
    let name = event.hostname;
    let aliases = given?.aliases;
    let ptr = given?.ptr;
    if (event.type === 'ip_updated') {
      const { hostname, meta } = event.before ?? {};
      if (hostname === undefined) name = undefined;
      if (meta === undefined || meta?.aliases?.join() === aliases?.join()) aliases = undefined;
      if (meta === undefined || meta?.ptr === ptr) ptr = undefined;
    }
    if (!aliases && !ptr && (name === undefined || this.#isOrdinary(scope, name, event.network))) return;
    const { network, ip, vm_id: vmId } = event;
    this.#changesIn(scope, event).namings.push({ network, ip, vmId, name, aliases, ptr });
  }

  #isOrdinary(scope: Scope, name: string, id: string): boolean {
    if (this.#isFreeLabel(name)) return true;
    const network = this.#options.visibility.find(scope, id);
    if (!network) return false; // The same decision adds it.
    if (!hasDns(network)) return true;
    const dot = name.indexOf('.');
    return name.slice(dot + 1) === network.settings.meta?.domain && this.#isFreeLabel(name.slice(0, dot));
  }

  #isFreeLabel(text: string): boolean {
    return isLabel(text) && text !== 'localhost' && !this.#options.pool.beginsDomain(text);
  }

  #hasFurtherNames(scope: Scope, vmId: string): boolean {
    const all = this.#options.finder.visible(scope, { vmId });
    return all.some(({ allocation: { attributes } }) => attributes.meta?.aliases ?? attributes.meta?.ptr);
  }

  #changesIn(scope: Scope, { vrf = DEFAULT_VRF }: { readonly vrf?: string }): NameChanges {
    const byVrf = this.#doubtful.get(scope) ?? new Map<string, NameChanges>();
    const changes = byVrf.get(vrf) ?? { namings: [], newNames: [], additions: [], domains: new Map(), unsaved: [] };
    this.#doubtful.set(scope, byVrf.set(vrf, changes));
    return changes;
  }

  *#check(scope: Scope, byVrf: ReadonlyMap<string, NameChanges>): Steps<string[]> {
    const texts = new Set<string>();
    for (const [vrf, changes] of byVrf) {
      const networks = yield* this.#options.visibility.listNetworks(scope, vrf);
      yield* new DnsNameCheck(this.#options, scope, networks, changes, texts).run();
    }
    return limitWarnings([...texts], WARNING_LIMITS.names, (rest) => `Further warnings about names: ${rest}`);
  }
}
