import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { inspect } from 'node:util';
import { type CreateSubnet, MARK_TAG, type ProviderAction } from '../../../../src/features/clouds/drift/action.ts';
import { ProviderError } from '../../../../src/base/provider-error.ts';
import { testContext } from './context.ts';
import { assertCanonical, never, pagesOf, resourcesOf } from './reading.ts';
import { carryOut, creationIn, targetOf, type WritableSite, type WriteFault } from './writing.ts';

export type { WritableSite };

/**
 * What a site cannot show, each with the reason. `tags`: a subnet has none but the mark, and there is no `tag_subnet`. `ranges`:
 * there is no `add_range` and no `remove_range`. `occupied`: nothing can be put into a subnet. `requestIds`: it has none.
 */
export type WriterGaps = Partial<Record<WriteFault | 'tags' | 'ranges' | 'occupied' | 'requestIds', string>>;

const FAULTS: readonly WriteFault[] = ['throttled', 'transient', 'denied'];

/** What every writer does. It uses the first 20 prefixes of the site. A gap leaves a test out, and does not skip it. */
export function describeWriter(name: string, seed: () => WritableSite | Promise<WritableSite>, gaps: WriterGaps = {}) {
  describe(`writer conformance: ${name}`, () => {
    let site: WritableSite;
    before(async () => (site = await seed()));
    after(() => (site as WritableSite | undefined)?.close?.());

    /** Each use is of a new instance, as after a restart. */
    const connect = (context = testContext(site)) => {
      const provider = site.type.create(site.settings, context);
      assert.ok(provider.writer, 'it has no writer');
      return { provider, writer: provider.writer, context };
    };
    const read = (action: ProviderAction) => connect().writer.inspect(action, never());
    const listed = async () => resourcesOf(await pagesOf(connect().provider, 'subnet', site.place));
    let used = 0;
    const creation = (): CreateSubnet => ({
      ...creationIn(site, ++used),
      ...(gaps.tags === undefined && { tags: { team: 'web', tier: 'front' } }),
    });

    /** Carries an action out, with the calls that were announced, none of them through the context that repeats calls. */
    async function complete(action: ProviderAction) {
      const { writer, context } = connect();
      const planned = writer.callsOf(action).map(({ operation }) => operation);
      const { subnet, sent } = await carryOut(writer, action);
      assert.deepEqual(
        sent.map(({ operation }) => operation),
        planned,
      );
      assert.deepEqual(
        context.attempts.filter(({ operation }) => planned.includes(operation)),
        [],
      );
      if (gaps.requestIds === undefined) for (const { requestId } of sent) assert.match(requestId ?? '', /\S/);
      const again = await read(action);
      assert.deepEqual([again.next, again.isPending ?? false, again.subnet], [undefined, false, subnet]);
      return subnet;
    }

    async function created() {
      const action = creation();
      const subnet = await complete(action);
      assert.ok(subnet, 'the new subnet is not read back');
      return { action, subnet, target: targetOf(action, subnet) };
    }

    it('a provider lists the subnet changes that it supports, and can preview the API calls of a change without sending them', () => {
      const { writer, context } = connect();
      const kinds = ['create_subnet', 'delete_subnet'];
      if (gaps.tags === undefined) kinds.push('tag_subnet');
      if (gaps.ranges === undefined) kinds.push('add_range', 'remove_range');
      assert.deepEqual(writer.actions.toSorted(), kinds.sort());
      const action = creation();
      const calls = writer.callsOf(action);
      assert.equal(new Set(calls.map(({ operation }) => operation)).size, calls.length);
      assert.ok(calls.some(({ detail }) => detail !== ''));
      writer.reservedIn(action);
      assert.deepEqual(context.attempts, []);
    });

    it('planning the first API call for creating a cloud subnet does not create the subnet', async () => {
      const action = creation();
      const earlier = await listed();
      const { subnet, next } = await read(action);
      assert.equal(subnet, undefined);
      assert.equal(next?.operation, connect().writer.callsOf(action)[0]?.operation);
      assert.deepEqual(await listed(), earlier);
    });

    it('discovery finds a cloud subnet that ippool has created, with the requested CIDR and tags', async () => {
      const { action, subnet } = await created();
      assertCanonical(subnet);
      assert.deepEqual(subnet.cidrs, [action.cidr]);
      assert.deepEqual(subnet.tags, { ...subnet.tags, ...action.tags, [MARK_TAG]: action.mark });
      assert.equal(subnet.network, action.parent ?? subnet.network);
      const { gateway, reserved } = connect().writer.reservedIn(action);
      assert.deepEqual([subnet.gateway, subnet.reserved ?? []], [gateway, reserved ?? []]);
      assert.deepEqual(
        (await listed()).filter(({ id }) => id === subnet.id),
        [subnet],
      );
    });

    it("before creating a cloud subnet, a provider reports somebody else's subnet that already has the CIDR", async () => {
      const { action, subnet } = await created();
      assert.deepEqual((await read({ ...action, name: 'other', mark: randomUUID() })).subnet, subnet);
    });

    it('deleting a subnet at a provider removes that subnet and no other', async () => {
      const { subnet, target } = await created();
      const other = await created();
      const deletion = { kind: 'delete_subnet', ...target } as const;
      const found = await read(deletion);
      assert.deepEqual([found.subnet, found.usedBy], [subnet, undefined]);
      assert.equal(await complete(deletion), undefined);
      const ids = (await listed()).map(({ id }) => id);
      assert.deepEqual([ids.includes(subnet.id), ids.includes(other.subnet.id)], [false, true]);
    });

    it("inspecting a cloud subnet before its deletion returns the subnet's actual ownership tag, even if ippool expects another", async () => {
      const { action, target } = await created();
      const { subnet } = await read({ kind: 'delete_subnet', ...target, mark: randomUUID() });
      assert.equal(subnet?.tags?.[MARK_TAG], action.mark);
    });

    if (gaps.occupied === undefined) {
      it('inspecting a cloud subnet before its deletion reports what uses the subnet, and nothing once it is empty', async () => {
        assert.ok(site.occupy, 'the site has no way to occupy a subnet: add one, or the gap occupied');
        const { subnet, target } = await created();
        const deletion = { kind: 'delete_subnet', ...target } as const;
        const undo = await site.occupy(subnet);
        try {
          assert.match((await read(deletion)).usedBy ?? '', /\S/);
        } finally {
          await undo();
        }
        assert.equal((await read(deletion)).usedBy, undefined);
      });
    }

    if (gaps.tags === undefined) {
      it("setting and removing tags of a cloud subnet keeps its other tags, including ippool's ownership tag", async () => {
        const { subnet, target } = await created();
        const tagged = await complete({ kind: 'tag_subnet', ...target, tags: { env: 'prod' }, untags: ['tier'] });
        const kept = Object.entries(subnet.tags ?? {}).filter(([tag]) => tag !== 'tier');
        assert.deepEqual(tagged?.tags, { ...Object.fromEntries(kept), env: 'prod' });
      });
    }

    if (gaps.ranges === undefined) {
      it("adding or removing a secondary range of a cloud subnet keeps the subnet's other ranges", async () => {
        const { action, target } = await created();
        const a = site.onlyRange ?? site.cidr(++used);
        const others = site.onlyRange === undefined ? [site.cidr(++used)] : [];
        for (const cidr of others) await complete({ kind: 'add_range', ...target, cidr, name: 'services' });
        const all = await complete({ kind: 'add_range', ...target, cidr: a, name: 'pods' });
        assert.deepEqual(all?.cidrs, [action.cidr, a, ...others].sort());
        const rest = await complete({ kind: 'remove_range', ...target, cidr: a });
        assert.deepEqual([rest?.cidrs, rest?.tags?.[MARK_TAG]], [[action.cidr, ...others].sort(), action.mark]);
      });
    }

    it('a call to create a cloud subnet fails and creates nothing if its AbortSignal is already aborted', async () => {
      const action = creation();
      const reason = new Error('cancelled');
      await assert.rejects(connect().writer.inspect(action, AbortSignal.abort(reason)), (error) => error === reason);
      const { next } = await read(action);
      assert.ok(next);
      await assert.rejects(next.send(randomUUID(), AbortSignal.abort(reason)));
      assert.equal((await read(action)).subnet, undefined);
    });

    for (const fault of FAULTS.filter((each) => gaps[each] === undefined)) {
      it(`a failed call to create a cloud subnet is reported as ${fault} without revealing a secret, and can be retried`, async () => {
        assert.ok(site.fail, `the site has no way to fail: add one, or the gap ${fault}`);
        const action = creation();
        const { next } = await read(action);
        assert.ok(next);
        const undo = await site.fail(fault);
        try {
          await assert.rejects(next.send(randomUUID(), never()), (error) => {
            assert.ok(error instanceof ProviderError, inspect(error));
            assert.equal(error.failure, fault, error.message);
            for (const secret of [...Object.values(site.secrets ?? {}), ...(site.credentials ?? [])]) {
              assert.ok(!inspect(error, { depth: null }).includes(secret.trim()), 'a secret is in the error');
            }
            return true;
          });
        } finally {
          await undo();
        }
        assert.ok(await complete(action));
      });
    }
  });
}
