import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { after, before, describe, it, type TestContext } from 'node:test';
import { connect as connectTls, TLSSocket } from 'node:tls';
import { Client } from '../../../src/client/client.ts';
import { type Certificates, makeCertificates } from '../../support/programs/certificates.ts';
import { runCli } from '../../support/cli.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { NOBODY, Postgres } from '../../support/programs/postgres.ts';
import { startServer } from '../../support/server.ts';
import { copyProgram } from '../../install/copy-program.ts';

/** The superuser of the tests may always log in; everybody else needs a password, the role `secure` TLS too, and `plain` no TLS. */
const ACCESS = [
  'local all all trust',
  'host all,replication postgres all trust',
  'hostssl all secure all scram-sha-256',
  'hostnossl all secure all reject',
  'hostssl all plain all reject',
  'host all cleartext all password',
  'host all hashed all md5',
  'host all all all scram-sha-256',
];

/** Relays connections to PostgreSQL, with TLS on both sides, and records what the clients send. */
async function startTlsProxy(t: TestContext, target: number, { key, cert }: Certificates) {
  let received = '';
  const server = createServer(async (client) => {
    const upstream = connect(target, '127.0.0.1');
    // Both sides begin in plain text, with a request for TLS and its answer.
    upstream.write((await once(client, 'data'))[0]);
    client.write((await once(upstream, 'data'))[0]);

    const front = new TLSSocket(client, { isServer: true, key: readFileSync(key), cert: readFileSync(cert) });
    front.on('data', (data) => (received += data));
    pipeline(front, connectTls({ socket: upstream, rejectUnauthorized: false }), front, () => upstream.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return { port: (server.address() as AddressInfo).port, received: () => received };
}

// About 10 s.
describe('the connection to PostgreSQL', { skip: missingPostgres() }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-login-'));
  let files: Certificates;
  let postgres: Postgres;
  before(async () => {
    files = makeCertificates(folder, { names: 'DNS:localhost' });
    if (process.getuid?.() === 0) for (const path of [folder, files.key]) chownSync(path, NOBODY, NOBODY);
    chmodSync(files.key, 0o600);
    const tls = ['ssl=on', `ssl_cert_file=${files.cert}`, `ssl_key_file=${files.key}`];
    postgres = await Postgres.start({ access: ACCESS, settings: [...tls, 'listen_addresses=127.0.0.1,::1'] });
    for (const role of ['app', 'secure', 'plain', 'cleartext']) {
      await postgres.sql(`SET password_encryption = 'scram-sha-256'; CREATE ROLE ${role} LOGIN PASSWORD 'se:cret'`);
    }
    await postgres.sql("SET password_encryption = 'md5'; CREATE ROLE hashed LOGIN PASSWORD 'se:cret'");
  });
  after(async () => {
    await postgres.stop();
    rmSync(folder, { recursive: true });
  });

  /** @param url with `PORT` for that of the server */
  const status = (url: string, env: Record<string, string> = {}) =>
    runCli(['db', 'status', '--postgres', url.replace('PORT', String(postgres.port))], { env });
  const accepts = async (url: string, env?: Record<string, string>) => {
    const { code, stderr } = await status(url, env);
    assert.equal(code, 0, stderr);
  };
  const refuses = async (url: string, remedy: RegExp, env?: Record<string, string>) => {
    const { code, stderr } = await status(url, env);
    assert.deepEqual([code, remedy.test(stderr)], [75, true], stderr);
  };

  it('the PostgreSQL password comes from the URL, a variable, or the password file', async () => {
    await accepts('postgresql://app:se%3Acret@127.0.0.1:PORT/postgres');
    await accepts('postgresql://app@127.0.0.1:PORT/postgres', { PGPASSWORD: 'se:cret' });
    const file = join(folder, 'pgpass');
    writeFileSync(file, `127.0.0.1:${postgres.port}:*:app:se\\:cret\n`, { mode: 0o600 });
    await accepts('postgresql://app@127.0.0.1:PORT/postgres', { PGPASSFILE: file });
    await refuses('postgresql://app@127.0.0.1:PORT/postgres', /PGPASSWORD/);
    await refuses('postgresql://app:wrong@127.0.0.1:PORT/postgres', /PGPASSWORD/);
    await refuses('postgresql://app:se%3Acret@127.0.0.1:PORT/none', /createdb/);
  });

  it('with an empty postgresql:// URL, ippool takes the connection settings from environment variables such as PGHOST and PGUSER', async () => {
    const login = { PGUSER: 'app', PGPASSWORD: 'se:cret', PGDATABASE: 'postgres' };
    await accepts('postgresql://', { ...login, PGHOST: '127.0.0.1', PGPORT: String(postgres.port) });
  });

  it('ippool reaches PostgreSQL at an IPv6 address and at a Unix socket', async () => {
    await accepts('postgresql://postgres@[::1]:PORT/postgres');
    await accepts(`postgresql://postgres@${encodeURIComponent(postgres.folder)}:PORT/postgres`);
    await accepts(`postgresql://postgres@/postgres?port=PORT&host=${postgres.folder}`);
  });

  it("ippool verifies PostgreSQL's certificate and name, and says how to fix a failure", async () => {
    const url = 'postgresql://secure:se%3Acret@localhost:PORT/postgres';
    const full = `sslmode=verify-full&sslrootcert=${files.ca}`;
    await accepts(`${url}?${full}`);
    await accepts(url, { PGSSLMODE: 'verify-full', PGSSLROOTCERT: files.ca });
    await accepts(`${url}?sslmode=require`);
    await refuses(`${url}?sslmode=verify-full`, /sslrootcert=/);
    const other = url.replace('localhost', '127.0.0.1');
    await refuses(`${other}?${full}`, /host name from the server's certificate/);
    await accepts(`${other}?${full.replace('full', 'ca')}`);
    await refuses(`${url}?sslmode=disable`, /no encryption/);
  });

  it('without sslmode, ippool uses TLS if PostgreSQL has it, as psql does', async (t) => {
    const server = await startServer({ args: ['--postgres', postgres.url, '--postgres-schema', 'tls'] });
    t.after(() => server.kill('SIGKILL'));
    const sessions = "pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE application_name LIKE 'ippool%'";
    assert.deepEqual(await postgres.sql(`SELECT DISTINCT ssl FROM ${sessions}`), [{ ssl: true }]);
    await server.stop();
  });

  it('the modes prefer and allow try the other kind of connection if PostgreSQL refuses the first', async () => {
    const urlOf = (role: string) => `postgresql://${role}:se%3Acret@127.0.0.1:PORT/postgres`;
    await accepts(urlOf('plain'));
    await accepts(urlOf('secure'), { PGSSLMODE: 'prefer' });
    await accepts(`${urlOf('secure')}?sslmode=allow`);
    await refuses(`${urlOf('plain')}?sslmode=require`, /pg_hba/);
    await refuses(urlOf('secure').replace('se%3Acret', 'wrong'), /PGPASSWORD/);
    await refuses(
      `postgresql://postgres@/postgres?port=PORT&host=${postgres.folder}&sslmode=require`,
      /not support SSL/,
    );
  });

  it('with channel_binding=require, ippool logs in only with SCRAM over TLS', async () => {
    const urlOf = (role: string) => `postgresql://${role}:se%3Acret@127.0.0.1:PORT/postgres`;
    await accepts(`${urlOf('app')}?sslmode=require&channel_binding=require`);
    await accepts(`${urlOf('app')}?sslmode=allow&channel_binding=require`);
    await refuses(`${urlOf('app')}?sslmode=disable&channel_binding=require`, /channel binding/);
    await refuses(`${urlOf('plain')}?channel_binding=require`, /pg_hba/);
    for (const role of ['cleartext', 'hashed', 'postgres']) {
      await refuses(`${urlOf(role)}?channel_binding=require`, /channel binding/);
    }

    await refuses(urlOf('cleartext'), /channel binding/, { PGCHANNELBINDING: 'require' });
    await accepts(`${urlOf('cleartext')}?channel_binding=prefer`, { PGCHANNELBINDING: 'require' });
  });

  it('with channel_binding=require, a proxy that ends TLS can neither relay the login nor read the password', async (t) => {
    // Any certificate other than PostgreSQL's own passes sslmode=require.
    const proxy = await startTlsProxy(
      t,
      postgres.port,
      makeCertificates(mkdtempSync(join(folder, 'proxy-')), { names: 'DNS:localhost' }),
    );
    const urlOf = (role: string) => `postgresql://${role}:se%3Acret@127.0.0.1:${proxy.port}/postgres?sslmode=require`;
    await refuses(`${urlOf('app')}&channel_binding=require`, /channel binding/);
    await refuses(`${urlOf('cleartext')}&channel_binding=require`, /channel binding/);
    assert.doesNotMatch(proxy.received(), /se:cret/);

    await accepts(urlOf('app'));
    await accepts(urlOf('cleartext'));
    assert.match(proxy.received(), /se:cret/);
  });

  it('the server exits if it cannot log in to PostgreSQL', async () => {
    const url = `postgresql://secure@127.0.0.1:${postgres.port}/postgres?sslmode=verify-full&sslrootcert=${files.ca}`;
    await assert.rejects(startServer({ args: ['--postgres', url] }), /75[^]*host name from the server's certificate/);
  });

  it('ippool finds the writable PostgreSQL server after an unreachable host and a standby', async (t) => {
    const standby = await postgres.standby();
    t.after(() => standby.stop());
    const url = `postgresql://postgres@127.0.0.1:1,127.0.0.1:${standby.port},[::1]:${postgres.port}/postgres`;
    const server = await startServer({ args: ['--postgres', url, '--node-id', 'a'] });
    t.after(() => server.kill('SIGKILL'));
    assert.ok((await new Client({ server: server.url }).ip.allocate({ vm_id: 'vm1' })).ip);
    await refuses(url.replace(/,\[.*\d\//, '/'), /standby/);
  });

  it('connecting to PostgreSQL needs no optional package', () => {
    const words = [copyProgram(join(folder, 'program')), 'db', 'status', '--postgres', postgres.url];
    assert.match(execFileSync(process.execPath, words, { encoding: 'utf8' }), /version/);
  });

  it('the server connects to DATABASE_URL if --postgres-schema is set, and logs that it uses the variable', async (t) => {
    const env = { DATABASE_URL: postgres.url };
    const server = await startServer({ args: ['--postgres-schema', 'platform', '--node-id', 'a'], env });
    t.after(() => server.kill('SIGKILL'));
    assert.match(server.stderr() + server.stdout(), /DATABASE_URL/);
    const { code, stderr } = await runCli(['db', 'status'], { env });
    assert.equal(code, 2);
    assert.match(stderr, /--postgres-schema/);
  });
});
