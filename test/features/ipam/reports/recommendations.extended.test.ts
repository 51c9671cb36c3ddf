import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { describe, it } from 'node:test';
import { parseCidr } from '../../../../src/base/net/cidr.ts';
import { createTestApp } from '../../../support/app.ts';
import { rejects, requestOf, SCOPE } from '../../../support/service.ts';

const DAY_MS = 86_400_000;

const all = (items) => Readable.from(items).toArray();

/** A container with a nearly full network, two nearly empty neighbors, and scattered free space. */
async function start() {
  const app = await createTestApp({ cidr: '172.16.0.0/28', name: 'vms' });
  const cidrOf = (text: string) => parseCidr(text) ?? assert.fail(text);
  await app.containers.add(SCOPE, { cidr: cidrOf('10.0.0.0/16'), name: 'site' }, 'site');
  await app.containers.add(SCOPE, { cidr: cidrOf('10.9.0.0/16'), name: 'spare' }, 'spare');
  const add = (text: string, id: string) => app.networks.add(SCOPE, { cidr: cidrOf(text), name: id }, id);
  await add('10.0.64.0/24', 'left');
  await add('10.0.65.0/24', 'right');
  await add('10.0.16.0/28', 'full');
  for (const third of [32, 96, 128, 160, 192, 224]) await add(`10.0.${third}.0/24`, `part-${third}`);
  const fill = async (count: number) => {
    for (let vm = 0; vm < count; vm++) {
      await app.allocations.allocate(SCOPE, requestOf(`vm-${vm}`, { network: 'full' }));
    }
  };
  await fill(13);
  app.pass(100 * DAY_MS);
  const list = async () => (await all(app.recommendations.list(SCOPE))).map(({ id }) => id);
  return { ...app, fill, list };
}

describe('recommendations', () => {
  it('recommendations of every kind are listed, most urgent first, with reasons and a command', async () => {
    const { recommendations, list } = await start();
    assert.deepEqual(await list(), [
      'resize:full',
      'allocate:full',
      'defragment:site',
      'consolidate:left',
      'reclaim:spare',
    ]);
    for (const { reasons, command } of await all(recommendations.list(SCOPE))) {
      assert.equal(reasons.length, 2);
      assert.match(command, /^ippool network \w+ \S+/);
    }
    const [, further] = await all(recommendations.list(SCOPE));
    assert.equal(further?.command, 'ippool network carve site --length 28');
  });

  it('a dismissed recommendation to resize a network stays hidden until the network runs out of addresses', async () => {
    const { recommendations, fill, list, installation } = await start();
    await recommendations.dismiss(SCOPE, 'resize:full', 'moves next month');
    assert.ok(!(await list()).includes('resize:full'));
    await rejects(recommendations.dismiss(SCOPE, 'resize:full', 'again'), 'recommendation_not_found');
    assert.equal(installation.dismissals.get('resize:full')?.reason, 'moves next month');
    await fill(14); // now it has no address left
    assert.ok((await list()).includes('resize:full'));
  });

  it('a caller that is limited to some networks gets no recommendation that reveals the free space of other networks', async () => {
    const { recommendations } = await start();
    const found = await all(recommendations.list({ ...SCOPE, networks: new Set(['full']) }));
    assert.deepEqual(
      found.map(({ id }) => id),
      ['resize:full'],
    );
  });
});
