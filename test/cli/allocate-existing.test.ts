import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { siteFor } from '../faults/lost-answers/command-site.ts';

function start(t: TestContext, rows: string) {
  return siteFor(t, { given: ['allocate db-prod --labels tier=gold --tags db'], files: { 'vms.csv': rows } });
}

describe('an allocation for a VM that has an address', () => {
  for (const flag of ['', ' --atomic']) {
    it(`allocate --from${flag} leaves its labels and its lifetime alone, and says so`, async (t) => {
      const { run } = await start(t, 'vm_id,ttl,tags\nnew-1,3600,lab\ndb-prod,3600,lab\n');
      const show = async (vm: string) => (await run(`list --vm ${vm} --json`)).stdout;
      const before = await show('db-prod');

      const { code, stdout, stderr } = await run(`allocate --from @vms.csv${flag}`);
      assert.equal(code, 0);
      assert.match(stdout + stderr, /Already allocated, and left unchanged: db-prod$/m);
      assert.equal(await show('db-prod'), before);
      assert.match(await show('new-1'), /"lab"/);
    });
  }

  it('allocate --from refuses a row that asks for another address', async (t) => {
    const { run } = await start(t, 'vm_id,ip\ndb-prod,172.16.0.99\n');
    const { code, stderr } = await run('allocate --from @vms.csv');
    assert.equal(code, 1);
    assert.match(stderr, /line 2.*172\.16\.0\.2/);
  });

  it('a bulk request without keep_existing sets what it names', async (t) => {
    const { client } = await start(t, '');
    const { results } = await client.allocations.bulk({
      requests: [{ network: 'default', vm_id: 'db-prod', ttl: 3600 }],
    });
    assert.equal(typeof results[0]?.allocation?.expires_at, 'string');
  });
});
