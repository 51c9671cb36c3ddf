import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { served } from './served.ts';

const { output, server } = served();

it('ippool proposes subnets for plans, networks, and drift, each only with --apply', async () => {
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
    await run(`plan apply ${id} --realize --provider lab --zone a --apply`),
    /^prop-\w+: Create the subnet web/m,
  );
  assert.equal((await networks.get('web')).realization?.zone, 'a');
});
