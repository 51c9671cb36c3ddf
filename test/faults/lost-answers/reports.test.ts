// What a command tells its user when the service stops answering.
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../../src/client/client.ts';
import { addressesIn, type CommandSite, siteFor } from './command-site.ts';
import { type Loss, LossyProxy } from './proxy.ts';

const FIRST_ANSWER: Loss = { part: 'response', nth: 1, isOutage: true };
const SECOND_REQUEST: Loss = { part: 'request', nth: 2, isOutage: true };

async function runCutOff(t: TestContext, site: CommandSite, line: string, loss: Loss) {
  const proxy = new LossyProxy(site.url, () => Promise.resolve());
  t.after(() => proxy.stop());
  proxy.lose(loss);

  const result = await site.run(line, await proxy.start());
  assert.notEqual(result.code, 0);
  return result;
}

describe('a command that is cut off', () => {
  it('allocate --from prints the rows that are done, and says where the others begin', async (t) => {
    const rows = Array.from({ length: 501 }, (_, nth) => `vm-${nth}\n`).join('');
    const site = await siteFor(t, {
      given: ['network add 10.8.0.0/22 --name big'],
      files: { 'vms.csv': `vm_id\n${rows}` },
    });

    const { stdout, stderr } = await runCutOff(t, site, 'allocate --from @vms.csv -n big -q', SECOND_REQUEST);
    assert.equal(stdout.trim().split('\n').length, 500);
    assert.match(stderr, /stopped after 500 rows; from line 502 on.*Repeat the command to finish/);
  });

  it('vm move --from prints the VMs that have moved, also as JSON', async (t) => {
    const site = await siteFor(t, { given: ['a', 'b', 'c'].map((vm) => `allocate vm-${vm} --host hv1`) });
    const line = 'vm move --from hv1 --to hv2 --force';

    assert.deepEqual((await runCutOff(t, site, line, SECOND_REQUEST)).stdout.match(/vm-\w/g), ['vm-a']);
    const { stdout } = await runCutOff(t, site, `${line} --json`, SECOND_REQUEST);
    assert.deepEqual(stdout.match(/vm-\w/g), ['vm-b']);
  });

  it('allocate without a VM names the key with which a repetition gets the same address', async (t) => {
    const site = await siteFor(t, {});
    const { stderr } = await runCutOff(t, site, 'allocate --hostname printer', FIRST_ANSWER);
    const [key = ''] = /--idempotency-key \S+/.exec(stderr) ?? [];

    const repeated = await site.run(`allocate --hostname printer -q ${key}`);
    assert.deepEqual(await addressesIn(site), [repeated.stdout.trim()]);
    assert.notEqual((await site.run('allocate --hostname printer -q')).stdout, repeated.stdout);
  });

  it("token rotate prints the new secret of the caller's own token, whose old secret no longer works", async (t) => {
    const site = await siteFor(t, {});
    const { stdout } = await runCutOff(t, site, 'token rotate root', FIRST_ANSWER);

    assert.notEqual((await site.run('token list')).code, 0);
    assert.equal((await new Client({ server: site.url, token: stdout.trim() }).tokens.list()).length, 2);
  });

  it('webhook add prints the secret that the webhook has', async (t) => {
    const site = await siteFor(t, {});
    const line = 'webhook add https://hooks.example.com/a';
    const { stdout } = await runCutOff(t, site, line, FIRST_ANSWER);

    assert.notEqual((await site.run(line)).code, 0);
    assert.equal((await site.run(`${line} --secret ${stdout.trim()}`)).code, 0);
  });
});
