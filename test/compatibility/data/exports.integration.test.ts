import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ippool, startService } from '../../cli/in-process.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { type Etcd, startEtcd } from '../../support/programs/etcd.ts';
import { ramdir } from '../../support/ramdir.ts';
import { FOLDER, recordedOf, releases, withClockAt } from './fixtures.ts';
import { call } from './scenario.ts';

const FIELDS = ['ip', 'end_ip', 'vm_id', 'nic', 'hostname', 'mac', 'description', 'tags', 'expires_at'];

function linesOf(allocations: unknown): string[] {
  return (allocations as Record<string, unknown>[])
    .map((row) => JSON.stringify(FIELDS.map((name) => row[name])))
    .sort();
}

async function succeeds(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await ippool(args);
  assert.equal(code, 0, stderr);
  return stdout;
}

describe('a JSON export of an earlier release imports whole', () => {
  for (const release of releases()) {
    const { at, answers } = recordedOf(release, 'folder');
    const expected = linesOf(answers['/allocations']);
    const textOf = (file: string) => readFileSync(join(FOLDER, release, file), 'utf8');
    const isSame = textOf('export.json') === textOf('journal-export.json');

    for (const file of isSame ? ['export.json'] : ['export.json', 'journal-export.json']) {
      it(`the JSON export ${release}/${file} imports completely, also a second time`, async (t) => {
        const dir = mkdtempSync(join(ramdir(), 'ippool-export-'));
        t.after(() => rmSync(dir, { recursive: true, force: true }));
        const path = join(FOLDER, release, file);
        const db = ['--db', join(dir, 'data'), '--json'];
        await withClockAt(at, async () => {
          const { code, stderr } = await ippool(['import', path, ...db]);
          assert.equal(code, 0, stderr);
          // That release left the lengths of ranges out of this file.
          const lacksRanges = release.endsWith('8af07f08') && file === 'journal-export.json';
          assert.equal(stderr.includes('only the first address of each range'), lacksRanges, stderr);
          const kept = lacksRanges ? expected.map((line) => line.replace('"10.1.0.7"', 'null')) : expected;
          assert.deepEqual(linesOf(JSON.parse(await succeeds('list', ...db))), kept);
          const again = JSON.parse(await succeeds('import', path, ...db)) as Record<string, unknown>;
          assert.deepEqual([again.networks, again.allocations, again.changed], [0, 0, []]);
        });
      });
    }
  }
});

describe('a CSV export of an earlier release imports whole', { skip: missingEtcd() }, () => {
  let etcd: Etcd;
  before(async () => {
    etcd = await startEtcd();
  });
  after(() => etcd.stop());

  for (const release of releases()) {
    it(`a cluster imports every allocation from the CSV file that release ${release} exported`, async () => {
      const { at, answers } = recordedOf(release, 'folder');
      await withClockAt(at, async () => {
        const service = await startService({ etcd: etcd.endpoints.join(), 'etcd-prefix': `/${release}/` });
        const { url } = service;
        try {
          for (const { cidr, vrf, kind } of answers['/networks'] as Record<string, string | undefined>[]) {
            await call(url, 'POST', '/networks', { cidr, vrf, kind, gateway: null, special: true });
          }
          await succeeds('import', join(FOLDER, release, 'export.csv'), '--server', url);
          assert.deepEqual(linesOf((await call(url, 'GET', '/allocations')).body), linesOf(answers['/allocations']));
        } finally {
          await service.stop();
        }
      });
    });
  }
});
