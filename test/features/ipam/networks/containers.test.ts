import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { formatCidr, lastAddress } from '../../../../src/base/net/cidr.ts';
import { NetworkIndex } from '../../../../src/core/pool/tree/network-index.ts';
import { byPosition } from '../../../../src/core/pool/tree/network-order.ts';
import type { Block } from '../../../../src/core/pool/tree/tree.ts';
import { findFree } from '../../../../src/features/ipam/networks/free-space.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import { SCOPE } from '../../../support/service.ts';
import { sized } from '../../../support/size.ts';

const ORIGIN = { at: NOW, actor: 'anna', request_id: 'r' };
/** Places for a /28 in 172.16.0.0/17: more than two chunks of the index have. */
const PLACES = 2048;

function cidrAt(place: number, prefixLength: number): string {
  const size = 2 ** (32 - prefixLength);
  return formatCidr({ family: 4, base: 0xac10_0000n + BigInt(Math.floor((place * 16) / size) * size), prefixLength });
}

/** Networks at two of three places, in a container for all, and in some more. */
async function startSite(cidrs: readonly string[]) {
  const app = await createTestApp({ cidr: '10.0.0.0/24' });
  for (const cidr of new Set([cidrAt(0, 17), ...cidrs])) {
    app.pool.apply({ type: 'container_added', network: `c-${cidr}`, cidr, ...ORIGIN });
  }
  for (let place = 0; place < PLACES; place++) {
    if (place % 3 === 2) continue;
    const network = { network: `n-${place}`, cidr: cidrAt(place, 28), excluded: [], strategy: 'round-robin' } as const;
    app.pool.apply({ type: 'network_added', ...network, ...ORIGIN });
  }
  const tree = async () => {
    const entries = [];
    for await (const slice of app.containers.tree(SCOPE, {})) entries.push(...slice);
    return entries.map(({ block, parent, depth }) => `${block.id} in ${parent?.id} at ${depth}`);
  };
  return { pool: app.pool, tree };
}

const isAround = (outer: Block, { cidr }: Block) =>
  outer.cidr.base <= cidr.base && lastAddress(cidr) <= lastAddress(outer.cidr);

describe('the tree of many networks', () => {
  it("the network tree's order, parents, and free space match a brute-force computation", async () => {
    const container = fc.tuple(fc.nat(PLACES - 1), fc.integer({ min: 18, max: 28 })).map((args) => cidrAt(...args));
    await fc.assert(
      fc.property(fc.array(container), async (cidrs) => {
        const { pool, tree } = await startSite(cidrs);
        const containers = [...pool.tree.containers].sort(byPosition);
        const entries = [...containers, ...pool.networks].sort(byPosition).map((block) => {
          const around = containers.filter((each) => each !== block && isAround(each, block));
          return { block, parent: around.at(-1), depth: around.length };
        });
        assert.deepEqual(
          await tree(),
          entries.map(({ block, parent, depth }) => `${block.id} in ${parent?.id} at ${depth}`),
        );
        const sizeOf = ({ cidr }: Pick<Block, 'cidr'>) => 2 ** (32 - cidr.prefixLength);
        for (const each of containers) {
          await findFree(pool.tree, each);
          const free = [...pool.tree.free(each).from(0n)].map((cidr) => ({ cidr }));
          const children = entries.flatMap(({ block, parent }) => (parent === each ? block : []));
          assert.equal(
            [...free, ...children].reduce((sum, block) => sum + sizeOf(block), 0),
            sizeOf(each),
          );
        }
      }),
      { numRuns: sized(2, 15) },
    );
  });

  it('building the network tree takes only a few index lookups, not one for each network', async (t) => {
    const { pool, tree } = await startSite([]);
    const searches = (['next', 'batch'] as const).map((name) => t.mock.method(NetworkIndex.prototype, name).mock);
    await tree();
    await findFree(pool.tree, pool.tree.container(`c-${cidrAt(0, 17)}`));
    assert.ok(searches.every((search) => search.callCount() < 30));
  });
});
