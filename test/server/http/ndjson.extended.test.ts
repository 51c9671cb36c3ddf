import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MemoryStore } from '../../../src/core/store/memory.ts';
import { assertError } from '../../support/error-response.ts';
import { sendRaw } from '../../support/raw.ts';
import { call } from '../../support/requests.ts';
import { type TypedResponse, startSite, V1 } from '../../support/site.ts';
import { serve } from './serve-handler.ts';

const LINES = 'application/x-ndjson';

/** Three networks with current and past allocations, reservations, and a VM with several allocations. */
async function start() {
  const site = await startSite({ cidr: '172.16.0.0/24', store: new MemoryStore() });
  await site.add('fd00:1::/64', { name: 'six' });
  await site.add('10.1.0.0/24', { name: 'ten' });
  for (let n = 0; n < 9; n++) {
    await site.give({
      network: ['default', 'six', 'ten'][n % 3],
      vm_id: `vm-${n}`,
      hostname: 'web',
      description: 'Tüte "zwei"',
    });
  }
  await site.give({ network: 'ten', vm_id: 'range', count: 4 });
  for (const vm of ['vm-0', 'vm-3', 'vm-6']) {
    await site.remove(`/ip/release/${vm}`).expect(200);
    await site.give({ network: 'default', vm_id: 'vm-0', nic: vm, ip: '172.16.0.99', ttl: 60 });
    await site.remove('/ip/release-by-ip/172.16.0.99').expect(200);
  }
  for (const range of ['10.1.0.200', '10.1.0.210-10.1.0.220', '10.1.0.240/30']) {
    const answer = await site.post('/networks/ten/reservations', { range, reason: 'tests' });
    assert.equal(answer.status, 201, answer.text);
  }
  const lines = async (path: string, accept = LINES) => {
    const answer = await site.api
      .get(V1 + path)
      .set('Accept', accept)
      .buffer();
    assert.equal(answer.status, 200, answer.text);
    assert.equal(answer.get('Content-Type'), `${LINES}; charset=utf-8`);
    assert.match(answer.text, /^(.+\n)*$/);
    return answer.text
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line) as object);
  };
  /** The entries of all pages. */
  const paged = async (path: string, limit: number) => {
    const found: object[] = [];
    for (let next: string | undefined = `${path}${path.includes('?') ? '&' : '?'}limit=${limit}`; next !== undefined;) {
      const answer: TypedResponse<object[]> = await site.get<object[]>(next);
      assert.equal(answer.status, 200, answer.text);
      found.push(...answer.body);
      next = /^<\/api\/v1([^>]+)>/.exec(answer.get('Link') ?? '')?.[1];
    }
    return found;
  };
  return { ...site, lines, paged };
}

let started: ReturnType<typeof start> | undefined;
/** One site for all tests that only read. */
const shared = () => (started ??= start());

