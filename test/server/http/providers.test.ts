import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { DiscoveredResource } from '../../../src/api/schemas/discovery.ts';
import type { Event } from '../../../src/api/schemas/events.ts';
import type { AuditEntry } from '../../../src/api/schemas/history.ts';
import type { Provider, ProviderTest, Sync } from '../../../src/api/schemas/providers.ts';
import { AMS, startLab, subnet } from '../../features/clouds/service/discovery/lab.ts';
import { NOW } from '../../support/app.ts';
import { assertError } from '../../support/error-response.ts';
import { SCOPE } from '../../support/service.ts';
import type { TypedResponse } from '../../support/site.ts';

const RESOURCES = '/discovery/resources';
const PUSH = '/discovery/observations';
const timeAt = (ms: number) => new Date(NOW + ms).toISOString();

describe('providers over HTTP', () => {
  it("GET /providers/{name} shows a discovery provider's accounts, its number of resources, and its last and next sync", async () => {
    const { get, settled } = await startLab({ request: { interval_seconds: 60 } });
    await settled();
    const { accounts, resources, sync_state } = (await get<Provider>('/providers/lab')).body;
    assert.deepEqual([accounts, resources], [['onprem:ams', 'onprem:fra'], 6]);
    assert.deepEqual(
      [sync_state.last?.status, sync_state.last_success_at, sync_state.next_at],
      ['succeeded', timeAt(0), timeAt(60_000)],
    );
  });

  it("testing a discovery provider's connection reports success or denied access, and stores nothing", async () => {
    const { post, fake, store } = await startLab();
    assert.equal((await post<ProviderTest>('/providers/lab/test')).body.ok, true);
    fake.faults.intercept = () => 'denied';
    const { ok, problem } = (await post<ProviderTest>('/providers/lab/test')).body;
    assert.deepEqual([ok, problem?.failure, store.commits.length], [false, 'denied', 1]);
  });

  const invalid: readonly (readonly [object, field: string])[] = [
    [{ type: 'constructor' }, 'type'],
    [{ settings: { colour: 'red' } }, 'settings.colour'],
    [{ settings: { url: 'https://anna:hunter2@example.com/' } }, 'settings.url'],
    [{ interval_seconds: 5 }, 'interval_seconds'],
    [{ type: 'push', interval_seconds: 60 }, 'interval_seconds'],
    [{ reclaim: { hosts: [] } }, 'reclaim.hosts'],
  ];
  it('adding a discovery provider with invalid settings is refused with 400, stores nothing, and does not echo a secret', async () => {
    const { post, store } = await startLab();
    for (const [body, field] of invalid) {
      const response = await post('/providers', { name: 'new', type: 'fake', ...body });
      assertError(response, 400, 'invalid_request', field);
      assert.doesNotMatch(response.text, /hunter2/);
    }
    assert.equal(store.commits.length, 1);
  });

  it('a sync with a cloud provider appears in the audit log and the events only if it found changes', async () => {
    const { sync, get, fake, remove } = await startLab();
    await sync();
    await sync();
    fake.put(AMS, subnet(6));
    await sync();
    await remove('/providers/lab');
    const expected = [
      'provider_set',
      'account_set',
      'account_set',
      'provider_synced',
      'provider_synced',
      'provider_removed',
    ];
    const events = (await get<Event[]>('/events')).body;
    assert.deepEqual(
      events.map(({ type }) => type),
      expected,
    );
    assert.deepEqual([events[4]?.resource, events[4]?.data.sync], ['lab', 3]);
    assert.deepEqual((await get<AuditEntry[]>('/audit')).body.map(({ action }) => action).reverse(), expected);
  });

  it('a caller limited to a tenant, network, or host is forbidden to use discovery providers and their resources', async () => {
    const { providers, discovery } = await startLab();
    for (const limit of [{ tenant: 'acme' }, { networks: new Set(['default']) }, { host: 'hv-1' }]) {
      const scope = { ...SCOPE, ...limit };
      const calls = [
        ...(['types', 'list', 'get', 'remove', 'test', 'sync', 'cancel'] as const).map(
          (name) => () => providers[name](scope, 'lab'),
        ),
        () => providers.set(scope, { provider: 'lab', provider_type: 'fake', settings: {} }),
        () => discovery.get(scope, 'res-1'),
        () => discovery.list(scope, {}),
        () => discovery.push(scope, 'hv', []),
      ];
      for (const call of calls) await assert.rejects(Promise.resolve().then<unknown>(call), { code: 'forbidden' });
    }
  });
});

