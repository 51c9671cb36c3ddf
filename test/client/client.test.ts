import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ApiError, Client, type Fetch, Unreachable } from '../../src/client/client.ts';
import { closedUrl } from '../server/http/serve-handler.ts';
import { type Server, startServer } from '../support/server.ts';
import { sized } from '../support/size.ts';

let server: Server;
let client: Client;

before(async () => {
  server = await startServer({ args: ['--memory', '--network', '10.20.0.0/24'] });
  client = new Client({ server: server.url, actor: 'operator' });
});
after(() => server.kill('SIGKILL'));

async function refusal(call: Promise<unknown>): Promise<ApiError> {
  const error: unknown = await call.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof ApiError, String(error));
  return error;
}

describe('client.ip', () => {
  it('the client allocates, finds, counts, and releases addresses', async () => {
    const given = await client.ip.allocate({ vm_id: 'vm-1', hostname: 'web-1' });
    assert.equal((await client.ip.get('vm-1')).ip, given.ip);
    assert.equal((await client.ip.stats()).allocated, 1);
    assert.equal((await client.ip.release('vm-1', { ip: given.ip })).ip, given.ip);
    await client.ip.allocate({ vm_id: 'vm-1' });
    const { ip } = await client.ip.get('vm-1', { network: 'default' });
    assert.equal((await client.ip.releaseByIp(ip)).vm_id, 'vm-1');
  });
});

describe('client.networks', () => {
  it('the client adds networks, finds them by name and CIDR, and updates and removes them', async () => {
    const added = await client.networks.add({ cidr: '10.21.0.0/29', name: 'small', tags: ['a'] });
    assert.equal((await client.networks.get('10.21.0.0/29')).id, added.id);
    assert.equal((await client.networks.update('small', { description: 'tiny' })).description, 'tiny');
    assert.deepEqual((await client.networks.list()).map(({ cidr }) => cidr).sort(), ['10.20.0.0/24', '10.21.0.0/29']);
    const stats = await client.networks.stats('small', { freeRanges: true });
    assert.deepEqual([stats.total_ips, stats.free_ranges], [8, ['10.21.0.1-10.21.0.6']]);
    const { id } = await client.networks.reserve('small', { range: '10.21.0.2', reason: 'printer' });
    assert.deepEqual(
      (await client.networks.reservations('small')).map(({ range }) => range),
      ['10.21.0.2'],
    );
    const reservation = await client.networks.reservation('small', id);
    assert.equal(reservation.value.reason, 'printer');
    const { value, etag } = await client.networks.getTagged('small');
    assert.equal(value.id, added.id);
    const { networks } = client;
    const stale = { code: 'precondition_failed' };
    await assert.rejects(networks.update('small', { description: 'x' }, { ifMatch: reservation.etag }), stale);
    await assert.rejects(networks.unreserve('small', id, { ifMatch: etag }), stale);
    await assert.rejects(networks.remove('small', { ifMatch: reservation.etag }), stale);
    await networks.unreserve('small', id, { ifMatch: reservation.etag });
    await networks.remove('small', { ifMatch: etag });
    assert.equal((await refusal(client.networks.get('small'))).status, 404);
  });
});

describe('client.allocations', () => {
  it('the client reads every page of a list of allocations', async () => {
    const { id } = await client.networks.add({ cidr: '10.22.0.0/24' });
    const requests = Array.from({ length: 7 }, (_, i) => ({ network: id, vm_id: `vm-${i}`, tags: ['paged'] }));
    assert.equal((await client.allocations.bulk({ requests })).created, 7);
    const seen: (string | null)[] = [];
    for await (const { vm_id } of client.allocations.list({ tag: 'paged' }, { pageSize: 3 })) seen.push(vm_id);
    assert.deepEqual(seen, ['vm-0', 'vm-1', 'vm-2', 'vm-3', 'vm-4', 'vm-5', 'vm-6']);
  });

  it('the API client creates an allocation, and then updates, renews, and releases it by its ID', async () => {
    const given = await client.allocations.create({ network: 'default', hostname: 'a', ttl: 60 });
    assert.equal((await client.allocations.update(given.id, { hostname: 'b' })).hostname, 'b');
    const renewed = await client.allocations.renew(given.id, { ttl: 3600 });
    assert.ok(Date.parse(renewed.expires_at ?? '') > Date.parse(given.expires_at ?? ''));
    assert.equal((await client.allocations.get(given.id)).ip, given.ip);
    await client.allocations.release(given.id);
  });

  it('the client gets the same allocation for the same idempotency key', async () => {
    const options = { idempotencyKey: 'order-1' };
    const first = await client.allocations.create({ network: 'default' }, options);
    const second = await client.allocations.create({ network: 'default' }, options);
    assert.equal(second.id, first.id);
  });
});

