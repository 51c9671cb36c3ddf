import { BITS } from '../../../src/base/net/address.ts';
import { lastAddress, sizeOf } from '../../../src/base/net/cidr.ts';
import type { ErrorCode } from '../../../src/base/errors.ts';
import { strategyNamed } from '../../../src/core/pool/space/strategy.ts';
import { type Former, includes, isFor, ModelNetwork } from './model.ts';

/** A request; see AllocationSpec. */
export interface Asked {
  readonly owner: string | undefined;
  readonly ip: bigint | undefined;
  readonly count: number | undefined;
  readonly prefixLength: number | undefined;
  readonly random: number;
}

/** Either the acceptable refusals, or the acceptable places and whether the strategy chose. */
export type Outcome =
  { readonly refused: readonly ErrorCode[] } | { readonly firsts: readonly bigint[]; readonly byStrategy: boolean };

/** The required outcome of a request of a new owner. */
export function choose(model: ModelNetwork, asked: Asked, now: number): Outcome {
  const { cidr, policy } = model.settings;
  const { owner, ip, prefixLength } = asked;
  const isPrefix = prefixLength !== undefined;
  const size = isPrefix ? 1n << BigInt(BITS[cidr.family] - prefixLength) : BigInt(asked.count ?? 1);
  const span = (first: bigint) => Array.from({ length: Number(size) }, (_, at) => first + BigInt(at));
  const isAligned = (first: bigint) => !isPrefix || first % size === 0n;
  const isOpen = (address: bigint) =>
    isPrefix && size > 1n ? model.isOpenToPrefix(address, owner) : model.isOpen(address, owner);
  const isUnclaimed = (address: bigint) =>
    !model.isGiven(address) && !model.isHeld(address) && !model.isCooling(address, owner);
  const fitsOwner = (first: bigint) => isAligned(first) && span(first).every((at) => isOpen(at) && isUnclaimed(at));

  if (model.settings.drain) return { refused: ['network_draining'] };
  if (ip !== undefined) {
    const refused: ErrorCode[] = [];
    if (ip < cidr.base || ip + size - 1n > lastAddress(cidr) || !isAligned(ip)) refused.push('invalid_address');
    if (span(ip).some((at) => model.isGiven(at) || model.isCooling(at, owner))) refused.push('address_taken');
    if (span(ip).some((at) => model.isHeld(at))) refused.push('conflict');
    if (!span(ip).every(isOpen)) refused.push('address_reserved');
    return refused.length > 0 ? { refused } : { firsts: [ip], byStrategy: false };
  }

  const own = model.reserved.filter((one) => isFor(one, owner)).sort((a, b) => (a.first < b.first ? -1 : 1));
  const previous = [formerOf(model, owner, size, now)?.first].find((at) => at !== undefined && fitsOwner(at));
  for (const group of [own.filter((one) => one.owner === owner), own.filter((one) => one.owner !== owner)]) {
    if (previous !== undefined && group.some((one) => includes(one, previous))) {
      return { firsts: [previous], byStrategy: false };
    }
    for (const one of group) {
      const first = model.addresses.find((at) => span(at).every((each) => includes(one, each)) && fitsOwner(at));
      if (first !== undefined) return { firsts: [first], byStrategy: false };
    }
  }
  if (previous !== undefined) return { firsts: [previous], byStrategy: false };
  const former = size === 1n && !isPrefix ? formerOf(model, owner, size, now) : undefined;
  if (former && wasRecorded(model, former, now) && isUnclaimed(former.first)) {
    return { firsts: [former.first], byStrategy: false };
  }

  const isFree = (at: bigint) => model.isFree(at) || (isPrefix && size > 1n && at === cidr.base && isSpare(model));
  const fits = (first: bigint) => isAligned(first) && span(first).every(isFree);
  const isPreferred = (first: bigint) => fits(first) && !span(first).some((at) => model.isSticky(at));
  const first = around(model, isPrefix ? cidr.base : startOf(model, asked.random)).find(isPreferred);
  if (first !== undefined) return { firsts: [first], byStrategy: true };
  const sticky = model.addresses.filter(fits); // which of them yields is the business of the test of StickySpace
  if (sticky.length > 0) return { firsts: sticky, byStrategy: false };
  const oldest = policy === 'oldest' && size === 1n ? oldestOf(model) : [];
  return oldest.length > 0 ? { firsts: oldest, byStrategy: false } : { refused: ['pool_exhausted'] };
}

function formerOf(model: ModelNetwork, owner: string | undefined, size: bigint, now: number): Former | undefined {
  const former = model.keptFor(owner);
  if (!former || former.last - former.first + 1n !== size) return undefined;
  return former.sticky_until > now || former.isCooling ? former : undefined;
}

/** Whether an address was released inside a reservation for nobody, going by the network's current periods. */
function wasRecorded(
  { settings, reserved }: ModelNetwork,
  { first, cooling_until, sticky_until }: Former,
  now: number,
): boolean {
  const at = sticky_until > 0 ? sticky_until - settings.sticky * 1000 : cooling_until - settings.cooldown * 1000;
  if (at > now + 5000 || !new ModelNetwork({ ...settings, ranges: [] }).isOpen(first)) return false;
  return reserved.some((one) => includes(one, first) && one.owner === undefined && one.at < at);
}

/** Whether the network address could be part of a prefix for a new owner. */
function isSpare(model: ModelNetwork): boolean {
  const { base } = model.settings.cidr;
  return model.isOpenToPrefix(base) && !model.isGiven(base) && !model.isCooling(base) && !model.isHeld(base);
}

function startOf({ settings: { strategy, cidr }, cursor }: ModelNetwork, random: number): bigint {
  if (strategy === 'round-robin') return cursor === undefined ? cidr.base : cursor + 1n;
  if (strategy === 'lowest') return cidr.base;
  // The test of the strategy covers random choices in large spaces.
  if (sizeOf(cidr) <= 2n ** 32n) return cidr.base + BigInt(Math.floor(random * Number(sizeOf(cidr))));
  const space = { first: cidr.base, last: lastAddress(cidr) };
  return strategyNamed(strategy, () => random).start(space, undefined);
}

/** All addresses from one on, wrapping around. */
function around({ addresses }: ModelNetwork, start: bigint): bigint[] {
  return [...addresses.filter((at) => at >= start), ...addresses.filter((at) => at < start)];
}

/** The first assignable address of the spans that have been cooling longest; several if they began at the same time. */
function oldestOf(model: ModelNetwork): bigint[] {
  const candidates = model.former.flatMap((one) => {
    const within = model.addresses.filter((at) => one.isCooling && includes(one, at));
    const first = within.find((at) => model.isOpen(at));
    return first === undefined || within.some((at) => model.isHeld(at)) ? [] : [{ first, until: one.cooling_until }];
  });
  const earliest = Math.min(...candidates.map(({ until }) => until));
  return candidates.filter(({ until }) => until === earliest).map(({ first }) => first);
}
