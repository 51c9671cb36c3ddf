import assert from 'node:assert/strict';
import { allocationRequestsOf, selectedRequestOf } from '../../../../../src/server/http/requests/allocation-body.ts';
import { reservationRequestOf } from '../../../../../src/server/http/requests/reservation-body.ts';
import { AllocationIds } from '../../../../../src/core/pool/allocation/allocation-id.ts';
import type { LocatedAllocation } from '../../../../../src/core/pool/allocation/located-allocation.ts';
import { SCOPE } from '../../../../support/service.ts';
import { VRFS } from '../steps.ts';
import { type Holding, isReservedFor, meet, type ModelNetwork } from './model.ts';
import { attempt, rehearsed, type Sequence, type Step } from './sequence.ts';
import { has, numbersIn } from './space.ts';

const VMS = ['a', 'b', 'c', 'd', 'e'];
/** The only VM that requests ranges. Each has two addresses. */
const WIDE = 'wide';
const VRRP_MAC = '00:00:5e:00:01:01';

const ownerOf = ({ vm_id, nic = '' }: { vm_id: string; nic?: string }) => `${vm_id}/${nic}`;

function allocate(sequence: Sequence, body: object, expected: boolean | undefined) {
  const [request = assert.fail()] = allocationRequestsOf(body, undefined);
  return attempt(sequence, ['allocate', body], expected, () => sequence.app.allocations.allocate(SCOPE, request));
}

/** Adds an allocation of the service to the model, after checking that its owner may have these addresses. */
function hold(
  { model, log }: Sequence,
  located: LocatedAllocation,
  permitted: readonly number[],
  ttl = Infinity,
): Holding {
  const { network, allocation } = located;
  const holding = {
    vrf: network.vrf,
    first: model.space.number(network.ipAt(allocation.offset)),
    size: Number(allocation.size),
    id: new AllocationIds().of(located),
    owner: ownerOf(allocation),
    allocatedAt: allocation.allocated_at,
    isFloating: allocation.attributes.floating === true,
    expires: model.now + ttl * 1000,
  };
  log.push(`  got ${holding.first}`);
  for (const n of numbersIn(holding)) assert.ok(permitted.includes(n), `${n} is not one of ${permitted.join()}`);
  model.hold(holding);
  return holding;
}

/** What a request without an address may get in a network, and whether it must get something. */
function choicesOf({ model }: Sequence, network: ModelNetwork, owner: string, pool: string | undefined, size: number) {
  const fits = (numbers: readonly number[]) => numbers.some((n) => numbers.includes(n + size - 1));
  const inPool = (n: number) => pool === undefined || model.poolAt(network, n) === pool;
  const reserved = model.reservedFor(network, owner).filter(inPool);
  if (size === 1 && reserved.length > 0) return { permitted: reserved, expected: true, isReserved: true };
  const free = model.freeIn(network, pool);
  const cooling = model.cooling.filter((each) => each.owner === owner && meet(each, network)).flatMap(numbersIn);
  // An owner may also return to an address that a reservation for nobody has surrounded; test/core/pool/manual checks when.
  const surrounded = model.reservations
    .filter((each) => each.owner === undefined && meet(each, network))
    .flatMap(numbersIn);
  const own = [...model.available(network, owner), ...surrounded].filter((n) => cooling.includes(n) && inPool(n));
  const permitted = [...free, ...own];
  return { permitted, expected: fits(free) || (fits(permitted) ? undefined : false), isReserved: false };
}

const allocateAny: Step = async (sequence) => {
  const { dice, model } = sequence;
  const network = dice.pick(model.networks);
  const vm_id = dice.pick([...VMS, WIDE]);
  const owner = ownerOf({ vm_id });
  const count = vm_id === WIDE ? 2 : undefined;
  const pool = dice.maybe(() => dice.pick(network.pools.map(({ name }) => name)));
  const existing = model.holdingOf(network, owner);
  const ttl = !existing && dice.chance(0.2) ? dice.pick([2, 6]) : undefined;
  const { permitted, expected } = choicesOf(sequence, network, owner, pool, count ?? 1);
  // After a split, the ID would also find the VM's address in another part.
  const body = { network: model.space.cidr(network), vrf: network.vrf, vm_id, count, pool, ttl };
  const done = await allocate(sequence, body, existing ? true : expected);
  if (done && existing) assert.equal(new AllocationIds().of(done.result), existing.id);
  else if (done) hold(sequence, done.result, permitted, ttl);
  return done !== undefined;
};

const allocateNamed: Step = async (sequence) => {
  const { dice, model } = sequence;
  const network = dice.pick(model.networks);
  const vm_id = dice.pick(VMS);
  const n = network.first + dice.below(8);
  const existing = model.holdingOf(network, ownerOf({ vm_id }));
  const expected = existing ? existing.first === n : model.available(network, ownerOf({ vm_id })).includes(n);
  const done = await allocate(sequence, { network: network.id, vm_id, ip: model.space.ip(n) }, expected);
  if (done && !existing) hold(sequence, done.result, [n]);
  return done !== undefined;
};

/** Allocates until a pool, or the space of requests without a pool, is exhausted. Exactly its free addresses must come. */
const fill: Step = async (sequence) => {
  const { dice, model, log } = sequence;
  const network = dice.pick(model.networks);
  const pool = dice.maybe(() => dice.pick(network.pools.map(({ name }) => name)));
  const free = model.freeIn(network, pool);
  if (free.length > 8) return false;
  for (let left = free.length; left >= 0; left--) {
    const done = await allocate(sequence, { network: network.id, vm_id: `filler-${log.length}`, pool }, left > 0);
    if (done) hold(sequence, done.result, free);
  }
  return true;
};

