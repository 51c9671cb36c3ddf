// Another change arrives after a command has made its reads, and before its own change does.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { addressesIn, type CommandSite, siteFor } from './command-site.ts';

const NETWORKS = ['network add 10.1.0.0/24 --name lan', 'network add fd00:1::/64 --name lan6'];

/** Runs a line, and holds its first change back until `rival` is done. */
async function runOvertaken(t: TestContext, { app, run }: CommandSite, line: string, rival: () => Promise<unknown>) {
  let overtaking: Promise<unknown> | undefined;
  const server = createServer((request, response) => {
    if (request.method !== 'GET') overtaking ??= rival();
    void Promise.resolve(overtaking).then(() => app.handler(request, response));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());

  const result = await run(line, `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  assert.equal(result.code, 0, result.stderr);
  return result;
}

describe('ippool release --vm', () => {
  for (const part of ['', ' --network lan']) {
    it(`release --vm a${part} leaves a floating address to the VM that has just taken it over`, async (t) => {
      const given = [...NETWORKS, 'allocate a -n lan', 'allocate a -n lan --nic vip --ip 10.1.0.99 --floating'];
      const site = await siteFor(t, { given });
      const takeOver = () => site.run('allocate b -n lan --nic vip --ip 10.1.0.99 --floating');

      const { stdout } = await runOvertaken(t, site, `release --vm a${part}`, takeOver);
      assert.doesNotMatch(stdout, /10\.1\.0\.99/);
      assert.deepEqual(await addressesIn(site), ['10.1.0.99']);
    });
  }

  it('release --vm --nic frees and reports an address that the NIC has just been given, and no other NIC', async (t) => {
    const given = [...NETWORKS, 'allocate a -n lan --nic eth0 --ip 10.1.0.5', 'allocate a -n lan --nic eth1'];
    const site = await siteFor(t, { given });
    const add = () => site.run('allocate a -n lan6 --nic eth1 --ip fd00:1::9');

    const { stdout } = await runOvertaken(t, site, 'release --vm a --nic eth1', add);
    assert.match(stdout, /fd00:1::9 released/);
    assert.deepEqual(await addressesIn(site), ['10.1.0.5']);
  });
});

describe('a command that changes some fields of a record', () => {
  const CASES = [
    ['account set aws:1', '--regions a', '--regions b', '--labels team=web', 'account list'],
    ['policy set lab', '--approvals one', '--approvals two', '--expires 1d', 'policy list'],
    ['rule set lab', '--severity info', '--severity critical', '--tag env', 'rule list'],
    ['provider add lab', '--type fake --every 0', '--set subnets=2', '--set regions=2', 'provider list'],
    ['provider limits p', '--per-hour 5', '--per-hour 6', '--quiet-hours 22:00-06:00', 'provider limits p'],
  ] as const;

  for (const [command, first, rival, own, read] of CASES) {
    it(`${command} ${own} keeps what another admin has just set`, async (t) => {
      const given = ['provider add p --type fake --every 0', `${command} ${first}`];
      const inTurn = await siteFor(t, { given: [...given, `${command} ${rival}`, `${command} ${own}`] });
      const raced = await siteFor(t, { given });
      await runOvertaken(t, raced, `${command} ${own}`, () => raced.run(`${command} ${rival}`));

      const recordsOf = async ({ run }: CommandSite) =>
        (await run(`${read} --json`)).stdout.replaceAll(/"\d{4}-[^"]+Z"/g, 'TIME');
      assert.equal(await recordsOf(raced), await recordsOf(inTurn));
    });
  }
});