describe('discovered resources', () => {
  async function start() {
    const lab = await startLab();
    await lab.sync();
    lab.pass(1000);
    lab.fake.put(AMS, subnet(1, { tags: { team: 'Web' } }), subnet(6, { id: 'ü€', network: 'm' }));
    lab.fake.remove(AMS, 'subnet', 's2');
    await lab.sync();
    return lab;
  }

  it('the list of discovered cloud resources can be filtered by provider, account, region, label, address, status, and text', async () => {
    const { get } = await start();
    for (const [query, expected] of Object.entries({
      'provider=lab': 'n s1 s2 s3 s4 ü€ s5',
      'provider=other': '',
      'account=onprem:fra': 's5',
      'region=west': 's5',
      'region=south,west': 's5',
      'label=team%3DWeb': 's1',
      'within=10.0.2.0/23': 's2 s3',
      'containing=10.0.4.9&kind=subnet': 's4',
      'kind=network': 'n',
      'status=stale': 's2',
      'status=active&network=n&account=onprem:ams': 'n s1 s3 s4',
      'q=team%3Dweb': 's1',
      'q=10.0.3.': 's3',
    })) {
      const { body } = await get<DiscoveredResource[]>(`${RESOURCES}?${query}`);
      assert.equal(body.map(({ resource }) => resource.id).join(' '), expected, query);
    }
  });

  it('the list of discovered cloud resources is split into pages by ?limit=, and each page links to the next', async () => {
    const { get } = await start();
    const pages: string[] = [];
    for (let path: string | undefined = `${RESOURCES}?limit=2`; path !== undefined;) {
      const response: TypedResponse<DiscoveredResource[]> = await get(path);
      pages.push(response.body.map(({ resource }) => resource.id).join(' '));
      path = /^<\/api\/v1([^>]+)>/.exec(response.get('Link') ?? '')?.[1];
    }
    assert.deepEqual(pages, ['n s1', 's2 s3', 's4 ü€', 's5']);
  });

  it('a discovered cloud resource shows when it was first and last seen, and since when it has been stale', async () => {
    const { get } = await start();
    const [stale] = (await get<DiscoveredResource[]>(`${RESOURCES}?status=stale`)).body;
    assert.deepEqual([stale?.first_seen, stale?.last_seen, stale?.stale_since], [timeAt(0), timeAt(0), timeAt(1000)]);
    assert.deepEqual((await get(`${RESOURCES}/${stale?.key}`)).body, stale);
  });
});

describe('pushed observations', () => {
  const address = { kind: 'address', id: 'a', ip: 'FD00:0::5', source: 'lease', mac: '52-54-00-AB-CD-01' };
  const pushOf = (resources: object[], more = {}) => {
    return { provider: 'hv', listings: [{ kind: 'address', complete: true, resources, ...more }] };
  };

  it("a discovered resource is marked stale if it is missing from a provider's complete inventory, but not if the inventory is partial", async () => {
    const { post, ids, observed } = await startLab();
    const push = async (body: object) => (await post<Sync>(PUSH, body)).body.counts;
    assert.equal((await push(pushOf([address]))).created, 1);
    const [{ account, resource } = assert.fail()] = observed.all();
    assert.deepEqual([account, resource], ['onprem:hv', { ...address, ip: 'fd00::5', mac: '52:54:00:ab:cd:01' }]);
    assert.equal((await push(pushOf([address]))).updated, 0);
    await push(pushOf([], { complete: false }));
    assert.equal(ids(), 'a');
    await push(pushOf([]));
    assert.equal(ids(), '(a)');
  });

  it("an upload of a provider's discovered resources is refused entirely if any resource is invalid, and the error names the field", async () => {
    const { post, store } = await startLab();
    const second = (more: object) => pushOf([address, { ...address, id: 'b', ...more }]);
    const at = 'listings[0].resources[1]';
    const [listing] = pushOf([]).listings;
    const rows: readonly (readonly [object, string])[] = [
      [second({ ip: '10.0.0.256' }), `${at}.ip`],
      [second({ ip: undefined }), `${at}.ip`],
      [second({ mac: 'ff:ff:ff:ff:ff:ff' }), `${at}.mac`],
      [second({ id: 'a' }), `${at}.id`],
      [second({ id: 'a\0' }), `${at}.id`],
      [second({ kind: 'vm' }), `${at}.kind`],
      [second({ zone: 'a' }), `${at}.zone`],
      [second({ colour: 'red' }), `${at}.colour`],
      [pushOf([subnet(1, { cidrs: ['10.0.0.1/24'] })], { kind: 'subnet' }), 'listings[0].resources[0].cidrs'],
      [pushOf([subnet(1, { cidrs: [] })], { kind: 'subnet' }), 'listings[0].resources[0].cidrs'],
      [pushOf([], { complete: undefined }), 'listings[0].complete'],
      [{ provider: 'hv', listings: [listing, listing] }, 'listings[1]'],
    ];
    for (const [body, field] of rows) assertError(await post(PUSH, body), 400, 'invalid_request', field);
    assert.equal(store.commits.length, 1);
  });

  it("if storage fails while the server saves an upload of a provider's discovered resources, the sync is recorded as cancelled", async () => {
    const { post, store, pass, syncs, observed } = await startLab();
    store.capacity = store.commits.length + 2;
    assertError(await post(PUSH, pushOf([address])), 503, 'store_unavailable');
    store.capacity = Infinity;
    pass(300_000);
    await syncs.poll();
    assert.equal(observed.sources.get('hv')?.syncs.at(-1)?.status, 'cancelled');
  });
});
