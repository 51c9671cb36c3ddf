import assert from 'node:assert/strict';
import { PoolError } from '../../../../../src/base/errors.ts';
import { newNetworkOf, specOf } from '../../../../../src/server/http/requests/network-body.ts';
import { restoreRowsOf } from '../../../../../src/server/http/requests/restore-rows.ts';
import { parseCidr } from '../../../../../src/base/net/cidr.ts';
import { SCOPE } from '../../../../support/service.ts';
import { VRFS } from '../steps.ts';
import { meet, type ModelNetwork, type Place } from './model.ts';
import { attempt, rehearsed, type Sequence, type Step } from './sequence.ts';
import { type Block, BLOCKS, has, overlap } from './space.ts';

/** Copies the settings of the networks into the model, after checking that these are exactly the expected networks. */
function expectNetworks({ app, model }: Sequence, expected: readonly Place[] | undefined): void {
  model.copyNetworks([...app.pool.networks].filter(({ id }) => id !== 'default'));
  const texts = (places: readonly Place[]) => places.map((each) => `${each.vrf} ${model.space.cidr(each)}`).sort();
  if (expected) assert.deepEqual(texts(model.networks), texts(expected));
}

/** Expects that some networks have taken the place of those that they overlap, and of one more. */
function expectReplaced(sequence: Sequence, old: ModelNetwork, ...results: Place[]): void {
  const others = sequence.model.networks.filter(
    (each) => each !== old && !results.some((result) => meet(result, each)),
  );
  expectNetworks(sequence, [...others, ...results]);
}

function poolsIn({ dice, model }: Sequence, { first, size }: Block) {
  const prefix = `p${first}`; // networks with pools of the same name cannot be merged
  const range = model.space.range({ first: first + dice.below(size - 3), size: 3 });
  const share = dice.pick([20, 50, 80]);
  return dice.pick([
    [],
    [{ name: `${prefix}-range`, range }],
    [{ name: `${prefix}-share`, share }],
    [
      { name: `${prefix}-most`, share },
      { name: `${prefix}-rest`, share: 100 - share },
    ],
  ]);
}

const add: Step = async (sequence) => {
  const { dice, model, app } = sequence;
  const block = dice.pick(BLOCKS);
  const vrf = dice.pick(VRFS);
  const hosts = model.space.hosts(block);
  const host = () => model.space.ip(hosts.first + dice.below(hosts.size));
  const rarely = <T>(make: () => T) => (dice.chance(0.2) ? make() : undefined);
  const body = {
    cidr: model.space.cidr(block),
    vrf,
    name: rarely(() => dice.pick(['web', 'db'])),
    site: dice.chance(0.85) ? 'east' : 'west',
    gateway: dice.pick(['first', 'last', 'none', 'none']),
    cooldown_seconds: dice.chance(0.7) ? 8 : 0,
    routes: rarely(() => [{ to: model.space.family === 4 ? '192.168.0.0/16' : 'fd99::/64', via: host() }]),
    dns_servers: rarely(() => [host()]),
    excluded: rarely(() => [host()]),
    pools: rarely(() => poolsIn(sequence, block)),
  };
  const expected = !model.isInTheWay({ ...block, id: '', name: body.name }, vrf);
  const done = await attempt(sequence, ['add', body], expected, () => app.networks.add(SCOPE, newNetworkOf(body)));
  if (!done) return false;
  sequence.log.push(`  is ${done.result.id}`);
  expectNetworks(sequence, [...model.networks, { ...block, vrf }]);
  return true;
};

const setPools: Step = async (sequence) => {
  const { dice, model, app } = sequence;
  const network = dice.pick(model.networks);
  const body = { pools: poolsIn(sequence, network) };
  const done = await attempt(sequence, ['update', network.id, body], undefined, () =>
    app.networks.update(SCOPE, network.id, specOf(body)),
  );
  expectNetworks(sequence, model.networks);
  return done !== undefined;
};

