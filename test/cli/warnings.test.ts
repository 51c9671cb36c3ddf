import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ippool, startService } from './in-process.ts';

const STALE = '110 - "Response is Stale"';

/** A service with two empty networks, whose every response has these headers. */
async function start(t: TestContext, warning: string | string[]) {
  const server = createServer((request, response) => {
    const networks = ['a', 'b'].map((id) => ({ id, cidr: '10.0.0.0/24' }));
    response.setHeader('Warning', warning);
    response.end(JSON.stringify(request.url === '/api/v1/networks' ? networks : []));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return (...args: string[]) => ippool(args, { env: { IPPOOL_SERVER: url } });
}

describe('a warning of the service', () => {
  it('a warning from the service is printed once on stderr', async (t) => {
    const cli = await start(t, [STALE, '299 - "A \\"quoted\\" name, ignored"']);
    const { code, stdout, stderr } = await cli('reservation', 'list'); // three requests
    assert.deepEqual([code, stdout], [0, 'No reservations found.\n']);
    assert.equal(stderr, 'Warning: Response is Stale\nWarning: A "quoted" name, ignored\n');
  });

  it('with --json, the CLI prints a warning as JSON on stderr, and only the result on stdout', async (t) => {
    const cli = await start(t, STALE);
    const { code, stdout, stderr } = await cli('reservation', 'list', '--json');
    assert.deepEqual([code, stdout, stderr], [0, '[]\n', '{"warning":"Response is Stale"}\n']);
  });

  it("the CLI omits the service's warning about stale data if the service answered with an error instead of data", async (t) => {
    const server = createServer((request, response) => {
      const isHealth = request.url === '/api/v1/health';
      const refusal = { error: 'No quorum', code: 'store_unavailable', status: 503 };
      response.writeHead(isHealth ? 200 : 503, { Warning: [STALE, '299 - "Other"'] });
      response.end(JSON.stringify(isHealth ? { status: 'degraded' } : refusal));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const { code, stderr } = await ippool(['status', '--server', url]);
    assert.deepEqual([code, stderr.match(/^Warning.*/gm)], [75, ['Warning: Other']]);
  });

  it('the CLI prints warnings even when it works directly on a data folder (--db) instead of calling a server', async (t) => {
    const db = await mkdtemp(join(tmpdir(), 'ippool-warnings-'));
    t.after(() => rm(db, { recursive: true }));
    const { code, stderr } = await ippool(['network', 'add', '169.254.0.0/16', '--db', db]);
    assert.equal(code, 0);
    assert.match(stderr, /^Warning: 169\.254\.0\.0\/16 overlaps [^\n]+\n$/);
  });
});

describe('IPPOOL_URL, which only the hook scripts read', () => {
  it('the CLI warns that it ignores IPPOOL_URL if that URL differs from the default server and neither --server nor IPPOOL_SERVER is set', async (t) => {
    const service = await startService();
    t.after(() => service.stop());
    const { url } = service;
    const env = { IPPOOL_PORT: new URL(url).port, IPPOOL_URL: `${url}/other` };
    const { code, stdout, stderr } = await ippool(['list', '-o', 'name'], { env });
    assert.deepEqual([code, stdout], [0, '']);
    assert.equal(
      stderr,
      `Warning: This command ignores IPPOOL_URL, and uses ${url}: set IPPOOL_SERVER to choose the service\n`,
    );

    assert.equal((await ippool(['list', '--json', '--server', url], { env })).stderr, '');
    for (const more of [{ IPPOOL_SERVER: url }, { IPPOOL_URL: `${url}/` }]) {
      assert.equal((await ippool(['list', '--json'], { env: { ...env, ...more } })).stderr, '');
    }
  });
});
