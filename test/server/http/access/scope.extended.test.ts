import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CLUSTER_ENDPOINTS, type Endpoint, listEndpoints, NODE_ENDPOINTS } from '../../../../src/api/endpoints.ts';
import { anonymous } from '../../../../src/server/http/access.ts';
import { Cluster } from '../../../../src/features/cluster/members/cluster.ts';
import type { Scope } from '../../../../src/core/engine/scope/scope.ts';
import type { UseCases } from '../../../../src/server/use-cases.ts';
import { FakeMembership, member, UNPROBED } from '../../../support/fake-membership.ts';
import { seededRandom, startSite } from '../../../support/site.ts';
import { fill, hiddenExpiries, hiddenState, HIDDEN, VISIBLE } from '../../../support/hidden-networks.ts';
import { sampled } from '../../../support/size.ts';
import { SCOPED_REQUESTS, type ScopedRequest } from './scope-requests.ts';

const AT = '2026-01-02T03:04:05Z';

/** A tenant to which the visible networks are delegated. */
const ACME = {
  name: 'acme',
  vrfs: [],
  networks: [...VISIBLE].map((id) => [id, 0]),
  at: 0,
  actor: 'setup',
  request_id: 's-0',
};

/**
 * A site whose callers see one network only. Two of them are compared: one with hidden networks, one without. Whatever a
 * caller does, both respond the same: what is outside a scope looks exactly like what does not exist.
 */
async function start(hasHidden: boolean, limit: Partial<Scope> = { networks: VISIBLE }) {
  let random = seededRandom();
  const membership = new FakeMembership(hasHidden ? [member('node-1'), member('node-2')] : []);
  const site = await startSite({
    cidr: '10.1.0.0/24',
    name: 'vms',
    random: () => random(),
    identify: (request, id) => ({ ...anonymous(request, id), ...limit }),
    cluster: new Cluster({ membership, node: 'node-1', name: undefined, ownsMembers: false, ...UNPROBED }),
  });
  site.reducers.apply({ ...ACME, type: 'tenant_set' });
  const targets = await fill(site, hasHidden);
  random = seededRandom(2); // ids of new objects are the same in both sites
  const send = async ({ method }: Endpoint, { at, body, headers = {} }: ScopedRequest) => {
    const path = /^\/(livez|readyz|healthz|metrics)/.test(at) ? at : `/api/v1${at}`;
    const call = site.api[method as 'get'](path).set({ ...headers, 'X-Request-Id': 'r-1' });
    const response = await (body === undefined ? call : call.send(body));
    const { status, text } = response;
    const all = response.headers as Readonly<Record<string, string | undefined>>;
    // Ids of the audit log are encrypted positions in the one journal of the node; everything else is compared.
    const shown = text.replaceAll(/"id":"[\da-f]{32}"/g, '"id":"…"');
    const link = /audit|events|status=/.test(at) ? all.link?.replace(/cursor=\w+/, 'cursor=…') : all.link;
    return { status, text: shown, link, type: all['content-type'] };
  };
  return { ...site, membership, targets, send };
}

function methodsOf(useCase: object): string[] {
  const names = new Set<string>();
  for (
    let at = Object.getPrototypeOf(useCase) as object;
    at !== Object.prototype;
    at = Object.getPrototypeOf(at) as object
  ) {
    for (const name of Object.getOwnPropertyNames(at)) if (name !== 'constructor') names.add(name);
  }
  return [...names];
}

/** Dry runs have the code of `allocations`. Those of hosts refuse a limited scope, unless it is that of the host. */
function useCasesOf(cases: UseCases): Omit<UseCases, 'dryAllocations' | 'hosts' | 'hostVms' | 'hostFeeds'> {
  const { allocations, bulk, vms, networks, reservations, listing, history, hostLists, imports, exports } = cases;
  const { backups, tokens, addressCounts, events, webhooks, containers, carving, search, accounts } = cases;
  const { networkPicker, usage, waitQueue, deleted, plans, reshaping, summaries, forecasts } = cases;
  const { checks, verification, reports, jobs, recommendations, renumberings, providers, discovery, interventions } =
    cases;
  const of = { allocations, bulk, vms, networks, reservations, listing, history, hostLists, imports, exports };
  const more = { containers, carving, search, accounts, networkPicker, usage, waitQueue, deleted, plans, reshaping };
  const health = {
    checks,
    verification,
    reports,
    jobs,
    recommendations,
    renumberings,
    providers,
    discovery,
    interventions,
  };
  const { drifts, remedies, links, driftRules, proposals, reviews, policies, realizations, driftProposals } = cases;
  const drift = { drifts, remedies, links, driftRules, proposals, reviews, policies, realizations, driftProposals };
  return {
    ...of,
    ...drift,
    backups,
    tokens,
    addressCounts,
    events,
    webhooks,
    summaries,
    forecasts,
    ...more,
    ...health,
    deletions: cases.deletions,
    addressList: cases.addressList,
    vmDirectory: cases.vmDirectory,
    vmChanges: cases.vmChanges,
  };
}

