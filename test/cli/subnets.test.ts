import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { ippool, startService } from './in-process.ts';

function folder(t: TestContext): string {
  const dir = mkdtempSync(join(tmpdir(), 'ippool-subnets-'));
  t.after(() => rmSync(dir, { recursive: true }));
  return dir;
}

async function start(t: TestContext, cwd?: string, data?: string) {
  const server = await startService(data === undefined ? { memory: true } : { data });
  t.after(() => server.stop());
  const attempt = (line: string) => ippool([...line.split(' '), '--server', server.url], { cwd });
  const run = async (line: string) => {
    const { code, stdout, stderr } = await attempt(line);
    assert.equal(code, 0, stderr);
    return stdout + stderr;
  };
  return { attempt, run, client: new Client({ server: server.url }) };
}

/** A service with two VMs in /31 subnets. The second one has the last address of the network. */
async function startWithVms(t: TestContext, cwd?: string) {
  const site = await start(t, cwd);
  await site.run('network add 10.200.0.0/24 --name micro --subnet-length 31');
  await site.run('allocate -n micro --vm a --mac auto');
  await site.run('allocate -n micro --vm b --ip 10.200.0.255');
  return site;
}

describe('--subnet-length', () => {
  it("network add and allocate show each VM's own subnet if --subnet-length is set, and network update can remove the setting", async (t) => {
    const { run, attempt } = await start(t);
    const added = await run('network add 10.200.0.0/24 --name micro --subnet-length 30');
    assert.match(added, /Subnets: +a \/30 for each VM/);
    assert.doesNotMatch(added, /router/);
    assert.match(await run('allocate -n micro --vm a'), /Subnet: +10\.200\.0\.0\/30\n.*Gateway: +10\.200\.0\.1\n/);
    await run('release 10.200.0.2');
    assert.match(await run('network update micro --subnet-length none'), /Gateway: +none/);
    const { code, stderr } = await attempt('network add 10.9.0.0/24 --subnet-length 32');
    assert.equal(code, 2);
    assert.match(stderr, /--subnet-length.* from 24 to 31/);
  });

  it('in a network with a subnet for each VM, "vm config" prints the gateway of the VM\'s own subnet', async (t) => {
    const { run } = await startWithVms(t);
    assert.match(await run('vm config a --format kernel-ip'), /10\.200\.0\.1::10\.200\.0\.0:255\.255\.255\.254:/);
  });

  it('a network with a subnet for each VM (--subnet-length) still allocates subnets after a backup and a restore', async (t) => {
    const dir = mkdtempSync(join(tmpdir(), 'ippool-subnets-'));
    const file = join(dir, 'backup.gz');
    const data = join(dir, 'restored');
    await (await startWithVms(t)).run(`backup ${file}`);
    assert.equal((await ippool(['restore', file, '--db', data])).code, 0);
    const { client } = await start(t, dir, data);
    t.after(() => rmSync(dir, { recursive: true }));
    await client.hosts.resume();
    const { subnet = '' } = await client.allocations.create({ network: 'micro', vm_id: 'c' });
    assert.match(subnet, /^10\.200\.0\.\d*[02468]\/31$/);
    assert.equal((await client.networks.stats('micro')).available_ips, 125);
  });

  for (const [name, files] of [
    ['JSON', ['--format json --out all.json']],
    ['CSV', ['--networks --out networks.csv', '--out addresses.csv']],
  ] as const) {
    it(`each VM's own subnet (--subnet-length) is preserved when the data is exported as ${name} and imported into another server`, async (t) => {
      const dir = folder(t);
      const from = await startWithVms(t, dir);
      const to = await start(t, dir);
      for (const flags of files) {
        await from.run(`export ${flags}`);
        assert.doesNotMatch(await to.run(`import ${flags.split(' ').at(-1)}`), /warning/i);
      }
      const found = [];
      for await (const { vm_id, ip, subnet } of to.client.allocations.list({})) found.push([vm_id, ip, subnet]);
      assert.deepEqual(found, [
        ['a', '10.200.0.1', '10.200.0.0/31'],
        ['b', '10.200.0.255', '10.200.0.254/31'],
      ]);
    });
  }
});
