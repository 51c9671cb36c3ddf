import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { ippool, startService } from './in-process.ts';

it('the command "ippool recommendation" lists and dismisses suggested changes, and carries one out only with --apply', async (t) => {
  const server = await startService();
  t.after(() => server.stop());
  const client = new Client({ server: server.url });
  const run = (...args: string[]) => ippool(['recommendation', ...args, '--server', server.url]);
  const full = async (cidr: string) => {
    const { id } = await client.networks.add({ cidr });
    await client.allocations.create({ network: id, count: 13 });
    return id;
  };
  const grown = await full('10.1.0.0/28');
  const kept = await full('10.2.0.0/28');
  assert.equal((await run('dismiss', `resize:${kept}`, '--reason', 'two\nlines')).code, 2);
  assert.equal((await run('dismiss', `resize:${kept}`, '--reason', 'moves next month')).code, 0);
  assert.equal((await run('list', '-o', 'name')).stdout, `resize:${grown}\n`);
  assert.match((await run('plan', `resize:${grown}`)).stdout, /^Nothing was changed/);
  assert.equal((await client.networks.get(grown)).cidr, '10.1.0.0/28');
  assert.equal((await run('plan', `resize:${grown}`, '--apply')).code, 0);
  assert.equal((await client.networks.get(grown)).cidr, '10.1.0.0/27');
});
