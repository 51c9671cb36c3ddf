import assert from 'node:assert/strict';
import type { Drift, DriftProposalReport } from '../../../../../src/api/schemas/drift.ts';
import type { Network } from '../../../../../src/api/schemas/networks.ts';
import type { ProposalEvent } from '../../../../../src/features/clouds/drift/proposals/events.ts';
import { LISTING_LAG_MS } from '../../../../../src/features/clouds/drift/realizations/realization.ts';
import { PoolError } from '../../../../../src/base/errors.ts';
import { fakeProvider } from '../../../../../src/features/clouds/provider/fake/provider.ts';
import { FakeSite } from '../../../../../src/features/clouds/provider/fake/site.ts';
import type { ProviderType } from '../../../../../src/features/clouds/provider/provider.ts';
import type { ProviderWriter } from '../../../../../src/features/clouds/provider/writer.ts';
import type { DomainEvent } from '../../../../../src/core/store/reducers.ts';
import { MemoryStore } from '../../../../../src/core/store/memory.ts';
import { type AppOptions, NOW } from '../../../../support/app.ts';
import { seededRandom, startSite, type TypedResponse } from '../../../../support/site.ts';

export const LAB = { account: 'onprem:lab', region: 'north' };
/** The members of a request that realizes a network there. */
export const REALIZE = { realize: true, provider: 'lab', dry_run: false } as const;
const ORIGIN = { at: NOW, actor: 'test', request_id: 'r' };

/** Keeps its commits, and dies as a process does: after a number of them, it takes no more. */
export class MortalStore extends MemoryStore {
  readonly commits: (readonly DomainEvent[])[] = [];
  lifetime = Infinity;

  get isDead(): boolean {
    return this.commits.length >= this.lifetime;
  }

  override async commit(events: readonly DomainEvent[]): Promise<void> {
    if (this.isDead) throw new PoolError('store_unavailable', 'The process is dead');
    this.commits.push(JSON.parse(JSON.stringify(events)) as DomainEvent[]);
    await super.commit(events);
  }
}

interface LabOptions extends Omit<AppOptions, 'store'> {
  /** How the writer differs from that of the fake. */
  readonly writer?: (fake: ProviderWriter) => Partial<ProviderWriter>;
  /** What a process before this one has left. */
  readonly before?: { readonly fake: FakeSite; readonly store: MortalStore; readonly time: { now: () => number } };
}

/** The service in this process, with the provider `lab`: a fake site whose VPC 10.0.0.0/16 is imported. Nothing needs an approval. */
export async function startLab({ writer, before, ...options }: LabOptions = {}) {
  const time = before?.time ?? { now: () => NOW };
  const fake = before?.fake ?? new FakeSite(() => time.now());
  const type: ProviderType = {
    name: 'fake',
    settings: {},
    create(_, context) {
      const provider = fakeProvider(fake, context);
      const own = provider.writer as ProviderWriter;
      return { ...provider, writer: { ...own, ...writer?.(own) } };
    },
  };
  const store = new MortalStore();
  const providerAccess = { types: { fake: () => Promise.resolve(type) } };
  const random = seededRandom(1 + (before?.store.commits.length ?? 0));
  const site = await startSite({ random, ...options, store, providerAccess });
  site.pass(time.now() - NOW);
  time.now = () => site.clock.now;
  const commit = (...events: ProposalEvent[]) => store.commit(events);
  const ok = async <T>(sent: Promise<TypedResponse<T>>): Promise<T> => {
    const { status, body, text } = await sent;
    assert.ok(status < 300, text);
    return body;
  };
  const sync = async () => {
    site.pass(1);
    await ok(site.post('/providers/lab/sync'));
    await site.syncs.idle();
  };
  /** Lets the executor take all steps that it can take now. */
  const execute = async () => {
    site.executor.poll();
    await site.executor.idle();
  };
  const drifts = () => ok(site.get<Drift[]>('/drift'));
  const lab = {
    ...site,
    fake,
    store,
    time,
    ok,
    sync,
    execute,
    drifts,
    show: (network: string) => ok(site.get<Network>(`/networks/${network}`)),
    update: (network: string, body: object) => ok(site.patch<Network>(`/networks/${network}`, body)),
    decommission: (network: string) => ok(site.post<Network>(`/networks/${network}/decommission`, { dry_run: false })),
    propose: (body: object, query = '') => ok(site.post<DriftProposalReport>(`/drift/proposals${query}`, body)),
    /** Each drift as its kind and subject. */
    lines: async () => (await drifts()).map(({ kind, subject }) => `${kind} ${subject}`),
    subnets: () => fake.current(LAB, 'subnet'),
    /** The calls that have changed something, each as its operation and CIDR. */
    calls: () => fake.control.calls.filter(({ effect }) => effect).map(({ operation, cidr }) => `${operation} ${cidr}`),
    /** Sets the only policy. */
    require: (approvals: 'none' | 'one') => commit({ type: 'policy_set', name: 'all', approvals, ...ORIGIN }),
    approve: (proposal: string | null | undefined) =>
      commit({ type: 'proposal_approved', proposal: proposal ?? '', person: 'ada', ...ORIGIN }),
    end: (
      proposal: string | null | undefined,
      status: 'rejected' | 'withdrawn' | 'expired' | 'half_done',
      reason: string,
    ) => commit({ type: 'proposal_ended', proposal: proposal ?? '', status, reason, ...ORIGIN }),
    commit,
    /** Lets time pass until no approved proposal is left, and the networks have followed. */
    settle: async () => {
      const isApproved = () =>
        [...site.proposalTable.open.values()].some(({ made, events }) => events.length >= made.required);
      for (let round = 0; isApproved() && !store.isDead; round++) {
        assert.ok(round < 200, 'a proposal does not end');
        await execute();
        site.pass(30_000);
      }
      await site.syncs.idle();
      await site.follower.run();
    },
    /** Adds a network, and waits until listings must have its subnet. */
    realized: async (cidr: string, name: string, more: object = {}): Promise<Network> => {
      await site.add(cidr, { name, ...REALIZE, ...more });
      await lab.settle();
      site.pass(LISTING_LAG_MS);
      return lab.show(name);
    },
  };
  if (before) {
    for (const events of before.store.commits) await store.commit(events);
  } else {
    fake.put(LAB, { kind: 'network', id: 'vpc', cidrs: ['10.0.0.0/16'] });
    await ok(site.post('/providers', { name: 'lab', type: 'fake', interval_seconds: null }));
    await sync();
    await ok(site.post('/drift/remedies', { remedy: 'import', dry_run: false }));
    await lab.require('none');
  }
  return lab;
}

export type Lab = Awaited<ReturnType<typeof startLab>>;

/** Checks the code of a refusal, and what its message or its field says. */
export async function refused(
  sent: PromiseLike<{ readonly text: string }>,
  code: string,
  pattern?: RegExp,
): Promise<void> {
  const { text } = await sent;
  const body = JSON.parse(text || '{}') as { code?: string; error?: string };
  assert.equal(body.code, code, text);
  if (pattern) assert.match(body.error ?? '', pattern);
}
