import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { ippool, startService } from './in-process.ts';

describe('ippool provider', () => {
  it('ippool provider adds, tests, syncs, lists, and removes a provider', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-provider-'));
    const server = await startService({ data: folder });
    t.after(async () => {
      await server.stop();
      rmSync(folder, { recursive: true });
    });
    const output = async (words: string, expected = 0): Promise<string> => {
      const { code, stdout, stderr } = await ippool(words.split(' '), { env: { IPPOOL_SERVER: server.url } });
      assert.equal(code, expected, `${words}: ${stderr}`);
      return stdout + stderr;
    };

    assert.match(await output('provider types'), /^fake\n {2}accounts +how many/m);
    assert.match(await output('provider add lab --type fake --set subnets=1,2', 2), /settings\.subnets is "1,2"/);
    assert.match(await output('provider add lab --type fake --set subnets=2 --set regions=2 --every 0'), /on request/);
    assert.match(await output('provider set lab --set accounts=1'), /on request\n.*subnets=2, regions=2/);
    assert.doesNotMatch(await output('provider set lab --set accounts- --json'), /"accounts": ?"1"/);
    assert.match(await output('provider test lab'), /a reader of a fake site/);
    assert.match(await output('provider sync lab'), /^Sync 1 of lab \(succeeded\):\n.* 4 of 4\n.* 6 new\n$/);
    assert.match(await output('provider list'), /lab +fake +1 +6 +succeeded/);
    assert.match(await output('provider syncs lab'), /1 +\S+ +succeeded +4\/4 +6 new/);
    assert.match(
      await output('resource list 10.1.8.32 --kind subnet'),
      /^.*\nsubnet +subnet-1-2-2 .* 10\.1\.8\.32\/27 +active.*\n$/,
    );
    const metrics = await (await fetch(`${server.url}/metrics`)).text();
    assert.match(metrics, /^ippool_provider_calls_total\{provider="lab",operation="ListSubnets",outcome="ok"\} 2$/m);
    assert.match(metrics, /^ippool_provider_lag_seconds\{provider="lab"\} \d/m);
    assert.match(await output('provider freeze --reason incident'), /\(all\) .* incident/);
    assert.match(await output('provider unfreeze lab', 1), /All providers are frozen/);
    assert.equal(await output('provider unfreeze'), 'No provider is frozen.\n');
    await output('provider limits lab --quiet-hours 22:00-06:00 --time-zone Europe/Berlin');
    assert.match(await output('provider limits lab --per-hour 5'), /per hour: +5\n.*\n.*22:00-06:00 Europe\/Berlin/);
    await output('provider cancel lab');
    await output('provider remove lab');
    assert.equal(await output('resource list'), 'No resources found.\n');
  });
});
