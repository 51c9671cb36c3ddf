import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Client } from '../../src/client/client.ts';
import { runCli } from '../support/cli.ts';
import { type ComposeService, readCompose, runFirstRequest } from '../support/compose-file.ts';
import { missingPostgres } from '../support/programs/postgres-programs.ts';
import { Postgres } from '../support/programs/postgres.ts';
import { startServer } from '../support/server.ts';
import { missingTools } from '../support/programs/tools.ts';

const FILE = fileURLToPath(new URL('../../config/compose.postgres.yaml', import.meta.url));
const NODES = ['ippool-1', 'ippool-2', 'ippool-3'];
const PASSWORDS = { OWNER_PASSWORD: 'of-owner', SERVE_PASSWORD: 'of-nodes' };
const missing = missingTools({ 'docker-compose': 'docker-compose' }) || missingPostgres();

// About 10 s.
describe('config/compose.postgres.yaml', { skip: missing }, () => {
  let services: Readonly<Record<string, ComposeService>>;
  before(async () => {
    services = await readCompose(FILE, { ...PASSWORDS, IPPOOL_PORT: '9000' });
  });

  it('compose.postgres.yaml requires passwords, and publishes ports on this host only', async () => {
    await assert.rejects(readCompose(FILE, { OWNER_PASSWORD: 'x' }), /SERVE_PASSWORD/);
    for (const [index, name] of NODES.entries())
      assert.deepEqual(services[name]?.ports, [`127.0.0.1:${8081 + index}:8080/tcp`]);
    assert.deepEqual(services.nginx?.ports, ['127.0.0.1:9000:8080/tcp']);
    assert.equal(services.postgres?.ports, undefined);
  });

  it('compose.postgres.yaml builds the image once, in the first service that needs it', () => {
    assert.deepEqual(
      Object.keys(services).filter((name) => services[name]?.build),
      ['tables'],
    );
    for (const name of NODES) assert.equal(services[name]?.image, services.tables?.image);
  });

  it('compose.postgres.yaml starts the database, then creates the tables, and then starts the nodes', () => {
    const [healthy, done] = [{ condition: 'service_healthy' }, { condition: 'service_completed_successfully' }];
    for (const name of NODES) assert.deepEqual(services[name]?.depends_on, { postgres: healthy, tables: done });
    assert.deepEqual(services.tables?.depends_on, { postgres: healthy });
  });

  it('the nodes in compose.postgres.yaml have nginx as their only trusted proxy', () => {
    const address = services.nginx?.networks?.default?.ipv4_address;
    assert.ok(address);
    for (const name of NODES) assert.equal(services[name]?.environment?.IPPOOL_TRUSTED_PROXY, address);
  });

  it('the example request in compose.postgres.yaml allocates an address', async () => {
    assert.equal(await runFirstRequest(FILE), '172.16.0.2');
  });

  it('compose.postgres.yaml runs the nodes with a role that cannot change tables', async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-compose-'));
    const postgres = await Postgres.start({
      access: ['host all postgres all trust', 'host all all all scram-sha-256'],
    });
    const servers: Awaited<ReturnType<typeof startServer>>[] = [];
    t.after(async () => {
      await Promise.all(servers.map((server) => server.kill('SIGKILL')));
      await postgres.stop();
      rmSync(folder, { recursive: true });
    });
    /** What the image does at its first start: see https://hub.docker.com/_/postgres. */
    const { environment: { POSTGRES_USER, POSTGRES_PASSWORD, POSTGRES_DB, ...env } = {}, command = [] } =
      services.postgres ?? {};
    await postgres.sql(`CREATE ROLE ${POSTGRES_USER} SUPERUSER LOGIN PASSWORD '${POSTGRES_PASSWORD}'`);
    await postgres.sql(`CREATE DATABASE ${POSTGRES_DB} OWNER ${POSTGRES_USER}`);
    const [shell = '', flag = '', script = ''] = command;
    const here = script.replace('/docker-entrypoint-initdb.d', folder).replace('exec docker-entrypoint.sh', 'echo');
    execFileSync(shell, [flag, here.replaceAll('$$', '$')], { env });
    await postgres.sql(readFileSync(join(folder, 'ippool.sql'), 'utf8'));

    const local = (text: string) => text.replace('@postgres/', `@127.0.0.1:${postgres.port}/`);
    const { command: words = [], environment: owner = {} } = services.tables ?? {};
    const made = await runCli(words.map(local), { env: owner });
    assert.equal(made.code, 0, made.stderr);
    for (const name of NODES) {
      const { IPPOOL_POSTGRES = '', ...variables } = services[name]?.environment ?? {};
      servers.push(await startServer({ env: { ...variables, IPPOOL_POSTGRES: local(IPPOOL_POSTGRES) } }));
    }
    const addresses = await Promise.all(
      servers.map(async ({ url }) => (await new Client({ server: url }).ip.allocate({ vm_id: 'vm-1' })).ip),
    );
    assert.deepEqual(new Set(addresses).size, 1);
    const login = local(`postgresql://ippool:${PASSWORDS.SERVE_PASSWORD}@postgres/ippool`);
    await assert.rejects(postgres.sql('DELETE FROM ippool.allocation', login), { code: '42501' });
  });
});