const split: Step = async (sequence) => {
  const { dice, model, app } = sequence;
  const network = dice.pick(model.networks);
  if (network.size === 8) return false;
  const size = network.size / 2;
  const spec = { prefixLength: model.space.length(size), gateway: dice.pick(['first', 'last', null] as const) };
  const done = await rehearsed(sequence, ['split', network.id, spec], undefined, (isDryRun) =>
    app.reshaping.split(SCOPE, network.id, spec, { isDryRun }),
  );
  if (done) expectReplaced(sequence, network, { ...network, size }, { ...network, first: network.first + size, size });
  return done !== undefined;
};

const merge: Step = async (sequence) => {
  const { dice, model, app } = sequence;
  const around = ({ vrf, first, size }: Place) => ({ vrf, first: first - (first % (2 * size)), size: 2 * size });
  const isFilled = (block: Place) =>
    model.networks.reduce((sum, each) => sum + (meet(each, block) ? each.size : 0), 0) === block.size;
  const ready = model.networks.filter((each) => isFilled(around(each)));
  const network = dice.pick(ready.length > 0 ? ready : model.networks);
  const block = around(network);
  const spec = { prefixLength: model.space.length(block.size) };
  const done = await rehearsed(sequence, ['merge', network.id, spec], isFilled(block) && undefined, (isDryRun) =>
    app.reshaping.merge(SCOPE, network.id, spec, { isDryRun }),
  );
  if (done) expectReplaced(sequence, network, block);
  return done !== undefined;
};

const resize: Step = async (sequence) => {
  const { dice, model, app } = sequence;
  const network = dice.pick(model.networks);
  const block = dice.pick(BLOCKS.filter((each) => overlap(each, network) && each.size !== network.size));
  const cidr = model.space.cidr(block);
  const isCut = model.contentsOf(network).holdings.some(({ first }) => !has(block, first));
  const isRefused = isCut || model.isInTheWay({ ...network, ...block }, network.vrf);
  const spec = { cidr: parseCidr(cidr) ?? assert.fail(), gateway: dice.maybe(() => 'first' as const) };
  const done = await rehearsed(
    sequence,
    ['resize', network.id, cidr, spec.gateway],
    isRefused ? false : undefined,
    (isDryRun) => app.reshaping.resize(SCOPE, network.id, spec, { isDryRun }),
  );
  if (done) expectReplaced(sequence, network, { ...block, vrf: network.vrf });
  return done !== undefined;
};

const move: Step = async (sequence) => {
  const { dice, model, app } = sequence;
  const network = dice.pick(model.networks);
  const vrf = VRFS.find((each) => each !== network.vrf) ?? assert.fail();
  const done = await rehearsed(sequence, ['move', network.id, vrf], !model.isInTheWay(network, vrf), (isDryRun) =>
    app.reshaping.move(SCOPE, network.id, vrf, { isDryRun }),
  );
  if (!done) return false;
  model.move(network, vrf);
  expectReplaced(sequence, network, { ...network, vrf });
  return true;
};

const remove: Step = async (sequence) => {
  const { dice, model, app } = sequence;
  const network = dice.pick(model.networks);
  await attempt(sequence, ['drain and delete', network.id], true, async () => {
    await app.networks.update(SCOPE, network.id, { drain: true });
    await app.deletions.delete(SCOPE, { network: network.id, force: true });
  });
  model.delete(network);
  expectReplaced(sequence, network);
  return true;
};

const restore: Step = async (sequence) => {
  const { dice, model, app } = sequence;
  if (model.deleted.size === 0) return false;
  const deleted = dice.pick([...model.deleted.values()]);
  const { network } = deleted;
  const done = await attempt(sequence, ['restore', network.id], !model.isInTheWay(network, network.vrf), async () => {
    await app.deleted.restore(SCOPE, network.id);
    await app.networks.update(SCOPE, network.id, { drain: false });
  });
  if (!done) return false;
  model.deleted.delete(network.id);
  expectNetworks(sequence, [...model.networks, network]);
  model.restore(deleted);
  return true;
};