describe('client: records', () => {
  it('the API client sends its configured user name, which then appears in the audit log and the address history', async () => {
    const { ip } = await client.ip.allocate({ vm_id: 'vm-audited' });
    const entries = await Array.fromAsync(client.audit({ action: 'ip_allocated', limit: 1 }));
    assert.deepEqual(
      entries.map(({ resource, user }) => [resource, user]),
      [[ip, 'operator']],
    );
    const [tenure] = await client.history({ vm_id: 'vm-audited' });
    assert.deepEqual([tenure?.ip, tenure?.allocated_by], [ip, 'operator']);
  });

  it("the API client's reconcile() is a dry run by default, whereas import() is a dry run only on request", async () => {
    const report = await client.reconcile({ live: ['vm-audited'], scope: { vm_id_prefix: 'vm-aud' } });
    assert.deepEqual([report.dry_run, report.checked, report.released], [true, 1, 0]);
    const rows = { allocations: [{ ip: '10.20.0.99', vm_id: 'vm-imported' }] };
    assert.equal((await client.import(rows, { dryRun: true })).allocations, 1);
    assert.equal((await refusal(client.ip.get('vm-imported'))).code, 'allocation_not_found');
    assert.equal((await client.import(rows)).allocations, 1);
    assert.equal((await client.ip.get('vm-imported')).ip, '10.20.0.99');
  });

  it('the API client reads the health of the service', async () => {
    assert.equal((await client.health()).status, 'healthy');
  });
});

describe('client: errors', () => {
  it("a client error has the service's code and message", async () => {
    const error = await refusal(client.allocations.create({ network: 'none' }));
    assert.deepEqual([error.status, error.code], [404, 'network_not_found']);
    assert.notEqual(error.requestId, '');
    assert.notEqual(error.message, '');
  });

  it('the API client turns a proxy\'s HTML error page into an error with status 502 and the code "unknown"', async () => {
    const fetch: Fetch = () => Promise.resolve(new Response('<h1>Bad gateway</h1>', { status: 502 }));
    const error = await refusal(new Client({ server: 'http://localhost', fetch }).networks.list());
    assert.deepEqual([error.status, error.code, error.details], [502, 'unknown', {}]);
  });

  it('the client throws Unreachable unless it gets a JSON response in time', async () => {
    const never: Fetch = (_, { signal }) =>
      new Promise((_resolve, reject) => signal?.addEventListener('abort', () => reject(new Error('aborted'))));
    const other: Fetch = () => Promise.resolve(new Response('hello'));
    const alone = new Client({ server: await closedUrl() });
    const slow = new Client({ server: 'http://localhost', fetch: never, timeout: 10 });
    const alien = new Client({ server: 'http://localhost', fetch: other });
    for (const lost of [alone, slow, alien]) await assert.rejects(lost.networks.list(), Unreachable);
  });

  it('the API client requests the next page from its configured server, even if the Link header names another host', async () => {
    const urls: string[] = [];
    const fetch: Fetch = (url) => {
      urls.push(url);
      const link = '<http://inside.example:1/api/v1/allocations?cursor=x&limit=1>; rel="next"';
      return Promise.resolve(new Response('[]', urls.length > 1 ? {} : { headers: { Link: link } }));
    };
    const list = new Client({ server: 'http://outside.example/', fetch }).allocations.list();
    assert.equal((await list.next()).done, true);
    assert.equal(urls[1], 'http://outside.example/api/v1/allocations?cursor=x&limit=1');
  });
});

