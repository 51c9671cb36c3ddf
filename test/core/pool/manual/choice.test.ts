// Compares the allocator alone with tables.ts. Without HTTP and a store, each state can be asked many requests, so the rare ones meet too:
// fixed MACs, pins, devices, and static addresses, at addresses that are also reserved, held, cooling, or outside the ranges.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { decideRelease } from '../../../../src/core/pool/decide/release.ts';
import { REASONS } from '../../../../src/core/pool/reservation/reservation-kind.ts';
import { Random } from '../../../faults/random.ts';
import { sized } from '../../../support/size.ts';
import { rangesOf, Setting } from '../setting.ts';
import { allocate, attempt, pass, release, reserve } from './calls.ts';
import { Dice } from './dice.ts';
import { isExhausted } from './fullness.ts';
import { macOf, NICS, randomNetworks, rangeOf } from './networks.ts';
import { seedsOf } from './run.ts';
import { isSameOwner, type Model, type Network, type Reservation } from './state.ts';
import { roomOf, obstaclesIn } from './obstacles.ts';
import { addressFor, reservationAt, type Want } from './tables.ts';

const STEPS_PER_SEED = 30;
const REQUESTS_PER_STEP = 6;
/** Any NIC may ask with any of these, so that they often match. */
const MACS = NICS.map((nic) => macOf('a', nic));
const KEPT = ['hold', 'former_address'] as const;

/** One random network, in the model and in the allocator. */
class Pair {
  readonly #log: string[] = [];
  readonly #model: Model;
  readonly #dice: Dice;
  readonly #setting = new Setting();
  readonly #real;

