import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { inspect } from 'node:util';
import type { Location, ResourceKind } from '../../../../src/features/observed/resource.ts';
import { ProviderError } from '../../../../src/base/provider-error.ts';
import { CAPABILITY_OF, kindsOf, listPages } from '../../../../src/features/clouds/provider/listing.ts';
import type { Provider, ProviderSettings, ProviderType } from '../../../../src/features/clouds/provider/provider.ts';
import { type TestContext, testContext, type TestContextOptions } from './context.ts';
import { assertCanonical, type Located, never, pagesOf, readSite, resourcesOf } from './reading.ts';

type Fault = 'throttled' | 'transient' | 'denied';

/** A site that has been seeded, and how a provider reaches it. Nothing else changes it while the suite runs. */
export interface SeededSite extends TestContextOptions {
  readonly type: ProviderType;
  readonly settings: ProviderSettings;
  /** What was seeded, of each kind that the provider declares. The site may have more, and a resource more members. */
  readonly expected: readonly Located[];
  /** Text that no error, checkpoint, or resource may contain, besides the contents of `secrets`. */
  readonly credentials?: readonly string[];
  /** Makes every request fail in this way, until the function that it returns is called. Not called for a gap. */
  readonly fail?: (fault: Fault) => Undo | Promise<Undo>;
  close?(): unknown;
}

type Undo = () => unknown;

/**
 * What a site cannot show, each with the reason. `paging`: no listing of `expected` has a second page. `absence`: its list of
 * addresses is a sample.
 */
export type Gaps = Partial<Record<Fault | 'paging' | 'absence', string>>;

const KINDS = Object.keys(CAPABILITY_OF) as ResourceKind[];
const FAULTS: readonly Fault[] = ['throttled', 'transient', 'denied'];

