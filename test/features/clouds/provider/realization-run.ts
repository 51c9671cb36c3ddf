import assert from 'node:assert/strict';
import type { Drift } from '../../../../src/api/schemas/drift.ts';
import type { Network } from '../../../../src/api/schemas/networks.ts';
import { LISTING_LAG_MS } from '../../../../src/features/clouds/drift/realizations/realization.ts';
import type { ProviderType } from '../../../../src/features/clouds/provider/provider.ts';
import { RecordingStore } from '../service/discovery/lab.ts';
import { startSite } from '../../../support/site.ts';
import { testContext } from './context.ts';
import { listedIn, type WritableSite } from './writing.ts';

/** By how much the clock advances while the executor waits; milliseconds. */
const STEP_MS = 60_000;

/**
 * Takes networks through their lives by the HTTP API: reserved, active with a subnet and without drift, and decommissioned. The
 * process of the n-th one dies after n commits of each half, until none is left; its successor has nothing but the commits.
 * It uses the prefixes of the site from the 151st.
 *
 * @param firstHost the last number of the lowest address that the site leaves to VMs
 * @param stride the distance between two numbers of commits after which a process dies
 * @returns the CIDRs of the networks, for a comparison with the site's own log
 */
export async function runRealizations(site: WritableSite, firstHost: number, stride = 1): Promise<string[]> {
  const type: ProviderType = { ...site.type, create: (settings) => site.type.create(settings, testContext(site)) };
  const providerAccess = { types: { [type.name]: () => Promise.resolve(type) } };
  const start = () => startSite({ store, providerAccess, random: Math.random });
  let store = new RecordingStore();
  let service = await start();
  let deaths = 0;

  async function post(path: string, body?: object): Promise<Network> {
    const response = await service.post<Network>(path, body);
    assert.ok(response.ok, response.text);
    return response.body;
  }

  async function driftOf(cidr: string): Promise<string[]> {
    service.pass(LISTING_LAG_MS);
    await post('/providers/site/sync');
    await service.syncs.idle();
    assert.equal(service.observed.sources.get('site')?.syncs.at(-1)?.status, 'succeeded');
    const { body } = await service.get<Drift[]>('/drift?limit=10000');
    return body.filter(({ subject }) => subject.startsWith(cidr.replace('0/24', ''))).map(({ problem }) => problem);
  }

  /** Works until the open proposal has ended, and its network has followed. */
  async function settle(commits: number): Promise<void> {
    store.capacity = store.commits.length + commits;
    for (let round = 0, isDone = false; !isDone; round++) {
      assert.ok(round < 100, 'a proposal does not end');
      service.executor.poll();
      await service.executor.idle();
      await service.follower
        .run()
        .catch((error: unknown) => assert.equal(store.commits.length, store.capacity, error as Error));
      isDone = service.proposalTable.open.size === 0;
      service.pass(STEP_MS);
      if (store.commits.length < store.capacity) continue;
      const { now } = service.clock;
      store = new RecordingStore(store.commits);
      service = await start();
      service.pass(now - service.clock.now);
      isDone = false;
      deaths++;
    }
    store.capacity = Infinity;
  }

  const subnetsWith = async (cidr: string) =>
    (await listedIn(site)).filter((each) => each.kind === 'subnet' && each.cidrs.includes(cidr));
  await post('/providers', { name: 'site', type: type.name, settings: site.settings, interval_seconds: 0 });
  await post('/policies', { name: 'unseen', approvals: 'none' });
  assert.deepEqual(await driftOf(site.cidr(151)), []);
  const { account, region, zone } = site.place;
  const request = {
    realize: true,
    provider: 'site',
    dry_run: false,
    strategy: 'lowest',
    account,
    zone,
    ...(region && { region }),
  };
  const cidrs: string[] = [];
  for (let before = -1; deaths > before;) {
    before = deaths;
    const commits = cidrs.length * stride;
    const cidr = site.cidr(151 + commits);
    const name = `r${commits}`;
    cidrs.push(cidr);
    assert.equal((await post('/networks', { cidr, name, ...request })).status, 'reserved');
    await settle(commits);
    const { status, realization } = (await service.get<Network>(`/networks/${name}`)).body;
    assert.equal(status, 'active', JSON.stringify(realization));
    assert.deepEqual(
      (await subnetsWith(cidr)).map(({ id }) => id),
      [realization?.subnet],
    );
    assert.deepEqual(await driftOf(cidr), []);

    const { id, ip } = await service.give({ vm_id: 'vm-1', network: name });
    assert.equal(ip, cidr.replace('0/24', String(firstHost)));
    await post(`/allocations/${id}/release`);

    await post(`/networks/${name}/decommission`, { dry_run: false });
    await settle(commits);
    const gone = await service.get(`/networks/${name}`);
    assert.equal(gone.status, 404, gone.text);
    assert.deepEqual([await subnetsWith(cidr), await driftOf(cidr)], [[], []]);
  }
  assert.ok((cidrs.length - 1) * stride >= 4, 'no process has died');
  return cidrs;
}
