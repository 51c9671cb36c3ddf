import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { BITS } from '../../../../src/base/net/address.ts';
import { type Cidr, contains, formatCidr, overlaps, parseCidr } from '../../../../src/base/net/cidr.ts';
import { Random, SEED } from '../../../faults/random.ts';
import { startSite } from '../../../support/site.ts';
import { sized } from '../../../support/size.ts';

interface Known {
  readonly id: string;
  readonly name: string;
  readonly vrf: string;
  readonly kind: string;
  readonly cidr: Cidr;
}

/** 64 addresses of each family in each VRF. */
const WHOLE = ['10.0.0.0/26', 'fd00::/122'];
const STRATEGIES = ['best', 'first', 'largest', 'sparse', 'random'];

const parse = (text: string): Cidr => parseCidr(text) ?? assert.fail(text);

/** Every block of a size. */
function blocksIn({ family, base, prefixLength }: Cidr, length: number): Cidr[] {
  const size = 2n ** BigInt(BITS[family] - length);
  return Array.from({ length: 2 ** (length - prefixLength) }, (_, nth) => ({
    family,
    base: base + BigInt(nth) * size,
    prefixLength: length,
  }));
}

/** The smallest size with so many hosts, by the rules of a textbook; undefined: not even all of it has. */
function lengthFor(hosts: number, { family, prefixLength }: Cidr): number | undefined {
  const unused = family === 4 ? 2 : 1;
  for (let length: number = BITS[family]; length >= prefixLength; length--) {
    const size = 2 ** (BITS[family] - length);
    if ((size <= 2 ? size : size - unused) >= hosts) return length;
  }
  return undefined;
}

/** A request for any size; some do not fit. */
function wishOf(random: Random, known: readonly Known[]) {
  const parent = random.pick(known.filter(({ kind }) => kind === 'container'));
  const { family, prefixLength } = parent.cidr;
  const whole = parse(WHOLE[family === 4 ? 0 : 1] ?? '');
  const wanted = random.below(4) === 0 ? random.pick(blocksIn(whole, BITS[family] - random.below(4))) : undefined;
  return {
    parent,
    kind: random.below(4) === 0 ? 'container' : 'network',
    name: random.below(2) === 0 ? undefined : `${parent.vrf}${random.below(20)}`,
    count: wanted || random.below(2) === 0 ? undefined : 1 + random.below(5),
    hosts: random.below(3) === 0 ? 1 + random.below(12) : undefined,
    prefixLength: prefixLength - 1 + random.below(6),
    wanted,
  };
}

it(`random requests for networks from a container give the same results as a reference model, seed ${SEED}`, async () => {
  const random = new Random(SEED);
  const site = await startSite({ cidr: '172.16.0.0/24' });
  const known: Known[] = [];
  const learn = ({ id, name, vrf, kind, cidr }: Network) => {
    const block = { id, name, vrf, kind, cidr: parse(cidr) };
    for (const other of known) {
      if (other.vrf !== vrf || !overlaps(other.cidr, block.cidr)) continue;
      const isInside = other.kind === 'container' && contains(other.cidr, block.cidr);
      assert.ok(isInside, `${cidr} overlaps ${other.kind} ${formatCidr(other.cidr)}`);
    }
    known.push(block);
  };
  for (const vrf of ['default', 'blue']) {
    for (const cidr of WHOLE) learn(await site.add(cidr, { kind: 'container', vrf }));
  }
  let wish = wishOf(random, known);
  const seen = { carved: 0, repeated: 0, partly: 0, full: 0, taken: 0, invalid: 0, misnamed: 0 };
  // Some seeds need longer to reach the rare outcomes.
  for (let step = 0; step < sized(200, 1000) || Object.values(seen).some((times) => times < sized(1, 5)); step++) {
    assert.ok(step < 20_000, JSON.stringify(seen));
    if (random.below(3) === 0) {
      const block = random.pick(known);
      if (known.indexOf(block) < 4) continue;
      assert.equal((await site.remove(`/networks/${block.id}`)).status, 204);
      known.splice(known.indexOf(block), 1);
      continue;
    }
    const isRepeated = random.below(3) === 0 && known.includes(wish.parent);
    wish = isRepeated ? { ...wish, count: wish.count && wish.count + random.below(2) } : wishOf(random, known);
    const { parent, kind, name, count, hosts, wanted, prefixLength } = wish;
    const size = wanted
      ? { cidr: formatCidr(wanted) }
      : hosts === undefined
        ? { prefix_length: prefixLength }
        : { hosts };
    const request = { kind, name, count, ...size, strategy: random.pick(STRATEGIES) };

    const found = wanted?.prefixLength ?? (hosts === undefined ? prefixLength : lengthFor(hosts, parent.cidr));
    const shortest = parent.cidr.prefixLength + (kind === 'container' ? 1 : 0);
    const isValid =
      found !== undefined &&
      found >= shortest &&
      found <= BITS[parent.cidr.family] &&
      (!wanted || contains(parent.cidr, wanted));
    const names = Array.from({ length: count ?? 1 }, (_, nth) =>
      count === undefined ? name : name && `${name}-${nth + 1}`,
    );
    const namesakes = names.flatMap((each) =>
      known.filter((block) => each !== undefined && block.name === each && block.vrf === parent.vrf),
    );
    const isSame = (block: Known) =>
      block.kind === kind &&
      block.cidr.prefixLength === found &&
      contains(parent.cidr, block.cidr) &&
      (!wanted || wanted.base === block.cidr.base);
    const inside = known.filter(
      (block) => block !== parent && block.vrf === parent.vrf && contains(parent.cidr, block.cidr),
    );
    const isFree = (cidr: Cidr) => !inside.some((block) => overlaps(block.cidr, cidr));
    const missing = names.length - namesakes.length;

    const response = await site.post<Network[]>(`/networks/${parent.id}/children`, request);
    const text = `${JSON.stringify(request)} in ${formatCidr(parent.cidr)}: ${response.text}`;
    if (!isValid) {
      seen.invalid++;
      assert.ok([400, 409].includes(response.status), text);
    } else if (!namesakes.every(isSame)) {
      seen.misnamed++;
      assert.equal(response.status, 409, text);
    } else if (wanted && missing > 0 && !isFree(wanted)) {
      seen.taken++;
      assert.equal(response.status, 409, text);
    } else if (!wanted && blocksIn(parent.cidr, found).filter(isFree).length < missing) {
      seen.full++;
      assert.equal(response.status, 503, text);
    } else {
      assert.equal(response.status, missing > 0 ? 201 : 200, text);
      assert.equal(response.body.length, names.length, text);
      const ids = new Set(known.map(({ id }) => id));
      const fresh = response.body.filter(({ id }) => !ids.has(id));
      assert.equal(fresh.length, missing, text);
      for (const [nth, block] of response.body.entries()) {
        assert.equal(block.name, names[nth] ?? '', text);
        assert.ok(contains(parent.cidr, parse(block.cidr)) && block.cidr.endsWith(`/${found}`), text);
      }
      fresh.forEach(learn);
      if (missing === 0) seen.repeated++;
      else if (missing < names.length) seen.partly++;
      else seen.carved++;
    }
  }
  // What was refused has changed nothing.
  const { body } = await site.get<Network[]>('/networks?tree=true&limit=10000');
  const ids = body.map(({ id }) => id).filter((id) => id !== 'default');
  assert.deepEqual(ids.sort(), known.map(({ id }) => id).sort());
});