describe('a list as application/x-ndjson', () => {
  const paged: readonly [path: string, rows: number][] = [
    ['/ip/allocations', 0],
    ['/ip/allocations?network=six', 3],
    ['/allocations', 7],
    ['/allocations?network=ten', 4],
    ['/allocations?vm_id_prefix=vm&cidr=10.0.0.0/8', 3],
    ['/allocations?vm_id=nobody', 0],
    ['/allocations?all=true', 13],
    ['/allocations?status=released&vm_id=vm-0', 4],
    ['/audit?details=object', 24],
    ['/audit?details=object&action=ip_released', 6],
  ];
  for (const [path, rows] of paged) {
    it(`the NDJSON form of ${path} holds the entries of all pages, in order`, async () => {
      const site = await shared();
      const lines = await site.lines(path);
      assert.equal(lines.length, rows);
      for (const limit of [1, 2, 7]) assert.deepEqual(await site.paged(path, limit), lines, `pages of ${limit}`);
    });
  }

  for (const path of ['/networks', '/networks/ten/reservations', '/history?ip=172.16.0.99', '/history?vm_id=vm-0']) {
    it(`the NDJSON form of ${path} holds the same entries as the JSON array`, async () => {
      const site = await shared();
      const lines = await site.lines(path);
      assert.ok(lines.length >= 3);
      assert.deepEqual((await site.get<object[]>(path)).body, lines);
    });
  }

  it('a list streamed as NDJSON starts after ?cursor=, and ?limit= caps the total number of rows', async () => {
    const site = await shared();
    for (const path of ['/allocations?all=true', '/audit', '/history?ip=172.16.0.99']) {
      const all = await site.lines(path);
      const and = path.includes('?') ? '&' : '?';
      for (const limit of [1, 2, all.length, 20_000, 999_999_999]) {
        assert.deepEqual(await site.lines(`${path}${and}limit=${limit}`), all.slice(0, limit));
      }
    }
    const link = (await site.get('/allocations?all=true&limit=9')).get('Link') ?? '';
    const cursor = /cursor=\w+/.exec(link)?.[0] ?? assert.fail(link);
    const all = await site.lines('/allocations?all=true');
    assert.deepEqual(await site.lines(`/allocations?all=true&${cursor}`), all.slice(9));
  });

  it('an NDJSON list has no default limit', async () => {
    const site = await start();
    for (let n = 0; n < 120; n++) await site.give({ network: 'six' });
    assert.equal((await site.get<object[]>('/audit')).body.length, 100);
    assert.equal((await site.lines('/audit')).length, 144);
  });

  const accepts: readonly [accept: string, lines: boolean][] = [
    [LINES, true],
    [`${LINES};q=0.9, application/json;q=0.8`, true],
    [`${LINES}, */*;q=0.1`, true],
    ['Application/X-NDJSON', true],
    [`${LINES};q=0.8, application/json;q=0.9`, false],
    [`${LINES}, application/json`, true],
    [`application/json, ${LINES}`, false],
    [`${LINES};q=0`, false],
    ['*/*', false],
    ['application/*', false],
    ['text/html', false],
  ];
  for (const [accept, isLines] of accepts) {
    it(`Accept: ${accept} ${isLines ? 'selects' : 'does not select'} NDJSON`, async () => {
      const { api } = await shared();
      for (const path of ['/networks', '/allocations?limit=2', '/allocations', '/audit']) {
        const answer = await api
          .get(V1 + path)
          .set('Accept', accept)
          .buffer();
        assert.equal(answer.get('Content-Type'), `${isLines ? LINES : 'application/json'}; charset=utf-8`, path);
        assert.equal(answer.get('Vary'), 'Accept', path);
      }
    });
  }

  it('a list requested as NDJSON returns the usual JSON error for an unknown network or an invalid parameter', async () => {
    const { api } = await shared();
    const ask = (path: string) => api.get(V1 + path).set('Accept', LINES);
    assertError(await ask('/allocations?network=nowhere'), 404, 'network_not_found');
    assertError(await ask('/allocations?status=released&network=nowhere'), 404, 'network_not_found');
    assertError(await ask('/allocations?limit=0'), 400, 'invalid_request', 'limit');
    assertError(await ask('/audit?cursor=x'), 400, 'invalid_request', 'cursor');
    assertError(await ask('/history?ip=x'), 400, 'invalid_address', 'ip');
  });

  it('HEAD of an NDJSON list returns only headers', async () => {
    const { api } = await shared();
    const answer = await api.head(`${V1}/allocations`).set('Accept', LINES).expect(200);
    assert.equal(answer.get('Content-Type'), `${LINES}; charset=utf-8`);
  });

  it('an HTTP/1.0 client that asks for NDJSON gets a JSON array, because HTTP/1.0 cannot signal a truncated stream', async (t) => {
    const { url } = await serve(t, (await shared()).handler);
    const ask = call('GET', `${V1}/networks`, `Accept: ${LINES}\r\n`);
    const { headers, body } = await sendRaw(url, ask.replace('HTTP/1.1', 'HTTP/1.0'));
    assert.equal(headers.get('content-type'), 'application/json; charset=utf-8');
    assert.equal((JSON.parse(body) as object[]).length, 3);
    assert.equal((await sendRaw(url, ask)).headers.get('content-type'), `${LINES}; charset=utf-8`);
  });
});
