import assert from 'node:assert/strict';
import { parseAddress } from '../../../src/base/net/address.ts';
import { parseCidr } from '../../../src/base/net/cidr.ts';
import { parseRange, type Range } from '../../../src/base/net/range.ts';
import { type AllocationSpec, decideAllocate } from '../../../src/core/pool/decide/allocate.ts';
import { decideAddNetwork, type NetworkSpec } from '../../../src/core/pool/decide/network.ts';
import { decideRelease } from '../../../src/core/pool/decide/release.ts';
import { decideReserve } from '../../../src/core/pool/decide/reservation.ts';
import { PoolError } from '../../../src/base/errors.ts';
import type { Origin, Owner, PoolEvent } from '../../../src/core/pool/events/events.ts';
import { admit } from '../../../src/core/pool/rules/invariants.ts';
import type { Network } from '../../../src/core/pool/network/network.ts';
import type { Obstacles } from '../../../src/core/pool/network/obstacles.ts';
import { AddressSpace } from '../../../src/core/pool/address-space.ts';
import { lowest } from '../../../src/core/pool/space/strategy.ts';

export function rangesOf(texts: readonly string[]): Range[] {
  return texts.map((text) => parseRange(text)!);
}

export function ownerOf(text: string): Owner {
  const [vm_id = '', nic = ''] = text.split('/');
  return { vm_id, nic };
}

/** A pool with shortcuts for its decisions and a simulated clock. The strategy is `lowest`, and nothing is sticky unless a test says so. */
export class Setting {
  readonly pool = new AddressSpace();
  now = 1_000_000;
  obstacles: Obstacles | undefined;

  get origin(): Origin {
    return { at: this.now, actor: 'test', request_id: 'r' };
  }

  add(
    id: string,
    cidr: string,
    { gateway, ...wish }: Omit<NetworkSpec, 'gateway'> & { gateway?: string } = {},
  ): Network {
    const value = gateway === undefined ? undefined : parseAddress(gateway)!;
    const spec = { sticky_seconds: 0, ...wish, cidr: parseCidr(cidr)!, gateway: value };
    this.apply(decideAddNetwork(this.pool, id, spec, this.origin));
    return this.pool.network(id);
  }

  apply(events: readonly PoolEvent[]): void {
    for (const event of events) assert.equal(admit(this.pool, event), undefined);
  }

  pass(seconds: number): void {
    this.now += seconds * 1000;
    this.pool.advance(this.now);
  }

  decide(network: Network, owner: string, wish: Partial<AllocationSpec> = {}): PoolEvent[] {
    const spec = { owner: ownerOf(owner), attributes: {}, ...wish };
    return decideAllocate(this.pool, network, spec, lowest, this.origin, this.obstacles);
  }

  /** Allocates, and returns the addresses as a range. */
  allocate(network: Network, owner: string, wish: Partial<AllocationSpec> = {}): string {
    const [event] = this.decide(network, owner, wish);
    assert.ok(event?.type === 'ip_allocated');
    this.apply([event]);
    return event.end_ip === undefined ? event.ip : `${event.ip}-${event.end_ip}`;
  }

  release(network: Network, owner: string): void {
    this.now++;
    this.apply(decideRelease(network, network.byOwner(ownerOf(owner))!, 'released', this.origin));
  }

  reserve(network: Network, id: string, range: string, owner?: string): void {
    const wish = {
      range: parseRange(range)!,
      reason: `for ${id}`,
      owner: owner === undefined ? owner : ownerOf(owner),
    };
    this.apply(decideReserve(network, id, { ...wish, expires_at: undefined }, this.origin));
  }
}

/** The code and the details of a refusal. */
export function refusalOf(decide: () => unknown): { code: string; details: Readonly<Record<string, unknown>> } {
  try {
    decide();
  } catch (error) {
    assert.ok(error instanceof PoolError, String(error));
    return { code: error.code, details: error.details };
  }
  return assert.fail('it was not refused');
}
