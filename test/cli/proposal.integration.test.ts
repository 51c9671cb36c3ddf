import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { Client, type Policy, type Proposal } from '../../src/client/client.ts';
import { runCli } from '../support/cli.ts';
import { startProvider } from '../support/oidc.ts';
import { startServer } from '../support/server.ts';
import { eventually, until } from '../support/until.ts';

it('two people approve a proposed change on the command line, and a backup keeps the proposal and the approval policy', async (t) => {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-proposal-'));
  t.after(() => rmSync(dir, { recursive: true, force: true }));
  const { issuer, audience, sign, stop } = await startProvider('http://127.0.0.1:1/login/callback');
  t.after(stop);
  const server = await startServer({ args: ['--memory', '--oidc-issuer', issuer, '--oidc-audience', audience] });
  t.after(() => server.kill('SIGKILL'));
  const person = (sub: string, roles: string) => sign({ aud: audience, sub, roles });
  const ada = await person('ada', 'admin');
  const bea = await person('bea', 'approver');
  const carl = await person('carl', 'approver');
  const run = async (token: string | undefined, words: string, expected = 0): Promise<string> => {
    const env = token === undefined ? {} : { IPPOOL_SERVER: server.url, IPPOOL_TOKEN: token };
    const { code, stdout, stderr } = await runCli(words.split(' '), { env });
    assert.equal(code, expected, `${words}: ${stderr}`);
    return stdout + stderr;
  };
  const { providers, proposals, discovery } = new Client({ server: server.url, token: ada });
  await eventually(() => providers.set({ name: 'lab', type: 'fake' })); // the server may not have the keys of the issuer yet
  const key = await until(async () => (await discovery.page({ kind: 'subnet' })).rows[0]?.key);

  await run(ada, 'policy set careful --provider lab --max-size /24 --approvals two --expires 1d');
  const add = `proposal add ${key} --kind tag_subnet --tag team=web`;
  assert.match(await run(ada, add), /Call: +AddTags .*Nothing was proposed: add --apply/s);
  const [id = ''] = /prop-\w+/.exec(await run(ada, `${add} --apply`)) ?? [];
  assert.match(await run(bea, 'proposal list --status pending'), new RegExp(`^${id} +pending +0 of 2 +oidc:ada`, 'm'));
  assert.match(await run(bea, `proposal approve ${id}`), /^Set the tag team=web .*0 of 2.*Nothing was approved/s);
  await run(bea, `proposal comment ${id} --text fine`);
  await run(bea, `proposal approve ${id} --apply`);
  await run(carl, `proposal approve ${id} --apply`);
  await until(async () => (await proposals.get(id)).ended ?? undefined);
  assert.match(await run(bea, `proposal reject ${id}`, 1), /its status is done/);
  assert.match(
    await (await fetch(`${server.url}/metrics`, { headers: { Authorization: `Bearer ${ada}` } })).text(),
    /^ippool_proposals\{status="done"\} 1$/m,
  );

  const file = join(dir, 'backup');
  const db = join(dir, 'data');
  await run(ada, `backup ${file}`);
  await run(undefined, `restore ${file} --db ${db}`);
  const restored = JSON.parse(await run(undefined, `proposal show ${id} --json --db ${db}`)) as Proposal;
  assert.deepEqual({ ...restored, cannot_approve: null }, { ...(await proposals.get(id)), cannot_approve: null });
  assert.deepEqual(JSON.parse(await run(undefined, `policy list --json --db ${db}`)) as Policy[], [
    { name: 'careful', provider: 'lab', max_size: 256, approvals: 'two', expires_seconds: 86_400 },
  ]);
});