  constructor(seed: number) {
    const random = new Random(-seed);
    const [{ network, body }] = randomNetworks(random);
    const fixedMacs = Object.fromEntries(MACS.slice(random.below(4)).map((mac) => [random.pick(network.ips), mac]));
    const pools = network.pools.map((pool) => ({ ...pool, strategy: 'lowest' as const }));
    const networks = [{ ...network, fixedMacs, pools }];
    this.#model = { networks, now: 0, isCluster: false, usedRows: new Set(), anyOf: ([first]) => first };
    this.#dice = new Dice(seed, this.#model);
    const { name, cidr, excluded, ranges = [], dns_servers, cooldown_seconds, cooldown_policy, sticky_seconds } = body;
    this.#real = this.#setting.add(name, cidr, {
      gateway: network.ips[0],
      excluded: rangesOf(excluded),
      ranges: rangesOf(ranges),
      cooldown_seconds,
      cooldown_policy,
      sticky_seconds,
      pools: body.pools.map((pool) => ({ ...pool, range: rangesOf([pool.range])[0] })),
      meta: { dns_servers, ...(Object.keys(fixedMacs).length > 0 && { fixed_macs: fixedMacs }) },
    });
    this.#log.push(JSON.stringify({ ...body, fixed_macs: fixedMacs }));
  }

  get #network(): Network {
    return this.#model.networks[0]!;
  }

  /** Compares the answers to several requests, and then changes the state. */
  step(): void {
    const model = this.#model;
    const dice = this.#dice;
    const setting = this.#setting;
    const seconds = dice.oneIn(15, 25) ?? 1;
    pass(model, seconds);
    setting.pass(seconds);
    this.#placeStrangers();
    const { fits } = roomOf(setting.pool, this.#real, setting.obstacles);
    assert.equal(fits === 0n, isExhausted(model, this.#network), 'whether the network is full');
    const wants = Array.from({ length: REQUESTS_PER_STEP }, () => this.#want()).filter(
      (want) => !this.#network.allocations.some((each) => isSameOwner(each, want)),
    );
    const granted = wants.filter((want) => this.#compare(want).length > 0);
    const change = dice.pick([
      'allocate',
      'allocate',
      'allocate',
      'allocate',
      'release',
      'release',
      'release',
      'reserve',
    ]);
    if (change === 'allocate' && granted[0]) this.#allocate(granted[0]);
    else if (change === 'reserve') this.#reserveForUser();
    else this.#release();
  }

  #ip(): string {
    return this.#dice.ip(this.#network.name);
  }

  #placeStrangers(): void {
    const dice = this.#dice;
    const ips = new Set(Array.from({ length: dice.pick([0, 1, 3, 6]) }, () => this.#ip()));
    const kinds = ['pin', 'device', 'doubtful', 'static'] as const;
    this.#network.strangers = Array.from(ips, (ip) => ({ ip, kind: dice.pick(kinds), mac: dice.pick(MACS) }));
    this.#setting.obstacles = obstaclesIn(this.#real, this.#network.strangers);
  }

  #want(): Want {
    const dice = this.#dice;
    const { name: network, previous, strangers = [] } = this.#network;
    const { vm_id, nic } = dice.oneIn(2, dice.among(previous)) ?? { vm_id: dice.vm(), nic: dice.pick(NICS) };
    const { ip, mac } = dice.oneIn(3, dice.among(strangers)) ?? { ip: this.#ip(), mac: dice.pick(MACS) };
    const want = { network, vm_id, nic, pool: dice.pool(network), mac: dice.oneIn(2, mac) };
    // Only the short call has a wish, and it has no NIC name. The manual leaves open a wish for a held address outside the ranges.
    const isOpenCase = this.#network.outsideRanges.includes(ip) && reservationAt(this.#network, ip)?.kind === 'hold';
    const wish = nic === '' && !isOpenCase ? dice.oneIn(2, ip) : undefined;
    const terms = { outside_ranges: dice.oneIn(3, true), in_reservation: dice.oneIn(3, true) };
    const demand = { ...want, ...terms, pool: undefined, ip, floating: dice.oneIn(4, true) };
    return dice.oneIn(4, demand) ?? { ...want, wish, leftOut: dice.oneIn(4, [this.#ip()]) };
  }

  /** Returns the allocator's events, if it grants the request. */
  #compare(want: Want) {
    const { vm_id, nic, ip, wish, pool, mac, floating, outside_ranges, in_reservation, leftOut } = want;
    const [expected] = attempt(this.#model, () => [addressFor(this.#model, this.#network, want).ip]);
    try {
      const events = this.#setting.decide(this.#real, `${vm_id}/${nic}`, {
        ip,
        wish,
        pool,
        outsideRanges: outside_ranges,
        inReservation: in_reservation,
        attributes: { mac, floating },
        demandedByOthers: leftOut?.map((each) => this.#real.offsetOf(each)!),
      });
      this.#expect(want, events[0].ip, expected);
      return events;
    } catch (error) {
      if (!(error instanceof PoolError)) throw error;
      this.#expect(want, error.code, expected);
      return [];
    }
  }

  #expect(want: Want, actual: string, expected: string | undefined): void {
    if (actual !== expected) assert.fail(`${JSON.stringify(want)} got ${actual} instead of ${expected}`);
  }

  #allocate(want: Want): void {
    this.#setting.apply(this.#compare(want));
    this.#log.push(`${this.#model.now} s: ${JSON.stringify(want)} => ${allocate(this.#model, want).ip}`);
  }

  /** Sometimes the address stays held for its owner, or reserved as its former address. */
  #release(): void {
    const found = this.#dice.allocation();
    if (!found) return;
    const { ip, vm_id, nic } = found;
    const allocation = this.#real.byOffset(this.#real.offsetOf(ip)!)!;
    release(this.#model, [found]);
    this.#setting.apply(decideRelease(this.#real, allocation, 'released', this.#setting.origin));
    this.#log.push(`${this.#model.now} s: release ${ip}`);
    const kind = this.#dice.oneIn(3, nic ? this.#dice.pick(KEPT) : KEPT[0]);
    if (kind && !this.#network.reservations.some(({ ips }) => ips.includes(ip))) {
      this.#reserve({ kind, ips: [ip], vm_id, nic });
    }
  }

  #reserveForUser(): void {
    const dice = this.#dice;
    const { ips } = this.#network;
    const first = 1 + dice.below(ips.length - 1);
    const owner = dice.oneIn(4, { nic: '' }) ?? { vm_id: dice.vm(), nic: dice.pick(['', ...NICS]) };
    this.#reserve({ kind: 'user', ips: ips.slice(first, first + dice.pick([1, 1, 2])), ...owner });
  }

  #reserve(reservation: Reservation): void {
    if (attempt(this.#model, () => reserve(this.#model, reservation)).length > 0) return;
    const { kind, ips, vm_id, nic } = reservation;
    const reason = { user: 'mine', hold: `${REASONS.hold}hv1`, former_address: REASONS.former_address }[kind];
    const range = ips.length > 1 ? rangeOf(ips) : ips[0]!;
    const added = { network: this.#real.id, reservation: `r${this.#model.now}`, range, reason };
    this.#setting.apply([
      { type: 'reservation_added', ...added, ...(vm_id && { vm_id, nic }), ...this.#setting.origin },
    ]);
    this.#log.push(`${this.#model.now} s: reserve ${JSON.stringify(reservation)}`);
  }

  toString(): string {
    return [...this.#log, `strangers: ${JSON.stringify(this.#network.strangers)}`].join('\n');
  }
}

it("the allocator follows the manual's rules where fixed MACs, pins, devices, and static addresses meet other states", () => {
  for (const seed of seedsOf(sized(60, 1000))) {
    const pair = new Pair(seed);
    try {
      for (let count = 0; count < STEPS_PER_SEED; count++) pair.step();
    } catch (error) {
      throw new Error(`Repeat with IPPOOL_SEED=${seed} IPPOOL_RUNS=1\n${pair}`, { cause: error });
    }
  }
});
