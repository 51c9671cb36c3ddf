import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import type { Account } from '../../src/client/client.ts';
import { served } from './served.ts';

const { dir, json, output, run } = served();

describe('the labels of an account', () => {
  it("a cloud account's labels can be set by --labels or a CSV column, and survive an account import without that column", async () => {
    const importing = async (text: string) => {
      writeFileSync(join(dir, 'accounts.csv'), text);
      await output('account', 'import', 'accounts.csv');
      return (await json<Account[]>('account', 'list')).map(({ labels }) => labels);
    };
    await output('account', 'set', 'aws:1', '--labels', 'team=web');
    assert.deepEqual(await importing(await output('account', 'list', '-o', 'csv')), [{ team: 'web' }]);
    assert.deepEqual(await importing('key,labels\naws:1,"team=db,cost=7"\n'), [{ team: 'db', cost: '7' }]);
  });

  it("account import warns and keeps an account's labels if the labels column is not in key=value form", async () => {
    await output('account', 'set', 'aws:1', '--labels', 'team=web', '--only');
    writeFileSync(join(dir, 'other.csv'), 'key,name,labels\naws:1,shop,production\n');
    assert.match((await run('account', 'import', 'other.csv')).stderr, /Ignored the labels in line 2/);
    const [account] = await json<Account[]>('account', 'list');
    assert.deepEqual([account?.name, account?.labels], ['shop', { team: 'web' }]);
  });
});
