// The generic hook with a token for each host. Each test follows the advice of a refusal as the admin, and repeats the start.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { ippool, startService } from '../cli/in-process.ts';
import { adviceIn } from '../cli/remedies/advice.ts';
import { missingTools } from '../support/programs/tools.ts';
import { type Env, ipIn, runHook } from './hook-run.ts';

async function makeSite(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-host-token-'));
  const { url, stop } = await startService({ memory: true, network: '10.20.0.0/24' });
  t.after(() => stop().then(() => rmSync(folder, { recursive: true })));

  const secrets = new Map<string, string>();
  const attempt = (line: string, token = 'admin') =>
    ippool(line.replaceAll("'", '').split(' '), {
      env: { IPPOOL_SERVER: url, IPPOOL_TOKEN: secrets.get(token) ?? '' },
    });
  const run = async (line: string) => {
    const { code, stdout, stderr } = await attempt(line);
    assert.equal(code, 0, `${line}: ${stderr}`);
    return stdout.trim();
  };
  const addToken = async (name: string, role = 'allocator --own') =>
    secrets.set(name, await run(`token create ${name} --role ${role} --quiet`));
  await addToken('admin', 'admin');
  await addToken('hv1');
  await addToken('hv2');
  await run('network add 10.30.0.0/24 --name storage --gateway first');

  const hook = (host: string, line: string, more: Env = {}) => {
    const own = { IPPOOL_TOKEN: secrets.get(host), IPPOOL_HYPERVISOR: host, IPPOOL_RUN_DIR: join(folder, host) };
    return runHook({ folder, url, env: { ...own, ...more } }, line.split(' '));
  };
  return {
    attempt,
    run,
    hook,
    addToken,
    /** Returns the refusal of a request by a host's own program, which gets a VM without a host only from an admin. */
    refusal: async (host: string, vm: string, network = 'default') =>
      (await attempt(`allocate ${vm} --network ${network}`, host)).stderr.replace(/ \(\w+\)\n[^]*/, '\n'),
    secretOf: (name: string) => secrets.get(name),
    clientOf: (host: string) => new Client({ server: url, token: secrets.get(host) }),
    follow: (message: string) =>
      run(/have an admin run ippool (.*?)(?: \(\w+\))?$/m.exec(message)?.[1] ?? assert.fail(message)),
    /** Starts a VM, and returns its first address. */
    start: async (host: string, vm: string, more?: Env) => {
      const { code, stdout, stderr } = await hook(host, `start ${vm}`, more);
      assert.deepEqual([code, stderr], [0, '']);
      return ipIn(stdout);
    },
  };
}

