import assert from 'node:assert/strict';
import type { ProviderRequest } from '../../../../../src/api/schemas/providers.ts';
import { ProviderReducer } from '../../../../../src/features/observed/reducer.ts';
import type { Resource } from '../../../../../src/features/observed/resource.ts';
import { PoolError } from '../../../../../src/base/errors.ts';
import { fakeProvider } from '../../../../../src/features/clouds/provider/fake/provider.ts';
import { FakeSite } from '../../../../../src/features/clouds/provider/fake/site.ts';
import type { Capability, ProviderType } from '../../../../../src/features/clouds/provider/provider.ts';
import type { Deliver } from '../../../../../src/core/store/delivered.ts';
import { Delivery } from '../../../../../src/core/store/delivered.ts';
import type { DomainEvent } from '../../../../../src/core/store/reducers.ts';
import { MemoryStore } from '../../../../../src/core/store/memory.ts';
import { NOW } from '../../../../support/app.ts';
import { SCOPE } from '../../../../support/service.ts';
import { startSite } from '../../../../support/site.ts';

const PROVIDER_TYPES = new Set<string>(new ProviderReducer().types);

export const AMS = { account: 'onprem:ams', region: '' };
export const FRA = { account: 'onprem:fra', region: 'west' };

export const subnet = (n: number, more = {}): Resource => {
  return { kind: 'subnet', id: `s${n}`, network: 'n', cidrs: [`10.${n >> 8}.${n & 255}.0/24`], ...more };
};

/** Keeps its commits, begins with those of another process, and can be made to refuse further ones. */
export class RecordingStore extends MemoryStore {
  readonly commits: (readonly DomainEvent[])[];
  /** How many commits it takes in all. */
  capacity = Infinity;

  constructor(commits: readonly (readonly DomainEvent[])[] = []) {
    super();
    this.commits = [...commits];
  }

  override open(deliver: Deliver): Promise<void> {
    for (const events of this.commits) deliver(new Delivery(0, 'replay', events));
    return super.open(deliver);
  }

  override commit(events: readonly DomainEvent[]): Promise<void> {
    if (this.commits.length >= this.capacity) return Promise.reject(new PoolError('store_unavailable', 'It is away'));
    this.commits.push(JSON.parse(JSON.stringify(events)) as DomainEvent[]);
    return super.commit(events);
  }
}

/** A fake site with five subnets in two accounts, in pages of two. */
export function fakeSite(): FakeSite {
  const site = new FakeSite(() => NOW);
  site.pageSize = 2;
  site.put(AMS, { kind: 'network', id: 'n', cidrs: [] }, ...[1, 2, 3, 4].map((n) => subnet(n)));
  site.put(FRA, subnet(5));
  return site;
}

interface LabOptions {
  readonly fake?: FakeSite;
  readonly store?: RecordingStore;
  readonly capabilities?: readonly Capability[];
  readonly request?: Partial<ProviderRequest>;
}

/** The service in this process with the provider `lab`, which reads a fake site on request. */
export async function startLab(options: LabOptions = {}) {
  const { fake = fakeSite(), store = new RecordingStore(), capabilities, request } = options;
  const type: ProviderType = {
    name: 'fake',
    settings: { url: 'of its API' },
    create: (_, context) => fakeProvider(fake, { ...context, now: () => NOW }, capabilities),
  };
  const limits = { attempts: 3, backOffMs: 0 };
  const site = await startSite({ store, providerAccess: { types: { fake: () => Promise.resolve(type) }, limits } });
  const added = await site.post('/providers', { name: 'lab', type: 'fake', interval_seconds: 0, ...request });
  assert.ok(added.ok, added.text);
  const last = () => site.observed.sources.get('lab')?.syncs.at(-1) ?? assert.fail('there was no sync');
  /** Resolves with the last sync when this process has nothing more to do. */
  const settled = async () => {
    await site.syncs.poll();
    await site.syncs.idle();
    return last();
  };
  return {
    ...site,
    fake,
    store,
    last,
    settled,
    sync: async () => {
      await site.providers.sync(SCOPE, 'lab');
      await site.syncs.idle();
      return last();
    },
    /** The ids of all resources; those of stale ones in parentheses. */
    ids: () =>
      [...site.observed.all()]
        .sort((a, b) => (a.resource.id < b.resource.id ? -1 : 1))
        .map(({ resource: { id }, stale_since }) => (stale_since === undefined ? id : `(${id})`))
        .join(' '),
    /** The types of the events of providers since a number of commits. */
    typesSince: (commits: number) =>
      store.commits
        .slice(commits)
        .flatMap((events) => events.map(({ type }) => type))
        .filter((type) => PROVIDER_TYPES.has(type)),
  };
}
