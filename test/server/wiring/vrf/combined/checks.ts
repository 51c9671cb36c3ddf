import assert from 'node:assert/strict';
import { formatRange } from '../../../../../src/base/net/range.ts';
import { AllocationIds } from '../../../../../src/core/pool/allocation/allocation-id.ts';
import type { HistoryFilter } from '../../../../../src/features/ipam/history/tenure.ts';
import { NetworkObstacles } from '../../../../../src/core/pool/network/obstacles.ts';
import { reportAddress } from '../../../../../src/features/ipam/search/address-report.ts';
import { SCOPE } from '../../../../support/service.ts';
import { type CombinedModel, type Holding, meet, type ModelNetwork, type ModelTenure } from './model.ts';
import type { Sequence } from './sequence.ts';
import { has, numbersIn } from './space.ts';
import type { Subscriber } from './subscriber.ts';

/** Compares lists in any order. Joined text is much faster to compare than arrays. */
function same(found: readonly string[], expected: readonly string[], what: string): void {
  const a = found.toSorted().join('\n');
  const b = expected.toSorted().join('\n');
  if (a !== b) assert.fail(`${what}:\n${a}\nexpected:\n${b}`);
}

/** The service and a subscriber to its events have the allocations of the model. */
export function checkAllocations({ app, model }: Sequence, subscriber: Subscriber): void {
  const ids = new AllocationIds();
  const textOf = ({ vrf, first, size, owner, id }: Pick<Holding, 'vrf' | 'first' | 'size' | 'owner' | 'id'>) =>
    `${vrf} ${first}+${size} ${owner} ${id}`;
  const found = [...app.pool.networks].flatMap((network) =>
    [...network.allocations()].map((allocation) => {
      const { offset, size, vm_id, nic } = allocation;
      const place = { vrf: network.vrf, first: model.space.number(network.ipAt(offset)), size: Number(size) };
      return textOf({ ...place, owner: `${vm_id}/${nic}`, id: ids.of({ network, allocation }) });
    }),
  );
  const expected = model.holdings.map(textOf);
  same(found, expected, 'allocations');
  same([...subscriber.allocations.values()].map(textOf), expected, 'allocations according to the events');
}

/** The figures of free space are those of the model, from which the steps also predict what an allocation gets. */
export async function checkFreeSpace({ app, model }: Sequence): Promise<void> {
  for (const network of model.networks) {
    const { id } = network;
    const stats = await app.networks.stats(SCOPE, id);
    const free = model.free(network);
    const ranges = await app.networks.freeRanges(SCOPE, id, 100);
    assert.equal(
      ranges.flatMap((range) => numbersIn(model.space.block(formatRange(range)))).join(),
      free.join(),
      `free in ${id}`,
    );
    assert.equal(Number(stats.available), free.length, `available in ${id}`);
    assert.equal(
      stats.room.lowest === undefined ? undefined : stats.network.ipAt(stats.room.lowest),
      free[0] === undefined ? undefined : model.space.ip(free[0]),
    );
    const hasOutside = network.pools.length > 0 && model.usualPool(network) === undefined;
    same(
      stats.pools.map(({ name, available }) => `${name} ${available}`),
      [...network.pools.map(({ name }) => name), ...(hasOutside ? [undefined] : [])].map(
        (pool) => `${pool ?? '(outside)'} ${free.filter((n) => model.poolAt(network, n) === pool).length}`,
      ),
      `available in the pools of ${id}`,
    );
  }
}

/** As {@link checkFreeSpace}, for the figures that are too expensive to ask for after each step. */
export async function checkReports({ app, model }: Sequence): Promise<void> {
  const metrics = await app.addressCounts.count(SCOPE);
  const report = await Array.fromAsync(app.reports.utilization(SCOPE));
  for (const network of model.networks) {
    const { id } = network;
    const free = model.free(network);
    assert.equal(metrics.find((each) => each.network?.id === id)?.free, free.length, `metrics of ${id}`);
    assert.equal(report.find((each) => each.network.id === id)?.available, BigInt(free.length), `report of ${id}`);
    const real = app.pool.network(id);
    const isFree = (n: number) =>
      reportAddress(real, real.offsetOf(model.space.ip(n)) ?? -1n, new NetworkObstacles([]), SCOPE, () => []).state ===
      'free';
    assert.equal(numbersIn(network).filter(isFree).join(), free.join(), `addresses of ${id} that are reported as free`);
  }
  assert.deepEqual((await app.verification.run(SCOPE)).bySeverity, { high: 0, medium: 0, low: 0 });
}

/** A VM can reach each gateway and next hop, and each DNS server inside its network. */
export function checkAnnounced({ model }: Sequence): void {
  const isUsable = (network: ModelNetwork, n: number) => has(model.space.hosts(network), n);
  for (const network of model.networks) {
    const { id, gateway, nextHops, dnsServers } = network;
    const needed = [
      ...(gateway === undefined ? [] : [gateway]),
      ...nextHops,
      ...dnsServers.filter((n) => has(network, n)),
    ];
    for (const n of needed) assert.ok(isUsable(network, n), `${id} announces ${n}, which is not one of its hosts`);
  }
}

/**
 * The history has the tenures of the model, and one holder for an address at a time.
 *
 * @param hasTimes false if the clock stands still: the service then moves times by a millisecond to keep ids unique
 */
export async function checkHistory(sequence: Sequence, hasTimes: boolean): Promise<void> {
  const { dice, model } = sequence;
  const textOf = ({ vrf, first, size, owner, from, until }: ModelTenure) =>
    `${vrf} ${first}+${size} ${owner} ${hasTimes ? `${from} to ${until}` : String(until === Infinity)}`;
  const all = await tenuresOf(sequence, {});
  for (const one of all) {
    assert.ok(one.from <= one.until, `${textOf(one)} ends before it starts`);
    const other = all.find((each) => each !== one && meet(each, one) && each.from < one.until && one.from < each.until);
    if (other) assert.fail(`${JSON.stringify(one)} overlaps ${JSON.stringify(other)}`);
  }
  same(all.map(textOf), model.tenures.map(textOf), 'history');
  if (all.length === 0 || !hasTimes || dice.chance(0.75)) return;
  const { filter, isWanted } = questionOf(sequence, model);
  same(
    (await tenuresOf(sequence, filter)).map(textOf),
    model.tenures.filter(isWanted).map(textOf),
    JSON.stringify(filter),
  );
}

/** A question about the VM of a tenure, or about its last address at some time. */
function questionOf({ dice }: Sequence, { tenures, space }: CombinedModel) {
  const { vrf, first, size, owner } = dice.pick(tenures);
  const [vmId = ''] = owner.split('/');
  if (dice.chance(0.3)) return { filter: { vmId }, isWanted: (each: ModelTenure) => each.owner.startsWith(`${vmId}/`) };
  const n = first + size - 1;
  const at = dice.maybe(() => dice.pick(tenures).from);
  const isWanted = (each: ModelTenure) =>
    each.vrf === vrf && has(each, n) && (at === undefined || (each.from <= at && at < each.until));
  return { filter: { ip: space.ip(n), vrf, at: at && { first: at, last: at } }, isWanted };
}

async function tenuresOf({ app, model }: Sequence, filter: HistoryFilter): Promise<ModelTenure[]> {
  const found: ModelTenure[] = [];
  for await (const tenure of app.history.tenures(SCOPE, filter)) {
    const { vrf, vm_id, nic, from, until = Infinity } = tenure;
    const { first, size } = model.space.blockOf(tenure);
    found.push({ vrf, first, size, owner: `${vm_id}/${nic}`, from, until });
  }
  return found;
}
