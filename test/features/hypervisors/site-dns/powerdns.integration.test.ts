// The real program updates a real PowerDNS.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { withLibrariesOf } from '../dnsmasq/host.ts';
import { pageText } from '../../../support/page.ts';
import { cached } from '../../../support/programs/cache.ts';
import { quoted } from '../../../support/programs/machine.ts';
import { missingProgram } from '../../../support/programs/tools.ts';
import { eventually } from '../../../support/until.ts';
import { marked, missingSite, Site } from './site.ts';

const ZONE = 'vm.test';

/** Starts PowerDNS with the settings and commands of the guide, and ippool with its key. */
async function start(t: TestContext) {
  const site = await Site.make(t);
  const { host } = site;
  const root = cached('powerdns');
  const blocks = /^## PowerDNS\n[^]*?```ini\n([^]*?)```[^]*?```shell\n([^]*?)```/m;
  const [, settings = '', commands = ''] = blocks.exec(pageText('docs/guides/site-dns.md')) ?? [];
  const own = [
    'launch=gsqlite3',
    `gsqlite3-database=${site.path('pdns.db')}`,
    'gsqlite3-dnssec=yes',
    'local-address=127.0.0.1',
  ];
  const isolated = [
    'socket-dir=/run',
    'security-poll-suffix=',
    `module-dir=${root}/usr/lib/${(await host.run('uname -m')).trim()}-linux-gnu/pdns`,
  ];
  writeFileSync(site.path('pdns.conf'), [...own, ...isolated, settings].join('\n'));
  for (const path of ['sbin/pdns_server', 'bin/pdnsutil']) {
    const program = `${quoted(join(root, 'usr', path))} --config-dir=${quoted(site.path('.'))}`;
    host.install(String(path.split('/')[1]), `${withLibrariesOf(root)} ${program}`);
  }
  const sql = (text: string) =>
    host.run(`python3 -c 'import sqlite3, sys; sqlite3.connect("pdns.db").executescript(sys.argv[1])' ${text}`);
  await sql(`"$(cat ${quoted(join(root, 'usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql'))})"`);
  await host.run(`pdnsutil create-zone ${ZONE} ns.site.test\n${commands}`);
  await host.machine.start('pdns_server', 'pdns.log');
  await host.machine.until("grep 'ready to distribute questions' pdns.log");
  return { site, sql: (text: string) => sql(quoted(text)) };
}

describe('updates of PowerDNS', { skip: missingSite() || missingProgram(() => cached('powerdns')) }, () => {
  it("in PowerDNS, a name that was one VM's alias points to another VM once that VM takes it as its host name", async (t) => {
    const { site } = await start(t);
    await site.serve(ZONE);
    await site.call('PATCH /networks/default', { domain: ZONE });
    await site.allocate('a', '', { aliases: ['www'] });
    await site.expect(ZONE, marked('www', 'A', '10.88.0.2'));
    await site.allocate('b', 'www');
    await site.expect(ZONE, marked('www', 'A', '10.88.0.3'));
  });

  it('if PowerDNS always rejects one name with NXRRSET, ippool reports it, publishes the other names, and retries it later', async (t) => {
    const { site, sql } = await start(t);
    // PowerDNS splits a long text for a transfer, but compares a prerequisite with the text as it is stored.
    await sql(`INSERT INTO records (domain_id, name, type, content, ttl, auth)
      SELECT id, 'mail.${ZONE}', 'TXT', '"${'k'.repeat(300)}"', 60, 1 FROM domains`);
    await site.serve(ZONE);
    await site.call('PATCH /networks/default', { domain: ZONE });
    for (const name of ['mail', 'web']) await site.allocate(name, name);
    const problems = async () => (await site.status()).zones.flatMap((zone) => zone.problems).join();
    await eventually(async () => assert.match(await problems(), /^[^,]*mail\.vm\.test \(NXRRSET\)/));
    assert.match(site.read('8080.log'), /mail\.vm\.test \(NXRRSET\)/);
    const foreign = `mail TXT "${'k'.repeat(255)}" "${'k'.repeat(45)}"`;
    await site.expect(ZONE, foreign, marked('web', 'A', '10.88.0.3'));

    await sql(`UPDATE records SET content = '${foreign.slice('mail TXT '.length)}' WHERE name = 'mail.${ZONE}'`);
    await site.call('DELETE /vms/web');
    await site.expect(ZONE, foreign, marked('mail', 'A', '10.88.0.2'));
    await eventually(async () => assert.equal(await problems(), ''));
  });
});