describe('vm-hook.sh with the token of a host', { skip: missingTools({ curl: 'curl' }) }, () => {
  it('a fixed address without a host reaches its VM after the advised move, which needs no --force', async (t) => {
    const { run, refusal, follow, start } = await makeSite(t);
    await run('allocate mail{1} --ip 10.20.0.150');

    const stderr = await refusal('hv1', 'mail{1}');
    assert.match(stderr, /vm move 'mail\{1\}' --to hv1$/m);
    await follow(stderr);
    assert.equal(await start('hv1', 'mail{1}'), '10.20.0.150');
  });

  it('the advice also works if the address is in another network, or in another VRF than the default', async (t) => {
    const { run, refusal, follow, start } = await makeSite(t);
    await run('allocate mail1 --ip 10.30.0.150');
    await run('network add 10.40.0.0/24 --name blue --vrf blue --gateway first');
    await run('allocate mail2 --network blue --ip 10.40.0.150');
    await start('hv2', 'mail2');

    await follow(await refusal('hv1', 'mail1'));
    assert.equal(await start('hv1', 'mail1', { IPPOOL_VM_NETWORK: 'storage,default' }), '10.30.0.150');

    await follow(await refusal('hv1', 'mail2', 'blue'));
    assert.equal(await start('hv1', 'mail2', { IPPOOL_VM_NETWORK: 'blue' }), '10.40.0.150');
    assert.equal(await start('hv2', 'mail2'), '10.20.0.2');
  });

  it('the advice works for a VM in the default VRF whose ID is also used in another VRF', async (t) => {
    const { run, hook, refusal, follow, start } = await makeSite(t);
    await run('network add 10.20.0.0/24 --name blue --vrf blue --gateway first');
    await run('allocate mail --network default --ip 10.20.0.150');
    await run('allocate mail --network blue --ip 10.20.0.150 --host hv3');

    await follow(await refusal('hv1', 'mail'));
    assert.equal(await start('hv1', 'mail'), '10.20.0.150');

    await follow((await hook('hv2', 'start mail')).stderr);
    assert.equal(await start('hv2', 'mail'), '10.20.0.150');
    assert.equal(JSON.parse(await run('show 10.20.0.150 --vrf blue --json')).host, 'hv3');
  });

  it('the advice does not reveal a VRF that the token cannot see', async (t) => {
    const { run, refusal, addToken } = await makeSite(t);
    await addToken('hv3', 'allocator --own --network default');
    await run('allocate mail --ip 10.20.0.150');
    const stderr = await refusal('hv3', 'mail');
    assert.match(stderr, /vm move mail --to hv3$/m);

    await run('network add 10.40.0.0/24 --name blue --vrf blue --gateway first');
    await run('allocate mail --network blue');
    assert.equal(await refusal('hv3', 'mail'), stderr);
  });

  it("the advice leads to the addresses of a VM that is also in a tenant's network", async (t) => {
    const { run, hook, refusal, follow, start } = await makeSite(t);
    const storage = { IPPOOL_VM_NETWORK: 'storage' };
    await run('tenant set acme --network storage');
    await run('allocate mail --ip 10.20.0.150');
    await run('allocate mail --network storage --ip 10.30.0.150');

    await follow(await refusal('hv1', 'mail'));
    await follow(await refusal('hv1', 'mail', 'storage'));
    assert.equal(await start('hv1', 'mail'), '10.20.0.150');
    assert.equal(await start('hv1', 'mail', storage), '10.30.0.150');

    // The same host has joined both addresses.
    await run(adviceIn((await hook('hv2', 'start mail')).stderr, 'vm move'));
    assert.equal(await start('hv2', 'mail'), '10.20.0.150');
    assert.equal(await start('hv2', 'mail', storage), '10.30.0.150');
  });

  it('a VM migrates after the advised handover on its source', async (t) => {
    const { hook, start } = await makeSite(t);
    const ip = await start('hv1', 'web');
    const { stderr } = await hook('hv2', 'migrate-begin web');
    const [, IPPOOL_HYPERVISOR, line] = /IPPOOL_HYPERVISOR=(\S+) vm-hook\.sh (.*?) there, /.exec(stderr);

    assert.equal((await hook('hv1', line, { IPPOOL_HYPERVISOR })).code, 0);
    assert.equal(ipIn((await hook('hv2', 'migrate-begin web')).stdout), ip);
    await hook('hv1', 'stop web');
    assert.deepEqual([await start('hv2', 'web'), (await hook('hv1', 'start web')).code], [ip, 1]);
  });

  it('a linked VM moves with the advised command under either of its IDs, and the advice names neither', async (t) => {
    const { run, hook, follow, start, clientOf } = await makeSite(t);
    const uuid = 'abcdef00-0000-4000-8000-000000000001';
    const mac = '52:54:00:00:00:01';
    await run('network update default --unique-mac');
    await run(`allocate shop --ip 10.20.0.150 --mac ${mac}`);
    const { hosts } = clientOf('hv1');
    await hosts.report('hv1', { bindings: [{ networks: ['default'] }] });
    await hosts.declareVm('hv1', uuid, { reason: 'start', nics: [{ mac, networks: ['default'] }] });

    for (const [host, id] of [
      ['hv2', uuid],
      ['hv1', 'shop'],
    ]) {
      const { stderr } = await hook(host, `start ${id}`);
      assert.doesNotMatch(stderr, /shop|abcdef/);
      await follow(stderr.replace('vm move VM', `vm move ${id}`));
      assert.equal(await start(host, id), '10.20.0.150');
    }
  });

  it('a fixed address that the admin adds to a VM on this host reaches it at its next start', async (t) => {
    const { run, start } = await makeSite(t);
    const second = { IPPOOL_VM_NETWORK: 'storage', IPPOOL_NIC: 'eth1' };
    const first = await start('hv1', 'mail1');
    await run('allocate mail1 --nic eth1 --ip 10.30.0.150');

    assert.equal(await start('hv1', 'mail1', second), '10.30.0.150');
    assert.equal(await start('hv1', 'mail1'), first);
  });

  it('a VM whose stop is not reported keeps its address on another host after the advised move, which does not name its host', async (t) => {
    const { attempt, hook, follow, start } = await makeSite(t);
    const ip = await start('hv1', 'web1');

    const { stderr } = await hook('hv2', 'start web1');
    assert.match(stderr, /stop the VM there.* --force$/m);
    assert.doesNotMatch(stderr, /hv1/);
    assert.equal((await hook('hv2', 'migrate-begin web1')).stderr, stderr);
    assert.ok((await attempt('vm set web1 --network default', 'hv2')).stderr.startsWith(stderr.trim()));

    await follow(stderr);
    assert.equal(await start('hv2', 'web1'), ip);
    assert.notEqual(await start('hv1', 'web2'), ip);
    assert.equal((await hook('hv1', 'start web1')).code, 1);
  });

  it('a VM that has no host, or that its host has stopped, starts anywhere, and then runs only there', async (t) => {
    const { run, hook, start } = await makeSite(t);
    const storage = { IPPOOL_VM_NETWORK: 'storage', IPPOOL_NIC: 'eth1' };
    await run('allocate mail --ip 10.20.0.150');
    assert.equal(await start('hv1', 'mail'), '10.20.0.150');
    assert.equal((await hook('hv2', 'start mail')).code, 1);

    await run('allocate mail --nic eth1 --ip 10.30.0.150');
    await hook('hv1', 'stop mail');
    assert.deepEqual([await start('hv2', 'mail'), await start('hv2', 'mail', storage)], ['10.20.0.150', '10.30.0.150']);
    assert.equal((await hook('hv1', 'start mail', { IPPOOL_TAKE_OVER: '1' })).code, 1);
  });

  it('a start that is refused leaves a stopped VM with its host', async (t) => {
    const { run, hook, start } = await makeSite(t);
    const ip = await start('hv1', 'web');
    await hook('hv1', 'stop web');
    await run('network update storage --drain');

    assert.equal((await hook('hv2', 'start web', { IPPOOL_VM_NETWORK: 'default,storage' })).code, 1);
    assert.equal(JSON.parse(await run(`show ${ip} --json`)).host, 'hv1');
  });

  it('a stopped VM stays out of the reach of a token for other networks', async (t) => {
    const { run, hook, addToken, start } = await makeSite(t);
    await addToken('hv3', 'allocator --own --network storage');
    const ip = await start('hv1', 'web');
    await hook('hv1', 'stop web');

    await start('hv3', 'web', { IPPOOL_VM_NETWORK: 'storage' });
    assert.equal(JSON.parse(await run(`show ${ip} --json`)).host, 'hv1');
  });

  it('a marker stays until a token that sees its network sends it', async (t) => {
    const { run, hook, addToken, start, secretOf } = await makeSite(t);
    await addToken('dmz', 'allocator --network storage');
    await start('hv1', 'web');
    await hook('hv1', 'destroy web', { IPPOOL_TOKEN: 'x'.repeat(32) });

    await start('hv1', 'db', { IPPOOL_TOKEN: secretOf('dmz'), IPPOOL_VM_NETWORK: 'storage' });
    assert.match(await run('list'), /web/);
    await start('hv1', 'mail');
    assert.doesNotMatch(await run('list'), /web/);
  });

  it("both remedies work for a token whose name is not the host's", async (t) => {
    const { hook, addToken, start } = await makeSite(t);
    const { stderr } = await hook('hv1', 'start web1', { IPPOOL_HYPERVISOR: 'hv1.example.com' });

    const [, name] = /set IPPOOL_HYPERVISOR=(\S+)/.exec(stderr) ?? assert.fail(stderr);
    assert.equal(await start('hv1', 'web1', { IPPOOL_HYPERVISOR: name }), '10.20.0.2');

    const [, token] = /names the host (\S+): use a token with that name/.exec(stderr) ?? assert.fail(stderr);
    await addToken(token);
    assert.equal(await start('hv1.example.com', 'web2'), '10.20.0.3');
  });
});
