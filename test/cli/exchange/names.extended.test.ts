import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startSite } from './site.ts';

describe('aliases and PTR names', () => {
  it('aliases and PTR names survive an export and an import, and can be removed', async (t) => {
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

  it("a row's address is imported even if its aliases or PTR name are invalid", async (t) => {
    const site = await startSite(t);
    const rows = ['IP Address,DNS Name,CNAMEs,PTR', '10.6.0.5,a,www shop,yes', '10.6.0.6,b,*.b,mx.example.org'];
    assert.match(await site.import(rows.join('\n')), /line 2: without ptr[^]*line 3: without aliases/);
    assert.deepEqual(await site.held('aliases', 'ptr'), ['10.6.0.5 www,shop', '10.6.0.6 mx.example.org']);
  });

  it('import --strict skips invalid values in the "aliases" and "ptr" columns with a warning, and still imports the row', async (t) => {
    const site = await startSite(t);
    const output = await site.import('ip,hostname,ptr,aliases\n10.6.0.5,a,yes,old_db db', '--strict');
    assert.match(output, /without aliases "old_db"[^]*without ptr "yes"/);
    await site.import('ip,hostname,aliasses,ptrs\n10.6.0.6,b,x,y');
    assert.equal((await site.run('allocate', '--from', site.write('vm_id,ptr\nc,yes'))).code, 0);
    assert.deepEqual(await site.held('aliases', 'ptr'), ['10.6.0.2', '10.6.0.5 db', '10.6.0.6']);
  });

  it('import turns the additional names in a hosts file line or a dnsmasq host-record into DNS aliases', async (t) => {
    const site = await startSite(t);
    assert.match(await site.import('10.6.0.5 a www old_db\n10.6.0.6 b 255.255.255.0 in rack'), /"old_db"[^]*in rack"/);
    await site.import('host-record=c,shop,10.6.0.7,300');
    assert.deepEqual(await site.held('aliases'), ['10.6.0.5 www', '10.6.0.6', '10.6.0.7 shop']);
  });

  it('a hosts file that was imported without aliases can be imported again with them', async (t) => {
    const site = await startSite(t);
    await site.import('10.6.0.5 a');
    await site.import('10.6.0.5 a www', '--strict');
    assert.deepEqual(await site.held('hostname'), ['10.6.0.5 a']);
  });
});

describe('a column with the name of a newer setting of networks, or a similar name', () => {
  it('import skips an invalid network setting, such as a bad boot_server, with a warning instead of failing', async (t) => {
    const site = await startSite(t);
    const output = await site.import('kind,cidr,ntp_server,boot_server\nnetwork,10.77.0.0/24,10.0.0.1,tftp.test');
    assert.match(output, /ntp_server/);
    assert.match(output, /line 2: without boot_server/);
  });
});
