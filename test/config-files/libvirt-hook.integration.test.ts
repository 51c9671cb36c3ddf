import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { SETTINGS_FILE } from '../docs/pasted-blocks.ts';
import type { Server } from '../support/server.ts';
import { missingTools } from '../support/programs/tools.ts';
import { type Env, fakeClock, HOOK, runHook, startHookSite } from './hook-run.ts';

describe('config/vm-hook.sh as a hook of libvirt', { skip: missingTools({ curl: 'curl' }) }, () => {
  let folder: string;
  let server: Server;
  before(async () => {
    ({ folder, server } = await startHookSite());
  });
  after(async () => {
    await server.kill('SIGKILL');
    await rm(folder, { recursive: true, force: true });
  });

  it("vm-hook.sh handles libvirt's prepare, migrate, and release calls, with the XML on stdin", async () => {
    const uuid = '1c9f6a0e-6f3c-4a6e-9d0e-6f1f7d1b2c3d';
    const stdin = `<domain type='qemu' id='1'>
  <name>My VM</name>
  <uuid>${uuid}</uuid>
  <devices><interface type='network'>
      <mac address='52:54:00:00:00:09'/>
      <source network='default'/>
  </interface></devices>
</domain>
`;
    const libvirt = (host: string, operation: string, sub: string) =>
      runHook({ folder, url: server.url, env: { IPPOOL_HYPERVISOR: host }, stdin }, ['My VM', operation, sub, '-']);
    const silent = { code: 0, stdout: '', stderr: '' };
    for (const operation of ['prepare', 'start', 'started']) {
      assert.deepEqual(await libvirt('a', operation, 'begin'), silent);
    }
    const found = async () => {
      const response = await fetch(`${server.url}/api/v1/allocations?vm_id=${uuid}`);
      const [allocation] = (await response.json()) as { hostname: string; mac: string; host: string }[];
      return allocation && [allocation.hostname, allocation.mac, allocation.host];
    };
    assert.deepEqual(await found(), ['My-VM', '52:54:00:00:00:09', 'a']);
    for (const operation of ['migrate', 'prepare', 'start', 'started']) {
      assert.deepEqual(await libvirt('b', operation, 'begin'), silent);
    }
    assert.deepEqual(await libvirt('a', 'stopped', 'end'), silent);
    // The hook cannot tell a migration from a host that was renamed.
    const { code, stdout, stderr } = await libvirt('a', 'release', 'end');
    assert.deepEqual([code, stdout], [0, '']);
    assert.match(stderr, /^ippool: warning: .* normal after a migration/);
    assert.deepEqual(await found(), ['My-VM', '52:54:00:00:00:09', 'b']);
    for (const operation of ['stopped', 'release']) assert.deepEqual(await libvirt('b', operation, 'end'), silent);
    assert.equal(await found(), undefined);
  });

  it('vm-hook.sh allocates an address for each interface of a libvirt domain, and leaves none allocated if any allocation fails', async () => {
    const uuid = '2c9f6a0e-6f3c-4a6e-9d0e-6f1f7d1b2c3d';
    const interfaces = (...last: number[]) =>
      last.map((byte) => `<interface type='bridge'><mac address='52:54:00:00:01:0${byte}'/></interface>`).join('');
    const libvirt = (operation: string, macs: string, env: Env = {}) => {
      const stdin = `<domain><uuid>${uuid}</uuid><devices>${macs}</devices></domain>`;
      return runHook({ folder, url: server.url, env, stdin }, ['web', operation, 'begin', '-']);
    };
    const found = async () => {
      const list = await fetch(`${server.url}/api/v1/allocations?vm_id=${uuid}`);
      const rows = (await list.json()) as { network: string; nic: string; mac: string; ip: string }[];
      return rows.map(({ network, nic, mac, ip }) => ({ network, nic, mac, ip }));
    };
    const silent = { code: 0, stdout: '', stderr: '' };
    const refused = await libvirt('prepare', interfaces(1, 2), { IPPOOL_NETWORK_2: 'nowhere' });
    assert.equal(refused.code, 1);
    assert.match(refused.stderr, /nowhere/);
    assert.deepEqual(await found(), []);
    const env = { IPPOOL_NETWORK_2: 'six', IPPOOL_NETWORK_3: '' };
    assert.deepEqual(await libvirt('prepare', interfaces(1, 2, 3, 4), env), silent);
    const all = await found();
    assert.deepEqual(
      all.map(({ network, nic, mac }) => [network, nic, mac]),
      [
        ['10.9.8.0/29', '', '52:54:00:00:01:01'],
        ['10.9.8.0/29', '52:54:00:00:01:04', '52:54:00:00:01:04'],
        ['fd00:9::/64', '52:54:00:00:01:02', '52:54:00:00:01:02'],
      ],
    );
    assert.deepEqual(await libvirt('prepare', interfaces(1, 4)), silent);
    assert.deepEqual(await found(), all);
    assert.deepEqual(await libvirt('release', interfaces(1, 2, 3, 4)), silent);
    assert.deepEqual(await found(), []);
  });

  /** Calls the wrapper with a fake clock. @param curl a line of shell that responds in place of the server */
  async function callWrapper(operation: string, curl: string, settings = '') {
    const text = await readFile(join(dirname(HOOK), 'libvirt/wrapper.sh'), 'utf8');
    const wrapper = join(folder, 'qemu');
    const local = text.replace('/etc/libvirt/hooks/vm-hook.sh', `'${HOOK}'`).replace(SETTINGS_FILE, './settings');
    await writeFile(wrapper, local, { mode: 0o755 });
    await writeFile(join(folder, 'settings'), settings);

    const clock = fakeClock(folder, curl);
    const stdin = '<domain><uuid>3c9f6a0e-6f3c-4a6e-9d0e-6f1f7d1b2c3d</uuid></domain>';
    const surroundings = { folder, url: server.url, env: { PATH: clock.path }, stdin, wrapper };
    const { code, stdout } = await runHook(surroundings, ['web', operation, 'begin', '-']);
    assert.equal(stdout, '');
    return { code, seconds: clock.seconds(), longestPause: clock.longestPause() };
  }

  it('while the server is down, the wrapper retries for three minutes only before a start', async () => {
    const down = 'exit 7';
    assert.deepEqual(await callWrapper('prepare', down), { code: 1, seconds: 180, longestPause: 5 });
    assert.deepEqual(await callWrapper('release', down), { code: 1, seconds: 15, longestPause: 5 });
    // libvirt kills a running domain if `reconnect` fails.
    for (const operation of ['start', 'started', 'stopped', 'reconnect', 'attach']) {
      assert.deepEqual(await callWrapper(operation, down), { code: 0, seconds: 0, longestPause: 0 });
    }
  });

  it('with a broken settings file, the wrapper refuses a start, but does not make libvirt kill a running guest', async () => {
    const broken = 'export IPPOOL_TOKEN="unfinished\n';
    assert.deepEqual(await callWrapper('prepare', 'exit 7', broken), { code: 2, seconds: 0, longestPause: 0 });
    assert.equal((await callWrapper('reconnect', 'exit 7', broken)).code, 0);
  });

  it('vm-hook.sh pauses for at most 5 seconds, and gives up early only if the first Retry-After is beyond its deadline', async () => {
    const busy = (seconds: number) => `printf 'ippool retry ${seconds}\\n\\n503 0.000000'`;
    assert.deepEqual(await callWrapper('release', busy(1)), { code: 1, seconds: 15, longestPause: 1 });
    assert.deepEqual(await callWrapper('release', busy(10)), { code: 1, seconds: 15, longestPause: 5 });
    const downAtFirst = `[ "$(date)" -gt 0 ] || exit 7; ${busy(60)}`;
    assert.deepEqual(await callWrapper('release', downAtFirst), { code: 1, seconds: 15, longestPause: 5 });
    assert.deepEqual(await callWrapper('prepare', busy(181)), { code: 1, seconds: 0, longestPause: 0 });
  });
});
