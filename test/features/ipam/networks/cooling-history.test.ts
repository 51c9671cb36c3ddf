import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { formatRange } from '../../../../src/base/net/range.ts';
import { createTestApp } from '../../../support/app.ts';
import { requestOf, SCOPE } from '../../../support/service.ts';

const REAL = { isDryRun: false };

async function start(...cidrs: string[]) {
  const app = await createTestApp({ keepDeletedMs: 86_400_000 });
  for (const [index, text] of cidrs.entries()) {
    await app.networks.add(SCOPE, { cidr: parseCidr(text) ?? assert.fail(), cooldown_seconds: 600 }, `net-${index}`);
  }
  const allocate = (network: string, ip: string, ttl?: number) =>
    app.allocations.allocate(SCOPE, requestOf(ip, { network, ip, ttl }));
  const cool = async (network: string, ip: string) => {
    await allocate(network, ip);
    await app.allocations.releaseByIp(SCOPE, { ip });
  };
  /** Deletes a network, and restores it a minute later. Returns its cooling addresses. */
  const coolingAfterRestore = async (network: string) => {
    await app.networks.update(SCOPE, network, { drain: true });
    await app.deletions.delete(SCOPE, { network, force: true });
    app.pass(60_000);
    await app.deleted.restore(SCOPE, network);
    return (await app.networks.coolingRanges(SCOPE, network, 10)).map(formatRange);
  };
  return { ...app, allocate, cool, coolingAfterRestore };
}

describe('the cool-downs of a restored network', () => {
  it('a merged network that is deleted and restored still has the cool-downs of addresses released before the merge', async () => {
    const { cool, reshaping, coolingAfterRestore } = await start('10.0.0.0/25', '10.0.0.128/25');
    await cool('net-0', '10.0.0.5');
    await cool('net-1', '10.0.0.200');
    await reshaping.merge(SCOPE, 'net-0', { prefixLength: 24 }, REAL);
    assert.deepEqual(await coolingAfterRestore('net-0'), ['10.0.0.5', '10.0.0.200']);
  });

  it('after a network is split, deleting and restoring one half brings back only the cool-downs of the addresses in that half', async () => {
    const { cool, reshaping, coolingAfterRestore } = await start('10.0.0.0/24');
    await cool('net-0', '10.0.0.5');
    await cool('net-0', '10.0.0.200');
    const { after } = await reshaping.split(SCOPE, 'net-0', { prefixLength: 25 }, REAL);
    assert.deepEqual(await coolingAfterRestore('net-0'), ['10.0.0.5']);
    assert.deepEqual(await coolingAfterRestore(after[1]?.network.id ?? ''), ['10.0.0.200']);
  });

  it('restoring a deleted network does not put an address back into cool-down if the address was allocated again before the deletion', async () => {
    const { cool, allocate, coolingAfterRestore } = await start('10.0.0.0/24');
    await cool('net-0', '10.0.0.5');
    await allocate('net-0', '10.0.0.5', 30);
    assert.deepEqual(await coolingAfterRestore('net-0'), []);
  });
});
