import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { ProviderAction } from '../../../../src/features/clouds/drift/action.ts';
import { ProviderError } from '../../../../src/base/provider-error.ts';
import { setUp, startNode, tapped, World } from '../service/execution/nodes.ts';
import { testContext } from './context.ts';
import { pagesOf, resourcesOf } from './reading.ts';
import { carryOut, creationIn, targetOf, type WritableSite } from './writing.ts';

export interface KillOptions {
  /** The clock of the nodes, which a fake site may share. */
  readonly world?: World;
  /** By how much it advances while the executor waits; milliseconds. A real site is read less often with a long one. */
  readonly stepMs?: number;
  /** Whether the n-th attempt of an action, from 1, is throttled before it reaches the site. Default: the first is. */
  readonly isThrottled?: (attempt: number) => boolean;
  /** Called when the subnet of somebody else exists, and the executor is about to begin. */
  readonly begin?: () => unknown;
  /** Besides creations and deletions. Default: all that the writer has. */
  readonly kinds?: readonly ('tag_subnet' | 'add_range')[];
  /**
   * False: kill only after each commit and call. A kill before one leaves the same commits and the same site as a kill after the
   * previous one, so it tests the executor again, but not the provider.
   */
  readonly killsBefore?: boolean;
}

/**
 * Takes subnets through their lives with the real executor: created, tagged, with a range and without, and deleted. The n-th
 * subnet has its node killed at the n-th point of each action, until none is left; the points are before and after each commit
 * and each call. Asserts that each call has succeeded at most once, that the site has the subnet once and then not at all, and that
 * a subnet of somebody else survives. It uses the prefixes of the site from the 21st.
 *
 * @returns the CIDRs of the subnets, for a comparison with the site's own log; and the points at which a node was killed
 */
export async function runKillPoints(site: WritableSite, options: KillOptions = {}) {
  const { world = new World(), stepMs = 240_000, isThrottled = (attempt) => attempt === 1 } = options;
  const direct = site.type.create(site.settings, testContext(site));
  const writer = direct.writer ?? assert.fail('the provider has no writer');
  const { kinds = writer.actions, killsBefore = true } = options;
  let sent = { attempts: 0, succeeded: [] as string[] };
  const provider = tapped(direct, async ({ operation }, send) => {
    if (isThrottled(++sent.attempts)) throw new ProviderError('throttled', 'Rate exceeded');
    const receipt = await send();
    sent.succeeded.push(operation);
    return receipt;
  });
  let node = await startNode(world, () => provider);
  await setUp(node, 'test');
  const points: string[] = [];

  async function execute(action: ProviderAction, killAt: number) {
    const id = await node.propose(action);
    const { life } = node;
    let count = 0;
    life.at = (point) => {
      if (point.startsWith('before ') && !killsBefore) return;
      life.isKilled = count++ === killAt;
      if (life.isKilled) points.push(`${action.kind}: ${point}`);
    };
    sent = { attempts: 0, succeeded: [] };
    let end = await node.finish(id, stepMs);
    life.at = undefined;
    if (!end) end = await (node = await startNode(world, () => provider)).finish(id, stepMs);
    assert.deepEqual(node.warnings, []);
    assert.deepEqual(sent.succeeded, [...new Set(sent.succeeded)], `sent twice, after ${points.at(-1)}`);
    return end;
  }

  async function complete(action: ProviderAction, killAt: number) {
    const end = await execute(action, killAt);
    assert.equal(end?.status, 'done', `${end?.reason}, after ${points.at(-1)}`);
    return end.subnet ?? assert.fail('the subnet is not named');
  }

  const having = async (cidr: string) =>
    resourcesOf(await pagesOf(direct, 'subnet', site.place)).filter(
      (each) => 'cidrs' in each && each.cidrs.includes(cidr),
    );
  let used = 20;
  const foreign = creationIn(site, ++used);
  const bystander = (await carryOut(writer, foreign)).subnet ?? assert.fail('the foreign subnet is not read back');
  options.begin?.();
  const cidrs: string[] = [];
  for (let killAt = 0, before = -1; points.length > before; killAt++) {
    before = points.length;
    const creation = { ...creationIn(site, ++used), ...(kinds.includes('tag_subnet') && { tags: { tier: 'front' } }) };
    cidrs.push(creation.cidr);
    const target = targetOf(creation, { id: await complete(creation, killAt) });
    assert.deepEqual(
      (await having(creation.cidr)).map(({ id }) => id),
      [target.subnet],
    );
    if (kinds.includes('tag_subnet')) {
      await complete({ kind: 'tag_subnet', ...target, tags: { env: 'prod' }, untags: ['tier'] }, killAt);
      const { env, tier } = (await having(creation.cidr))[0]?.tags ?? {};
      assert.deepEqual([env, tier], ['prod', undefined]);
    }
    if (kinds.includes('add_range')) {
      const cidr = site.onlyRange ?? site.cidr(++used);
      await complete({ kind: 'add_range', ...target, cidr, name: 'pods' }, killAt);
      assert.equal((await having(cidr)).length, 1);
      await complete({ kind: 'remove_range', ...target, cidr }, killAt);
      assert.deepEqual(await having(cidr), []);
    }
    await complete({ kind: 'delete_subnet', ...target }, killAt);
    assert.deepEqual(await having(creation.cidr), []);
    const theft = await execute({ kind: 'delete_subnet', ...targetOf(foreign, bystander), mark: randomUUID() }, killAt);
    assert.deepEqual([theft?.status, sent.attempts], ['failed', 0]);
  }
  assert.deepEqual(await having(foreign.cidr), [bystander]);
  return { cidrs, points };
}
