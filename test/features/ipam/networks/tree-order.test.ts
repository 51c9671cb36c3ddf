import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import { countsOf } from '../../../../src/core/pool/space/counts.ts';
import type { TreeEntry } from '../../../../src/features/ipam/networks/containers.ts';
import { sortTree } from '../../../../src/features/ipam/networks/tree-order.ts';
import { createTestApp, NOW } from '../../../support/app.ts';
import { SCOPE } from '../../../support/service.ts';

const ORIGIN = { at: NOW, actor: 'anna', request_id: 'r' };
const NETWORKS = 2000;
const roomOf = (network: Network) => ({ whole: countsOf(network, []) });
const textOf = ({ block, parent, depth }: TreeEntry) => `${block.id} in ${parent?.id} at ${depth}`;

describe('sortTree', () => {
  it('the first page of a sorted network tree is computed without building the rows of most other networks', async () => {
    const { containers, pool } = await createTestApp({ cidr: '192.168.0.0/24' });
    for (const cidr of ['10.0.0.0/14', '10.1.0.0/16', '10.6.0.0/16']) {
      pool.apply({ type: 'container_added', network: cidr, cidr, ...ORIGIN });
    }
    for (let n = 0; n < NETWORKS; n++) {
      const cidr = `10.${n >> 8}.${n & 255}.0/24`;
      const name = `rack-${(n * 7919) % 2003}`;
      pool.apply({
        type: 'network_added',
        network: `n${n}`,
        name,
        cidr,
        excluded: [],
        strategy: 'round-robin',
        ...ORIGIN,
      });
    }
    for (const order of ['name', '-name', '-utilization_percent'] as const) {
      const all = await sortTree(() => containers.tree(SCOPE, {}), order, Infinity, roomOf);
      let entries = 0;
      const first = await sortTree(
        async function* (isNeeded) {
          for await (const slice of containers.tree(SCOPE, { isNeeded })) {
            entries += slice.length;
            yield slice;
          }
        },
        order,
        20,
        roomOf,
      );
      assert.deepEqual(first.map(textOf), all.slice(0, 20).map(textOf));
      assert.ok(entries < NETWORKS / 2, `${entries} entries by ${order}`);
    }
  });
});
