import assert from 'node:assert/strict';
import { diff } from '../../../../../src/features/clouds/drift/diff/diff.ts';
import type { Drift } from '../../../../../src/features/clouds/drift/diff/drift.ts';
import type { DriftEvent } from '../../../../../src/features/observed/records/events.ts';
import { DriftRecords } from '../../../../../src/features/observed/records/records.ts';
import type { Observation, ObservedState, Resource } from '../../../../../src/features/observed/resource.ts';
import { cidrField } from '../../../../../src/api/validation/fields.ts';
import { decideAddContainer } from '../../../../../src/core/pool/decide/container.ts';
import { decideAddNetwork, type NetworkSpec } from '../../../../../src/core/pool/decide/network.ts';
import type { IpAllocated } from '../../../../../src/core/pool/events/events.ts';
import { AddressSpace } from '../../../../../src/core/pool/address-space.ts';
import { DesiredPool } from '../../../../../src/features/clouds/service/drift/desired.ts';

export const DAY = 86_400_000;
export const ORIGIN = { at: DAY, actor: 'test', request_id: 'r' };
export const HOME = { provider: 'aws', account: 'aws:1', region: 'north' };

type WithoutOrigin<E> = E extends unknown ? Omit<E, keyof typeof ORIGIN> : never;

/** The three inputs of a diff, written directly. The plan is a real pool. */
export class World implements ObservedState {
  readonly version = 0;
  readonly pool = new AddressSpace();
  readonly records = new DriftRecords();
  readonly observations = new Map<string, Observation>();
  /** When everything was last listed completely; undefined: never. */
  listed: number | undefined = 2 * DAY;

  find(key: string): Observation | undefined {
    return this.observations.get(key);
  }
  all(): Iterable<Observation> {
    return this.observations.values();
  }
  lastSeen({ stale_since }: Observation): number {
    return stale_since ?? this.listed ?? 2 * DAY;
  }
  listedAt(): number | undefined {
    return this.listed;
  }

  /** Adds or replaces an observation. */
  see(resource: Resource, more: Partial<Observation> = {}): Observation {
    const { provider, account, region } = { ...HOME, ...more };
    const key = `${provider}/${account}/${region}/${resource.kind}/${resource.id}`;
    const observation = { ...HOME, key, resource, first_seen: DAY, ...more };
    this.observations.set(key, observation);
    return observation;
  }

  /** @throws PoolError if there is no room */
  plan(kind: 'network' | 'container', id: string, cidr: string, spec: Omit<NetworkSpec, 'cidr'> = {}): void {
    const decide = kind === 'network' ? decideAddNetwork : decideAddContainer;
    for (const event of decide(this.pool, id, { ...spec, cidr: cidrField('cidr', cidr) }, ORIGIN)) {
      this.pool.apply(event);
    }
  }

  allocate(network: string, ip: string, more: Partial<IpAllocated> = {}): void {
    const { vrfField } = this.pool.network(network);
    this.pool.apply({ type: 'ip_allocated', network, ...vrfField, ip, vm_id: `vm-${ip}`, nic: '', ...ORIGIN, ...more });
  }

  link(block: string, { key, provider, account, region, resource }: Observation): void {
    assert.ok(resource.kind === 'network' || resource.kind === 'subnet');
    const facts = {
      resource_kind: resource.kind,
      resource_id: resource.id,
      tag_names: Object.keys(resource.tags ?? {}),
    };
    this.record({ type: 'link_set', block, observation: key, provider, account, region, ...facts });
  }

  record(event: WithoutOrigin<DriftEvent>): void {
    this.records.apply({ ...ORIGIN, ...event });
  }

  /** @param onStep called between the steps of the diff */
  drifts(onStep = (): unknown => undefined): readonly Drift[] {
    const steps = diff({ observed: this, desired: new DesiredPool(this.pool), records: this.records });
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done) return step.value.drifts;
      onStep();
    }
  }

  /** Each drift as its kind and subject, sorted. */
  lines(): string[] {
    return this.drifts()
      .map(({ kind, subject }) => `${kind} ${subject}`)
      .sort();
  }
}
