import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { COMMANDS } from '../../src/cli/commands.ts';
import { Client } from '../../src/client/client.ts';
import { ippool, startService } from './in-process.ts';

describe('a misspelled value is no empty result', () => {
  let server: Awaited<ReturnType<typeof startService>>;
  before(async () => {
    server = await startService();
    const listings = [{ kind: 'vm' as const, complete: true, resources: [] }];
    await new Client({ server: server.url }).discovery.push({ provider: 'cloud', listings });
  });
  after(() => server.stop());
  const run = (line: string) => ippool(line.split(' '), { env: { IPPOOL_SERVER: server.url } });

  it('every command except "account set" checks the value of --provider against the known providers', () => {
    const unchecked = COMMANDS.filter(({ flags }) =>
      flags.some((flag) => flag.name === 'provider' && !flag.namesProvider),
    );
    assert.deepEqual(
      unchecked.map(({ words }) => words),
      ['account set'],
    );
  });

  const lines = ['drift list', 'drift summary', 'drift import', 'resource list', 'proposal list'];
  for (const line of lines) {
    it(`"ippool ${line}" fails with provider_not_found for a misspelled --provider`, async () => {
      const { code, stderr } = await run(`${line} --provider clodu`);
      assert.equal(code, 1);
      assert.match(stderr, /clodu.*provider_not_found/);
      assert.equal((await run(`${line} --provider cloud`)).code, 0);
    });
  }

  it(
    '"ippool watch" treats a --tenant that does not exist yet as a warning, not as an error',
    { timeout: 60_000 },
    async () => {
      const { stderr } = await run('watch --tenant amce --network missing'); // the service ends the command
      assert.match(stderr, /Tenant amce does not exist.*network_not_found/s);
    },
  );

  for (const line of ['rule set r --severity info', 'policy set p --approvals two']) {
    it(`"ippool ${line}" stores an unknown --provider with a warning, because the provider may be added later`, async () => {
      const { code, stderr } = await run(`${line} --provider later`);
      assert.equal(code, 0, stderr);
      assert.match(stderr, /Provider later does not exist/);
      assert.match((await run(line.replace(/ set .*/, ' list --json'))).stdout, /"later"/);
      assert.doesNotMatch((await run(`${line} --provider cloud`)).stderr, /does not exist/);
    });
  }

  for (const line of [
    'audit --action ip_alocated',
    'drift list --kind overlapp',
    'drift list --severity hgih',
    'proposal list --status pendng',
    'proposal list --kind delete',
    'resource list --kind subnets',
    'network list --status activ',
    'list --status actve',
    'account set aws:1 --tier prdd',
  ]) {
    it(`the misspelled value in "${line}" causes exit code 2`, async () => assert.equal((await run(line)).code, 2));
  }

  for (const line of ['list --vm nobody', 'list --tag nothing', 'audit --action network_created']) {
    it(`"ippool ${line}" exits with 0 even if nothing matches the filter`, async () =>
      assert.equal((await run(line)).code, 0));
  }
});