describe('client: streams', () => {
  const rowsOf = async <T>(rows: AsyncIterable<T>): Promise<T[]> => {
    return Array.fromAsync(rows);
  };
  /** A server that always responds with this body, in these chunks. */
  const answering = (pieces: readonly (string | Error)[], type = 'application/x-ndjson; charset=utf-8') => {
    const state = { cancelled: false };
    const fetch: Fetch = () => {
      const left = [...pieces];
      const pull = (controller: ReadableStreamDefaultController<Uint8Array>) => {
        const piece = left.shift();
        if (piece === undefined) controller.close();
        else if (piece instanceof Error) controller.error(piece);
        else controller.enqueue(Buffer.from(piece, 'latin1'));
      };
      const cancel = () => void (state.cancelled = true);
      const body = new ReadableStream<Uint8Array>({ pull, cancel }, { highWaterMark: 0 });
      return Promise.resolve(new Response(body, { headers: { 'Content-Type': type } }));
    };
    return { state, stream: new Client({ server: 'http://localhost', fetch, timeout: 50 }).allocations.stream() };
  };

  it('the API client returns the same allocations and audit entries whether it streams them or fetches them page by page', async () => {
    const { id } = await client.networks.add({ cidr: '10.23.0.0/22' });
    const requests = Array.from({ length: sized(300, 1000) }, (_, i) => ({
      network: id,
      vm_id: `vm-${i}`,
      description: 'Tüte',
    }));
    assert.equal((await client.allocations.bulk({ requests })).created, requests.length);
    for (const filter of [{}, { network: id }, { network: id, vm_id: 'vm-7' }, { vm_id: 'nobody' }]) {
      const paged = await rowsOf(client.allocations.list(filter));
      assert.deepEqual(await rowsOf(client.allocations.stream(filter)), paged);
    }
    const audit = await rowsOf(client.audit({ limit: 10_000 }));
    assert.ok(audit.length > requests.length);
    assert.deepEqual(await rowsOf(client.streamAudit()), audit);
    assert.deepEqual(await rowsOf(client.streamAudit({ limit: 3 })), audit.slice(0, 3));
  });

  it('the API client reassembles JSON lines that are split between the chunks of a streamed response', async () => {
    const text = Buffer.from('{"vm_id":"tüte"}\n{"vm_id":"b"}\n{"vm_id":"c"}\n').toString('latin1');
    for (let size = 1; size <= text.length; size++) {
      const pieces = text.match(new RegExp(`[^]{1,${size}}`, 'g')) ?? [];
      const rows = await rowsOf(answering(pieces).stream);
      assert.deepEqual(
        rows.map(({ vm_id }) => vm_id),
        ['tüte', 'b', 'c'],
        `pieces of ${size}`,
      );
    }
    assert.deepEqual(await rowsOf(answering([]).stream), []);
  });

  it('the API client throws Unreachable if a streamed response is interrupted, is malformed, or stalls', async () => {
    const wrong: [name: string, pieces: (string | Error)[], type?: string][] = [
      ['an error', ['{"vm_id":"a"}\n', new TypeError('terminated')]],
      ['half a line', ['{"vm_id":"a"}\n{"vm_', 'id":"b"}']],
      ['no JSON', ['<h1>\n']],
      ['an array', ['[]'], 'application/json; charset=utf-8'],
    ];
    for (const [name, pieces, type] of wrong) {
      await assert.rejects(rowsOf(answering(pieces, type).stream), Unreachable, name);
    }
    const silent: Fetch = (_, { signal }) => {
      const body = new ReadableStream({
        start: (controller) => signal?.addEventListener('abort', () => controller.error(signal.reason)),
      });
      return Promise.resolve(new Response(body, { headers: { 'Content-Type': 'application/x-ndjson' } }));
    };
    const slow = new Client({ server: 'http://localhost', fetch: silent, timeout: 10 });
    await assert.rejects(rowsOf(slow.allocations.stream()), Unreachable);
  });

  it("streaming the allocations of an unknown network makes the API client throw the service's 404 error", async () => {
    const error = await refusal(rowsOf(client.allocations.stream({ network: 'none' })));
    assert.deepEqual([error.status, error.code], [404, 'network_not_found']);
  });

  it('the API client does not time out while its caller reads a stream slowly, and cancels the stream when the caller stops reading', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const { state, stream } = answering(['{"vm_id":"a"}\n', '{"vm_id":"b"}\n', '{"vm_id":"c"}\n']);
    const seen: (string | null)[] = [];
    for await (const { vm_id } of stream) {
      seen.push(vm_id);
      if (vm_id === 'b') break;
      t.mock.timers.tick(100); // longer than the service may take
    }
    assert.deepEqual(seen, ['a', 'b']);
    assert.equal(state.cancelled, true);
  });
});

it('the client calls fetch as a plain function, as browsers require', async (t) => {
  const send = t.mock.method(globalThis, 'fetch');
  await new Client({ server: server.url }).networks.get('default');
  assert.deepEqual(
    send.mock.calls.map((call) => call.this),
    [undefined],
  );
});
