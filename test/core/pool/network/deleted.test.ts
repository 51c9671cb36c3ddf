import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { overlaps, parseCidr } from '../../../../src/base/net/cidr.ts';
import { decideAddContainer, decideRemoveContainer } from '../../../../src/core/pool/decide/container.ts';
import { decideAddNetwork, decideRemoveNetwork } from '../../../../src/core/pool/decide/network.ts';
import { decideReserve } from '../../../../src/core/pool/decide/reservation.ts';
import { decideRestoreDeleted } from '../../../../src/core/pool/decide/restore-deleted.ts';
import type { PoolEvent } from '../../../../src/core/pool/events/events.ts';
import { admit } from '../../../../src/core/pool/rules/invariants.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { snapshotOf } from '../../../../src/core/pool/snapshot/snapshot.ts';
import type { Block } from '../../../../src/core/pool/tree/tree.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { sized } from '../../../support/size.ts';

const CIDRS = ['10.0.0.0/24', '10.0.0.0/25', '10.0.0.128/25', '10.0.1.0/24', 'fd00::/64', 'fd00::/72'];
const CONTAINER = '10.0.0.0/23';
const KEPT_MS = 20;

/** A network or container as the model knows it. */
interface Known {
  readonly id: string;
  readonly kind: Block['kind'];
  readonly vrf: string;
  readonly cidr: string;
  readonly name: string | undefined;
  readonly reserved: string[];
}

it(`randomly deleting and restoring networks gives the same result as a reference model, seed ${SEED}`, () => {
  const seen = { restored: 0, refused: 0, forgotten: 0 };
  for (let round = 0; round < sized(30, 200); round++) {
    const random = new Random(SEED + round);
    let pool = new AddressSpace();
    let now = 1000;
    const live = new Map<string, Known>();
    const deleted = new Map<string, Known & { readonly until: number }>();
    const attempt = (decide: () => PoolEvent[]): boolean => {
      try {
        for (const event of decide()) assert.equal(admit(pool, event), undefined);
        return true;
      } catch (error) {
        if (error instanceof PoolError) return false;
        throw error;
      }
    };
    /** Whether something has a place beside what exists. */
    const fits = ({ kind, vrf, cidr: text, name }: Known) =>
      [...live.values()].every((other) => {
        if (other.vrf !== vrf) return true;
        if (name !== undefined && other.name === name) return false;
        const cidr = parseCidr(text)!;
        const otherCidr = parseCidr(other.cidr)!;
        if (kind === 'network' && other.kind === 'network') return !overlaps(cidr, otherCidr);
        return kind !== other.kind || text !== other.cidr; // the only container is larger than any network
      });
    for (let step = 0; step < 50; step++) {
      const origin = { at: (now += random.below(4)), actor: 'ci', request_id: 'r' };
      pool.advance(now);
      for (const [id, { until }] of deleted) if (until <= now && deleted.delete(id)) seen.forgotten++;
      const anyLive = [...live.values()];
      const anyDeleted = [...deleted.values()];
      const choice = random.below(10);
      if (choice < 4) {
        const kind = random.below(5) === 0 ? ('container' as const) : ('network' as const);
        const cidr = kind === 'container' ? CONTAINER : random.pick(CIDRS);
        const name = random.pick(['', 'a', 'b']) || undefined;
        const known = { id: `n${step}`, kind, reserved: [], vrf: random.pick(['default', 'blue']), cidr, name };
        const add = kind === 'container' ? decideAddContainer : decideAddNetwork;
        const isAdded = attempt(() => add(pool, known.id, { vrf: known.vrf, cidr: parseCidr(cidr)!, name }, origin));
        assert.equal(isAdded, fits(known));
        if (isAdded) live.set(known.id, known);
      } else if (choice < 7 && anyLive.length > 0) {
        const known = random.pick(anyLive);
        const network = pool.find(known.id);
        if (network && random.below(3) === 0) {
          const { family, base } = network.cidr;
          const range = { family, first: base + 9n, last: base + 9n };
          const spec = { range, reason: 'x', owner: undefined, expires_at: undefined };
          if (attempt(() => decideReserve(network, `r${step}`, spec, origin))) known.reserved.push(`r${step}`);
          continue;
        }
        const keepMs = random.below(4) === 0 ? 0 : KEPT_MS;
        const remove = () =>
          network
            ? decideRemoveNetwork(network, false, origin, Infinity, keepMs)
            : decideRemoveContainer(pool.tree.container(known.id), origin, keepMs);
        assert.ok(attempt(remove));
        live.delete(known.id);
        if (keepMs > 0) deleted.set(known.id, { ...known, until: now + keepMs });
      } else if (choice < 9 && anyDeleted.length > 0) {
        const known = random.pick(anyDeleted);
        const deletion = pool.deleted.at(now).find(({ network }) => network === known.id)!;
        const isRestored = attempt(() => decideRestoreDeleted(pool, deletion, origin));
        assert.equal(isRestored, fits(known), `${known.cidr} in ${JSON.stringify(anyLive)}`);
        seen[isRestored ? 'restored' : 'refused']++;
        if (!isRestored) continue;
        deleted.delete(known.id);
        live.set(known.id, known);
      } else {
        const copy = new AddressSpace();
        for (const event of snapshotOf(pool)) assert.equal(admit(copy, event), undefined);
        pool = copy;
      }
      const blocks = [...pool.networks, ...pool.tree.containers];
      assert.deepEqual(blocks.map(factsOf).sort(byId), [...live.values()].map(plain).sort(byId));
      assert.deepEqual(
        pool.deleted
          .at(now)
          .map(({ network }) => network)
          .sort(),
        [...deleted.keys()].sort(),
      );
    }
  }
  assert.ok(
    Object.values(seen).every((count) => count > sized(0, 100)),
    JSON.stringify(seen),
  );
});

function factsOf(block: Block): Known {
  const { id, kind, vrf, cidrText: cidr, settings } = block;
  const reserved = block.kind === 'network' ? [...block.reservations.keys()] : [];
  return { id, kind, vrf, cidr, name: settings.name, reserved };
}

function plain({ id, kind, vrf, cidr, name, reserved }: Known): Known {
  return { id, kind, vrf, cidr, name, reserved };
}

const byId = (a: Known, b: Known) => (a.id < b.id ? -1 : 1);
