import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { served } from './served.ts';

const { dir, output, run: attempt, server } = served();

it('CLI commands that create a cloud subnet show a preview by default, and submit the proposal only with --apply', async () => {
  const { networks, plans } = new Client({ server: server.url });
  const run = (words: string) => output(...words.split(' '));
  await networks.add({ cidr: '10.1.2.0/24', name: 'lost', account: 'onprem:fake-1', region: 'region-1' });
  await run('provider add lab --type fake');
  await run('provider sync lab');

  assert.match(
    await run('drift create-subnet'),
    /^It would propose: Create the subnet lost .*\n {2}CreateSubnet .*\n {2}It needs 1 approval/,
  );
  assert.match(await run('drift create-subnet --apply'), /^prop-\w+: Create the subnet lost/);
  assert.match(await run('network update lost --no-realize'), /^(?![^]*Realization)Network net-\w+ updated/);

  await assert.rejects(run('network add 10.1.3.0/24 --provider lab'), /--provider has no effect without --realize/);

  const { id } = await plans.create({ container: '10.1.4.0/22', requirements: [{ name: 'web', prefix_length: 24 }] });
  assert.match(await run(`plan apply ${id} --realize --provider lab`), /Nothing was changed/);
  assert.match(
    (await attempt(...`plan apply ${id} --realize --provider lab --zone a --apply`.split(' '))).stdout,
    /^prop-\w+: Create the subnet web/m,
  );
  assert.equal((await networks.get('web')).realization?.zone, 'a');
});

function planFile(requirement: object): string {
  const file = join(dir, 'plan.json');
  const place = { realize: true, provider: 'lab', account: 'onprem:fake-1', region: 'region-1' };
  writeFileSync(file, JSON.stringify({ container: '10.1.4.0/22', requirements: [{ ...place, ...requirement }] }));
  return file;
}

it('ippool plan shows the cloud API calls that would create the planned subnets, and submits them as a proposal with --apply', async () => {
  const file = planFile({ name: 'db', prefix_length: 24 });
  assert.match(
    await output('plan', file),
    /^It would propose: Create the subnet db .*\n {2}CreateSubnet [^]*^Nothing was changed\. Add --apply/m,
  );
  const [, id = ''] = /^Saved as (plan-\w+)\./.exec((await attempt('plan', file, '--save')).stderr) ?? [];
  const applied = await attempt('plan', file, '--apply');
  assert.match(applied.stdout, /^prop-\w+: Create /m);
  assert.match(applied.stderr, /^Plan plan-\w+ applied: added 1 network\.$/m);
  await output('plan', 'discard', id);

  const tooLarge = await attempt('plan', planFile({ name: 'large', prefix_length: 22 }), '--apply');
  assert.match(tooLarge.stderr, /^Nothing was changed, because not every requirement fits\.$/m);
  const unknown = await output('plan', planFile({ name: 'typo', prefix_length: 28, provider: 'lap' }));
  assert.match(unknown, /^Its subnets cannot be proposed: .*lap/m);
});

it('saving or applying a subnet plan prints the subnet layout on stdout, without any status messages', async () => {
  const file = planFile({ name: 'plain', prefix_length: 28, realize: false, provider: undefined });
  const layout = await output('plan', file);
  const saved = await attempt('plan', file, '--save');
  const applied = await attempt('plan', 'apply', /plan-\w+/.exec(saved.stdout + saved.stderr)?.[0] ?? '');
  assert.deepEqual([saved.stdout, applied.stdout], [layout, layout]);
});

it('if nobody can approve a proposal because OpenID Connect is off, the CLI prints commands that make approval unnecessary', async () => {
  const run = (words: string) => output(...words.split(' '));
  const carve = 'network carve 10.1.4.0/22 --length 26 --name app --realize --provider lab';
  assert.match(await run(carve), /^Nobody can approve .*--oidc-issuer/m);
  const text = await run(`${carve} --apply`);
  const [proposal = ''] = /prop-\w+/.exec(text) ?? [];
  const commands = [...text.matchAll(/\(ippool (.*?)\)/g)].map(([, words = '']) => words);
  assert.equal(commands.length, 3, text);
  let last = '';
  for (const words of commands) last = await run(words.replace(/\bID\b/, proposal).replace('NETWORK', 'app'));
  assert.match(last, /It needs no approval/);
  assert.doesNotMatch(last, /Nobody can approve/);
});