const select: Step = async (sequence) => {
  const { dice, model, app } = sequence;
  const vrf = dice.pick(VRFS);
  const vm_id = dice.pick([...VMS, WIDE]);
  const owner = ownerOf({ vm_id });
  const count = vm_id === WIDE ? 2 : undefined;
  const networks = model.networks.filter((each) => each.vrf === vrf && each.site === 'east');
  const existing = networks.flatMap((network) => model.holdingOf(network, owner) ?? []);
  const all = networks.map((network) => choicesOf(sequence, network, owner, undefined, count ?? 1));
  const choices = all.some(({ isReserved }) => isReserved) ? all.filter(({ isReserved }) => isReserved) : all;
  const isCertain = existing.length > 0 || choices.some(({ expected }) => expected);
  const expected = isCertain || (choices.every((each) => each.expected === false) ? false : undefined);
  const body = { select: { site: 'east' }, vrf, vm_id, count };
  const done = await attempt(sequence, ['allocate', body], expected, () =>
    app.networkPicker.allocate(SCOPE, body.select, selectedRequestOf(body, undefined)),
  );
  if (!done) return false;
  if (existing.length > 0) {
    assert.ok(existing.some(({ id }) => id === new AllocationIds().of(done.result)));
  } else {
    hold(
      sequence,
      done.result,
      choices.flatMap(({ permitted }) => permitted),
    );
  }
  return true;
};

/** Allocates a floating address, or takes one over. */
const float: Step = async (sequence) => {
  const { dice, model } = sequence;
  const floating = model.holdings.filter(({ isFloating }) => isFloating);
  const some = dice.pick(model.networks);
  const { vrf, first: n } =
    floating.length > 0 && dice.chance(0.7) ? dice.pick(floating) : { ...some, first: some.first + 5 };
  const place = { vrf, first: n, size: 1 };
  const network = model.networkAt(place) ?? assert.fail();
  const body = {
    network: network.id,
    ip: model.space.ip(n),
    vm_id: dice.pick(VMS),
    nic: 'vip',
    floating: true,
    mac: VRRP_MAC,
  };
  const owner = ownerOf(body);
  const existing = model.holdingOf(network, owner);
  const holder = model.holdings.find((each) => meet(each, place));
  const isReserved = model.reservations.some(
    (each) => meet(each, place) && each.owner !== undefined && !isReservedFor(each, owner),
  );
  const isCooling = model.cooling.some((each) => meet(each, place));
  const isFree = model.available(network, owner).includes(n) || (isCooling ? undefined : false);
  const expected = existing ? existing === holder : holder ? holder.isFloating && !isReserved : isFree;
  const done = await allocate(sequence, body, expected);
  if (!done || existing) return done !== undefined;
  if (holder) model.end(holder);
  const { id } = hold(sequence, done.result, [n]);
  if (holder) assert.equal(id, holder.id);
  return true;
};

const release: Step = async (sequence) => {
  const { dice, model, app } = sequence;
  if (model.holdings.length === 0) return false;
  const holding = dice.pick(model.holdings);
  await rehearsed(sequence, ['release', holding.vrf, holding.first], true, (isDryRun) =>
    (isDryRun ? app.dryAllocations : app.allocations).releaseById(SCOPE, holding.id),
  );
  model.release(holding);
  return true;
};

const rename: Step = async (sequence) => {
  const { dice, model, app, log } = sequence;
  if (model.holdings.length === 0) return false;
  const { id, vrf, first } = dice.pick(model.holdings);
  const change = { hostname: `host-${log.length}` };
  await rehearsed(sequence, ['rename', vrf, first], true, (isDryRun) =>
    (isDryRun ? app.dryAllocations : app.allocations).update(SCOPE, id, change),
  );
  return true;
};

const reserve: Step = async (sequence) => {
  const { dice, model, app } = sequence;
  const network = dice.pick(model.networks);
  const place = { vrf: network.vrf, first: network.first + dice.below(network.size - 1), size: dice.pick([1, 2]) };
  const vm_id = dice.chance(0.7) ? dice.pick(VMS) : undefined;
  const owner = vm_id === undefined ? undefined : ownerOf({ vm_id });
  // A range for nobody may surround allocations, unless one of them has all of it.
  const isInTheWay = (each) =>
    owner === undefined
      ? each.first <= place.first && each.first + each.size >= place.first + place.size
      : !isReservedFor({ owner }, each.owner);
  const others = [...model.reservations, ...model.holdings.filter(isInTheWay)];
  const body = { range: model.space.range(place), vm_id, reason: 'test' };
  const done = await attempt(sequence, ['reserve', network.id, body], !others.some((each) => meet(each, place)), () =>
    app.reservations.add(SCOPE, network.id, reservationRequestOf(body)),
  );
  if (done) model.reservations.push({ ...place, owner, id: done.result.reservation.id });
  return done !== undefined;
};

const unreserve: Step = async (sequence) => {
  const { dice, model, app } = sequence;
  if (model.reservations.length === 0) return false;
  const reservation = dice.pick(model.reservations);
  const network = model.networks.find((each) => each.vrf === reservation.vrf && has(each, reservation.first));
  await attempt(sequence, ['unreserve', reservation], true, () =>
    app.reservations.remove(SCOPE, network?.id ?? '', reservation.id),
  );
  model.reservations = model.reservations.filter((each) => each !== reservation);
  return true;
};

/** The steps that change addresses. Each needs at least one network. */
export const ADDRESS_STEPS = { allocateAny, allocateNamed, fill, select, float, release, rename, reserve, unreserve };