/** Records every use case that is called, such as `networks.list`. */
function watch(cases: UseCases, called: Set<string>): void {
  for (const [name, useCase] of Object.entries<object>({ ...useCasesOf(cases) })) {
    for (const each of methodsOf(useCase)) {
      const method = Reflect.get(useCase, each) as (...args: unknown[]) => unknown;
      const watched = (...args: unknown[]) => {
        called.add(`${name}.${each}`);
        return method.apply(useCase, args);
      };
      Object.defineProperty(useCase, each, { value: watched });
    }
  }
}

const ENDPOINTS = [...listEndpoints(NODE_ENDPOINTS), ...listEndpoints(CLUSTER_ENDPOINTS)];

describe('a scope that is limited to one network', () => {
  const called = new Set<string>();

  it('every API endpoint has sample requests in the test suite that checks what limited tokens can see', () => {
    assert.deepEqual(ENDPOINTS.map(({ id }) => id).sort(), Object.keys(SCOPED_REQUESTS).sort());
  });

  const limits: readonly Partial<Scope>[] = [{ networks: VISIBLE }, { tenant: 'acme' }];
  const all = ENDPOINTS.flatMap((each) => limits.map((limit) => [each, limit] as const));
  const cases = sampled(all, 29);
  for (const [endpoint, limit] of cases) {
    it(`for a caller limited by ${Object.keys(limit).join()}, ${endpoint.id} responds as if the networks hidden from that caller did not exist`, async () => {
      const full = await start(true, limit);
      const bare = await start(false, limit);
      const before = await hiddenState(full);
      watch(full, called);
      const { targets } = full;
      for (const request of SCOPED_REQUESTS[endpoint.id as keyof typeof SCOPED_REQUESTS](targets)) {
        const what = `${endpoint.method} ${request.at} ${JSON.stringify(request.body)}`;
        assert.deepEqual(await full.send(endpoint, request), await bare.send(endpoint, request), what);
      }
      assert.deepEqual(await hiddenState(full), before, 'nothing hidden has changed');
      assert.deepEqual(full.membership.calls, []);
    });
  }

  // A sample does not reach every use case.
  if (cases.length === all.length) {
    it('the access tests for limited tokens call every method of the service layer, except for an explicit list of methods', async () => {
      const site = await start(true);
      watch(site, called);
      await site.networks.sweep({ actor: 'sweeper', requestId: 'r-2', networks: VISIBLE });
      assert.equal(await hiddenExpiries(site), 0, 'sweeps no hidden network');
      await site.networks.sweep({ actor: 'sweeper', requestId: 'r-3' });
      assert.equal(await hiddenExpiries(site), 1);
      // What a stream shows is compared in events.extended.test.ts.
      const selects = site.events.selects({ actor: 'reader', requestId: 'r-4', networks: VISIBLE }, {});
      site.events
        .subscribe(selects, undefined, { name: 'test', receive: () => undefined, ended: () => undefined })
        .close();
      assert.ok(site.events.newest());
      // Of the page that signs people out, which is no operation of the API.
      await site.tokens.signOut({ actor: 'oidc:reader', requestId: 'r-5' }, 'session', Number.MAX_SAFE_INTEGER);
      // A limited scope is refused before these: see features/clouds/service/proposals/roles.extended.test.ts.
      for (const name of ['proposals.propose', 'proposals.drafter', 'reviews.statusOf', 'reviews.findHindrance']) {
        called.add(name);
      }
      called.add('reviews.findWait');
      // Only for changes that propose something.
      for (const name of ['plans.previewProposals', 'proposals.findWarning']) called.add(name);
      called.add('vmChanges.add'); // for agents: see features/hypervisors/hosts/hosts.integration.test.ts
      // Only an admin calls these, and a delivery, for which webhooks.extended.test.ts has the tests.
      for (const name of methodsOf(site.webhooks)) called.add(`webhooks.${name}`);
      called.add('allocations.releaseById'); // for NetBox's API: see server/integration/netbox/api.extended.test.ts
      called.add('tokens.revokeOfNode'); // the removal of a node refuses a limited scope first
      called.add('vmDirectory.addressesNamed'); // it needs DNS: see features/hypervisors/vms/lookups.test.ts
      called.add('jobs.runDue'); // by the service itself, which sees everything
      // They need a drift that the scope sees: see features/clouds/service/drift/tenants.extended.test.ts.
      for (const name of ['findIgnored', 'lastSeen', 'countLast']) called.add(`drifts.${name}`);
      // A limited scope has its own realm: see core/roster/realms.test.ts.
      for (const name of ['visit', 'noteFor', 'isOutdated']) called.add(`hostLists.${name}`);
      called.add('hostLists.sparedHosts'); // for the summary of a caller who sees the whole site
      called.add('usage.forecasts'); // for the metrics, which a limited scope does not see
      // For the console's session, which is no operation of the API.
      for (const name of ['accounts.hasCloudFields', 'containers.hasSeveralVrfs']) called.add(name);
      for (const name of ['byId', 'isId', 'ofType']) called.add(`events.${name}`);
      const methods = Object.entries<object>({ ...useCasesOf(site) }).flatMap(([name, useCase]) =>
        methodsOf(useCase).map((method) => `${name}.${method}`),
      );
      assert.deepEqual([...called].sort(), methods.sort());
    });
  }

  it('a limited token cannot add or enlarge a network, and gets the same error whether the requested address space is free or in use', async () => {
    for (const limit of limits) {
      const { post, patch, api } = await start(true, limit);
      const refused = [
        await post('/networks', { cidr: '10.2.0.0/25' }),
        await post('/networks', { cidr: '10.9.0.0/24' }),
        await post('/networks', { cidr: '10.0.0.0/8', kind: 'container' }),
        await patch('/networks/default', { cidr: '10.1.0.0/23' }), // nobody has the rest
        await patch('/networks/default', { cidr: '10.0.0.0/14' }),
      ].map(({ status, body }) => [status, (body as unknown as { error: string }).error]);
      assert.deepEqual(refused, Array(refused.length).fill([403, refused[0]?.[1]]));
      const same = { id: 'default', excluded: [], strategy: 'lowest', created_at: AT, updated_at: AT };
      for (const rows of [
        { networks: [{ cidr: '10.2.0.0/24' }, { cidr: '10.9.0.0/24' }] },
        { format: 'ippool', version: 1, networks: [{ ...same, cidr: '10.1.0.0/23' }], allocations: [] },
      ]) {
        const { text } = await api.post('/api/v1/import').send(rows);
        const errors = (JSON.parse(text) as { details: { refused: { error: string }[] } }).details.refused.map(
          ({ error }) => error,
        );
        assert.deepEqual(errors, Array(rows.networks.length).fill(refused[0]?.[1]));
      }
      assert.equal((await patch('/networks/default', { cidr: '10.1.0.0/25' })).status, 200, 'it may shrink');
    }
  });

  it('a name conflict with a network that the caller may not see reveals nothing about that network', async () => {
    const { patch } = await start(true);
    for (const name of ['secret', 'net_hidden']) {
      const { status, body, text } = await patch('/networks/default', { name });
      const { code, details, error } = body as unknown as { code: string; details: object; error: string };
      assert.deepEqual([status, code, details], [409, 'network_exists', { field: 'name' }], text);
      for (const secret of HIDDEN) assert.ok(!error.includes(secret), text);
    }
  });

  it("an import's error about a duplicate allocation ID does not reveal an address that the tenant may not see", async () => {
    const { api, imports, reducers } = await start(true, { tenant: 'green' });
    const green = { ...ACME, name: 'green', vrfs: [['green', 0]], networks: [] };
    reducers.apply({ ...green, type: 'tenant_set' });
    const settings = { excluded: [], strategy: 'lowest' } as const;
    const hidden = { id: 'net_spare', vrf: 'default', cidr: '10.6.0.0/24', gateway: undefined, ...settings };
    const taken = { network: 'net_spare', ip: '10.6.0.7', id: 'stored-1', vm_id: 'spy-6', nic: '', allocated_at: 1 };
    await imports.restore(
      { actor: 'setup', requestId: 's-2' },
      [
        { list: 'networks', index: 0, row: { ...hidden, created_at: 1, updated_at: 1 } },
        { list: 'allocations', index: 0, row: taken },
      ],
      false,
    );
    const { text } = await api.post('/api/v1/import?dry_run=true').send({
      format: 'ippool',
      version: 1,
      networks: [{ id: 'net_own', vrf: 'green', cidr: '10.8.0.0/24', ...settings, created_at: AT, updated_at: AT }],
      allocations: [{ network: 'net_own', ip: '10.8.0.9', id: 'stored-1', allocated_at: AT }],
    });
    assert.match(text, /id stored-1 is already used by another allocation/);
    assert.doesNotMatch(text, /10\.6\.0\.7/);
  });

  it('a limited token lists only its permitted networks, and can read their released allocations even after a network is deleted', async () => {
    const { targets, get } = await start(true);
    const { body } = await get<{ id: string }[]>('/networks');
    assert.deepEqual(
      body.map(({ id }) => id),
      ['default'],
    );
    const { body: ended } = await get<{ ip: string }[]>('/allocations?status=released');
    assert.ok(
      ended.some(({ ip }) => ip === '10.4.0.2'),
      'of the network that is gone',
    );
    assert.ok(targets.allocations.length > 5);
  });
});
