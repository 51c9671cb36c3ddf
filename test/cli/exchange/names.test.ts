import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from './site.ts';

describe('aliases and PTR names', () => {
  it('survive an export and an import, and can be removed', async (t) => {
    const source = await startSite(t);
    const { stdout } = await source.run('allocate', '--vm', 'a', '--aliases', 'www,4711', '--ptr', 'mx.example.org.');
    assert.match(stdout, /Aliases: +www, 4711\n +PTR: +mx\.example\.org\./);
    for (const format of ['csv', 'json']) {
      const site = await startSite(t);
      await site.import((await source.run('export', '--format', format)).stdout);
      assert.deepEqual(await site.held('aliases', 'ptr'), ['10.6.0.2 www,4711 mx.example.org.']);
    }
    await source.run('allocation', 'edit', '10.6.0.2', '--aliases', 'none', '--ptr', 'none');
    assert.deepEqual(await source.held('aliases', 'ptr'), ['10.6.0.2']);
  });

  it('do not cost a row of a sheet its address if they are invalid', async (t) => {
    const site = await startSite(t);
    const rows = ['IP Address,DNS Name,CNAMEs,PTR', '10.6.0.5,a,www shop,yes', '10.6.0.6,b,*.b,mx.example.org'];
    assert.match(await site.import(rows.join('\n')), /line 2: without ptr[^]*line 3: without aliases/);
    assert.deepEqual(await site.held('aliases', 'ptr'), ['10.6.0.5 www,shop', '10.6.0.6 mx.example.org']);
  });
});
