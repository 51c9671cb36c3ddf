import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Client, Unreachable } from '../../src/client/client.ts';
import { startSite } from '../support/site.ts';

const refusal = (status: number, code: string) => () => Response.json({ error: code, code }, { status });
const down = () => Promise.reject(new Error('connect ECONNREFUSED'));

/** Makes a call whose first attempts have these outcomes, on a clock that skips every delay. */
async function attemptsOf(
  t: TestContext,
  call: (client: Client) => Promise<unknown>,
  failures: unknown[],
  options = {},
) {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const times: number[] = [];
  let now = 0;
  const fetch = async (_url, { headers }) => {
    const failure = failures[times.push(now) - 1];
    return failure ? failure() : new Response('[]', { headers: { 'Content-Type': headers.Accept } });
  };
  let outcome;
  call(new Client({ server: 'http://ippool.test', fetch, retryFor: 10_000, ...options })).then(
    (value) => (outcome = { value }),
    (error) => (outcome = { error }),
  );
  for (await nextTurn(); !outcome; await nextTurn()) {
    now += 50;
    t.mock.timers.tick(50);
  }
  t.mock.timers.reset();
  return { ...outcome, times, count: times.length };
}

const allocate = (client: Client) => client.ip.allocate({ vm_id: 'a' });

describe("the client's option retryFor", () => {
  it('without retryFor, the client repeats nothing', async (t) => {
    assert.equal((await attemptsOf(t, allocate, [down], { retryFor: undefined })).count, 1);
  });

  it('retryFor repeats reads, and allocations and releases by VM ID', async (t) => {
    const calls: ((client: Client) => Promise<unknown>)[] = [
      allocate,
      ({ ip }) => ip.get('a'),
      ({ ip }) => ip.release('a'),
      ({ allocations }) => allocations.create({ network: 'default', vm_id: 'a' }),
      ({ allocations }) => allocations.list().next(),
      ({ vms }) => vms.set('a', { nics: [] }),
      ({ vms }) => vms.delete('a'),
      ({ vms }) => vms.config('a', 'kernel-ip'),
    ];
    for (const call of calls) {
      const { count, error } = await attemptsOf(t, call, [down, down]);
      assert.deepEqual([count, error], [3, undefined], String(call));
    }
  });

  it('retryFor repeats a list and an offer', async (t) => {
    const calls: ((client: Client) => Promise<unknown>)[] = [
      (client) => client.reconcile({ host: 'hv1', complete: true, dry_run: false, live: ['a'] }),
      (client) => client.offer({ host: 'hv1', complete: true, allocations: [] }),
    ];
    for (const call of calls) {
      const { count, error } = await attemptsOf(t, call, [down, down]);
      assert.deepEqual([count, error], [3, undefined], String(call));
    }
  });

  it('retryFor never repeats a list with a short grace period, a release by address, or another change', async (t) => {
    const calls: ((client: Client) => Promise<unknown>)[] = [
      (client) => client.reconcile({ live: ['a'], grace_seconds: 0, dry_run: false }),
      (client) => client.reconcile({ live: ['a'], grace_seconds: 1, dry_run: false }),
      ({ ip }) => ip.releaseByIp('172.16.0.2'),
      ({ allocations }) => allocations.release('id'),
      ({ allocations }) => allocations.create({ network: 'default' }),
      ({ allocations }) => allocations.bulk({ requests: [] }),
      ({ networks }) => networks.add({ cidr: '10.0.0.0/24' }),
    ];
    for (const call of calls) {
      const { count, error } = await attemptsOf(t, call, [down]);
      assert.deepEqual([count, error instanceof Unreachable], [1, true], String(call));
    }
  });

  it('retryFor waits for a server that is starting or busy, but reports a full pool at once', async (t) => {
    const proxy = () => new Response('Bad Gateway', { status: 502 });
    const passing = [refusal(503, 'loading'), refusal(503, 'store_unavailable'), refusal(429, 'rate_limited'), proxy];
    assert.equal((await attemptsOf(t, allocate, passing)).count, 5);
    for (const [code, status] of Object.entries({ pool_exhausted: 503, storage_full: 507, host_mismatch: 409 })) {
      const { count, error } = await attemptsOf(t, allocate, [refusal(status, code)]);
      assert.deepEqual([count, error.code], [1, code]);
    }
  });

  it('retryFor makes its last attempt at the deadline, and throws the error of that attempt', async (t) => {
    const failures = [down, down, down, down, down, refusal(503, 'loading')];
    const { times, error } = await attemptsOf(t, allocate, failures, { retryFor: 1000 });
    assert.deepEqual([times, error.code], [[0, 50, 150, 350, 750, 1000], 'loading']);
  });

  it('retryFor does not repeat a stream that has begun', async (t) => {
    async function* body() {
      yield Buffer.from('ip=');
      throw new Error('terminated');
    }
    const broken = () => ({
      ok: true,
      status: 200,
      headers: new Headers({ 'Content-Type': 'text/plain' }),
      body: body(),
    });
    const { count, error } = await attemptsOf(t, ({ vms }) => vms.config('a', 'kernel-ip'), [broken]);
    assert.deepEqual([count, error instanceof Unreachable], [1, true]);
  });

  it('the client refuses a retryFor that is not a number of milliseconds', () => {
    for (const retryFor of [-1, 0.5, Infinity, NaN, '30s']) {
      assert.throws(() => new Client({ server: 'http://ippool.test', retryFor }), /retryFor is .*milliseconds/);
    }
  });
});

describe("a release's option ifExists", () => {
  it('with ifExists, a release succeeds if the VM has no address', async () => {
    const { ip, vms } = new Client({ server: (await startSite()).url });
    await ip.allocate({ vm_id: 'a' });
    assert.equal((await ip.release('a', { ifExists: true }))?.vm_id, 'a');
    assert.equal(await ip.release('a', { ifExists: true }), undefined);
    assert.equal(await vms.delete('a', { ifExists: true }), undefined);
    await assert.rejects(ip.release('a'), { code: 'allocation_not_found' });
    await assert.rejects(vms.delete('a'), { code: 'allocation_not_found' });
  });

  it('vms.delete accepts null for its options', async () => {
    const { ip, vms } = new Client({ server: (await startSite()).url });
    await ip.allocate({ vm_id: 'a' });
    assert.equal((await vms.delete('a', null)).vm_id, 'a');
  });

  it('with ifExists, a release still fails if the network is unknown', async () => {
    const { url, give } = await startSite();
    const { ip } = new Client({ server: url });
    await give({ network: 'default', vm_id: 'a', nic: 'eth1' });
    await assert.rejects(ip.release('a', { ifExists: true, network: 'typo' }), { code: 'network_not_found' });
  });
});
