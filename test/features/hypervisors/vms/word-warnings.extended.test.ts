import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../../../src/client/client.ts';
import { ippool, startService } from '../../../cli/in-process.ts';
import { eventually } from '../../../support/until.ts';

/** The network `lab` with the VM web in its upper half, beside the empty network `low`. */
async function startSite(t: TestContext) {
  const service = await startService();
  t.after(() => service.stop());
  const client = new Client({ server: service.url });
  const { id } = await client.networks.add({ name: 'lab', cidr: '10.5.1.0/24', gateway: 'first' });
  await client.networks.add({ name: 'low', cidr: '10.5.0.0/24', gateway: 'first' });
  await client.ip.allocate({ vm_id: 'web', network: 'lab', ip: '10.5.1.200' });

  async function run(line: string, token?: string) {
    const env = { IPPOOL_SERVER: service.url, ...(token && { IPPOOL_TOKEN: token }) };
    const finished = await ippool(line.split(' '), { env });
    assert.equal(finished.code, 0, finished.stderr);
    return finished;
  }

  /** Runs a command, and returns its warnings about hooks. */
  const warningsOf = async (line: string, token?: string) =>
    (await run(line, token)).stderr.split('\n').filter((text) => text.includes('After this change'));
  const start = async (network: string) => (await client.ip.allocate({ vm_id: 'web', network })).ip;
  return { client, id, run, warningsOf, start };
}

describe('a change of the words by which hooks name a network', () => {
  for (const [line, lost] of [
    ['network update lab --name prod', 'lab'],
    ['network update lab --name none', 'lab'],
    ['network resize lab --cidr 10.5.1.128/25 --gateway first', '10.5.1.0/24'],
    ['network update lab --cidr 10.5.1.128/25 --gateway first', '10.5.1.0/24'],
    ['network merge low --length 23', 'lab or ID or 10.5.1.0/24'],
    ['network merge lab --length 23', '10.5.1.0/24'],
    ['network split lab --length 25 --gateway first', '10.5.1.0/24'],
    ['network add 10.5.1.0/24 --vrf blue', '10.5.1.0/24'],
    ['network add 10.9.0.0/24 --vrf blue --name lab', 'lab'],
  ] as const) {
    it(`"${line}" warns of ${lost}, and the VM keeps its address with the advised word`, async (t) => {
      const { id, warningsOf, start } = await startSite(t);
      const [warning = '', ...others] = await warningsOf(line);

      const [, words, advised = ''] = / as (.*) must use (?:its ID, )?([\w./-]+\w)/.exec(warning) ?? [];
      assert.deepEqual([words, others], [lost.replace('ID', id), []], warning);
      assert.equal(await start(advised), '10.5.1.200');
    });
  }

  for (const line of [
    'network update lab --description mine --sticky 60',
    'network update low --name other',
    'network resize low --cidr /25',
    'network split low --length 25 --gateway first',
    'network move low --to blue',
    'network delete low',
    'network add 10.5.0.0/24 --vrf blue --name low',
  ]) {
    it(`"${line}" changes no word of a network with VMs, and does not warn`, async (t) => {
      const { warningsOf } = await startSite(t);
      assert.deepEqual(await warningsOf(line), []);
    });
  }

  it('a dry run warns too', async (t) => {
    const { warningsOf } = await startSite(t);
    assert.match(String(await warningsOf('network split lab --length 25 --gateway first --dry-run')), /must use lab$/);
  });

  it('a split that leaves all VMs in the first part warns only of the CIDR', async (t) => {
    const { client, warningsOf } = await startSite(t);
    await client.ip.allocate({ vm_id: 'db', network: 'low' });
    const warnings = await warningsOf('network split low --length 25 --gateway first');
    assert.match(String(warnings), /as 10\.5\.0\.0\/24 must use low$/);
  });

  it('a move warns programs that name the VRF', async (t) => {
    const { warningsOf, start } = await startSite(t);
    assert.match(String(await warningsOf('network move lab --to blue')), /must use the VRF blue$/);
    assert.equal(await start('lab'), '10.5.1.200');
  });

  it('a forced deletion warns that hooks need another network', async (t) => {
    const { warningsOf } = await startSite(t);
    await warningsOf('network update lab --drain');
    assert.match(String(await warningsOf('network delete lab --force')), /as lab or .* must use another network$/);
  });

  for (const line of ['renumber delete lab', 'network delete lab']) {
    it(`"${line}" after a renumbering warns that hooks must use the new network`, async (t) => {
      const { client, warningsOf, start } = await startSite(t);
      await warningsOf('renumber start lab --to low');
      await eventually(async () => assert.equal((await client.renumberings.confirm('lab', ['web'])).moved, 1));
      await eventually(async () => assert.equal((await client.renumberings.get('lab')).status, 'completed'));
      const moved = await start('lab');

      const [, advised = ''] = /as lab or .* must use (\S+)/.exec(String(await warningsOf(line))) ?? [];
      assert.equal(await start(advised), moved);
    });
  }

  it("a tenant is not told that another tenant's network has the same CIDR", async (t) => {
    const { run, warningsOf } = await startSite(t);
    const admin = (await run('token create admin --role admin --quiet')).stdout.trim();
    await run('tenant set blue --vrf blue', admin);
    const tenant = (await run('token create blue --role operator --tenant blue --quiet', admin)).stdout.trim();

    assert.deepEqual(await warningsOf('network add 10.5.1.0/24 --vrf blue', tenant), []);
  });
});
