import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import {
  decideAddNetwork,
  decideRemoveNetwork,
  decideUpdateNetwork,
} from '../../../../src/core/pool/decide/network.ts';
import type { Metadata } from '../../../../src/core/pool/network/metadata.ts';
import type { MetadataMatch } from '../../../../src/core/pool/tree/metadata-index.ts';
import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { seededRandom } from '../../../support/site.ts';

const origin = { at: 1, actor: 'test', request_id: 'r' };

/** What the index must find. */
function isMatch({ role, site, labels = {} }: Metadata, filter: MetadataMatch): boolean {
  return (
    (filter.role ?? role) === role &&
    (filter.site ?? site) === site &&
    Object.entries(filter.labels ?? {}).every(([key, value]) => labels[key] === value)
  );
}

describe('pool.matching', () => {
  it('after random changes, the index of networks by role, site, and label finds the same networks as a full scan', () => {
    const random = seededRandom(19);
    const pick = <T>(values: readonly T[]) => values[Math.floor(random() * values.length)] as T;
    const metadata = () => ({
      role: pick([undefined, 'vms', 'ams1']),
      site: pick([undefined, 'ams1', 'vms']),
      labels: pick([undefined, { a: '1' }, { a: '2', b: '1' }, { a: '1', b: '1' }]),
    });
    const pool = new AddressSpace();
    for (let step = 0; step < 2000; step++) {
      const id = `n${Math.floor(random() * 40)}`;
      const network = pool.find(id);
      const cidr = parseCidr(`10.0.${id.slice(1)}.0/24`)!;
      const events = !network
        ? decideAddNetwork(pool, id, { cidr, meta: metadata() }, origin)
        : random() < 0.3
          ? decideRemoveNetwork(network, false, origin)
          : decideUpdateNetwork(pool, network, { meta: metadata() }, origin);
      for (const event of events) pool.apply(event);
      const filter = Object.fromEntries(Object.entries(metadata()).filter(([, value]) => value !== undefined));
      const expected = [...pool.networks].filter(({ settings }) => isMatch(settings.meta ?? {}, filter));
      assert.deepEqual(new Set(pool.matching(filter)), new Set(expected), JSON.stringify(filter));
    }
  });
});