/** What every provider does. A gap leaves a test out, and does not skip it: CI permits no skipped tests. */
export function describeProvider(name: string, seed: () => SeededSite | Promise<SeededSite>, gaps: Gaps = {}): void {
  describe(`provider conformance: ${name}`, () => {
    let site: SeededSite;
    before(async () => (site = await seed()));
    after(() => (site as SeededSite | undefined)?.close?.());

    const create = (context: TestContext = testContext(site)): Provider => site.type.create(site.settings, context);
    /** Every listing that has a seeded resource. */
    const listings = (): (readonly [ResourceKind, Location])[] =>
      site.expected.flatMap((at) =>
        KINDS.filter((kind) => at.resources.some((each) => each.kind === kind)).map((kind) => [kind, at] as const),
      );
    const assertNoSecret = (value: unknown) => {
      const text = inspect(value, { depth: null, maxArrayLength: null, maxStringLength: null });
      for (const secret of [...Object.values(site.secrets ?? {}), ...(site.credentials ?? [])]) {
        assert.ok(!text.includes(secret.trim()), `a secret is in ${text}`);
      }
    };

    it('creating a provider from its documented settings makes no call to the cloud', () => {
      const context = testContext(site);
      assert.equal(create(context).name, site.type.name);
      assert.deepEqual(context.attempts, []);
      for (const setting of Object.keys(site.settings)) assert.ok(site.type.settings[setting], setting);
      assertNoSecret(site.settings);
    });

    it("validating a provider's credentials returns the identity that ippool uses there, and reveals no secret", async () => {
      const identity = await create().validate(never());
      assert.match(identity, /\S/);
      assertNoSecret(identity);
    });

    it('a provider lists each cloud account once, with an identifier and at least one region', async () => {
      const accounts = await Array.fromAsync(create().accounts(never()));
      assert.equal(new Set(accounts.map(({ key }) => key)).size, accounts.length);
      for (const { key, regions } of accounts) {
        assert.match(key, /^[a-z]+:\S+$/);
        assert.ok(regions.length > 0 && new Set(regions).size === regions.length, key);
      }
    });

    it('a provider implements an optional feature, such as listing VMs, if and only if it declares that capability', async () => {
      const provider = create();
      const kinds = kindsOf(provider);
      assert.equal(provider.listVms !== undefined, kinds.includes('vm'));
      assert.equal(provider.waitForChanges !== undefined, provider.capabilities.includes('events'));
      assert.deepEqual(new Set(listings().map(([kind]) => kind)), new Set(kinds), 'seed each kind that it declares');
      for (const kind of KINDS.filter((each) => !kinds.includes(each))) {
        for (const at of site.expected) assert.deepEqual(resourcesOf(await pagesOf(provider, kind, at)), []);
      }
    });

    it('a provider discovers every resource that the test has put into the cloud, in canonical form and without secrets', async () => {
      const found = await readSite(create());
      for (const { account, region, resources } of site.expected) {
        const location = found.find((each) => each.account === account && each.region === region);
        assert.ok(location, `${account} lacks the region "${region}"`);
        for (const expected of resources) {
          const resource: unknown = location.resources.find(
            ({ kind, id }) => kind === expected.kind && id === expected.id,
          );
          assert.deepEqual(resource, { ...(resource as object), ...expected });
        }
      }
      found.flatMap(({ resources }) => resources).forEach(assertCanonical);
      assertNoSecret(found);
    });

    it('a provider returns the same resources when it is read twice', async () => {
      assert.deepEqual(await readSite(create()), await readSite(create()));
    });

    it('a new provider instance can list every kind of resource without a prior call to list its accounts', async () => {
      for (const [kind, at] of listings()) {
        const context = testContext(site);
        const pages = await pagesOf(create(context), kind, at);
        assert.ok(context.attempts.length > 0, `${kind} is listed without a call`);
        assert.deepEqual(new Set(resourcesOf(pages).map((each) => each.kind)), new Set([kind]));
        assert.ok(!pages.some(({ isPartial }) => isPartial));
        const isSample = pages.some((page) => page.isSample);
        assert.equal(isSample, kind === 'address' && gaps.absence !== undefined);
        assert.equal(pages.at(-1)?.checkpoint, undefined, 'the last page has a checkpoint');
        assertNoSecret([pages, context.attempts]);
      }
    });

    if (gaps.paging === undefined) {
      it('a new provider instance resumes a listing of resources from a saved page token', async () => {
        let continued = 0;
        for (const [kind, at] of listings()) {
          const pages = await pagesOf(create(), kind, at);
          for (const count of new Set([1, pages.length - 1].filter((each) => each > 0 && each < pages.length))) {
            const checkpoint = pages[count - 1]?.checkpoint;
            assert.ok(checkpoint !== undefined, 'a page before the last has no checkpoint');
            const rest = await pagesOf(create(), kind, at, checkpoint);
            assert.deepEqual(resourcesOf([...pages.slice(0, count), ...rest]), resourcesOf(pages));
            assert.ok(rest.length < pages.length, 'it begins again');
            continued++;
          }
        }
        assert.ok(continued > 0, 'no listing has a second page');
      });
    }

    it("a provider's read that is aborted fails with the reason given to its abort signal", async () => {
      const reason = new Error('cancelled');
      const isReason = (error: unknown) => error === reason;
      await assert.rejects(create().validate(AbortSignal.abort(reason)), isReason);
      for (const [kind, { account, region }] of listings()) {
        const controller = new AbortController();
        const context = testContext(site);
        // Aborted while its first request is under way.
        const call: TestContext['call'] = (operation, signal, send) =>
          context.call(operation, signal, (attempt) => {
            queueMicrotask(() => controller.abort(reason));
            return send(attempt);
          });
        const listing = { account, region, signal: controller.signal };
        await assert.rejects(Array.fromAsync(listPages(create({ ...context, call }), kind, listing)), isReason);
      }
    });

    for (const fault of FAULTS.filter((each) => gaps[each] === undefined)) {
      it(`a provider reports a simulated "${fault}" failure as such without revealing a secret, and works again afterwards`, async () => {
        assert.ok(site.fail, `the site has no way to fail: add one, or the gap ${fault}`);
        const isClassified = (error: unknown) => {
          assert.ok(error instanceof ProviderError, inspect(error));
          assert.equal(error.failure, fault, error.message);
          assertNoSecret(error);
          return true;
        };
        const provider = create();
        const undo = await site.fail(fault);
        try {
          await assert.rejects(provider.validate(never()), isClassified);
          for (const [kind, at] of listings()) await assert.rejects(pagesOf(provider, kind, at), isClassified);
        } finally {
          await undo();
        }
        assert.deepEqual(await readSite(provider), await readSite(create()));
      });
    }
  });
}
