import assert from 'node:assert/strict';
import type { Drift, RemedyReport } from '../../../../src/api/schemas/drift.ts';
import { ProviderError } from '../../../../src/base/provider-error.ts';
import type {
  ProviderContext,
  ProviderSettings,
  ProviderType,
} from '../../../../src/features/clouds/provider/provider.ts';
import { RecordingStore } from '../service/discovery/lab.ts';
import { startSite } from '../../../support/site.ts';
import { testContext, type TestContextOptions } from './context.ts';

/** How ippool reaches a site. */
export interface Reach extends Pick<TestContextOptions, 'secrets' | 'environment'> {
  readonly type: ProviderType;
  readonly settings: ProviderSettings;
}

export const MISHAPS = ['none', 'twice', 'throttled', 'cut off', 'killed'] as const;
type Mishap = (typeof MISHAPS)[number];
type Service = Awaited<ReturnType<typeof startSite>>;

/**
 * One ippool that goes through the scenario, with a mishap. Faults of calls are put between the service and the provider's own
 * code, so that a real daemon can have them too; the conformance suite has those on the wire.
 */
export class ScenarioRun {
  readonly mishap: Mishap;
  /** How often the mishap has struck. */
  strikes = 0;
  readonly #reach: Reach;
  #store = new RecordingStore();
  #service: Service | undefined;
  #passedMs = 0;
  #calls = 0;
  /** From this call on, the responses are lost. */
  #cutAt = Infinity;

  constructor(reach: Reach, mishap: Mishap) {
    this.#reach = reach;
    this.mishap = mishap;
  }

  /** Adds the provider, and some networks that are planned already. */
  async begin(networks: readonly { readonly cidr: string; readonly name: string }[]): Promise<void> {
    const { post, add } = await this.#restart();
    const { type, settings } = this.#reach;
    const added = await post('/providers', { name: 'site', type: type.name, settings, interval_seconds: 0 });
    assert.ok(added.ok, added.text);
    for (const { cidr, name } of networks) await add(cidr, { name });
  }

  async sync(): Promise<void> {
    this.#passedMs += 60_000;
    this.#running.pass(60_000);
    if (this.mishap === 'cut off') {
      const before = await this.drift();
      this.#cutAt = this.#calls + 3;
      assert.notEqual(await this.#sync(), 'succeeded');
      this.#cutAt = Infinity;
      const known = new Set(before.map(({ id }) => id));
      const invented = (await this.drift()).filter(({ id, kind }) => kind === 'missing' && !known.has(id));
      // A listing that was complete before the cut may miss what is really gone.
      assert.ok(invented.length <= 1, `${invented.length} networks are missing after a failed sync`);
    }
    await this.#step(async () => (await this.#sync()) === 'succeeded');
  }

  /** Applies a remedy to all drift of the provider, after a dry run. */
  async remedy(remedy: string): Promise<void> {
    const send = (dry_run: boolean) =>
      this.#running.post<RemedyReport>('/drift/remedies?provider=site', { remedy, dry_run });
    const commits = this.#store.commits.length;
    const { applied, further_addresses } = (await send(true)).body;
    assert.equal(this.#store.commits.length, commits, 'a dry run has committed');
    let done = 0;
    await this.#step(async () => {
      const { ok, body } = await send(false);
      if (!ok) return false;
      assert.deepEqual(
        body.results.filter(({ outcome }) => outcome === 'failed'),
        [],
      );
      done += body.applied;
      return true;
    });
    if (this.mishap !== 'killed') assert.equal(done, applied + further_addresses, `the dry run of ${remedy} was wrong`);
  }

  async drift(): Promise<Drift[]> {
    return (await this.#running.get<Drift[]>('/drift?limit=10000')).body;
  }

  /** The plan, its links, and what is observed, without times and random ids. */
  async state() {
    const { pool, observed, get } = this.#running;
    const links = (await get<{ network_id: string; observation: string }[]>('/drift/links')).body;
    const blocks = [...pool.tree.containers, ...pool.networks].map((block) => {
      const { kind, vrf, cidrText, settings } = block;
      const network = block.kind === 'network' ? block : undefined;
      const allocations = [...(network?.allocations() ?? [])].map(({ offset, vm_id, nic, attributes }) => {
        return { ip: network?.ipAt(offset), vm_id, nic, ...attributes };
      });
      const linked = links.filter(({ network_id }) => network_id === block.id).map(({ observation }) => observation);
      return [`${vrf} ${kind} ${cidrText}`, { settings, gateway: network?.gatewayText, allocations, linked }] as const;
    });
    const seen = [...observed.all()].map(
      ({ key, resource, stale_since }) => [key, { resource, isStale: stale_since !== undefined }] as const,
    );
    return { blocks: new Map(blocks), observed: new Map(seen) };
  }

  get #running(): Service {
    return this.#service ?? assert.fail('the run has not begun');
  }

  /** @param attempt resolves with whether it has succeeded */
  async #step(attempt: () => Promise<boolean>): Promise<void> {
    if (this.mishap !== 'killed') assert.ok(await attempt(), JSON.stringify(this.#lastSync()));
    if (this.mishap === 'twice') {
      const before = await this.state();
      assert.ok(await attempt());
      assert.deepEqual(await this.state(), before);
      this.strikes++;
    }
    // Each process commits a little more than the one before. The next one has nothing but those commits.
    for (let commits = 1; this.mishap === 'killed'; commits += 2) {
      assert.ok(commits < 100, JSON.stringify(this.#lastSync()));
      this.#store.capacity = this.#store.commits.length + commits;
      const isDone = await attempt();
      await this.#restart();
      if (isDone) return;
      this.strikes++;
    }
  }

  /** Begins a sync, or continues that of an earlier process. Resolves with its status. */
  async #sync(): Promise<string | undefined> {
    const { post, syncs } = this.#running;
    if (!(await post('/providers/site/sync')).ok) return undefined;
    await syncs.poll();
    await syncs.idle();
    return this.#lastSync()?.status;
  }

  #lastSync() {
    return this.#running.observed.sources.get('site')?.syncs.at(-1);
  }

  async #restart(): Promise<Service> {
    const { type } = this.#reach;
    const faulty: ProviderType = {
      ...type,
      create: (settings, context) => type.create(settings, this.#contextOf(context)),
    };
    this.#store = new RecordingStore(this.#store.commits);
    const limits = { attempts: 6, backOffMs: 1, maxBackOffMs: 5 };
    const providerAccess = { types: { [type.name]: () => Promise.resolve(faulty) }, limits };
    this.#service = await startSite({ store: this.#store, providerAccess, random: Math.random });
    this.#service.pass(this.#passedMs);
    return this.#service;
  }

  #contextOf(service: ProviderContext): ProviderContext {
    return {
      ...testContext({ ...this.#reach, name: service.name }),
      call: (operation, signal, send) => {
        const number = this.#calls++;
        let attempts = 0;
        return service.call(operation, signal, async (each) => {
          // By the attempts of each call, so that no order of concurrent calls makes one fail for good.
          const isThrottled = this.mishap === 'throttled' && attempts++ < number % 3;
          const response = isThrottled ? undefined : { value: await send(each) };
          if (response && number < this.#cutAt) return response.value;
          this.strikes++;
          throw new ProviderError(isThrottled ? 'throttled' : 'transient', `${operation} has a mishap`);
        });
      },
    };
  }
}
