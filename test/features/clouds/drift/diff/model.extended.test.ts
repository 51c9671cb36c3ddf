import assert from 'node:assert/strict';
import { it } from 'node:test';
import { DRIFT_KINDS } from '../../../../../src/features/observed/kind.ts';
import type { Observation } from '../../../../../src/features/observed/resource.ts';
import { PoolError } from '../../../../../src/base/errors.ts';
import { Random, SEED } from '../../../../faults/random.ts';
import { sized } from '../../../../support/size.ts';
import { cidrText, expectedDrift, ipText, type Model, type Span } from './model.ts';
import { DAY, World } from './world.ts';

const VRFS = ['default', 'default', 'blue'] as const;
const MACS = [undefined, '52:54:00:00:00:01', '52:54:00:00:00:02'] as const;

it(`drift detection finds the same drift as a simple reference implementation, in any order of the discovered resources (seed ${SEED})`, () => {
  const seen = new Set<string>();
  for (let round = 0; round < sized(150, 600); round++) {
    const { world, model } = randomSite(new Random(SEED + round));
    const drifts = world.drifts();
    const lines = drifts.map(({ kind, vrf, subject }) => `${kind} ${vrf} ${subject}`).sort();
    assert.deepEqual(lines, expectedDrift(model).sort(), `round ${round}: ${JSON.stringify(model)}`);
    const ids = drifts.map(({ id }) => id).sort();
    assert.equal(new Set(ids).size, ids.length, `round ${round}`);

    const reversed = [...world.observations].reverse();
    world.observations.clear();
    for (const [key, observation] of reversed) world.observations.set(key, observation);
    const again = world.drifts().map(({ id }) => id);
    assert.deepEqual(again.sort(), ids, `round ${round}`);
    for (const { kind, subject } of drifts) seen.add(kind).add(subject.includes(':') ? 'IPv6' : 'IPv4');
  }
  const unseen = [...DRIFT_KINDS, 'IPv4', 'IPv6'].filter((kind) => !seen.has(kind));
  assert.deepEqual(unseen, ['declined']); // addresses.extended.test.ts has it
});

/** A site that is as planned, and then disturbed: chance alone would hardly ever make two CIDRs equal. */
function randomSite(random: Random): { world: World; model: Model } {
  const world = new World();
  const model: Model = { blocks: [], prefixes: [], addresses: [], isListed: random.below(5) > 0 };
  world.listed = model.isListed ? 30 * DAY : undefined;
  const oneIn = (count: number) => random.below(count) === 0;
  const any = <T>(values: readonly T[]) => values[random.below(values.length)] as T;
  const spanIn = ({ family, first, size: outer }: Span, size: number): Span => {
    return { family, first: first + random.below(outer / size) * size, size };
  };

  for (let number = random.below(3); number >= 0; number--) {
    const all = { family: any([4, 4, 6] as const), first: 0, size: 128 };
    const where = { account: any(['aws:1', 'aws:2']), region: 'north' };
    const vpc = `vpc-${number}`;
    const isDefault = oneIn(6);
    const mapped = oneIn(3) ? any(VRFS) : undefined;
    const vrf = mapped ?? 'default';
    const observe = (kind: 'network' | 'container', id: string, span: Span): Observation => {
      const isStale = oneIn(8);
      const name = any(['a', 'a', 'b']) + id;
      const env = any(['x', 'x', 'y']);
      const facts = { id, name, tags: { env }, cidrs: [cidrText(span)] };
      const reserved = span.first + 2;
      const observation = world.see(
        kind === 'container'
          ? { kind: 'network', ...facts, ...(isDefault && { is_default: true }) }
          : { kind: 'subnet', ...facts, network: vpc, reserved: [ipText(span.family, reserved)] },
        { ...where, ...(isStale && { stale_since: 29 * DAY }) },
      );
      const planned = oneIn(5) ? spanIn(all, any([8, 16])) : span;
      const block = oneIn(4) ? undefined : plan(kind, `plan-${id}`, planned, `a${id}`);
      const link = block !== undefined && !oneIn(3) ? block : undefined;
      if (link !== undefined) world.link(link, observation);
      model.prefixes.push({ kind, vpc, ...span, ...where, name, env, isStale, isDefault, mapped, link, reserved });
      return observation;
    };
    const plan = (kind: 'network' | 'container', id: string, span: Span, name: string) => {
      const account = any([where.account, where.account, 'aws:3', undefined]);
      try {
        world.plan(kind, id, cidrText(span), { vrf, name, meta: { account, labels: { env: 'x' } } });
      } catch (error) {
        if (error instanceof PoolError && error.code === 'network_overlap') return undefined;
        throw error;
      }
      const allocations = kind === 'network' ? [{ at: span.first + 3, mac: any(MACS) }] : [];
      for (const { at, mac } of allocations) world.allocate(id, ipText(span.family, at), mac && { mac });
      model.blocks.push({ kind, id, vrf, ...span, name, account, allocations });
      return id;
    };

    const outer = spanIn(all, any([32, 64]));
    const { key } = observe('container', vpc, outer);
    if (mapped !== undefined) world.record({ type: 'vrf_mapped', observation: key, to_vrf: mapped });
    for (let first = outer.first; first < outer.first + 32; first += 16) {
      if (oneIn(4)) continue;
      observe('network', `${vpc}-${first}`, spanIn({ ...outer, first, size: 16 }, any([8, 16])));
      for (let count = random.below(4); count > 0; count--) {
        const at = first + any([2, 3, 3, 4, 11]);
        const mac = any(MACS);
        const isStale = oneIn(5);
        const facts = { id: `${vpc}-${first}-${count}`, ip: ipText(all.family, at), network: vpc, ...(mac && { mac }) };
        const staleSince = isStale ? any([3 * DAY, 29 * DAY]) : undefined;
        world.see(
          { kind: 'address', source: 'interface', ...facts },
          { ...where, ...(staleSince !== undefined && { stale_since: staleSince }) },
        );
        model.addresses.push({ vpc, family: all.family, at, mac, isStale, isLongGone: staleSince === 3 * DAY });
      }
    }
  }
  return { world, model };
}
