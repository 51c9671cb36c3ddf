import { TenantTable } from '../../../../src/core/access/tenant-table.ts';
import { decideAdopt } from '../../../../src/core/pool/decide/adopt.ts';
import { decideUpdateNetwork } from '../../../../src/core/pool/decide/network.ts';
import { decideRelease } from '../../../../src/core/pool/decide/release.ts';
import { decideUpdate } from '../../../../src/core/pool/decide/update.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import { Realms } from '../../../../src/core/engine/scope/realms.ts';
import { Visibility } from '../../../../src/core/engine/scope/visibility.ts';
import { AgentGuard } from '../../../../src/features/hypervisors/holds/agent-guard.ts';
import { GrowthGuard } from '../../../../src/features/hypervisors/holds/growth-guard.ts';
import { decideHold, heldIn } from '../../../../src/features/hypervisors/holds/held-addresses.ts';
import { MemoryStore } from '../../../../src/core/store/memory.ts';
import { HostTable } from '../../../../src/features/hypervisors/host-state/table.ts';
import { ownerOf, Setting } from '../../../core/pool/setting.ts';

export const at = (last: number): string => `10.0.0.${last}`;
export const macOf = (last: number): string => `52:54:00:00:00:${String(last).padStart(2, '0')}`;

/**
 * A pool whose commits pass the guards, without the rest of the service, so that a test can try many cases. The agents on `hv1` and `hv2`
 * serve its network `lan`, 10.0.0.0/28. Addresses and MACs are named by their last number.
 */
export class Guarded extends Setting {
  readonly hosts = new HostTable();
  readonly options;
  readonly agents: AgentGuard;
  readonly growth: GrowthGuard;
  readonly lan: Network;

  constructor(spec = {}) {
    super();
    const { pool, hosts } = this;
    const tenants = new TenantTable();
    const store = new MemoryStore();
    this.options = {
      pool,
      hosts,
      store,
      tenants,
      realms: new Realms(tenants),
      visibility: new Visibility(pool, tenants),
    };
    this.agents = new AgentGuard(this.options);
    this.growth = new GrowthGuard(this.options);
    this.lan = this.add('lan', '10.0.0.0/28', spec);
    for (const name of ['hv1', 'hv2']) this.report(name);
  }

  report(name: string, more = {}): void {
    this.hosts.apply({ type: 'host_reported', name, networks: ['lan'], problems: [], ...this.origin, ...more });
  }

  declareDead(name: string): void {
    this.hosts.apply({ type: 'host_declared_dead', name, ...this.origin });
  }

  /** Returns the events as the guards complete them, and applies nothing. */
  guard(events: readonly PoolEvent[], assurances = {}): readonly PoolEvent[] {
    return this.growth.protect(this.agents.protect(events, this.origin, assurances), this.origin);
  }

  commit(events: readonly PoolEvent[], assurances = {}): readonly PoolEvent[] {
    const completed = this.guard(events, assurances);
    this.now++;
    this.apply(completed);
    return completed;
  }

  /** The event of an import, which ignores reservations. */
  allocation(owner: string, last: number, more = {}): PoolEvent[] {
    const place = { network: 'lan', ip: at(last), requested: true };
    return [{ type: 'ip_allocated', ...place, ...ownerOf(owner), ...this.origin, ...more }];
  }

  /** Allocates an address, by default with a MAC. */
  give(owner: string, last: number, more = {}): readonly PoolEvent[] {
    return this.commit(this.allocation(owner, last, { mac: macOf(last), ...more }));
  }

  change(last: number, attributes: object): PoolEvent[] {
    return decideUpdate(this.lan, this.allocationAt(last), attributes, this.origin);
  }

  adoption(last: number, owner: string, attributes = {}, host?: string): PoolEvent[] {
    const spec = { owner: ownerOf(owner), attributes, force: true, report: host && { host } };
    return decideAdopt(this.lan, this.allocationAt(last), spec, this.origin);
  }

  releaseOf(last: number): PoolEvent[] {
    return decideRelease(this.lan, this.allocationAt(last), 'released', this.origin);
  }

  update(spec: object, network = this.lan): PoolEvent[] {
    return decideUpdateNetwork(this.pool, network, spec, this.origin);
  }

  hold(owner: string, last: number, ...hosts: string[]): PoolEvent[] {
    return decideHold({ network: this.lan, offset: BigInt(last), owner: ownerOf(owner), macs: [] }, hosts, this.origin);
  }

  allocationAt(last: number) {
    return this.lan.byOffset(BigInt(last))!;
  }

  /** Each hold as its address, its VM, and its hosts. */
  get holds(): string[] {
    return heldIn(this.lan)
      .map(({ offset, owner, hosts }) => [offset, owner.vm_id, ...hosts].join(' '))
      .sort();
  }

  /** The first address of each reservation, and whether it expires. */
  get reserved(): string[] {
    return [...this.lan.reservations.values()]
      .sort((a, b) => Number(a.first - b.first))
      .map(({ first, expires_at }) => `${first}${expires_at === undefined ? '' : ' expires'}`);
  }
}
