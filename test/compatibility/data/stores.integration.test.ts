import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { ippool } from '../../cli/in-process.ts';
import { Site } from '../../features/cluster/etcd/site.ts';
import { etcdBinary, missingEtcd } from '../../support/programs/etcd-binary.ts';
import { freePorts } from '../../support/programs/etcd.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { Postgres } from '../../support/programs/postgres.ts';
import { ramdir } from '../../support/ramdir.ts';
import { IS_FULL_SIZE } from '../../support/size.ts';
import { assertSameAnswers, assertSameAnswersAfterRestore, assertSameAnswersInProcess } from './answers.ts';
import { etcdKeysOf, FOLDER, LEGACY, placeNode, putKeys, recordedOf, releases, unpack, unzipped } from './fixtures.ts';

/** These releases wrote the same formats, fields, and tables as 1.2.0. The quick size opens only their data folders. */
const LIKE_1_2_0 = /^fixture-v(?:0\.[5-8]|1\.[01])\.0-/;

function folder(t: TestContext): string {
  const dir = mkdtempSync(join(ramdir(), 'ippool-release-'));
  t.after(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

async function succeeds(...args: string[]): Promise<void> {
  const { code, stderr } = await ippool(args, { env: { PATH: process.env.PATH ?? '' } });
  assert.equal(code, 0, stderr);
}

describe('the data of an earlier release opens with the same answers', { skip: missingEtcd() }, () => {
  let site: Site;
  let postgres: Postgres | undefined;
  let databases = 0;
  before(async () => {
    site = await Site.start();
  });
  after(() => Promise.all([site.stop(), postgres?.stop()]));

  /** Creates an empty database in the server that all tests share. */
  async function emptyDatabase() {
    const server = (postgres ??= await Postgres.start());
    const name = `release_${++databases}`;
    await server.sql(`CREATE DATABASE ${name}`);
    const url = new URL(name, server.url).href;
    return { url, sql: (text: string) => server.sql(text, url) };
  }

  async function filledEtcd(release: string) {
    const [url = ''] = site.etcd.endpoints;
    const prefix = site.prefix();
    await putKeys(site.gateway, prefix, etcdKeysOf(release));
    return { url, prefix };
  }

  for (const release of releases()) {
    const has = (file: string) => existsSync(join(FOLDER, release, file));

    it(`a data folder of release ${release} gives the same API responses as it did in that release`, async (t) => {
      const dir = folder(t);
      unpack(release, 'folder.tar.gz', dir);
      await assertSameAnswersInProcess(recordedOf(release, 'folder'), { data: dir });
    });

    if (!IS_FULL_SIZE && LIKE_1_2_0.test(release)) continue;

    if (has('etcd.json.gz')) {
      it(`with etcd data written by release ${release}, the current server gives the same API responses as that release did`, async () => {
        const { url, prefix } = await filledEtcd(release);
        await assertSameAnswers(recordedOf(release, 'etcd'), ['--etcd', url, '--etcd-prefix', prefix]);
      });
    }

    it(`a cluster node's folder of release ${release}, and its backup, give the same API responses as they did in that release`, async (t) => {
      const dir = folder(t);
      const other = folder(t);
      const [port = 0] = await freePorts(1);
      unpack(release, 'node.tar.gz', dir);
      await succeeds('backup', join(other, 'backup.gz'), '--node-data', dir, '--etcd-binary', etcdBinary());
      await assertSameAnswers(recordedOf(release, 'node'), placeNode(dir, port));
      await succeeds('restore', join(other, 'backup.gz'), '--db', join(other, 'data'));
      await assertSameAnswersAfterRestore(recordedOf(release, 'node'), join(other, 'data'));
    });

    if (has('backup.gz')) {
      it(`a backup of release ${release} gives the same API responses as it did in that release`, async (t) => {
        const dir = join(folder(t), 'data');
        await succeeds('restore', join(FOLDER, release, 'backup.gz'), '--db', dir);
        await assertSameAnswersAfterRestore(recordedOf(release, 'folder'), dir);
      });
    }

    if (has('postgres.sql.gz')) {
      it(
        `PostgreSQL data of release ${release} gives the same API responses as it did in that release`,
        { skip: missingPostgres() },
        async () => {
          const database = await emptyDatabase();
          // Without the commands for psql, and the names of multiranges, which PostgreSQL 13 lacks.
          await database.sql(
            unzipped(release, 'postgres.sql.gz').replaceAll(/^\\.*|,\s+multirange_type_name = [\w.]+/gm, ''),
          );
          await assertSameAnswersInProcess(recordedOf(release, 'postgres'), { postgres: database.url });
        },
      );
    }
  }

  describe('migrate --from-etcd copies the legacy layout with its history, and leaves it as it is', () => {
    async function migrate(...target: string[]): Promise<void> {
      const { url, prefix } = await filledEtcd(LEGACY);
      const { entries } = await site.gateway.range(prefix);
      await succeeds('migrate', '--from-etcd', url, '--etcd-prefix', prefix, ...target);
      assert.deepEqual((await site.gateway.range(prefix)).entries, entries);
    }

    it('"migrate --from-etcd" copies data and history from an earlier release\'s etcd key layout to a data folder, and leaves etcd unchanged', async (t) => {
      const dir = join(folder(t), 'data');
      await migrate('--to', dir);
      await assertSameAnswersInProcess(recordedOf(LEGACY, 'etcd'), { data: dir });
    });

    it(
      '"migrate --from-etcd" copies data from an earlier release\'s etcd key layout to PostgreSQL',
      { skip: missingPostgres() },
      async () => {
        const database = await emptyDatabase();
        await migrate('--to-postgres', database.url);
        await assertSameAnswersInProcess(recordedOf(LEGACY, 'etcd'), { postgres: database.url });
      },
    );
  });
});
