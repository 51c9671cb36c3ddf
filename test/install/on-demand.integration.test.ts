// The other tests of these features run the sources, so they would not notice a package that breaks when it is bundled.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { describe, it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { Client } from '../../src/client/client.ts';
import { missingRedis, RedisServer } from '../support/programs/redis.ts';
import { MAIN, type Server, startServer } from '../support/server.ts';
import { eventually } from '../support/until.ts';
import { SOURCE } from './checkout.ts';

async function serve(t: TestContext, ...args: string[]): Promise<Server> {
  const server = await startServer({
    args: ['--memory', '--network', '10.0.1.0/24', '--log-format', 'text', ...args],
    urlIn: (log) => /INFO.*ready on (http:\/\/[\d.:]+\d)\D/.exec(log)?.[1],
  });
  t.after(() => server.stop());
  return server;
}

async function ippool({ url }: Server, ...args: string[]): Promise<string> {
  const options = { cwd: SOURCE, env: {} };
  return (await promisify(execFile)(process.execPath, [MAIN, ...args, '--server', url], options)).stdout;
}

describe('the packages that dist/ loads on demand', () => {
  it('the compiled ippool finds the packages that it loads on demand for text logs, workbooks, YAML, CSV, and metrics', async (t) => {
    const server = await serve(t);
    await ippool(server, 'import', 'test/importer/formats/fixtures/site/06-rvtools.xlsx');
    assert.match(await ippool(server, 'list', '--output', 'csv'), /10\.0\.1\.50,.*alder/);
    assert.match(await ippool(server, 'plan', 'config/plans/ipv6.yaml'), /::\/\d+/);
    assert.match(await (await fetch(`${server.url}/metrics`)).text(), /^# TYPE ippool_/m);
  });

  it('the Redis client is loaded on demand, and counts requests in Redis', { skip: missingRedis() }, async (t) => {
    const redis = await RedisServer.start();
    const reader = new Redis(redis.url);
    t.after(async () => {
      reader.disconnect();
      await redis.stop();
    });
    const { url } = await serve(t, '--limits', 'shared', '--redis', redis.url);
    const client = new Client({ server: url });
    // A server counts in its own memory until it has connected.
    await eventually(async () => {
      await client.ip.allocate({ vm_id: 'vm-1' });
      assert.match((await reader.keys('*')).join(), /ippool:limit:allocate/);
    });
  });
});
