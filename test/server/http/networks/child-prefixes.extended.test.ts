import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ContainerBlock } from '../../../../src/api/schemas/carving.ts';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { assertError } from '../../../support/error-response.ts';
import { startSite } from '../../../support/site.ts';

// The cases of metal-stack's go-ipam for child prefixes. docs/migrate/go-ipam.md lists what differs on purpose.

const FAMILIES = [
  { whole: '10.0.0.0/20', length: 25, children: 32, outside: '10.1.0.0/25' },
  { whole: '2001:db8:85a3::/116', length: 121, children: 32, outside: 'fd00::/121' },
] as const;

/** A container, and what it does with a request for a child. */
async function startParent(cidr: string) {
  const site = await startSite({ cidr: '172.16.0.0/24' });
  await site.add(cidr, { kind: 'container', name: 'parent' });
  const acquire = (request: object) => site.post<Network[]>('/networks/parent/children', request);
  const acquired = async (request: object) => {
    const { body, status, text } = await acquire(request);
    assert.equal(status, 201, text);
    return body[0] ?? assert.fail();
  };
  const free = async () =>
    (await site.get<ContainerBlock[]>('/networks/parent/blocks?status=free')).body.map((block) => block.cidr);
  return { ...site, acquire, acquired, free };
}

for (const { whole, length, children, outside } of FAMILIES) {
  describe(`child prefixes of ${whole}`, () => {
    it("a container provides as many prefixes as fit, and a deleted network's prefix becomes free again", async () => {
      const { acquire, acquired, free, remove } = await startParent(whole);
      const all: Network[] = [];
      for (let n = 0; n < children; n++) all.push(await acquired({ prefix_length: length }));
      assert.equal(new Set(all.map(({ cidr }) => cidr)).size, children);
      assert.deepEqual(await free(), []);
      assertError(await acquire({ prefix_length: length }), 503, 'pool_exhausted');
      for (const { id } of all) assert.equal((await remove(`/networks/${id}`)).status, 204);
      assert.deepEqual(await free(), [whole]);
    });

    it('a container never provides a prefix that is larger than the container itself', async () => {
      const { acquire, free } = await startParent(whole);
      const own = Number(whole.split('/')[1]);
      assertError(await acquire({ prefix_length: own - 1 }), 400, 'invalid_request', 'prefix_length');
      assertError(await acquire({ prefix_length: own, kind: 'container' }), 400, 'invalid_request', 'prefix_length');
      assert.deepEqual(await free(), [whole]);
    });

    it('a specific prefix can be requested from a container, but only once', async () => {
      const { acquire, acquired } = await startParent(whole);
      const cidr = whole.replace(/\/.*/, `/${length}`);
      assert.equal((await acquired({ cidr })).cidr, cidr);
      assertError(await acquire({ cidr }), 409, 'network_overlap', 'cidr');
      assertError(await acquire({ cidr: outside }), 400, 'invalid_request', 'cidr');
      assert.notEqual((await acquired({ prefix_length: length })).cidr, cidr);
    });

    it('100 prefixes that are requested concurrently from one container never overlap', async () => {
      const { acquire } = await startParent(whole);
      const all = await Promise.all(Array.from({ length: 100 }, () => acquire({ prefix_length: length + 2 })));
      const cidrs = all.flatMap(({ body, status }) => (status === 201 ? body.map(({ cidr }) => cidr) : []));
      assert.deepEqual([cidrs.length, new Set(cidrs).size], [100, 100]);
    });

    it('containers in two VRFs may provide the same prefix', async () => {
      const { acquired, add, post } = await startParent(whole);
      await add(whole, { kind: 'container', name: 'twin', vrf: 'blue' });
      const { body } = await post<Network[]>('/networks/twin/children', { prefix_length: length });
      assert.deepEqual([body[0]?.cidr, body[0]?.vrf], [(await acquired({ prefix_length: length })).cidr, 'blue']);
    });
  });
}

it('a container keeps its large free blocks intact by placing a new network in the smallest block that fits', async () => {
  const { acquire, acquired, free } = await startParent('192.168.0.0/20');
  await acquired({ cidr: '192.168.0.0/21' });
  await acquired({ cidr: '192.168.10.0/23' });
  assert.equal((await acquired({ prefix_length: 28 })).cidr, '192.168.8.0/28');
  const whole = await free();
  assert.equal(whole.at(-1), '192.168.12.0/22');
  const refused = await acquire({ prefix_length: 21 });
  assertError(refused, 503, 'pool_exhausted');
  assert.match(refused.text, /No \/21 is free in 192\.168\.0\.0\/20; the largest free blocks: 192\.168\.12\.0\/22, /);
});
