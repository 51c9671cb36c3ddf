import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, it } from 'node:test';
import { messageOf } from '../../src/cli/advice/advice.ts';
import { ApiError } from '../../src/client/errors.ts';
import { ippool, startService } from './in-process.ts';
import { served } from './served.ts';

const { dir, server, run, output } = served();

const ROUTE_OR_JSON = /\b(?:GET|POST|PATCH|DELETE)\b|\/api\/|"\w+": ?\S|\?\w+=|If-Match|Authorization/;
const FULL_RANGE = /a range such as 10\.1\.0\.10-10\.1\.0\.20/;

async function assertAdvice(line: string, advice: RegExp): Promise<void> {
  const { code, stderr } = await run(...line.split(' '));
  assert.notEqual(code, 0);
  assert.match(stderr, advice);
  assert.doesNotMatch(stderr, ROUTE_OR_JSON);
}

it("if network delete fails halfway, the CLI's error begins by saying that part of the change was made", () => {
  const details = { network: 'lan', count: 1, is_incomplete: true };
  const error = new ApiError({ status: 409, code: 'network_in_use', error: 'In use', details });
  assert.match(
    messageOf(error, { words: 'network delete', flags: [] }),
    /^Part of the change was made\. Network lan has 1/,
  );
});

it('the command that is advised for a VRF without networks adds the network to that VRF', async () => {
  const db = ['--db', join(dir, 'empty-vrf')];
  await ippool(['network', 'add', '10.3.0.0/24', ...db]);
  const allocate = () => ippool(['allocate', '--vrf', 'green', ...db]);
  const [, advised] = /add one with ippool (.*) \(/.exec((await allocate()).stderr) ?? assert.fail();
  await ippool([...advised.replace('CIDR', '10.4.0.0/24').split(' '), ...db]);
  assert.match((await allocate()).stdout, /10\.4\.0\.2\b/);
});

it('the network that is advised for an empty VRF is not named default if another VRF has that name', async () => {
  const db = ['--db', join(dir, 'second-vrf')];
  const attempt = (line: string) => ippool([...line.split(' '), ...db]);
  await attempt('network add 10.3.0.0/24 --name default');

  const [, adding] =
    /add one with ippool (.*) \(/.exec((await attempt('allocate x --vrf blue')).stderr) ?? assert.fail();
  const added = await attempt(adding.replace('CIDR', '10.4.0.0/24'));
  assert.deepEqual([added.code, added.stderr], [0, '']);

  const [, again] = /Did you mean: ippool (.*)/.exec((await attempt('allocate x --vrf blue')).stderr) ?? assert.fail();
  assert.match((await ippool(again.split(' '))).stdout, /10\.4\.0\.2\b/);
  assert.match((await attempt('allocate y')).stdout, /10\.3\.0\.\d/);
});

describe('an error of the service advises commands and flags:', () => {
  before(async () => {
    writeFileSync(join(dir, 'empty'), '');
    writeFileSync(join(dir, 'vms.csv'), 'vm_id,network\nvm-9,none\n');
    writeFileSync(join(dir, 'plan.yaml'), 'container: site\nrequirements: [{ name: db, min_hosts: 20 }]');
    for (const line of [
      'allocate --vm vm-1 --ip 10.50.0.7',
      'network add 10.1.0.0/16 --name site --container',
      'network add 10.1.9.0/24 --name old --drain',
      'network add 10.1.32.0/20 --container',
      'network add 10.2.0.0/24 --vrf red',
      'network add 10.2.0.0/24 --vrf blue',
    ]) {
      await output(...line.split(' '));
    }
    const { code, stderr } = await run('observe', '--name', 'dhcp', 'empty');
    assert.deepEqual([code, stderr], [0, 'Warning: empty has no leases or static hosts\n']);
  });

  const lines: readonly [line: string, advice: RegExp][] = [
    ['allocate -n none', /CIDR none: see ippool network list \(network_not_found\)/],
    ['allocate --from vms.csv', /line 2 .* see ippool network list/],
    ['allocate -n site', /is a container: .* ippool network tree net-/],
    ['allocate -n old', /is deprecated.* ippool network update net-\w+ --status active/],
    ['allocate --vm a=b,c', /; see --vm \(invalid_request\)/],
    ['stats 10.2.0.0/24', /several VRFs \((?:red, blue|blue, red)\): .*--vrf/],
    ['network resize default --cidr 0.0.0.0/0', /special-use range .*: choose another \(invalid_request\)/],
    ['network add 10.3.0.0/24 --ntp-servers pool.ntp.org', /ntp_servers is invalid.*; see --ntp-servers/],
    ['network add 10.3.0.0/24 --gateway 10.4.0.1', /10\.4\.0\.1 is outside .* add --gateway-on-link/],
    ['reservation list -n 10.2.0.0/24', /several VRFs .*: use the network's ID/],
    ['network add 127.0.0.0/24', /loopback.* --special/],
    ['network carve site --cidr 10.1.32.0/24', /10\.1\.32\.0\/20.* ippool network blocks net-\w+ --status free/],
    ['network delete default', /1 allocation: release it, .* ippool network update default --drain .* --force/],
    ['network update default -d new --if-match 0', /--if-match/],
    ['claim 10.50.0.7 --vm vm-2', /belongs to vm-1: add --force/],
    ['reconcile --live empty --apply', /1 of 1 allocation.* --force/],
    ['provider sync dhcp', /ippool observe --name dhcp/],
    ['cluster status', /not part of a cluster/],
    ['reservation add 10.50.0.240-250', FULL_RANGE],
    ['reservation add 10.50.0.240-250 -n default', FULL_RANGE],
    ['network update default --exclude 10.50.0.240-250', FULL_RANGE],
    ['network add 10.3.0.0/24 --range 10.3.0.240-250', FULL_RANGE],
    ['pool add top -n default --range 10.50.0.240-250', FULL_RANGE],
  ];
  for (const [line, advice] of lines) {
    it(`the error message of "ippool ${line}" suggests CLI commands or flags rather than API routes or fields`, () =>
      assertAdvice(line, advice));
  }

  it("if the server URL has a wrong path, the CLI's error advises checking --server", () =>
    assertAdvice(`list --server ${server.url}/elsewhere`, /URL in --server/));

  it('plan apply advises plan rebase if another network has taken the space of the saved subnet plan', async () => {
    assert.equal((await run('plan', 'plan.yaml', '--save')).code, 0);
    await output('network', 'carve', 'site', '--length', '27');
    const id = (await output('plan', 'list', '-o', 'name')).trim();
    await assertAdvice(`plan apply ${id}`, new RegExp(`because .* ippool plan rebase ${id}`));
  });

  it('with --json, an error is printed as the service sent it', async () => {
    const sent = (await (await fetch(`${server.url}/api/v1/networks/none`)).json()) as { error: string };
    const printed = JSON.parse((await run('network', 'show', 'none', '--json')).stderr) as { error: string };
    assert.equal(printed.error, sent.error);
  });

  it("the CLI's error for a missing, unknown, or underprivileged token says which command or flag to use", async () => {
    const admin = (await output('token', 'create', 'root', '--role', 'admin', '-q')).trim();
    const viewer = (await output('token', 'create', 'ada', '--role', 'viewer', '-q', '--token', admin)).trim();
    await assertAdvice('list', /requires a token: set IPPOOL_TOKEN/);
    await assertAdvice('list --token wrong', /unknown, expired, or revoked: check IPPOOL_TOKEN/);
    await assertAdvice(`audit --token ${viewer}`, /role viewer\) may not run ippool audit/);
  });
});

describe('the advice of serve for a gateway outside its network', () => {
  it('ippool serve refuses a gateway outside the network, and suggests a working command to set that gateway after startup', async (t) => {
    const settings = { memory: true, network: '203.0.113.80/29' };
    const refusal = await startService({ ...settings, gateway: '198.51.100.1' }).then(
      () => assert.fail('started'),
      String,
    );
    const [, advised = ''] = /omit the gateway, and then run ippool (.+)$/.exec(refusal) ?? assert.fail(refusal);
    const service = await startService(settings);
    t.after(() => service.stop());
    const options = { env: { IPPOOL_SERVER: service.url } };
    assert.equal((await ippool(advised.split(' '), options)).code, 0);
    assert.match((await ippool(['allocate', '--json'], options)).stdout, /"gateway": "198\.51\.100\.1"/);
  });
});