const exportNetwork: Step = async (sequence) => {
  const { dice, model, app, exports } = sequence;
  const { id } = dice.pick(model.networks);
  await attempt(sequence, ['export', id], true, async () =>
    exports.push([...(await app.exports.export(SCOPE, id))].join('')),
  );
  return true;
};

interface Row {
  readonly id: string;
  readonly ip: string;
  readonly end_ip?: string;
  readonly range: string;
  readonly vm_id?: string | null;
  readonly nic?: string;
  readonly floating?: boolean;
  readonly allocated_at: string;
  readonly expires_at?: string;
  readonly cooling_until?: string;
}

interface Export {
  readonly networks: readonly [{ id: string; cidr: string; vrf?: string }];
  readonly reservations: readonly Row[];
  readonly allocations: readonly Row[];
  readonly released: readonly Row[];
}

/** Imports an earlier export, into either VRF. Afterwards, all of its allocations and reservations must be there. */
const importNetwork: Step = async (sequence) => {
  const { dice, model, app, exports } = sequence;
  if (exports.length === 0) return false;
  const index = dice.below(exports.length);
  const body = JSON.parse(exports[index] ?? '') as Export;
  const [row] = body.networks;
  if (dice.chance(0.25)) row.vrf = dice.pick(VRFS);
  const { vrf = 'default' } = row;
  const done = await rehearsed(sequence, ['import', index, vrf], undefined, async (isDryRun) => {
    const [refused] = (await app.imports.restore(SCOPE, restoreRowsOf(body), isDryRun)).refused;
    if (refused) throw new PoolError('import_refused', refused.error.message);
  });
  if (!done) return false;
  expectNetworks(sequence, undefined);
  assert.ok(model.networks.some((each) => each.vrf === vrf && model.space.cidr(each) === row.cidr));
  for (const { id } of model.networks) model.deleted.delete(id);
  importRows(sequence, vrf, body);
  return true;
};

function importRows({ model }: Sequence, vrf: string, { reservations, allocations, released }: Export): void {
  const { space, now } = model;
  const ownerOf = ({ vm_id, nic = '' }: Row) => `${vm_id ?? ''}/${nic}`;
  const timeOf = (text: string | undefined, absent: number) => (text === undefined ? absent : Date.parse(text));
  const isNew = (place: Place, known: readonly Place[]) => !known.some((each) => meet(each, place));
  for (const row of reservations) {
    const reservation = { ...space.block(row.range), vrf, id: row.id, owner: row.vm_id ? ownerOf(row) : undefined };
    if (isNew(reservation, model.reservations)) model.reservations.push(reservation);
  }
  for (const row of allocations) {
    const times = { allocatedAt: Date.parse(row.allocated_at), expires: timeOf(row.expires_at, Infinity) };
    const holding = {
      ...space.blockOf(row),
      ...times,
      vrf,
      id: row.id,
      owner: ownerOf(row),
      isFloating: row.floating === true,
    };
    const isThere = model.holdings.some((each) => meet(each, holding) && each.owner === holding.owner);
    if (holding.expires > now && !isThere) model.holdAgain(holding);
  }
  for (const row of released) {
    const cooling = { ...space.blockOf(row), vrf, owner: ownerOf(row), until: timeOf(row.cooling_until, 0) };
    if (cooling.until > now && isNew(cooling, [...model.holdings, ...model.cooling])) model.cooling.push(cooling);
  }
}

/** The steps that change networks. All but `add`, `restore`, and `importNetwork` need at least one network. */
export const NETWORK_STEPS = {
  add,
  setPools,
  split,
  merge,
  resize,
  move,
  remove,
  restore,
  exportNetwork,
  importNetwork,
};
